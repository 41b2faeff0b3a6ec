import { describe, expect, it } from 'vitest';
import { RateLimiter } from './rate-limiter.ts';

describe('a rate limiter', () => {
  it('makes each request wait for those before it, and saves up no idle time', () => {
    const limiter = new RateLimiter(1_000);
    expect([3_000, 500, 500].map((bytes) => limiter.reserve(bytes, 0))).toEqual([0, 3_000, 3_500]);
    expect([100, 100].map((bytes) => limiter.reserve(bytes, 10_000))).toEqual([0, 100]);
  });

  it('lets a burst pass after an idle time, but no more', () => {
    const limiter = new RateLimiter(1_000, { burstMs: 1_000 });
    for (const nowMs of [0, 60_000])
      expect([1_000, 500, 500].map((bytes) => limiter.reserve(bytes, nowMs))).toEqual([0, 0, 500]);
  });

  it('never waits without a limit', () => {
    const limiter = new RateLimiter(Number.POSITIVE_INFINITY);
    expect([1e12, 1e12].map((bytes) => limiter.reserve(bytes, 0))).toEqual([0, 0]);
  });
});
