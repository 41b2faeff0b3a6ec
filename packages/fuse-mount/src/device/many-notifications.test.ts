import type { NodeReference } from '@holdfast/protocol';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { encodeInvalidateEntry, encodeInvalidateInode } from '../kernel/notify.ts';
import {
  HELD_UP_MS,
  HELPERS_MAX,
  LEFT_MIN,
  MANY_NOTIFICATIONS,
  ManyNotifications,
  SLOW_MS,
  THREADS_MAX,
} from './many-notifications.ts';

const NODE = { volume: 1, ino: 2 } as NodeReference;
const numbered = (count: number): Buffer[] =>
  Array.from({ length: count }, (_, n) => encodeInvalidateEntry(NODE, `${n}`));

/** A daemon in which each notification in the pool takes `turnMs`, or only the first ones do. Threads end with `threadEnd`. */
function daemon(
  turnMs: number | readonly number[],
  threadEnd = Promise.resolve(true),
  { hasSpare = false } = {},
) {
  let nowMs = 0;
  const pool: Buffer[] = [];
  const threads: (readonly Buffer[])[] = [];
  const many = new ManyNotifications({
    byPool: async (message) => {
      await Promise.resolve();
      nowMs += typeof turnMs === 'number' ? turnMs : (turnMs[pool.length] ?? 0);
      pool.push(message);
    },
    byThread: ({ messages, taken }) => {
      threads.push(messages.slice(Atomics.exchange(taken, 0, messages.length)));
      return threadEnd;
    },
    hasSpareThread: () => hasSpare,
    nowMs: () => nowMs,
  });
  return { many, pool, threads };
}

describe('the notifications of a recall', () => {
  it('stay in the pool while that is fast', async () => {
    const { many, pool, threads } = daemon(0);
    await many.send(numbered(MANY_NOTIFICATIONS - 1));
    expect(pool).toEqual(numbered(MANY_NOTIFICATIONS - 1));
    expect(threads).toEqual([]);
  });

  it('get a thread at once when they are many', async () => {
    const { many, pool, threads } = daemon(0);
    await many.send(numbered(MANY_NOTIFICATIONS));
    expect(pool).toEqual([]);
    expect(threads).toEqual([numbered(MANY_NOTIFICATIONS)]);
  });

  it('get a spare thread at once, unless they are few', async () => {
    const { many, pool, threads } = daemon(0, Promise.resolve(true), { hasSpare: true });
    await many.send(numbered(LEFT_MIN - 1));
    await many.send(numbered(LEFT_MIN));
    expect(pool).toEqual(numbered(LEFT_MIN - 1));
    expect(threads).toEqual([numbered(LEFT_MIN)]);
  });

  it.each([
    ['the pool', 100],
    ['a thread', MANY_NOTIFICATIONS],
  ])('pass three slow files that hold up %s, and still wait for them', async (_, count) => {
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    const all = Array.from({ length: count }, (_, n) => encodeInvalidateInode(NODE, n));
    const slowFiles = all.slice(0, 3).map(() => Promise.withResolvers<void>());
    const done: Buffer[] = [];
    const byPool = async (message: Buffer): Promise<void> => {
      await slowFiles[all.indexOf(message)]?.promise;
      done.push(message);
    };
    const many = new ManyNotifications({
      byPool,
      byThread: ({ taken }) => byPool(all[Atomics.add(taken, 0, 1)] as Buffer).then(() => true),
      hasSpareThread: () => false,
      nowMs: () => 0,
    });
    const doneAtEnd = many.send(all).then(() => done.length);
    await vi.advanceTimersByTimeAsync(6 * HELD_UP_MS);
    expect(done).toHaveLength(count - 3);
    for (const file of slowFiles) {
      file.resolve();
      await vi.advanceTimersByTimeAsync(HELD_UP_MS);
    }
    expect(await doneAtEnd).toBe(count);
    expect(vi.getTimerCount()).toBe(0);
  });

  it('leave the rest of the pool to other recalls when all files are slow', async () => {
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    const end = Promise.withResolvers<void>();
    const byPool = vi.fn<() => Promise<void>>(() => end.promise);
    const many = new ManyNotifications({
      byPool,
      byThread: () => end.promise.then(() => true),
      hasSpareThread: () => true,
      nowMs: () => 0,
    });
    const sent = many.send(Array.from({ length: 100 }, (_, n) => encodeInvalidateInode(NODE, n)));
    await vi.advanceTimersByTimeAsync(100 * HELD_UP_MS);
    expect(byPool).toHaveBeenCalledTimes(HELPERS_MAX);
    end.resolve();
    await sent;
  });

  it('are left to a thread when the pool is slow', async () => {
    const { many, pool, threads } = daemon(SLOW_MS);
    await many.send(numbered(100));
    expect(pool.length).toBeLessThan(16);
    expect([...pool, ...threads.flat()]).toEqual(numbered(100));
  });

  it('stay in the pool when the kernel has held up two of them', async () => {
    const { many, pool } = daemon([1_000, 1_000]);
    await many.send(numbered(100));
    expect(pool).toEqual(numbered(100));
  });

  it('stay in a slow pool when few are left', async () => {
    const { many, pool, threads } = daemon(SLOW_MS);
    await many.send(numbered(LEFT_MIN + 1));
    expect(pool).toEqual(numbered(LEFT_MIN + 1));
    expect(threads).toEqual([]);
  });

  it('go through the pool after all when no thread is to be had', async () => {
    const { many, pool } = daemon(SLOW_MS, Promise.resolve(false));
    await many.send(numbered(100));
    expect(pool).toEqual(numbered(100));
  });

  it('get only so many threads at a time, unless they are many', async () => {
    const end = Promise.withResolvers<boolean>();
    const { many, pool, threads } = daemon(SLOW_MS, end.promise);
    const waiting = Array.from({ length: THREADS_MAX }, () => many.send(numbered(100)));
    await many.send(numbered(100));
    expect(threads).toHaveLength(THREADS_MAX);
    expect(pool.length + threads.flat().length).toBe((THREADS_MAX + 1) * 100);
    waiting.push(many.send(numbered(MANY_NOTIFICATIONS)));
    expect(threads).toHaveLength(THREADS_MAX + 1);
    end.resolve(true);
    await Promise.all(waiting);
    await many.send(numbered(100));
    expect(threads).toHaveLength(THREADS_MAX + 2);
  });
});
