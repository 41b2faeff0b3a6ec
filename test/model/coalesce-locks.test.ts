/** Few owners and ranges, so that they meet far more often than in held.test.ts. */
import type { InodeNumber, LockRequest, Operation } from '@holdfast/protocol';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { coalesceLocks } from '../../packages/client/src/write-back/coalesce/locks.ts';
import { ModelLocks } from './model-locks.ts';

const OWNERS = ['a', 'b'];
const FILES = [0, 1] as InodeNumber[];
const RANGES = [
  [0, 1],
  [1, 2],
  [0, 2],
  [0, Number.MAX_SAFE_INTEGER],
] as const;

/** Every request of these owners for these ranges. */
const REQUESTS = OWNERS.flatMap((owner) =>
  RANGES.flatMap(([start, end]) =>
    (['read', 'write', 'unlock'] as const).map(
      (type): LockRequest => ({ family: 'posix', type, start, end, owner, pid: 1 }),
    ),
  ),
);

const BATCH = fc.array(
  fc.record({
    op: fc.constant('set-lock' as const),
    ino: fc.constantFrom(...FILES),
    lock: fc.constantFrom(...REQUESTS),
  }),
  { maxLength: 40, size: 'max' },
);

/** False: it met another owner's lock. */
function isApplied(files: readonly ModelLocks[], operation: Operation): boolean {
  if (operation.op === 'set-lock')
    return files[operation.ino]?.set(operation.lock.owner, operation.lock) === true;
  if (operation.op === 'release-locks')
    files[operation.ino]?.drop((owner) => owner === operation.owner);
  return true;
}

function conflictsIn(files: readonly ModelLocks[]): boolean[] {
  return files.flatMap((locks) => REQUESTS.map((lock) => locks.conflicts(lock.owner, lock)));
}

it('gives the shard the locks of the holder, without a conflict on the way', async () => {
  const property = fc.property(fc.array(BATCH), (batches) => {
    const holder = FILES.map(() => new ModelLocks());
    const shard = FILES.map(() => new ModelLocks());
    for (const batch of batches) {
      const done = batch.filter((operation) => isApplied(holder, operation));
      const sent = coalesceLocks(done.map((operation) => ({ timeNs: 1n, operation, answer: {} })));
      expect(sent.filter(({ operation }) => !isApplied(shard, operation))).toEqual([]);
      expect(conflictsIn(shard)).toEqual(conflictsIn(holder));
    }
  });
  await fc.assert(property, { numRuns: 500 });
});
