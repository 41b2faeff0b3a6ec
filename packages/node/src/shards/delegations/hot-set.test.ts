import { type InodeNumber, ROOT_INODE, type SessionId } from '@holdfast/protocol';
import { beforeEach, expect, it } from 'vitest';
import { HotSet } from './hot-set.ts';

const [A, B] = ['a' as SessionId, 'b' as SessionId];
const DIRECTORY = 2 as InodeNumber;
let places: HotSet;
let nowMs = 0;
let files = 10;
beforeEach(() => {
  places = new HotSet();
});

/** Changes new files of DIRECTORY. Returns what the last change is told. */
function work(times: number, pauseMs: number, session = A): InodeNumber | undefined {
  return Array.from({ length: times }, () => {
    nowMs += pauseMs;
    return places.changed(
      session,
      { ino: files++ as InodeNumber, above: [DIRECTORY, ROOT_INODE] },
      nowMs,
    );
  }).at(-1);
}

it.each([
  ['few changes', 7, 1_000],
  ['a short job', 20, 20],
  ['long breaks', 20, 9_000],
])('finds no steady place in %s', (_, times, pauseMs) => {
  expect(work(times, pauseMs)).toBeUndefined();
});

it.each<[string, () => unknown]>([
  ['changes it', () => work(1, 100, B)],
  ['looks at it', () => places.looked(B, [DIRECTORY])],
])('finds a directory steady until another session %s', (_, disturb) => {
  work(7, 100);
  places.looked(A, [DIRECTORY]);
  expect(work(1, 100)).toBe(DIRECTORY);
  disturb();
  expect(work(7, 100)).toBeUndefined();
});

it('finds the directory of a slow task steady', () => {
  expect(work(8, 7_000)).toBe(DIRECTORY);
});

it('names a steady file rather than its directory', () => {
  const log = { ino: 3 as InodeNumber, above: [DIRECTORY, ROOT_INODE] };
  const told = Array.from({ length: 8 }, (_, change) => places.changed(A, log, 100 * change));
  expect(told.at(-1)).toBe(log.ino);
});
