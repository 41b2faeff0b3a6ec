import { closeSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { NotifierThreads, SPARE_THREAD_MS } from './notifier-threads.ts';

const message = (value: number): Buffer => Buffer.from([5, 0, 0, 0, value]);
const queueOf = (values: number[], taken = 0) => ({
  messages: values.map(message),
  taken: new Int32Array(new SharedArrayBuffer(4)).fill(taken),
});

it('uses a thread again, starts another while it is busy, and ends all that are not needed', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-notifier-'));
  const path = join(directory, 'device');
  const descriptor = openSync(path, 'a');
  const ends: Promise<unknown>[] = [];
  const onWorker: NodeJS.WorkerListener = (thread) =>
    void ends.push(new Promise((resolve) => thread.once('exit', resolve)));
  process.on('worker', onWorker);
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => {
    vi.useRealTimers();
    process.off('worker', onWorker);
    closeSync(descriptor);
    rmSync(directory, { recursive: true });
  });
  const threads = new NotifierThreads(descriptor);

  const begun = queueOf([9, 1, 2], 1);
  await threads.send(begun);
  expect(begun.taken[0]).toBeGreaterThanOrEqual(3);
  await threads.send(queueOf([3]));
  expect(readFileSync(path)).toEqual(Buffer.concat([1, 2, 3].map(message)));
  expect(ends).toHaveLength(1);
  expect(await Promise.all([4, 5].map((one) => threads.send(queueOf([one]))))).toEqual([
    true,
    true,
  ]);
  expect(ends).toHaveLength(2);
  vi.advanceTimersByTime(SPARE_THREAD_MS);
  expect(threads.hasSpare).toBe(false);
  await Promise.all(ends);
});
