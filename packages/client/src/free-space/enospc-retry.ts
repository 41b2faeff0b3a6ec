/**
 * Lets a change use room that was freed a moment ago. Removed files count until every host has said that it has not opened them,
 * and large parts that were cut off a file until the shard has deleted them.
 */
import { HoldfastError, LIMITS, type RequestContext, type VolumeSpace } from '@holdfast/protocol';
import { interruptible } from '@holdfast/waiting';

/** Milliseconds between looks at the volume's use: 2.5 s in all. After that, somebody has the files open. */
const PAUSES_MS = [0, 10, 20, 40, 80, 160, 320, 640, 1_280];
const FIELDS = ['usedBytes', 'usedInodes'] as const;
/** Looks at a volume that shrinks, at most, and milliseconds between them. The shard frees about 1 GiB a second. */
const SHRINK_LOOKS = 200;
const SHRINK_PAUSE_MS = 50;

type Use = () => Promise<Omit<VolumeSpace, 'quotaInodes'>>;

/**
 * Tries a change, and once more if it was refused by a quota (EDQUOT) for room that is then freed. `attempt` gets the number
 * of the try as ExecuteOptions.index, since the shard keeps the refusal. Throws what it and `use` do.
 * `mayBeRepeated`: an earlier process may have made the second try, and taken the room with it. Only that try's answer tells.
 * Throws EINTR when the caller gives up during the wait.
 */
export async function withFreedSpace<T>(
  attempt: (index: number) => Promise<T>,
  use: Use,
  mayBeRepeated = false,
  caller: Pick<RequestContext, 'signal'> = {},
): Promise<T> {
  try {
    return await attempt(0);
  } catch (error) {
    if (!(error instanceof HoldfastError) || error.code !== 'EDQUOT') throw error;
    const fitsUpTo = error.detail?.['fitsUpTo'];
    const field = FIELDS.find((name) => error.detail?.[name] !== undefined);
    if (field === undefined) throw error;
    // Not sooner: a request of the kernel makes its signal only when asked for it.
    const { signal } = caller;
    const isFree =
      typeof fitsUpTo === 'number' &&
      (await fitsSoon(async () => (await use())[field] <= fitsUpTo, signal));
    if (isFree) return attempt(1);
    const usedBytes = error.detail?.['usedBytes'];
    if (typeof usedBytes === 'number' && (await usedAfterCuts(use, signal)) < usedBytes)
      return attempt(1);
    if (mayBeRepeated) return attempt(1);
    throw error;
  }
}

/** Bytes in use when nothing more is being freed, or any one change fits. */
async function usedAfterCuts(use: Use, signal?: AbortSignal): Promise<number> {
  for (let look = 1; ; look++) {
    const { usedBytes, quotaBytes, isShrinking } = await use();
    const isEnough = quotaBytes - usedBytes >= LIMITS.allocateBytesMax;
    if (isShrinking !== true || isEnough || look === SHRINK_LOOKS) return usedBytes;
    await wait(SHRINK_PAUSE_MS, signal);
  }
}

/** Asks until something fits, for as long as it takes to free removed files. EINTR by the signal. */
export async function fitsSoon(
  fits: () => Promise<boolean>,
  signal?: AbortSignal,
): Promise<boolean> {
  for (const pauseMs of PAUSES_MS) {
    await wait(pauseMs, signal);
    if (await fits()) return true;
  }
  return false;
}

function wait(ms: number, signal: AbortSignal | undefined): Promise<void> {
  return interruptible(new Promise((resolve) => setTimeout(resolve, ms)), signal);
}
