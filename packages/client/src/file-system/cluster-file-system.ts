/** The file system of a cluster: implements each call of `FileSystem` with the parts in this folder. */
import {
  type AttributeChange,
  type CreateOptions,
  type FileSystem,
  HoldfastError,
  type InodeNumber,
  type Invalidation,
  type KernelInodes,
  type ListedPage,
  type LockAnswer,
  type LockFamily,
  type LockRequest,
  type NodeAnswer,
  type NodeReference,
  type Opened,
  type Operation,
  type OperationAnswer,
  type PlacedBytes,
  type ReadFrozen,
  type RenameFlag,
  type RequestContext,
  ROOT_INODE,
  type SessionNotice,
  type SpaceAnswer,
  type VolumeNumber,
  type WhyStale,
  type XattrOptions,
} from '@holdfast/protocol';
import type { Volumes } from '../admin/volumes.ts';
import { Invalidations } from '../cache/invalidations.ts';
import { contentsChangedBy } from '../cache/write-set.ts';
import { VolumeLeaving } from '../delegation/volume-leaving.ts';
import { type Allocation, allocateInSteps, isOneStep } from '../free-space/fallocate.ts';
import { type ClusterSpace, spaceOfCluster, spaceOfVolume } from '../free-space/statfs.ts';
import type { WriteBack } from '../write-back/write-back.ts';
import { attributesOf, staleWhenGone } from './answers.ts';
import { addressOf, type FileData, type WriteOptions } from './file-data.ts';
import { FilesInUse } from './files-in-use.ts';
import { Locks, type LocksOptions } from './locks.ts';
import { isRoot, type ListAccess, ROOT_NODE, refuseAcross, VolumeList } from './volume-list.ts';
import { type CachingMember, VolumeMetadata } from './volume-metadata.ts';

/** What {@link ClusterFileSystem} works with. */
export interface ClusterFileSystemOptions {
  readonly session: WriteBack;
  readonly volumes: Volumes;
  readonly data: FileData;
  readonly clusterSpace: () => Promise<ClusterSpace>;
  readonly close: () => Promise<void>;
  /** Default: everybody. */
  readonly listAccess?: ListAccess;
  readonly onSharedMemoryRefused?: LocksOptions['onRefused'];
}

/**
 * The namespace of a cluster. Once a call has returned on one host, the next operation on any other
 * sees it (P3). Calls are answered by the volume's shard, or locally while this session has a read
 * or write delegation.
 */
export class ClusterFileSystem implements FileSystem {
  readonly #session: WriteBack;
  readonly #data: FileData;
  readonly #metadata: VolumeMetadata;
  readonly #list: VolumeList;
  readonly #options: ClusterFileSystemOptions;
  readonly #inUse: FilesInUse;
  readonly #locks: Locks;
  /** Leaves a volume when another host wants to use it alone. */
  readonly leaving: VolumeLeaving;
  readonly #invalidations: Invalidations;
  readonly #lockListeners: ((node: NodeReference) => Promise<void>)[] = [];

  constructor(options: ClusterFileSystemOptions) {
    this.#options = options;
    this.#session = options.session;
    this.#data = options.data;
    this.#invalidations = new Invalidations(options);
    this.#metadata = new VolumeMetadata(options.session, options.volumes, this.#invalidations);
    this.#inUse = new FilesInUse({
      release: (volume, inos) => this.#releaseOrphans(volume, inos),
      prune: (nodes) => this.#invalidations.prune(nodes),
      nowMs: () => performance.now(),
    });
    this.leaving = new VolumeLeaving(this.#inUse, this.#metadata, (node) => this.lockWanted(node));
    this.#locks = new Locks({
      session: options.session,
      volumeOf: (node, context) => this.#metadata.volumeBeside(node, context),
      isDelegated: (volume) => options.session.isWriteBack(volume),
      use: (node, context) => this.#metadata.volume(node, context),
      confirm: (node) => this.lockWanted(node),
      change: (...how) => this.#change(...how),
      onRefused: options.onSharedMemoryRefused,
    });
    this.#list = new VolumeList(
      options.volumes,
      (volume, context) => this.#metadata.queryRoot(volume, context),
      options.listAccess,
    );
  }

  async lookup(parent: NodeReference, name: string, context: RequestContext): Promise<NodeAnswer> {
    if (isRoot(parent)) return this.#list.lookup(name, context);
    const volume = await this.#metadata.volume(parent, context);
    return this.#inUse.finding(context, () =>
      this.#metadata.lookUp(volume, { parent: parent.ino, name }, context),
    );
  }

  async getAttributes(node: NodeReference, context: RequestContext): Promise<NodeAnswer> {
    if (isRoot(node)) return this.#list.answer();
    const volume = await this.#metadata.volume(node, context);
    return this.#metadata.lookAt(volume, node.ino, context);
  }

  async setAttributes(
    node: NodeReference,
    change: AttributeChange,
    context: RequestContext,
  ): Promise<NodeAnswer> {
    const cacheEpoch = this.#metadata.cacheEpoch(node.volume);
    if (isRoot(node)) throw new HoldfastError('EPERM', 'the list of volumes has fixed attributes');
    const operation = { op: 'set-attributes', ino: node.ino, ...change } as const;
    const answer = await this.#change(node, operation, context);
    return this.#metadata.answer(node.volume, attributesOf(answer), cacheEpoch);
  }

  async readDirectory(
    node: NodeReference,
    cookie: number,
    count: number,
    context: RequestContext,
  ): Promise<ListedPage> {
    if (isRoot(node)) return this.#list.read(cookie, count, context);
    const volume = await this.#metadata.volume(node, context);
    return this.#metadata.list(volume, { ino: node.ino, after: cookie, count }, context);
  }

  async parentOf(node: NodeReference, context: RequestContext): Promise<NodeReference> {
    if (isRoot(node) || node.ino === ROOT_INODE) return ROOT_NODE;
    const volume = await this.#metadata.volume(node, context);
    const view = { view: 'parent', ino: node.ino } as const;
    return { ...node, ino: (await this.#metadata.detail(volume, view, context)).parent };
  }

  async readLink(node: NodeReference, context: RequestContext): Promise<string> {
    const volume = await this.#metadata.volume(node, context);
    const view = { view: 'read-link', ino: node.ino } as const;
    return (await this.#metadata.detail(volume, view, context)).target;
  }

  async create(
    parent: NodeReference,
    name: string,
    options: CreateOptions,
    context: RequestContext,
  ): Promise<NodeAnswer & { created: boolean }> {
    const cacheEpoch = this.#metadata.cacheEpoch(parent.volume);
    if (isRoot(parent)) {
      if (options.kind !== 'directory')
        throw new HoldfastError('EPERM', 'the list of volumes holds only volumes');
      return { ...(await this.#list.make(name, options.mode, context)), created: true };
    }
    const { uid, gid } = context;
    const operation: Operation = { op: 'create', parent: parent.ino, name, uid, gid, ...options };
    return this.#inUse.finding(context, async () => {
      const answer = await this.#change(parent, operation, context);
      const made = this.#metadata.answer(parent.volume, attributesOf(answer), cacheEpoch);
      if (options.unnamed === true)
        this.#orphaned(parent.volume, { ...answer, orphan: made.node.ino });
      return { ...made, created: answer.created ?? true };
    });
  }

  async link(
    node: NodeReference,
    parent: NodeReference,
    name: string,
    context: RequestContext,
  ): Promise<NodeAnswer> {
    const cacheEpoch = this.#metadata.cacheEpoch(parent.volume);
    refuseAcross(node.volume, parent.volume);
    const operation = { op: 'link', ino: node.ino, parent: parent.ino, name } as const;
    return this.#inUse.finding(context, async () => {
      const answer = await this.#change(parent, operation, context);
      this.#inUse.linked(node);
      return this.#metadata.answer(parent.volume, attributesOf(answer), cacheEpoch);
    });
  }

  async unlink(parent: NodeReference, name: string, context: RequestContext): Promise<void> {
    if (isRoot(parent))
      throw new HoldfastError('EISDIR', 'a volume is removed with rmdir or holdfast volume rm');
    const answer = await this.#change(parent, { op: 'unlink', parent: parent.ino, name }, context);
    this.#orphaned(parent.volume, answer);
  }

  async removeDirectory(
    parent: NodeReference,
    name: string,
    context: RequestContext,
  ): Promise<void> {
    if (isRoot(parent))
      return this.#list.remove(name, context, (...how) => this.#metadata.removing(...how));
    const answer = await this.#change(parent, { op: 'rmdir', parent: parent.ino, name }, context);
    this.#orphaned(parent.volume, answer);
  }

  async rename(
    from: { parent: NodeReference; name: string },
    to: { parent: NodeReference; name: string },
    flag: RenameFlag,
    context: RequestContext,
  ): Promise<void> {
    refuseAcross(from.parent.volume, to.parent.volume);
    if (isRoot(from.parent)) throw new HoldfastError('EPERM', 'volumes cannot be renamed');
    const operation: Operation = {
      op: 'rename',
      parent: from.parent.ino,
      name: from.name,
      newParent: to.parent.ino,
      newName: to.name,
      flag,
      ...(flag === 'whiteout' && { uid: context.uid, gid: context.gid }),
    };
    this.#orphaned(from.parent.volume, await this.#change(from.parent, operation, context));
  }

  async open(
    node: NodeReference,
    options: { write: boolean; truncate: boolean; killPrivileges?: boolean },
    context: RequestContext,
  ): Promise<Opened> {
    this.#inUse.opened(node); // counted first: an orphan notice in between must see it
    await this.leaving.over(node.volume);
    try {
      const { truncate, killPrivileges = false } = options;
      const isThere = this.#metadata.wasNoCache(node) && this.#inUse.isFound(node);
      if (truncate) await this.setAttributes(node, { size: 0, killPrivileges }, context);
      else if (!isThere) await this.getAttributes(node, context);
      return { isAlone: !options.write && (await this.#metadata.isAlone(node, context)) };
    } catch (error) {
      void this.#inUse.closed(node);
      throw staleWhenGone(error);
    }
  }

  reopen(node: NodeReference, { isAlone }: Opened): void {
    this.#inUse.opened(node);
    this.#metadata.reopened(node.volume, { isAlone });
  }

  openDirectory(node: NodeReference): void {
    this.#inUse.opened(node, { isDirectory: true });
  }

  async release(node: NodeReference): Promise<void> {
    await this.#inUse.closed(node);
  }

  forgotten(node: NodeReference, times: number): void {
    if (!isRoot(node)) this.#inUse.forgotten(node, times);
  }

  keepReferenced(kernel: KernelInodes): void {
    this.#inUse.keepReferenced(kernel);
  }

  async read(
    node: NodeReference,
    offset: number,
    length: number,
    context: RequestContext,
  ): Promise<readonly Uint8Array[]> {
    const volume = await this.#metadata.volume(node, context);
    if (await this.#metadata.isBehindEnd(volume, { ino: node.ino, offset }, context)) return [];
    return this.#data.read(volume, node, offset, length, context);
  }

  readonly readFrozen: ReadFrozen = (...what) => this.#data.readFrozen(...what);

  async write(
    node: NodeReference,
    offset: number,
    bytes: Uint8Array,
    options: WriteOptions,
    context: RequestContext,
  ): Promise<number> {
    const pieces = [{ offset: options.append ? 0 : offset, bytes }];
    return (await this.#write(node, pieces, options, context)).offset ?? offset;
  }

  async writeBack(
    node: NodeReference,
    pieces: readonly PlacedBytes[],
    context: RequestContext,
    delegationEpoch?: number,
  ): Promise<void> {
    const how = { append: false, keepSize: true, killPrivileges: false, delegationEpoch };
    await this.#write(node, pieces, how, context);
  }

  async #write(
    node: NodeReference,
    pieces: readonly PlacedBytes[],
    options: WriteOptions,
    context: RequestContext,
  ): Promise<OperationAnswer> {
    const { generation, hasRepeats } = this.#session;
    this.#inUse.changing(node.volume, 'write-extents');
    const volume = await this.#metadata.volume(node, context);
    return this.#metadata.withSpace(volume, context, (index) => {
      const commit = (operation: Operation, by: RequestContext): Promise<OperationAnswer> =>
        this.#metadata.execute(volume, operation, by, {
          generation,
          index,
          delegationEpoch: options.delegationEpoch,
        });
      return this.#data.write(volume, node, pieces, { commit, hasRepeats, ...options }, context);
    });
  }

  async flush(node: NodeReference): Promise<void> {
    this.#session.tellLoss(node);
  }

  sync(node: NodeReference, _options: unknown, context: RequestContext): Promise<void> {
    return this.#metadata.sync(node, context);
  }

  async allocate(node: NodeReference, options: Allocation, context: RequestContext): Promise<void> {
    const { generation } = this.#session;
    const availableBytes = async (): Promise<number> =>
      (await this.space(node, context)).freeBytes +
      (await this.getAttributes(node, context)).attributes.allocatedBytes;
    const step = (part: Allocation, by = this.#session.internalContext()): Promise<unknown> =>
      this.#change(node, { op: 'fallocate', ino: node.ino, ...part }, by, generation);
    if (isOneStep(options)) await step(options, context);
    else await allocateInSteps(options, { availableBytes, step }, context);
  }

  readonly seek: FileSystem['seek'] = async (node, offset, whence, context) => {
    const volume = await this.#metadata.volume(node, context);
    const view = { view: 'seek', ino: node.ino, offset, whence } as const;
    return (await this.#metadata.detail(volume, view, context)).offset;
  };

  readonly dataRanges: FileSystem['dataRanges'] = async (node, range, context) => {
    const view = { view: 'data-ranges', ino: node.ino, ...range } as const;
    return this.#metadata.detail(await this.#metadata.volume(node, context), view, context);
  };

  async getXattr(node: NodeReference, name: string, context: RequestContext): Promise<Uint8Array> {
    if (isRoot(node)) throw new HoldfastError('ENODATA');
    const volume = await this.#metadata.volume(node, context);
    if (this.#metadata.lacksXattr(volume.number, node.ino, name))
      throw new HoldfastError('ENODATA');
    const view = { view: 'xattr', ino: node.ino, name } as const;
    return (await this.#metadata.detail(volume, view, context)).value;
  }

  async listXattrs(node: NodeReference, context: RequestContext): Promise<readonly string[]> {
    if (isRoot(node)) return [];
    const volume = await this.#metadata.volume(node, context);
    if (this.#metadata.lacksXattr(volume.number, node.ino)) return [];
    const view = { view: 'xattr-names', ino: node.ino } as const;
    return (await this.#metadata.detail(volume, view, context)).names;
  }

  async setXattr(
    node: NodeReference,
    name: string,
    value: Uint8Array,
    options: XattrOptions,
    context: RequestContext,
  ): Promise<void> {
    await this.#change(node, { op: 'set-xattr', ino: node.ino, name, value, ...options }, context);
  }

  async removeXattr(node: NodeReference, name: string, context: RequestContext): Promise<void> {
    await this.#change(node, { op: 'remove-xattr', ino: node.ino, name }, context);
  }

  async testLock(
    node: NodeReference,
    lock: LockRequest,
    context: RequestContext,
  ): Promise<LockRequest | undefined> {
    return this.#locks.test(node, lock, context);
  }

  async setLock(
    node: NodeReference,
    lock: LockRequest,
    options: { wait: boolean },
    context: RequestContext,
  ): Promise<LockAnswer> {
    return this.#locks.set(node, lock, options, context);
  }

  async releaseLocks(node: NodeReference, family: LockFamily, owner: string): Promise<void> {
    await this.#locks.release(node, family, owner);
  }

  async space(node: NodeReference, context: RequestContext): Promise<SpaceAnswer> {
    const cluster = await this.#options.clusterSpace();
    if (isRoot(node)) return spaceOfCluster(cluster);
    await this.#inUse.releaseGathered(node.volume, context);
    const volume = await this.#metadata.volumeBeside(node, context);
    return spaceOfVolume(await this.#session.space(addressOf(volume), context.signal), cluster);
  }

  answered(requestId: number): void {
    this.#session.answered(requestId);
  }

  resumed(isUnderWay: (requestId: number) => boolean): void {
    this.#session.resumed(isUnderWay);
  }

  isCached(node: NodeReference): boolean {
    return this.#metadata.isCached(node);
  }

  delegationEpochOf(node: NodeReference, mustLast = false): number | undefined {
    return this.#session.delegationEpochOf(node, mustLast);
  }

  /** The state of the cache, for code that works beside the file system or monitors it. */
  get caching(): Pick<VolumeMetadata, CachingMember> {
    return this.#metadata;
  }

  onInvalidate(listener: (what: Invalidation) => Promise<void>): void {
    this.#invalidations.listen(listener);
  }

  onLockWanted(listener: (node: NodeReference) => Promise<void>): void {
    this.#lockListeners.push(listener);
  }

  /** Resolves when the locks of all files that were closed earlier have been released. */
  async lockWanted(node: NodeReference): Promise<void> {
    await Promise.all(this.#lockListeners.map((listener) => listener(node)));
  }

  /** A shard says that these inodes lost their last name; those not in use here are released. */
  orphansAnnounced({
    volume,
    inos,
    directories = [],
  }: Extract<SessionNotice, { notice: 'orphans' }>): void {
    this.#inUse.orphaned(volume, inos, { directories });
  }

  accessed(node: NodeReference): void {
    this.#metadata.accessed(node);
  }

  /** Reports the pending access times now, and resolves when the cluster has them. */
  async tellAccesses(): Promise<void> {
    await this.#metadata.tellAccesses();
  }

  async close(): Promise<void> {
    this.#inUse.close();
    await this.#options.close();
  }

  #orphaned(volume: VolumeNumber, { orphan, attributes, replaced }: OperationAnswer): void {
    const { allocatedBytes = 0 } = replaced ?? attributes ?? {};
    if (orphan !== undefined)
      this.#inUse.orphaned(volume, [orphan], { isOwn: true, allocatedBytes });
  }

  /** The shard announces unreleased orphans again, so a failure here only delays their release. */
  async #releaseOrphans(volume: VolumeNumber, inos: readonly InodeNumber[]): Promise<void> {
    try {
      const node = { volume, ino: ROOT_INODE };
      await this.#change(node, { op: 'release-orphans', inos }, this.#session.internalContext());
    } catch (error) {
      if (!(error instanceof HoldfastError)) throw error;
    }
  }

  async #change(
    node: NodeReference,
    operation: Operation,
    context: RequestContext,
    // The file may become stale while the change is in flight.
    generation: number = this.#session.generation,
  ): Promise<OperationAnswer> {
    if (isRoot(node)) throw new HoldfastError('EPERM', 'the list of volumes holds only volumes');
    this.#inUse.changing(node.volume, operation.op);
    const volume = await this.#metadata.volumeFor(operation, node, context);
    const ino = contentsChangedBy(operation);
    const act = (): Promise<OperationAnswer> =>
      this.#metadata.withSpace(volume, context, (index) =>
        this.#metadata.execute(volume, operation, context, { generation, index }),
      );
    if (ino === undefined) return act();
    return this.#data.changing({ volume: node.volume, ino }, act);
  }

  /** Another session wants a volume or a subtree that is delegated to this one. */
  recalled(volume: VolumeNumber, directory?: InodeNumber, { ifIdle = false } = {}): void {
    this.#metadata.recalled(volume, directory, { ifIdle });
  }

  /** Makes a volume's open files stale, and drops all that is cached of it. See {@link WhyStale}. */
  async voided(volume: VolumeNumber, why: WhyStale): Promise<void> {
    if (why !== 'taken') this.#inUse.forgetOrphans(volume);
    // Do this before any wait: from now on no earlier handle may be used.
    void this.#invalidations.tell({ what: 'handles', volume, why });
    await this.#metadata.voided(volume);
  }

  /** The shard of these volumes has ended the session. Calls {@link voided} for each. */
  async sessionEnded(volumes: readonly VolumeNumber[]): Promise<void> {
    await Promise.all(volumes.map((volume) => this.voided(volume, 'session-ended')));
  }
}
