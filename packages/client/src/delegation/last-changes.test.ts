import { type Attributes, type InodeNumber, LIMITS, type Operation } from '@holdfast/protocol';
import { expect, it, onTestFinished, vi } from 'vitest';
import { LastChanges } from './last-changes.ts';

const [DIRECTORY, FILE] = [2, 3] as [InodeNumber, InodeNumber];

function change(changes: LastChanges, times: number): void {
  for (let i = 0; i < times; i++) changes.add({ op: 'set-attributes', ino: FILE, mode: 0o600 });
}

it('requests a file only when it is changed again and again', () => {
  const changes = new LastChanges();
  change(changes, 7);
  expect(changes.takeWish()).toEqual({ around: FILE });
  expect(changes.takeWish()).toBeUndefined();
  change(changes, 1);
  expect(changes.takeWish()).toEqual({ around: FILE, isBusy: true });
  for (let i = 0; i < 32; i++) changes.add({ op: 'unlink', parent: DIRECTORY, name: 'other' });
  change(changes, 7);
  expect(changes.takeWish()).toEqual({ around: FILE });
});

it('requests a write delegation when very many locked files are closed in a row', () => {
  const changes = new LastChanges();
  const release = { op: 'release-locks', ino: FILE, family: 'posix', owner: '1' } as const;
  for (let i = 0; i < 128; i++) changes.add(release);
  expect(changes.takeWish()).toBeUndefined();
  changes.add(release);
  expect(changes.takeWish()).toEqual({ around: FILE });
});

it('requests a directory that was just made, and not for the one in which it lies', () => {
  const changes = new LastChanges();
  const made = 4 as InodeNumber;
  const mkdir = { op: 'create', kind: 'directory', parent: DIRECTORY } as Operation;
  changes.add(mkdir, { attributes: { ino: made } as Attributes });
  expect(changes.takeWish()).toEqual({ around: made });
});

it('takes a link and an unlink of the same file for a move', () => {
  const changes = new LastChanges();
  const target = 4 as InodeNumber;
  const unlink = (ino: number) =>
    changes.add(
      { op: 'unlink', parent: DIRECTORY, name: 'a' },
      { attributes: { ino } as Attributes },
    );
  changes.add({ op: 'link', ino: FILE, parent: target, name: 'b' });
  unlink(99);
  expect(changes.takeMove()).toEqual([]);
  unlink(FILE);
  expect(changes.takeMove()).toEqual([DIRECTORY, target]);
});

it('requests a place in a no-cache subtree only when it keeps to that place', () => {
  const changes = new LastChanges();
  const unlinkIn = (parent: number): unknown => {
    const directories = [{ isNoCache: true } as Attributes];
    changes.add({ op: 'unlink', parent: parent as InodeNumber, name: 'a' }, { directories });
    return changes.takeWish();
  };
  for (let i = 0; i < 100; i++) expect(unlinkIn(10 + (i % 8))).toBeUndefined();
  for (let i = 0; i < 14; i++) expect(unlinkIn(2 + (i % 2))).toBeUndefined();
  expect(unlinkIn(2)).toEqual({ around: 2, isBusy: true });
});

it('requests steady places until they are granted or old, and for no more than a shard takes', () => {
  vi.useFakeTimers({ toFake: ['performance'] });
  onTestFinished(() => void vi.useRealTimers());
  const changes = new LastChanges();
  changes.add({ op: 'set-attributes', ino: FILE }, { steady: [DIRECTORY] });
  expect(changes.takeWish()).toEqual({ around: FILE, steady: [DIRECTORY] });
  expect(changes.takeWish()?.steady).toEqual([DIRECTORY]);
  changes.granted();
  expect(changes.takeWish()).toBeUndefined();
  changes.addSteady(Array.from({ length: 1000 }, (_, index) => (index + 2) as InodeNumber));
  expect(changes.takeWish()?.steady).toHaveLength(LIMITS.delegatedDirectoriesMax);
  vi.advanceTimersByTime(2_001);
  expect(changes.takeWish()).toBeUndefined();
});
