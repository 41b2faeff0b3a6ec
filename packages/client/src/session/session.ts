/** A session with one shard: numbers and sends commands, keeps its lease, and begins anew when the shard has ended it. */
import {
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
import { keepTrying } from '@holdfast/waiting';
import { type RequestJournal, SEQUENCES_PER_REQUEST } from './request-journal.ts';
import { RequestNumbers } from './request-numbers.ts';
import { wasBegun } from './resuming.ts';
import { Rollbacks } from './rollbacks.ts';
import { type ShardLeaders, sendCommand } from './send-command.ts';
import { newSessionId, newShardSession, type ShardSession } from './shard-session.ts';
import { StaleFiles } from './stale-files.ts';

/** A volume's metadata has an address: its shard and its number. */
export interface VolumeAddress {
  readonly shard: ShardId;
  readonly volume: VolumeNumber;
}

/** Listener for what shards tell the session. */
export type NoticeListener = (shard: ShardId, notice: SessionNotice) => void;

/** Options of {@link Session}. */
export interface SessionOptions {
  readonly cluster: ShardLeaders;
  readonly journal: RequestJournal;
  readonly host: string;
  /** Says when the host's kernel is another one than before. */
  readonly boot?: string;
  readonly onNotice: NoticeListener;
  /** Told with each sign of life on which peers a shard would look for intent logs, if on any. */
  readonly onIntentPeers?: (shard: ShardId, peers: readonly PeerNumber[]) => void;
  /** The volumes of a shard. Throws an outage. */
  readonly volumesOf: (shard: ShardId) => Promise<readonly VolumeNumber[]>;
  /**
   * A shard has ended its session: makes void, at once, what is open in its volumes, and drops what is
   * cached of them. The next session with the shard begins when this resolves.
   */
  readonly onEnded: (volumes: readonly VolumeNumber[]) => Promise<void>;
  /** A volume was rolled back: makes void what is open there, drops what is cached of it. */
  readonly onRolledBack: (volume: VolumeNumber) => Promise<void>;
  /** Another host has had a volume to itself since it was set to access 'single': makes void, at once, the files open there. */
  readonly onTaken?: (volume: VolumeNumber) => void;
  /** Nanoseconds since the epoch. */
  readonly nowNs: () => bigint;
}

/** How {@link Session.execute} does it. */
export interface ExecuteOptions {
  /** Numbers the operations of one request (0 … 7); the same when the request is repeated. */
  readonly index?: number;
  /** Of when what it is for was begun: not sent if that is void by now, see {@link Session.moment}. */
  readonly moment?: number;
  /** It may only be done on this host, under this exclusive hold: a session refuses to send it (EAGAIN). */
  readonly hold?: number | undefined;
}

/**
 * The client's lease with the shards it uses. Commands are numbered, retried until answered and
 * exactly-once; views are linearizable. A shard ends the session of a client that was silent too long:
 * then what was begun with it is void, and commands whose effect is unknown fail with UNKNOWN_OUTCOME.
 * Another session with that shard follows; those with other shards go on.
 */
export class Session {
  /** Told when a request of the kernel has succeeded. It keeps its number until {@link answered}. */
  onExecuted: (request: number, answer: OperationAnswer) => void = () => {};
  /** Told just before {@link SessionOptions.onTaken}. */
  beforeTaken: (volume: VolumeNumber) => void = () => {};
  readonly #options: SessionOptions;
  readonly #sessions = new Map<ShardId, ShardSession>();
  readonly #silences = new Map<ShardId, number>();
  readonly #voids = new StaleFiles();
  readonly #rollbacks: Rollbacks;
  readonly #numbers: RequestNumbers;
  /** Of each volume that was rolled back, its shard. */
  readonly #shards = new Map<VolumeNumber, ShardId>();
  /** The session that was begun first with every shard. */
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
        this.#voids.voidVolume(volume, 'ROLLED_BACK');
        if (!isTaken) return options.onRolledBack(volume);
        this.beforeTaken(volume);
        options.onTaken?.(volume);
      },
      acknowledge: async (volume) => {
        const shard = this.#shards.get(volume) as ShardId;
        const operation = { op: 'acknowledge-rollback' } as const;
        await this.execute({ shard, volume }, operation, this.internalContext());
      },
    });
  }

  /** The session with a shard: it is another one after a shard has ended it. */
  idWith(shard: ShardId): SessionId {
    return this.#with(shard).id;
  }

  /** Those that may be in use, with any shard. */
  get ids(): readonly SessionId[] {
    return this.#options.journal.sessions;
  }

  /** These are not used any more, as if their shards had ended them: what was open is void, and others follow. */
  giveUp(which: (shard: ShardId, id: SessionId) => boolean): void {
    this.#isGivenUp = which;
    for (const one of this.#sessions.values()) one.hasEnded ||= which(one.shard, one.id);
  }

  /** The shard has refused unsent changes of a volume. Those that wait behind them must not be made either (P2). */
  changesLost(volume: VolumeNumber): void {
    this.#voids.voidVolume(volume, 'SESSION_EXPIRED');
  }

  /** A context for the client's own requests, which no kernel request stands behind. */
  internalContext(): RequestContext {
    return { uid: 0, gid: 0, pid: 0, requestId: this.#internalRequest-- };
  }

  /** To be taken when something is begun, for {@link ExecuteOptions}. */
  get moment(): number {
    return this.#voids.moment;
  }

  /** Throws ROLLED_BACK or SESSION_EXPIRED when what was begun at a moment is void by now. */
  refuseVoid(moment: number, address: VolumeAddress): void {
    const reason = this.#voids.since(moment, address);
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
    { index = 0, moment, hold }: ExecuteOptions = {},
  ): Promise<OperationAnswer> {
    if (hold !== undefined) throw new HoldfastError('EAGAIN', 'the hold has ended');
    if (index >= SEQUENCES_PER_REQUEST)
      throw new HoldfastError('INTERNAL', 'too many operations in one request');
    const request = context.requestId === 0 ? this.internalContext().requestId : context.requestId;
    // An earlier process may have had it executed, which only the session of then can tell.
    let isUnknown = this.#options.journal.isInherited(request);
    if (isUnknown) this.#numbers.firstOf(request, address.shard); // opening the session may take long
    try {
      for (;;) {
        const outcome = await this.#executeOnce(address, operation, {
          ...context,
          request,
          index,
          moment,
        });
        if ('answer' in outcome) {
          if (request > 0 && operation.op !== 'batch') this.onExecuted(request, outcome.answer);
          return outcome.answer;
        }
        isUnknown ||= outcome.isUnknown;
        if (isUnknown) {
          throw new HoldfastError(
            'UNKNOWN_OUTCOME',
            'the session was fenced while the change was under way',
          );
        }
        this.#numbers.done(request); // it was kept out: the next session wants a number of its own
      }
    } finally {
      if (request < 0) this.#numbers.done(request);
    }
  }

  /** The answer of a request has left; see {@link FileSystem.answered}. */
  answered(requestId: number): void {
    if (!this.#closed) this.#numbers.done(requestId);
  }

  /** Of the requests of an earlier process only these will be repeated; see {@link FileSystem.resumed}. */
  resumed(isUnderWay: (requestId: number) => boolean): void {
    if (!this.#closed) this.#numbers.resumed(isUnderWay);
  }

  /** Those that have numbers, also from an earlier process. With a shard: only those that may go to it. */
  requests(shard?: ShardId): readonly number[] {
    return this.#numbers.requests(shard);
  }

  /** The number under which the batch of a request reaches a shard; it is set aside now. Throws OVERLOADED. */
  sequenceOf(request: number, shard: ShardId): number {
    return this.#numbers.takeForBatch(request, shard);
  }

  /** Sends one command; without an answer it was not executed or, when `isUnknown`, perhaps it was. */
  async #executeOnce(
    address: VolumeAddress,
    operation: Operation,
    {
      request,
      index,
      moment,
      signal,
    }: {
      request: number;
      index: number;
      moment: number | undefined;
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
    // Begun with a session that has ended since, perhaps by an earlier process.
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
    // From here on it has its number: after an acknowledgement that is yet to come it is refused.
    if (moment !== undefined) this.refuseVoid(moment, address);
    const acknowledged = this.#rollbacks.acknowledged(address.volume);
    // Once sent, a command is followed to its end: an interrupt could not take it back.
    const { header, retried } = await sendCommand(cluster, this.#numbers, address.shard, command);
    if (header.ok) return { answer: header.answer };
    const { code, message = code, detail } = header;
    const refusal = fromWireError({ code, message, ...(detail === undefined ? {} : { detail }) });
    if (refusal.code === 'ROLLED_BACK') await this.#rolledBack(address, acknowledged, refusal);
    if (refusal.code !== 'SESSION_EXPIRED') throw refusal;
    await this.#ended(session);
    return { isUnknown: retried };
  }

  /** A linearizable look at a volume. Throws the view's refusals; outages after the bounded wait. */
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
          { isLongPoll: view.view === 'wait-for-lock' },
        );
        return header;
      } catch (error) {
        if (!(error instanceof HoldfastError)) throw error;
        // A look changes nothing: it may be had again, and shows what is there now.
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

  /** The session with a shard, known to it; undefined: it was found to have ended, and another one follows. */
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

  /** Goes on with the session of an earlier process, or deals with its end. Begins none with an unused shard. Waits out outages. */
  resume(shard: ShardId): Promise<void> {
    const attempt = async (): Promise<void> => {
      const session = this.#with(shard);
      const isUsed = (): boolean => session.opened !== undefined || session.hasEnded;
      if (isUsed() || (await wasBegun(this.#options.cluster, session))) await this.#opened(shard);
      // Or `close` would begin it, only to end it.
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

  /** No pause follows a slow sign of life: the lease may be nearly over, as after this process stood still. */
  #schedule(session: ShardSession, tookMs = 0): void {
    if (this.#closed || this.#sessions.get(session.shard) !== session) return;
    const pauseMs = Math.max(0, LIMITS.sessionKeepaliveMs - Math.floor(tookMs));
    session.timer = setTimeout(() => {
      const at = performance.now();
      void this.#keepalive(session).finally(() => this.#schedule(session, performance.now() - at));
    }, pauseMs);
    session.timer.unref();
  }

  /** One sign of life; outages are left to the next one, a verdict is obeyed. */
  async #keepalive(session: ShardSession): Promise<void> {
    const { shard, id } = session;
    const signal = AbortSignal.timeout(LIMITS.sessionTrustMs / 2);
    const sentAtMs = performance.now();
    try {
      const header = { shard, session: id, hasSuccessor: this.#options.journal.hasSuccessor };
      const answer = await this.#options.cluster.callLeader<{
        hasAmpleRoom?: boolean;
        intentPeers?: readonly PeerNumber[];
      }>(shard, 'meta.keepalive', header, signal);
      session.hasAmpleRoom = answer.header.hasAmpleRoom === true;
      const silentMs = performance.now() - Math.max(session.confirmedAtMs, session.begunAtMs);
      if (silentMs > LIMITS.sessionLeaseMs) this.#silences.set(shard, this.silences(shard) + 1);
      // Counted from before the first try: the shard heard us then or later.
      if (!session.hasEnded) session.confirmedAtMs = sentAtMs;
      const { intentPeers = [] } = answer.header;
      if (intentPeers.length > 0 && !this.#closed)
        this.#options.onIntentPeers?.(shard, intentPeers);
    } catch (error) {
      if (error instanceof HoldfastError && error.code === 'SESSION_EXPIRED')
        await this.#endedUnasked(session);
    }
  }

  /** Until when (performance.now) the shard cannot have ended the session. */
  trustedUntilMs(shard: ShardId): number {
    const confirmedAtMs = this.#sessions.get(shard)?.confirmedAtMs ?? Number.NEGATIVE_INFINITY;
    return confirmedAtMs + LIMITS.sessionTrustMs;
  }

  /** Grows when a shard is heard again after so long that it may have taken this process for ended, and its volumes back. Never falls. */
  silences(shard: ShardId): number {
    return this.#silences.get(shard) ?? 0;
  }

  /** Whether changes may be made before the shard is told: it said lately that it has room for them. */
  hasAmpleRoom(shard: ShardId): boolean {
    return this.#sessions.get(shard)?.hasAmpleRoom === true;
  }

  /** The shard has ended a session. Resolves when nothing that it had open can be used any more. */
  async #ended(session: ShardSession): Promise<void> {
    if (this.#closed || this.#sessions.get(session.shard) !== session) return; // all is done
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
    // In one step: what is asked of an open file before it is void must not be sent after.
    this.#voids.sessionEnded(shard);
    await this.#options.onEnded(volumes);
    if (this.#closed) return;
    // Last: a process that is killed before it finds the end of the same session again.
    this.#options.journal.succeed(shard, newSessionId());
    clearTimeout(session.timer);
    this.#sessions.delete(shard);
    // By it the shard knows that this host lives, whose containers may be idle.
    if (this.#options.journal.hasSuccessor) this.resume(shard).catch(() => {});
  }

  /** {@link #ended} when nobody waits for it: an outage is left to the next sign of life, or use. */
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

  /** Stops without a word to the shards: the session lives on for whoever continues the journal. */
  abandon(): void {
    this.#closed = true;
    for (const session of this.#sessions.values()) clearTimeout(session.timer);
    this.#numbers.close();
  }
}
