/** Answers questions about names and attributes from the cache, or asks the shard. */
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

/** Milliseconds that the kernel is given, after what it caches has ended by itself. */
const KERNEL_MS = 1_000;

/** What ClusterFileSystem.caching offers. */
export type CachingMember = 'hasDelegation' | 'known' | 'stop' | 'uncachedAnswers';

/** Names and attributes of all volumes: from memory while a volume's delegation is held, else from its shard each time. */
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
  /** The name that the shard last confirmed, and the ticket of the question. */
  readonly #confirmed = new Map<VolumeNumber, { name: string; ticket: number }>();
  readonly alone: VolumesAlone;
  /** How many answers were about something that no host caches. */
  uncachedAnswers = 0;

  constructor(session: WriteBack, volumes: Volumes, invalidations: Invalidations) {
    this.#session = session;
    this.#volumes = volumes;
    this.#invalidations = invalidations;
    this.#reopened = new ReopenedVolumes(session, volumes);
    session.beforeOthersLook = (volume) => invalidations.tell({ what: 'hold', volume });
    this.#delegations = new ReadDelegations({
      acquire: (volume) => this.#delegation(volume, { op: 'acquire-delegation' }),
      giveBack: (volume) => this.#delegation(volume, { op: 'return-delegation' }),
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
      silences: (volume) => {
        const record = volumes.knownByNumber(volume);
        return record === undefined ? 0 : session.silences(record.shard);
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

  /** A file of the volume is open since an earlier process. */
  reopened(volume: VolumeNumber, { isAlone }: { readonly isAlone: boolean }): void {
    if (isAlone) this.alone.reopened(volume);
    this.#reopened.add(volume);
  }

  /** A program has read a file. */
  accessed(node: NodeReference): void {
    this.#accessTimes.accessed(node);
  }

  /** Resolves when the cluster has heard of files read here, which it is told later otherwise. */
  async tellAccesses(): Promise<void> {
    await this.#accessTimes.flush();
  }

  /** The volume of a node that is being used; asks for its delegation. Throws ESTALE when it is gone. */
  volume(node: NodeReference, context: RequestContext): Promise<VolumeRecord> {
    const session = this.#session;
    if (session.hasRepeats) return this.volumeBeside(node, context);
    if (!session.isBehind(node.volume)) this.#delegations.used(node.volume);
    else this.#delegations.used(node.volume, session.isWhole(node.volume) ? 'all' : 'directory');
    return this.volumeBeside(node, context);
  }

  /**
   * {@link volume} for requests of which nothing is kept: they are no reason for a delegation, which
   * others who change the volume would have to wait for.
   */
  volumeBeside({ volume }: NodeReference, context: RequestContext): Promise<VolumeRecord> {
    const known = this.#volumes.knownByNumber(volume);
    // A signal is made when it is first asked for, and that is dear.
    return known ? Promise.resolve(known) : this.#volumes.byNumber(volume, context.signal);
  }

  /** The volume in which an operation is to be done. */
  volumeFor({ op }: Operation, node: NodeReference, by: RequestContext): Promise<VolumeRecord> {
    if (op === 'release-locks' && this.#volumes.knownByNumber(node.volume) === undefined)
      return this.#volumes.evenInTrash(node.volume);
    return BESIDE_DELEGATION.has(op) ? this.volumeBeside(node, by) : this.volume(node, by);
  }

  /** What a name stands for. ENOENT as FileSystem.lookup says. */
  async lookUp(volume: VolumeRecord, name: Name, context: RequestContext): Promise<NodeAnswer> {
    const { number } = volume;
    let cached = this.#held(number)?.inodeAt(name);
    if (cached === undefined && !this.#session.holds({ volume: number, ino: name.parent })) {
      await this.#listings.missed(this.#pagesOf(volume, context), name);
      cached = this.#held(number)?.inodeAt(name);
    }
    const ticket = this.ticket(number);
    if (cached === 0) throw this.#noSuchName(number, ticket);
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
      this.#delegations.validMs(number, found === undefined ? ofAbsence : ticket) > 0;
    if (known !== undefined) return this.answer(number, known, ticket);
    const found = await this.#metadataCache.of(number).lookUp(name, ask, mayKeep);
    if (found === undefined) throw this.#noSuchName(number, ofAbsence);
    return this.answer(number, found, ticket);
  }

  #noSuchName(volume: VolumeNumber, ticket: number): HoldfastError {
    const validMs = this.#delegations.validMs(volume, ticket);
    return new HoldfastError('ENOENT', undefined, { detail: { validMs } });
  }

  /** An inode's attributes. */
  async lookAt(
    volume: VolumeRecord,
    ino: InodeNumber,
    context: RequestContext,
  ): Promise<NodeAnswer> {
    const { number } = volume;
    const ticket = this.ticket(number);
    const ask = async (): Promise<Attributes> =>
      (await this.#session.view(addressOf(volume), { view: 'attributes', ino }, context.signal))
        .attributes;
    const attributes =
      this.#held(number)?.attributes(ino) ??
      (await this.#metadataCache.of(number).lookAt(ino, ask, this.#mayKeep(number)));
    return this.answer(number, attributes, ticket);
  }

  /**
   * The root of a volume that was found by its name. ENOENT when its name has changed. A volume can only get a new name
   * by going through the trash, which ends all delegations. So one question to the shard is enough for each delegation.
   */
  async lookAtRoot(volume: VolumeRecord, context: RequestContext): Promise<NodeAnswer> {
    const { number, name } = volume;
    const confirmed = this.#confirmed.get(number);
    if (confirmed?.name === name && this.#delegations.validMs(number, confirmed.ticket) > 0)
      return this.lookAt(volume, ROOT_INODE, context);
    const ticket = this.ticket(number);
    const view = { view: 'attributes', ino: ROOT_INODE, volumeName: name } as const;
    const ask = async (): Promise<Attributes> =>
      (await this.#session.view(addressOf(volume), view, context.signal)).attributes;
    const cache = this.#metadataCache.of(number);
    const attributes = await cache.lookAt(ROOT_INODE, ask, this.#mayKeep(number));
    this.#confirmed.set(number, { name, ticket });
    return this.answer(number, attributes, ticket);
  }

  /** Resolves when all that was done to an inode, here or elsewhere, outlives the host where it was done. The root stands for all. */
  async sync(node: NodeReference, { signal }: RequestContext): Promise<void> {
    await interruptible(isRoot(node) ? this.#session.syncAll() : this.#secure(node), signal);
    // It may have been closed, and opened again, since its changes were lost. A caller that is being killed must not take this news.
    this.#session.tellLoss(node);
  }

  async #secure({ volume, ino }: NodeReference): Promise<void> {
    // Of what is cached here nobody else has anything to send.
    const isCached = this.known(volume, ino) !== undefined;
    await this.#session.secure(volume);
    if (!isCached)
      await this.#session.syncOthers(addressOf(await this.#volumes.byNumber(volume)), ino);
  }

  /** An inode's attributes, where they are known and may be cached. */
  known(volume: VolumeNumber, ino: InodeNumber): Attributes | undefined {
    return this.#held(volume)?.attributes(ino);
  }

  /**
   * Whether it is known that an inode has no extended attribute of a name, or none at all. Programs such as `ls`, and
   * the kernel before it judges or writes, ask for some of each file.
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
    const ticket = this.ticket(number);
    const count = Math.min(page.count, LIMITS.directoryEntriesMax);
    const wanted = { ...page, count, leavesHolds: context.leavesHolds === true };
    const { entries, ...rest } = await this.#listings.page(this.#pagesOf(volume, context), wanted);
    this.#details.foundIn(page.ino, entries);
    const cachedMs = this.#delegations.validMs(number, ticket);
    const listed = entries.map(({ name, cookie, attributes: told, isHeld }) => {
      const { node, attributes, validMs } = this.#answerFor(number, told, isHeld ? 0 : cachedMs);
      return { node, attributes, validMs, name, cookie, isHeld };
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

  /** Something of an inode that its attributes do not tell. Throws the view's refusals. */
  detail<V extends DetailView>(
    volume: VolumeRecord,
    view: V,
    context: RequestContext,
  ): Promise<ViewAnswers[V['view']]> {
    return this.#details.look(volume.number, view, (one) =>
      this.#session.view(addressOf(volume), one, context.signal),
    );
  }

  /** Has the shard apply an operation; what it may touch is not trusted from before until after. */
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

  /** Runs a change, and once more when it needs the room of files that were just removed. */
  withRoom<T>(
    volume: VolumeRecord,
    context: RequestContext,
    attempt: (index: number) => Promise<T>,
  ): Promise<T> {
    const use = () => this.#session.view(addressOf(volume), { view: 'space' }, context.signal);
    return withFreedSpace(attempt, use, this.#session.hasRepeats, context);
  }

  /** To be taken before a question is sent; see {@link ReadDelegations}. */
  ticket(volume: VolumeNumber): number {
    return this.#delegations.ticket(volume);
  }

  /** The same for answers that do not say themselves whether an inode is uncached. */
  #ticketIn(volume: VolumeNumber, ino: InodeNumber): number {
    return this.isCached({ volume, ino }) ? this.ticket(volume) : 0;
  }

  /** An answer that may be cached for as long as the volume is held, unless it says otherwise. */
  answer(volume: VolumeNumber, attributes: Attributes, ticket: number): NodeAnswer {
    return this.#answerFor(volume, attributes, this.#delegations.validMs(volume, ticket));
  }

  #answerFor(volume: VolumeNumber, attributes: Attributes, cachedMs: number): NodeAnswer {
    if (attributes.isUncached) {
      this.uncachedAnswers += 1;
      this.#delegations.foundUncached(volume);
    }
    if (this.#delegations.hasUncached(volume)) this.#held(volume)?.told(attributes);
    const validMs = attributes.isUncached && !attributes.isNameCached ? 0 : cachedMs;
    const node = { volume, ino: attributes.ino };
    return { node, attributes: this.#accessTimes.shown(volume, attributes), validMs };
  }

  /** Whether only this session changes the volume of a file that is being opened. */
  async isAlone(node: NodeReference, context: RequestContext): Promise<boolean> {
    return this.alone.has(await this.volumeBeside(node, context));
  }

  /** Whether the delegation of a volume is held, and may be counted on now. */
  hasDelegation(volume: VolumeNumber): boolean {
    return this.#delegations.validMs(volume) > 0;
  }

  /** Whether what is learned of an inode may be cached now. Beside uncached parts, only its attributes can tell. */
  isCached({ volume, ino }: NodeReference): boolean {
    if (!this.#delegations.hasUncached(volume)) return this.hasDelegation(volume);
    return this.known(volume, ino) !== undefined;
  }

  /** Whether an inode was last found to be uncached, under a delegation that still counts. */
  wasUncached({ volume, ino }: NodeReference): boolean {
    return this.#held(volume)?.wasUncached(ino) === true;
  }

  /** Whether a read at an offset of a file is known to bring nothing. Most programs read until they get that. */
  async isBehindEnd(
    volume: VolumeRecord,
    { ino, offset }: { readonly ino: InodeNumber; readonly offset: number },
    context: RequestContext,
  ): Promise<boolean> {
    const cache = this.#held(volume.number);
    // The kernel does not ask for the attributes of an open file, so it would never be found to be cached.
    if (this.#delegations.hasUncached(volume.number) && cache?.wasUncached(ino) === false)
      await this.lookAt(volume, ino, context);
    return offset >= (this.known(volume.number, ino)?.size ?? Infinity);
  }

  /** Another session wants a volume of which we hold a delegation, or a directory of it that we hold exclusively. */
  recalled(volume: VolumeNumber, directory?: InodeNumber, { ifIdle = false } = {}): void {
    if (ifIdle && !this.#delegations.findIdle(volume)) return;
    if (directory !== undefined) void this.#giveBack(volume, directory);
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
   * Removes a volume for a program on this host. Its delegation is recalled meanwhile, and the kernel, which waits for
   * the removal, cannot be told before: it forgets all names by itself when the volume is gone.
   */
  async removing(volume: VolumeNumber, remove: () => Promise<void>): Promise<void> {
    this.#removing.add(volume);
    try {
      await remove();
    } finally {
      this.#removing.delete(volume);
    }
  }

  /** Nothing that was learned of the volume holds, and its delegation is gone. */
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

  /** To be taken before a question: whether its answer, once it is here, may be cached. */
  #mayKeep(volume: VolumeNumber, ticket = this.ticket(volume)): () => boolean {
    return () => this.#delegations.validMs(volume, ticket) > 0;
  }

  /** Leaves out, as far as that is known, what moves no access time. */
  async #noteAccesses(volume: VolumeNumber, accesses: readonly FileAccess[]): Promise<void> {
    const moving = accesses.filter(({ ino, readNs }) => {
      const known = this.known(volume, ino);
      return known === undefined || movesAccessTime(known, readNs);
    });
    if (moving.length === 0) return;
    const record = await this.#volumes.byNumber(volume);
    const operation = { op: 'note-accesses', accesses: moving } as const;
    const session = this.#session;
    await this.execute(record, operation, session.internalContext(), { moment: session.moment });
  }

  /** An outage is left to the next time that others ask. */
  async #giveBack(volume: VolumeNumber, directory: InodeNumber): Promise<void> {
    try {
      // An earlier process may hold it, and nobody have used the volume since.
      const record = await this.#volumes.byNumber(volume);
      await this.#session.giveBack(addressOf(record), directory);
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
    // The kernel may have to finish a call that waits for us first; what it has cached ends by itself.
    const ended = Promise.withResolvers<'overdue' | 'done'>();
    // Not 'done': the removal may be refused, and mapped pages are still to be written back.
    if (this.#removing.has(volume)) ended.resolve('overdue');
    const timer = setTimeout(() => ended.resolve('overdue'), validMs + KERNEL_MS);
    const end = await Promise.race([this.#invalidations.forget(volume), ended.promise]);
    clearTimeout(timer);
    return end ?? 'done';
  }
}
