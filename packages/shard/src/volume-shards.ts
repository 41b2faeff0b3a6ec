/** The volume shards of this peer: their state, their services, and the calls that reach them. */

import type { ShardHost, StateMachine } from '@holdfast/consensus';
import type { IntentLogs } from '@holdfast/intent-log';
import {
  checkCommand,
  checkView,
  hasEnded,
  intentLogsOf,
  isFreedHere,
  openSessions,
  ownerOfSession,
  type StateSource,
  view,
} from '@holdfast/metadata';
import {
  type ChunkId,
  type Command,
  type CommandResult,
  HoldfastError,
  INTERNAL_SESSION,
  type InodeNumber,
  type IntentLogId,
  isSessionId,
  LIMITS,
  type Operation,
  type OperationAnswer,
  type OperationName,
  type PeerNumber,
  ROOT_VOLUME,
  type SessionId,
  type ShardId,
  type View,
  type ViewAnswers,
  type VolumeNumber,
  WATCH_ITEMS_MAX,
} from '@holdfast/protocol';
import { pause } from '@holdfast/runtime';
import { LevelState, LevelStore, type LevelStoreOptions } from '@holdfast/state-store';
import type { PeerIdentity, WireRequest, WireServer } from '@holdfast/wire';
import { shapeOf } from '@holdfast/wire/shape';
import { z } from 'zod';
import type { ReplicaQuestion, ReplicaReply } from './gc/replica-answers.ts';
import type { DigestsAnswer } from './integrity/state-comparison.ts';
import type { Inspection } from './integrity/state-guard.ts';
import { serveIntents } from './intent-log/service.ts';
import type { OutageWatch } from './outage-watch.ts';
import type { BlockedVolume } from './sessions/blocked-volumes.ts';
import { isOfAnother, mayUseSession, openingBy, refuseSession } from './sessions/session-owners.ts';
import { VolumeShard } from './shard.ts';
import { type IncarnationSource, ShardRecovery } from './shard-recovery.ts';
import type { VolumeServiceOptions } from './volume-service.ts';
import { VolumeService } from './volume-service.ts';

/** Options of {@link VolumeShards}. */
export interface VolumeShardsOptions extends Omit<VolumeServiceOptions, 'raft'>, LevelStoreOptions {
  readonly raft: ShardHost;
  /** Absent: the cluster was never recovered. */
  readonly incarnation?: IncarnationSource;
  /** Told before each command of a client that names a volume. */
  readonly beforeCommand?: () => void;
  /** Absent: no host ever writes alone. */
  readonly outages?: Pick<OutageWatch, 'current' | 'lacks'>;
  /** Intent logs on this peer. */
  readonly intents?: IntentLogs;
  /** Whether a shard's quorum depends on another peer whose disk is getting full. */
  readonly needsShortFollower?: (shard: ShardId) => boolean;
  /** Deletes chunks on all their replicas, and returns those that are gone from every one. */
  readonly deleteChunks: (chunks: readonly ChunkId[]) => Promise<readonly ChunkId[]>;
}

const SHARD = z.int().min(1).max(65_534) as unknown as z.ZodType<ShardId>;
const SESSION = z.custom<SessionId>(isSessionId, 'a session has an id of 16 hexadecimal digits');
const VOLUME = z.int().min(0).max(LIMITS.volumesMax) as unknown as z.ZodType<VolumeNumber>;
const INODE = z.int().min(1) as unknown as z.ZodType<InodeNumber>;
// The content of commands and queries is validated later, by the same functions that check it when
// it is applied.
const EXECUTE = shapeOf(
  z.strictObject({ shard: SHARD, command: z.custom<Command>(), singleSince: z.int().optional() }),
);
const VIEW = shapeOf(
  z.strictObject({ shard: SHARD, session: SESSION, volume: VOLUME, view: z.custom<View>() }),
);
const KEEPALIVE = shapeOf(
  z.strictObject({
    shard: SHARD,
    session: SESSION,
    hasSuccessor: z.boolean(),
    isUpgrading: z.boolean().default(false),
  }),
);
const ANSWER = shapeOf(
  z.strictObject({
    shard: SHARD,
    session: SESSION,
    question: z.uuid(),
    isUsed: z.boolean().optional(),
    inos: z.array(INODE).max(WATCH_ITEMS_MAX).optional(),
  }),
);
const EVERYONE = ['client', 'node', 'admin'] as const;

/** Internal operations, which the cluster issues by another path. No session may send them. */
const INTERNAL_OPERATIONS: ReadonlySet<OperationName> = new Set<OperationName>([
  'init-volume',
  'clone-volume',
  'clone-remote',
  'hold-snapshot',
  'release-snapshot',
  'adopt-base-records',
  'lend-chunks',
  'note-loan',
  'return-chunks',
  'begin-flatten',
  'flatten',
  'raise-gc-watermark',
  'prepare-level',
  'recall-delegations',
  'raise-level',
  'rollback-volume',
  'destroy-volume',
  'trash-volume',
  'untrash-volume',
  'set-quota',
  'set-access',
  'attach-volume',
  'detach-volume',
  'enter-volume',
  'expire-session',
  'note-absence',
  'replay-intents',
  'reclaim',
  'chunks-collected',
  'move-inline',
  'repack',
  'snapshot-before-outage',
  'enter-incarnation',
]);

/** The result of a command in a session that is not the caller's: see refuseSession. */
const NOT_OWN: CommandResult = { ok: false, code: 'SESSION_EXPIRED' };

/** Milliseconds between checks of whether a replica has caught up. */
const CATCH_UP_POLL_MS = 20;

interface OpenShard {
  readonly machine: VolumeShard;
  readonly service: VolumeService;
  readonly recovery: ShardRecovery;
}

/** All volume shards of a peer over one store. */
export class VolumeShards {
  readonly #store: LevelStore;
  readonly #options: VolumeShardsOptions;
  readonly #open = new Map<ShardId, OpenShard>();
  readonly #stopListening: () => void;

  private constructor(store: LevelStore, options: VolumeShardsOptions) {
    this.#store = store;
    this.#options = options;
    this.#stopListening = options.raft.onLeader((change) => {
      const open = this.#open.get(change.shard);
      open?.service.leaderChanged(change);
      open?.recovery.leaderChanged(change);
    });
  }

  /** Opens the store at `path`. Throws CORRUPT. */
  static async open(path: string, options: VolumeShardsOptions): Promise<VolumeShards> {
    const opened: { shards?: VolumeShards } = {};
    const onDamage = (problem: string): void => {
      options.onDamage?.(problem);
      if (opened.shards) opened.shards.#loseAll();
    };
    opened.shards = new VolumeShards(
      await LevelStore.open(path, { ...options, onDamage }),
      options,
    );
    return opened.shards;
  }

  /** All states lie in one database: when it is damaged, none of them is trusted any more. */
  #loseAll(): void {
    const { raft, isOnlyCopy, onFatal } = this.#options;
    for (const shard of this.#open.keys()) raft.loseState(shard);
    if (isOnlyCopy?.() !== true) {
      void this.#store.beginAnew();
      return;
    }
    const message = 'the metadata of this peer is damaged; it starts again with the second copy';
    void this.#store.giveUp().finally(() => onFatal?.(new HoldfastError('CORRUPT', message)));
  }

  /** Digests of the states here, to compare with other peers. */
  digests(): DigestsAnswer {
    return Array.from(this.#open, ([shard, { machine }]) => [shard, machine.digests()]);
  }

  /** Reports that most replicas have a different state at this log index. */
  outvoted(shard: ShardId, index: number): void {
    this.#store.damaged(`shard ${shard}: most replicas have another state at entry ${index}`);
  }

  /** The steps of a complete scrub: first the tables, then each shard's state. */
  *inspections(): Generator<Inspection> {
    yield (rest) => this.#store.inspectTables(rest);
    for (const { machine } of this.#open.values()) yield (rest) => machine.state.inspect(rest);
  }

  /** The state machine of a shard, for ShardHost.openShard. Throws NEWER_FORMAT. */
  async openShard(shard: ShardId): Promise<StateMachine> {
    const machine = new VolumeShard(await LevelState.open(this.#store, shard));
    machine.checkLevel();
    const recovery = new ShardRecovery(machine, this.#options);
    const service = new VolumeService(machine, { ...this.#options, takeIntents: recovery.take });
    this.#open.set(shard, { machine, service, recovery });
    this.#dropIntents(machine);
    return machine;
  }

  #sessionOwner({ shard, session }: IntentLogId): string | undefined {
    const open = this.#open.get(shard);
    return open && ownerOfSession(open.machine.state, session);
  }

  /** Drops the intent logs of sessions that have ended, now and from now on. */
  #dropIntents(machine: VolumeShard): void {
    const { intents } = this.#options;
    const { shard, state } = machine;
    if (intents === undefined) return;
    const dropEnded = (): void => {
      for (const [of, session] of intents.sessions)
        if (of === shard && hasEnded(state, session)) intents.ended(shard, session);
    };
    dropEnded();
    machine.onInstalled(() => {
      try {
        dropEnded();
      } catch (error) {
        // This state is damaged too. The check runs again when the next one is installed.
        if (!(error instanceof HoldfastError)) throw error;
      }
    });
    machine.onApplied(({ session, operation }) => {
      if (operation.op === 'close-session') intents.ended(shard, session);
      if (operation.op === 'expire-session') intents.ended(shard, operation.expired);
    });
  }

  /** Closes a shard whose replica is closed already. */
  async closeShard(shard: ShardId): Promise<void> {
    await this.#open.get(shard)?.recovery.close();
    await this.#open.get(shard)?.service.close();
    this.#open.delete(shard);
    await this.#store.closeShard(shard);
  }

  /**
   * Replies from the local replica, whoever leads. Throws NOT_LEADER if the question is for the
   * leader and this peer is not, and outages.
   */
  async replicaReply(question: ReplicaQuestion, signal: AbortSignal): Promise<ReplicaReply> {
    const { shard, applied, chunks, freed } = question;
    const { raft } = this.#options;
    const machine = this.#open.get(shard)?.machine;
    const status = raft.status(shard);
    if (machine === undefined || status === undefined)
      throw new HoldfastError('NOT_LEADER', undefined, {
        detail: { leader: raft.leaderOf(shard) },
      });
    if (applied === 0) await raft.readBarrier(shard, { signal });
    else await this.#reached(shard, applied, signal);
    this.#open.get(shard)?.recovery.refuseWhilePending();
    const { installs, state } = machine;
    const { voters, votersOutgoing } = status.membership;
    const word = {
      peer: status.id as PeerNumber,
      applied: machine.applied,
      voters: [...new Set([...voters, ...votersOutgoing])] as PeerNumber[],
      chunks: await view(state, {
        session: INTERNAL_SESSION,
        volume: ROOT_VOLUME,
        view: { view: 'known-chunks', chunks },
      }),
      freed: freed.filter((one) => isFreedHere(state, one)).map(({ place }) => place),
      second: Math.floor(Date.now() / 1000),
    };
    // A state that was discarded or replaced meanwhile would wrongly report chunks as unknown.
    const isThere = this.#open.get(shard)?.machine === machine && !raft.stateless().includes(shard);
    if (machine.installs !== installs || !isThere)
      throw new HoldfastError('OVERLOADED', `the replica of shard ${shard} is being replaced`);
    return word;
  }

  /** Waits until the replica has applied an entry. Throws OVERLOADED if the signal aborts first. */
  async #reached(shard: ShardId, applied: number, signal: AbortSignal): Promise<void> {
    while ((this.#options.raft.status(shard)?.applied ?? 0) < applied) {
      if (signal.aborted)
        throw new HoldfastError('OVERLOADED', `the replica of shard ${shard} here is behind`);
      await pause(CATCH_UP_POLL_MS, signal);
    }
  }

  /** Registers the calls of clients. */
  register(server: WireServer): void {
    if (this.#options.intents !== undefined)
      serveIntents(server, this.#options.intents, (id) => this.#sessionOwner(id));
    server.handle('meta.execute', EVERYONE, EXECUTE, (request) => this.#execute(request));
    server.handle('meta.view', EVERYONE, VIEW, (request) => this.#view(request));
    this.#options.raft.onLeader(({ shard, leader, term }) => {
      if (leader === 0) return;
      for (const connection of server.connections)
        connection.notify('shard.leader', { shard, leader, term });
    });
    server.handle('meta.keepalive', EVERYONE, KEEPALIVE, (request) => this.#keepalive(request));
    server.handle('meta.answer', EVERYONE, ANSWER, async ({ header, peer }) => {
      const { shard, session, question, ...reply } = header;
      if (!this.#isOwn(peer, shard, session)) await this.#checkOwn(peer, shard, session);
      this.service(shard).answered(session, question, reply);
      return { header: {} };
    });
  }

  /** The number of sessions with a lease in each shard; 0 where this peer does not lead. */
  *sessions(): Generator<readonly [ShardId, number]> {
    for (const [shard, { service }] of this.#open) yield [shard, service.leases.count];
  }

  /** The feature level of a shard, as far as the replica here has applied its log; undefined without a state. */
  levelOf(shard: ShardId): number | undefined {
    return this.#open.get(shard)?.machine.level;
  }

  /** The blocked volumes in the shards that this peer leads. */
  blockedVolumes(): readonly BlockedVolume[] {
    return [...this.#open.values()].flatMap(({ service }) => service.blocked.list());
  }

  /** For each open session of a shard the peers that have its intent logs, as far as the replica here knows. Throws CORRUPT. */
  async intentPeers(shard: ShardId): Promise<(readonly PeerNumber[])[]> {
    const state = this.#open.get(shard)?.machine.state;
    if (state === undefined) return [];
    const sessions = await openSessions(state);
    return sessions.map(({ session }) => intentLogsOf(state, session).peers);
  }

  /** The state of a shard's replica on this peer, whoever leads. */
  replicaState(shard: ShardId): StateSource | undefined {
    return this.#open.get(shard)?.machine.state;
  }

  /**
   * The service of a shard. Throws NOT_LEADER, with a leader hint, unless this peer leads it, and
   * NO_QUORUM while the shard is being recovered.
   */
  service(shard: ShardId): VolumeService {
    const { raft } = this.#options;
    const open = this.#open.get(shard);
    if (open === undefined || !raft.isLeader(shard))
      throw new HoldfastError('NOT_LEADER', undefined, {
        detail: { leader: raft.leaderOf(shard) },
      });
    open.recovery.refuseWhilePending();
    return open.service;
  }

  /**
   * Runs an internal operation in a shard that this peer leads, after recalling conflicting
   * delegations. Throws the shard's refusal, NOT_LEADER, or an outage.
   */
  async run(
    {
      shard,
      volume,
      operation,
      timeNs,
    }: { shard: ShardId; volume: VolumeNumber; operation: Operation; timeNs?: bigint | undefined },
    signal?: AbortSignal,
  ): Promise<OperationAnswer> {
    return this.service(shard).run(volume, operation, { timeNs, signal });
  }

  /**
   * Runs an internal query, whoever uses the volume. Throws its refusals, NOT_LEADER or an outage.
   */
  async look(
    { shard, volume, view }: { shard: ShardId; volume: VolumeNumber; view: View },
    signal?: AbortSignal,
  ): Promise<ViewAnswers[View['view']]> {
    return this.service(shard).view({ session: INTERNAL_SESSION, volume, view }, signal);
  }

  /**
   * Queries the local replica without recalling anything. The result may be stale, and lacks
   * changes that await write-back. Throws the query's refusals.
   */
  async queryStale<V extends View>(shard: ShardId, volume: VolumeNumber, wanted: V) {
    const state = this.#open.get(shard)?.machine.state;
    if (state === undefined) throw new HoldfastError('NOT_LEADER');
    return view(state, { session: INTERNAL_SESSION, volume, view: wanted });
  }

  async #execute({
    header: { shard, command, singleSince },
    peer,
    signal,
  }: WireRequest<ReturnType<typeof EXECUTE>>): Promise<{ header: CommandResult }> {
    checkCommand(command);
    const { session, volume, operation } = command;
    if (session === INTERNAL_SESSION || INTERNAL_OPERATIONS.has(operation.op)) {
      throw new HoldfastError('FORBIDDEN', 'this is done by the cluster itself only');
    }
    // Higher numbers identify trees, which only the leader may address.
    if (volume > LIMITS.volumesMax) throw new HoldfastError('ENOENT', `no volume ${volume}`);
    if (operation.op === 'keep-intents') this.#checkIntentPeers(shard, operation.peers);
    if (operation.op === 'open-session') {
      const opening = { ...command, operation: openingBy(this.#ledState(shard), peer, operation) };
      const result = await this.service(shard).execute(opening, signal);
      // Opening a session that is open changes nothing, not its owner either.
      return { header: isOfAnother(this.#ledState(shard), peer, session) ? NOT_OWN : result };
    }
    if (!this.#isOwn(peer, shard, session) && !(await this.#isOwnByNow(peer, shard, session)))
      return { header: NOT_OWN };
    if (volume !== 0) this.#options.beforeCommand?.();
    const service = this.service(shard);
    const { outages } = this.#options;
    // The sender's chunks may have one copy, and this peer does not know of that outage yet.
    if (singleSince !== undefined && outages?.lacks(singleSince) === true)
      return { header: { ok: false, code: 'OVERLOADED', message: "the leader's map is too old" } };
    if (outages?.current !== undefined) await service.keepTwoCopies(command, outages.current);
    return { header: await service.execute(command, signal) };
  }

  /** The state of a shard that this peer leads. Throws as {@link service}. */
  #ledState(shard: ShardId): StateSource {
    this.service(shard);
    return (this.#open.get(shard) as OpenShard).machine.state;
  }

  /** Whether the state here shows that the caller may act in a session. Only clients are confined to their own. */
  #isOwn(caller: PeerIdentity, shard: ShardId, session: SessionId): boolean {
    return caller.role !== 'client' || mayUseSession(this.#ledState(shard), caller, session);
  }

  /** Looks again, since a new leader may not yet have applied the opening of the session. Throws outages. */
  async #isOwnByNow(caller: PeerIdentity, shard: ShardId, session: SessionId): Promise<boolean> {
    await this.#options.raft.readBarrier(shard);
    return this.#isOwn(caller, shard, session);
  }

  async #checkOwn(caller: PeerIdentity, shard: ShardId, session: SessionId): Promise<void> {
    if (!(await this.#isOwnByNow(caller, shard, session)))
      throw refuseSession(this.#ledState(shard), session);
  }

  /**
   * Only a majority of the voters is sure to include a reachable peer whenever the shard is up. A
   * client with an outdated list of voters is refused, and asks again.
   */
  #checkIntentPeers(shard: ShardId, peers: readonly PeerNumber[]): void {
    const { voters = [], votersOutgoing = [] } = this.#options.raft.status(shard)?.membership ?? {};
    const all: readonly number[] = [...new Set([...voters, ...votersOutgoing])];
    const count = new Set(peers).size;
    if (count <= all.length / 2 || !peers.every((peer) => all.includes(peer)))
      throw new HoldfastError('CONFLICT', 'these peers are no majority of the voters of the shard');
  }

  async #view({
    header: { shard, ...call },
    peer,
    signal,
  }: WireRequest<ReturnType<typeof VIEW>>): Promise<{ header: unknown }> {
    if (call.session === INTERNAL_SESSION) throw new HoldfastError('FORBIDDEN');
    checkView(call.view);
    if (!this.#isOwn(peer, shard, call.session)) await this.#checkOwn(peer, shard, call.session);
    return { header: await this.service(shard).view(call, signal) };
  }

  async #keepalive({
    header: { shard, session, ...heartbeat },
    peer,
    connection,
  }: WireRequest<ReturnType<typeof KEEPALIVE>>): Promise<{
    header: { leaseMs: number; hasAmpleSpace: boolean };
  }> {
    if (!this.#isOwn(peer, shard, session)) await this.#checkOwn(peer, shard, session);
    const answer = await this.service(shard).keepalive(session, connection, heartbeat);
    this.#bound(connection);
    // The connection may have closed while its last heartbeat was being handled.
    if (!connection.isOpen) this.#left(connection);
    const isShort = this.#options.needsShortFollower?.(shard) === true;
    return {
      header: { ...answer, hasAmpleSpace: !isShort && (await this.#store.hasAmpleSpace()) },
    };
  }

  readonly #connections = new WeakSet<WireRequest['connection']>();

  #bound(connection: WireRequest['connection']): void {
    if (this.#connections.has(connection)) return;
    this.#connections.add(connection);
    // A reset that comes after a long silence may be that of a host which has booted again.
    connection.watchClosely();
    connection.onClose(() => this.#left(connection));
  }

  #left(connection: WireRequest['connection']): void {
    const isHostAlive = connection.wasEndedThere;
    for (const { service } of this.#open.values()) service.leases.left(connection, { isHostAlive });
  }

  /** Closes all shards. Their replicas must be closed already. */
  async close(): Promise<void> {
    await this.#stop();
    await this.#store.close();
  }

  /** Closes as a killed process would. */
  async abandon(): Promise<void> {
    await this.#stop();
    await this.#store.abandon();
  }

  async #stop(): Promise<void> {
    this.#stopListening();
    for (const { service, recovery } of this.#open.values()) {
      await recovery.close();
      await service.close();
    }
  }
}
