import { type InodeNumber, LIMITS } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { SharedDirectories } from './shared-directories.ts';

const [JOBS, OWN] = [2, 3] as [InodeNumber, InodeNumber];

it('takes a directory for shared that others want soon, for some seconds', () => {
  let nowMs = 0;
  const shared = new SharedDirectories(() => nowMs);
  shared.held([OWN]);
  nowMs += 60_000;
  shared.held([OWN, JOBS]);
  expect([shared.recalled(OWN), shared.recalled(JOBS)]).toEqual([false, true]);
  expect(shared.all).toEqual([JOBS]);
  nowMs += 10_000;
  expect(shared.all).toEqual([]);
  shared.held([JOBS]);
  // Else two hosts that do work in one directory would take it from each other without a pause.
  expect(shared.recalled(JOBS)).toBe(false);
});

it('names no more of them than a shard takes', () => {
  const shared = new SharedDirectories(() => 0);
  for (let ino = 2; ino < 1000; ino++) {
    shared.held([ino as InodeNumber]);
    shared.recalled(ino as InodeNumber);
  }
  expect(shared.all).toHaveLength(LIMITS.delegatedDirectoriesMax);
  expect(shared.all).toContain(999);
  shared.othersAt([1000 as InodeNumber]);
  expect(shared.all).toHaveLength(LIMITS.delegatedDirectoriesMax);
  expect(shared.all).toContain(1000);
});
