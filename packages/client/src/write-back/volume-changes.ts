/** The changes of one volume: write-back under a write delegation, and write-through otherwise. */

import type { DelegatedVolume, StepHooks } from '@holdfast/metadata';
import {
  type BatchStep,
  type CommandResult,
  HoldfastError,
  type InodeNumber,
  type Operation,
  type OperationAnswer,
  type RequestContext,
  type View,
  type ViewAnswers,
} from '@holdfast/protocol';
import { interruptible } from '@holdfast/runtime';
import { touchesAny } from '../delegation/awaited-locks.ts';
import type { Delegation } from '../delegation/delegation.ts';
import type { ExecuteOptions, VolumeAddress } from '../session/session.ts';
import { tellAfterRefusal } from './batches/after-refusal.ts';
import { type SendingOptions, VolumeSender } from './batches/volume-sender.ts';
import { ChangeGate } from './change-gate.ts';
import { SequentialWrites } from './data/sequential-writes.ts';
import {
  DelegationTransitions,
  type DelegationTransitionsOptions,
} from './delegation-transitions.ts';
import type { MemoryBudget } from './memory-budget.ts';
import { answerOf, isConflict, isOutage, leaveRefusal } from './outcomes.ts';
import { endingFor, isStep, type WriteExtents } from './steps.ts';
import { VolumeQueries, type VolumeQueriesOptions } from './volume-queries.ts';

/** What {@link VolumeChanges} works with. */
export interface VolumeChangesOptions
  extends SendingOptions,
    Pick<DelegationTransitionsOptions, 'beforeOthersRead' | 'hasRepeats'>,
    Pick<VolumeQueriesOptions, 'beforeLockWait'> {
  readonly delegation: Delegation;
  readonly budget?: MemoryBudget;
  /** See SequentialWritesOptions. */
  readonly runBytesMin?: number | undefined;
}

/** See VolumeChanges.#obstacleTo. */
type Obstacle = 'awaited-lock' | 'unsafe' | 'records' | 'grant' | 'recounts' | 'unsent';

/** Work that uses write-back although its log does not outlive the process. */
interface Bulk {
  /** The generation in which the work began; see Session.generation. */
  readonly generation: number;
  /** The reason why a part of the work is lost. */
  loss?: unknown;
}

/**
 * Sends the changes of one volume to its shard: each at once, or later and in batches under a write
 * delegation. Callers see no difference, because queries are answered as if all had been sent.
 */
export class VolumeChanges {
  readonly transitions: DelegationTransitions;
  readonly #options: VolumeChangesOptions;
  readonly #delegation: Delegation;
  readonly #sender: VolumeSender;
  readonly #writes: SequentialWrites;
  readonly #gate = new ChangeGate();
  readonly #queries: VolumeQueries;
  #bulk: Bulk | undefined;

  constructor(options: VolumeChangesOptions) {
    this.#options = options;
    this.#delegation = options.delegation;
    this.#writes = new SequentialWrites(options);
    this.#sender = new VolumeSender({
      ...options,
      tell: (batch, context, how) => this.#commit(batch, context, how),
      beforeBatch: () => this.#writes.beforeBatch(),
      onLost: (reason) => this.refused(reason),
    });
    const shared = { ...options, gate: this.#gate, sender: this.#sender };
    this.transitions = new DelegationTransitions({
      ...shared,
      mayAccept: () => !this.#isWaitedFor,
    });
    this.#queries = new VolumeQueries({ ...shared, refresh: () => this.transitions.refresh() });
    // Send an earlier process's changes before anything else. The gate closes now, but sending must
    // not begin yet: it calls back into the owners of this object, which are still being constructed.
    if (this.#sender.hasUnsent)
      void this.#gate.exclusively(() => Promise.resolve().then(() => this.transitions.sendAll()));
  }

  get address(): VolumeAddress {
    return this.#options.address;
  }

  /** How many acknowledged changes the shard may lack. */
  get unsentCount(): number {
    return this.#options.log.unsent(this.address.volume).count;
  }

  get hasUnsent(): boolean {
    return this.unsentCount > 0;
  }

  /** Whether the shard knows of programs here that wait for a lock. */
  get hasLockWaits(): boolean {
    return this.#queries.lockWaits.length > 0;
  }

  /** As Session.execute. */
  execute(
    operation: Operation,
    context: RequestContext,
    options: ExecuteOptions = {},
  ): Promise<OperationAnswer> {
    const bulk = this.#bulk;
    // Its inode numbers may belong to other files now.
    if (bulk?.loss !== undefined) return Promise.reject(new HoldfastError('SESSION_EXPIRED'));
    const how = bulk && {
      ...options,
      generation: Math.min(bulk.generation, options.generation ?? Infinity),
    };
    this.#countMemory(operation);
    const done = this.#execute(operation, context, how ?? options);
    return this.#isWaitedFor ? done.then((answer) => this.sync().then(() => answer)) : done;
  }

  /**
   * Applies and logs a write if nothing has to be waited for, as is usual under a write delegation. Otherwise it returns
   * undefined and has done nothing. If it {@link isUnlogged} afterwards, the caller must {@link sync}.
   */
  writeAtOnce(
    operation: WriteExtents,
    context: RequestContext,
    options: ExecuteOptions,
  ): OperationAnswer | undefined {
    const { log, isForBulkOnly, nowNs } = this.#options;
    const { local, isWritable } = this.#delegation;
    if (local === undefined || !isWritable || this.#gate.isClosed || isForBulkOnly === true)
      return undefined;
    if (this.#bulk !== undefined || log.answerOf(context.requestId) !== undefined) return undefined;
    if (!isStep(operation) || this.#obstacleTo(operation) !== undefined) return undefined;
    this.#sender.sendWhenMuch();
    if (this.#sender.isLate || this.#writes.needsChunk(operation)) return undefined;
    const step = { timeNs: nowNs(), operation };
    const answer = local.executeIfKnown(step, this.#hooksOf(step, context, options));
    if (answer !== undefined) this.#countMemory(operation);
    return answer;
  }

  /** Whether a killed daemon's successor would miss the last change. */
  get isUnlogged(): boolean {
    return this.#options.log.isBroken;
  }

  #countMemory(operation?: Operation): void {
    const { budget, address } = this.#options;
    const { local } = this.#delegation;
    budget?.used(address.volume, local?.bytes ?? 0);
    if (local !== undefined && operation !== undefined) budget?.count(address.volume, operation);
  }

  /** See ClusterClient.inBulk. */
  async inBulk<T>(work: () => Promise<T>): Promise<T> {
    const bulk: Bulk = { generation: this.#options.session.generation };
    this.#bulk = bulk;
    try {
      const result = await work();
      await this.sync();
      if (bulk.loss === undefined) return result;
    } catch (error) {
      if (bulk.loss === undefined) throw error;
    } finally {
      this.#bulk = undefined;
    }
    throw bulk.loss;
  }

  get #isWaitedFor(): boolean {
    return this.#options.isForBulkOnly === true && this.#bulk === undefined;
  }

  #loseBulk(reason?: unknown): void {
    if (this.#bulk !== undefined)
      this.#bulk.loss ??= isOutage(reason) ? reason : new HoldfastError('SESSION_EXPIRED');
  }

  async #execute(
    operation: Operation,
    context: RequestContext,
    options: ExecuteOptions,
  ): Promise<OperationAnswer> {
    const known = this.#options.log.answerOf(context.requestId);
    if (known !== undefined) return known;
    const { lostFiles } = this.#sender;
    if (lostFiles.mayRefuse(operation))
      await lostFiles.refuseNewName(operation, (view) => this.#queries.view(view, context.signal));
    if (this.#delegation.local !== undefined) await this.#throttle(operation, context);
    if (this.#writes.needsChunk(operation) && this.#delegation.isWritable)
      await this.#writes.begin(operation.ino, context.signal);
    while (this.#gate.isClosed) await this.#before(operation, context, this.#gate.opened());
    const result =
      this.#delegation.isWritable && isStep(operation)
        ? await this.#gate.run('here', () => this.#applyLocally(operation, context, options))
        : undefined;
    if (result === 'outside') return this.#commitOutside(operation, context, options);
    return result === undefined
      ? this.#writeThrough(operation, context, options)
      : answerOf(result);
  }

  /**
   * Waits for `work` before a change. If that fails or the caller is killed, the change is dropped.
   */
  async #before(
    operation: Operation,
    { signal }: RequestContext,
    work: Promise<unknown>,
  ): Promise<void> {
    try {
      await interruptible(work, signal);
    } catch (error) {
      if (operation.op === 'write-extents') this.#options.contents.forget(operation);
      throw error;
    }
  }

  /**
   * Applies a change locally. Returns undefined if the shard has to decide, and 'outside' if the
   * change touches nothing that is delegated.
   */
  async #applyLocally(
    operation: Operation,
    context: RequestContext,
    options: ExecuteOptions,
  ): Promise<CommandResult | 'outside' | undefined> {
    const { log, contents, nowNs } = this.#options;
    const local = this.#delegation.local as DelegatedVolume;
    const step = { timeNs: nowNs(), operation };
    let isRefused = true;
    try {
      const result = await local.execute(step, this.#hooksOf(step, context, options));
      isRefused = result !== undefined && result !== 'outside' && !result.ok;
      if (!isRefused && log.isBroken) await this.sync();
      return result;
    } catch (error) {
      // A new session tried to fetch more records under the old session's delegation.
      if (local === this.#delegation.local || !isConflict(error)) throw error;
      throw new HoldfastError('SESSION_EXPIRED', undefined, { cause: error });
    } finally {
      if (isRefused) contents.forget(operation);
    }
  }

  /** Checks that a step may still be applied, and logs it when it was. */
  #hooksOf(
    { timeNs, operation }: BatchStep,
    { requestId }: RequestContext,
    { generation, delegationEpoch }: ExecuteOptions,
  ): StepHooks {
    const { session, address } = this.#options;
    const { local } = this.#delegation;
    let logged = operation;
    return {
      prepare: () => {
        if (generation !== undefined) session.refuseStale(generation, address);
        if (local !== this.#delegation.local) throw new HoldfastError('SESSION_EXPIRED');
        if (delegationEpoch !== undefined && delegationEpoch !== this.#delegation.writeEpoch)
          throw new HoldfastError('EAGAIN', 'the write delegation is of another epoch');
        logged = this.#writes.inChunk(operation);
        return logged;
      },
      done: (answer, nextInode) => {
        if (answer.created === false) return;
        const request = Math.max(0, requestId);
        this.#sender.add({ timeNs, operation: logged, answer, request, nextInode });
        if (touchesAny(logged, this.#queries.lockWaits)) this.#sender.sendUnasked();
        this.#writes.done(operation, logged, answer);
      },
    };
  }

  /** Sends a change to the shard, and waits for its reply. */
  async #writeThrough(
    operation: Operation,
    context: RequestContext,
    options: ExecuteOptions,
  ): Promise<OperationAnswer> {
    this.#writes.end();
    while (this.#gate.isClosed) await this.#before(operation, context, this.#gate.opened());
    if (this.#delegation.local === undefined) return this.#inShard(operation, context, options);
    if (!this.#delegation.isWhole) {
      // Other hosts may have delegations that the change needs, and be waiting for ours.
      await this.#before(operation, context, this.sync());
      await this.#before(operation, context, this.transitions.returnTouched(operation));
      if (this.#delegation.local !== undefined) return this.#execute(operation, context, options);
      return this.#writeThrough(operation, context, options);
    }
    return this.#gate.exclusively(async () => {
      await this.#before(operation, context, this.sync());
      return this.#forgetAfter(this.#commit(operation, context, options));
    });
  }

  /** Sends a change outside the delegated subtrees to the shard, after all earlier changes. */
  async #commitOutside(
    operation: Operation,
    context: RequestContext,
    options: ExecuteOptions,
  ): Promise<OperationAnswer> {
    const epoch = this.#delegation.writeEpoch;
    await this.#before(operation, context, this.sync());
    while (this.#gate.isClosed) await this.#before(operation, context, this.#gate.opened());
    // A delegation acquired meanwhile may cover it.
    if (epoch !== this.#delegation.writeEpoch) return this.#execute(operation, context, options);
    return this.#inShard(operation, context, options);
  }

  #inShard(
    operation: Operation,
    context: RequestContext,
    options: ExecuteOptions,
  ): Promise<OperationAnswer> {
    return this.#gate.run('in-shard', () => this.#commit(operation, context, options));
  }

  /**
   * Waits for a change that the shard decides, and then drops the local records. It does so after a
   * refusal too, because a refused flock releases the old lock. EDQUOT is exempt: it changes
   * nothing, and programs may hit it at each write. An unknown outcome ends the delegation, because
   * the change may take effect after records were fetched again. The next grant follows it in the
   * log.
   */
  async #forgetAfter(change: Promise<OperationAnswer>): Promise<OperationAnswer> {
    try {
      const answer = await change;
      this.#delegation.forgetRecords();
      return answer;
    } catch (error) {
      if (!(error instanceof HoldfastError) || error.kind !== 'refusal')
        this.#delegation.endWrite();
      else if (error.code !== 'EDQUOT') this.#delegation.forgetRecords();
      throw error;
    }
  }

  /** Commits an operation in the shard once all bytes that it refers to are durable. */
  async #commit(
    operation: Operation,
    context: RequestContext,
    options: ExecuteOptions,
  ): Promise<OperationAnswer> {
    const { session, address, contents } = this.#options;
    try {
      const told = await contents.durable(operation);
      const sent = options.forShard === undefined ? told : await options.forShard(told);
      const answer = await session.execute(address, sent, context, options);
      const isCachedAgain = answer.noCache && this.#delegation.local?.hasEndedPart(answer.noCache);
      // The local records refer to other chunks than were sent, or still forbid caching.
      if (told !== operation || isCachedAgain) this.transitions.refresh().catch(leaveRefusal);
      if (answer.offer !== undefined) this.transitions.offered(answer.offer);
      return answer;
    } finally {
      if (operation.op !== 'batch') contents.forget(operation);
    }
  }

  /** See the notice 'watched'. */
  watched(): void {
    this.#sender.watched();
  }

  /** As Session.view. */
  view<V extends View>(view: V, signal?: AbortSignal): Promise<ViewAnswers[V['view']]> {
    this.#countMemory();
    if (view.view !== 'wait-for-lock') return this.#queries.view(view, signal);
    return this.#queries.waitForLock(view, signal) as Promise<ViewAnswers[V['view']]>;
  }

  /**
   * fsync: resolves when all earlier changes would survive the loss of this host. The shard has
   * applied them, or will apply them from the intent logs. Throws as {@link sync} does, and EINTR.
   */
  makeDurable(caller: Pick<RequestContext, 'signal'> = {}): Promise<void> {
    this.#writes.end();
    if (this.#delegation.isWritable) return this.#sender.makeDurable(caller);
    return interruptible(this.sync(), caller.signal);
  }

  /** See VolumeSender.sendSoon. */
  sendSoon(): void {
    this.#sender.sendSoon();
  }

  /** See VolumeSender.sync. */
  sync(): Promise<void> {
    return this.#sender.sync();
  }

  /** The shard refuses the unsent changes, but the session goes on. */
  refused(reason: unknown): void {
    const steps = this.#options.log.stepsOf(this.address.volume);
    this.#options.session.changesLost(this.address.volume);
    this.#loseBulk(reason);
    this.#options.onLost(reason);
    this.lost();
    if (this.#options.isForBulkOnly !== true) tellAfterRefusal(steps, this.#gate, this.#options);
  }

  /** Discards the unsent changes, because the session has ended or the volume was rolled back. */
  lost(): void {
    if (this.hasUnsent) this.#loseBulk();
    this.#delegation.endWrite();
    this.#writes.end();
    this.#sender.lost();
  }

  /** See LostFiles.tell. */
  tellLoss(ino: InodeNumber, caller: Pick<RequestContext, 'signal'> = {}): void {
    this.#sender.lostFiles.tell(ino, caller);
  }

  /** Stops without sending. The next process to open the log sends the rest. */
  abandon(): void {
    this.#sender.abandon();
    this.#delegation.endWrite();
    this.#writes.end();
  }

  /**
   * Throttles a change while too much is unsent, or has been for too long. Ends the write
   * delegation if it may have been revoked, if the shard's disk is nearly full, or if it would keep
   * a lock from another host.
   */
  async #throttle(operation: Operation, context: RequestContext): Promise<void> {
    const wait = (work: Promise<unknown>) => this.#before(operation, context, work);
    const obstacle = this.#obstacleTo(operation);
    if (obstacle === 'awaited-lock' || obstacle === 'unsafe') {
      await wait(this.sync()); // this gives up in an outage
      const how = endingFor(operation);
      if (!this.#delegation.isWhole) return wait(this.transitions.returnDirectories(how));
      return wait(
        obstacle === 'awaited-lock' ? this.transitions.downgrade() : this.transitions.endWhole(how),
      );
    }
    const { local } = this.#delegation;
    if (obstacle === 'records') await wait(this.transitions.refresh());
    else if (obstacle === 'grant') await wait(this.transitions.renew());
    else if (obstacle === 'recounts') await wait(this.sync().then(() => local?.caughtUp()));
    else if (obstacle === 'unsent') await wait(this.sync());
    else this.#sender.sendWhenMuch();
    // Do not wait until all is sent, or the shard would be idle while the next changes are made.
    while (this.#delegation.local !== undefined && this.#sender.isLate)
      await wait(this.#sender.sendOne());
  }

  /** Why all unsent changes have to be sent before an operation, if they have to. */
  #obstacleTo(operation: Operation): Obstacle | undefined {
    const { session, log, address } = this.#options;
    const { awaitedLocks, mayWriteBeRevoked, local } = this.#delegation;
    if (awaitedLocks.areTouchedBy(operation)) return 'awaited-lock';
    if (!session.hasAmpleSpace(address.shard) || mayWriteBeRevoked) return 'unsafe';
    if (local?.isFull === true) return 'records';
    if (local?.isSpent === true) return 'grant';
    if (local?.isCostly === true) return 'recounts';
    return log.isFull(address.volume) || this.#sender.isStuck ? 'unsent' : undefined;
  }
}
