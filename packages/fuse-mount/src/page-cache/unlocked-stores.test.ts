import { HoldfastError, type NodeReference } from '@holdfast/protocol';
import { expect, it, vi } from 'vitest';
import { OpenInodes } from '../inodes/open-inode.ts';
import { UnlockedStores } from './unlocked-stores.ts';

const FILE = { volume: 1, ino: 5 } as NodeReference;
const ELSEWHERE = { volume: 2, ino: 5 } as NodeReference;

function begin(isDelegated = true) {
  const writeBack = vi.fn<(node: NodeReference) => Promise<void>>(async () => {});
  const inodes = new OpenInodes();
  const stores = new UnlockedStores({
    inodes,
    isDelegated: () => isDelegated,
    writeBack,
    inTime: (work) => work,
  });
  return { inodes, writeBack, stores };
}

it('writes back before the unlock where others can lock', async () => {
  const { stores, writeBack } = begin(false);
  await stores.unlocking(FILE);
  expect(writeBack.mock.calls).toEqual([[FILE]]);
});

it('writes a file back once, when its write delegation ends', async () => {
  const { stores, writeBack } = begin();
  for (const node of [FILE, FILE, ELSEWHERE]) await stores.unlocking(node);
  expect(writeBack).not.toHaveBeenCalled();
  await stores.writeBack(FILE.volume);
  await stores.writeBack(FILE.volume);
  expect(writeBack.mock.calls).toEqual([[FILE]]);
});

it('puts nothing off for a file while it is linked, and leaves the others alone', async () => {
  const { stores, writeBack } = begin();
  for (const node of [FILE, { ...FILE, ino: 6 } as NodeReference]) await stores.unlocking(node);
  await stores.linking(FILE, () => stores.unlocking(FILE));
  await stores.unlocking(FILE);
  expect(writeBack.mock.calls).toEqual([[FILE], [FILE]]);
});

it('tries again after an outage, unless the file was closed', async () => {
  const { inodes, stores, writeBack } = begin();
  await stores.unlocking(FILE);
  writeBack.mockRejectedValue(new HoldfastError('DEADLINE'));
  await expect(stores.writeBack()).rejects.toMatchObject({ code: 'DEADLINE' });
  await expect(stores.writeBack()).rejects.toMatchObject({ code: 'DEADLINE' });
  inodes.drop(inodes.ensure(FILE));
  await stores.writeBack();
});

it('leaves nothing for later when the daemon stops', async () => {
  const { stores, writeBack } = begin();
  await stores.unlocking(FILE);
  await stores.stop();
  await stores.unlocking(ELSEWHERE);
  expect(writeBack.mock.calls).toEqual([[FILE], [ELSEWHERE]]);
});

it('does not forget an unlock that comes during a write-back', async () => {
  const { stores, writeBack } = begin();
  await stores.unlocking(FILE);
  writeBack.mockImplementationOnce((node) => stores.unlocking(node));
  await stores.writeBack();
  await stores.writeBack();
  expect(writeBack).toHaveBeenCalledTimes(2);
});
