/**
 * Revokes the delegations of sessions whose process has ended and whose successor is still silent.
 */

import { exclusiveHolderOf } from '@holdfast/metadata';
import { LIMITS, type SessionId, type VolumeNumber } from '@holdfast/protocol';
import { type ReplayOptions, replayIntents } from '../intent-log/replay.ts';
import type { SessionLeases } from '../sessions/leases.ts';
import { scaled } from '../time-scale.ts';
import type { Recallable } from './recalls.ts';

/** Completes recalls on behalf of such sessions. */
export class Revocations {
  readonly #options: ReplayOptions;
  readonly #leases: Pick<SessionLeases, 'isVacant'>;
  /** The replays in progress, by session and volume. */
  readonly #replays = new Map<string, Promise<number>>();

  constructor(options: ReplayOptions, leases: Pick<SessionLeases, 'isVacant'>) {
    this.#options = options;
    this.#leases = leases;
  }

  /** Revokes the delegation if it is time to. Call again until it is gone. Throws outages. */
  async take(session: SessionId, { volume, directory }: Recallable): Promise<void> {
    const { state, propose } = this.#options;
    // A write delegation gets more time, because the successor could still write back its changes.
    const isWriter = directory !== undefined || exclusiveHolderOf(state, volume) === session;
    if (isWriter && !this.#leases.isVacant(session, scaled(LIMITS.exclusiveReturnMs))) return;
    if (isWriter && (await this.#replay(session, volume)) > 0) return;
    const operation = { op: 'return-delegation', of: session } as const;
    await propose(
      directory === undefined ? operation : { ...operation, directories: [directory] },
      volume,
    );
  }

  /**
   * One replay ends all the session's write delegations in the volume, so their recalls share it.
   */
  #replay(session: SessionId, volume: VolumeNumber): Promise<number> {
    const key = `${session}/${volume}`;
    const wanted = { volume, isVacant: () => this.#leases.isVacant(session) };
    const replay =
      this.#replays.get(key) ??
      replayIntents(session, this.#options, wanted).finally(() => this.#replays.delete(key));
    this.#replays.set(key, replay);
    return replay;
  }
}
