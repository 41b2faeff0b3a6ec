/** The changes of one volume: write-back under a write delegation, and write-through otherwise. */

import { type DelegatedVolume, isLocalQuery } from '@holdfast/metadata';
import {
  type AwaitedLock,
  type CommandResult,
  HoldfastError,
  type InodeNumber,
  mayBeSentLater,
  type Operation,
  type OperationAnswer,
  placeOf,
  type RequestContext,
  ROOT_INODE,
  type View,
  type ViewAnswers,
} from '@holdfast/protocol';
import { interruptible } from '@holdfast/waiting';
import { touchesAny } from '../delegation/awaited-locks.ts';
import { DirectoryReturns } from '../delegation/directory-returns.ts';
import { LastChanges } from '../delegation/last-changes.ts';
import { type AttributesView, WriteDelegation } from '../delegation/write-delegation.ts';
import type { ExecuteOptions, VolumeAddress } from '../session/session.ts';
import { tellAfterRefusal } from './batches/after-refusal.ts';
import { sendAll } from './batches/send-all.ts';
import { QUIET_MS_MAX } from './batches/sending-limits.ts';
import { VolumeSender } from './batches/volume-sender.ts';
import { ChangeGate } from './change-gate.ts';
import { SequentialWrites } from './data/sequential-writes.ts';
import { answerOf, isConflict, leaveRefusal } from './outcomes.ts';
import { endingFor, isStep } from './steps.ts';
import type { VolumeChangesOptions } from './volume-changes-options.ts';

const WAITING = { mayWait: true };

/**
 * Sends the changes of one volume to its shard: each at once, or later and in batches under a write
 * delegation. Callers see no difference, because queries are answered as if all had been sent.
 */
export class VolumeChanges {
  readonly #options: VolumeChangesOptions;
  readonly #delegation: WriteDelegation;
  readonly #sender: VolumeSender;
  readonly #writes: SequentialWrites;
  readonly #gate = new ChangeGate();
  /** The locks that programs here wait for. */
  readonly #lockWaits: AwaitedLock[] = [];
  readonly #lastChanges = new LastChanges();
  readonly #returns: DirectoryReturns;
  /** Set while the write delegation is being downgraded for readers on other hosts. */
  #sharing: Promise<boolean> | undefined;
  /** Counts the calls that are about to end the write delegation or a part of it. */
  #endings = 0;

  constructor(options: VolumeChangesOptions) {
    this.#options = options;
    this.#delegation = new WriteDelegation(options);
    this.#returns = new DirectoryReturns({
      delegation: this.#delegation,
      lastChanges: this.#lastChanges,
      afterSending: (act) => this.#afterSending(true, act),
    });
    this.#writes = new SequentialWrites(options);
    this.#sender = new VolumeSender({
      ...options,
      tell: (batch, context, how) => this.#tell(batch, context, how),
      beforeBatch: () => this.#writes.beforeBatch(),
      onLost: (reason) => this.refused(reason),
    });
    // Send an earlier process's changes before anything else.
    if (this.#sender.hasUnsent) void this.#gate.alone(() => this.#sendAll());
  }

  get address(): VolumeAddress {
    return this.#options.address;
  }

  /** Whether this session has a write delegation of the volume or of a subtree. */
  get isDelegated(): boolean {
    return this.#delegation.known !== undefined;
  }

  /** Whether the write delegation covers the whole volume, or is just being downgraded. */
  get isWhole(): boolean {
    return this.#delegation.isWhole || this.#sharing !== undefined;
  }

  /** Whether a change made now will most likely use write-back. */
  get isWriteBack(): boolean {
    return this.#delegation.known !== undefined && this.#isTrusted;
  }

  /**
   * Whether `beforeOthersRead` will be called before an inode leaves the write delegation, unless
   * it gains or loses a name first.
   */
  announcesEndOf(ino: InodeNumber): boolean {
    return (
      this.#endings === 0 &&
      (this.#delegation.isWhole || this.#delegation.known?.hasOneName(ino) === true)
    );
  }

  /** Whether the shard knows of programs here that wait for a lock. */
  get hasLockWaits(): boolean {
    return this.#lockWaits.length > 0;
  }

  /**
   * See DelegatedVolume.bytes and WriteDelegation.directoryCount. Both are 0 without a delegation.
   */
  get delegationSize(): { readonly knownBytes: number; readonly directories: number } {
    return {
      knownBytes: this.#delegation.known?.bytes ?? 0,
      directories: this.#delegation.directoryCount,
    };
  }

  /** See WriteDelegation.epoch. */
  get epoch(): number {
    return this.#delegation.epoch;
  }

  /** Whether an inode is known to be under the write delegation. */
  holds(ino: InodeNumber): boolean {
    return this.#delegation.isWhole || this.#delegation.known?.isInDirectories(ino) === true;
  }

  /** The volume's local state, if all of it is delegated and queries may be answered locally. */
  get whole(): DelegatedVolume | undefined {
    return this.#delegation.isWhole && this.#isTrusted ? this.#delegation.known : undefined;
  }

  /** As Session.execute. */
  async execute(
    operation: Operation,
    context: RequestContext,
    options: ExecuteOptions = {},
  ): Promise<OperationAnswer> {
    const known = this.#options.log.answerOf(context.requestId);
    if (known !== undefined) return known;
    const { lostFiles } = this.#sender;
    if (lostFiles.mayRefuse(operation))
      await lostFiles.refuseNewName(operation, (view) => this.#view(view, context.signal));
    if (this.#delegation.known !== undefined) await this.#room(operation, context);
    if (this.#writes.needsChunk(operation) && this.isWriteBack)
      await this.#writes.begin(operation.ino, context.signal);
    while (this.#gate.isClosed) await this.#before(operation, context, this.#gate.opened());
    const result =
      this.isWriteBack && isStep(operation)
        ? await this.#gate.run('here', () => this.#here(operation, context, options))
        : undefined;
    if (result === 'outside') return this.#outside(operation, context, options);
    return result === undefined ? this.#elsewhere(operation, context, options) : answerOf(result);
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
  async #here(
    operation: Operation,
    { requestId }: RequestContext,
    { generation, delegationEpoch }: ExecuteOptions,
  ): Promise<CommandResult | 'outside' | undefined> {
    const { session, address, contents, nowNs } = this.#options;
    const held = this.#delegation.known as DelegatedVolume;
    const timeNs = nowNs();
    let isSafe = true;
    let logged = operation;
    const how = {
      prepare: () => {
        if (generation !== undefined) session.refuseStale(generation, address);
        if (held !== this.#delegation.known) throw new HoldfastError('SESSION_EXPIRED');
        if ((delegationEpoch ?? this.epoch) !== this.epoch)
          throw new HoldfastError('EAGAIN', 'the write delegation is of another epoch');
        logged = this.#writes.inChunk(operation);
        return logged;
      },
      done: (answer: OperationAnswer, nextInode: number) => {
        if (answer.created === false) return;
        const request = Math.max(0, requestId);
        isSafe = this.#sender.add({ timeNs, operation: logged, answer, request, nextInode });
        this.#delegation.served(logged);
        if (touchesAny(logged, this.#lockWaits)) this.#sender.sendUnasked();
        this.#writes.done(operation, logged, answer);
      },
    };
    let isRefused = true;
    try {
      const result = await held.execute({ timeNs, operation }, how);
      isRefused = result !== undefined && result !== 'outside' && !result.ok;
      if (!isSafe) await this.sync();
      return result;
    } catch (error) {
      // A new session tried to fetch more records under the old session's delegation.
      if (held === this.#delegation.known || !isConflict(error)) throw error;
      throw new HoldfastError('SESSION_EXPIRED', undefined, { cause: error });
    } finally {
      if (isRefused) contents.forget(operation);
    }
  }

  /** Sends a change to the shard, and waits for its reply. */
  async #elsewhere(
    operation: Operation,
    context: RequestContext,
    options: ExecuteOptions,
  ): Promise<OperationAnswer> {
    this.#writes.end();
    while (this.#gate.isClosed) await this.#before(operation, context, this.#gate.opened());
    if (this.#delegation.known === undefined) return this.#inShard(operation, context, options);
    if (!this.#delegation.isWhole) {
      // Other hosts may have delegations that the change needs, and be waiting for ours.
      await this.#before(operation, context, this.sync());
      await this.#before(operation, context, this.#makeWayFor(operation));
      if (this.isDelegated) return this.execute(operation, context, options);
      return this.#elsewhere(operation, context, options);
    }
    return this.#gate.alone(async () => {
      await this.#before(operation, context, this.sync());
      return this.#delegation.forgetAfter(this.#tell(operation, context, options));
    });
  }

  /** Sends a change outside the delegated subtrees to the shard, after all earlier changes. */
  async #outside(
    operation: Operation,
    context: RequestContext,
    options: ExecuteOptions,
  ): Promise<OperationAnswer> {
    const { epoch } = this.#delegation;
    await this.#before(operation, context, this.sync());
    while (this.#gate.isClosed) await this.#before(operation, context, this.#gate.opened());
    // A delegation acquired meanwhile may cover it.
    if (epoch !== this.#delegation.epoch) return this.execute(operation, context, options);
    return this.#inShard(operation, context, options);
  }

  async #inShard(
    operation: Operation,
    context: RequestContext,
    options: ExecuteOptions,
  ): Promise<OperationAnswer> {
    const answer = await this.#gate.run('in-shard', () => this.#tell(operation, context, options));
    if (mayBeSentLater(operation)) this.#wish(operation, answer);
    return answer;
  }

  /** Commits an operation in the shard once all bytes that it refers to are durable. */
  async #tell(
    operation: Operation,
    context: RequestContext,
    options: ExecuteOptions,
  ): Promise<OperationAnswer> {
    const { session, address, contents } = this.#options;
    try {
      const told = await contents.durable(operation);
      const answer = await session.execute(address, told, context, options);
      const isCachedAgain = answer.noCache && this.#delegation.known?.hasEndedPart(answer.noCache);
      // The local records refer to other chunks than were sent, or still forbid caching.
      if (told !== operation || isCachedAgain) this.refresh().catch(leaveRefusal);
      return answer;
    } finally {
      if (operation.op !== 'batch') contents.forget(operation);
    }
  }

  /** As Session.view. */
  async view<V extends View>(view: V, signal?: AbortSignal): Promise<ViewAnswers[V['view']]> {
    if (view.view !== 'wait-for-lock') return this.#view(view, signal);
    const awaited = { ...view.lock, ino: view.ino };
    // The shard reports when the lock is free, so from now on unlocks must reach it at once.
    this.#lockWaits.push(awaited);
    try {
      return await this.#view(view, signal);
    } finally {
      this.#lockWaits.splice(this.#lockWaits.indexOf(awaited), 1);
    }
  }

  async #view<V extends View>(view: V, signal?: AbortSignal): Promise<ViewAnswers[V['view']]> {
    const { session, address } = this.#options;
    if (view.at === undefined) {
      while (this.#gate.isClosed) await interruptible(this.#gate.opened(), signal);
      const held = this.#delegation.known;
      if (held !== undefined && this.#isTrusted && isLocalQuery(view)) {
        const { epoch } = this.#delegation;
        try {
          const answer = await held.view(view);
          if (epoch !== this.#delegation.epoch) return await this.#view(view, signal);
          if (answer === 'outside') {
            const queryHere = (own: AttributesView) => this.#view(own, signal);
            const found = await this.#delegation.lookOutside(view, signal, queryHere);
            return epoch === this.#delegation.epoch ? found : await this.#view(view, signal);
          }
          this.#delegation.seen(view);
          if (answer === undefined) await interruptible(this.refresh(), signal);
          else if (answer !== 'across') return answer;
        } catch (error) {
          // The delegation was returned while more of its records were being fetched.
          if (epoch === this.#delegation.epoch || !isConflict(error)) throw error;
        }
      }
      await interruptible(this.sync(), signal);
    }
    return session.view(address, view, signal);
  }

  /**
   * fsync: resolves when all earlier changes would survive the loss of this host. The shard has
   * applied them, or will apply them from the intent logs. Throws as {@link sync} does.
   */
  makeDurable(): Promise<void> {
    this.#writes.end();
    return this.isWriteBack ? this.#sender.makeDurable() : this.sync();
  }

  /** See VolumeSender.sync. */
  sync(): Promise<void> {
    return this.#sender.sync();
  }

  /**
   * Resolves when other hosts' earlier changes to an inode are applied too. The query makes the
   * host with its write delegation flush.
   */
  async syncOthers(ino: InodeNumber): Promise<void> {
    if (!this.#delegation.isWhole) await this.#view({ view: 'attributes', ino });
  }

  /**
   * Flushes and ends the write delegation of the whole volume, because others want it or it is
   * idle. From then on everything goes to the shard. Subtree delegations are recalled separately.
   */
  async end({ mayWait } = WAITING): Promise<void> {
    if (!this.#delegation.isWhole && !this.#gate.isClosed) return;
    await this.#ending(mayWait, async () => {
      if (!this.#delegation.isWhole) return;
      await this.#sendAll();
      this.#delegation.end();
    });
  }

  /** Handles a recall of the volume's delegation. Resolves as {@link end} does. */
  async recalled(): Promise<void> {
    this.#delegation.wanted(ROOT_INODE);
    await this.end();
  }

  /** Returns one subtree delegation, or all of them without `directory`. Throws outages. */
  async returnDelegation(directory?: InodeNumber, { mayWait } = WAITING): Promise<void> {
    if (directory === undefined)
      return this.#afterSending(mayWait, () => this.#delegation.returnDelegation());
    this.#delegation.wanted(directory);
    await this.#returns.add(directory);
  }

  /** As {@link returnDelegation}, unless programs here use the directory. */
  async returnIfIdle(directory: InodeNumber): Promise<void> {
    if (!this.#delegation.isInUse(directory)) await this.#returns.add(directory);
  }

  #afterSending(mayWait: boolean, returnDelegation: () => Promise<void>): Promise<void> {
    return this.#ending(mayWait, async () => {
      await this.#sendAll();
      await returnDelegation();
    });
  }

  #makeWayFor(operation: Operation): Promise<void> {
    const isOfNames = 'parent' in operation;
    if (!this.isWriteBack || !isOfNames)
      return this.returnDelegation(undefined, endingFor(operation));
    return this.#afterSending(true, () => this.#delegation.makeWayFor(operation));
  }

  /**
   * Runs `end`, which may end the write delegation, after the changes that were deferred under it.
   */
  async #ending(mayWait: boolean, end: () => Promise<void>): Promise<void> {
    this.#endings += 1;
    try {
      const lastChanges = this.#options.beforeOthersRead?.();
      if (mayWait && lastChanges !== undefined) await lastChanges;
      await this.#gate.alone(end);
    } finally {
      this.#endings -= 1;
    }
  }

  /**
   * Downgrades the write delegation. Once this resolves, other hosts may read, and the local cache
   * stays valid. See WriteDelegation.share.
   */
  share(): Promise<boolean> {
    this.#delegation.lookedAt();
    this.#sharing ??= this.end()
      .then(() => this.#delegation.share())
      .finally(() => {
        this.#sharing = undefined;
      });
    return this.#sharing;
  }

  /**
   * Flushes and drops the local records, which may be old: the shard moves bytes without notice.
   */
  async refresh(): Promise<void> {
    if (this.#delegation.known === undefined) return;
    await this.#gate.alone(async () => {
      await this.sync();
      this.#delegation.forget();
    });
  }

  /** The shard refuses the unsent changes, but the session goes on. */
  refused(reason: unknown): void {
    const steps = this.#options.log.stepsOf(this.address.volume);
    this.#options.session.changesLost(this.address.volume);
    this.#options.onLost(reason);
    this.lost();
    if (this.#options.isForBulkOnly !== true) tellAfterRefusal(steps, this.#gate, this.#options);
  }

  /** Discards the unsent changes, because the session has ended or the volume was rolled back. */
  lost(): void {
    this.#delegation.lose();
    this.#writes.end();
    this.#sender.lost();
  }

  /** See LostFiles.tell. */
  tellLoss(ino: InodeNumber): void {
    this.#sender.lostFiles.tell(ino);
  }

  /** Stops without sending. The next process to open the log sends the rest. */
  abandon(): void {
    this.#sender.abandon();
    this.#delegation.lose();
    this.#writes.end();
  }

  get #isTrusted(): boolean {
    const { session, address } = this.#options;
    return (
      session.trustedUntilMs(address.shard) > performance.now() && !this.#delegation.mayBeRevoked
    );
  }

  /**
   * Throttles a change while too much is unsent, or has been for too long. Ends the write
   * delegation if it may have been revoked, if the shard's disk is nearly full, or if it would keep
   * a lock from another host.
   */
  async #room(operation: Operation, context: RequestContext): Promise<void> {
    const { session, log, address } = this.#options;
    const wait = (work: Promise<unknown>) => this.#before(operation, context, work);
    const isAwaited = this.#delegation.awaitedLocks.areTouchedBy(operation);
    if (isAwaited || !session.hasAmpleSpace(address.shard) || this.#delegation.mayBeRevoked) {
      await wait(this.sync()); // this gives up in an outage
      const how = endingFor(operation);
      if (!this.#delegation.isWhole) return wait(this.returnDelegation(undefined, how));
      return wait(isAwaited ? this.share() : this.end(how));
    }
    const { known } = this.#delegation;
    if (known?.isFull === true) await wait(this.refresh());
    else if (known?.isSpent === true)
      await wait(this.#ending(false, () => this.sync().then(() => this.#delegation.renew())));
    else if (known?.isCostly === true) await wait(this.sync().then(() => known.caughtUp()));
    else if (log.isFull(address.volume) || this.#sender.isStuck) await wait(this.sync());
    else this.#sender.sendWhenMuch();
    // Do not wait until all is sent, or the shard would be idle while the next changes are made.
    while (this.isDelegated && this.#sender.isLate) await wait(this.#sender.sendOne());
  }

  /** Records a change that went to the shard, and requests a write delegation if one is due. */
  #wish(operation: Operation, answer: OperationAnswer): void {
    const place = placeOf(operation);
    // While other subtrees are delegated, each lock in the shard costs a batch too.
    const withLocks = this.isDelegated && place !== undefined && !this.#delegation.wasShared(place);
    this.#lastChanges.add(operation, answer, { withLocks });
    this.#delegation.othersAt(answer.othersAt ?? []);
    if (place !== undefined && !this.#delegation.hasMadeWayFor(operation)) this.#askIfDue();
  }

  #askIfDue(): void {
    const { session, address, hasRepeats } = this.#options;
    if (this.#gate.isClosed || !this.#delegation.isDue || hasRepeats?.() === true) return;
    // A downgrade in flight could reach the leader after a new request, and cancel the new grant.
    if (this.#sharing !== undefined || !session.hasAmpleSpace(address.shard)) return;
    const surplus = this.#delegation.surplus(this.#lastChanges);
    const acquire = () => this.sync().then(() => this.#delegation.acquireFor(this.#lastChanges));
    if (surplus.length === 0) this.#gate.inQuiet(acquire, QUIET_MS_MAX).catch(leaveRefusal);
    else if (this.#endings === 0)
      this.#returns.add(...surplus).then(() => this.#askIfDue(), leaveRefusal);
  }

  #sendAll(): Promise<void> {
    return sendAll({
      isLeft: () => this.#sender.hasUnsent,
      send: () => this.sync(),
      onLongOutage: (error) => this.#gate.turnAway(error),
    });
  }
}
