import { HoldfastError, type Operation } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { StoreAllowance, takesSpace } from './enospc-reserve.ts';

it('keeps the reserve for removals, and for writes that programs were already told of', () => {
  const write = { op: 'write-extents' };
  const operations = [write, { op: 'unlink' }, { op: 'batch', steps: [{ operation: write }] }];
  expect((operations as Operation[]).map(takesSpace)).toEqual([true, false, false]);
  const allocations = ['zero', 'punch'].map((mode) => ({ op: 'fallocate', mode }));
  expect((allocations as Operation[]).map(takesSpace)).toEqual([true, false]);
});

it('lets a MiB of small mapped stores pass a full disk, and more only after it had free space', async () => {
  const allowance = new StoreAllowance();
  const write = { op: 'write-extents' } as Operation;
  const store = { ...write, keepSize: true };
  const fullDisk = async (isRefused: boolean) =>
    !isRefused || Promise.reject(new HoldfastError('ENOSPC'));
  const passes = (operation: Operation, bytes: number) =>
    allowance.run(operation, bytes, fullDisk).catch(() => false);
  expect(await passes(write, 1)).toBe(false);
  expect(await passes(store, 65_537)).toBe(false);
  for (let count = 0; count < 16; count++) expect(await passes(store, 65_536)).toBe(true);
  expect(await passes({ op: 'unlink' } as Operation, 1)).toBe(true);
  expect(await passes(store, 1)).toBe(false);
  await allowance.run(write, 1, async () => {});
  expect(await passes(store, 1)).toBe(true);
});

it('counts no stores while there is free space', async () => {
  const allowance = new StoreAllowance();
  const store = { op: 'write-extents', keepSize: true } as Operation;
  for (let count = 0; count < 16; count++) await allowance.run(store, 65_536, async () => {});
  const fullDisk = async (isRefused: boolean) =>
    !isRefused || Promise.reject(new HoldfastError('ENOSPC'));
  expect(await allowance.run(store, 65_536, fullDisk)).toBe(true);
});
