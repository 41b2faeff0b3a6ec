/** One Raft group on this peer: does what `packages/raft` decides, in the order that keeps its promises. */
import { HoldfastError, type PeerNumber, type ShardId } from '@holdfast/protocol';
import {
  type Entry,
  type InstallSnapshot,
  type LogIndex,
  type Message,
  RaftGroup,
  type Ready,
  refuseMessage,
  type SnapshotMeta,
} from '@holdfast/raft';
import { APPLY_BYTES_MAX, ApplyPace } from './apply-pace.ts';
import { DiskLag } from './disk-lag.ts';
import { FollowerLag } from './follower-lag.ts';
import { type CompactionTail, LogCompaction } from './log-compaction.ts';
import type { ReplicaOptions } from './replica-options.ts';
import type { AppliedEntry, ShardCallOptions, StateMachine } from './shard-host.ts';
import type { SpooledState } from './state-transfer/spool.ts';
import { ProposalWaiters, ReadWaiters, type Waiter, waiter } from './waiters.ts';

/** Milliseconds after a lost leadership until proposals in flight are told as unknown. */
const LOST_WAIT_MS = 3000;
/** Committed entries that a replica may have left to apply, and still count as caught up. */
const LAG_ENTRIES_MAX = 1_000;
const LAG_BYTES_MAX = 8 * 2 ** 20;

/** One group on this peer: does what its Readies ask for, in the order that keeps Raft's promises. */
export class ShardReplica {
  readonly #options: ReplicaOptions;
  readonly group: RaftGroup;
  readonly #proposals = new ProposalWaiters();
  readonly #reads = new ReadWaiters();
  readonly #compaction: LogCompaction;
  readonly #diskLag: DiskLag;
  readonly #followerLag: FollowerLag;
  readonly #pace = new ApplyPace(() => this.#backlogBytes);
  /** Whether all reads of this turn can wait for the next heartbeat. */
  #readsCanWait = false;
  #isVerified = false;
  #ticks = 0;
  /** What a leader said last. The group's own commit index goes no further than its log. */
  leaderCommit: LogIndex = 0;
  /** Highest index that the state machine shows. */
  #applied: LogIndex;
  /** Readies handed to the log and not advanced. */
  #underWay = 0;
  #tail: Promise<void> = Promise.resolve();
  #settling: Promise<void> | undefined;
  #isInstalling = false;
  #spooled: SpooledState | undefined;
  #isClosed = false;
  #isStateless = false;
  #isHalted = false;
  #leader: PeerNumber | 0 = 0;
  #isLeader = false;

  constructor(options: ReplicaOptions) {
    this.#options = options;
    const { log, machine, self, electionTicks, random, leaseReads, wal } = options;
    this.#applied = Math.max(machine.applied, log.firstIndex() - 1);
    this.#diskLag = new DiskLag(electionTicks);
    this.#followerLag = new FollowerLag(options.now, options.compaction.silentMs);
    this.group = new RaftGroup({
      id: self,
      storage: log,
      membership: log.snapshot().membership,
      hardState: log.hardState.term > 0 ? log.hardState : undefined,
      applied: this.#applied,
      mayHaveLostTail: wal.tornBytes > 0,
      forgotten: options.forgotten,
      electionTicks,
      heartbeatTicks: options.heartbeatTicks,
      firstTick: options.firstTick,
      mayIdle: options.mayIdle,
      random,
      isReluctant: options.isReluctant,
      leaseReads,
      limits: {
        entryBytesMax: Math.min(8 * 1024 * 1024, wal.entryBytesMax),
        applyingBytesMax: APPLY_BYTES_MAX,
      },
    });
    this.#compaction = new LogCompaction({
      log,
      machine,
      limits: options.compaction,
      // What the group has not been told as applied may still be read from the log.
      appliedInGroup: () => (this.#isInstalling ? 0 : this.group.status().applied),
      neededAbove: () =>
        wal.mayGrow ? this.#followerLag.neededAbove(this.group.status()) : Infinity,
      cut: (index, term) => {
        const membership = this.group.membershipAt(index);
        if (!this.#isClosed) wal.compact(options.shard, { index, term, membership });
      },
      onError: (error) => this.#fail(error),
    });
    if (machine.applied < this.#applied) this.#forgetState();
  }

  get shard(): ShardId {
    return this.#options.shard;
  }

  get leader(): PeerNumber | 0 {
    return this.#leader;
  }

  get isLeader(): boolean {
    return this.#isLeader;
  }

  get applied(): LogIndex {
    return this.#applied;
  }

  /** Proposals in flight. */
  get proposalCount(): number {
    return this.#proposals.count;
  }

  get machine(): StateMachine {
    return this.#options.machine;
  }

  /** True while the state is invalid: see ShardHost.loseState. */
  get isStateless(): boolean {
    return this.#isStateless;
  }

  /** See ShardHost.halted. */
  get isHalted(): boolean {
    return this.#isHalted;
  }

  /** See ShardHost.behind. */
  get behind(): readonly PeerNumber[] {
    const status = this.group.status();
    const unapplied = Math.max(this.leaderCommit, status.commit) - status.applied;
    const followers = this.#followerLag.behind(status) as readonly PeerNumber[];
    const isBehind =
      status.isCatchingUp || unapplied > LAG_ENTRIES_MAX || this.#backlogBytes > LAG_BYTES_MAX;
    return isBehind ? [this.#options.self, ...followers] : followers;
  }

  get #backlogBytes(): number {
    const { log } = this.#options;
    return log.bytesAbove(this.#applied) - log.bytesAbove(log.hardState.commit);
  }

  /** Whether there is a state that follows the log, and {@link verify} has found it sound. */
  get isSound(): boolean {
    return this.#isVerified && !this.#isStateless && !this.#isHalted;
  }

  /** See ShardHost.loseState. */
  loseState(): void {
    this.#forgetState();
    this.#options.wake();
  }

  #forgetState(): void {
    this.#isStateless = true;
    this.#compaction.forget();
    this.#options.machine.forget?.();
    this.group.loseState();
  }

  /** Lets this replica lead as soon as its state is known to be sound. */
  async verify(): Promise<void> {
    const { machine, wake } = this.#options;
    if (machine.verify !== undefined && !this.#isStateless) {
      this.group.trustState(false);
      await machine.verify();
      if (this.#isClosed) return;
      this.group.trustState(!this.#isHalted);
    }
    this.#isVerified = true;
    // A group of one need not wait for a leader that cannot come.
    this.group.campaign();
    wake();
  }

  /** See ShardHost.propose. */
  propose(data: Uint8Array, { signal, takesSpace }: ShardCallOptions): Promise<unknown> {
    const { wal, proposalsMax, now, waitMs, wake, shard, needsFullFollower } = this.#options;
    if (this.#isClosed) return Promise.reject(shuttingDown());
    const isRefused = takesSpace === true ? wal.isScarce : wal.isFull;
    if (isRefused && this.#isLeader) return Promise.reject(this.#noSpace());
    if (takesSpace === true && this.#isLeader && needsFullFollower(shard)) {
      const message = `too many peers of shard ${shard} have a full disk; free some space there, or delete files`;
      return Promise.reject(new HoldfastError('ENOSPC', message));
    }
    if (this.#proposals.count >= proposalsMax) {
      return Promise.reject(new HoldfastError('OVERLOADED'));
    }
    const refusal = this.#options.machine.refusalOf?.(data);
    if (refusal !== undefined)
      return this.#isLeader ? Promise.resolve(refusal) : Promise.reject(this.notLeader());
    const proposed = this.group.propose(data);
    if ('code' in proposed) return Promise.reject(this.#refusal(proposed.code));
    const caller: Waiter<unknown> = waiter(signal);
    this.#proposals.add(proposed, caller, now() + waitMs);
    wake();
    return caller.promise;
  }

  #noSpace(): HoldfastError {
    const { shard, isLeaving } = this.#options;
    return isLeaving(shard)
      ? new HoldfastError('OVERLOADED', `shard ${shard} is leaving a peer whose disk is full`)
      : new HoldfastError(
          'ENOSPC',
          'the disk of the write-ahead log is full; free some space on it',
        );
  }

  #refusal(code: 'not-leader' | 'overloaded' | 'too-large'): HoldfastError {
    if (code === 'overloaded') return new HoldfastError('OVERLOADED');
    if (code === 'not-leader') return this.notLeader();
    return new HoldfastError('BAD_REQUEST', 'the entry is larger than the log takes');
  }

  /** NOT_LEADER with who leads. */
  notLeader(): HoldfastError {
    return new HoldfastError('NOT_LEADER', undefined, { detail: { leader: this.#leader } });
  }

  /** See ShardHost.readBarrier. */
  readBarrier({ signal, canWait = false }: ShardCallOptions): Promise<void> {
    if (this.#isClosed) return Promise.reject(shuttingDown());
    const caller: Waiter<void> = waiter(signal);
    this.#readsCanWait = canWait && (this.#readsCanWait || !this.#reads.isGathering);
    this.#reads.add(caller);
    this.#options.wake();
    return caller.promise;
  }

  tick(): void {
    this.group.tick();
    const now = this.#options.now();
    this.#proposals.expire(now, this.#isLeader);
    this.#reads.expire(now);
    if (this.#isLeader && this.#underWay > 0) this.#leaveSlowDisk();
    if (++this.#ticks % this.#options.electionTicks !== 0) return;
    this.#followerLag.look(this.group.status());
    if (!this.#isStateless) this.#compaction.cutWhatIsDue();
  }

  #leaveSlowDisk(): void {
    const to = this.#diskLag.tick(this.group.status());
    if (to !== undefined && this.group.transferLeadership(to) === 'accepted')
      this.#options.onSlowDisk(this.shard, to as PeerNumber);
  }

  /** A peer's message; what a correct peer would not send is dropped, and reported. */
  step(message: Message): void {
    if (this.#isClosed) return;
    try {
      if (message.kind === 'append' && !this.#options.wal.takes(message.entries))
        refuseMessage(message, 'an entry is larger than the log takes');
      this.group.step(message);
      if (message.kind === 'append') this.leaderCommit = message.commit;
      if (message.kind === 'heartbeat' && message.from === this.#leader)
        this.#followerLag.heard(message);
    } catch (error) {
      this.#refused(message, error);
    }
  }

  /** Whether a state that begins with this message can be true. If not, that is reported. */
  admits(message: InstallSnapshot): boolean {
    try {
      this.group.check(message);
      return true;
    } catch (error) {
      this.#refused(message, error);
      return false;
    }
  }

  #refused({ from }: Message, error: unknown): void {
    if (!(error instanceof HoldfastError) || error.code !== 'BAD_REQUEST') throw error;
    this.#options.onRefused(from as PeerNumber, error.message);
  }

  /**
   * A whole state from the leader is on disk: tells the group, which may have no use for it any more. Resolves when
   * it has been installed or is not needed.
   */
  offer(message: InstallSnapshot, spooled: SpooledState): Promise<void> {
    if (this.#isClosed || this.#isInstalling || this.#isHalted) {
      return Promise.reject(new HoldfastError('CONFLICT', 'the state cannot be taken now'));
    }
    if (this.group.wantsState(spooled.meta)) return this.#adoptState(spooled);
    this.#spooled = spooled;
    this.step(message);
    this.turn();
    this.#spooled = undefined;
    return this.#tail;
  }

  /** Puts another member's state in the place of an invalid one. The log goes on meanwhile. */
  async #adoptState({ meta, read }: SpooledState): Promise<void> {
    await this.#settling;
    await this.#options.machine.install(meta, read());
    if (this.#isClosed) return;
    this.#applied = meta.index;
    this.#isStateless = false;
    this.#proposals.skipped(meta.index);
    this.#compaction.forget();
    this.group.adoptState(meta.index);
    // Elected meanwhile: its role stays, so no Ready tells that it serves now.
    if (this.group.status().role === 'leader') this.#tellLeader();
    this.#options.wake();
  }

  /** Does all that is to be done now. */
  turn(): void {
    if (this.#isClosed) return;
    if (this.#reads.isGathering) this.#beginRead();
    while (!this.#isInstalling && this.group.hasReady()) this.#handle(this.group.ready());
  }

  #beginRead(): void {
    const context = this.#reads.begin(this.#options.now() + this.#options.waitMs);
    const answer = this.group.readIndex(context, { canWait: this.#readsCanWait });
    if (answer !== 'accepted') this.#reads.drop(context, this.#refusal(answer.code));
  }

  #handle(ready: Ready): void {
    if (ready.softState) this.#tellLeader();
    this.#send(ready.messages);
    for (const { context, index } of ready.readStates) this.#reads.confirmed(context, index);
    for (const context of ready.readsDropped) this.#reads.drop(context, this.notLeader());
    if (ready.snapshot) this.#install(ready, ready.snapshot);
    else this.#persist(ready);
    this.#apply(ready.committed);
    this.#reads.applied(this.#applied);
  }

  #send(messages: readonly Message[]): void {
    for (const message of messages) {
      if (message.kind === 'installSnapshot') {
        this.#followerLag.sendsState(message.to);
        this.#options.sendState(message);
      } else if (message.kind === 'heartbeat') {
        this.#options.send(this.#followerLag.withKeepFrom(message));
      } else this.#options.send(message);
    }
  }

  #tellLeader(): void {
    const { role, leader, term } = this.group.status();
    const wasLeader = this.#isLeader;
    // Without a state it leads only to bring the log to others: it serves nobody.
    const isMute = role === 'leader' && this.#isStateless;
    this.#isLeader = role === 'leader' && !isMute;
    this.#leader = isMute ? 0 : (leader as PeerNumber | 0);
    if (wasLeader && !this.#isLeader) this.#proposals.hurry(this.#options.now() + LOST_WAIT_MS);
    const { shard, onLeader } = this.#options;
    onLeader({ shard, leader: this.#leader, isLeader: this.#isLeader, term });
  }

  /** Hands entries and hard state to the log; what waits for the disk goes out when it has it. */
  #persist(ready: Ready): void {
    const { wal, shard } = this.#options;
    const { entries, hardState, mustSync } = ready;
    const written = wal.append({
      group: shard,
      entries,
      mustSync,
      ...(hardState && { hardState }),
    });
    // A failed log tells by itself; here it only matters that the group is not advanced.
    written.catch(() => {});
    if (!mustSync && this.#underWay === 0) this.#advance(ready);
    else this.#after(mustSync ? written : this.#tail, ready);
  }

  #after(done: Promise<void>, ready: Ready): void {
    this.#underWay += 1;
    this.#tail = Promise.all([this.#tail, done]).then(() => {
      this.#underWay -= 1;
      if (this.#isClosed) return;
      this.#advance(ready);
      // At once, not in the next turn of the event loop: what follows are answers that clients wait for.
      this.turn();
    });
    this.#tail.catch((error: unknown) => this.#fail(error));
  }

  #advance(ready: Ready): void {
    this.group.advance(ready);
    this.#send(ready.messagesAfterPersist);
  }

  /** Replaces the state, then the log; the group is not asked for more until both are durable. */
  #install(ready: Ready, meta: SnapshotMeta): void {
    const spooled = this.#spooled;
    if (spooled?.meta.index !== meta.index || spooled.meta.term !== meta.term) {
      throw new HoldfastError('INTERNAL', 'raft wants a state installed that did not arrive');
    }
    this.#isInstalling = true;
    this.#after(this.#replaceState(spooled, ready), ready);
  }

  async #replaceState(spooled: SpooledState, ready: Ready): Promise<void> {
    const { machine, wal, shard } = this.#options;
    await this.#tail;
    await this.#settling;
    await machine.install(spooled.meta, spooled.read());
    await wal.append({
      group: shard,
      restart: spooled.meta,
      entries: ready.entries,
      mustSync: true,
      ...(ready.hardState && { hardState: ready.hardState }),
    });
    this.#applied = spooled.meta.index;
    this.#isStateless = false;
    this.#proposals.skipped(this.#applied);
    this.#isInstalling = false;
  }

  #apply(due: readonly Entry[]): void {
    if (due.length === 0 || this.#isHalted) return;
    const began = performance.now();
    const entries: AppliedEntry[] = due.filter(
      ({ kind, data }) => kind === 'normal' && data.byteLength > 0,
    );
    const results = this.#resultsOf(entries);
    if (results === undefined) return;
    const unknown = entries[results.length];
    const committed = unknown ? due.filter(({ index }) => index < unknown.index) : due;
    if (unknown) this.#halt(unknown.index);
    const last = committed.at(-1);
    if (last === undefined) return;
    this.#applied = last.index;
    let next = 0;
    for (const entry of committed) {
      const isApplied = entries[next]?.index === entry.index;
      this.#proposals.applied(entry.index, entry.term, isApplied ? results[next] : undefined);
      if (isApplied) next += 1;
    }
    const tookMs = performance.now() - began;
    this.#options.onApplied(committed.length, tookMs / 1000);
    this.#settle(last.index, this.#pace.after(tookMs));
    this.#compaction.applied(this.#applied, committed);
  }

  #halt(index: LogIndex): void {
    this.#isHalted = true;
    this.group.withdraw();
    this.#options.onHalted(this.shard, index);
  }

  /** Undefined when the state turned out to be damaged: the entries wait for another one. */
  #resultsOf(entries: readonly AppliedEntry[]): readonly unknown[] | undefined {
    if (entries.length === 0) return [];
    try {
      return this.#options.machine.apply(entries);
    } catch (error) {
      if (this.#isStateless) return undefined;
      throw error;
    }
  }

  /** The group hands out no more than a bounded amount until the machine has space again. */
  #settle(index: LogIndex, pause: Promise<void> | undefined): void {
    const { machine, log, wake } = this.#options;
    const settling = (pause?.then(() => machine.settled()) ?? machine.settled()).then(() => {
      if (this.#isClosed) return;
      this.group.applied(index);
      if (log.hardState.commit > this.#applied) this.turn();
      else wake();
    });
    this.#settling = settling;
    settling.catch((error: unknown) => this.#fail(error));
  }

  /** See LogCompaction.compact. */
  compact(tail: CompactionTail): void {
    if (!this.#isClosed && !this.#isStateless) this.#compaction.compact(tail);
  }

  /** What is told of the state when it is sent as it is now. Throws NOT_LEADER when it is invalid, or being replaced. */
  stateMeta(): SnapshotMeta {
    // The machine has the new state before `#applied` says so: a receiver would apply entries twice.
    if (this.#isStateless || this.#isInstalling) throw this.notLeader();
    const index = this.#applied;
    const term = this.#options.log.term(index);
    if (typeof term !== 'number') {
      throw new HoldfastError('INTERNAL', 'the term of an applied entry is gone');
    }
    return { index, term, membership: this.group.membershipAt(index) };
  }

  #fail(error: unknown): void {
    if (!this.#isClosed) this.#options.onFatal(error);
  }

  /** Ends all that wait; nothing is sent or written any more. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#proposals.fail(shuttingDown());
    this.#reads.fail(shuttingDown());
    await this.#tail.catch(() => {});
    await this.#settling?.catch(() => {});
  }
}

function shuttingDown(): HoldfastError {
  return new HoldfastError('SHUTTING_DOWN');
}
