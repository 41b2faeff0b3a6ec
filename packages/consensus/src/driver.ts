/** Runs all Raft groups of a peer: one pass a turn over those that have something to do. */
import { HoldfastError, LIMITS, type PeerNumber, type ShardId } from '@holdfast/protocol';
import {
  EMPTY_MEMBERSHIP,
  type Forgotten,
  type GroupStatus,
  type InstallSnapshot,
  type Membership,
  membershipOf,
} from '@holdfast/raft';
import type { GroupLog } from './group-log.ts';
import type { CompactionLimits, CompactionTail } from './log-compaction.ts';
import { MembershipChange } from './membership-change.ts';
import type { GroupMessage } from './raft-codec.ts';
import type { RaftTransport } from './raft-transport.ts';
import { ShardReplica } from './replica.ts';
import type {
  LeaderChange,
  ShardCallOptions,
  ShardHost,
  ShardMembers,
  StateMachine,
} from './shard-host.ts';
import { StateSender } from './state-transfer/sender.ts';
import { StateSpool } from './state-transfer/spool.ts';
import { Ticker } from './ticker.ts';
import type { Wal } from './wal.ts';
import { corrupt } from './wal-recovery.ts';

/** What is counted; see metrics.ts. */
export interface ConsensusObserver {
  proposed(shard: ShardId, seconds: number): void;
  applied(shard: ShardId, entries: number, seconds: number): void;
  readBarrier(shard: ShardId, seconds: number): void;
  refused(shard: ShardId): void;
}

/** Options of {@link ConsensusDriver}. */
export interface DriverOptions {
  readonly self: PeerNumber;
  readonly wal: Wal;
  readonly transport: RaftTransport;
  /** Where incoming states are kept until they are installed. */
  readonly spoolDirectory: string;
  /** What must stop the process: nothing is sent or written any more. Called once. */
  readonly onFatal: (error: unknown) => void;
  /** Uniform in [0, 1): spreads elections. */
  readonly random?: () => number;
  /** A shard is being handed over, because the disk here is an election timeout behind those of a majority. */
  readonly onSlowDisk?: (shard: ShardId, to: PeerNumber) => void;
  /** Whether this peer should rather not lead: see GroupOptions.isReluctant. Never. */
  readonly isReluctant?: () => boolean;
  /** Asked when a shard is opened: see GroupOptions.forgotten. Nothing. */
  readonly forgotten?: (shard: ShardId) => Forgotten | undefined;
  /** The whole state of a shard begins to come in. */
  readonly onState?: (shard: ShardId, from: PeerNumber) => void;
  /** A message was dropped because it cannot be true. Told once a minute for a shard and sender; the observer counts all. */
  readonly onRefused?: (shard: ShardId, from: PeerNumber, reason: string) => void;
  /** A replica has stopped applying before the entry with this index: see ShardHost.halted. */
  readonly onHalted?: (shard: ShardId, index: number) => void;
  /** See TickerOptions.onTimer. */
  readonly onTimer?: (sleptMs: number) => void;
  /** Whether groups may send fewer messages while they have nothing to do: see GroupOptions.mayIdle. Always. */
  readonly mayIdle?: () => boolean;
  /** Milliseconds of one tick. 100. */
  readonly tickMs?: number;
  /** Ticks between heartbeats of a group that is not idle. 2. */
  readonly heartbeatTicks?: number;
  /** Ticks without a leader before an election, up to twice that. 10. */
  readonly electionTicks?: number;
  /** Answer reads from the leader's lease, without asking anyone: see GroupOptions. False. */
  readonly leaseReads?: boolean;
  readonly compaction?: Partial<CompactionLimits>;
  /** Proposals in flight of one shard. 4096. */
  readonly proposalsMax?: number;
  /** Milliseconds that a proposal or a read waits. LIMITS.operationWaitMs. */
  readonly waitMs?: number;
  readonly observer?: ConsensusObserver;
  /**
   * Asked when the disk of the log is full: whether the shard may soon be led by a peer with space, so
   * that a proposal should come again (OVERLOADED) and not fail (ENOSPC). Never.
   */
  readonly isLeaving?: (shard: ShardId) => boolean;
  /** Whether a shard has no quorum without a full disk: proposals that take space fail with ENOSPC then. Never. */
  readonly needsFullFollower?: (shard: ShardId) => boolean;
}

const DEFAULT_COMPACTION: CompactionLimits = {
  everyEntries: 8192,
  everyBytes: 32 * 1024 * 1024,
  tailEntries: 4096,
  tailBytes: 16 * 1024 * 1024,
  silentMs: 20_000,
};
/** Milliseconds between two calls of `onRefused` for one shard and sender. */
const REFUSED_EVERY_MS = 60_000;
const NO_OBSERVER: ConsensusObserver = {
  proposed() {},
  applied() {},
  readBarrier() {},
  refused() {},
};

type Settings = Required<Omit<DriverOptions, 'compaction'>> & {
  readonly compaction: CompactionLimits;
};

/** Runs all groups of a process over one log and one transport. */
export class ConsensusDriver implements ShardHost {
  readonly #options: Settings;
  readonly #replicas = new Map<ShardId, ShardReplica>();
  readonly #awake = new Set<ShardReplica>();
  readonly #listeners = new Set<(change: LeaderChange) => void>();
  readonly #changeListeners = new Set<(shard: ShardId) => void>();
  /** When each peer's last message arrived. */
  readonly #heardAt = new Map<PeerNumber, number>();
  readonly #spool: StateSpool;
  readonly #sender: StateSender;
  /** Groups for which a state is coming in. */
  readonly #incoming = new Set<ShardId>();
  /** When `onRefused` was last called, by shard and sender. */
  readonly #refusedAt = new Map<string, number>();
  readonly #ticker: Ticker;
  #isScheduled = false;
  #isStopped = false;

  constructor(options: DriverOptions) {
    this.#options = {
      random: Math.random,
      onSlowDisk: () => {},
      forgotten: () => undefined,
      onState: () => {},
      onRefused: () => {},
      onHalted: () => {},
      onTimer: () => {},
      mayIdle: () => true,
      tickMs: 100,
      heartbeatTicks: 2,
      electionTicks: 10,
      leaseReads: false,
      proposalsMax: 4096,
      waitMs: LIMITS.operationWaitMs,
      observer: NO_OBSERVER,
      isReluctant: () => false,
      isLeaving: () => false,
      needsFullFollower: () => false,
      ...options,
      compaction: { ...DEFAULT_COMPACTION, ...options.compaction },
    };
    const { tickMs, leaseReads, onTimer, transport, spoolDirectory } = this.#options;
    this.#spool = new StateSpool(spoolDirectory);
    this.#sender = new StateSender(transport, (replica) => this.#wake(replica));
    this.#ticker = new Ticker({
      tickMs,
      // A lease must see all the time that has passed; an election timeout rather not.
      makesUpAll: leaseReads,
      tick: () => this.#tick(),
      onTimer: (sleptMs) => {
        onTimer(sleptMs);
        this.#turn();
      },
    });
    transport.start({
      messages: (from, messages) => this.#receive(from, messages),
      unreachable: (peer) => this.#unreachable(peer),
      takeState: (begin, stream) => this.#takeState(begin, stream),
    });
  }

  #tick(): void {
    for (const replica of this.#replicas.values()) {
      replica.tick();
      this.#awake.add(replica);
    }
  }

  #ticksUntilDue(): number {
    let ticks = this.#options.electionTicks;
    for (const { group } of this.#replicas.values()) ticks = Math.min(ticks, group.ticksUntilDue());
    return ticks;
  }

  #wake(replica: ShardReplica): void {
    this.#awake.add(replica);
    if (this.#isScheduled || this.#isStopped) return;
    this.#isScheduled = true;
    setImmediate(() => {
      this.#isScheduled = false;
      this.#turn();
    });
  }

  /** One pass over all groups that have something to do: their writes share a flush, their messages a frame. */
  #turn(): void {
    if (this.#isStopped) return;
    this.#guard(() => {
      this.#ticker.catchUp();
      const awake = [...this.#awake];
      this.#awake.clear();
      for (const replica of awake) replica.turn();
      this.#ticker.wakeWithin(this.#ticksUntilDue());
    });
  }

  /** An error inside consensus is a bug or a broken disk: the process must not go on. */
  #guard(action: () => void): void {
    try {
      action();
    } catch (error) {
      this.#fatal(error);
    }
  }

  #fatal(error: unknown): void {
    if (this.#isStopped) return;
    this.#isStopped = true;
    this.#ticker.stop();
    for (const replica of this.#replicas.values()) void replica.close();
    this.#options.onFatal(error);
  }

  #receive(from: PeerNumber, messages: readonly GroupMessage[]): void {
    if (this.#isStopped) return;
    this.#heardAt.set(from, performance.now());
    this.#guard(() => {
      this.#ticker.catchUp();
      for (const { group, message } of messages) {
        const replica = this.#replicas.get(group as ShardId);
        // States come in a stream of their own, never in a frame.
        if (replica === undefined || message.kind === 'installSnapshot') continue;
        replica.step(message);
        this.#awake.add(replica);
      }
    });
    this.#turn();
  }

  #refused(shard: ShardId, from: PeerNumber, reason: string): void {
    const { observer, onRefused } = this.#options;
    observer.refused(shard);
    const key = `${shard} ${from}`;
    if (performance.now() - (this.#refusedAt.get(key) ?? -Infinity) < REFUSED_EVERY_MS) return;
    this.#refusedAt.set(key, performance.now());
    onRefused(shard, from, reason);
  }

  #unreachable(peer: PeerNumber): void {
    for (const replica of this.#replicas.values()) replica.group.reportUnreachable(peer);
  }

  async #takeState(begin: GroupMessage, stream: AsyncIterable<Uint8Array>): Promise<void> {
    const shard = begin.group as ShardId;
    const replica = this.#replicas.get(shard);
    const message = begin.message as InstallSnapshot;
    if (replica === undefined || replica.isHalted || this.#incoming.has(shard) || this.#isStopped) {
      throw new HoldfastError('CONFLICT', 'the state cannot be taken now');
    }
    // Before it is spooled: after a crash, a spooled state can take the place of the log.
    if (!replica.admits(message)) throw new HoldfastError('BAD_REQUEST', 'the state is wrong');
    this.#incoming.add(shard);
    replica.leaderCommit = message.snapshot.index;
    this.#options.onState(shard, message.from as PeerNumber);
    let installed: Promise<void>;
    try {
      const spooled = await this.#spool.store(shard, message.snapshot, stream);
      installed = replica.offer(message, spooled);
    } catch (error) {
      this.#incoming.delete(shard);
      throw error;
    }
    // The sender need not wait for it. When it fails the spool stays: then it tells, at the next start,
    // that the state is ahead of the log.
    installed
      .then(() => this.#changed(shard))
      .then(() => this.#spool.remove(shard))
      .catch(() => {})
      .finally(() => this.#incoming.delete(shard));
  }

  async openShard(
    shard: ShardId,
    machine: StateMachine,
    members: readonly PeerNumber[] | 'join',
  ): Promise<void> {
    if (this.#replicas.has(shard)) {
      throw new HoldfastError('INTERNAL', `shard ${shard} is open already`);
    }
    const membership = members === 'join' ? EMPTY_MEMBERSHIP : membershipOf(members);
    const log = await this.#openLog(shard, machine, membership);
    const replica = this.#replica(shard, machine, log);
    if (replica.isStateless && !hasOthers(replica)) {
      await replica.close();
      throw corrupt(`the state of shard ${shard} is lost, and no other peer has it`, {
        applied: machine.applied,
        first: log.firstIndex(),
      });
    }
    this.#replicas.set(shard, replica);
    replica.verify().catch((error: unknown) => this.#fatal(error));
  }

  loseState(shard: ShardId): void {
    this.#replicas.get(shard)?.loseState();
  }

  stateless(): readonly ShardId[] {
    return [...this.#replicas.values()].filter((r) => r.isStateless).map(({ shard }) => shard);
  }

  halted(): readonly ShardId[] {
    return [...this.#replicas.values()].filter((r) => r.isHalted).map(({ shard }) => shard);
  }

  async #openLog(shard: ShardId, machine: StateMachine, membership: Membership): Promise<GroupLog> {
    const { wal } = this.#options;
    const log = wal.groups.get(shard) ?? (await wal.create(shard, membership));
    const meta = await this.#spool.find(shard);
    if (
      meta !== undefined &&
      meta.index === machine.applied &&
      log.term(meta.index) !== meta.term
    ) {
      // The crash came after the state was replaced and before the log was.
      await wal.append({ group: shard, restart: meta, mustSync: true });
    }
    await this.#spool.remove(shard);
    const [first, last] = [log.firstIndex(), log.lastIndex()];
    if (machine.applied > last) {
      throw corrupt(`log and state of shard ${shard} do not fit together`, {
        applied: machine.applied,
        first,
        last,
      });
    }
    return log;
  }

  #replica(shard: ShardId, machine: StateMachine, log: GroupLog): ShardReplica {
    const { self, wal, electionTicks, leaseReads, random, compaction } = this.#options;
    const { proposalsMax, waitMs, transport, observer, isLeaving } = this.#options;
    const replica: ShardReplica = new ShardReplica({
      shard,
      self,
      log,
      machine,
      wal,
      forgotten: this.#options.forgotten(shard),
      electionTicks,
      heartbeatTicks: this.#options.heartbeatTicks,
      firstTick: this.#ticker.count,
      mayIdle: this.#options.mayIdle,
      leaseReads,
      random,
      compaction,
      proposalsMax,
      waitMs,
      now: () => performance.now(),
      send: (message) => transport.send({ group: shard, message }),
      sendState: (message) => this.#sender.send(replica, message),
      onLeader: (change) => {
        for (const listener of this.#listeners) listener(change);
        this.#changed(shard);
      },
      isLeaving,
      isReluctant: this.#options.isReluctant,
      needsFullFollower: this.#options.needsFullFollower,
      onSlowDisk: this.#options.onSlowDisk,
      onHalted: this.#options.onHalted,
      onRefused: (from, reason) => this.#refused(shard, from, reason),
      wake: () => this.#wake(replica),
      onFatal: (error) => this.#fatal(error),
      onApplied: (entries, seconds) => {
        observer.applied(shard, entries, seconds);
        this.#changed(shard);
      },
    });
    return replica;
  }

  async closeShard(shard: ShardId): Promise<void> {
    const replica = this.#replicas.get(shard);
    this.#replicas.delete(shard);
    if (replica !== undefined) this.#awake.delete(replica);
    await replica?.close();
  }

  #find(shard: ShardId): ShardReplica {
    const replica = this.#replicas.get(shard);
    if (this.#isStopped) throw new HoldfastError('SHUTTING_DOWN');
    if (replica !== undefined) return replica;
    throw new HoldfastError('NOT_LEADER', `shard ${shard} has no replica here`, {
      detail: { leader: 0 },
    });
  }

  async propose(shard: ShardId, data: Uint8Array, o: ShardCallOptions = {}): Promise<unknown> {
    const began = performance.now();
    const result = await this.#find(shard).propose(data, o);
    this.#options.observer.proposed(shard, (performance.now() - began) / 1000);
    return result;
  }

  async readBarrier(shard: ShardId, o: ShardCallOptions = {}): Promise<void> {
    const began = performance.now();
    await this.#find(shard).readBarrier(o);
    if (o.canWait !== true)
      this.#options.observer.readBarrier(shard, (performance.now() - began) / 1000);
  }

  leaderOf(shard: ShardId): PeerNumber | 0 {
    return this.#replicas.get(shard)?.leader ?? 0;
  }

  isLeader(shard: ShardId): boolean {
    return this.#replicas.get(shard)?.isLeader ?? false;
  }

  status(shard: ShardId): GroupStatus | undefined {
    return this.#replicas.get(shard)?.group.status();
  }

  behind(shard: ShardId): readonly PeerNumber[] {
    if (this.#incoming.has(shard)) return [this.#options.self];
    return this.#replicas.get(shard)?.behind ?? [];
  }

  mayLead(shard: ShardId): boolean {
    const isSound = this.#replicas.get(shard)?.isSound === true;
    return isSound && !this.behind(shard).includes(this.#options.self);
  }

  /** Proposals in flight of each shard. */
  *proposals(): Generator<readonly [ShardId, number]> {
    for (const [shard, replica] of this.#replicas) yield [shard, replica.proposalCount];
  }

  shards(): readonly ShardId[] {
    return [...this.#replicas.keys()];
  }

  async changeMembers(
    shard: ShardId,
    members: ShardMembers,
    o: ShardCallOptions = {},
  ): Promise<void> {
    const replica = this.#find(shard);
    const { waitMs } = this.#options;
    const deadline = performance.now() + waitMs;
    const isOver = () => o.signal?.aborted === true || performance.now() > deadline;
    await new MembershipChange(replica, () => this.#wake(replica), isOver).run(members);
  }

  async transfer(shard: ShardId, to: PeerNumber): Promise<void> {
    const replica = this.#find(shard);
    // The transfer is given up after some ticks, which count from now.
    this.#turn();
    const { tickMs, electionTicks } = this.#options;
    const deadline = performance.now() + 2 * tickMs * electionTicks;
    const isOver = () => performance.now() > deadline;
    await new MembershipChange(replica, () => this.#wake(replica), isOver).transfer(to);
  }

  onLeader(listener: (change: LeaderChange) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  onChange(listener: (shard: ShardId) => void): () => void {
    this.#changeListeners.add(listener);
    return () => this.#changeListeners.delete(listener);
  }

  #changed(shard: ShardId): void {
    for (const listener of this.#changeListeners) listener(shard);
  }

  /** When a message of any shard last came from the peer, by performance.now. */
  heardAt(peer: PeerNumber): number | undefined {
    return this.#heardAt.get(peer);
  }

  /** A group's old entries hold up the log: see WalOptions.onPinned. */
  compactNow(shard: ShardId, tail: CompactionTail): void {
    this.#replicas.get(shard)?.compact(tail);
  }

  /** Stops all groups. The log is the caller's to close, the transport too. */
  async close(): Promise<void> {
    this.#isStopped = true;
    this.#ticker.stop();
    this.#sender.close();
    await Promise.all([...this.#replicas.values()].map((replica) => replica.close()));
    this.#replicas.clear();
  }
}

/** Whether the group has a voter besides this replica, or will be told of its members. */
function hasOthers({ group }: ShardReplica): boolean {
  const { id, membership } = group.status();
  const { voters, votersOutgoing } = membership;
  return voters.length === 0 || [...voters, ...votersOutgoing].some((voter) => voter !== id);
}
