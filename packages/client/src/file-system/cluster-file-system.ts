/** The file system of a cluster: implements each call of `FileSystem` with the parts in this folder. */
import {
  type AttributeChange,
  type CreateOptions,
  type FileSystem,
  HoldfastError,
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
  type Renamed,
  type RenameFlag,
  type RequestContext,
  ROOT_INODE,
  type SpaceAnswer,
  type VolumeNumber,
  type XattrOptions,
} from '@holdfast/protocol';
import { interruptible } from '@holdfast/runtime';
import { type Allocation, allocateInSteps, isOneStep } from '../free-space/fallocate.ts';
import { type ClusterSpace, spaceOfCluster, spaceOfVolume } from '../free-space/statfs.ts';
import type { OpenVolume } from '../volume/open-volume.ts';
import type { OpenVolumes } from '../volume/open-volumes.ts';
import { attributesOf, staleWhenGone } from './answers.ts';
import { asAppend, type WriteOptions } from './file-data.ts';
import type { FilesInUse } from './files-in-use.ts';
import { Locks, type LocksOptions } from './locks.ts';
import { isRoot, type ListAccess, ROOT_NODE, refuseAcross, VolumeList } from './volume-list.ts';

/** What {@link ClusterFileSystem} works with. */
export interface ClusterFileSystemOptions {
  readonly volumes: OpenVolumes;
  readonly clusterSpace: () => Promise<ClusterSpace>;
  readonly close: () => Promise<void>;
  /** Default: everybody. */
  readonly listAccess?: ListAccess | undefined;
  readonly onSharedMemoryRefused?: LocksOptions['onRefused'];
}

/**
 * The namespace of a cluster. Once a call has returned on one host, the next operation on any other
 * sees it (P3). Calls are answered by the volume's shard, or locally while this session has a read
 * or write delegation.
 */
export class ClusterFileSystem implements FileSystem {
  readonly #options: ClusterFileSystemOptions;
  readonly #volumes: OpenVolumes;
  readonly #inUse: FilesInUse;
  readonly #list: VolumeList;
  readonly #locks: Locks;

  constructor(options: ClusterFileSystemOptions) {
    const { volumes } = options;
    this.#options = options;
    this.#volumes = volumes;
    this.#inUse = volumes.inUse;
    this.#locks = new Locks({
      session: volumes.session,
      view: (...query) => volumes.view(...query),
      volumeOf: (node, context) => volumes.recordOf(node, context),
      isDelegated: (volume) => volumes.get(volume)?.delegation.isWritable === true,
      use: async (node, context) => this.#use(node, context),
      confirm: (node) => volumes.invalidations.lockWanted(node),
      change: (...how) => this.#change(...how),
      onRefused: options.onSharedMemoryRefused,
    });
    this.#list = new VolumeList(
      volumes.records,
      (record, context) => volumes.of(record).metadata.root(record.name, context),
      options.listAccess,
      // Asking for a volume of one host would make that host leave it.
      (record) => record.policy.access !== 'single' && volumes.use(record),
    );
  }

  async lookup(parent: NodeReference, name: string, context: RequestContext): Promise<NodeAnswer> {
    if (isRoot(parent)) return this.#list.lookup(name, context);
    const { metadata } = await this.#use(parent, context);
    return this.#inUse.finding(context, () =>
      metadata.lookUp({ parent: parent.ino, name }, context),
    );
  }

  async getAttributes(node: NodeReference, context: RequestContext): Promise<NodeAnswer> {
    if (isRoot(node)) return this.#list.answer();
    const { metadata } = await this.#use(node, context);
    return metadata.attributes(node.ino, context);
  }

  async setAttributes(
    node: NodeReference,
    change: AttributeChange,
    context: RequestContext,
  ): Promise<NodeAnswer> {
    if (isRoot(node)) throw new HoldfastError('EPERM', 'the list of volumes has fixed attributes');
    const operation = { op: 'set-attributes', ino: node.ino, ...change } as const;
    return (await this.#changeAndShow(node, operation, context)).shown;
  }

  async readDirectory(
    node: NodeReference,
    cookie: number,
    count: number,
    context: RequestContext,
  ): Promise<ListedPage> {
    if (isRoot(node)) return this.#list.read(cookie, count, context);
    const { metadata } = await this.#use(node, context);
    return metadata.list({ ino: node.ino, after: cookie, count }, context);
  }

  async parentOf(node: NodeReference, context: RequestContext): Promise<NodeReference> {
    if (isRoot(node) || node.ino === ROOT_INODE) return ROOT_NODE;
    const { metadata } = await this.#use(node, context);
    const view = { view: 'parent', ino: node.ino } as const;
    return { ...node, ino: (await metadata.detail(view, context)).parent };
  }

  async readLink(node: NodeReference, context: RequestContext): Promise<string> {
    const { metadata } = await this.#use(node, context);
    const view = { view: 'read-link', ino: node.ino } as const;
    return (await metadata.detail(view, context)).target;
  }

  async create(
    parent: NodeReference,
    name: string,
    options: CreateOptions,
    context: RequestContext,
  ): Promise<NodeAnswer & { created: boolean }> {
    if (isRoot(parent)) {
      if (options.kind !== 'directory')
        throw new HoldfastError('EPERM', 'the list of volumes holds only volumes');
      return { ...(await this.#list.make(name, options.mode, context)), created: true };
    }
    const { uid, gid } = context;
    const operation: Operation = { op: 'create', parent: parent.ino, name, uid, gid, ...options };
    return this.#inUse.finding(context, async () => {
      const { answer, shown: made } = await this.#changeAndShow(parent, operation, context);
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
    refuseAcross(node.volume, parent.volume);
    const operation = { op: 'link', ino: node.ino, parent: parent.ino, name } as const;
    return this.#inUse.finding(context, async () => {
      const { shown } = await this.#changeAndShow(parent, operation, context);
      this.#inUse.linked(node);
      return shown;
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
      return this.#list.remove(name, context, (volume, remove) =>
        (this.#volumes.get(volume) as OpenVolume).removing(remove),
      );
    const answer = await this.#change(parent, { op: 'rmdir', parent: parent.ino, name }, context);
    this.#orphaned(parent.volume, answer);
  }

  async rename(
    from: { parent: NodeReference; name: string },
    to: { parent: NodeReference; name: string },
    flag: RenameFlag,
    context: RequestContext,
  ): Promise<Renamed> {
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
    const answer = await this.#change(from.parent, operation, context);
    this.#orphaned(from.parent.volume, answer);
    const { attributes, replaced, whiteout } = answer;
    const keepsName = flag === 'exchange' || replaced?.ino === attributes?.ino;
    return { from: keepsName ? replaced : whiteout, to: attributes };
  }

  async open(
    node: NodeReference,
    options: { write: boolean; truncate: boolean; killPrivileges?: boolean },
    context: RequestContext,
  ): Promise<Opened> {
    this.#inUse.opened(node, options); // counted first: an orphan notice in between must see it
    await this.#volumes.get(node.volume)?.leaving.over();
    try {
      const { truncate, killPrivileges = false } = options;
      const wasNoCache = this.#volumes.get(node.volume)?.metadata.wasNoCache(node.ino) === true;
      const isThere = wasNoCache && this.#inUse.isFound(node);
      if (truncate) await this.setAttributes(node, { size: 0, killPrivileges }, context);
      const found = truncate || isThere ? undefined : await this.getAttributes(node, context);
      const known = found && { size: found.attributes.size };
      const record = await this.#volumes.recordOf(node, context);
      // Now, as on a read-only mount. The refusal of a store through a mapping would reach no program.
      if (options.write) this.#volumes.checkWritable(record);
      if (options.write) return { isAlone: false, ...known };
      const isAlone = await this.#volumes.of(record).isAlone(record);
      const isCloseToOpen = !isAlone && record.policy.consistency === 'close-to-open';
      return { isAlone, ...(isCloseToOpen && { isCloseToOpen }), ...known };
    } catch (error) {
      void this.#inUse.closed(node, options);
      throw staleWhenGone(error);
    }
  }

  reopen(node: NodeReference, { write, isAlone }: { write: boolean } & Opened): void {
    this.#inUse.opened(node, { write });
    this.#volumes.reopened(node.volume, { isAlone });
  }

  openDirectory(node: NodeReference): void {
    this.#inUse.opened(node, { isDirectory: true });
  }

  async release(node: NodeReference, options: { write: boolean }): Promise<void> {
    await this.#inUse.closed(node, options);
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
    const record = await this.#volumes.recordOf(node, context);
    if (await this.#volumes.use(record).metadata.isPastEnd(node.ino, offset, context)) return [];
    return this.#volumes.data.read(record, node, offset, length, context);
  }

  readonly readFrozen: ReadFrozen = (...what) => this.#volumes.data.readFrozen(...what);

  async write(
    node: NodeReference,
    offset: number,
    bytes: Uint8Array,
    options: WriteOptions,
    context: RequestContext,
  ): Promise<number> {
    const pieces = [{ offset: options.append ? 0 : offset, bytes }];
    const written =
      this.#writeAtOnce(node, pieces, options, context) ??
      this.#write(node, pieces, options, context);
    return (await written).offset ?? offset;
  }

  /** The way of most writes under a write delegation. Undefined if this one has to wait for something. */
  #writeAtOnce(
    node: NodeReference,
    pieces: readonly PlacedBytes[],
    options: WriteOptions,
    context: RequestContext,
  ): OperationAnswer | Promise<OperationAnswer> | undefined {
    const { records, data, session } = this.#volumes;
    const record = records.knownByNumber(node.volume);
    if (record === undefined || this.delegationEpochOf(node) === undefined) return undefined;
    this.#inUse.changing(node.volume, 'write-extents');
    const volume = this.#volumes.use(record);
    const how = { generation: session.generation, delegationEpoch: options.delegationEpoch };
    return data.writeAtOnce(record, node, pieces, options, context, (operation) =>
      volume.writeAtOnce(operation, context, how),
    );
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
    const { generation } = this.#volumes.session;
    const { hasRepeats } = this.#volumes.writeBack;
    this.#inUse.changing(node.volume, 'write-extents');
    const record = await this.#volumes.recordOf(node, context);
    const volume = this.#volumes.use(record);
    const { mayAppend } = options;
    const forShard =
      mayAppend && (async (write: Operation) => ((await mayAppend()) ? asAppend(write) : write));
    return volume.withSpace(context, (index) => {
      const commit = (operation: Operation, by: RequestContext): Promise<OperationAnswer> =>
        volume.execute(operation, by, {
          generation,
          index,
          delegationEpoch: options.delegationEpoch,
          forShard,
        });
      return this.#volumes.data.write(
        record,
        node,
        pieces,
        { commit, hasRepeats, ...options },
        context,
      );
    });
  }

  async flush(node: NodeReference): Promise<void> {
    this.#volumes.get(node.volume)?.changes.tellLoss(node.ino);
  }

  async sync(node: NodeReference, _options: unknown, context: RequestContext): Promise<void> {
    const volumes = this.#volumes;
    if (isRoot(node)) return interruptible(volumes.writeBack.syncAll(), context.signal);
    const volume = volumes.get(node.volume) ?? volumes.of(await volumes.recordOf(node, context));
    await volume.fsync(node.ino, context);
    // The file may have been closed and reopened since its changes were lost.
    volume.changes.tellLoss(node.ino, context);
  }

  async allocate(node: NodeReference, options: Allocation, context: RequestContext): Promise<void> {
    const { session } = this.#volumes;
    const { generation } = session;
    const availableBytes = async (): Promise<number> =>
      (await this.space(node, context)).freeBytes +
      (await this.getAttributes(node, context)).attributes.allocatedBytes;
    const step = (part: Allocation, by = session.internalContext()): Promise<unknown> =>
      this.#change(node, { op: 'fallocate', ino: node.ino, ...part }, by, generation);
    if (isOneStep(options)) await step(options, context);
    else await allocateInSteps(options, { availableBytes, step }, context);
  }

  readonly seek: FileSystem['seek'] = async (node, offset, whence, context) => {
    const { metadata } = await this.#use(node, context);
    const view = { view: 'seek', ino: node.ino, offset, whence } as const;
    return (await metadata.detail(view, context)).offset;
  };

  readonly dataRanges: FileSystem['dataRanges'] = async (node, range, context) => {
    const view = { view: 'data-ranges', ino: node.ino, ...range } as const;
    return (await this.#use(node, context)).metadata.detail(view, context);
  };

  async getXattr(node: NodeReference, name: string, context: RequestContext): Promise<Uint8Array> {
    if (isRoot(node)) throw new HoldfastError('ENODATA');
    const { metadata } = await this.#use(node, context);
    if (metadata.lacksXattr(node.ino, name)) throw new HoldfastError('ENODATA');
    const view = { view: 'xattr', ino: node.ino, name } as const;
    return (await metadata.detail(view, context)).value;
  }

  async listXattrs(node: NodeReference, context: RequestContext): Promise<readonly string[]> {
    if (isRoot(node)) return [];
    const { metadata } = await this.#use(node, context);
    if (metadata.lacksXattr(node.ino)) return [];
    const view = { view: 'xattr-names', ino: node.ino } as const;
    return (await metadata.detail(view, context)).names;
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
    const volume = this.#volumes.of(await this.#volumes.recordOf(node, context));
    return spaceOfVolume(await volume.space(context.signal), cluster);
  }

  answered(requestId: number): void {
    this.#volumes.writeBack.answered(requestId);
  }

  resumed(isUnderWay: (requestId: number) => boolean): void {
    this.#volumes.writeBack.resumed(isUnderWay);
  }

  isCached(node: NodeReference): boolean {
    return this.#volumes.get(node.volume)?.metadata.isCached(node.ino) === true;
  }

  knownRights(node: NodeReference): NodeAnswer | undefined {
    const attributes = this.#volumes.get(node.volume)?.metadata.knownRights(node.ino);
    return attributes && { node, attributes, validMs: 0 };
  }

  delegationEpochOf(node: NodeReference, mustLast = false): number | undefined {
    return this.#volumes
      .get(node.volume)
      ?.changes.transitions.delegationEpochOf(node.ino, mustLast);
  }

  onInvalidate(listener: (what: Invalidation) => Promise<void>): void {
    this.#volumes.invalidations.listen(listener);
  }

  onLockWanted(listener: (node: NodeReference) => Promise<void>): void {
    this.#volumes.invalidations.listenForLocks(listener);
  }

  accessed({ volume, ino }: NodeReference): void {
    this.#volumes.get(volume)?.accessTimes.accessed(ino);
  }

  async close(): Promise<void> {
    this.#inUse.close();
    await this.#options.close();
  }

  /** The volume of a node, for a request whose answer could be cached. Throws ESTALE if it is gone. */
  #use(node: NodeReference, context: RequestContext): OpenVolume | Promise<OpenVolume> {
    const volumes = this.#volumes;
    const known = volumes.records.knownByNumber(node.volume);
    if (known !== undefined) return volumes.use(known);
    return volumes.recordOf(node, context).then((record) => volumes.use(record));
  }

  #orphaned(volume: VolumeNumber, { orphan, attributes, replaced }: OperationAnswer): void {
    const { allocatedBytes = 0 } = replaced ?? attributes ?? {};
    if (orphan !== undefined)
      this.#inUse.orphaned(volume, [orphan], { isOwn: true, allocatedBytes });
  }

  #change(
    node: NodeReference,
    operation: Operation,
    context: RequestContext,
    generation?: number,
  ): Promise<OperationAnswer> {
    if (isRoot(node))
      return Promise.reject(new HoldfastError('EPERM', 'the list of volumes holds only volumes'));
    return this.#volumes.change(node, operation, context, generation);
  }

  /** Applies an operation, and returns its answer together with the inode that it reports. */
  async #changeAndShow(
    node: NodeReference,
    operation: Operation,
    context: RequestContext,
  ): Promise<{ readonly answer: OperationAnswer; readonly shown: NodeAnswer }> {
    const cacheEpoch = this.#volumes.get(node.volume)?.delegation.cacheEpoch ?? 0;
    const answer = await this.#change(node, operation, context);
    const { metadata } = this.#volumes.get(node.volume) as OpenVolume;
    return { answer, shown: metadata.answer(attributesOf(answer), cacheEpoch) };
  }
}
