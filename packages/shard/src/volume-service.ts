/** Takes the calls of clients on the leader of a volume shard. */

import type { LeaderChange, ShardCallOptions, ShardHost } from '@holdfast/consensus';
import {
  BaseMemory,
  conflictingDelegations,
  dryRun,
  intentLogsOf,
  type KnownOutage,
  lockHolders,
  needsOutageSnapshot,
  type PartialClonesParts,
  planAdoption,
  type QueryBase,
  repeatedBatch,
  type ViewRequest,
  viewWithBase,
  writerToAsk,
} from '@holdfast/metadata';
import {
  type Command,
  type CommandResult,
  DELEGATION_TUNING,
  encode,
  HoldfastError,
  INTERNAL_SESSION,
  LIMITS,
  type Operation,
  type OperationAnswer,
  ROOT_VOLUME,
  type SessionId,
  type ShardId,
  type View,
  type ViewAnswers,
  type VolumeNumber,
} from '@holdfast/protocol';
import { type Rounds, Workers } from '@holdfast/runtime';
import { type BackgroundOptions, BackgroundWork } from './background-work.ts';
import type { PauseRequest } from './calls/shard-calls.ts';
import { toldAsOutage } from './clones/base-outage.ts';
import { Delegator } from './delegations/delegator.ts';
import { DelegationRecalls, type Recallable } from './delegations/recalls.ts';
import { Revocations } from './delegations/revocations.ts';
import { StoreAllowance } from './free-space/enospc-reserve.ts';
import {
  expireSilent,
  type ReplayOptions,
  type SyncedLoss,
  type TakeIntents,
} from './intent-log/replay.ts';
import { pauseLost, VolumePauses } from './pauses.ts';
import { isDelegated, type Refusal, refusalOf } from './refusals.ts';
import { type BlockedVolume, BlockedVolumes } from './sessions/blocked-volumes.ts';
import { SessionCallbacks, type SessionReply } from './sessions/callbacks.ts';
import {
  type SessionChannel,
  type SessionHeartbeat,
  SessionLeases,
  SWEEP_MS,
} from './sessions/leases.ts';
import { LockWaits } from './sessions/lock-waits.ts';
import { waitUntilLeft } from './sessions/single-host.ts';
import type { VolumeShard } from './shard.ts';
import { Watchers } from './watching/watchers.ts';

/** What {@link VolumeService} works with. */
export interface VolumeServiceOptions extends BackgroundOptions {
  readonly raft: Pick<ShardHost, 'propose' | 'readBarrier' | 'leaderOf' | 'isLeader'>;
  /** Queries snapshots in other shards that have clones in this one. If absent: NO_QUORUM. */
  readonly queryBase?: QueryBase;
  /** Reads intent logs, wherever they are. NO_QUORUM when absent. */
  readonly takeIntents?: TakeIntents;
  /** Called when intent logs are gone, or cannot be replayed. */
  readonly onSyncedLost?: (loss: SyncedLoss) => void;
  /** Called when a volume has waited for one session for `recallWaitMs`. */
  readonly onBlocked?: (blocked: BlockedVolume) => void;
  /** Milliseconds of a monotonic clock. */
  readonly now?: () => number;
  /** Nanoseconds since the epoch. */
  readonly nowNs?: () => bigint;
  /** See SessionLeasesOptions. */
  readonly isPeerDown?: (host: string) => boolean;
  readonly leaseMs?: number;
  /** Milliseconds that a request waits for a recall. Default: LIMITS.operationWaitMs. */
  readonly recallWaitMs?: number;
}

/** What the leader of one volume shard does for its clients, and for the shard itself. */
export class VolumeService {
  readonly #shard: VolumeShard;
  readonly #options: VolumeServiceOptions;
  readonly leases: SessionLeases;
  readonly blocked: BlockedVolumes;
  readonly #recalls: DelegationRecalls;
  readonly #pauses = new VolumePauses();
  readonly #stores = new StoreAllowance();
  readonly #delegator: Delegator;
  readonly #callbacks: SessionCallbacks;
  readonly #revocations: Revocations;
  readonly #lockWaits: LockWaits;
  readonly #watchers: Watchers;
  readonly #background: BackgroundWork;
  readonly #base: PartialClonesParts;
  readonly #now: () => number;
  readonly #nowNs: () => bigint;
  readonly #stopListening: () => void;
  readonly #sweeps: Rounds;
  #leadership = 0;
  #beginning: Promise<void> = Promise.resolve();

  constructor(shard: VolumeShard, options: VolumeServiceOptions) {
    this.#shard = shard;
    this.#options = options;
    this.#now = options.now ?? (() => performance.now());
    this.#nowNs = options.nowNs ?? (() => BigInt(Date.now()) * 1_000_000n);
    const { state } = shard;
    const { leaseMs } = options;
    const replay: ReplayOptions = {
      shard: shard.shard,
      state,
      take: options.takeIntents,
      onLost: options.onSyncedLost,
      leadership: () => this.#leadership,
      propose: (operation, volume) => this.#propose(operation, volume),
    };
    this.leases = new SessionLeases({
      shard: shard.shard,
      state,
      now: this.#now,
      note: (of, absence) => this.#propose({ op: 'note-absence', of, ...absence }),
      releaseFor: (of, { volume, inos }) =>
        this.#propose({ op: 'release-orphans', inos, of }, volume),
      isPeerDown: options.isPeerDown,
      expire: (session) => this.#expire(session, replay),
      onConnected: (session) => this.#recalls.askAgain(session),
      ...(leaseMs !== undefined && { leaseMs }),
    });
    this.blocked = this.#watchForBlocked();
    this.#revocations = new Revocations(replay, this.leases);
    this.#recalls = new DelegationRecalls((session, what) => this.#recall(session, what));
    this.#delegator = this.#makeDelegator();
    this.#callbacks = new SessionCallbacks(this.leases.notify.bind(this.leases));
    this.#lockWaits = new LockWaits(state, this.#now);
    this.#watchers = this.#makeWatchers();
    const { workers = new Workers() } = options;
    this.#sweeps = workers.add('session-leases', SWEEP_MS, async () => this.#sweep());
    const look = toldAsOutage(options.queryBase);
    this.#base = { state, memory: new BaseMemory(), look };
    const clocks = { now: this.#now, nowNs: this.#nowNs };
    const led = { shard: shard.shard, state, look, propose: this.#propose.bind(this), ...clocks };
    this.#background = new BackgroundWork(led, { ...options, workers });
    this.#stopListening = shard.onApplied((command, answer, index) => {
      this.leases.applied(command, answer);
      this.#background.applied(command, answer);
      this.#recalls.applied(command);
      this.blocked.applied(command);
      this.#callbacks.applied(command);
      this.#lockWaits.applied(command);
      this.#watchers.applied(command, answer, index);
    });
  }

  #makeWatchers(): Watchers {
    const shard = this.#shard;
    shard.onInstalled(() => this.#watchers.installed(shard.applied));
    return new Watchers({
      state: shard.state,
      applied: shard.applied,
      isLeader: () => this.#options.raft.isLeader(this.#id),
      notify: (session, notice) => this.leases.notify(session, notice),
      askWriter: (...question) => this.#callbacks.ask(...question),
      now: this.#now,
    });
  }

  #makeDelegator(): Delegator {
    return new Delegator({
      state: this.#shard.state,
      run: (volume, operation) => this.run(volume, operation),
      notify: (session, notice) => this.leases.notify(session, notice),
      isRecalling: (volume) => this.#grantsNothing(volume),
      nowMs: this.#now,
    });
  }

  #grantsNothing(volume: VolumeNumber): boolean {
    return this.#recalls.isWanted(volume) || this.#pauses.has(volume);
  }

  #watchForBlocked(): BlockedVolumes {
    return new BlockedVolumes({
      shard: this.#id,
      state: this.#shard.state,
      leases: this.leases,
      now: this.#now,
      afterMs: this.#options.recallWaitMs ?? LIMITS.operationWaitMs,
      onBlocked: this.#options.onBlocked,
    });
  }

  async #expire(session: SessionId, replay: ReplayOptions): Promise<void> {
    const leadership = this.#leadership;
    try {
      await expireSilent(session, replay);
    } catch (error) {
      if (leadership === this.#leadership) this.blocked.expiryFailed(session, error);
      throw error;
    }
  }

  get #id(): ShardId {
    return this.#shard.shard;
  }

  /** Called when this peer gains or loses leadership. */
  leaderChanged({ isLeader }: LeaderChange): void {
    this.#leadership += 1;
    this.#stopLeading();
    if (isLeader) this.#beginning = this.#beginLeading(this.#leadership);
  }

  async #beginLeading(leadership: number): Promise<void> {
    try {
      await this.#options.raft.readBarrier(this.#id);
    } catch {
      // Leadership was not confirmed. Retry while this peer still leads; else leaderChanged
      // follows.
      if (leadership === this.#leadership && this.#options.raft.isLeader(this.#id)) {
        setTimeout(() => {
          if (leadership === this.#leadership) this.#beginning = this.#beginLeading(leadership);
        }, SWEEP_MS).unref();
      }
      return;
    }
    if (leadership !== this.#leadership) return;
    this.leases.lead();
    this.#sweeps.start(SWEEP_MS);
    this.#background.start();
  }

  #sweep(): number {
    const restMs = this.leases.sweep();
    this.blocked.sweep();
    return restMs;
  }

  #stopLeading(): void {
    void this.#sweeps.stop();
    this.leases.resign();
    this.#recalls.release();
    this.#pauses.forget();
    this.blocked.forget();
    this.#delegator.forget();
    this.#callbacks.release();
    this.#lockWaits.release();
    this.#watchers.release();
    void this.#background.stop();
  }

  /** Proposes an internal operation. */
  async #propose(
    operation: Operation,
    volume: VolumeNumber = ROOT_VOLUME,
    how: ShardCallOptions = {},
  ): Promise<CommandResult> {
    const command = this.#internalCommand(operation, volume);
    return this.#retryAfterFetch(
      command,
      async () =>
        (await this.#options.raft.propose(this.#id, encode(command), how)) as CommandResult,
    );
  }

  /**
   * Proposes a command. While it fails with BASE_MISSING, copies the missing records from the
   * snapshot's shard and retries. Also throws outages of that shard.
   */
  async #retryAfterFetch(
    command: Command,
    propose: () => Promise<CommandResult>,
  ): Promise<CommandResult> {
    for (let tries = 0; tries < ADOPTIONS_MAX; tries++) {
      const result = await propose();
      if (result.ok || result.code !== 'BASE_MISSING') return result;
      for (const adoption of await planAdoption(this.#base, command)) {
        const adopted = await this.#propose(adoption);
        if (!adopted.ok) throw refusalOf(adopted);
      }
    }
    throw new HoldfastError('OVERLOADED', 'the clone is copied too slowly for this change');
  }

  /** Builds an internal command, which belongs to no client's session. */
  #internalCommand(operation: Operation, volume: VolumeNumber): Command {
    return {
      v: 1,
      session: INTERNAL_SESSION,
      sequence: 1,
      answeredBelow: 1,
      timeNs: this.#nowNs(),
      volume,
      operation,
    };
  }

  /**
   * Applies a session's command, after recalling conflicting delegations. Throws NOT_LEADER,
   * NO_QUORUM, OVERLOADED, ENOSPC or DELEGATED, and is safe to retry after any of them.
   */
  async execute(command: Command, signal?: AbortSignal): Promise<CommandResult> {
    const isLeader = this.#options.raft.isLeader(this.#id);
    const known = isLeader ? repeatedBatch(this.#shard.state, command) : undefined;
    if (known !== undefined) return known;
    const data = encode(command);
    const { operation } = command;
    const bytesMax = operation.op === 'batch' ? LIMITS.batchBytesMax : LIMITS.entryBytesMax;
    if (data.byteLength > bytesMax)
      throw new HoldfastError('BAD_REQUEST', `a command has at most ${bytesMax} bytes`);
    const mode = operation.op === 'acquire-delegation' ? operation.mode : undefined;
    if (isLeader && mode === 'read' && !this.#delegator.mayCache(command)) return NOT_GRANTED;
    const withHints = isLeader ? this.#delegator.arrived(command) : undefined;
    const waitMs = operation.op === 'attach-volume' ? ATTACH_WAIT_MS : undefined;
    const result = await (mode === 'write'
      ? this.#acquireWriteDelegation(command, signal)
      : this.#execute(command, data, { signal, waitMs }));
    if (!result.ok) return result;
    const answer = withHints?.(result.answer) ?? result.answer;
    const { delegation } = answer;
    const awaited = delegation?.granted === true ? this.#lockWaits.awaitedOf(command) : [];
    if (delegation === undefined || awaited.length === 0) return { ok: true, answer };
    return { ok: true, answer: { ...answer, delegation: { ...delegation, awaited } } };
  }

  /**
   * To be awaited before a command during an outage. Takes the volume's snapshot if that has to come first.
   * Throws as {@link execute}.
   */
  async keepTwoCopies(command: Command, outage: KnownOutage): Promise<void> {
    if (!needsOutageSnapshot(this.#shard.state, command, outage)) return;
    const snapshot = this.#internalCommand(
      { op: 'snapshot-before-outage', outage: outage.epoch },
      command.volume,
    );
    // It is refused only if the volume is gone, as the command will be, or the shard is still at a lower feature level.
    await this.#proposeData(encode(snapshot), {});
  }

  /**
   * Acquires a write delegation. Others must return theirs first, and the request gives up if that
   * takes long. Even the refusal goes through the log, because this may be a retry of a request
   * that was granted but whose reply was lost.
   */
  async #acquireWriteDelegation(
    command: Command,
    signal: AbortSignal | undefined,
  ): Promise<CommandResult> {
    const nothing = { op: 'acquire-delegation', mode: 'write', directories: [] } as const;
    const refused = { ...command, operation: nothing };
    for (const one of this.#grantsNothing(command.volume) ? [refused] : [command, refused]) {
      try {
        const waitMs = one === command ? DELEGATION_TUNING.acquireWaitMs : 0;
        return await this.#execute(one, encode(one), { signal, waitMs });
      } catch (error) {
        if (!isDelegated(error)) throw error;
      }
    }
    // Another session has the write delegation of the whole volume.
    return NOT_GRANTED;
  }

  #execute(
    command: Command,
    data: Uint8Array,
    {
      signal,
      waitMs,
    }: { readonly signal: AbortSignal | undefined; readonly waitMs?: number | undefined },
  ): Promise<CommandResult> {
    return this.#retryAfterRecall({ volume: command.volume, signal, waitMs }, async () => {
      const result = await this.#retryAfterFetch(command, () =>
        this.#stores.run(command.operation, data.length, async (takesSpace) => {
          const held = () => this.#pauses.holding(command);
          for (let pause = held(); pause !== undefined; pause = held()) await pause;
          return this.#proposeData(data, { ...(signal && { signal }), takesSpace });
        }),
      );
      if (!result.ok && result.code === 'DELEGATED') throw refusalOf(result);
      if (!result.ok) this.#background.refused(command, result);
      // A refused conversion of a flock releases the old lock, so waiters may proceed.
      if (!result.ok && result.code === 'EAGAIN') this.#lockWaits.applied(command);
      return result;
    });
  }

  async #proposeData(data: Uint8Array, options: ShardCallOptions): Promise<CommandResult> {
    const { raft } = this.#options;
    try {
      // The log keeps the buffer, so each attempt needs its own copy.
      const copy = new Uint8Array(data);
      return (await raft.propose(this.#id, copy, options)) as CommandResult;
    } catch (error) {
      if (!(error instanceof HoldfastError) || error.code !== 'UNKNOWN_OUTCOME') throw error;
      // A retry at the new leader is safe: it recognizes the command by its sequence number.
      const detail = { leader: raft.leaderOf(this.#id), isOutcomeUnknown: true };
      throw new HoldfastError('NOT_LEADER', undefined, { detail, cause: error });
    }
  }

  /** Applies an internal operation, which must be idempotent. Throws its refusal, or an outage. */
  async run(
    volume: VolumeNumber,
    operation: Operation,
    o: { readonly timeNs?: bigint | undefined; readonly signal?: AbortSignal | undefined } = {},
  ): Promise<OperationAnswer> {
    const own = this.#internalCommand(operation, volume);
    const command = { ...own, timeNs: o.timeNs ?? own.timeNs };
    const result = await this.execute(command, o.signal);
    if (result.ok) return result.answer;
    throw refusalOf(result);
  }

  /**
   * One step of a group's pause. 'prepare' recalls what the operation needs, and 'hold' stops the volume's changes; both throw what
   * the operation would. 'finish' applies it if no change has got through since, and 'cancel' gives it up. Throws pauseLost, or an outage.
   */
  async pause(
    { volume, timeNs, to }: PauseRequest,
    signal?: AbortSignal,
  ): Promise<OperationAnswer> {
    const { raft } = this.#options;
    if (to.step === 'cancel') {
      await this.#pauses.cancel(timeNs, volume);
      // A deposed leader cannot tell whether the pause is over.
      await raft.readBarrier(this.#id);
      return {};
    }
    const command = { ...this.#internalCommand(to.operation, volume), timeNs };
    const tryOut = () => Promise.resolve(dryRun(this.#shard.state, command));
    if (to.step === 'prepare') {
      this.#pauses.prepare(timeNs, volume);
      return this.#retryAfterRecall({ volume, signal }, async () => {
        await raft.readBarrier(this.#id);
        const result = await this.#retryAfterFetch(command, tryOut);
        if (result.ok) return {};
        throw refusalOf(result);
      });
    }
    if (to.step === 'finish')
      return this.#pauses.finish(timeNs, volume, async () =>
        answerInPause(await this.#proposeData(encode(command), {})),
      );
    this.#pauses.hold(timeNs, volume);
    answerInPause(await tryOut());
    return {};
  }

  /**
   * Answers a query, linearizably unless the query accepts an older state. Throws the query's
   * refusals, NOT_LEADER, NO_QUORUM, OVERLOADED, and EBUSY if a blocked volume is looked up by
   * name.
   */
  async view(call: ViewRequest, signal?: AbortSignal): Promise<ViewAnswers[View['view']]> {
    const name = call.view.view === 'attributes' ? call.view.volumeName : undefined;
    if (name === undefined || !this.blocked.has(call.volume)) return this.#view(call, signal);
    // `ls -l` looks up one volume after the other, and would wait in vain for each blocked one.
    return this.#view(call, signal, BLOCKED_WAIT_MS).catch((cause: unknown) => {
      if (!isDelegated(cause)) throw cause;
      const message = `volume '${name}' is blocked by another host; see 'holdfast status'`;
      throw new HoldfastError('EBUSY', message, { cause });
    });
  }

  async #view(
    call: ViewRequest,
    signal: AbortSignal | undefined,
    waitMs?: number,
  ): Promise<ViewAnswers[View['view']]> {
    const { volume, session, view } = call;
    let writers: readonly SessionId[] = [];
    const answer = await this.#retryAfterRecall({ volume, signal, waitMs }, async () => {
      if (!this.#isNewEnoughFor(view))
        await this.#options.raft.readBarrier(this.#id, signal === undefined ? {} : { signal });
      this.#delegator.queried(volume, session, view);
      const writer = writerToAsk(this.#shard.state, call);
      const subtrees = conflictingDelegations(this.#shard.state, call);
      writers = writer === undefined ? subtrees.map((subtree) => subtree.session) : [writer];
      if (!writers.every((one) => this.#willConfirm(one, call))) {
        if ('isAhead' in view && view.isAhead) return { entries: [], end: false };
        const detail = writer === undefined ? { subtrees } : { sessions: [writer] };
        throw new HoldfastError('DELEGATED', undefined, { detail });
      }
      try {
        return await viewWithBase(this.#base, call);
      } catch (error) {
        // The session must enter the volume first. The retry then succeeds.
        if (isDelegated(error)) await this.#enter(session, volume);
        throw error;
      }
    });
    if (view.view === 'records') return { ...answer, applied: this.#shard.applied };
    if (view.view === 'changes') return this.#watchers.changes({ volume, session, view });
    if (view.view === 'open-for-writing')
      return this.#watchers.openForWriting(volume, view, signal);
    if (view.view === 'wait-for-lock' && 'isFree' in answer && !answer.isFree) {
      return this.#lockWaits.wait({ volume, session, view }, signal);
    }
    if (view.view !== 'test-lock' || !('conflict' in answer || writers.length > 0)) return answer;
    const holders = new Set([...writers, ...this.#lockHolders(call)]);
    if (view.confirmed !== true) {
      const isSilent = holders.values().every((holder) => this.leases.isSilent(holder));
      return isSilent ? { ...answer, isSilent } : answer;
    }
    const about = { notice: 'confirm-locks', volume, ino: view.ino } as const;
    await Promise.all([...holders].map((holder) => this.#callbacks.ask(holder, about, signal)));
    return viewWithBase(this.#base, call);
  }

  /**
   * Whether this query makes the writer confirm its lock. The writer writes back all its changes to
   * do so, so its delegation need not be recalled.
   */
  #willConfirm(writer: SessionId, call: ViewRequest): boolean {
    const isConfirmed = call.view.view === 'test-lock' && call.view.confirmed === true;
    return isConfirmed && !this.leases.isSilent(writer) && this.#lockHolders(call).includes(writer);
  }

  #lockHolders({ volume, session, view }: ViewRequest): SessionId[] {
    if (view.view !== 'test-lock') return [];
    return lockHolders(this.#shard.state, { volume, session, view }).map(
      (holder) => holder.session,
    );
  }

  #isNewEnoughFor(view: View): boolean {
    if (view.view !== 'records' || view.since === undefined) return false;
    // Leadership may have ended while the query waited for a recall.
    return view.since <= this.#shard.applied && this.#options.raft.isLeader(this.#id);
  }

  /** Enters a volume with access 'single' for a query by the session. Throws DELEGATED. */
  async #enter(session: SessionId, volume: VolumeNumber): Promise<void> {
    const result = await this.#propose({ op: 'enter-volume', of: session }, volume);
    if (!result.ok) throw refusalOf(result);
  }

  /**
   * Recalls a session's delegation, or revokes it if the process is gone. Repeated every second.
   */
  #recall(session: SessionId, what: Recallable): void {
    this.blocked.recalled(session, what);
    if (!this.leases.isVacant(session)) {
      const { volume, directory } = what;
      const isTurn = directory !== undefined && this.#delegator.hasTurns(volume, directory);
      this.leases.notify(session, { notice: 'recall', ...what, ...(isTurn && { isTurn }) });
      return;
    }
    this.#revocations.take(session, what).catch(() => {});
  }

  /** A session's answer to a notice that has a question. */
  answered(session: SessionId, question: string, reply?: SessionReply): void {
    this.#callbacks.answered(session, question, reply);
  }

  /**
   * Handles a heartbeat, and returns the lease time. Throws SESSION_EXPIRED, NOT_LEADER, NO_QUORUM.
   */
  async keepalive(
    session: SessionId,
    channel: SessionChannel,
    o: SessionHeartbeat,
  ): Promise<{ leaseMs: number; intentPeers: readonly number[] }> {
    // A leader that was deposed during a stall must not renew a lease that its successor has ended.
    const [arrivedAt, canWait] = [this.#now(), this.leases.isRoutine(session, channel, o)];
    await this.#options.raft.readBarrier(this.#id, { canWait });
    await this.#beginning;
    await this.leases.heard(session, channel, o, arrivedAt);
    this.blocked.heard(session);
    const intentPeers = intentLogsOf(this.#shard.state, session).peers;
    return { leaseMs: this.#options.leaseMs ?? LIMITS.sessionLeaseMs, intentPeers };
  }

  async #retryAfterRecall<T>(
    {
      volume,
      signal,
      waitMs = this.#options.recallWaitMs ?? LIMITS.operationWaitMs,
    }: {
      readonly volume: VolumeNumber;
      readonly signal: AbortSignal | undefined;
      readonly waitMs?: number | undefined;
    },
    action: () => Promise<T>,
  ): Promise<T> {
    const deadline = this.#now() + waitMs;
    for (;;) {
      const { releases } = this.#recalls;
      try {
        return await action();
      } catch (error) {
        const leftMs = deadline - this.#now();
        if (!isDelegated(error) || leftMs <= 0 || signal?.aborted === true) throw error;
        // A blocking session may have ended since, and would never answer a recall.
        if (releases !== this.#recalls.releases) continue;
        const { sessions = [], usedBy, subtrees = [] } = error.detail as Partial<Refusal>;
        const how = { waitMs: leftMs, signal };
        if (usedBy !== undefined)
          await waitUntilLeft(this.#callbacks, { volume, refusal: error, ...how });
        else if (sessions.length > 0) await this.#recalls.wait({ volume }, sessions, how);
        if (releases !== this.#recalls.releases) continue;
        await this.#recalls.waitForDirectories(volume, subtrees, how);
      }
    }
  }

  /** Stops all background work. */
  async close(): Promise<void> {
    this.#leadership += 1;
    this.#stopListening();
    this.#stopLeading();
    await this.#background.stop();
  }
}

/** A grant that was under way when the pause was prepared has a holder that does not pause. */
function answerInPause(result: CommandResult): OperationAnswer {
  if (result.ok) return result.answer;
  throw result.code === 'DELEGATED' ? pauseLost('a host has got a delegation') : refusalOf(result);
}

/** Milliseconds that a Mount for containers waits for the host that uses the volume: the driver asks again. */
const ATTACH_WAIT_MS = 3_000;

/** Milliseconds that the lookup of a blocked volume still waits for its holder. */
const BLOCKED_WAIT_MS = 500;

const NOT_GRANTED: CommandResult = { ok: true, answer: { delegation: { granted: false } } };

/** The most proposals of one command. Normally the first fetch gets all that it lacks. */
const ADOPTIONS_MAX = 8;
