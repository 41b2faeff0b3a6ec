/**
 * Write-back for all volumes of a mount. It tracks their write delegations, and flushes a volume
 * before another host gets it.
 */
import {
  HoldfastError,
  type InodeNumber,
  type NodeReference,
  type Operation,
  type OperationAnswer,
  type PeerNumber,
  type RequestContext,
  type ShardId,
  type View,
  type ViewAnswers,
  type VolumeNumber,
  type VolumeSpace,
} from '@holdfast/protocol';
import { interruptible } from '@holdfast/waiting';
import { DelegatedSpace } from '../free-space/delegated-space.ts';
import { IntentLog, type IntentLogOptions } from '../fsync/intent-log.ts';
import type { ExecuteOptions, Session, VolumeAddress } from '../session/session.ts';
import type { DirtyChunks } from './data/dirty-chunks.ts';
import { type ChangeLog, isOfKernel } from './journal/change-log.ts';
import { recoverChanges } from './journal/recovery.ts';
import { LateAnswers } from './late-answers.ts';
import { MemoryBudget } from './memory-budget.ts';
import { isOutage, leaveRefusal } from './outcomes.ts';
import { VolumeChanges } from './volume-changes.ts';
import type { VolumeChangesOptions } from './volume-changes-options.ts';

/**
 * Writes are gathered while all volumes have fewer unsent bytes. This exceeds one volume's limit.
 */
const GATHERED_BYTES_MAX = 20 * 2 ** 20;

/** What {@link WriteBack} works with. */
export interface WriteBackOptions {
  readonly session: Session;
  /** Records changes before they are acknowledged. Without it, each change is sent at once. */
  readonly log?: ChangeLog | undefined;
  /**
   * The log does not outlive this process, so each change is awaited, except in
   * {@link WriteBack.inBulk}.
   */
  readonly isForBulkOnly?: boolean;
  /** How to call the peers that keep intent logs, and a shard's voters. Omit for no intent logs. */
  readonly intents?: Pick<IntentLogOptions, 'call'> & {
    readonly votersOf: (shard: ShardId) => readonly PeerNumber[];
  };
  /** The written contents of files. Required with `log`. */
  readonly contents?: Pick<DirtyChunks, 'dirtyBytes' | 'damage'> & VolumeChangesOptions['contents'];
  /** See NextBatchOptions. */
  readonly mayPack?: (volume: VolumeNumber) => boolean;
  /** See SequentialWritesOptions. */
  readonly runBytesMin?: number | undefined;
  /** Whether this session has the volume's read delegation. */
  readonly isCached: (volume: VolumeNumber) => boolean;
  /**
   * Called when acknowledged changes are lost, while {@link WriteBack.hasUnsent} still shows them.
   */
  readonly onLost: (volume: VolumeNumber, reason: unknown) => void;
  /** Reports where an earlier process's journal is damaged. See {@link recoverChanges}. */
  readonly onDamage?: ((where: string) => void) | undefined;
  /** Nanoseconds since the epoch. */
  readonly nowNs: () => bigint;
}

/** This host's write delegations and unsent changes, for monitoring. */
export interface WriteBackStatus {
  /** Volumes with a write delegation of the whole or of a subtree. */
  readonly delegatedVolumes: number;
  /** Subtree delegations, of directories and of files. */
  readonly delegatedDirectories: number;
  /** Changes that were acknowledged to programs but not yet sent to the shards. */
  readonly unsentChanges: number;
  /** Bytes of those changes, and of contents that are not stored yet. */
  readonly dirtyBytes: number;
}

interface Bulk {
  /** The generation in which the work began; see Session.moment. */
  readonly generation: number;
  /** The reason why a part of the work is lost. */
  loss?: unknown;
}

/**
 * Access to all volumes. It works like a {@link Session}, except that changes to a volume that
 * nobody else uses are acknowledged locally and sent later, as in a local file system. {@link sync}
 * waits for them.
 */
export class WriteBack {
  readonly #options: WriteBackOptions;
  readonly #volumes = new Map<VolumeNumber, VolumeChanges>();
  readonly #spaces = new Map<VolumeNumber, DelegatedSpace>();
  readonly #heldBytes = new MemoryBudget((volume) => this.refresh(volume));
  readonly #late: LateAnswers | undefined;
  readonly #intents = new Map<ShardId, IntentLog>();
  /** Volumes that are being written {@link inBulk}. */
  readonly #bulks = new Map<VolumeNumber, Bulk>();
  /** See {@link hasRepeats}. */
  readonly #repeats: Set<number>;
  /** See VolumeChangesOptions.beforeOthersRead. */
  beforeOthersRead: (volume: VolumeNumber) => Promise<void> = async () => {};

  constructor(options: WriteBackOptions) {
    this.#options = options;
    const { log, session } = options;
    this.#repeats = new Set(log && [...session.requests(), ...log.requests].filter(isOfKernel));
    if (log !== undefined) log.sessionOf = (shard) => session.idWith(shard);
    if (log !== undefined && options.isForBulkOnly !== true)
      this.#late = new LateAnswers(session, log);
    session.onExecuted = (request, answer) => this.#late?.executed(request, answer);
    // Unlike a rollback or the end of a session, a takeover leaves the locks in the shard,
    // including those whose release is unsent.
    session.beforeTaken = (volume) => {
      if (!this.hasUnsent(volume)) return;
      const reason = new HoldfastError('ROLLED_BACK', 'the volume was given to another host');
      this.#volumes.get(volume)?.refused(reason);
    };
    const damage = log && recoverChanges(session, log, options.contents);
    if (damage !== undefined) options.onDamage?.(damage);
    // Send an earlier process's unsent changes first.
    for (const address of log?.volumes ?? []) this.#of(address);
  }

  #of(address: VolumeAddress): VolumeChanges | undefined {
    const { session, log, contents, isCached, onLost, nowNs, isForBulkOnly } = this.#options;
    const { volume } = address;
    if (log === undefined || contents === undefined || volume === 0) return undefined;
    let changes = this.#volumes.get(volume);
    if (changes === undefined && !this.#isWaitedFor(volume)) {
      changes = new VolumeChanges({
        address,
        session,
        log,
        intents: this.#intentsOf(address.shard),
        contents,
        mayPack: this.#options.mayPack,
        runBytesMin: this.#options.runBytesMin,
        isCached: () => isCached(volume),
        isForBulkOnly,
        hasRepeats: () => this.hasRepeats,
        beforeOthersRead: () => this.beforeOthersRead(volume),
        onLost: (reason) => {
          this.#loseBulk(volume, reason);
          onLost(volume, reason);
        },
        nowNs,
      });
      this.#volumes.set(volume, changes);
    }
    if (changes !== undefined) this.#heldBytes.used(volume, changes.delegationSize.knownBytes);
    return changes;
  }

  #intentsOf(shard: ShardId): IntentLog | undefined {
    const { session, intents, nowNs, isForBulkOnly } = this.#options;
    if (isForBulkOnly === true) return undefined;
    const known = this.#intents.get(shard);
    if (known !== undefined || intents === undefined) return known;
    const log = new IntentLog({
      shard,
      session,
      call: intents.call,
      voters: () => intents.votersOf(shard),
      settle: async () => {
        const volumes = [...this.#volumes.values()].filter(
          ({ address }) => address.shard === shard,
        );
        await Promise.all(volumes.map((changes) => changes.sync()));
      },
      newEpoch: () => Number(nowNs() / 1_000_000n),
    });
    this.#intents.set(shard, log);
    return log;
  }

  /** A shard reports on which peers it would look for this session's intent logs. */
  intentsAreOn(shard: ShardId, peers: readonly PeerNumber[]): void {
    this.#intentsOf(shard)?.followVoters(peers);
  }

  /**
   * Whether the kernel may still repeat requests that an earlier process has executed. No
   * delegation is requested until they are answered: a write delegation would execute one twice,
   * and a cache would take its old reply for the current state.
   */
  get hasRepeats(): boolean {
    return this.#repeats.size > 0;
  }

  /** The current delegations and unsent changes. */
  get holdings(): WriteBackStatus {
    const { log, contents } = this.#options;
    let delegatedVolumes = 0;
    let delegatedDirectories = 0;
    let unsentChanges = 0;
    let dirtyBytes = contents?.dirtyBytes ?? 0;
    for (const [volume, { isDelegated, delegationSize }] of this.#volumes) {
      const { count, bytes } = log?.unsent(volume) ?? { count: 0, bytes: 0 };
      if (isDelegated) delegatedVolumes += 1;
      delegatedDirectories += delegationSize.directories;
      unsentChanges += count;
      dirtyBytes += bytes;
    }
    return { delegatedVolumes, delegatedDirectories, unsentChanges, dirtyBytes };
  }

  /** As {@link Session.generation}. */
  get generation(): number {
    return this.#options.session.generation;
  }

  /** As {@link Session.internalContext}. */
  internalContext(): RequestContext {
    return this.#options.session.internalContext();
  }

  /** As {@link Session.trustedUntilMs}. */
  trustedUntilMs(shard: ShardId): number {
    return this.#options.session.trustedUntilMs(shard);
  }

  /** As {@link Session.leaseLapses}. */
  leaseLapses(shard: ShardId): number {
    return this.#options.session.leaseLapses(shard);
  }

  /** As {@link Session.execute}. */
  execute(
    address: VolumeAddress,
    operation: Operation,
    context: RequestContext,
    options: ExecuteOptions = {},
  ): Promise<OperationAnswer> {
    const to = this.#of(address);
    if (to === undefined)
      return this.#options.session.execute(address, operation, context, options);
    const bulk = this.#bulks.get(address.volume);
    // Its inode numbers may belong to other files now.
    if (bulk?.loss !== undefined) return Promise.reject(new HoldfastError('SESSION_EXPIRED'));
    const how = bulk && {
      ...options,
      generation: Math.min(bulk.generation, options.generation ?? Infinity),
    };
    if (to.isDelegated) this.#heldBytes.count(address.volume, operation);
    const done = to.execute(operation, context, how ?? options);
    if (!this.#isWaitedFor(address.volume)) return done;
    return done.then((answer) => to.sync().then(() => answer));
  }

  /** See ClusterClient.inBulk. */
  async inBulk<T>(volume: VolumeNumber, work: () => Promise<T>): Promise<T> {
    const bulk: Bulk = { generation: this.generation };
    this.#bulks.set(volume, bulk);
    try {
      const result = await work();
      await this.sync(volume);
      if (bulk.loss === undefined) return result;
    } catch (error) {
      if (bulk.loss === undefined) throw error;
    } finally {
      this.#bulks.delete(volume);
    }
    throw bulk.loss;
  }

  #isWaitedFor(volume: VolumeNumber): boolean {
    return this.#options.isForBulkOnly === true && !this.#bulks.has(volume);
  }

  #loseBulk(volume: VolumeNumber, reason?: unknown): void {
    const bulk = this.#bulks.get(volume);
    if (bulk !== undefined)
      bulk.loss ??= isOutage(reason) ? reason : new HoldfastError('SESSION_EXPIRED');
  }

  /** Whether a change made to the volume now will most likely use write-back. */
  isWriteBack(volume: VolumeNumber): boolean {
    return this.#volumes.get(volume)?.isWriteBack === true;
  }

  /**
   * Whether bytes that could have a chunk of their own may wait for a batch instead. The file must
   * be under a write delegation, and the log must have space. A majority of the shard's voters must
   * also be at least `minReplicas`, because `fsync` may leave the bytes on those peers alone.
   */
  mayGather({ volume, ino }: NodeReference, minReplicas: number): boolean {
    const { log, intents } = this.#options;
    const changes = this.#volumes.get(volume);
    if (changes?.holds(ino) !== true) return false;
    const voters = intents?.votersOf(changes.address.shard).length ?? 0;
    const majority = Math.floor(voters / 2) + 1;
    return minReplicas <= majority && (log?.unsentBytes ?? 0) < GATHERED_BYTES_MAX;
  }

  /** Whether an inode is known to be under a write delegation. */
  holds({ volume, ino }: NodeReference): boolean {
    return this.#volumes.get(volume)?.holds(ino) === true;
  }

  /** See FileSystem.delegationEpochOf. */
  delegationEpochOf({ volume, ino }: NodeReference, mustLast = false): number | undefined {
    const changes = this.#volumes.get(volume);
    if (changes === undefined || (mustLast && !changes.announcesEndOf(ino))) return undefined;
    return changes.isWriteBack && changes.holds(ino) ? changes.epoch : undefined;
  }

  /** Whether a write delegation covers the whole volume. */
  isWhole(volume: VolumeNumber): boolean {
    return this.#volumes.get(volume)?.isWhole === true;
  }

  /** Acquires or returns the read delegation of a volume. */
  delegation(address: VolumeAddress, operation: Operation): Promise<OperationAnswer> {
    const { session } = this.#options;
    return session.execute(address, operation, session.internalContext());
  }

  /** As {@link Session.view}. */
  view<V extends View>(
    address: VolumeAddress,
    view: V,
    signal?: AbortSignal,
  ): Promise<ViewAnswers[V['view']]> {
    const to = this.#of(address);
    if (to === undefined) return this.#options.session.view(address, view, signal);
    if (view.view !== 'wait-for-lock') return to.view(view, signal);
    // The shard detects deadlocks across all its volumes, and an unsent unlock would cause a false
    // one.
    const sent = [...this.#volumes.values()]
      .filter(
        (other) => other !== to && other.address.shard === address.shard && other.hasLockWaits,
      )
      .map((other) => other.sync().catch(leaveRefusal));
    return interruptible(Promise.all(sent), signal).then(() => to.view(view, signal));
  }

  /**
   * A volume's usage and limits. Includes local changes, unless the peers have no space for them.
   */
  space(address: VolumeAddress, signal?: AbortSignal): Promise<VolumeSpace> {
    const space = this.#spaces.get(address.volume) ?? new DelegatedSpace(() => performance.now());
    this.#spaces.set(address.volume, space);
    const view = { view: 'space' } as const;
    return space
      .of(this.#of(address)?.whole, () => this.view(address, view, signal))
      .catch((error: unknown) => {
        if (!(error instanceof HoldfastError) || error.code !== 'ENOSPC') throw error;
        return this.#options.session.view(address, view, signal);
      });
  }

  /**
   * Resolves when the shard has applied this host's earlier changes to a volume, and other hosts'
   * changes to `ino`. Throws outages, and SESSION_EXPIRED if changes are lost.
   */
  async sync(volume: VolumeNumber, ino?: InodeNumber): Promise<void> {
    const changes = this.#volumes.get(volume);
    await changes?.sync();
    if (ino !== undefined) await changes?.syncOthers(ino);
  }

  /** Like {@link sync}, but it is enough that this host's changes are durable in intent logs. */
  async makeDurable(volume: VolumeNumber): Promise<void> {
    await this.#volumes.get(volume)?.makeDurable();
  }

  /**
   * Resolves when other hosts' changes to an inode are applied. It queries even a volume that this
   * process has not used, and so detects that an earlier process's session ended with unsent
   * changes.
   */
  async syncOthers(address: VolumeAddress, ino: InodeNumber): Promise<void> {
    await this.#of(address)?.syncOthers(ino);
  }

  /**
   * Runs {@link sync} on all volumes. It waits for all even if one fails, because sync(2) reports
   * no errors.
   */
  async syncAll(): Promise<void> {
    const syncs = [...this.#volumes.values()].map((changes) => changes.sync());
    await Promise.allSettled(syncs);
    await Promise.all(syncs);
  }

  /** Handles a recall: flushes the volume, and sends everything to the shard from then on. */
  async end(volume: VolumeNumber): Promise<void> {
    await this.#volumes.get(volume)?.recalled();
  }

  /**
   * Downgrades a write delegation of the whole volume, and returns false if there is none. Other
   * hosts may only want to read, so the read delegation stays. An outage is ignored, because the
   * recall will be repeated. `again` is called if another recall came after the downgrade was sent,
   * which means that reading is not enough.
   */
  share(volume: VolumeNumber, again: () => void): boolean {
    const changes = this.#volumes.get(volume);
    if (changes?.isWhole !== true) return false;
    changes.share().then(
      (isWanted) => {
        if (isWanted) again();
      },
      (error: unknown) => {
        if (!(error instanceof HoldfastError)) throw error;
      },
    );
    return true;
  }

  /** Returns the subtree delegation of a directory, if there is one. Throws outages. */
  async returnDelegation(address: VolumeAddress, directory: InodeNumber): Promise<void> {
    await this.#of(address)?.returnDelegation(directory);
  }

  /** See the notice 'recall-if-idle'. After an outage, the shard asks again. */
  returnIfIdle(address: VolumeAddress, directory: InodeNumber): void {
    this.#of(address)?.returnIfIdle(directory).catch(leaveRefusal);
  }

  /** Drops a volume's local records, so that its extents are fetched from the shard again. */
  async refresh(volume: VolumeNumber): Promise<void> {
    await this.#volumes.get(volume)?.refresh();
  }

  /** Whether a volume has acknowledged changes that its shard may lack. */
  hasUnsent(volume: VolumeNumber): boolean {
    return (this.#options.log?.unsent(volume).count ?? 0) > 0;
  }

  /** Discards the unsent changes of a volume. */
  lost(volume: VolumeNumber): void {
    if (this.#options.log?.unsent(volume).count !== 0) this.#loseBulk(volume);
    this.#volumes.get(volume)?.lost();
  }

  /**
   * Call when a file is closed or synced. Throws SESSION_EXPIRED, once, if a change to it is lost.
   */
  tellLoss({ volume, ino }: NodeReference): void {
    this.#volumes.get(volume)?.tellLoss(ino);
  }

  /** As {@link Session.answered}. */
  answered(requestId: number): void {
    this.#repeats.delete(requestId);
    this.#late?.answered(requestId);
    this.#options.log?.answered(requestId);
    this.#options.session.answered(requestId);
  }

  /** As {@link Session.resumed}. */
  resumed(isUnderWay: (requestId: number) => boolean): void {
    const { log, session } = this.#options;
    for (const request of this.#repeats) if (!isUnderWay(request)) this.#repeats.delete(request);
    log?.resumed(isUnderWay);
    session.resumed((request) => isUnderWay(request) || log?.isSending(request) === true);
  }

  /**
   * Sends what is left, as far as the shards can be reached. Returns false if something stays
   * unsent. The session must then not be closed, or the shards would not replay the intent logs.
   */
  async close(): Promise<boolean> {
    const sent = await Promise.allSettled(
      [...this.#volumes.values()].map((changes) => changes.sync()),
    );
    this.abandon();
    return sent.every(({ status }) => status === 'fulfilled');
  }

  /**
   * Flushes and returns all write delegations, so that other hosts need not wait if this one stops.
   * Also leaves those of the volumes that are not `isOpen`.
   */
  async release(isOpen: (volume: VolumeNumber) => boolean): Promise<void> {
    const { session } = this.#options;
    const held = [...this.#volumes.values()].filter(({ isDelegated }) => isDelegated);
    await Promise.all(
      held.map(async (changes) => {
        await changes.end();
        await changes.returnDelegation();
        const { address } = changes;
        const op = isOpen(address.volume) ? 'return-delegation' : 'leave-volume';
        await session.execute(address, { op }, session.internalContext());
      }),
    );
  }

  /** Stops without sending. The next process to open the log sends the rest. */
  abandon(): void {
    for (const changes of this.#volumes.values()) changes.abandon();
    this.#options.log?.close();
  }
}
