/**
 * Write-behind for all volumes of a mount: knows which are held exclusively, and sends what is left before another
 * host gets one.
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

/** Unsent bytes of all volumes up to which writes are gathered: more than one volume may have. */
const GATHERED_BYTES_MAX = 20 * 2 ** 20;

/** What {@link WriteBack} works with. */
export interface WriteBackOptions {
  readonly session: Session;
  /** Where changes are noted before programs are told; without one, each is sent at once. */
  readonly log?: ChangeLog | undefined;
  /** The log ends with this process: so each change is waited for, except {@link WriteBack.inBulk}. */
  readonly isForBulkOnly?: boolean;
  /** How peers are reached that keep intent logs, and which vote in a shard; without it there are no intent logs. */
  readonly intents?: Pick<IntentLogOptions, 'call'> & {
    readonly votersOf: (shard: ShardId) => readonly PeerNumber[];
  };
  /** What files contain that were written; with `log`. */
  readonly contents?: Pick<DirtyChunks, 'dirtyBytes' | 'damage'> & VolumeChangesOptions['contents'];
  /** See NextBatchOptions. */
  readonly mayPack?: (volume: VolumeNumber) => boolean;
  /** See SequentialWritesOptions. */
  readonly runBytesMin?: number | undefined;
  /** Whether a delegation of the volume is held. */
  readonly isCached: (volume: VolumeNumber) => boolean;
  /** What programs were told of a volume is lost. Called while {@link WriteBack.hasUnsent} still shows it. */
  readonly onLost: (volume: VolumeNumber, reason: unknown) => void;
  /** What an earlier process has noted is damaged in this place: see {@link recoverChanges}. */
  readonly onDamage?: ((where: string) => void) | undefined;
  /** Nanoseconds since the epoch. */
  readonly nowNs: () => bigint;
}

/** What only this host has or may change, for who watches it. */
export interface WriteBehindStatus {
  /** Volumes that are held exclusively, wholly or in part. */
  readonly heldVolumes: number;
  /** The parts: directories and files. */
  readonly heldDirectories: number;
  /** Changes that programs were told of, and the shards were not yet. */
  readonly unsentChanges: number;
  /** Bytes of these, and of contents that are not stored yet. */
  readonly dirtyBytes: number;
}

interface Bulk {
  /** When the work began; see Session.moment. */
  readonly moment: number;
  /** Why something of it is lost. */
  loss?: unknown;
}

/**
 * The way to all volumes: a {@link Session}, but that changes of a volume which nobody else uses are answered
 * here and sent later, as a local file system writes later. {@link sync} waits for them.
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
  /** See VolumeChangesOptions.beforeOthersLook. */
  beforeOthersLook: (volume: VolumeNumber) => Promise<void> = async () => {};

  constructor(options: WriteBackOptions) {
    this.#options = options;
    const { log, session } = options;
    this.#repeats = new Set(log && [...session.requests(), ...log.requests].filter(isOfKernel));
    if (log !== undefined) log.sessionOf = (shard) => session.idWith(shard);
    if (log !== undefined && options.isForBulkOnly !== true)
      this.#late = new LateAnswers(session, log);
    session.onExecuted = (request, answer) => this.#late?.executed(request, answer);
    // Unlike a rollback or a session's end, this leaves the locks in the shard, also those whose release is unsent.
    session.beforeTaken = (volume) => {
      if (!this.hasUnsent(volume)) return;
      const reason = new HoldfastError('ROLLED_BACK', 'the volume was given to another host');
      this.#volumes.get(volume)?.refused(reason);
    };
    const damage = log && recoverChanges(session, log, options.contents);
    if (damage !== undefined) options.onDamage?.(damage);
    // What an earlier process did not send goes first.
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
        beforeOthersLook: () => this.beforeOthersLook(volume),
        onLost: (reason) => {
          this.#loseBulk(volume, reason);
          onLost(volume, reason);
        },
        nowNs,
      });
      this.#volumes.set(volume, changes);
    }
    if (changes !== undefined) this.#heldBytes.used(volume, changes.holdSize.knownBytes);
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
      newTurn: () => Number(nowNs() / 1_000_000n),
    });
    this.#intents.set(shard, log);
    return log;
  }

  /** A shard says on which peers it would look for this session's intent logs. */
  intentsAreOn(shard: ShardId, peers: readonly PeerNumber[]): void {
    this.#intentsOf(shard)?.followVoters(peers);
  }

  /**
   * Whether the kernel may still repeat requests that an earlier process has carried out. Nothing is held or cached before they
   * are answered: under a hold one would be done a second time, and a cache would take its old answer for the present.
   */
  get hasRepeats(): boolean {
    return this.#repeats.size > 0;
  }

  /** As they are now. */
  get holdings(): WriteBehindStatus {
    const { log, contents } = this.#options;
    let heldVolumes = 0;
    let heldDirectories = 0;
    let unsentChanges = 0;
    let dirtyBytes = contents?.dirtyBytes ?? 0;
    for (const [volume, { isHeld, holdSize }] of this.#volumes) {
      const { count, bytes } = log?.unsent(volume) ?? { count: 0, bytes: 0 };
      if (isHeld) heldVolumes += 1;
      heldDirectories += holdSize.directories;
      unsentChanges += count;
      dirtyBytes += bytes;
    }
    return { heldVolumes, heldDirectories, unsentChanges, dirtyBytes };
  }

  /** As {@link Session.moment}. */
  get moment(): number {
    return this.#options.session.moment;
  }

  /** As {@link Session.internalContext}. */
  internalContext(): RequestContext {
    return this.#options.session.internalContext();
  }

  /** As {@link Session.trustedUntilMs}. */
  trustedUntilMs(shard: ShardId): number {
    return this.#options.session.trustedUntilMs(shard);
  }

  /** As {@link Session.silences}. */
  silences(shard: ShardId): number {
    return this.#options.session.silences(shard);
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
    // The numbers of its inodes may be those of others now.
    if (bulk?.loss !== undefined) return Promise.reject(new HoldfastError('SESSION_EXPIRED'));
    const how = bulk && { ...options, moment: Math.min(bulk.moment, options.moment ?? Infinity) };
    if (to.isHeld) this.#heldBytes.count(address.volume, operation);
    const done = to.execute(operation, context, how ?? options);
    if (!this.#isWaitedFor(address.volume)) return done;
    return done.then((answer) => to.sync().then(() => answer));
  }

  /** See ClusterClient.inBulk. */
  async inBulk<T>(volume: VolumeNumber, work: () => Promise<T>): Promise<T> {
    const bulk: Bulk = { moment: this.moment };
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

  /** Whether a change of the volume that comes now will most likely be sent later. */
  isBehind(volume: VolumeNumber): boolean {
    return this.#volumes.get(volume)?.isBehind === true;
  }

  /**
   * Whether bytes that could have a chunk of their own may wait for a batch: the file is held, and the log has room. And a
   * majority of the shard's voters is as many peers as `fsync` promises, since it may leave the bytes with these alone.
   */
  mayGather({ volume, ino }: NodeReference, minReplicas: number): boolean {
    const { log, intents } = this.#options;
    const changes = this.#volumes.get(volume);
    if (changes?.holds(ino) !== true) return false;
    const voters = intents?.votersOf(changes.address.shard).length ?? 0;
    const majority = Math.floor(voters / 2) + 1;
    return minReplicas <= majority && (log?.unsentBytes ?? 0) < GATHERED_BYTES_MAX;
  }

  /** Whether an inode is known to lie in what is held exclusively. */
  holds({ volume, ino }: NodeReference): boolean {
    return this.#volumes.get(volume)?.holds(ino) === true;
  }

  /** See FileSystem.holdOf. */
  holdOf({ volume, ino }: NodeReference, mustLast = false): number | undefined {
    const changes = this.#volumes.get(volume);
    if (changes === undefined || (mustLast && !changes.announcesEndOf(ino))) return undefined;
    return changes.isBehind && changes.holds(ino) ? changes.turn : undefined;
  }

  /** Whether all of a volume is held exclusively. */
  isWhole(volume: VolumeNumber): boolean {
    return this.#volumes.get(volume)?.isWhole === true;
  }

  /** Takes or gives back the delegation of a volume. */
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
    // The shard looks for deadlocks across all its volumes. It would find a false one if it had not heard of an unlock.
    const sent = [...this.#volumes.values()]
      .filter(
        (other) => other !== to && other.address.shard === address.shard && other.hasLockWaits,
      )
      .map((other) => other.sync().catch(leaveRefusal));
    return interruptible(Promise.all(sent), signal).then(() => to.view(view, signal));
  }

  /** What a volume uses and may use, with all that was done to it here; without what the peers have no room for. */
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
   * Resolves when all that was done to a volume before has taken effect in its shard, also what others did to an inode.
   * Throws outages, and SESSION_EXPIRED when it is lost.
   */
  async sync(volume: VolumeNumber, ino?: InodeNumber): Promise<void> {
    const changes = this.#volumes.get(volume);
    await changes?.sync();
    if (ino !== undefined) await changes?.syncOthers(ino);
  }

  /** As {@link sync}, but what this host did may be in intent logs instead: there it outlives the host. */
  async secure(volume: VolumeNumber): Promise<void> {
    await this.#volumes.get(volume)?.secure();
  }

  /**
   * Resolves when what others did to an inode has taken effect. It asks also of a volume that this process has not used yet: so
   * it finds out when the session of an earlier process has ended, with changes unsent.
   */
  async syncOthers(address: VolumeAddress, ino: InodeNumber): Promise<void> {
    await this.#of(address)?.syncOthers(ino);
  }

  /** {@link sync} of all volumes. When one fails, it still waits for the others: sync(2) tells of no error. */
  async syncAll(): Promise<void> {
    const syncs = [...this.#volumes.values()].map((changes) => changes.sync());
    await Promise.allSettled(syncs);
    await Promise.all(syncs);
  }

  /** Sends all, and asks the shard for everything from then on: others want the volume. */
  async end(volume: VolumeNumber): Promise<void> {
    await this.#volumes.get(volume)?.recalled();
  }

  /**
   * Others want the volume. True when it was held exclusively: what they want may be only to look, which they can
   * now, and the delegation stays. An outage is left to the next time that they ask. `again` is called when a
   * recall came after the shard was told: that one is for more than a look.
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

  /** Others want a directory that may be held by itself. Throws outages. */
  async giveBack(address: VolumeAddress, directory: InodeNumber): Promise<void> {
    await this.#of(address)?.giveBack(directory);
  }

  /** See the notice 'recall-if-idle'. After an outage, the shard asks again. */
  giveBackIfIdle(address: VolumeAddress, directory: InodeNumber): void {
    this.#of(address)?.giveBackIfIdle(directory).catch(leaveRefusal);
  }

  /** Where bytes are is asked of the shard anew. */
  async refresh(volume: VolumeNumber): Promise<void> {
    await this.#volumes.get(volume)?.refresh();
  }

  /** Whether programs were told of changes of a volume that its shard may not have. */
  hasUnsent(volume: VolumeNumber): boolean {
    return (this.#options.log?.unsent(volume).count ?? 0) > 0;
  }

  /** What was not sent of a volume is void. */
  lost(volume: VolumeNumber): void {
    if (this.#options.log?.unsent(volume).count !== 0) this.#loseBulk(volume);
    this.#volumes.get(volume)?.lost();
  }

  /** To be called when a file is closed or synced. Throws SESSION_EXPIRED, once, when something that was done to it is lost. */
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
   * Sends what is left, as far as the shards can be reached. False: they do not have all. Then the session must not be
   * closed, or they would not look for what was synced.
   */
  async close(): Promise<boolean> {
    const sent = await Promise.allSettled(
      [...this.#volumes.values()].map((changes) => changes.sync()),
    );
    this.abandon();
    return sent.every(({ status }) => status === 'fulfilled');
  }

  /**
   * Sends all, and holds no volume any more: the host may be about to stop, and others are not to wait for it.
   * Volumes that are not `isOpen` are left for good.
   */
  async release(isOpen: (volume: VolumeNumber) => boolean): Promise<void> {
    const { session } = this.#options;
    const held = [...this.#volumes.values()].filter(({ isHeld }) => isHeld);
    await Promise.all(
      held.map(async (changes) => {
        await changes.end();
        await changes.giveBack();
        const { address } = changes;
        const op = isOpen(address.volume) ? 'return-delegation' : 'leave-volume';
        await session.execute(address, { op }, session.internalContext());
      }),
    );
  }

  /** Stops without sending: the log goes on with whoever opens it next. */
  abandon(): void {
    for (const changes of this.#volumes.values()) changes.abandon();
    this.#options.log?.close();
  }
}
