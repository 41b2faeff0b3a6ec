/** Drops the kernel's pages of mapped files when another host may have changed them. */
import {
  HoldfastError,
  type Invalidation,
  isShortage,
  type NodeReference,
  nodeKey,
  type PlacedBytes,
  type ReadFrozen,
  type VolumeNumber,
} from '@holdfast/protocol';
import { forEachOf, pause, Semaphore } from '@holdfast/runtime';
import { LRUCache } from 'lru-cache';
import type { OpenInode, OpenInodes } from '../inodes/open-inode.ts';
import { FREEZING_MAX, type ReadNow } from './delegated-pages.ts';
import { FailedWrites } from './failed-writes.ts';
import { checksumsOf, unknownChecksums } from './page-checksums.ts';
import { PageJournal, type PageRecord } from './page-journal.ts';
import { RefusedPages } from './refused-pages.ts';
import { storedRanges } from './stored-ranges.ts';
import { PAGE_BYTES, PageTwins } from './twins.ts';
import { type ByteSpan, WHOLE_FILE } from './write-order.ts';

/** Milliseconds for which the kernel may keep pages that no delegation protects. */
export const UNPROTECTED_MS_MAX = 1_000;

/** Bytes of twins, divided equally among the files that have any. A file's pages are dropped early when it exceeds its part. */
export const TWINS_BYTES_MAX = 32 * 2 ** 20;
/** Bytes of twins that each file may have at least, so that a program can use the pages that it has just read. */
const SHARE_BYTES_MIN = 2 ** 20;

/** Milliseconds that the reply to a failed write waits for its pages to be dropped. */
const FAILED_DROP_MS_MAX = 100;

/** Closed files whose pages the kernel may keep. It reads all others again. */
const KEPT_MAX = 65_536;

/** What {@link MappedPages} works with. */
export interface MappedPagesOptions {
  readonly inodes: OpenInodes;
  /** Whether data that is read from the file now stays valid until an invalidation drops its pages. */
  readonly isCached: (node: NodeReference) => boolean;
  /** Makes the kernel write back and drop its pages in a range of a file. Rejects when it cannot be notified. */
  readonly drop: (node: NodeReference, range: ByteSpan) => Promise<void>;
  readonly readFrozen: ReadFrozen;
  /** The directory of the {@link PageJournal}. */
  readonly directory?: string | undefined;
  /** Called with failures of background work. */
  readonly onFailure: (event: 'pages.kept' | 'pages.not-noted', error: unknown) => void;
}

interface Unprotected {
  readonly node: NodeReference;
  readonly timer: NodeJS.Timeout;
}

/**
 * Manages the pages that the kernel has cached for mapped files (mmap(2)). Pages that were read without a delegation are
 * unprotected: nothing would notify us of another host's change. They are dropped after UNPROTECTED_MS_MAX, and earlier
 * whenever a program could expect to see such changes: at open, at a lock, at msync and fsync. Reads that bypass the page cache
 * need none of this, nor do pages under a delegation, which are dropped when it is recalled.
 *
 * The original content of every page is known, so that a store to a page does not undo what another host wrote next to it.
 *
 * The state of an open file is in its {@link OpenInode}. The maps here hold only what outlives the last close.
 */
export class MappedPages {
  readonly #options: MappedPagesOptions;
  readonly #inodes: OpenInodes;
  /** Files whose pages are scheduled to be dropped. */
  readonly #unprotected = new Map<string, Unprotected>();
  /** How many inodes have twins, and so share TWINS_BYTES_MAX. */
  #inodesWithTwins = 0;
  readonly #freezing = new Semaphore(FREEZING_MAX);
  readonly #journal: PageJournal;
  readonly #failed = new FailedWrites((node, range) =>
    this.drop(node, range).catch(() => this.suspect(node)),
  );
  /** Files whose pages are being dropped. */
  readonly #dropping = new Map<string, Promise<void>>();
  /** The callers that wait for a drop, each by the function that fails its wait. */
  readonly #waiting = new Map<(error: Error) => void, VolumeNumber>();
  /** Files of which the kernel may keep pages from one open to the next, by volume and inode. */
  readonly #kept = new LRUCache<string, VolumeNumber>({
    maxSize: KEPT_MAX,
    sizeCalculation: () => 1,
  });

  constructor(options: MappedPagesOptions) {
    this.#options = options;
    this.#inodes = options.inodes;
    this.#journal = new PageJournal({
      directory: options.directory,
      living: (node) => this.#recordsOf(node),
      onFailure: (error) => options.onFailure('pages.not-noted', error),
    });
  }

  /** Runs a read that fills the kernel's page cache from `offset`. Schedules a drop of the pages unless they are protected. */
  async pageIn(
    node: NodeReference,
    offset: number,
    read: () => Promise<readonly Uint8Array[]>,
  ): Promise<readonly Uint8Array[]> {
    const { isAlone, isCloseToOpen, isWritten } = this.#withPages(node);
    if (isAlone || (isCloseToOpen && !isWritten)) return read();
    const wasCached = this.#options.isCached(node);
    const inFile = await read();
    const isDelegated = wasCached && this.#isDelegated(node);
    const inode = this.#inodes.ensure(node);
    const data = inode.refused?.over(offset, inFile) ?? inFile;
    // These pages need no twins: the kernel drops them when the file is opened for writing.
    if (!inode.isWritten) {
      if (isDelegated) inode.delegated.add();
      else this.suspect(node);
    } else if (isDelegated) {
      const bytes = Buffer.concat(data);
      this.#note(node, { what: 'delegated', offset, length: bytes.length });
      this.#note(node, { what: 'checksums', ...checksumsOf({ offset, bytes }) });
    } else {
      this.#note(node, { what: 'copy', offset, bytes: Buffer.concat(data) });
      this.#keepWithinShare(node);
    }
    return data;
  }

  /** Runs a write that the kernel has already copied into its pages, which are then tracked like those of {@link pageIn}. */
  async writeThrough<T>(
    node: NodeReference,
    written: PlacedBytes,
    write: () => Promise<T>,
  ): Promise<T> {
    this.#withPages(node);
    const wasCached = this.#options.isCached(node);
    const result = await write();
    const twins = this.#inodes.get(node)?.twins;
    if (twins === undefined && wasCached && this.#isDelegated(node)) {
      this.#note(node, { what: 'delegated', offset: written.offset, length: written.bytes.length });
      this.#note(node, { what: 'checksums', ...unknownChecksums(written) });
      return result;
    }
    for (const page of (twins ?? new PageTwins()).after(written))
      this.#note(node, { what: 'copy', ...page });
    this.#keepWithinShare(node);
    return result;
  }

  /**
   * Drops the pages of a {@link writeThrough} that has failed: Linux 7.3 keeps them, with bytes that the file does not have.
   * The wait is bounded, since the kernel may keep the last page locked until the reply. Nobody can read that page. Never rejects.
   */
  async writeFailed(node: NodeReference, range: ByteSpan): Promise<void> {
    const dropped = new AbortController();
    void this.#failed.drop(node, range).then(() => dropped.abort());
    await pause(FAILED_DROP_MS_MAX, dropped.signal);
  }

  /** Records that the kernel may have pages of a file, and returns its inode. */
  #withPages(node: NodeReference): OpenInode {
    const inode = this.#inodes.ensure(node);
    inode.mayHavePages = true;
    return inode;
  }

  #isFrozen(node: NodeReference): boolean {
    return this.#inodes.get(node)?.delegated.isFrozen === true;
  }

  #isDelegated(node: NodeReference): boolean {
    return this.#options.isCached(node) && !this.#isFrozen(node);
  }

  #keepWithinShare(node: NodeReference): void {
    const share = Math.max(SHARE_BYTES_MIN, TWINS_BYTES_MAX / this.#inodesWithTwins);
    const bytes = this.#inodes.get(node)?.twins?.bytes ?? 0;
    // Run one drop at a time, because each occupies a thread.
    if (bytes > share && !this.#dropping.has(nodeKey(node))) this.#refreshSoon(node);
  }

  /** Applies a record and journals it, so that the next daemon knows it even if this one is killed. */
  #note(node: NodeReference, record: PageRecord): void {
    if (this.#apply(node, record)) this.#journal.append(node, record);
  }

  /** Returns whether the record changed anything. */
  #apply(node: NodeReference, record: PageRecord): boolean {
    const inode = this.#inodes.ensure(node);
    const twins = inode.twins ?? new PageTwins();
    switch (record.what) {
      case 'copy':
        twins.keep(record);
        if (inode.twins === undefined) this.#inodesWithTwins += 1;
        inode.twins = twins;
        this.suspect(node);
        return true;
      case 'written-back':
        twins.writtenBack(record);
        return twins.covers(record) !== 'none';
      case 'delegated': {
        const isNewPart = inode.delegated.add(record.offset, record.length);
        return twins.forget(record.offset, record.length) || isNewPart;
      }
      case 'checksums':
        return inode.delegated.checksums.set(record);
      case 'refused':
        inode.refused ??= new RefusedPages();
        inode.refused.keep(record);
        return true;
      case 'frozen':
        inode.delegated.wasFrozen(record.parts);
        return true;
    }
  }

  /** Whether the kernel is known to have got pages of a file that is open for writing. */
  hasRecords(node: NodeReference): boolean {
    return this.#recordsOf(node).length > 0;
  }

  #recordsOf(node: NodeReference): PageRecord[] {
    const inode = this.#inodes.get(node);
    if (inode === undefined) return [];
    const pages = inode.twins?.pages ?? [];
    const copies = pages.map((page): PageRecord => ({ what: 'copy', ...page }));
    const refused = (inode.refused?.pages ?? []).map(
      (page): PageRecord => ({ what: 'refused', ...page }),
    );
    return [...inode.delegated.records, ...copies, ...refused];
  }

  /** Whether pages differ from the file only by what was stored to them. */
  areUpToDate(node: NodeReference, written: PlacedBytes): boolean {
    const covered = this.#inodes.get(node)?.twins?.covers(written) ?? 'none';
    const isLapsed = this.#inodes.get(node)?.delegated.isLapsed === true;
    return covered === 'none' && !this.#isFrozen(node) && !isLapsed;
  }

  /** Finds the bytes that were stored through the mapping in pages that the kernel writes back, as far as that can be known. Throws ESTALE if another host may have changed such a page while the mount had no daemon. */
  async stored(
    node: NodeReference,
    written: PlacedBytes,
    readNow: ReadNow,
  ): Promise<readonly PlacedBytes[]> {
    const { twins = new PageTwins(), delegated } = this.#inodes.ensure(node);
    if (twins.covers(written) === 'all') return storedRanges(twins, written, undefined, readNow);
    const { offset, bytes } = written;
    const others = await delegated.originals(
      offset,
      bytes.length,
      readNow,
      this.#options.readFrozen,
    );
    for (let at = 0; delegated.isLapsed && at < bytes.length; at += PAGE_BYTES) {
      const inFile = { offset: offset + at, bytes: others.subarray(at, at + PAGE_BYTES) };
      const isSame = Buffer.compare(inFile.bytes, bytes.subarray(at, at + PAGE_BYTES)) === 0;
      // Its old bytes would pass for stores, and undo that change.
      if (!isSame && twins.covers(inFile) === 'none' && !delegated.checksums.matches(inFile))
        throw new HoldfastError('ESTALE', 'the page was changed while this mount had no daemon');
    }
    const isFileOriginal = twins.covers(written) === 'none' && !delegated.isFrozen;
    return storedRanges(twins, written, others, isFileOriginal ? async () => [others] : readNow);
  }

  /** Records a write-back. The kernel may keep the pages, so the written bytes are their original content from now on. */
  writtenBack(node: NodeReference, { offset, bytes }: PlacedBytes): void {
    const what = this.#isFrozen(node) ? 'copy' : 'written-back';
    this.#note(node, { what, offset, bytes });
    if (this.#inodes.get(node)?.delegated.mayExist === true)
      this.#note(node, { what: 'checksums', ...checksumsOf({ offset, bytes }) });
    // Only the bytes that were stored since have reached the file.
    if (this.#inodes.get(node)?.refused !== undefined) this.keepRefused(node, { offset, bytes });
  }

  /** Keeps pages of a shared memory file whose write-back has failed, so that its mappings go on showing them. */
  keepRefused(node: NodeReference, { offset, bytes }: PlacedBytes): void {
    this.#note(node, { what: 'refused', offset, bytes });
  }

  /** Records that a write or a truncation has replaced a range of a file. */
  replaced(node: NodeReference, range: ByteSpan): void {
    if (this.#inodes.get(node)?.refused?.forget(range) === true) this.#journal.rewrite(node);
  }

  /** Freezes the delegated pages of a volume. Afterwards other hosts may change it, although the kernel still has some pages. */
  async overdue({ volume, freeze }: Extract<Invalidation, { what: 'overdue' }>): Promise<void> {
    const freezeFile = async (node: NodeReference): Promise<void> => {
      this.suspect(node);
      const { isWritten, delegated } = this.#inodes.ensure(node);
      if (!isWritten) return;
      await delegated.freeze((offset, length) =>
        this.#freezing.run(() => freeze(node, offset, length)),
      );
      // A daemon that is handing over still returns delegations.
      this.#journal.rewriteEvenIfClosed(node);
    };
    const inodes = this.#inodes.inVolume(volume).filter(({ delegated }) => delegated.mayExist);
    const nodes = inodes.map(({ node }) => node);
    await forEachOf(nodes, FREEZING_MAX, freezeFile, () => false);
  }

  /**
   * Records that a file which no other host changes is opened for reading from the page cache. Its pages stay valid until
   * {@link forget}. Returns whether the pages of earlier opens are still valid; otherwise the kernel must drop them.
   */
  openedForPages(node: NodeReference): boolean {
    const key = nodeKey(node);
    this.#withPages(node).isAlone = true;
    const isKept = this.#kept.has(key);
    this.#kept.set(key, node.volume);
    return isKept;
  }

  /** Records that other hosts may change a volume's files, because its handles have become stale. */
  shared(volume: VolumeNumber): void {
    for (const inode of this.#inodes.inVolume(volume)) inode.isAlone = false;
  }

  /** Must be called before a volume is invalidated, because the kernel gets no notification for closed files. */
  forget(volume: VolumeNumber): void {
    const files = [...this.#kept].filter(([, other]) => other === volume);
    for (const [key] of files) this.#kept.delete(key);
  }

  /** Records that the kernel may have unprotected pages of a file, and schedules their drop. */
  suspect(node: NodeReference): void {
    const key = nodeKey(node);
    this.#withPages(node);
    // One timer is enough: during the drop, the kernel waits for pages that are still being read.
    if (this.#unprotected.has(key)) return;
    const timer = setTimeout(() => this.#refreshSoon(node), UNPROTECTED_MS_MAX);
    timer.unref();
    this.#unprotected.set(key, { node, timer });
  }

  /** Whether the kernel may still have unprotected pages of this file. */
  isSuspect(node: NodeReference): boolean {
    return this.#unprotected.has(nodeKey(node)) || this.#dropping.has(nodeKey(node));
  }

  /** Resolves when the kernel has dropped the unprotected pages of a file, so that it reads them again. */
  async refresh(node: NodeReference): Promise<void> {
    const key = nodeKey(node);
    const known = this.#unprotected.get(key);
    if (known === undefined) return this.#dropping.get(key);
    clearTimeout(known.timer);
    this.#unprotected.delete(key);
    const dropping = this.#dropAll(node);
    this.#dropping.set(key, dropping);
    try {
      await dropping;
    } catch (error) {
      this.suspect(node);
      throw error;
    } finally {
      if (this.#dropping.get(key) === dropping) this.#dropping.delete(key);
    }
  }

  /**
   * Runs {@link refresh} after a lock was taken. `delegationEpoch` is the epoch of the write delegation (FileSystem.delegationEpochOf). Once per
   * epoch is enough, because no other host writes during it.
   */
  async locked(node: NodeReference, delegationEpoch: number | undefined): Promise<void> {
    const inode = this.#inodes.ensure(node);
    if (delegationEpoch !== undefined && inode.refreshedInEpoch === delegationEpoch) return;
    inode.refreshedInEpoch = undefined;
    await this.refresh(node);
    if (delegationEpoch !== undefined && inode.mayHavePages)
      inode.refreshedInEpoch = delegationEpoch;
  }

  /** Resolves when the kernel has written back all stores to a file. The only notification for that also drops the pages. */
  writeBack(node: NodeReference): Promise<void> {
    this.suspect(node);
    return this.refresh(node);
  }

  #refreshSoon(node: NodeReference): void {
    this.refresh(node).catch((error: unknown) => this.#options.onFailure('pages.kept', error));
  }

  async #dropAll(node: NodeReference): Promise<void> {
    const dropPages = (): Promise<void> => this.#drop(node, WHOLE_FILE);
    const inode = this.#inodes.get(node);
    if (inode === undefined) return dropPages();
    const drop = (): Promise<void> => inode.delegated.dropAll(dropPages);
    if (inode.twins === undefined && !inode.delegated.isFrozen) return drop();
    await (inode.twins?.dropAll(drop) ?? drop());
    // The file may have been closed, and even opened again, during the drop.
    const current = this.#inodes.get(node);
    if (current?.twins?.bytes === 0) {
      current.twins = undefined;
      this.#inodesWithTwins -= 1;
    }
    this.#journal.rewrite(node);
  }

  /** Resolves when the kernel has written back and dropped its pages of a part of a file, if it has any. */
  async drop(node: NodeReference, range: ByteSpan): Promise<void> {
    if (this.mayHave(node)) await this.#drop(node, range);
  }

  async #drop(node: NodeReference, range: ByteSpan): Promise<void> {
    const { promise, reject } = Promise.withResolvers<never>();
    this.#waiting.set(reject, node.volume);
    try {
      await Promise.race([this.#options.drop(node, range), promise]);
    } finally {
      this.#waiting.delete(reject);
    }
  }

  /** Fails all waits for drops in a volume after a write-back met an outage: every further page would meet it too, one by one. */
  outage({ volume }: NodeReference, error: Error): void {
    for (const [fail, other] of this.#waiting) if (other === volume) fail(error);
  }

  /** Whether the kernel may have pages of the file. */
  mayHave(node: NodeReference): boolean {
    return this.#inodes.get(node)?.mayHavePages === true;
  }

  /** Removes the journal of an inode that was dropped at its last close. The kernel drops the pages before the next open ends. */
  closed({ node, twins, mayHavePages }: OpenInode): void {
    if (twins !== undefined) this.#inodesWithTwins -= 1;
    if (mayHavePages) this.#journal.rewrite(node);
  }

  /** Takes over what earlier daemons knew of the files that are open for writing. `onUnknown` must keep a file's pages from being written back. */
  inherit(
    nodes: readonly NodeReference[],
    onUnknown: (node: NodeReference, error: unknown) => void,
  ): void {
    const known = new Map(nodes.map((node) => [nodeKey(node), node]));
    for (const [key, node] of known) {
      try {
        for (const record of this.#journal.load(node)) this.#apply(node, record);
      } catch (error) {
        if (isShortage(error)) throw error;
        onUnknown(node, error);
        known.delete(key);
      }
    }
    this.#journal.keepOnly([...known.values()]);
  }

  /** Records that the delegations of an earlier daemon may have been revoked. Returns a check whether any of their pages are left. */
  lapsed(nodes: readonly NodeReference[]): () => boolean {
    const pagesOf = (node: NodeReference) => this.#inodes.get(node)?.delegated;
    for (const delegated of nodes.map(pagesOf))
      if (delegated?.mayExist === true && !delegated.isFrozen) delegated.isLapsed = true;
    const left = nodes.filter((node) => pagesOf(node)?.isLapsed === true);
    return () => left.some((node) => pagesOf(node)?.isLapsed === true);
  }

  /** Stops the timers. The next daemon takes over the pages. */
  close(): void {
    for (const { timer } of this.#unprotected.values()) clearTimeout(timer);
    this.#unprotected.clear();
    this.#journal.close();
  }
}
