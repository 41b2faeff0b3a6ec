/** Lets a change use the room of files that were removed a moment ago. They count until every host has said that it has not opened them. */
import { HoldfastError, type VolumeSpace } from '@holdfast/protocol';

/** Milliseconds between looks at the volume's use: 2.5 s in all. After that, somebody has the files open. */
const PAUSES_MS = [0, 10, 20, 40, 80, 160, 320, 640, 1_280];
const FIELDS = ['usedBytes', 'usedInodes'] as const;

/**
 * Tries a change, and once more if it was refused by a quota (EDQUOT) for room that is then freed. `attempt` gets the number
 * of the try as ExecuteOptions.index, since the shard keeps the refusal. Throws what it and `use` do.
 */
export async function withFreedSpace<T>(
  attempt: (index: number) => Promise<T>,
  use: () => Promise<Pick<VolumeSpace, (typeof FIELDS)[number]>>,
): Promise<T> {
  try {
    return await attempt(0);
  } catch (error) {
    if (!(error instanceof HoldfastError) || error.code !== 'EDQUOT') throw error;
    const fitsUpTo = error.detail?.['fitsUpTo'];
    const field = FIELDS.find((name) => error.detail?.[name] !== undefined);
    if (typeof fitsUpTo !== 'number' || field === undefined) throw error;
    if (await fitsSoon(async () => (await use())[field] <= fitsUpTo)) return attempt(1);
    throw error;
  }
}

/** Asks until something fits, for as long as it takes to free removed files. */
export async function fitsSoon(fits: () => Promise<boolean>): Promise<boolean> {
  for (const pauseMs of PAUSES_MS) {
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
    if (await fits()) return true;
  }
  return false;
}
