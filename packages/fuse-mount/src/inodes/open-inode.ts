/** The state that the mount keeps for an inode from its first open until its last close. */
import type { InodeNumber, NodeReference, VolumeNumber } from '@holdfast/protocol';
import { WriteLocks } from '../locks/write-locks.ts';
import { DelegatedPages } from '../page-cache/delegated-pages.ts';
import type { RefusedPages } from '../page-cache/refused-pages.ts';
import type { PageTwins } from '../page-cache/twins.ts';
import { KernelSize } from './kernel-size.ts';

/** How one handle has the inode open. */
interface OpenMode {
  readonly write: boolean;
  readonly isBuffered?: true;
  readonly isCloseToOpen?: true;
}

/**
 * Everything that ends with the last close of an inode, which comes after its last munmap(2). What outlives that is kept
 * elsewhere: generations in OpenHandles; pages kept between opens, and drops that are scheduled or running, in MappedPages.
 */
export class OpenInode {
  readonly node: NodeReference;
  readonly writeLocks = new WriteLocks();
  /** The pages that the kernel got under a delegation. */
  readonly delegated = new DelegatedPages();
  /** Copies of the pages that the kernel got without a delegation. */
  twins: PageTwins | undefined;
  /** The pages of a shared memory file that could not be written back. */
  refused: RefusedPages | undefined;
  readonly size = new KernelSize();
  /** The kernel may have pages of the file. */
  mayHavePages = false;
  /** No other host changes the file, so the kernel's pages are current. */
  isAlone = false;
  /** The kernel has no buffered pages from before this change time. */
  checkedCtimeNs: bigint | undefined;
  /** The epoch of the write delegation under which a lock last refreshed the pages. */
  refreshedInEpoch: number | undefined;
  /** How many unlocks have deferred their write-back: see UnlockedStores. */
  deferredUnlocks = 0;
  #opens = 0;
  #writers = 0;
  #buffered = 0;
  #closeToOpen = 0;
  /** Stale handles that read through the page cache. */
  #staleHandles: Set<number> | undefined;

  constructor(node: NodeReference) {
    this.node = node;
  }

  get isOpen(): boolean {
    return this.#opens > 0;
  }

  /** Whether any handle is open for writing. */
  get isWritten(): boolean {
    return this.#writers > 0;
  }

  /** Whether any handle is buffered: see OpenFile. */
  get isBuffered(): boolean {
    return this.#buffered > 0;
  }

  /** Whether any handle reads pages that are checked only at an open: see OpenFile. */
  get isCloseToOpen(): boolean {
    return this.#closeToOpen > 0;
  }

  /**
   * Whether a stale handle reads through the page cache. The kernel would serve it without a request for as long as it
   * caches the attributes, so it must not cache them.
   */
  get hasStalePages(): boolean {
    return (this.#staleHandles?.size ?? 0) > 0;
  }

  /** Counts a new handle. */
  opened(mode: OpenMode): void {
    this.#count(mode, 1);
  }

  /** Records that a handle which reads through the page cache has become stale. */
  markStale(handle: number): void {
    this.#staleHandles ??= new Set();
    this.#staleHandles.add(handle);
  }

  /** Forgets a handle and the locks that were taken through it. */
  closed(handle: number, mode: OpenMode): void {
    this.#count(mode, -1);
    this.#staleHandles?.delete(handle);
    this.writeLocks.closed(handle);
  }

  #count({ write, isBuffered, isCloseToOpen }: OpenMode, by: 1 | -1): void {
    this.#opens += by;
    if (write) this.#writers += by;
    if (isBuffered) this.#buffered += by;
    if (isCloseToOpen) this.#closeToOpen += by;
  }
}

/** The open inodes of one connection. */
export class OpenInodes {
  /** The inodes whose write-back after an unlock is still due. Every rename checks them, and must not scan all open files. */
  readonly withUnlockedStores = new Set<OpenInode>();
  /** Nested maps, because building a string key for every entry would slow listings down. */
  readonly #volumes = new Map<VolumeNumber, Map<InodeNumber, OpenInode>>();

  get({ volume, ino }: NodeReference): OpenInode | undefined {
    return this.#volumes.get(volume)?.get(ino);
  }

  /** Like {@link get}, but adds a missing inode: the kernel may use a handle that an earlier daemon could not journal. */
  ensure(node: NodeReference): OpenInode {
    const known = this.get(node);
    if (known !== undefined) return known;
    const inode = new OpenInode(node);
    const inodes = this.#volumes.get(node.volume) ?? new Map<InodeNumber, OpenInode>();
    this.#volumes.set(node.volume, inodes.set(node.ino, inode));
    return inode;
  }

  inVolume(volume: VolumeNumber): OpenInode[] {
    return [...(this.#volumes.get(volume)?.values() ?? [])];
  }

  /** Forgets an inode at its last close. */
  drop(inode: OpenInode): void {
    const { volume, ino } = inode.node;
    const inodes = this.#volumes.get(volume);
    if (inodes?.delete(ino) === true && inodes.size === 0) this.#volumes.delete(volume);
    this.withUnlockedStores.delete(inode);
  }
}
