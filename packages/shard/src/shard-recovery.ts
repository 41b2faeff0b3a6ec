/** Brings a volume shard into the cluster's new incarnation, before it serves anybody again. */
import type { LeaderChange } from '@holdfast/consensus';
import { incarnationOf, includesCommand, openSessions, volumesIn } from '@holdfast/metadata';
import {
  type ClusterIncarnation,
  type Command,
  type CommandResult,
  describeFailure,
  encode,
  HoldfastError,
  INTERNAL_SESSION,
  type Operation,
  ROOT_VOLUME,
  type VolumeNumber,
} from '@holdfast/protocol';
import { forEachOf, type OnFailure, type Rounds, Workers } from '@holdfast/runtime';
import { withoutGaps } from './intent-log/gaps.ts';
import { expireSilent, type TakeIntents, takenFrom } from './intent-log/replay.ts';
import { refusalOf } from './refusals.ts';
import type { VolumeShard } from './shard.ts';
import type { VolumeServiceOptions } from './volume-service.ts';

/** The incarnation that this peer is in. */
export interface IncarnationSource {
  /** Undefined if the cluster was never recovered. */
  readonly current: ClusterIncarnation | undefined;
  /** Whether this peer has the map of that incarnation. */
  readonly isInMap: boolean;
}

/** What {@link ShardRecovery} works with. */
export interface ShardRecoveryOptions
  extends Pick<VolumeServiceOptions, 'raft' | 'takeIntents' | 'onSyncedLost' | 'workers'> {
  readonly incarnation?: IncarnationSource;
}

/** Milliseconds between two attempts. */
const RETRY_MS = 200;
/** Sessions that are ended at a time. */
const SESSIONS_MAX = 16;

/**
 * Mounts may have seen changes that the surviving log lacks. So the leader ends all their sessions,
 * and the volumes skip the numbers that those changes may have used. Every step can be repeated.
 */
export class ShardRecovery {
  readonly #shard: VolumeShard;
  readonly #options: ShardRecoveryOptions;
  readonly #rounds: Rounds;
  /** The highest incarnation that the state was seen to have entered. */
  #entered = 0;
  #leadership = 0;
  /** Why the last attempt has failed. */
  #failure: unknown;

  constructor(shard: VolumeShard, options: ShardRecoveryOptions) {
    this.#shard = shard;
    this.#options = options;
    const { workers = new Workers() } = options;
    this.#rounds = workers.add('shard-recovery', RETRY_MS, this.#round.bind(this));
  }

  get #wanted(): number {
    return this.#options.incarnation?.current?.incarnation ?? 0;
  }

  get #isPending(): boolean {
    if (this.#entered < this.#wanted) this.#entered = incarnationOf(this.#shard.state);
    return this.#entered < this.#wanted;
  }

  /** Throws NO_QUORUM until the shard has entered this peer's incarnation. */
  refuseWhilePending(): void {
    if (!this.#isPending) return;
    const why = this.#failure === undefined ? '' : `: ${describeFailure(this.#failure)}`;
    throw new HoldfastError('NO_QUORUM', `shard ${this.#shard.shard} is being recovered${why}`);
  }

  /** Reads intent logs. During a recovery it leaves out the entries that would follow a gap. */
  readonly take: TakeIntents = async (peer, id, from) => {
    const { takeIntents } = this.#options;
    if (takeIntents === undefined)
      throw new HoldfastError('NO_QUORUM', 'this peer reaches no intent logs');
    if (!this.#isPending) return takeIntents(peer, id, from);
    const all = await takenFrom(peer, id, takeIntents);
    const isInShard = (sequence: number): boolean =>
      includesCommand(this.#shard.state, id.session, sequence);
    return withoutGaps(all, isInShard).filter(({ index }) => index >= from);
  };

  /** Called when this peer gains or loses leadership. */
  leaderChanged({ isLeader }: LeaderChange): void {
    this.#leadership += 1;
    if (isLeader && this.#entered < this.#wanted) this.#rounds.start();
    else void this.#rounds.stop();
  }

  async #round(signal: AbortSignal, failed: OnFailure): Promise<number> {
    try {
      await this.#enter(signal);
      if (!signal.aborted) void this.#rounds.stop();
    } catch (error) {
      this.#failure = error;
      failed(error);
    }
    return RETRY_MS;
  }

  async #enter(signal: AbortSignal): Promise<void> {
    const { raft, incarnation: source, onSyncedLost: onLost } = this.#options;
    const { shard, state } = this.#shard;
    await raft.readBarrier(shard, { signal });
    if (!this.#isPending) return;
    // Only the new map says that the intent logs of the lost hosts need not be waited for.
    if (source?.isInMap !== true)
      throw new HoldfastError('NO_QUORUM', 'the system shard has to come first');
    const incarnation = this.#wanted;
    const propose = this.#propose.bind(this);
    const leadership = (): number => this.#leadership;
    const replay = { shard, state, take: this.take, propose, onLost, leadership };
    await forEachOf(
      await openSessions(state),
      SESSIONS_MAX,
      ({ session }) => expireSilent(session, replay),
      () => signal.aborted,
    );
    const volumes = await volumesIn(state);
    const result = await propose({ op: 'enter-incarnation', incarnation, volumes }, ROOT_VOLUME);
    if (!result.ok) throw refusalOf(result);
  }

  async #propose(operation: Operation, volume: VolumeNumber): Promise<CommandResult> {
    const command: Command = {
      v: 1,
      session: INTERNAL_SESSION,
      sequence: 1,
      answeredBelow: 1,
      timeNs: BigInt(Date.now()) * 1_000_000n,
      volume,
      operation,
    };
    return (await this.#options.raft.propose(this.#shard.shard, encode(command))) as CommandResult;
  }

  /** Stops after the attempt in progress. */
  close(): Promise<void> {
    return this.#rounds.stop();
  }
}
