import { expect, test } from 'vitest';
import { isAtOneRound, type ListedCopy } from './between-rounds.ts';

/** A copy with these snapshots, oldest first. 'group' is the one in question. */
function copy(...names: string[]): ListedCopy {
  const snapshots = names.map((name, generation) => ({
    name: name === 'group' ? name : `holdfast-${name}`,
    generation,
  }));
  return { snapshots, taken: snapshots.find(({ name }) => name === 'group')?.generation };
}

test('copies show one instant when their newest round is the same', () => {
  expect(isAtOneRound([copy('mirror-1', 'mirror-2'), copy('mirror-2', 'backup-a')])).toBe(true);
  expect(isAtOneRound([copy('mirror-2', 'group'), copy('receive-1', 'mirror-2', 'group')])).toBe(
    true,
  );
});

test.for<[string, ListedCopy, ListedCopy]>([
  ['one has the next round', copy('mirror-1', 'mirror-2'), copy('mirror-1')],
  ['one is receiving it', copy('mirror-1', 'receive-1'), copy('mirror-1')],
  ['neither has a round', copy(), copy()],
  ['a round has ended since', copy('group', 'mirror-2'), copy('group', 'mirror-2')],
])('they do not when %s', ([, ...copies]) => {
  expect(isAtOneRound(copies)).toBe(false);
});
