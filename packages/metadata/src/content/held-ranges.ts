/** Reports which bytes of a tree's chunks its files and snapshots show, each byte once. It changes nothing. */
import type { ChunkId, VolumeNumber } from '@holdfast/protocol';
import {
  headOfVersions,
  historyKey,
  KIND,
  kindRange,
  parseKey,
  versionsKey,
  versionsOf,
} from '../format/keys.ts';
import { HISTORY, REGION, type RegionRecord, VERSIONS } from '../format/records.ts';
import { clonedPinsOf, hasPin, pinsOf } from '../snapshots/pins.ts';
import { entriesOf } from '../state/range-scans.ts';
import type { StateReader, StateSource } from '../state/state.ts';
import { Transaction } from '../state/transaction.ts';

/** The generations [birth, death). The death of what the present shows is Infinity. */
interface Life {
  readonly birth: number;
  readonly death: number;
}

/** Bytes of a chunk, and the life of the versions of one region that show them. */
export interface HeldRange extends Life {
  readonly chunk: ChunkId;
  readonly offset: number;
  readonly length: number;
}

/** What all versions of a region show. */
interface HeldRegion {
  readonly content: number;
  readonly region: number;
  /** They do not overlap. */
  readonly ranges: readonly HeldRange[];
  /** Chunks among them that a clone inherits. 'repack' cannot free these. */
  readonly inherited: ReadonlySet<ChunkId>;
  /** Bytes of any chunks that the present shows. */
  readonly presentBytes: number;
  /** How many pieces the versions have in all. */
  readonly pieces: number;
}

/** One look through a tree. */
interface HeldSearch {
  readonly state: StateSource;
  readonly tree: VolumeNumber;
  /** Ranges of other chunks are left out. */
  readonly isWanted: (chunk: ChunkId) => boolean;
  /** Hands records on, slowly enough for clients not to notice. */
  readonly slowly: <T>(records: AsyncIterable<T> | Iterable<T>) => AsyncIterable<T>;
}

/** A text that changes whenever a tree gets or loses a snapshot, or a snapshot its first or last clone. */
export function pinsText(state: StateReader, tree: VolumeNumber): string {
  const transaction = new Transaction(state);
  const pins = pinsOf(transaction, tree);
  // Generations only grow, so the newest and the count tell one set from all others that it can become.
  return [pins.at(-1), pins.length, ...clonedPinsOf(transaction, tree)].join();
}

/** Yields a tree's own regions, also those that only snapshots have. Concurrent changes may or may not show. */
export async function* heldRanges(search: HeldSearch): AsyncGenerator<HeldRegion> {
  const { state, tree, isWanted, slowly } = search;
  const cloned = clonedPinsOf(new Transaction(state), tree);
  for await (const key of regionKeys(state, tree)) {
    const shown = new Map<ChunkId, HeldRange[]>();
    const inherited = new Set<ChunkId>();
    let [presentBytes, pieces] = [0, 0];
    for await (const { birth, death, record } of slowly(versionsInUse(state, tree, key))) {
      const isCloned = hasPin(cloned, birth, death);
      pieces += record.pieces.count;
      for (const { source, length } of record.pieces.all()) {
        if (source.kind !== 'chunk') continue;
        const { chunk, offset } = source;
        if (death === Number.POSITIVE_INFINITY) presentBytes += length;
        if (!isWanted(chunk)) continue;
        if (isCloned) inherited.add(chunk);
        addUncovered(shown.getOrInsert(chunk, []), { chunk, offset, length, birth, death });
      }
    }
    const { ino: content, number: region } = parseKey(key);
    yield { content, region, ranges: [...shown.values()].flat(), inherited, presentBytes, pieces };
  }
}

async function* regionKeys(state: StateSource, tree: VolumeNumber): AsyncGenerator<Uint8Array> {
  const heads = kindRange(tree, KIND.region);
  for await (const [key] of entriesOf(state, heads)) yield key;
  for await (const [key] of entriesOf(state, versionsOf(heads))) {
    const head = headOfVersions(key);
    if (state.get(head) === undefined) yield head;
  }
}

/** The newest first, and without those that wait to be reclaimed. */
function* versionsInUse(
  state: StateReader,
  tree: VolumeNumber,
  key: Uint8Array,
): Generator<Life & { readonly record: RegionRecord }> {
  const transaction = new Transaction(state);
  const head = state.get(key);
  const lives = transaction.read(VERSIONS, versionsKey(key))?.lives ?? [];
  const pins = lives.length === 0 ? [] : pinsOf(transaction, tree);
  if (head !== undefined) {
    const record = REGION.decode(head);
    yield { birth: record.birth, death: Number.POSITIVE_INFINITY, record };
  }
  for (const [birth, death] of lives.toReversed()) {
    const version = hasPin(pins, birth, death) ? state.get(historyKey(key, death)) : undefined;
    if (version !== undefined)
      yield { birth, death, record: REGION.decode(HISTORY.decode(version).record) };
  }
}

/** Adds the parts of an older version's range that the ascending `ranges` lack. Those that it overlaps get its birth. */
function addUncovered(ranges: HeldRange[], older: HeldRange): void {
  const end = older.offset + older.length;
  let next = older.offset;
  for (let index = firstEndingAfter(ranges, next); next < end; index++) {
    const known = ranges[index];
    const gapEnd = Math.min(end, known?.offset ?? end);
    if (known === undefined || gapEnd > next) {
      ranges.splice(index, 0, { ...older, offset: next, length: gapEnd - next });
      next = gapEnd;
    } else {
      ranges[index] = { ...known, birth: older.birth };
      next = known.offset + known.length;
    }
  }
}

function firstEndingAfter(ranges: readonly HeldRange[], offset: number): number {
  const index = ranges.findIndex((range) => range.offset + range.length > offset);
  return index < 0 ? ranges.length : index;
}
