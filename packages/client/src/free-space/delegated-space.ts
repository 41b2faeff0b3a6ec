/** The usage of a volume under a write delegation, without a flush for each statfs(2). */
import type { DelegatedVolume, OwnUse } from '@holdfast/metadata';
import type { VolumeSpace } from '@holdfast/protocol';

/** Milliseconds until the shard is asked again: it frees the space of large files in the background. */
const TOLD_MS = 1_000;

/** The shard's last reply, and this host's own count at the time of the query. */
interface Told {
  readonly space: VolumeSpace;
  readonly own: OwnUse;
  readonly atMs: number;
}

/**
 * The shard's last reply plus what this host has added or freed since. Changes made during the
 * query may count twice until the next one.
 */
export class DelegatedSpace {
  readonly #nowMs: () => number;
  #told: Told | undefined;

  /** `nowMs`: milliseconds of a clock that never goes back. */
  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  /** `local` is the volume, if all of it is delegated. `ask` flushes and queries the shard. */
  async of(
    local: Pick<DelegatedVolume, 'use'> | undefined,
    ask: () => Promise<VolumeSpace>,
  ): Promise<VolumeSpace> {
    const own = local?.use;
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
