import type { ListedEntry, NodeReference } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { FRESH_MAX, FreshEntries } from './fresh-entries.ts';

const parent = { volume: 1, ino: 1 } as NodeReference;

function file(ino: number, more: object = {}): ListedEntry {
  const node = { ...parent, ino };
  return { node, name: 'f', validMs: 1_000, attributes: { kind: 'file' }, ...more } as ListedEntry;
}

function after(...entries: readonly ListedEntry[]): FreshEntries {
  const fresh = new FreshEntries();
  for (const entry of entries) fresh.told(parent, entry, 0);
  return fresh;
}

it('has a file for half of the time for which the kernel may keep it', () => {
  const fresh = after(file(2));
  expect([499, 500].map((nowMs) => fresh.has(parent, file(2), nowMs))).toEqual([true, false]);
});

it('has a file only under the name that the kernel got', () => {
  const fresh = after(file(2));
  expect(fresh.has(parent, file(2, { name: 'g' }), 0)).toBe(false);
  expect(fresh.has(file(3).node, file(2), 0)).toBe(false);
});

it.each([
  ['a directory', { attributes: { kind: 'directory' } }],
  ['a no-cache file', { attributes: { kind: 'file', isNoCache: true } }],
  ['a file that the kernel may not keep', { validMs: 0 }],
])('does not have %s, whatever was told before', (_, more) => {
  expect(after(file(2), file(2, more)).has(parent, file(2), 0)).toBe(false);
});

it('forgets all when it is full, and counts only what it still has', () => {
  const fresh = after(...Array.from({ length: FRESH_MAX }, (_, index) => file(2 + index)));
  fresh.forget(file(3).node);
  fresh.told(parent, file(3), 0);
  expect(fresh.has(parent, file(2), 0)).toBe(true);
  fresh.told(parent, file(2 + FRESH_MAX), 0);
  expect(fresh.has(parent, file(2), 0)).toBe(false);
});
