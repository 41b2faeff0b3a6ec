/** Tells the shards which files and directories are open here, so that deleted ones live on until they are closed. */
import {
  type InodeNumber,
  type KernelInodes,
  LIMITS,
  type NodeReference,
  nodeKey,
  type Operation,
  type RequestContext,
  type VolumeNumber,
} from '@holdfast/protocol';
import { interruptible } from '@holdfast/waiting';
import { GatheredOrphans } from './gathered-orphans.ts';

/**
 * Milliseconds for which an inode that was found by its name may still be opened; twice that at most.
 * Long enough for a caller who found it and then had to wait for a processor.
 */
export const FOUND_MS = 5_000;
/**
 * Releases of one {@link Lane} that are under way at a time; further orphans gather for the next one. A batch of
 * another host announces a thousand at once, and a session has numbers for 128 requests.
 */
export const RELEASES_MAX = 4;

/**
 * A kernel before Linux 6.18 cannot be asked to drop an inode that it merely caches, for example under a name that another host
 * has renamed. Such an orphan looks like one in use until memory runs short. So only this many orphans are kept for such a
 * kernel, of at most this size each, and only those that this host has removed.
 */
export const WITHOUT_PRUNE = { orphansMax: 256, bytesMax: 2 ** 20 } as const;

const REMOVALS: ReadonlySet<Operation['op']> = new Set(['unlink', 'rmdir', 'release-orphans']);

/** What {@link FilesInUse} works with. */
export interface FilesInUseOptions {
  /** Tells the shard that these inodes, which have no name any more, are not needed here. */
  readonly release: (volume: VolumeNumber, inos: readonly InodeNumber[]) => Promise<void>;
  /** Asks the kernel to forget orphans that are kept only because it has looked them up. It may ignore that. */
  readonly prune?: (nodes: readonly NodeReference[]) => void;
  /** Milliseconds of a clock that never goes back. */
  readonly nowMs: () => number;
}

/** An inode that lost its last name while it was in use here. */
interface Orphan extends NodeReference {
  /** Names that were being looked up when this was heard: one of them may still lead to the inode. */
  readonly lookup: number;
  /** This host removed the name. */
  readonly isOwn: boolean;
  /** It stays while the kernel has the inode. */
  readonly followsKernel: boolean;
}

/** What is known of inodes that have lost their last name. */
interface Removal {
  /** This host removed the name. */
  readonly isOwn?: boolean;
  /** With `isOwn`: the space that the file takes. */
  readonly allocatedBytes?: number;
  /** Without `isOwn`: those of the inodes that are directories. */
  readonly directories?: readonly InodeNumber[];
}

/**
 * Orphans of one volume that may be released together. Those of this host do not queue behind the others: a program may be
 * waiting for their room.
 */
interface Lane {
  readonly volume: VolumeNumber;
  readonly waiting: Set<string>;
  underWay: number;
}

/**
 * Which inodes are in use here, so that they stay when their last name is removed: those that are open,
 * those that the kernel refers to without an open, as for a bind mount, and those that were found by name a moment ago. Linux opens a file in two steps, LOOKUP and OPEN;
 * whoever is between the two must find the file, even if another one took its name meanwhile.
 */
export class FilesInUse {
  readonly #options: FilesInUseOptions;
  readonly #open = new Map<string, number>();
  /** Those of them that are not directories. */
  readonly #files = new Map<VolumeNumber, Set<InodeNumber>>();
  /** How often inodes were found and not yet forgotten: since the last turn, and in the time before. */
  #found = new Map<string, number>();
  #foundBefore = new Map<string, number>();
  #turnedAtMs: number;
  readonly #orphans = new Map<string, Orphan>();
  /** Orphans to which a lookup under way may lead. */
  readonly #undecided = new Set<string>();
  /** Orphans that have been kept only because the kernel had the inode. */
  readonly #referenced = new Set<string>();
  #kernel: KernelInodes | undefined;
  readonly #lanes = new Map<string, Lane>();
  readonly #gathered = new GatheredOrphans((keys) => this.#releaseUnused(keys));
  /** Numbers of the lookups under way, the oldest first. */
  readonly #lookups = new Set<number>();
  #lastLookup = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(options: FilesInUseOptions) {
    this.#options = options;
    this.#turnedAtMs = options.nowMs();
  }

  /** See FileSystem.keepReferenced. */
  keepReferenced(kernel: KernelInodes): void {
    this.#kernel = kernel;
  }

  /** Counts one more open. */
  opened(node: NodeReference, { isDirectory = false } = {}): void {
    const key = nodeKey(node);
    if (!isDirectory)
      this.#files.set(node.volume, (this.#files.get(node.volume) ?? new Set()).add(node.ino));
    this.#open.set(key, (this.#open.get(key) ?? 0) + 1);
  }

  /** Files of a volume that programs have open; not directories, which keep nobody from leaving it. */
  openIn(volume: VolumeNumber): ReadonlySet<InodeNumber> {
    return this.#files.get(volume) ?? new Set();
  }

  /** Counts one open less; resolves when the shard knows of an orphan that is not in use any more, unless it has to wait its turn. */
  async closed(node: NodeReference): Promise<void> {
    const key = nodeKey(node);
    const count = (this.#open.get(key) ?? 0) - 1;
    if (count > 0) this.#open.set(key, count);
    else {
      this.#open.delete(key);
      const files = this.#files.get(node.volume);
      if (files?.delete(node.ino) && files.size === 0) this.#files.delete(node.volume);
    }
    if (this.#orphans.has(key)) await this.#releaseUnused([key]);
  }

  /**
   * Runs a question whose answer is a node that the caller may open next. Programs that use the library,
   * whose requests have no number, never tell that they have forgotten it: for them nothing is kept.
   */
  async finding<T extends { readonly node: NodeReference }>(
    { requestId }: Pick<RequestContext, 'requestId'>,
    ask: () => Promise<T>,
  ): Promise<T> {
    if (requestId === 0) return ask();
    const lookup = ++this.#lastLookup;
    this.#lookups.add(lookup);
    try {
      const answer = await ask();
      this.#turn();
      const key = nodeKey(answer.node);
      this.#found.set(key, this.#timesFound(key) + 1);
      return answer;
    } finally {
      const [oldest] = this.#lookups;
      this.#lookups.delete(lookup);
      // Only the end of the oldest lookup decides anything.
      if (lookup === oldest && this.#undecided.size > 0)
        void this.#releaseUnused([...this.#undecided]);
    }
  }

  /** Whether a node was found by its name so lately that the shard still keeps it for this host. */
  isFound(node: NodeReference): boolean {
    return this.#timesFound(nodeKey(node)) > 0;
  }

  /** Whoever was told of a node has forgotten that many of the answers. */
  forgotten(node: NodeReference, times: number): void {
    const key = nodeKey(node);
    const left = this.#timesFound(key) - times;
    this.#foundBefore.delete(key);
    if (left > 0) this.#found.set(key, left);
    else this.#found.delete(key);
    const orphan = this.#orphans.get(key);
    if (orphan === undefined) return;
    if (orphan.isOwn) this.#gathered.add(node.volume, key);
    else void this.#releaseUnused([key]);
  }

  /** To be called before a change. Only removals let orphans gather: another change may need their room. */
  changing(volume: VolumeNumber, op: Operation['op']): void {
    if (!REMOVALS.has(op)) void this.#gathered.release(volume);
  }

  /** Resolves when the orphans that have gathered are released, as {@link closed} does. EINTR by the signal. */
  async releaseGathered(
    volume: VolumeNumber,
    caller: Pick<RequestContext, 'signal'>,
  ): Promise<void> {
    const releasing = this.#gathered.release(volume);
    if (releasing !== undefined) await interruptible(releasing, caller.signal);
  }

  /** These inodes lost their last name: they are released as soon as they are not in use. */
  orphaned(
    volume: VolumeNumber,
    inos: readonly InodeNumber[],
    { isOwn = false, allocatedBytes = 0, directories }: Removal = {},
  ): void {
    const areDirectories = new Set(directories);
    const canPrune = this.#kernel?.prune !== undefined;
    const nodes = inos.map((ino) => {
      // The shard announces an orphan again and again, and knows less about it.
      const known = this.#orphans.get(nodeKey({ volume, ino }));
      // Cached names pin a directory that another host has removed, and pruning does not drop them.
      const mayFollow = canPrune
        ? !areDirectories.has(ino)
        : isOwn && allocatedBytes <= WITHOUT_PRUNE.bytesMax;
      const followsKernel = known?.followsKernel === true || mayFollow;
      return { volume, ino, lookup: this.#lastLookup, isOwn, followsKernel };
    });
    for (const node of nodes) this.#orphans.set(nodeKey(node), node);
    this.#turn(); // an idle host has had no lookup to do that
    void this.#releaseUnused(nodes.map(nodeKey));
  }

  /** A file has got a name. If it was an unnamed one (O_TMPFILE), it is no orphan any more. */
  linked(node: NodeReference): void {
    this.#remove(nodeKey(node));
  }

  /** The volume was rolled back: its orphans of before are gone. */
  forgetOrphans(volume: VolumeNumber): void {
    for (const [key, orphan] of this.#orphans) {
      if (orphan.volume === volume) this.#remove(key);
    }
  }

  /** Stops looking after orphans: the session ends, or its successor will hear of them. */
  close(): void {
    clearTimeout(this.#timer);
    this.#gathered.close();
    this.#orphans.clear();
    this.#referenced.clear();
  }

  #remove(key: string): void {
    this.#orphans.delete(key);
    this.#referenced.delete(key);
  }

  async #releaseUnused(keys: readonly string[]): Promise<void> {
    const lanes = new Map<string, Lane>();
    for (const key of keys) {
      const orphan = this.#unused(key);
      if (orphan === undefined) continue;
      const { volume, isOwn } = orphan;
      const name = `${volume}/${isOwn}`;
      const lane = this.#lanes.get(name) ?? { volume, waiting: new Set(), underWay: 0 };
      lane.waiting.add(key);
      this.#lanes.set(name, lane);
      lanes.set(name, lane);
    }
    this.#prune(keys.filter((key) => !this.#undecided.has(key)));
    // The kernel nearly always forgets by itself what this host removes, so those wait for the next turn.
    this.#pruneReferenced(keys, { isOwn: false });
    await Promise.all([...lanes].map(([name, lane]) => this.#releaseNext(name, lane)));
  }

  /** The kernel forgets by itself what this host removes. */
  #prune(keys: readonly string[]): void {
    const nodes = keys.flatMap((key) => {
      const orphan = this.#orphans.get(key);
      const isOnlyFound = !this.#open.has(key) && this.#timesFound(key) > 0;
      return orphan?.isOwn === false && isOnlyFound ? [orphan] : [];
    });
    if (nodes.length > 0) this.#options.prune?.(nodes);
  }

  /** Has the kernel forget those of the orphans that it merely caches. */
  #pruneReferenced(keys: Iterable<string>, { isOwn }: Pick<Orphan, 'isOwn'>): void {
    if (this.#referenced.size === 0) return;
    const nodes = [...keys].flatMap((key) => {
      const orphan = this.#orphans.get(key);
      return orphan?.isOwn === isOwn && this.#referenced.has(key) ? [orphan] : [];
    });
    if (nodes.length > 0) this.#kernel?.prune?.(nodes);
  }

  /** Whether an orphan has to stay because the kernel has the inode. */
  #isReferenced(key: string, orphan: Orphan): boolean {
    const kernel = this.#kernel;
    if (kernel === undefined || !orphan.followsKernel) return false;
    const isFull = kernel.prune === undefined && this.#referenced.size >= WITHOUT_PRUNE.orphansMax;
    if ((isFull && !this.#referenced.has(key)) || !kernel.has(orphan)) {
      this.#referenced.delete(key);
      return false;
    }
    this.#referenced.add(key);
    return true;
  }

  /** The orphan, when nobody here can use it any more. Else it is looked at again when that may have changed. */
  #unused(key: string): Orphan | undefined {
    const [oldestLookup = Number.POSITIVE_INFINITY] = this.#lookups;
    this.#undecided.delete(key);
    const orphan = this.#orphans.get(key);
    if (orphan === undefined || this.#open.has(key)) return undefined;
    if (oldestLookup <= orphan.lookup) this.#undecided.add(key);
    else if (this.#timesFound(key) > 0 || this.#isReferenced(key, orphan)) this.#lookAgainLater();
    else return orphan;
    return undefined;
  }

  async #releaseNext(name: string, lane: Lane): Promise<void> {
    if (lane.underWay >= RELEASES_MAX) return;
    const inos: InodeNumber[] = [];
    for (const key of lane.waiting) {
      if (inos.length === LIMITS.batchStepsMax) break;
      lane.waiting.delete(key);
      // Once more: after a rollback in between, the number is that of another file.
      const orphan = this.#unused(key);
      if (orphan === undefined) continue;
      this.#remove(key);
      inos.push(orphan.ino);
    }
    lane.underWay += 1;
    try {
      if (inos.length > 0) await this.#options.release(lane.volume, inos);
    } finally {
      lane.underWay -= 1;
      if (lane.waiting.size > 0) void this.#releaseNext(name, lane);
      else if (lane.underWay === 0) this.#lanes.delete(name);
    }
  }

  /** The kernel may go on caching an inode that nobody needs any more, and then sends no FORGET. */
  #lookAgainLater(): void {
    const untilTurnMs = Math.max(1, this.#turnedAtMs + FOUND_MS - this.#options.nowMs());
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined;
      this.#turn();
      void this.#releaseUnused([...this.#orphans.keys()]);
      this.#pruneReferenced(this.#referenced, { isOwn: true });
    }, untilTurnMs).unref();
  }

  #timesFound(key: string): number {
    return this.#found.get(key) ?? this.#foundBefore.get(key) ?? 0;
  }

  #turn(): void {
    const nowMs = this.#options.nowMs();
    const passedMs = nowMs - this.#turnedAtMs;
    if (passedMs < FOUND_MS) return;
    this.#foundBefore = passedMs < 2 * FOUND_MS ? this.#found : new Map();
    this.#found = new Map();
    // A late turn must not put off the next one.
    this.#turnedAtMs = nowMs - (passedMs % FOUND_MS);
  }
}
