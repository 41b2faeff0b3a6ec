/** How much a held volume uses, without sending its changes for each statfs(2). */
import type { DelegatedVolume, OwnUse } from '@holdfast/metadata';
import type { VolumeSpace } from '@holdfast/protocol';

/** Milliseconds until the shard is asked again: it frees the space of large files in the background. */
const TOLD_MS = 1_000;

/** What the shard said last, and what this host had counted when it asked. */
interface Told {
  readonly space: VolumeSpace;
  readonly own: OwnUse;
  readonly atMs: number;
}

/**
 * The shard's last answer, and what this host has added or freed since. Changes that were made while the shard was being
 * asked may count twice until the next answer.
 */
export class DelegatedSpace {
  readonly #nowMs: () => number;
  #told: Told | undefined;

  /** `nowMs`: milliseconds of a clock that never goes back. */
  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  /** `held`: the volume, when all of it is held. `ask` sends all changes, and asks the shard. */
  async of(
    held: Pick<DelegatedVolume, 'use'> | undefined,
    ask: () => Promise<VolumeSpace>,
  ): Promise<VolumeSpace> {
    const own = held?.use;
    const told = this.#told;
    const atMs = this.#nowMs();
    if (own !== undefined && told?.own.basis === own.basis && atMs - told.atMs < TOLD_MS) {
      const now = (field: 'usedBytes' | 'usedInodes'): number =>
        Math.max(0, told.space[field] + own[field] - told.own[field]);
      return { ...told.space, usedBytes: now('usedBytes'), usedInodes: now('usedInodes') };
    }
    const space = await ask();
    this.#told = own && { space, own, atMs };
    return space;
  }
}
