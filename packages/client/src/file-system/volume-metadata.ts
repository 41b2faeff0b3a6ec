/** Answers queries about names and attributes from the cache or from the shard. */
import {
  type Attributes,
  aclBitOf,
  BESIDE_DELEGATION,
  type FileAccess,
  HoldfastError,
  type InodeNumber,
  LIMITS,
  type ListedPage,
  movesAccessTime,
  type NodeAnswer,
  type NodeReference,
  type Operation,
  type OperationAnswer,
  type RequestContext,
  ROOT_INODE,
  type ViewAnswers,
  type VolumeNumber,
  type VolumeRecord,
} from '@holdfast/protocol';
import { interruptible } from '@holdfast/waiting';
import type { Volumes } from '../admin/volumes.ts';
import { DetailCache, type DetailView } from '../cache/detail-cache.ts';
import type { Invalidations } from '../cache/invalidations.ts';
import { type ListingSource, LiveListings } from '../cache/live-listings.ts';
import type { MetadataCache } from '../cache/metadata-cache.ts';
import { MetadataCaches } from '../cache/metadata-caches.ts';
import type { Name } from '../cache/write-set.ts';
import { ReadDelegations, VALID_MS_MAX } from '../delegation/read-delegations.ts';
import { VolumesAlone } from '../delegation/volumes-alone.ts';
import { withFreedSpace } from '../free-space/enospc-retry.ts';
import { ReopenedVolumes } from '../session/reopened-volumes.ts';
import type { ExecuteOptions } from '../session/session.ts';
import { wallClockNs } from '../wall-clock.ts';
import type { WriteBack } from '../write-back/write-back.ts';
import { AccessTimes } from './access-times.ts';
import { addressOf } from './file-data.ts';
import { isRoot } from './volume-list.ts';

/** Extra milliseconds to wait for the kernel after its cached entries have expired. */
const KERNEL_MS = 1_000;

/** What ClusterFileSystem.caching offers. */
export type CachingMember = 'hasDelegation' | 'known' | 'stop' | 'noCacheAnswers';

/**
 * Names and attributes of all volumes. They come from memory under a read delegation, and otherwise
 * from the shard each time.
 */
export class VolumeMetadata {
  readonly #session: WriteBack;
  readonly #volumes: Volumes;
  readonly #invalidations: Invalidations;
  readonly #delegations: ReadDelegations;
  readonly #metadataCache = new MetadataCaches();
  readonly #details = new DetailCache(({ volume, ino }) => this.known(volume, ino));
  readonly #listings = new LiveListings();
  readonly #accessTimes: AccessTimes;
  readonly #removing = new Set<VolumeNumber>();
  readonly #reopened: ReopenedVolumes;
  /** The name that the shard last confirmed, and the cache epoch of that query. */
  readonly #confirmed = new Map<VolumeNumber, { name: string; cacheEpoch: number }>();
  readonly alone: VolumesAlone;
  /** Counts the replies about inodes in no-cache subtrees. */
  noCacheAnswers = 0;

  constructor(session: WriteBack, volumes: Volumes, invalidations: Invalidations) {
    this.#session = session;
    this.#volumes = volumes;
    this.#invalidations = invalidations;
    this.#reopened = new ReopenedVolumes(session, volumes);
    session.beforeOthersRead = (volume) => invalidations.tell({ what: 'delegation-ends', volume });
    this.#delegations = new ReadDelegations({
      acquire: (volume) => this.#delegation(volume, { op: 'acquire-delegation' }),
      returnDelegation: (volume) => this.#delegation(volume, { op: 'return-delegation' }),
      sync: (volume) => session.sync(volume),
      leave: async (volume) => {
        this.alone.lost(volume);
        return (await this.#delegation(volume, { op: 'leave-volume' })).isUsed === true;
      },
      forget: async (volume, validMs) => {
        await session.end(volume);
        if ((await this.#forget(volume, validMs)) === 'overdue')
          await invalidations.overdue(volume);
      },
      trustedUntilMs: (volume) => this.#trustedUntilMs(volume),
      leaseLapses: (volume) => {
        const record = volumes.knownByNumber(volume);
        return record === undefined ? 0 : session.leaseLapses(record.shard);
      },
      nowMs: () => performance.now(),
    });
    this.alone = new VolumesAlone({
      ask: async ({ number }) =>
        (await this.#delegation(number, { op: 'use-alone' })).isAlone === true,
      refresh: ({ name }) => this.#volumes.get(name),
      nowMs: () => performance.now(),
    });
    this.#accessTimes = new AccessTimes({
      tell: (volume, accesses) => this.#noteAccesses(volume, accesses),
      nowNs: wallClockNs,
    });
  }

  /** A file of the volume is still open from an earlier process. */
  reopened(volume: VolumeNumber, { isAlone }: { readonly isAlone: boolean }): void {
    if (isAlone) this.alone.reopened(volume);
    this.#reopened.add(volume);
  }

  /** A program has read a file. */
  accessed(node: NodeReference): void {
    this.#accessTimes.accessed(node);
  }

  /** Reports the pending access times now, and resolves when the cluster has them. */
  async tellAccesses(): Promise<void> {
    await this.#accessTimes.flush();
  }

  /** The volume of a node in use. Requests its read delegation. Throws ESTALE if it is gone. */
  volume(node: NodeReference, context: RequestContext): Promise<VolumeRecord> {
    const session = this.#session;
    if (session.hasRepeats) return this.volumeBeside(node, context);
    if (!session.isWriteBack(node.volume)) this.#delegations.used(node.volume);
    else this.#delegations.used(node.volume, session.isWhole(node.volume) ? 'all' : 'directory');
    return this.volumeBeside(node, context);
  }

  /**
   * Like {@link volume}, for requests whose results are not cached. It requests no delegation,
   * which writers on other hosts would have to recall.
   */
  volumeBeside({ volume }: NodeReference, context: RequestContext): Promise<VolumeRecord> {
    const known = this.#volumes.knownByNumber(volume);
    // `context.signal` is allocated on first use, so avoid it on the fast path.
    return known ? Promise.resolve(known) : this.#volumes.byNumber(volume, context.signal);
  }

  /** The volume in which an operation is to be done. */
  volumeFor({ op }: Operation, node: NodeReference, by: RequestContext): Promise<VolumeRecord> {
    if (op === 'release-locks' && this.#volumes.knownByNumber(node.volume) === undefined)
      return this.#volumes.evenInTrash(node.volume);
    return BESIDE_DELEGATION.has(op) ? this.volumeBeside(node, by) : this.volume(node, by);
  }

  /** Looks up a name. Throws ENOENT as described at FileSystem.lookup. */
  async lookUp(volume: VolumeRecord, name: Name, context: RequestContext): Promise<NodeAnswer> {
    const { number } = volume;
    let cached = this.#held(number)?.inodeAt(name);
    if (cached === undefined && !this.#session.holds({ volume: number, ino: name.parent })) {
      await this.#listings.missed(this.#pagesOf(volume, context), name);
      cached = this.#held(number)?.inodeAt(name);
    }
    const cacheEpoch = this.cacheEpoch(number);
    if (cached === 0) throw this.#noSuchName(number, cacheEpoch);
    const known = cached === undefined ? undefined : this.#held(number)?.attributes(cached);
    const ask = async (): Promise<Attributes | undefined> => {
      try {
        const view = { view: 'lookup', ...name } as const;
        return (await this.#session.view(addressOf(volume), view, context.signal)).attributes;
      } catch (error) {
        if (error instanceof HoldfastError && error.code === 'ENOENT') return undefined;
        throw error;
      }
    };
    const ofAbsence = this.#ticketIn(number, name.parent);
    const mayKeep = (found: Attributes | undefined): boolean =>
      this.#delegations.validMs(number, found === undefined ? ofAbsence : cacheEpoch) > 0;
    if (known !== undefined) return this.answer(number, known, cacheEpoch);
    const found = await this.#metadataCache.of(number).lookUp(name, ask, mayKeep);
    if (found === undefined) throw this.#noSuchName(number, ofAbsence);
    return this.answer(number, found, cacheEpoch);
  }

  #noSuchName(volume: VolumeNumber, cacheEpoch: number): HoldfastError {
    const validMs = this.#delegations.validMs(volume, cacheEpoch);
    return new HoldfastError('ENOENT', undefined, { detail: { validMs } });
  }

  /** An inode's attributes. */
  async lookAt(
    volume: VolumeRecord,
    ino: InodeNumber,
    context: RequestContext,
  ): Promise<NodeAnswer> {
    const { number } = volume;
    const cacheEpoch = this.cacheEpoch(number);
    const ask = async (): Promise<Attributes> =>
      (await this.#session.view(addressOf(volume), { view: 'attributes', ino }, context.signal))
        .attributes;
    const attributes =
      this.#held(number)?.attributes(ino) ??
      (await this.#metadataCache.of(number).lookAt(ino, ask, this.#mayKeep(number)));
    return this.answer(number, attributes, cacheEpoch);
  }

  /**
   * The root of a volume that was found by its name. ENOENT when its name has changed. A volume can
   * only get a new name by going through the trash, which ends all delegations. So one query to the
   * shard is enough for each delegation.
   */
  async queryRoot(volume: VolumeRecord, context: RequestContext): Promise<NodeAnswer> {
    const { number, name } = volume;
    const confirmed = this.#confirmed.get(number);
    if (confirmed?.name === name && this.#delegations.validMs(number, confirmed.cacheEpoch) > 0)
      return this.lookAt(volume, ROOT_INODE, context);
    const cacheEpoch = this.cacheEpoch(number);
    const view = { view: 'attributes', ino: ROOT_INODE, volumeName: name } as const;
    const ask = async (): Promise<Attributes> =>
      (await this.#session.view(addressOf(volume), view, context.signal)).attributes;
    const cache = this.#metadataCache.of(number);
    const attributes = await cache.lookAt(ROOT_INODE, ask, this.#mayKeep(number));
    this.#confirmed.set(number, { name, cacheEpoch });
    return this.answer(number, attributes, cacheEpoch);
  }

  /**
   * fsync: resolves when every change to an inode, from any host, would survive the loss of that
   * host. The root stands for all volumes.
   */
  async sync(node: NodeReference, { signal }: RequestContext): Promise<void> {
    await interruptible(isRoot(node) ? this.#session.syncAll() : this.#makeDurable(node), signal);
    // The file may have been closed and reopened since its changes were lost. Report the loss only
    // after the wait, so that a caller that is being killed does not consume the error.
    this.#session.tellLoss(node);
  }

  async #makeDurable({ volume, ino }: NodeReference): Promise<void> {
    // If the inode is cached here, no other host has unsent changes to it.
    const isCached = this.known(volume, ino) !== undefined;
    await this.#session.makeDurable(volume);
    if (!isCached)
      await this.#session.syncOthers(addressOf(await this.#volumes.byNumber(volume)), ino);
  }

  /** An inode's attributes, where they are known and may be cached. */
  known(volume: VolumeNumber, ino: InodeNumber): Attributes | undefined {
    return this.#held(volume)?.attributes(ino);
  }

  /**
   * Whether an inode is known to lack the named extended attribute, or to have none at all.
   * Programs such as `ls` ask this of each file, as does the kernel before a permission check or a
   * write.
   */
  lacksXattr(volume: VolumeNumber, ino: InodeNumber, name = ''): boolean {
    const known = this.known(volume, ino);
    if (known === undefined) return false;
    const acl = aclBitOf(name);
    return acl === 0 ? known.hasXattrs !== true : ((known.acls ?? 0) & acl) === 0;
  }

  /** A page of a directory. */
  async list(
    volume: VolumeRecord,
    page: { readonly ino: InodeNumber; readonly after: number; readonly count: number },
    context: RequestContext,
  ): Promise<ListedPage> {
    const { number } = volume;
    const cacheEpoch = this.cacheEpoch(number);
    const count = Math.min(page.count, LIMITS.directoryEntriesMax);
    const wanted = { ...page, count, leavesDelegations: context.leavesDelegations === true };
    const { entries, ...rest } = await this.#listings.page(this.#pagesOf(volume, context), wanted);
    this.#details.foundIn(page.ino, entries);
    const cachedMs = this.#delegations.validMs(number, cacheEpoch);
    const listed = entries.map(({ name, cookie, attributes: told, isDelegated }) => {
      const { node, attributes, validMs } = this.#answerFor(
        number,
        told,
        isDelegated ? 0 : cachedMs,
      );
      return { node, attributes, validMs, name, cookie, isDelegated };
    });
    return { entries: listed, ...rest };
  }

  #pagesOf(volume: VolumeRecord, context: RequestContext): ListingSource {
    const { number } = volume;
    const ask: ListingSource['ask'] = (wanted) => {
      const view = { view: 'read-directory', ...wanted } as const;
      return this.#metadataCache
        .of(number)
        .list(
          view.ino,
          () => this.#session.view(addressOf(volume), view, context.signal),
          this.#mayKeep(number, this.#ticketIn(number, view.ino)),
        );
    };
    return { volume: number, cache: () => this.#held(number), ask };
  }

  /** Queries what an inode's attributes do not contain. Throws the query's refusals. */
  detail<V extends DetailView>(
    volume: VolumeRecord,
    view: V,
    context: RequestContext,
  ): Promise<ViewAnswers[V['view']]> {
    return this.#details.look(volume.number, view, (one) =>
      this.#session.view(addressOf(volume), one, context.signal),
    );
  }

  /** Applies an operation. Cached entries that it may touch are not trusted while it runs. */
  execute(
    volume: VolumeRecord,
    operation: Operation,
    context: RequestContext,
    options: ExecuteOptions,
  ): Promise<OperationAnswer> {
    const { asOwner } = context;
    const sent = asOwner === undefined ? operation : { ...operation, asOwner };
    const send = () => this.#session.execute(addressOf(volume), sent, context, options);
    return this.#metadataCache
      .of(volume.number)
      .change(
        operation,
        () => this.#delegations.watch(volume.number, send()),
        this.#mayKeep(volume.number),
      );
  }

  /** Runs a change, and retries it if it needs the space of files that were just removed. */
  withSpace<T>(
    volume: VolumeRecord,
    context: RequestContext,
    attempt: (index: number) => Promise<T>,
  ): Promise<T> {
    const use = () => this.#session.view(addressOf(volume), { view: 'space' }, context.signal);
    return withFreedSpace(attempt, use, this.#session.hasRepeats, context);
  }

  /** The cache epoch. Take it before sending a query; see {@link ReadDelegations}. */
  cacheEpoch(volume: VolumeNumber): number {
    return this.#delegations.cacheEpoch(volume);
  }

  /** The cache epoch for replies that do not say whether the inode is in a no-cache subtree. */
  #ticketIn(volume: VolumeNumber, ino: InodeNumber): number {
    return this.isCached({ volume, ino }) ? this.cacheEpoch(volume) : 0;
  }

  /**
   * A reply that may be cached while the read delegation lasts, unless its attributes forbid it.
   */
  answer(volume: VolumeNumber, attributes: Attributes, cacheEpoch: number): NodeAnswer {
    return this.#answerFor(volume, attributes, this.#delegations.validMs(volume, cacheEpoch));
  }

  #answerFor(volume: VolumeNumber, attributes: Attributes, cachedMs: number): NodeAnswer {
    if (attributes.isNoCache) {
      this.noCacheAnswers += 1;
      this.#delegations.foundNoCache(volume);
    }
    if (this.#delegations.hasNoCache(volume)) this.#held(volume)?.told(attributes);
    const validMs = attributes.isNoCache && !attributes.isNameCached ? 0 : cachedMs;
    const node = { volume, ino: attributes.ino };
    return { node, attributes: this.#accessTimes.shown(volume, attributes), validMs };
  }

  /** Whether only this session changes the volume of a file that is being opened. */
  async isAlone(node: NodeReference, context: RequestContext): Promise<boolean> {
    return this.alone.has(await this.volumeBeside(node, context));
  }

  /** Whether this session has the volume's read delegation and may rely on it now. */
  hasDelegation(volume: VolumeNumber): boolean {
    return this.#delegations.validMs(volume) > 0;
  }

  /**
   * Whether an inode's metadata may be cached now. In a volume with no-cache subtrees, only its
   * attributes show that.
   */
  isCached({ volume, ino }: NodeReference): boolean {
    if (!this.#delegations.hasNoCache(volume)) return this.hasDelegation(volume);
    return this.known(volume, ino) !== undefined;
  }

  /**
   * Whether an inode was last seen in a no-cache subtree, under a delegation that is still valid.
   */
  wasNoCache({ volume, ino }: NodeReference): boolean {
    return this.#held(volume)?.wasNoCache(ino) === true;
  }

  /**
   * Whether an offset is known to be at or past the end of a file. Most programs read until then.
   */
  async isBehindEnd(
    volume: VolumeRecord,
    { ino, offset }: { readonly ino: InodeNumber; readonly offset: number },
    context: RequestContext,
  ): Promise<boolean> {
    const cache = this.#held(volume.number);
    // The kernel does not query an open file's attributes, so we would never learn that it may be
    // cached.
    if (this.#delegations.hasNoCache(volume.number) && cache?.wasNoCache(ino) === false)
      await this.lookAt(volume, ino, context);
    return offset >= (this.known(volume.number, ino)?.size ?? Infinity);
  }

  /** Another session wants a volume or a subtree that is delegated to this one. */
  recalled(volume: VolumeNumber, directory?: InodeNumber, { ifIdle = false } = {}): void {
    if (ifIdle && !this.#delegations.findIdle(volume)) return;
    if (directory !== undefined) void this.#returnDelegation(volume, directory);
    else if (!this.#session.share(volume, () => this.recalled(volume)))
      this.#delegations.recalled(volume);
  }

  /** See ClusterClient.stopCaching. */
  async stop(): Promise<void> {
    await Promise.all(this.#delegations.stop().map((volume) => this.#invalidations.forget(volume)));
  }

  /** See {@link ReadDelegations.leave}. */
  leave(volume: VolumeNumber, isUsed: () => boolean): Promise<boolean> {
    return this.#delegations.leave(volume, isUsed);
  }

  /**
   * Removes a volume for a program on this host. That recalls its delegation, but the kernel is
   * waiting for the removal and cannot be notified first. It drops all names by itself when the
   * volume is gone.
   */
  async removing(volume: VolumeNumber, remove: () => Promise<void>): Promise<void> {
    this.#removing.add(volume);
    try {
      await remove();
    } finally {
      this.#removing.delete(volume);
    }
  }

  /** The volume's delegations are revoked. Drops all that is cached of it. */
  async voided(volume: VolumeNumber): Promise<void> {
    this.#session.lost(volume);
    this.alone.lost(volume);
    this.#accessTimes.forget(volume);
    this.#delegations.lost(volume);
    await this.#forget(volume, VALID_MS_MAX);
  }

  #held(volume: VolumeNumber): MetadataCache | undefined {
    return this.hasDelegation(volume) ? this.#metadataCache.of(volume) : undefined;
  }

  /** Call before a query. The returned function says whether the reply may be cached. */
  #mayKeep(volume: VolumeNumber, cacheEpoch = this.cacheEpoch(volume)): () => boolean {
    return () => this.#delegations.validMs(volume, cacheEpoch) > 0;
  }

  /** Sends access times, except those that are known to change nothing. */
  async #noteAccesses(volume: VolumeNumber, accesses: readonly FileAccess[]): Promise<void> {
    const moving = accesses.filter(({ ino, readNs }) => {
      const known = this.known(volume, ino);
      return known === undefined || movesAccessTime(known, readNs);
    });
    if (moving.length === 0) return;
    const record = await this.#volumes.byNumber(volume);
    const operation = { op: 'note-accesses', accesses: moving } as const;
    const session = this.#session;
    await this.execute(record, operation, session.internalContext(), {
      generation: session.generation,
    });
  }

  /** Returns a subtree delegation. An outage is ignored, because the recall will be repeated. */
  async #returnDelegation(volume: VolumeNumber, directory: InodeNumber): Promise<void> {
    try {
      // The delegation may stem from an earlier process, and the volume may not be known here yet.
      const record = await this.#volumes.byNumber(volume);
      await this.#session.returnDelegation(addressOf(record), directory);
    } catch (error) {
      if (!(error instanceof HoldfastError)) throw error;
    }
  }

  async #delegation(volume: VolumeNumber, operation: Operation): Promise<OperationAnswer> {
    const record = await this.#volumes.byNumber(volume);
    return this.#session.delegation(addressOf(record), operation);
  }

  #trustedUntilMs(volume: VolumeNumber): number {
    const record = this.#volumes.knownByNumber(volume);
    return record === undefined ? 0 : this.#session.trustedUntilMs(record.shard);
  }

  /** Drops what this process and the kernel cache of a volume. */
  async #forget(volume: VolumeNumber, validMs: number): Promise<'overdue' | 'done'> {
    this.#metadataCache.forget(volume);
    this.#confirmed.delete(volume);
    // The kernel may first have to finish a call that waits for us. Its cache expires anyway.
    const ended = Promise.withResolvers<'overdue' | 'done'>();
    // Not 'done': the removal may be refused, and mapped pages are still to be written back.
    if (this.#removing.has(volume)) ended.resolve('overdue');
    const timer = setTimeout(() => ended.resolve('overdue'), validMs + KERNEL_MS);
    const end = await Promise.race([this.#invalidations.forget(volume), ended.promise]);
    clearTimeout(timer);
    return end ?? 'done';
  }
}
