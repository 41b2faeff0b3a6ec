import { HoldfastError } from '@holdfast/protocol';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import type { EventFields } from './log.ts';
import { type WorkerRound, Workers } from './workers.ts';

const RETRY_MS = 1_000;
let events: string[];
let workers: Workers;

beforeEach(() => {
  vi.useFakeTimers({ now: 0 });
  events = [];
  const note = ({ event }: EventFields): void => void events.push(event);
  workers = new Workers({ debug: () => {}, info: note, warn: note }, Date.now);
});
afterEach(() => void vi.useRealTimers());

/** Starts a worker, and notes the second at which each round begins. */
function start(round: WorkerRound) {
  const seconds: number[] = [];
  const worker = workers.add('trash', RETRY_MS, (signal, failed) => {
    seconds.push(Date.now() / 1_000);
    return round(signal, failed);
  });
  worker.start();
  return { worker, seconds };
}

const broken: WorkerRound = () => Promise.reject(new TypeError('x is not a function'));

it('doubles the pause after each rejected round, up to eight times', async () => {
  const { seconds } = start(broken);
  await vi.advanceTimersByTimeAsync(23_000);
  expect(seconds).toEqual([0, 1, 3, 7, 15, 23]);
  expect([...workers.failures]).toEqual([['trash', 6]]);
});

it('calls a worker failing after a minute, says so once, and takes it back after a good round', async () => {
  let isBroken = true;
  start((...given) => (isBroken ? broken(...given) : Promise.resolve(RETRY_MS)));
  await vi.advanceTimersByTimeAsync(59_000);
  expect([workers.failing(), events]).toEqual([[], []]);
  await vi.advanceTimersByTimeAsync(20_000);
  expect(workers.failing()).toEqual([
    { name: 'trash', failures: 13, failure: 'x is not a function' },
  ]);
  isBroken = false;
  await vi.advanceTimersByTimeAsync(8_000);
  expect([workers.failing(), events]).toEqual([[], ['worker.failing', 'worker.recovered']]);
});

it.each(['NO_QUORUM', 'ENOSPC'] as const)('only counts %s, and keeps its pace', async (code) => {
  start(() => Promise.reject(new HoldfastError(code)));
  await vi.advanceTimersByTimeAsync(99_000);
  expect([workers.failing(), events, [...workers.failures]]).toEqual([[], [], [['trash', 100]]]);
});

it('keeps the pace of a round that goes on after errors, and no outage hides the real one', async () => {
  const { seconds } = start(async (_signal, failed) => {
    failed(new HoldfastError('NO_QUORUM'));
    failed(new Error('one volume'));
    failed(new HoldfastError('NO_QUORUM'));
    return 30_000;
  });
  await vi.advanceTimersByTimeAsync(60_000);
  expect(seconds).toEqual([0, 30, 60]);
  expect(workers.failing()).toEqual([{ name: 'trash', failures: 3, failure: 'one volume' }]);
});

it('forgets the failures of a worker that was stopped, as when its shard is led elsewhere', async () => {
  const { worker } = start(broken);
  await vi.advanceTimersByTimeAsync(70_000);
  expect(workers.failing()).toHaveLength(1);
  await worker.stop();
  expect(workers.failing()).toEqual([]);
  worker.start();
  await vi.advanceTimersByTimeAsync(10_000);
  expect(workers.failing()).toEqual([]);
});

it('does not count the error with which a stop ends a round', async () => {
  const { worker } = start(
    (signal) => new Promise((_, reject) => signal.addEventListener('abort', reject)),
  );
  await vi.advanceTimersByTimeAsync(1);
  await worker.stop();
  expect([...workers.failures]).toEqual([['trash', 0]]);
});
