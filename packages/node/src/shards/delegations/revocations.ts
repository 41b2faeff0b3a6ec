/** Ends what a session holds whose process has ended, and whose successor has yet to be heard. */
import { exclusiveHolderOf } from '@holdfast/metadata';
import { LIMITS, type SessionId, type VolumeNumber } from '@holdfast/protocol';
import { type ReplayOptions, replayIntents } from '../intent-log/replay.ts';
import type { SessionLeases } from '../sessions/leases.ts';
import type { Recallable } from './recalls.ts';

/** Answers recalls in place of such sessions. */
export class Revocations {
  readonly #options: ReplayOptions;
  readonly #leases: Pick<SessionLeases, 'isVacant'>;
  /** Those under way, by session and volume. */
  readonly #replays = new Map<string, Promise<number>>();

  constructor(options: ReplayOptions, leases: Pick<SessionLeases, 'isVacant'>) {
    this.#options = options;
    this.#leases = leases;
  }

  /** To be called again while it has not come back. Throws outages. */
  async take(session: SessionId, { volume, directory }: Recallable): Promise<void> {
    const { state, propose } = this.#options;
    // The successor could still tell what was done.
    const isWriter = directory !== undefined || exclusiveHolderOf(state, volume) === session;
    if (isWriter && !this.#leases.isVacant(session, LIMITS.exclusiveReturnMs)) return;
    if (isWriter && (await this.#replay(session, volume)) > 0) return;
    const operation = { op: 'return-delegation', of: session } as const;
    await propose(directory === undefined ? operation : { ...operation, directory }, volume);
  }

  /** One replay ends all holds of the session in the volume, so their recalls share it. */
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
