import { expect, it, onTestFinished, vi } from 'vitest';
import { KeyedQueue } from './keyed-queue.ts';

it('starts nothing beside work that still runs, though the last in line has given up', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const queue = new KeyedQueue();
  const events: string[] = [];
  const end = Promise.withResolvers<void>();
  const slow = queue.run('v', () => end.promise.then(() => events.push('slow')));
  const late = queue.run('v', async () => events.push('late')).catch((error: unknown) => error);
  await vi.advanceTimersByTimeAsync(31_000);
  expect(await late).toMatchObject({ code: 'DEADLINE' });
  const next = queue.run('v', async () => events.push('next'));
  await vi.advanceTimersByTimeAsync(1_000);
  end.resolve();
  await Promise.all([slow, next]);
  expect(events).toEqual(['slow', 'next']);
});
