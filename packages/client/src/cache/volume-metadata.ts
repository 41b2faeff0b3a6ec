/** Answers queries about one volume's names and attributes from the cache or from the shard. */
import {
  ACL_XATTR,
  type Attributes,
  aclBitOf,
  HoldfastError,
  type InodeNumber,
  LIMITS,
  type ListedPage,
  type NodeAnswer,
  type Operation,
  type OperationAnswer,
  type RequestContext,
  ROOT_INODE,
  type ViewAnswers,
  type VolumeNumber,
} from '@holdfast/protocol';
import type { Delegation } from '../delegation/delegation.ts';
import type { AccessTimes } from '../volume/access-times.ts';
import type { VolumeChanges } from '../write-back/volume-changes.ts';
import type { DetailCache, DetailView } from './detail-cache.ts';
import { DirectoryRights } from './directory-rights.ts';
import type { ListingSource, LiveListings } from './live-listings.ts';
import type { MetadataCache } from './metadata-cache.ts';
import type { MetadataCaches } from './metadata-caches.ts';
import type { Name } from './write-set.ts';

/** The caches that all volumes share, so that one limit bounds each. */
export interface SharedCaches {
  readonly metadata: MetadataCaches;
  readonly details: DetailCache;
  readonly listings: LiveListings;
}

/** What {@link VolumeMetadata} works with. */
export interface VolumeMetadataOptions {
  readonly volume: VolumeNumber;
  readonly delegation: Delegation;
  /** Answers what is not cached. */
  readonly source: Pick<VolumeChanges, 'view'>;
  readonly caches: SharedCaches;
  readonly accessTimes: Pick<AccessTimes, 'shown'>;
}

/**
 * Names and attributes of one volume. They come from memory under a read delegation, and otherwise
 * from the shard each time.
 */
export class VolumeMetadata {
  readonly #volume: VolumeNumber;
  readonly #delegation: Delegation;
  readonly #source: VolumeMetadataOptions['source'];
  readonly #caches: SharedCaches;
  readonly #accessTimes: VolumeMetadataOptions['accessTimes'];
  readonly #rights = new DirectoryRights();
  /** The name that the shard last confirmed, and the cache epoch of that query. */
  #confirmed: { readonly name: string; readonly cacheEpoch: number } | undefined;
  #noCacheAnswers = 0;

  constructor({ volume, delegation, source, caches, accessTimes }: VolumeMetadataOptions) {
    this.#volume = volume;
    this.#delegation = delegation;
    this.#source = source;
    this.#caches = caches;
    this.#accessTimes = accessTimes;
  }

  /** How many answers were about inodes in no-cache subtrees. */
  get noCacheAnswers(): number {
    return this.#noCacheAnswers;
  }

  /** Looks up a name. Throws ENOENT as described at FileSystem.lookup. */
  async lookUp(name: Name, context: RequestContext): Promise<NodeAnswer> {
    let cached = this.#valid?.inodeAt(name);
    if (cached === undefined && !this.#delegation.covers(name.parent)) {
      await this.#caches.listings.missed(this.#pagesFor(context), name);
      cached = this.#valid?.inodeAt(name);
    }
    const { cacheEpoch } = this.#delegation;
    if (cached === 0) throw this.#noSuchName(cacheEpoch);
    const known = cached === undefined ? undefined : this.known(cached);
    if (known !== undefined) return this.answer(known, cacheEpoch);
    const ask = async (): Promise<Attributes | undefined> => {
      try {
        return (await this.#source.view({ view: 'lookup', ...name }, context.signal)).attributes;
      } catch (error) {
        if (error instanceof HoldfastError && error.code === 'ENOENT') return undefined;
        throw error;
      }
    };
    const ofAbsence = this.#cacheEpochIn(name.parent);
    const mayKeep = (found: Attributes | undefined): boolean =>
      this.#delegation.validMs(found === undefined ? ofAbsence : cacheEpoch) > 0;
    const askShard = this.#delegation.hasNoCache ? () => this.#rights.lookUp(ask, mayKeep) : ask;
    const found = await this.#cache.lookUp(name, askShard, mayKeep);
    if (found === undefined) throw this.#noSuchName(ofAbsence);
    return this.answer(found, cacheEpoch);
  }

  #noSuchName(cacheEpoch: number): HoldfastError {
    const validMs = this.#delegation.validMs(cacheEpoch);
    return new HoldfastError('ENOENT', undefined, { detail: { validMs } });
  }

  /** An inode's attributes. */
  async attributes(ino: InodeNumber, context: RequestContext): Promise<NodeAnswer> {
    const { cacheEpoch } = this.#delegation;
    const ask = async (): Promise<Attributes> =>
      (await this.#source.view({ view: 'attributes', ino }, context.signal)).attributes;
    const attributes = this.known(ino) ?? (await this.#cache.lookAt(ino, ask, this.#mayKeep()));
    return this.answer(attributes, cacheEpoch);
  }

  /**
   * The root of a volume that was found by its name. ENOENT when its name has changed. A volume can
   * only get a new name by going through the trash, which ends all delegations. So one query to the
   * shard is enough for each delegation.
   */
  async root(name: string, context: RequestContext): Promise<NodeAnswer> {
    if (this.#confirmed?.name === name && this.#delegation.validMs(this.#confirmed.cacheEpoch) > 0)
      return this.attributes(ROOT_INODE, context);
    const { cacheEpoch } = this.#delegation;
    const view = { view: 'attributes', ino: ROOT_INODE, volumeName: name } as const;
    const ask = async (): Promise<Attributes> =>
      (await this.#source.view(view, context.signal)).attributes;
    const attributes = await this.#cache.lookAt(ROOT_INODE, ask, this.#mayKeep());
    this.#confirmed = { name, cacheEpoch };
    return this.answer(attributes, cacheEpoch);
  }

  /** An inode's attributes, where they are known and may be cached. */
  known(ino: InodeNumber): Attributes | undefined {
    return this.#valid?.attributes(ino);
  }

  /** See FileSystem.knownRights. */
  knownRights(ino: InodeNumber): Attributes | undefined {
    const known = this.#rights.of(ino);
    return known && this.#delegation.validMs() > 0 ? known : undefined;
  }

  /**
   * Whether an inode is known to lack the named extended attribute, or to have none at all.
   * Programs such as `ls` ask this of each file, as does the kernel before a permission check or a
   * write.
   */
  lacksXattr(ino: InodeNumber, name = ''): boolean {
    const known =
      this.known(ino) ?? (name === ACL_XATTR.access ? this.knownRights(ino) : undefined);
    if (known === undefined) return false;
    const acl = aclBitOf(name);
    return acl === 0 ? known.hasXattrs !== true : ((known.acls ?? 0) & acl) === 0;
  }

  /** A page of a directory. */
  async list(
    page: { readonly ino: InodeNumber; readonly after: number; readonly count: number },
    context: RequestContext,
  ): Promise<ListedPage> {
    const { cacheEpoch } = this.#delegation;
    const count = Math.min(page.count, LIMITS.directoryEntriesMax);
    const wanted = { ...page, count, leavesDelegations: context.leavesDelegations === true };
    const { entries, ...rest } = await this.#caches.listings.page(this.#pagesFor(context), wanted);
    this.#caches.details.foundIn(page.ino, entries);
    const cachedMs = this.#delegation.validMs(cacheEpoch);
    const listed = entries.map(({ name, cookie, attributes: told, isDelegated }) => {
      const { node, attributes, validMs } = this.#answerFor(told, isDelegated ? 0 : cachedMs);
      return { node, attributes, validMs, name, cookie, isDelegated };
    });
    return { entries: listed, ...rest };
  }

  #pagesFor(context: RequestContext): ListingSource {
    const ask: ListingSource['ask'] = (wanted) =>
      this.#cache.list(
        wanted.ino,
        () => this.#source.view({ view: 'read-directory', ...wanted }, context.signal),
        this.#mayKeep(this.#cacheEpochIn(wanted.ino)),
      );
    return { volume: this.#volume, cache: () => this.#valid, ask };
  }

  /** Queries what an inode's attributes do not contain. Throws the query's refusals. */
  detail<V extends DetailView>(view: V, context: RequestContext): Promise<ViewAnswers[V['view']]> {
    return this.#caches.details.look(this.#volume, view, (one) =>
      this.#source.view(one, context.signal),
    );
  }

  /** Runs a change. Cached entries that it may touch are not trusted meanwhile. */
  changing(operation: Operation, send: () => Promise<OperationAnswer>): Promise<OperationAnswer> {
    const act = () => this.#delegation.watch(this.#rights.change(operation, send));
    return this.#cache.change(operation, act, this.#mayKeep());
  }

  /** Takes note of a change of one inode that has just been made, without any wait. */
  changed(attributes: Attributes): void {
    this.#cache.changed(attributes, this.#delegation.validMs() > 0);
  }

  /**
   * An answer that may be cached while the read delegation of that epoch lasts, unless its
   * attributes forbid it.
   */
  answer(attributes: Attributes, cacheEpoch: number): NodeAnswer {
    return this.#answerFor(attributes, this.#delegation.validMs(cacheEpoch));
  }

  #answerFor(attributes: Attributes, cachedMs: number): NodeAnswer {
    if (attributes.isNoCache) this.#noCacheAnswers += 1;
    if (this.#delegation.hasNoCache) this.#valid?.told(attributes);
    const validMs = attributes.isNoCache && !attributes.isNameCached ? 0 : cachedMs;
    const node = { volume: this.#volume, ino: attributes.ino };
    return { node, attributes: this.#accessTimes.shown(attributes), validMs };
  }

  /**
   * Whether an inode's metadata may be cached now. In a volume with no-cache subtrees, only its
   * attributes show that.
   */
  isCached(ino: InodeNumber): boolean {
    if (!this.#delegation.hasNoCache) return this.#delegation.validMs() > 0;
    return this.known(ino) !== undefined;
  }

  /**
   * Whether an inode was last seen in a no-cache subtree, under a delegation that is still valid.
   */
  wasNoCache(ino: InodeNumber): boolean {
    return this.#valid?.wasNoCache(ino) === true;
  }

  /**
   * Whether an offset is known to be at or past the end of a file. Most programs read until then.
   */
  async isPastEnd(ino: InodeNumber, offset: number, context: RequestContext): Promise<boolean> {
    // The kernel does not query an open file's attributes, so we would never learn that it may be
    // cached.
    if (this.#delegation.hasNoCache && this.#valid?.wasNoCache(ino) === false)
      await this.attributes(ino, context);
    return offset >= (this.known(ino)?.size ?? Infinity);
  }

  /** Drops all that this process has cached. */
  forget(): void {
    this.#caches.metadata.forget(this.#volume);
    this.#rights.forget();
    this.#confirmed = undefined;
  }

  get #cache(): MetadataCache {
    return this.#caches.metadata.of(this.#volume);
  }

  /** The cache, while it may be relied on. */
  get #valid(): MetadataCache | undefined {
    return this.#delegation.validMs() > 0 ? this.#cache : undefined;
  }

  /** The cache epoch for answers that do not say whether the inode is in a no-cache subtree. */
  #cacheEpochIn(ino: InodeNumber): number {
    return this.isCached(ino) ? this.#delegation.cacheEpoch : 0;
  }

  /** Call before a query. The returned function says whether the answer may be cached. */
  #mayKeep(cacheEpoch = this.#delegation.cacheEpoch): () => boolean {
    return () => this.#delegation.validMs(cacheEpoch) > 0;
  }
}
