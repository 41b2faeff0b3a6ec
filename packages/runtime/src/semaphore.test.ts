import { setImmediate as nextTurn } from 'node:timers/promises';
import { describe, expect, it, vi } from 'vitest';
import { Semaphore } from './semaphore.ts';

describe('a semaphore', () => {
  it('lets in as many tasks and bytes as it has, the others in order', async () => {
    const semaphore = new Semaphore(3, 10);
    const running: number[] = [];
    const ends: (() => void)[] = [];
    const run = (name: number, bytes: number): Promise<void> =>
      semaphore.run(
        async () => {
          running.push(name);
          await new Promise<void>((end) => ends.push(end));
          running.splice(running.indexOf(name), 1);
        },
        { bytes },
      );
    const all = [run(1, 6), run(2, 4), run(3, 1), run(4, 1), run(5, 99)];
    const endFirst = async (): Promise<void> => {
      ends.shift()?.();
      for (let turn = 0; turn < 10; turn++) await Promise.resolve();
    };
    await Promise.resolve();
    expect(running).toEqual([1, 2]);
    await endFirst();
    expect(running).toEqual([2, 3, 4]);
    await endFirst();
    await endFirst();
    // Larger than all there is: alone, but not never.
    expect(running).toEqual([4]);
    await endFirst();
    expect(running).toEqual([5]);
    await endFirst();
    await Promise.all(all);
  });

  it('releases the permit of a task that fails', async () => {
    const semaphore = new Semaphore(1);
    const failing = semaphore.run(() => Promise.reject(new RangeError('no')));
    const next = semaphore.run(async () => 'done');
    await expect(failing).rejects.toThrow('no');
    expect(await next).toBe('done');
  });

  it('never runs a task whose wait was aborted, and admits those behind it', async () => {
    const semaphore = new Semaphore(2, 10);
    const [first, abort] = [Promise.withResolvers<void>(), new AbortController()];
    const running = semaphore.run(() => first.promise, { bytes: 6 });
    const task = vi.fn<() => Promise<void>>();
    const aborted = semaphore.run(task, { bytes: 6, signal: abort.signal });
    const behind = semaphore.run(async () => 'done', { bytes: 1 });
    abort.abort(new RangeError('too late'));
    await expect(aborted).rejects.toThrow('too late');
    expect(await behind).toBe('done');
    first.resolve();
    await running;
    await expect(semaphore.run(task, { signal: abort.signal })).rejects.toThrow('too late');
    expect(task).not.toHaveBeenCalled();
  });

  it('lets a caller go at its deadline, and never runs its task afterwards', async () => {
    const semaphore = new Semaphore(1);
    const release = await semaphore.acquire();
    const task = vi.fn<() => Promise<void>>();
    await expect(semaphore.runWithin('it', 1, task)).rejects.toMatchObject({ code: 'DEADLINE' });
    release();
    expect(await semaphore.runWithin('it', 600_000, async () => 'done')).toBe('done');
    expect(task).not.toHaveBeenCalled();
  });

  it('keeps the permit of a task that is aborted after it has begun, until it ends', async () => {
    const semaphore = new Semaphore(1);
    const release = await semaphore.acquire();
    const [slow, abort] = [Promise.withResolvers<void>(), new AbortController()];
    const running = semaphore.run(() => slow.promise, { signal: abort.signal });
    const task = vi.fn<() => Promise<void>>();
    const next = semaphore.run(task);
    release();
    abort.abort();
    await nextTurn();
    expect(task).not.toHaveBeenCalled();
    slow.resolve();
    await Promise.all([running, next]);
    expect(task).toHaveBeenCalledOnce();
  });
});
