/** Lists directories before a walk comes to them, so that it does not wait for each in turn. */
import { ahead } from './ahead.ts';
import type { SourceEntry, TreeSource } from './source.ts';

/** Entries of a directory that are looked at ahead of the walk. */
const ENTRIES_MAX = 8;
/** Listings that wait for their turn, at all depths together. Each holds the first page of its directory. */
const LISTINGS_MAX = 64;

type Listing = AsyncIterable<SourceEntry>;

/** Asks for the first entry now. A failure is thrown only to who reads the listing. */
function begin(listing: Listing): Listing {
  const entries = listing[Symbol.asyncIterator]();
  const first = entries.next();
  first.catch(() => {});
  return (async function* () {
    for (let next = await first; next.done !== true; next = await entries.next()) yield next.value;
  })();
}

/** The listings of one depth-first walk. Nothing new is asked for once the walk stops, so it needs no closing. */
export class WalkListings {
  readonly #source: Pick<TreeSource, 'list'>;
  readonly #arrange: (listing: Listing) => Listing;
  readonly #begun = new Map<string, Listing>();

  /** `arrange` puts a directory's entries in the order of the walk; by default that is the source's. */
  constructor(source: Pick<TreeSource, 'list'>, arrange = (listing: Listing): Listing => listing) {
    this.#source = source;
    this.#arrange = arrange;
  }

  /** As {@link TreeSource.list}. Begins to list the directories that come next, unless all in them is unchanged. */
  list(path: string, entry: SourceEntry): AsyncGenerator<SourceEntry> {
    const listing = this.#begun.get(path) ?? this.#source.list(path, entry);
    this.#begun.delete(path);
    const look = async (child: SourceEntry): Promise<SourceEntry> => {
      const isWalked = child.kind === 'directory' && child.unchanged !== 'all';
      if (!isWalked || this.#begun.size >= LISTINGS_MAX) return child;
      const below = path === '' ? child.name : `${path}/${child.name}`;
      this.#begun.set(below, begin(this.#source.list(below, child)));
      return child;
    };
    return ahead(this.#arrange(listing), look, ENTRIES_MAX);
  }
}
