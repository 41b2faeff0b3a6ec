import { apply, MemoryState, partialRemoteBases, type QueryBase, view } from '@holdfast/metadata';
import {
  HoldfastError,
  INTERNAL_SESSION,
  type Operation,
  type OperationAnswer,
  type ShardId,
  type VolumeNumber,
} from '@holdfast/protocol';
import { Workers } from '@holdfast/runtime';
import { expect, it, onTestFinished, vi } from 'vitest';
import { BaseCopier } from './base-copier.ts';

const BASE = 1 as VolumeNumber;
const BOUNDS = { quotaBytes: 0, quotaInodes: 0 };

function run(state: MemoryState, volume: number, operation: Operation): OperationAnswer {
  const numbers = { sequence: 1, answeredBelow: 1, timeNs: 1n, volume: volume as VolumeNumber };
  const result = apply(state, { v: 1, session: INTERNAL_SESSION, ...numbers, operation });
  if (result.ok) return result.answer;
  throw new Error(result.message);
}

it('goes on with other clones while the shard of one cannot be reached', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const [base, state] = [new MemoryState(), new MemoryState()];
  run(base, BASE, { op: 'init-volume', name: 'v', mode: 0o755, uid: 0, gid: 0, ...BOUNDS });
  run(base, BASE, { op: 'create-snapshot', name: 's' });
  for (const number of [2, 3]) {
    const [by, shard] = [number as VolumeNumber, number as ShardId];
    const { held } = run(base, BASE, { op: 'hold-snapshot', snapshot: 's', generation: 1, by });
    if (held === undefined) throw new Error('nothing is held');
    const where = { shard, from: BASE, generation: 1, held };
    run(state, by, { op: 'clone-remote', name: `c${by}`, ...where, ...BOUNDS });
  }
  let [silent, failures] = [2, 0];
  const look: QueryBase = async ({ shard, volume }, wanted) => {
    if (shard !== silent) return view(base, { session: INTERNAL_SESSION, volume, view: wanted });
    failures++;
    throw new HoldfastError('NO_QUORUM');
  };
  const copier = new BaseCopier({
    workers: new Workers(),
    state,
    look,
    runInShard: async (_, volume, operation) => run(base, volume, operation),
    propose: async (page) => run(state, 0, page),
  });
  onTestFinished(() => copier.stop());
  copier.start();
  await vi.advanceTimersByTimeAsync(1_000);
  expect([(await partialRemoteBases(state)).length, failures]).toEqual([1, 1]);
  silent = 0;
  await vi.advanceTimersByTimeAsync(10_000);
  expect(await partialRemoteBases(state)).toEqual([]);
});
