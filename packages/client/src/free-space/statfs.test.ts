import { expect, it } from 'vitest';
import { spaceOfPeers } from './statfs.ts';

it.each([
  [[], 0],
  [[90], 90],
  [[90, 10], 10],
  [[90, 90, 90], 90],
  [[0, 90, 90], 60],
  [[0, 0, 90], 0],
  [[1, 2, 90], 3],
])('peers with %j bytes free have space for %i', (free, room) => {
  const known = free.map((freeBytes) => ({ totalBytes: 100, freeBytes }));
  expect(spaceOfPeers(known, known.length).freeBytes).toBe(room);
});

it('does not take a peer that has not answered for full', () => {
  const known = [0, 90].map((freeBytes) => ({ totalBytes: 100, freeBytes }));
  expect(spaceOfPeers(known, 3).freeBytes).toBe(30);
});
