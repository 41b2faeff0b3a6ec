import {
  type Attributes,
  type InodeNumber,
  ROOT_INODE,
  type VolumeNumber,
} from '@holdfast/protocol';
import { beforeEach, expect, it, vi } from 'vitest';
import { HeldEntries } from './held-entries.ts';

const VOLUME = 1 as VolumeNumber;
const WANTED = { after: 0, count: 9 };
let held: HeldEntries;

function list(names = 'abcdefghix'): void {
  const entries = Array.from(names, (name, cookie) => ({
    name,
    cookie,
    attributes: { ino: cookie + 2 } as Attributes,
    ...(name !== 'x' && { isHeld: true as const }),
  }));
  held.listed(VOLUME, ROOT_INODE, WANTED, { entries, end: true });
}

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['performance'] });
  held = new HeldEntries();
  list();
  return () => void vi.useRealTimers();
});

/** Looks up names of one letter. Returns those that have the page listed again. */
const relisting = (names: string, { isOwn = false } = {}): string[] =>
  Array.from(names).filter((name) => {
    held.lookedUp(VOLUME, { parent: ROOT_INODE, name });
    return held.missed(VOLUME, { parent: ROOT_INODE, name }, () => isOwn)?.ino === ROOT_INODE;
  });

it('lists the page again once, at the second held name', () => {
  expect(relisting('ccxba')).toEqual(['b']);
});

it('does at the first name of the page, unless that was the only one looked up last time', () => {
  const rounds = ['abc', 'a', 'ax', 'abc', 'abc'].map((names) => {
    list();
    return relisting(names).join('');
  });
  expect(rounds).toEqual(['a', 'a', '', 'b', 'a']);
});

it('does not for a few, into which it can peek', () => {
  list('abcdefgh');
  expect(relisting('abc')).toEqual([]);
});

it('does for a few, once, when a program goes through the files of one', () => {
  list('abc');
  relisting('a');
  const pages = Array.from('ppppqrst', (name) =>
    held.missed(VOLUME, { parent: 2 as InodeNumber, name }, () => false),
  );
  expect(pages.filter(Boolean)).toHaveLength(1);
  expect(pages.at(-2)).toEqual({ ...WANTED, ino: ROOT_INODE });
});

it('does not for what this host holds itself', () => {
  expect(relisting('abc', { isOwn: true })).toEqual([]);
});

it('does not long after the listing', () => {
  vi.advanceTimersByTime(5_001);
  expect(relisting('abc')).toEqual([]);
});

it('does not count the same name in another directory or volume', () => {
  held.missed(VOLUME, { parent: 9 as InodeNumber, name: 'a' }, () => false);
  held.missed(2 as VolumeNumber, { parent: ROOT_INODE, name: 'a' }, () => false);
  expect(relisting('bc')).toEqual(['c']);
});
