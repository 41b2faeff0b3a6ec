import { GROUP_RESTORE, type VolumeNumber } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import type { RegistryChange } from './commands.ts';
import { begun } from './testing/registry-bench.ts';

const volume = 101 as VolumeNumber;

/** A volume that a rebuild has made. Each function answers the mark that it leaves. */
function rebuilt(hasBackup: boolean) {
  const { state } = begun();
  let count = 0;
  const apply = (change: RegistryChange) => {
    const command = { v: 1, id: `m${count++}`, time: '2026-01-01T00:00:00.000Z', change } as const;
    expect(state.apply(command)).toMatchObject({ ok: true });
    return state.volume(volume)?.mark;
  };
  return {
    made: apply({
      op: 'create-volume',
      name: 'v',
      policy: {},
      rebuilt: { numberAbove: 100, hasBackup },
    }),
    begin: (restore: string) =>
      apply({ op: 'mark-incomplete', volume, restore, kept: `before-${restore}` }),
    finish: (restore: string) => apply({ op: 'unmark-incomplete', volume, restore }),
    accept: () => apply({ op: 'unmark-incomplete', volume }),
    restoreWhole: () => apply({ op: 'note-restored', volume, backupId: 'ab'.repeat(32) }),
  };
}

it('keeps a mark, with the first snapshot, until each restore has finished', () => {
  const { made, begin, finish } = rebuilt(true);
  expect(made).toBeUndefined();
  for (const restore of ['a', 'b', 'a']) begin(restore);
  expect(finish('a')).toEqual({ kept: 'before-a', restores: ['b'] });
  expect(finish('b')).toBeUndefined();
});

it('keeps the mark of a volume without a backup until it gets all of one', () => {
  const { made, begin, finish, restoreWhole } = rebuilt(false);
  begin('part');
  expect([made, finish('part')]).toEqual(Array(2).fill({ hasNoBackup: true, restores: [] }));
  expect(restoreWhole()).toBeUndefined();
});

it('keeps a restored volume marked while its group is not', () => {
  const { begin, restoreWhole } = rebuilt(true);
  for (const restore of ['a', GROUP_RESTORE]) begin(restore);
  expect(restoreWhole()?.restores).toEqual([GROUP_RESTORE]);
});

it('forgets no restore, however many were interrupted', () => {
  const { begin, finish, accept } = rebuilt(true);
  const restores = Array.from({ length: 100 }, (_, at) => String(at));
  for (const restore of restores) begin(restore);
  expect(restores.slice(0, -1).map(finish).at(-1)).toBeDefined();
  expect(accept()).toBeUndefined();
});
