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

function knowingJob() {
  const drop = vi.fn<(name: KernelName) => Promise<void>>(async () => {});
  const directories = new MovedDirectories(drop);
  const find = async (name: KernelName, isRenaming = true): Promise<void> => {
    await directories.makeWay(name, inode(9), () => isRenaming);
    directories.told(name, inode(9));
  };
  directories.told(at(1), inode(9));
  return { drop, directories, find };
}

it('lets the kernel try once to move a directory, and then drops the old name, once', async () => {
  const { drop, find } = knowingJob();
  for (const name of [at(1), at(2)]) await find(name, false);
  expect(drop).not.toHaveBeenCalled();
  for (const name of [at(2), at(2), at(2, 'renamed'), at(2, 'renamed')]) await find(name, false);
  expect(drop.mock.calls).toEqual([[at(1)]]);
});

it.each([inode(10, 'file'), undefined])(
  'leaves an old name that stands for %j by now',
  async (now) => {
    const { drop, directories, find } = knowingJob();
    directories.told(at(1), now);
    await find(at(2));
    expect(drop).not.toHaveBeenCalled();
  },
);

it('follows the renames of this host', async () => {
  const { drop, directories, find } = knowingJob();
  directories.renamed(at(1), at(2), { isExchange: false });
  directories.renamed(at(3), at(2), { isExchange: true });
  await find(at(4));
  expect(drop.mock.calls).toEqual([[at(3)]]);
});

it('does not wait for good for a drop that waits for the lookup', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const { drop, find } = knowingJob();
  drop.mockReturnValue(new Promise(() => {}));
  const waiting = find(at(2));
  await vi.advanceTimersByTimeAsync(DROP_MS_MAX);
  await expect(waiting).resolves.toBeUndefined();
});

it('forgets the oldest of too many', async () => {
  const { drop, directories, find } = knowingJob();
  for (let count = 0; count < DIRECTORIES_MAX; count++)
    directories.told(at(1, `d${count}`), inode(10 + count));
  await find(at(2));
  expect(drop).not.toHaveBeenCalled();
});
