/** Frees the intent logs of sessions whose end this peer has not seen. */
import type { IntentLogs } from '@holdfast/intent-log';
import {
  LIMITS,
  ROOT_VOLUME,
  type SessionId,
  type ShardId,
  type View,
  type ViewAnswers,
  type VolumeNumber,
} from '@holdfast/protocol';
import { interruptible, type OnFailure, type Rounds, type Workers } from '@holdfast/runtime';

/** Sends the query 'ended-sessions' to a shard's leader. Throws outages. */
export type AskEndedSessions = (
  shard: ShardId,
  volume: VolumeNumber,
  view: Extract<View, { view: 'ended-sessions' }>,
) => Promise<ViewAnswers['ended-sessions']>;

/** Milliseconds between two rounds. */
const ROUND_MS = 30_000;

/**
 * A peer frees a session's logs when it applies the session's end. It misses that end if it has left the shard, or if it was
 * away until the shard had forgotten the session. So it also asks each shard's leader. Its own replica will not do: after a
 * restart that may be from before the session was opened.
 */
export class IntentLogCollector {
  readonly #logs: Pick<IntentLogs, 'sessions' | 'ended'>;
  readonly #query: AskEndedSessions;
  readonly #rounds: Rounds;

  constructor(
    logs: Pick<IntentLogs, 'sessions' | 'ended'>,
    look: AskEndedSessions,
    workers: Workers,
  ) {
    this.#logs = logs;
    this.#query = look;
    this.#rounds = workers.add('intent-log-gc', ROUND_MS, (signal, failed) =>
      this.collect(signal, failed).then(() => ROUND_MS),
    );
  }

  start(): void {
    this.#rounds.start();
  }

  /** One round. Does not reject: the logs of a shard that does not answer are kept until the next one. */
  async collect(signal?: AbortSignal, failed: OnFailure = () => {}): Promise<void> {
    const byShard = Map.groupBy(this.#logs.sessions, ([shard]) => shard);
    const asked = Array.from(byShard, ([shard, logs]) => {
      const sessions = [...new Set(logs.map(([, session]) => session))];
      return this.#collectOf(shard, sessions, signal).catch(failed);
    });
    await Promise.all(asked);
  }

  /** A log is only begun after its session's opening was committed. So a session that the leader does not have open has ended. */
  async #collectOf(shard: ShardId, all: readonly SessionId[], signal?: AbortSignal): Promise<void> {
    for (let first = 0; first < all.length; first += LIMITS.sessionsMax) {
      const sessions = all.slice(first, first + LIMITS.sessionsMax);
      const answer = this.#query(shard, ROOT_VOLUME, { view: 'ended-sessions', sessions });
      const { ended } = await interruptible(answer, signal);
      for (const session of ended) this.#logs.ended(shard, session);
    }
  }

  async close(): Promise<void> {
    await this.#rounds.stop();
  }
}
