import type { ShardId, VolumeNumber } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { changingCopies, copyChanges } from './copy-changes.ts';

const volume = 7 as VolumeNumber;
const goal = { volume, name: 'photos', shard: 1 as ShardId, copies: 3, revision: 5 };
const told = { volume, copies: 3, revision: 5, missingBytes: 0, surplusBytes: 0 };

it('adds up what peers still have to copy, and names those that have not told it', () => {
  const peers = [
    { name: 'h1', state: 'up', copies: [{ ...told, missingBytes: 1_024 }] },
    { name: 'h2', state: 'up', copies: [{ ...told, missingBytes: 2_048, surplusBytes: 1 }] },
    // What it told is of an earlier change.
    { name: 'h3', state: 'down', copies: [{ ...told, revision: 4 }] },
    { name: 'gone', state: 'out' },
  ] as const;
  const changes = copyChanges([goal], peers);
  const left = { missingBytes: 3_072, surplusBytes: 1, uncounted: ['h3'], isCounting: false };
  expect(changes).toEqual([{ volume: 'photos', copies: 3, ...left }]);
  expect(changingCopies(changes)).toMatchObject([
    { message: expect.stringMatching(/3 KiB are still/) },
  ]);
  expect(copyChanges([goal], [{ name: 'h1', state: 'up', copies: [told] }])).toEqual([]);
});

it('warns until each peer that is up has counted after writers knew the new number', () => {
  for (const copies of [[], [{ ...told, isEarly: true }]]) {
    const changes = copyChanges([goal], [{ name: 'h1', state: 'up', copies }]);
    expect(changes).toMatchObject([{ uncounted: ['h1'] }]);
    expect(changingCopies(changes)).toMatchObject([{ code: 'copies.changing' }]);
    expect(changingCopies(copyChanges([goal], [{ name: 'h1', state: 'down', copies }]))).toEqual(
      [],
    );
  }
});
