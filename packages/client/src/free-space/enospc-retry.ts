/**
 * Lets a change use space that is just being freed. Removed files count as used until every host
 * has released them, and large truncated ranges until the shard has deleted them.
 */
import { HoldfastError, LIMITS, type RequestContext, type VolumeSpace } from '@holdfast/protocol';
import { interruptible } from '@holdfast/runtime';

/**
 * Backoff in milliseconds between usage queries: 2.5 s in all. After that, the files must be open.
 */
const PAUSES_MS = [0, 10, 20, 40, 80, 160, 320, 640, 1_280];
const FIELDS = ['usedBytes', 'usedInodes'] as const;
/**
 * Limit on queries of a shrinking volume, and milliseconds between them. The shard frees about 1
 * GiB a second.
 */
const SHRINK_LOOKS = 200;
const SHRINK_PAUSE_MS = 50;

type Use = () => Promise<Omit<VolumeSpace, 'quotaInodes'>>;

/**
 * Tries a change, and retries once if a quota refused it (EDQUOT) and space is then freed.
 * `attempt` gets the number of the try as ExecuteOptions.index, since the shard remembers the
 * refusal. With `mayBeRepeated`, an earlier process may have made the second try and used up the
 * space, which only that try's reply shows. Throws the errors of `attempt` and `use`, and EINTR if
 * the caller aborts the wait.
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
    // The signal of a kernel request is allocated on first use, so avoid it on the fast path.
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

/** Waits until nothing more is being freed or any one change fits, and returns the bytes in use. */
async function usedAfterCuts(use: Use, signal?: AbortSignal): Promise<number> {
  for (let look = 1; ; look++) {
    const { usedBytes, quotaBytes, isShrinking } = await use();
    const isEnough = quotaBytes - usedBytes >= LIMITS.allocateBytesMax;
    if (isShrinking !== true || isEnough || look === SHRINK_LOOKS) return usedBytes;
    await wait(SHRINK_PAUSE_MS, signal);
  }
}

/** Polls `fits` for as long as it takes to free removed files. EINTR if aborted. */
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
