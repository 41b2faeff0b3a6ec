/** Serves one mount: puts together device, dispatcher, handlers and the caches around them. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  type FileSystem,
  HoldfastError,
  type Invalidation,
  type NodeReference,
  parseMountinfo,
  ROOT_INODE,
  type VolumeNumber,
} from '@holdfast/protocol';
import { withDeadline } from '@holdfast/runtime';
import { FreshEntries } from '../dentries/fresh-entries.ts';
import { Invalidator } from '../dentries/invalidate.ts';
import { Channel, type Reply } from '../device/channel.ts';
import { flushPages } from '../device/flush-pages.ts';
import type { watch } from '../device/readiness.ts';
import { refuseAll } from '../device/refuse-all.ts';
import { runnableTicksOf } from '../device/thread-state.ts';
import type { VolumeFences } from '../fencing/fences.ts';
import { forgetOpen } from '../handlers/files.ts';
import { kept, type MountState } from '../handlers/handler.ts';
import { AppendOrder } from '../inodes/append-order.ts';
import { OpenHandles } from '../inodes/handles.ts';
import { OwnerRights } from '../inodes/owner-rights.ts';
import { hostMs } from '../inotify/change-reader.ts';
import { Watches, type WatchesOptions } from '../inotify/watches.ts';
import type { Dialect } from '../kernel/decode.ts';
import {
  type Agreement,
  encodeAgreement,
  hasAcls,
  hasAsyncWithoutDirect,
  hasDirectIo,
  hasExtendedXattrs,
  hasPrune,
  hasResend,
  negotiate,
  type WantedFeatures,
} from '../kernel/negotiate.ts';
import { encodeDropEntry, encodeGrow, encodeResend } from '../kernel/notify.ts';
import type { InitRequest, RequestHeader } from '../kernel/requests.ts';
import { MOUNT_LIMITS } from '../limits.ts';
import { DeferredRelease } from '../locks/deferred-release.ts';
import { LockOwners } from '../locks/lock-owners.ts';
import { CloseToOpen } from '../page-cache/close-to-open.ts';
import { GrownFiles } from '../page-cache/grown-files.ts';
import { LapsedPages } from '../page-cache/lapsed-pages.ts';
import { MappedPages, UNPROTECTED_MS_MAX } from '../page-cache/mapped-pages.ts';
import { SlowDrops } from '../page-cache/slow-drops.ts';
import { UnlockedStores } from '../page-cache/unlocked-stores.ts';
import { WHOLE_FILE, WriteOrder } from '../page-cache/write-order.ts';
import { RingPollers } from '../quirks/async-callers.ts';
import { MovedDirectories } from '../quirks/moved-directories.ts';
import { MovedNames } from '../quirks/moved-names.ts';
import { ReadsIntoMappings } from '../quirks/reads-into-mappings.ts';
import { RingPositions } from '../quirks/ring-positions.ts';
import { UnansweredRequests } from '../quirks/unanswered-requests.ts';
import { LostRequests } from '../restart/lost-requests.ts';
import {
  loadInit,
  memoryDirectory,
  type SavedInit,
  STATE_FILE,
  saveInit,
  Watermark,
} from '../restart/restart.ts';
import { Dispatcher, type MountObserver } from './dispatcher.ts';
import type { LimitsOf } from './io-limits.ts';
import { PendingRequest } from './pending-request.ts';

const NOTIFYING_POLL_MS = 10;

/** Options of {@link MountServer.start}. */
export interface MountServerOptions {
  /** /dev/fuse, mounted; stays open when the server ends. */
  readonly descriptor: number;
  /** Where it is mounted; without that, many stored pages take long to drop, and reads into mappings are not recognized. */
  readonly mountpoint?: string;
  readonly fileSystem: FileSystem;
  /**
   * Directory for what the next daemon on this connection needs (best on tmpfs, never below the
   * mount itself); without one a restart is impossible.
   */
  readonly stateDirectory?: string;
  /** Milliseconds that the keeper waited between the end of the previous daemon and the start of this one. Default: 0. */
  readonly backoffMs?: number;
  readonly features: WantedFeatures;
  readonly observer: MountObserver;
  /** Of a mount that serves containers. */
  readonly fences?: VolumeFences | undefined;
  /** Whether a volume is a block volume. I/O on its files waits instead of failing, for as long as the session lives. */
  readonly hasImage?: (volume: VolumeNumber) => boolean;
  /** Default: no volume is limited. */
  readonly limitsOf?: LimitsOf;
  /** With a `mountpoint`, inotify then reports the changes of other hosts. */
  readonly inotify?: Pick<WatchesOptions, 'source' | 'workers'>;
  /** How the device is watched; for tests. */
  readonly readiness?: typeof watch;
  /** INIT flags (INIT_FLAG) treated as if the kernel did not offer them. */
  readonly withoutFlags?: bigint;
}

/** Serves one connection of the kernel with a file system. */
export class MountServer {
  /**
   * Resolves at the unmount. Rejects when the device fails or the kernel is too old (ENOTSUP); then
   * another try with the same connection is useless for ENOTSUP and right for all else.
   */
  readonly ended: Promise<void>;
  readonly #ending = Promise.withResolvers<void>();
  readonly #options: MountServerOptions;
  readonly #channel: Channel;
  readonly #dispatcher: Dispatcher;
  readonly #handles: OpenHandles;
  readonly #lockOwners: LockOwners;
  readonly #endedLocks: DeferredRelease;
  readonly #invalidator: Invalidator;
  readonly #mappedPages: MappedPages;
  readonly #lapsedPages: LapsedPages;
  readonly #closeToOpen: CloseToOpen;
  readonly #writeOrder: WriteOrder;
  readonly #slowDrops = new SlowDrops({
    flush: () => this.#flushPages(),
    nowMs: () => performance.now(),
  });
  readonly #freshEntries = new FreshEntries();
  readonly #unlockedStores: UnlockedStores;
  #watches: Watches | undefined;
  #state: MountState | undefined;
  #dialect: Dialect | undefined;
  #isResuming = false;
  #watermark: Watermark | undefined;
  #lost: LostRequests | undefined;

  /** Starts to serve. Continues where an earlier daemon left off, if the state directory has its state. */
  static start(options: MountServerOptions): MountServer {
    return new MountServer(options);
  }

  private constructor(options: MountServerOptions) {
    this.#options = options;
    const directory = options.stateDirectory;
    const saved = directory === undefined ? undefined : loadInit(directory);
    this.#handles = new OpenHandles(directory && join(directory, STATE_FILE.handles), () =>
      options.observer.onStale?.(),
    );
    this.#lockOwners = new LockOwners(directory && join(directory, STATE_FILE.locks));
    const endedLocks = directory && join(directory, STATE_FILE.endedLocks);
    this.#endedLocks = new DeferredRelease(options.fileSystem, endedLocks);
    this.#channel = new Channel(options.descriptor, options.readiness);
    this.#invalidator = new Invalidator({
      channel: this.#channel,
      handles: this.#handles,
      isCached: (node) => options.fileSystem.isCached(node),
      keepsPages: (node) => this.#closeToOpen.outlastsRecall(node),
      isRestart: saved !== undefined,
      backoffMs: options.backoffMs ?? 0,
      runnableTicksOf,
      nowMs: () => performance.now(),
    });
    const { inodes } = this.#handles;
    const pages = directory && memoryDirectory(directory, 'pages');
    this.#mappedPages = this.#newMappedPages(pages);
    this.#lapsedPages = new LapsedPages({ directory: pages, mappedPages: this.#mappedPages });
    this.#closeToOpen = new CloseToOpen({
      inodes,
      dropPages: (node) => this.#invalidator.dropPages(node, WHOLE_FILE),
      dropAttributes: (node) => this.#invalidator.dropAttributes(node),
    });
    this.#unlockedStores = new UnlockedStores({
      inodes,
      isDelegated: (node) => options.fileSystem.delegationEpochOf(node, true) !== undefined,
      inTime: (writingBack) => this.#inTime(writingBack),
      writeBack: async (node) => {
        if (inodes.get(node)?.isWritten) await this.#mappedPages.writeBack(node);
      },
    });
    this.#writeOrder = new WriteOrder({
      dropPages: (node, range) => {
        this.#mappedPages.replaced(node, range);
        return this.#mappedPages.drop(node, range);
      },
    });
    this.ended = this.#ending.promise;
    this.#dispatcher = this.#newDispatcher(options);
    options.fileSystem.onInvalidate((what) => this.#invalidate(what));
    options.fileSystem.onLockWanted(async (node) => {
      await this.#dispatcher.allReleased(node);
      await this.#endedLocks.allSettled(node);
    });
    this.#inheritPages();
    if (saved !== undefined) this.#continue(saved);
    this.#lapsedPages.start(this.#openForWriting);
    this.#channel.start(this.#dispatcher);
  }

  #newMappedPages(directory: string | undefined): MappedPages {
    const { fileSystem, observer } = this.#options;
    return new MappedPages({
      inodes: this.#handles.inodes,
      isCached: (node) => fileSystem.isCached(node),
      drop: async (node, range) => {
        await this.#slowDrops.watch(this.#invalidator.dropPages(node, range));
        await this.#dispatcher.writtenBack(node);
      },
      readFrozen: (...what) => fileSystem.readFrozen(...what),
      directory,
      onFailure: (event, error) => observer.onProblem?.(event, { error }),
    });
  }

  #inheritPages(): void {
    this.#mappedPages.inherit(this.#openForWriting, ({ volume, ino }, error) => {
      this.#options.observer.onProblem?.('originals.lost', { volume, ino, error });
      this.#handles.markAllStale(volume, 'session-ended');
    });
  }

  #newDispatcher(options: MountServerOptions): Dispatcher {
    return new Dispatcher({
      channel: this.#channel,
      state: () => this.#requireState(),
      observer: options.observer,
      fences: options.fences,
      hasImage: options.hasImage,
      limitsOf: (volume) => this.#limitsOf(volume),
      replayerReplyTo: (body, request) => this.#watches?.answerReplayer(body, request),
      dialect: () => this.#dialect,
      onInit: (body, header) => this.#init(body, header),
      onRead: ({ requestId, isResent }, oldest) => {
        if (isResent) return;
        this.#resumed();
        this.#lost?.read(requestId, oldest);
      },
      onAnswered: (id) => options.fileSystem.answered(id),
      onFailing: (id) => this.#undoOpen(id),
      onEnd: (error) => {
        this.#closeFiles();
        if (error === undefined) this.#ending.resolve();
        else this.#ending.reject(error);
      },
    });
  }

  /** Only Holdfast opens the real root of a block volume, and so lifts its limits for its own work: `liftLimits` of `attachment`. */
  #limitsOf(volume: VolumeNumber): ReturnType<LimitsOf> {
    const { limitsOf, hasImage } = this.#options;
    const limits = limitsOf?.(volume);
    const mayBeLifted = (limits?.iops || limits?.bytesPerSecond) && hasImage?.(volume);
    const isRoot = (node: NodeReference): boolean =>
      node.volume === volume && node.ino === ROOT_INODE;
    return mayBeLifted && this.#handles.directories.some(isRoot) ? undefined : limits;
  }

  /**
   * Ends service but leaves the mount alive: requests under way are finished (at most
   * MOUNT_LIMITS.stopWaitMs), new ones wait in the kernel for the next daemon.
   */
  async stop(): Promise<void> {
    await this.#inTime(this.#unlockedStores.stop());
    this.#channel.pause();
    await this.#dispatcher.settle(MOUNT_LIMITS.stopWaitMs);
    this.#channel.close();
    this.#closeFiles();
  }

  /** Resolves when the kernel has written back what was stored through mappings until now. */
  async writeMappingsBack(): Promise<void> {
    await Promise.all(this.#openForWriting.map((node) => this.#mappedPages.drop(node, WHOLE_FILE)));
  }

  get #openForWriting(): NodeReference[] {
    return [...this.#handles.entries()].flatMap(([, { node, write }]) => (write ? [node] : []));
  }

  /** Makes the kernel forget a name, and unmount what any mount namespace has there. No reply may wait for it. */
  dropName(parent: NodeReference, name: string): Promise<void> {
    return this.#channel.notify(encodeDropEntry(parent, name));
  }

  /** See {@link Channel.isNotifying}. */
  get isNotifying(): boolean {
    return this.#channel.isNotifying;
  }

  /** After {@link stop}, when no daemon will follow: programs get ENOTCONN. Resolves when this process is able to end. */
  async cutOff(): Promise<void> {
    const unanswered = Array.from(this.#dispatcher.inFlight, (one) => this.#channel.idOf(one));
    refuseAll(this.#options.descriptor, unanswered, this.#ending.resolve);
    while (this.isNotifying) await sleep(NOTIFYING_POLL_MS);
  }

  /** The requests that have been read and not yet answered, the oldest first. */
  get inFlight(): Iterable<PendingRequest> {
    return this.#dispatcher.inFlight;
  }

  /** Number of files that the kernel holds open. */
  get openFiles(): number {
    return this.#handles.size;
  }

  /** For each volume, how many stale files programs still have open. They must be opened again. */
  get staleFiles(): ReadonlyMap<VolumeNumber, number> {
    return this.#handles.staleFiles;
  }

  /** Called when another host has changed a volume without a recall. */
  changedElsewhere(volume: VolumeNumber): void {
    this.#watches?.exposed(volume);
  }

  /** Makes the files that are open in a volume stale, as the end of its session would. */
  makeStale(volume: VolumeNumber): void {
    this.#handles.markAllStale(volume, 'taken');
  }

  async #invalidate(what: Invalidation): Promise<void> {
    if (what.what === 'handles') {
      this.#mappedPages.shared(what.volume);
      this.#closeToOpen.forget(what.volume);
      return this.#handles.markAllStale(what.volume, what.why);
    }
    const beganMs = hostMs();
    if (what.what === 'delegation-ends') {
      // With a read delegation, this host hears of the next change anyway.
      if (!this.#options.fileSystem.isCached({ volume: what.volume, ino: ROOT_INODE }))
        this.#watches?.exposed(what.volume, beganMs);
      return this.#inTime(this.#unlockedStores.writeBack(what.volume));
    }
    if (what.what === 'overdue') return this.#mappedPages.overdue(what);
    if (what.what === 'volume') {
      this.#mappedPages.forget(what.volume);
      this.#freshEntries.forgetVolume(what.volume);
    }
    await this.#slowDrops.watch(this.#invalidator.invalidate(what));
    if (what.what !== 'volume') return;
    this.#watches?.exposed(what.volume, beganMs);
    await this.#dispatcher.writtenBack({ volume: what.volume });
  }

  /** The wait is bounded because a write-back may be waiting for the host that waits for it. */
  async #inTime(writingBack: Promise<void>): Promise<void> {
    try {
      await withDeadline('stored pages', MOUNT_LIMITS.unlockedStoresMs, () => writingBack);
    } catch (error) {
      this.#options.observer.onProblem?.('pages.late', { error });
    }
  }

  async #flushPages(): Promise<void> {
    const { mountpoint, observer } = this.#options;
    if (mountpoint === undefined) return;
    await flushPages(mountpoint).catch((error: unknown) =>
      observer.onProblem?.('pages.not-flushed', { error }),
    );
  }

  #init(body: InitRequest, header: RequestHeader): Reply {
    const offer = { ...body, flags: body.flags & ~(this.#options.withoutFlags ?? 0n) };
    const agreement = negotiate(offer, this.#options.features);
    const directory = this.#options.stateDirectory;
    // Save before replying: the next daemon can cope with a saved INIT that has no reply, but not with the reverse.
    if (directory !== undefined) saveInit(directory, { requestId: header.requestId, agreement });
    this.#agree(agreement, { isRestart: false });
    return encodeAgreement(agreement);
  }

  #agree(agreement: Agreement, { isRestart }: { isRestart: boolean }): void {
    const directory = this.#options.stateDirectory;
    if (directory !== undefined && !hasResend(agreement)) this.#keepRequests(directory, isRestart);
    const prune = (nodes: readonly NodeReference[]): void =>
      void this.#invalidator.invalidate({ what: 'orphans', nodes });
    this.#options.fileSystem.keepReferenced({
      has: (node) => this.#channel.hasInode(node),
      ...(hasPrune(agreement) && { prune }),
    });
    this.#dialect = { extendedXattrs: hasExtendedXattrs(agreement) };
    const movedDirectories = new MovedDirectories(({ parent, name }) =>
      this.dropName(parent, name),
    );
    this.#watches ??= this.#newWatches(movedDirectories, isRestart);
    this.#state = {
      fileSystem: this.#options.fileSystem,
      handles: this.#handles,
      lockOwners: this.#lockOwners,
      endedLocks: this.#endedLocks,
      invalidator: this.#invalidator,
      mappedPages: this.#mappedPages,
      grownFiles: new GrownFiles({
        inodes: this.#handles.inodes,
        fileSystem: this.#options.fileSystem,
        grow: (node, size) => this.#channel.notify(encodeGrow(node, size)),
      }),
      readsIntoMappings: new ReadsIntoMappings(
        this.#handles.inodes,
        deviceAt(this.#options.mountpoint),
      ),
      closeToOpen: this.#closeToOpen,
      unlockedStores: this.#unlockedStores,
      slowDrops: this.#slowDrops,
      released: (node, request) => this.#dispatcher.released(node, request),
      onServerFile: (file) => this.#options.observer.onServerFile?.(file),
      writeOrder: this.#writeOrder,
      appendOrder: new AppendOrder(),
      ringPollers: new RingPollers(),
      ringPositions: new RingPositions(hasAsyncWithoutDirect(agreement)),
      movedNames: new MovedNames(this.#options.fileSystem),
      movedDirectories,
      ownerRights: new OwnerRights(),
      freshEntries: this.#freshEntries,
      watches: this.#watches,
      listingEnds: new Map(),
      listedNameBytes: new Map(),
      linksTriedAgain: new Set(),
      hasDirectIo: hasDirectIo(agreement),
      hasAcls: hasAcls(agreement),
    };
  }

  #newWatches(movedDirectories: MovedDirectories, isRestart: boolean): Watches | undefined {
    const {
      inotify,
      mountpoint,
      fileSystem,
      stateDirectory,
      backoffMs = 0,
      observer,
    } = this.#options;
    const device = deviceAt(mountpoint);
    if (inotify === undefined || mountpoint === undefined) return undefined;
    return new Watches({
      ...inotify,
      mountpoint,
      // A mount that was unmounted from sight has none. Its earlier helpers must be known all the same.
      device: device ?? '0:0',
      state: {
        fileSystem,
        handles: this.#handles,
        invalidator: this.#invalidator,
        movedDirectories,
        kept: (answer) => kept(answer, this.#requireState()),
      },
      journal: stateDirectory && memoryDirectory(stateDirectory, 'watches'),
      backoffMs: isRestart ? backoffMs : undefined,
      onProblem: (event, fields) => observer.onProblem?.(event, fields),
    });
  }

  /** Does for an older kernel what RESEND does. */
  #keepRequests(directory: string, isRestart: boolean): void {
    try {
      this.#channel.keepRequestsIn(new UnansweredRequests(memoryDirectory(directory, 'requests')));
    } catch (error) {
      this.#options.observer.onProblem?.('requests.not-noted', { error });
    }
    this.#watermark = new Watermark(directory, MOUNT_LIMITS.watermarkStep);
    this.#lost = new LostRequests({
      channel: this.#channel,
      watermark: this.#watermark,
      isRestart,
      isInFlight: (id) => this.#dispatcher.isInFlight(id),
      onLost: (requestId) => {
        this.#options.observer.onProblem?.('request.lost', { requestId });
        this.#undoOpen(requestId);
      },
    });
  }

  /** Takes over from an earlier daemon. */
  #continue({ requestId, agreement }: SavedInit): void {
    this.#agree(agreement, { isRestart: true });
    this.#isResuming = true;
    const { fileSystem, observer } = this.#options;
    // These go first, because a recall may not have time for all files.
    for (const node of this.#openForWriting)
      if (this.#mappedPages.hasRecords(node)) this.#unlockedStores.putOff(node);
    // All pages are dropped then anyway. Afterwards, renames and recalls need not go through every open file.
    setTimeout(() => {
      this.#unlockedStores
        .writeBack()
        .catch((error: unknown) => observer.onProblem?.('pages.kept', { error }));
    }, UNPROTECTED_MS_MAX).unref();
    for (const [handle, { node, write, isPaged }] of this.#handles.entries()) {
      const isAlone = isPaged && !this.#handles.isStale(handle);
      fileSystem.reopen(node, { write, isAlone });
      this.#handles.inodes.ensure(node).writeLocks.inherited(handle);
      if (write) this.#unlockedStores.putOff(node);
      if (isAlone) this.#mappedPages.openedForPages(node);
      else this.#mappedPages.suspect(node); // nothing is known of the pages that the previous daemon served
    }
    for (const node of this.#handles.directories) fileSystem.openDirectory(node);
    // The previous daemon may have died between saving INIT's outcome and replying.
    this.#channel.reply({ requestId, isResent: false }, encodeAgreement(agreement));
    if (hasResend(agreement)) this.#channel.notifyNow(encodeResend());
    // An idle host sends no new request, and one number that stays taken would in time block its whole session.
    void this.#channel.drained().then(() => this.#resumed());
  }

  /**
   * Ends the resend phase. Resent requests come before all others, so it ends at the first new request, or when the queue is
   * empty.
   */
  #resumed(): void {
    if (!this.#isResuming) return;
    this.#isResuming = false;
    this.#options.fileSystem.resumed((step) =>
      this.#dispatcher.isInFlight(PendingRequest.requestOf(step)),
    );
  }

  /** Undoes an open that an earlier daemon has executed and that now fails: the kernel will send no RELEASE for it. */
  #undoOpen(requestId: number): void {
    const { fileSystem, observer } = this.#options;
    const file = this.#handles.get(requestId);
    const open = file ?? this.#handles.directory(requestId);
    if (open === undefined) return;
    forgetOpen(requestId, this.#requireState());
    fileSystem.release(open.node, { write: file?.write === true }).catch((error: unknown) => {
      observer.onProblem?.('release.failed', { error });
    });
  }

  #requireState(): MountState {
    if (this.#state === undefined)
      throw new HoldfastError('INTERNAL', 'a request came before INIT');
    return this.#state;
  }

  #closeFiles(): void {
    this.#watches?.stop();
    this.#handles.close();
    this.#lockOwners.close();
    this.#endedLocks.close();
    this.#mappedPages.close();
    this.#lapsedPages.close();
    this.#watermark?.close();
    this.#watermark = undefined;
    this.#lost = undefined;
  }
}

/** The device of a mount, as major:minor. The mount itself is not asked. */
function deviceAt(mountpoint: string | undefined): string | undefined {
  const table = parseMountinfo(readFileSync('/proc/self/mountinfo', 'utf8'));
  return table.findLast(({ mountPoint }) => mountPoint === mountpoint)?.device;
}
