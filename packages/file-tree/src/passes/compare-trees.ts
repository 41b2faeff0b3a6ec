/** Finds what differs between a directory and its copy, without reading the content of either. */
import { codeOf, describeFailure, HoldfastError } from '@holdfast/protocol';
import { Semaphore } from '@holdfast/runtime';
import type { DirectoryListing, DirectorySource } from '../directory-source.ts';
import { pathBelow } from '../entry.ts';
import type { SourceEntry, TreeSource } from '../source.ts';
import { ChangeList } from './change-list.ts';
import { StampList, stampOf } from './stamps.ts';

/** Directories that are read at a time. */
const DIRECTORIES_MAX = 8;
/** Differences that are named. The others are counted. */
const NAMED_MAX = 100;
/** The times that both types of volume keep: ext4 from 1901 on, and a file volume until 2262. */
const KEPT_TIMES_NS = { first: -(2n ** 31n) * 10n ** 9n, last: 2n ** 63n - 1n } as const;
const OTHER_LINKS = 'has other hard links in the copy';

/** An entry that is not the same on both sides. */
export interface TreeDifference {
  /** Names from the root, joined by '/'; '' for the root. */
  readonly path: string;
  /** For people, to follow the path. */
  readonly what: string;
}

/** What is compared. */
export interface ComparedTrees {
  readonly source: Pick<DirectorySource, 'root' | 'listing'>;
  readonly copy: Pick<TreeSource, 'root' | 'list'>;
  /** Whether the copy has the content and the extended attributes that an entry had with this stamp. */
  readonly isCopied: (stamp: bigint) => boolean;
  /** What is left out counts as missing in the source. */
  readonly isLeftOut?: ((path: string) => boolean) | undefined;
  /** A comparison since which only its changes were made in the copy. Where neither side has changed, the copy is not listed again. */
  readonly earlier?: TreeComparison | undefined;
  /** Told of each entry of the source but its root. What it throws ends the comparison. */
  readonly onEntry?: (path: string, entry: SourceEntry) => void;
  readonly signal?: AbortSignal;
}

/** A directory of the source, with the one that the copy has. */
interface Pair {
  readonly entry: SourceEntry;
  readonly there: SourceEntry | undefined;
  /** Of the stamps of its entries, once it is read. Absent if it has a file with several names: those are compared together. */
  sum?: bigint;
}

const NO_PAIRS: ReadonlyMap<string, Pair> = new Map();

/** One name of a file that has several. */
interface LinkedName {
  readonly directory: string;
  readonly entry: SourceEntry;
  readonly there: SourceEntry | undefined;
}

/** The first attribute in which an entry differs from its copy. Access times do not count. */
function otherAttribute(entry: SourceEntry, there: SourceEntry): string | undefined {
  if (entry.kind !== there.kind) return 'type';
  if (entry.size !== there.size) return 'size';
  if (entry.target !== there.target || entry.rdev !== there.rdev) return 'target';
  if (entry.uid !== there.uid || entry.gid !== there.gid) return 'owner';
  if (entry.mode !== there.mode && entry.kind !== 'symlink') return 'mode';
  const isKept = entry.mtimeNs >= KEPT_TIMES_NS.first && entry.mtimeNs <= KEPT_TIMES_NS.last;
  return entry.mtimeNs !== there.mtimeNs && isKept ? 'time' : undefined;
}

/** What {@link compareTrees} has found. Memory: an entry for each directory and for each name of a file that has several. */
export class TreeComparison {
  readonly changes = new ChangeList((path) => this.#pairAt(path).entry);
  /** Of the entries that are the same on both sides, as far as they were compared. */
  readonly same = new StampList();
  /** The first few of {@link differenceCount}. */
  readonly differences: TreeDifference[] = [];
  /** Also counts what cannot be read, and is therefore not among the changes. */
  differenceCount = 0;
  /** The first few of what cannot be read, without what was removed meanwhile. */
  readonly unreadable: TreeDifference[] = [];
  /** Files with another stamp whose size and time are those of their copies. A cache that goes by these would miss a change. */
  readonly lookAlikes: string[] = [];
  readonly #trees: ComparedTrees;
  readonly #pairs = new Map<string, Pair>();
  readonly #linked = new Map<string, LinkedName[]>();
  readonly #reading = new Semaphore(DIRECTORIES_MAX);
  readonly #failed = new AbortController();

  constructor(trees: ComparedTrees) {
    this.#trees = trees;
  }

  /** Call it once. */
  async run(): Promise<void> {
    const { source, copy } = this.#trees;
    const [entry, there] = await Promise.all([source.root(), copy.root()]);
    this.#pairs.set('', { entry, there });
    if (this.#differs('', entry, there)) this.changes.addDirectory('');
    await this.#walk('');
    this.#failed.signal.throwIfAborted();
    for (const names of this.#linked.values()) this.#compareLinked(names);
    this.#linked.clear();
  }

  /** Does not reject, so nothing is under way any more when a failure is thrown. */
  async #walk(path: string): Promise<void> {
    try {
      const below = await this.#reading.run(() => this.#compareDirectory(path));
      await Promise.all(below.map((one) => this.#walk(one)));
    } catch (error) {
      this.#failed.abort(error);
    }
  }

  /** Resolves to the paths of the directories in it. */
  async #compareDirectory(path: string): Promise<string[]> {
    const { earlier, signal } = this.#trees;
    signal?.throwIfAborted();
    this.#failed.signal.throwIfAborted();
    const before = earlier === undefined ? NO_PAIRS : earlier.#pairs;
    const sumBefore = earlier?.changes.touches(path) ? undefined : before.get(path)?.sum;
    const [listing, listed] = await Promise.all([
      this.#listSource(path),
      sumBefore === undefined ? this.#listCopy(path) : undefined,
    ]);
    if (listing === undefined) return [];
    const { entries, failures } = listing;
    const stamps = entries.map((entry) => stampOf(pathBelow(path, entry.name), entry));
    const sum = stamps.reduce((all, stamp) => all + stamp, 0n);
    if (!entries.some(isLinked)) this.#pairAt(path).sum = sum;
    const copied = sum === sumBefore ? undefined : (listed ?? (await this.#listCopy(path)));
    const below: string[] = [];
    for (const entry of entries.filter(({ kind }) => kind === 'directory')) {
      const inner = pathBelow(path, entry.name);
      const there = copied ? copied.get(entry.name) : before.get(inner)?.there;
      this.#pairs.set(inner, { entry, there });
      below.push(inner);
    }
    // A failure that passes must not cost the copy of a whole directory.
    for (const { name } of failures) copied?.delete(name);
    if (copied !== undefined) this.#compareEntries(path, { entries, stamps, copied });
    return below;
  }

  /** Undefined if the directory cannot be read. */
  async #listSource(path: string): Promise<DirectoryListing | undefined> {
    const { source, isLeftOut = () => false, onEntry } = this.#trees;
    const listing = await source.listing(path).catch((error: unknown) => this.#unread(path, error));
    if (listing === undefined) return undefined;
    const failures = listing.failures.filter(({ name }) => !isLeftOut(pathBelow(path, name)));
    for (const { name, error } of failures) this.#unread(pathBelow(path, name), error);
    // A name that is replaced while its directory is read may come twice.
    const entries = new Map<string, SourceEntry>();
    for (const entry of listing.entries) {
      const inner = pathBelow(path, entry.name);
      if (isLeftOut(inner)) continue;
      entries.set(entry.name, entry);
      onEntry?.(inner, entry);
    }
    return { entries: [...entries.values()], failures };
  }

  async #listCopy(path: string): Promise<Map<string, SourceEntry>> {
    const { there } = this.#pairAt(path);
    const copied = new Map<string, SourceEntry>();
    if (there?.kind !== 'directory') return copied;
    for await (const entry of this.#trees.copy.list(path, there)) copied.set(entry.name, entry);
    return copied;
  }

  #compareEntries(
    path: string,
    {
      entries,
      stamps,
      copied,
    }: { entries: SourceEntry[]; stamps: bigint[]; copied: Map<string, SourceEntry> },
  ): void {
    const changed: SourceEntry[] = [];
    for (const [index, entry] of entries.entries()) {
      const [inner, there] = [pathBelow(path, entry.name), copied.get(entry.name)];
      copied.delete(entry.name);
      if (looksAlike(entry, there) && !this.#trees.isCopied(stamps[index] as bigint))
        this.lookAlikes.push(inner);
      if (there?.kind === 'directory' && entry.kind !== 'directory')
        this.changes.addRemoval(path, entry.name);
      if (isLinked(entry)) {
        const names = this.#linked.getOrInsert(`${entry.deviceId}:${entry.inode}`, []);
        names.push({ directory: path, entry, there });
      } else if (!this.#differs(inner, entry, there, stamps[index])) continue;
      else if (entry.kind === 'directory') this.changes.addDirectory(inner);
      else changed.push(entry);
    }
    this.changes.addEntries(path, changed);
    for (const name of copied.keys()) {
      this.changes.addRemoval(path, name);
      this.#name(pathBelow(path, name), 'is only in the copy');
    }
  }

  /** For an entry with one name. Notes the result. */
  #differs(
    path: string,
    entry: SourceEntry,
    there: SourceEntry | undefined,
    stamp = stampOf(path, entry),
  ): boolean {
    const isShared = there !== undefined && isLinked(there);
    const what = this.#difference(entry, there, stamp) ?? (isShared ? OTHER_LINKS : undefined);
    if (what === undefined) this.same.add(stamp);
    else this.#name(path, what);
    return what !== undefined;
  }

  #difference(
    entry: SourceEntry,
    there: SourceEntry | undefined,
    stamp: bigint,
  ): string | undefined {
    if (there === undefined) return 'is missing in the copy';
    if (!this.#trees.isCopied(stamp)) return 'has changed since it was copied';
    const attribute = otherAttribute(entry, there);
    return attribute && `has another ${attribute} in the copy`;
  }

  /** All names of a file are copied, or none: the copier links each to the first that it meets. */
  #compareLinked(names: readonly LinkedName[]): void {
    const inode = names[0]?.there?.inode;
    const judged = names.map(({ directory, entry, there }) => {
      const path = pathBelow(directory, entry.name);
      const stamp = stampOf(path, entry);
      const isOne = there?.inode === inode && there?.links === names.length;
      const what = this.#difference(entry, there, stamp) ?? (isOne ? undefined : OTHER_LINKS);
      return { directory, entry, path, stamp, what };
    });
    const isSame = judged.every(({ what }) => what === undefined);
    for (const { directory, entry, path, stamp, what } of judged) {
      if (isSame) this.same.add(stamp);
      else this.changes.addEntries(directory, [entry]);
      if (what !== undefined) this.#name(path, what);
    }
  }

  #unread(path: string, error: unknown): undefined {
    const isGone = codeOf(error) === 'NOT_FOUND';
    const what = isGone
      ? 'was removed while it was read'
      : `cannot be read (${describeFailure(error)})`;
    this.#name(path, what);
    if (!isGone && this.unreadable.length < NAMED_MAX) this.unreadable.push({ path, what });
  }

  #name(path: string, what: string): void {
    if (this.differenceCount++ < NAMED_MAX) this.differences.push({ path, what });
  }

  #pairAt(path: string): Pair {
    const pair = this.#pairs.get(path);
    if (pair === undefined)
      throw new HoldfastError('INTERNAL', 'a directory is met before its parent');
    return pair;
  }
}

function looksAlike({ size, mtimeNs }: SourceEntry, there: SourceEntry | undefined): boolean {
  return size > 0 && size === there?.size && mtimeNs === there.mtimeNs;
}

function isLinked({ kind, links, inode }: SourceEntry): boolean {
  return kind !== 'directory' && links > 1 && inode !== 0n;
}

/**
 * Lists both sides. An entry is the same if its attributes and hard links are, and its stamp is that of when it was copied. What the
 * source cannot read counts as a difference. Throws the errors of the copy, and those of the source's root.
 */
export async function compareTrees(trees: ComparedTrees): Promise<TreeComparison> {
  const comparison = new TreeComparison(trees);
  await comparison.run();
  return comparison;
}
