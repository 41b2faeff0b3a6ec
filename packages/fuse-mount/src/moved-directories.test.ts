import type { NodeAnswer, NodeReference } from '@holdfast/protocol';
import { expect, it, onTestFinished, vi } from 'vitest';
import {
  DIRECTORIES_MAX,
  DROP_MS_MAX,
  type KernelName,
  MovedDirectories,
} from './moved-directories.ts';

const node = (ino: number) => ({ volume: 1, ino }) as NodeReference;
const at = (parent: number, name = 'job'): KernelName => ({ parent: node(parent), name });
const inode = (ino: number, kind = 'directory') =>
  ({ node: node(ino), attributes: { kind } }) as NodeAnswer;

async function knowingJob() {
  const drop = vi.fn<(place: KernelName) => Promise<void>>(async () => {});
  const directories = new MovedDirectories(drop);
  await directories.found(at(1), inode(9));
  return { drop, directories };
}

it('drops the last name of a directory that turns up under another parent, and no other', async () => {
  const { drop, directories } = await knowingJob();
  for (const place of [at(1), at(1, 'renamed'), at(2), at(2)])
    await directories.found(place, inode(9));
  expect(drop.mock.calls).toEqual([[at(1, 'renamed')]]);
});

it('leaves an old name that stands for something else by now', async () => {
  const { drop, directories } = await knowingJob();
  await directories.found(at(1), inode(10, 'file'));
  await directories.found(at(2), inode(9));
  expect(drop).not.toHaveBeenCalled();
});

it('follows the renames of this host', async () => {
  const { drop, directories } = await knowingJob();
  directories.renamed(at(1), at(2), { isExchange: false });
  directories.renamed(at(3), at(2), { isExchange: true });
  await directories.found(at(4), inode(9));
  expect(drop.mock.calls).toEqual([[at(3)]]);
});

it('does not wait for good for a drop that waits for the lookup', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const { drop, directories } = await knowingJob();
  drop.mockReturnValue(new Promise(() => {}));
  const waiting = directories.found(at(2), inode(9));
  await vi.advanceTimersByTimeAsync(DROP_MS_MAX);
  await expect(waiting).resolves.toBeUndefined();
});

it('forgets the oldest of too many', async () => {
  const { directories } = await knowingJob();
  for (let count = 0; count < DIRECTORIES_MAX; count++)
    void directories.found(at(1, `d${count}`), inode(10 + count));
  expect(directories.found(at(2), inode(9))).toBeUndefined();
});
