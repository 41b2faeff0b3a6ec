/** Tracks the files and directories in use on this host, so that deleted ones live until closed. */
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
import { interruptible } from '@holdfast/runtime';
import { CONTENDED_GATHER_MS, GATHER_MS, GatheredOrphans } from './gathered-orphans.ts';

/**
 * Milliseconds for which an inode may still be opened after its lookup; at most twice as long. This
 * covers a caller that has to wait for a processor between the two.
 */
export const FOUND_MS = 5_000;
/**
 * Limit on concurrent releases in one {@link Lane}. Further orphans wait for the next release.
 * Another host's batch may announce a thousand at once, and a session has numbers for 128 requests.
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
  /** Notifies the shard that this host no longer needs these orphans. */
  readonly release: (volume: VolumeNumber, inos: readonly InodeNumber[]) => Promise<void>;
  /** Asks the kernel to forget orphans that are kept only because it has looked them up. It may ignore that. */
  readonly prune?: (nodes: readonly NodeReference[]) => void;
  /** Whether several hosts keep changing a volume. */
  readonly isContended?: (volume: VolumeNumber) => boolean;
  /** Milliseconds of a clock that never goes back. */
  readonly nowMs: () => number;
}

/** An inode that lost its last name while it was in use here. */
interface Orphan extends NodeReference {
  /**
   * The number of the last lookup begun before the removal. Lookups up to it may find the inode.
   */
  readonly lookup: number;
  /** This host removed the name. */
  readonly isOwn: boolean;
  /** The orphan is kept for as long as the kernel has the inode. */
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
 * Orphans of one volume that may be released together. Those that this host removed have a lane of
 * their own, because a program may be waiting for their space.
 */
interface Lane {
  readonly volume: VolumeNumber;
  readonly waiting: Set<string>;
  underWay: number;
}

/**
 * Tracks which inodes are in use here, so that they survive the removal of their last name. An
 * inode is in use while it is open, while the kernel refers to it without an open (as for a bind
 * mount), and shortly after a lookup. Linux opens a file in two steps, LOOKUP and OPEN, and a
 * caller between the two must find the file even if another one has taken its name.
 */
export class FilesInUse {
  readonly #options: FilesInUseOptions;
  readonly #open = new Map<string, number>();
  readonly #openForWriting = new Map<string, number>();
  /** The open inodes that are not directories. */
  readonly #files = new Map<VolumeNumber, Set<InodeNumber>>();
  /** Lookups of each inode that are not yet forgotten, in the current period and the one before. */
  #found = new Map<string, number>();
  #foundBefore = new Map<string, number>();
  #turnedAtMs: number;
  readonly #orphans = new Map<string, Orphan>();
  /** Orphans that a lookup in flight may still find. */
  readonly #undecided = new Set<string>();
  /** Orphans that have been kept only because the kernel had the inode. */
  readonly #referenced = new Set<string>();
  #kernel: KernelInodes | undefined;
  readonly #lanes = new Map<string, Lane>();
  readonly #gathered = new GatheredOrphans((keys) => this.#releaseUnused(keys), GATHER_MS);
  readonly #contended = new GatheredOrphans(
    (keys) => this.#releaseUnused(keys),
    CONTENDED_GATHER_MS,
  );
  /** Numbers of the lookups in flight, oldest first. */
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
  opened(node: NodeReference, { isDirectory = false, write = false } = {}): void {
    const key = nodeKey(node);
    if (write) this.#openForWriting.set(key, (this.#openForWriting.get(key) ?? 0) + 1);
    if (!isDirectory)
      this.#files.set(node.volume, (this.#files.get(node.volume) ?? new Set()).add(node.ino));
    this.#open.set(key, (this.#open.get(key) ?? 0) + 1);
  }

  /** Whether a program on this host may still write a file. */
  isOpenForWriting(node: NodeReference): boolean {
    return this.#openForWriting.has(nodeKey(node));
  }

  /** The open files of a volume. Open directories do not prevent leaving it, and are left out. */
  openIn(volume: VolumeNumber): ReadonlySet<InodeNumber> {
    return this.#files.get(volume) ?? new Set();
  }

  /**
   * Counts one close. If that leaves an orphan unused, resolves when the shard has released it, or
   * at once if the release has to queue.
   */
  async closed(node: NodeReference, { write = false } = {}): Promise<void> {
    const key = nodeKey(node);
    const writers = write ? (this.#openForWriting.get(key) ?? 0) - 1 : 0;
    if (writers > 0) this.#openForWriting.set(key, writers);
    else if (write) this.#openForWriting.delete(key);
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
   * Runs a lookup whose result the caller may open next. Nothing is kept for library callers, whose
   * requests have no number, because they never send a FORGET.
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

  /** Whether a node was looked up so recently that the shard still keeps it for this host. */
  isFound(node: NodeReference): boolean {
    return this.#timesFound(nodeKey(node)) > 0;
  }

  /** The kernel has forgotten `times` lookups of a node. */
  forgotten(node: NodeReference, times: number): void {
    const key = nodeKey(node);
    const left = this.#timesFound(key) - times;
    this.#foundBefore.delete(key);
    if (left > 0) this.#found.set(key, left);
    else this.#found.delete(key);
    const orphan = this.#orphans.get(key);
    if (orphan === undefined) return;
    if (this.#options.isContended?.(node.volume) === true) this.#contended.add(node.volume, key);
    else if (orphan.isOwn) this.#gathered.add(node.volume, key);
    else void this.#releaseUnused([key]);
  }

  /**
   * Call before a change. Unless it is a removal, it releases the gathered orphans, because the
   * change may need their space.
   */
  changing(volume: VolumeNumber, op: Operation['op']): void {
    if (!REMOVALS.has(op)) void this.#gathered.release(volume);
  }

  /** Releases the gathered orphans, and resolves as {@link closed} does. EINTR if aborted. */
  async releaseGathered(
    volume: VolumeNumber,
    caller: Pick<RequestContext, 'signal'>,
  ): Promise<void> {
    for (const gathered of [this.#gathered, this.#contended]) {
      const releasing = gathered.release(volume);
      if (releasing !== undefined) await interruptible(releasing, caller.signal);
    }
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
      // The shard announces an orphan repeatedly, and knows less about it than this host.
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
    const keys = nodes.map(nodeKey);
    if (this.#options.isContended?.(volume) !== true) void this.#releaseUnused(keys);
    else for (const key of keys) this.#contended.add(volume, key);
  }

  /** A file has got a name. If it was an unnamed one (O_TMPFILE), it is no orphan any more. */
  linked(node: NodeReference): void {
    this.#remove(nodeKey(node));
  }

  /** Forgets a volume's orphans, as after a rollback. */
  forgetOrphans(volume: VolumeNumber): void {
    for (const [key, orphan] of this.#orphans) {
      if (orphan.volume === volume) this.#remove(key);
    }
  }

  /** Stops tracking orphans. The session ends, or the shard announces them to the next process. */
  close(): void {
    clearTimeout(this.#timer);
    this.#gathered.close();
    this.#contended.close();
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
    // The kernel nearly always forgets what this host removes, so prune those a period later.
    this.#pruneReferenced(keys, { isOwn: false });
    await Promise.all([...lanes].map(([name, lane]) => this.#releaseNext(name, lane)));
  }

  /**
   * Prunes looked-up orphans of other hosts. The kernel forgets by itself what this host removes.
   */
  #prune(keys: readonly string[]): void {
    const nodes = keys.flatMap((key) => {
      const orphan = this.#orphans.get(key);
      const isOnlyFound = !this.#open.has(key) && this.#timesFound(key) > 0;
      return orphan?.isOwn === false && isOnlyFound ? [orphan] : [];
    });
    if (nodes.length > 0) this.#options.prune?.(nodes);
  }

  /** Asks the kernel to forget those orphans that it merely caches. */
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

  /** Returns the orphan if nobody here can use it any more. Otherwise it is checked again later. */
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
      // Check again: after a rollback in between, the number belongs to another file.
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
    // A late rotation must not delay the next one.
    this.#turnedAtMs = nowMs - (passedMs % FOUND_MS);
  }
}
