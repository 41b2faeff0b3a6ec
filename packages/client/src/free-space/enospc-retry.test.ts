import { HoldfastError } from '@holdfast/protocol';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { withFreedSpace } from './enospc-retry.ts';

beforeEach(() => {
  vi.useFakeTimers();
});
afterEach(() => {
  vi.useRealTimers();
});

/** What becomes of a change that is refused at first, when each query finds the next use; the last one stays. */
async function outcome(
  detail: Record<string, number>,
  uses: readonly number[],
  shrinksFor = 0,
): Promise<unknown> {
  let looks = 0;
  const result = withFreedSpace(
    async (index) => {
      if (index === 0) throw new HoldfastError('EDQUOT', undefined, { detail });
      return `done after ${looks} looks`;
    },
    async () => ({
      usedBytes: uses[Math.min(looks++, uses.length - 1)] ?? 0,
      usedInodes: 0,
      quotaBytes: 9,
      ...(looks <= shrinksFor && { isShrinking: true }),
    }),
  ).catch((error: HoldfastError) => `${error.code} after ${looks} looks`);
  await vi.runAllTimersAsync();
  return result;
}

it('tries again as soon as enough is free', async () => {
  expect(await outcome({ usedBytes: 9, fitsUpTo: 5 }, [9, 6, 5])).toBe('done after 3 looks');
  expect(await outcome({ usedInodes: 9, fitsUpTo: 5 }, [9])).toBe('done after 1 looks');
});

it('gives up on removed files that stay open', async () => {
  expect(await outcome({ usedBytes: 9, fitsUpTo: 5 }, [9])).toBe('EDQUOT after 10 looks');
});

it('does not wait when removed files would not free enough space', async () => {
  expect(await outcome({ usedBytes: 9 }, [9])).toBe('EDQUOT after 1 looks');
});

it('waits for parts that were cut off, but not for ever', async () => {
  expect(await outcome({ usedBytes: 9 }, [9, 6, 2], 2)).toBe('done after 3 looks');
  expect(await outcome({ usedBytes: 9 }, [9], 999)).toBe('EDQUOT after 200 looks');
});

it('asks for the second try of a repeated request, which may have taken the space itself', async () => {
  const attempt = async (index: number): Promise<string> => {
    if (index === 1) return 'kept answer';
    throw new HoldfastError('EDQUOT', undefined, { detail: { usedBytes: 9, fitsUpTo: 5 } });
  };
  const use = async () => ({ usedBytes: 9, usedInodes: 0, quotaBytes: 9 });
  const [answer] = await Promise.all([withFreedSpace(attempt, use, true), vi.runAllTimersAsync()]);
  expect(answer).toBe('kept answer');
});

it.each([{ usedBytes: 9, fitsUpTo: 5 }, { usedBytes: 9 }])(
  'stops looking when the caller gives up: %o',
  async (detail) => {
    const stop = new AbortController();
    const attempt = () => Promise.reject(new HoldfastError('EDQUOT', undefined, { detail }));
    const use = vi.fn<Parameters<typeof withFreedSpace>[1]>(async () => {
      stop.abort();
      return { usedBytes: 9, usedInodes: 0, quotaBytes: 9, isShrinking: true as const };
    });
    const result = withFreedSpace(attempt, use, false, stop).catch((error: unknown) => error);
    await vi.runAllTimersAsync();
    expect(await result).toMatchObject({ code: 'EINTR' });
    expect(use).toHaveBeenCalledOnce();
  },
);
