/**
 * The client's sessions with the shards: numbers and sends commands, renews the leases, and opens a
 * new session when a shard has ended one.
 */
import {
  type ChunkTickets,
  type Command,
  type CommandResult,
  fromWireError,
  HoldfastError,
  LIMITS,
  type Operation,
  type OperationAnswer,
  type PeerNumber,
  type RequestContext,
  ROOT_VOLUME,
  type SessionId,
  type SessionNotice,
  type ShardId,
  type View,
  type ViewAnswers,
  type VolumeNumber,
} from '@holdfast/protocol';
import { keepTrying } from '@holdfast/runtime';
import { type RequestJournal, SEQUENCES_PER_REQUEST } from './request-journal.ts';
import { RequestNumbers } from './request-numbers.ts';
import { type HeartbeatFlags, wasBegun } from './resuming.ts';
import { Rollbacks } from './rollbacks.ts';
import { type ShardLeaders, sendCommand } from './send-command.ts';
import { newSessionId, newShardSession, type ShardSession } from './shard-session.ts';
import { StaleFiles } from './stale-files.ts';

/** A volume's metadata has an address: its shard and its number. */
export interface VolumeAddress {
  readonly shard: ShardId;
  readonly volume: VolumeNumber;
}

/** Listener for the notices that shards send to the session. */
export type NoticeListener = (shard: ShardId, notice: SessionNotice) => void;

/** Options of {@link Session}. */
export interface SessionOptions {
  readonly cluster: ShardLeaders;
  readonly journal: RequestJournal;
  readonly host: string;
  /** Identifies the host's current boot, so that shards can detect a reboot. */
  readonly boot?: string;
  /** Asked at each heartbeat. While it is true, shards wait longer for the journal's next process. */
  readonly isUpgrading?: (() => boolean) | undefined;
  readonly onNotice: NoticeListener;
  /** Called with the tickets in the answer to a query. */
  readonly onTickets?: (tickets: ChunkTickets) => void;
  /** Called after each heartbeat with the peers on which the shard expects intent logs, if any. */
  readonly onIntentPeers?: (shard: ShardId, peers: readonly PeerNumber[]) => void;
  /** The volumes of a shard. Throws an outage. */
  readonly volumesOf: (shard: ShardId) => Promise<readonly VolumeNumber[]>;
  /**
   * A shard has ended its session. This must make the open files of its volumes stale at once, and
   * drop what is cached of them. The next session with the shard begins when it resolves.
   */
  readonly onEnded: (volumes: readonly VolumeNumber[]) => Promise<void>;
  /**
   * A volume was rolled back. This must make its open files stale, and drop what is cached of it.
   */
  readonly onRolledBack: (volume: VolumeNumber) => Promise<void>;
  /**
   * Another host has had a volume with access 'single' to itself. This must make its open files
   * stale at once.
   */
  readonly onTaken?: (volume: VolumeNumber) => void;
  /** Called when a kernel request has succeeded. It keeps its number until {@link Session.answered}. */
  readonly onExecuted?: (request: number, answer: OperationAnswer) => void;
  /** Nanoseconds since the epoch. */
  readonly nowNs: () => bigint;
}

/** Options of {@link Session.execute}. */
export interface ExecuteOptions {
  /** Numbers the operations of one request (0 … 7); the same when the request is repeated. */
  readonly index?: number;
  /** The generation in which the work began. Stale work is not sent; see {@link Session.generation}. */
  readonly generation?: number;
  /** The epoch of the write delegation that it must run under. A session refuses it with EAGAIN. */
  readonly delegationEpoch?: number | undefined;
  /** Gives the operation that the shard gets in its place, if it is not applied under a write delegation. */
  readonly forShard?: ((operation: Operation) => Promise<Operation>) | undefined;
}

/**
 * The client's leases with the shards it uses. Commands are numbered, retried until answered, and
 * exactly-once. Queries are linearizable. A shard ends the session of a client that was silent too
 * long. Work begun in it is then stale, and commands whose effect is unknown fail with
 * UNKNOWN_OUTCOME. A new session with that shard follows, and those with other shards go on.
 */
export class Session {
  readonly #options: SessionOptions;
  readonly #sessions = new Map<ShardId, ShardSession>();
  readonly #leaseLapses = new Map<ShardId, number>();
  readonly #staleFiles = new StaleFiles();
  readonly #rollbacks: Rollbacks;
  readonly #numbers: RequestNumbers;
  /** The shard of each volume that was rolled back. */
  readonly #shards = new Map<VolumeNumber, ShardId>();
  /** The first session, which all shards share. */
  readonly #first: SessionId;
  #isGivenUp: Parameters<Session['giveUp']>[0] = () => false;
  #internalRequest = -1;
  #closed = false;

  constructor(options: SessionOptions) {
    this.#options = options;
    this.#numbers = new RequestNumbers(options.journal, options.cluster.operationWaitMs ?? 0);
    this.#first = options.journal.session ?? newSessionId();
    if (options.journal.session === undefined) options.journal.begin(this.#first);
    this.#rollbacks = new Rollbacks({
      forget: async (volume, isTaken) => {
        this.#staleFiles.markVolumeStale(volume, 'ROLLED_BACK');
        if (!isTaken) return options.onRolledBack(volume);
        options.onTaken?.(volume);
      },
      acknowledge: async (volume) => {
        const shard = this.#shards.get(volume) as ShardId;
        const operation = { op: 'acknowledge-rollback' } as const;
        await this.execute({ shard, volume }, operation, this.internalContext());
      },
    });
  }

  /** The id of the current session with a shard. It changes when the shard ends the session. */
  idWith(shard: ShardId): SessionId {
    return this.#with(shard).id;
  }

  /** The sequence number of the last command in a volume that this process has seen succeed. */
  lastApplied({ shard, volume }: VolumeAddress): number | undefined {
    return this.#with(shard).lastApplied.get(volume);
  }

  /** The ids of all sessions that may be in use, with any shard. */
  get ids(): readonly SessionId[] {
    return this.#options.journal.sessions;
  }

  /**
   * Treats the selected sessions as ended: their open files become stale, and new sessions follow.
   */
  giveUp(which: (shard: ShardId, id: SessionId) => boolean): void {
    this.#isGivenUp = which;
    for (const one of this.#sessions.values()) one.hasEnded ||= which(one.shard, one.id);
  }

  /**
   * The shard has refused a volume's unsent changes. Changes queued after them must fail too (P2).
   */
  changesLost(volume: VolumeNumber): void {
    this.#staleFiles.markVolumeStale(volume, 'SESSION_EXPIRED');
  }

  /** A context for the client's own requests, which do not come from the kernel. */
  internalContext(): RequestContext {
    return { uid: 0, gid: 0, pid: 0, requestId: this.#internalRequest-- };
  }

  /** The current generation. Read it when work begins, for {@link ExecuteOptions}. */
  get generation(): number {
    return this.#staleFiles.generation;
  }

  /** Whether work that was begun in a generation is stale. */
  isStale(generation: number, address: VolumeAddress): boolean {
    return this.#staleFiles.since(generation, address) !== undefined;
  }

  /** Throws ROLLED_BACK or SESSION_EXPIRED if work begun in generation `generation` is stale. */
  refuseStale(generation: number, address: VolumeAddress): void {
    const reason = this.#staleFiles.since(generation, address);
    if (reason !== undefined) throw new HoldfastError(reason);
  }

  /**
   * Applies one operation exactly once. Throws the state machine's refusals; ROLLED_BACK or
   * SESSION_EXPIRED when it was begun before its volume's rollback or its session's end.
   */
  async execute(
    address: VolumeAddress,
    operation: Operation,
    context: RequestContext,
    { index = 0, generation, delegationEpoch }: ExecuteOptions = {},
  ): Promise<OperationAnswer> {
    if (delegationEpoch !== undefined)
      throw new HoldfastError('EAGAIN', 'the write delegation has ended');
    if (index >= SEQUENCES_PER_REQUEST)
      throw new HoldfastError('INTERNAL', 'too many operations in one request');
    const request = context.requestId === 0 ? this.internalContext().requestId : context.requestId;
    // An earlier process may have had it executed, which only the session of that time can show.
    let isUnknown = this.#options.journal.isInherited(request);
    if (isUnknown) this.#numbers.firstOf(request, address.shard); // opening the session may take long
    try {
      for (;;) {
        const outcome = await this.#executeOnce(address, operation, {
          ...context,
          request,
          index,
          generation,
        });
        if ('answer' in outcome) {
          if (request > 0 && operation.op !== 'batch')
            this.#options.onExecuted?.(request, outcome.answer);
          return outcome.answer;
        }
        isUnknown ||= outcome.isUnknown;
        if (isUnknown) {
          throw new HoldfastError(
            'UNKNOWN_OUTCOME',
            'the session was fenced while the change was under way',
          );
        }
        this.#numbers.done(request); // not executed: the next session needs a new number
      }
    } finally {
      if (request < 0) this.#numbers.done(request);
    }
  }

  /** The reply to a request has gone to the kernel; see {@link FileSystem.answered}. */
  answered(requestId: number): void {
    if (!this.#closed) this.#numbers.done(requestId);
  }

  /**
   * Drops an earlier process's requests that will not be repeated; see {@link FileSystem.resumed}.
   */
  resumed(isUnderWay: (requestId: number) => boolean): void {
    if (!this.#closed) this.#numbers.resumed(isUnderWay);
  }

  /**
   * The numbered requests, including inherited ones. With `shard`, only those that may go to it.
   */
  requests(shard?: ShardId): readonly number[] {
    return this.#numbers.requests(shard);
  }

  /** Reserves and returns the sequence number of a batch. Throws OVERLOADED. */
  sequenceOf(request: number, shard: ShardId): number {
    return this.#numbers.takeForBatch(request, shard);
  }

  /**
   * Sends one command. Without an answer it was not executed, unless `isUnknown` leaves that open.
   */
  async #executeOnce(
    address: VolumeAddress,
    operation: Operation,
    {
      request,
      index,
      generation,
      signal,
    }: {
      request: number;
      index: number;
      generation: number | undefined;
      signal?: AbortSignal | undefined;
    },
  ): Promise<{ answer: OperationAnswer } | { isUnknown: boolean }> {
    const session = await this.#opened(address.shard);
    if (session === undefined) return { isUnknown: false };
    const { cluster, nowNs } = this.#options;
    const turn = this.#numbers.take(request, operation, signal);
    if (turn !== undefined) await turn;
    if (turn !== undefined && session.hasEnded) return { isUnknown: false };
    const sequence = this.#numbers.firstOf(request, address.shard) + index;
    // It was numbered in a session that has since ended, perhaps by an earlier process.
    if (sequence < session.from) return { isUnknown: false };
    const command: Omit<Command, 'answeredBelow'> = {
      v: 1,
      session: session.id,
      sequence,
      timeNs: nowNs(),
      volume: address.volume,
      operation,
    };
    if (signal?.aborted === true) throw new HoldfastError('EINTR');
    // The command has its number now, so the shard refuses it after any later acknowledgement.
    if (generation !== undefined) this.refuseStale(generation, address);
    const acknowledged = this.#rollbacks.acknowledged(address.volume);
    // Once sent, a command is followed to its end, because an interrupt could not undo it.
    const { header, retried } = await sendCommand(cluster, this.#numbers, address.shard, command);
    if (header.ok) session.lastApplied.set(address.volume, sequence);
    if (header.ok) return { answer: header.answer };
    const { code, message = code, detail } = header;
    const refusal = fromWireError({ code, message, ...(detail === undefined ? {} : { detail }) });
    if (refusal.code === 'ROLLED_BACK') await this.#rolledBack(address, acknowledged, refusal);
    if (refusal.code !== 'SESSION_EXPIRED') throw refusal;
    await this.#ended(session);
    return { isUnknown: retried };
  }

  /** A linearizable query of a volume. Throws its refusals, and outages after the bounded wait. */
  async view<V extends View>(
    address: VolumeAddress,
    view: V,
    signal?: AbortSignal,
  ): Promise<ViewAnswers[V['view']]> {
    const { shard, volume } = address;
    for (;;) {
      const session = await this.#opened(shard);
      if (session === undefined) continue;
      const acknowledged = this.#rollbacks.acknowledged(volume);
      try {
        const { header } = await this.#options.cluster.callLeader<ViewAnswers[V['view']]>(
          shard,
          'meta.view',
          { shard, session: session.id, volume, view },
          signal,
          { isLongPoll: view.view === 'wait-for-lock' || 'waits' in view },
        );
        if ('tickets' in header) this.#options.onTickets?.(header.tickets);
        return header;
      } catch (error) {
        if (!(error instanceof HoldfastError)) throw error;
        // A query changes nothing, so it can be retried against the current state.
        if (error.code === 'ROLLED_BACK') await this.#rolledBack(address, acknowledged, error);
        else if (error.code === 'SESSION_EXPIRED') await this.#ended(session);
        else throw error;
      }
    }
  }

  async #rolledBack(
    { shard, volume }: VolumeAddress,
    acknowledged: number,
    { detail }: HoldfastError,
  ): Promise<void> {
    this.#shards.set(volume, shard);
    await this.#rollbacks.refused(volume, acknowledged, detail['isTaken'] === true);
  }

  #with(shard: ShardId): ShardSession {
    const known = this.#sessions.get(shard);
    if (known !== undefined) return known;
    const { session: id = this.#first, from = 0 } = this.#options.journal.successor(shard) ?? {};
    const session = newShardSession(shard, id, from);
    session.hasEnded = this.#isGivenUp(shard, id);
    this.#sessions.set(shard, session);
    return session;
  }

  /** Opens the session with a shard if needed. Undefined if it has ended and a new one follows. */
  async #opened(shard: ShardId): Promise<ShardSession | undefined> {
    if (this.#closed) throw new HoldfastError('SHUTTING_DOWN');
    const session = this.#with(shard);
    if (!session.hasEnded) {
      session.opened ??= this.#open(session).catch((error: unknown) => {
        session.opened = undefined;
        throw error;
      });
      try {
        await session.opened;
        return session.hasEnded ? undefined : session;
      } catch (error) {
        if (!(error instanceof HoldfastError) || error.code !== 'SESSION_EXPIRED') throw error;
      }
    }
    await this.#ended(session);
    return undefined;
  }

  /**
   * Resumes an earlier process's session, or handles its end. Opens none with an unused shard.
   * Waits out outages.
   */
  resume(shard: ShardId): Promise<void> {
    const attempt = async (): Promise<void> => {
      const session = this.#with(shard);
      const isUsed = (): boolean => session.opened !== undefined || session.hasEnded;
      if (isUsed() || (await wasBegun(this.#options.cluster, session, this.#heartbeat())))
        await this.#opened(shard);
      // Otherwise `close` would open the session only to end it.
      else if (!isUsed()) this.#sessions.delete(shard);
    };
    return keepTrying(attempt, () => this.#closed);
  }

  async #open(session: ShardSession): Promise<void> {
    const { cluster, host, boot, nowNs } = this.#options;
    const { shard, id } = session;
    const context = this.internalContext();
    const operation = {
      op: 'open-session',
      host,
      origin: this.#first,
      ...(boot && { boot }),
    } as const;
    await this.#numbers.take(context.requestId, operation);
    try {
      const command: Command = {
        v: 1,
        session: id,
        sequence: this.#numbers.firstOf(context.requestId, shard),
        answeredBelow: this.#numbers.answeredBelow(shard),
        timeNs: nowNs(),
        volume: ROOT_VOLUME,
        operation,
      };
      const { header } = await cluster.callLeader<CommandResult>(shard, 'meta.execute', {
        shard,
        command,
      });
      if (!header.ok)
        throw fromWireError({ code: header.code, message: header.message ?? header.code });
    } finally {
      this.#numbers.done(context.requestId);
    }
    await this.#keepalive(session);
    this.#schedule(session);
  }

  /**
   * Schedules the next heartbeat. No pause follows a slow one, because the lease may be nearly
   * over, as after a stall of this process.
   */
  #schedule(session: ShardSession, tookMs = 0): void {
    if (this.#closed || this.#sessions.get(session.shard) !== session) return;
    const pauseMs = Math.max(0, LIMITS.sessionKeepaliveMs - Math.floor(tookMs));
    session.timer = setTimeout(() => {
      const at = performance.now();
      void this.#keepalive(session).finally(() => this.#schedule(session, performance.now() - at));
    }, pauseMs);
    session.timer.unref();
  }

  /** Sends one heartbeat. Ignores outages, and ends the session if the shard has expired it. */
  async #keepalive(session: ShardSession): Promise<void> {
    const { shard, id } = session;
    const signal = AbortSignal.timeout(LIMITS.sessionTrustMs / 2);
    const sentAtMs = performance.now();
    try {
      const header = { shard, session: id, ...this.#heartbeat() };
      const answer = await this.#options.cluster.callLeader<{
        hasAmpleSpace?: boolean;
        intentPeers?: readonly PeerNumber[];
      }>(shard, 'meta.keepalive', header, signal);
      session.hasAmpleSpace = answer.header.hasAmpleSpace === true;
      const silentMs = performance.now() - Math.max(session.confirmedAtMs, session.begunAtMs);
      if (silentMs > LIMITS.sessionLeaseMs)
        this.#leaseLapses.set(shard, this.leaseLapses(shard) + 1);
      // Count from before the first try, since the shard got the heartbeat then or later.
      if (!session.hasEnded) session.confirmedAtMs = sentAtMs;
      const { intentPeers = [] } = answer.header;
      if (intentPeers.length > 0 && !this.#closed)
        this.#options.onIntentPeers?.(shard, intentPeers);
    } catch (error) {
      if (error instanceof HoldfastError && error.code === 'SESSION_EXPIRED')
        await this.#endedUnasked(session);
    }
  }

  #heartbeat(): HeartbeatFlags {
    const { journal, isUpgrading } = this.#options;
    return { hasSuccessor: journal.hasSuccessor, ...(isUpgrading?.() && { isUpgrading: true }) };
  }

  /** Sends a heartbeat to each shard now. Ignores outages. */
  async sendHeartbeats(): Promise<void> {
    const begun = [...this.#sessions.values()].filter(({ timer }) => timer !== undefined);
    await Promise.all(begun.map((session) => this.#keepalive(session)));
  }

  /** Until when (performance.now) the shard cannot have ended the session. */
  trustedUntilMs(shard: ShardId): number {
    const confirmedAtMs = this.#sessions.get(shard)?.confirmedAtMs ?? Number.NEGATIVE_INFINITY;
    return confirmedAtMs + LIMITS.sessionTrustMs;
  }

  /**
   * Counts lease lapses: gaps between heartbeats so long that the shard may have revoked this
   * process's delegations. Never decreases.
   */
  leaseLapses(shard: ShardId): number {
    return this.#leaseLapses.get(shard) ?? 0;
  }

  /** Whether the last heartbeat reported enough free space in the shard for write-back. */
  hasAmpleSpace(shard: ShardId): boolean {
    return this.#sessions.get(shard)?.hasAmpleSpace === true;
  }

  /** The shard has ended a session. Resolves when nothing that it had open can be used any more. */
  async #ended(session: ShardSession): Promise<void> {
    if (this.#closed || this.#sessions.get(session.shard) !== session) return; // already handled
    if (!session.hasEnded) {
      session.hasEnded = true;
      session.confirmedAtMs = Number.NEGATIVE_INFINITY;
    }
    session.ending ??= this.#replace(session).finally(() => {
      session.ending = undefined;
    });
    await session.ending;
  }

  async #replace(session: ShardSession): Promise<void> {
    const { shard } = session;
    const volumes = await this.#options.volumesOf(shard);
    // No wait between these two, or a request on a file that is about to be stale could be sent.
    this.#staleFiles.sessionEnded(shard);
    await this.#options.onEnded(volumes);
    if (this.#closed) return;
    // Do this last, so that if this process is killed earlier, the next finds the same ended
    // session.
    this.#options.journal.succeed(shard, newSessionId());
    clearTimeout(session.timer);
    this.#sessions.delete(shard);
    // The new session shows the shard that this host is alive, even if its containers are idle.
    if (this.#options.journal.hasSuccessor) this.resume(shard).catch(() => {});
  }

  /** Runs {@link #ended} in the background. After an outage, the next heartbeat or use retries. */
  async #endedUnasked(session: ShardSession): Promise<void> {
    try {
      await this.#ended(session);
    } catch (error) {
      if (!(error instanceof HoldfastError)) throw error;
    }
  }

  /** Handles a notice that came on a connection. */
  notice(header: { shard: ShardId; session: SessionId; notice: SessionNotice }): void {
    const session = this.#sessions.get(header.shard);
    if (header.session !== session?.id) return;
    if (header.notice.notice === 'expired') void this.#endedUnasked(session);
    else this.#options.onNotice(header.shard, header.notice);
  }

  /** Ends the session with every shard, as far as they can be reached; locks and orphans go with it. */
  async close(): Promise<void> {
    const shards = [...this.#sessions.keys()];
    await Promise.allSettled(
      shards.map((shard) =>
        this.execute(
          { shard, volume: ROOT_VOLUME },
          { op: 'close-session' },
          this.internalContext(),
        ),
      ),
    );
    this.abandon();
  }

  /** Stops without notifying the shards. The session lives on for the journal's next process. */
  abandon(): void {
    if (this.#closed) return;
    this.#closed = true;
    for (const session of this.#sessions.values()) clearTimeout(session.timer);
    this.#numbers.close();
  }
}
