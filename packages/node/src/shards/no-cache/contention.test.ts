import type { Position } from '@holdfast/metadata';
import type { InodeNumber, NoCacheSubtree, SessionId } from '@holdfast/protocol';
import { beforeEach, describe, expect, it } from 'vitest';
import {
  Contention,
  IN_A_ROW_MAX,
  TREE_BRANCHES_MIN,
  TURN_MS,
  TURNS_TO_STOP,
  WINDOW_MS,
} from './contention.ts';

const [A, B] = ['a', 'b'] as unknown as [SessionId, SessionId];
const SITE = 2 as InodeNumber;
const VAR = 3 as InodeNumber;
const PART = { ino: VAR };

const at = (isDirectory: boolean, ino: number, ...above: number[]): Position =>
  ({ ino, isDirectory, above: [...above, SITE, 1], part: undefined }) as unknown as Position;
const DIRECTORY = at(true, VAR);
const file = (ino: number): Position => at(false, ino, VAR);

let contention: Contention;
let nowMs: number;

beforeEach(() => {
  contention = new Contention();
  nowMs = 0;
});

/** Two sessions take turns to read and change something, until caching should stop. */
function inTurn(
  count: number,
  where: (index: number) => Position,
  everyMs = TURN_MS,
): NoCacheSubtree | undefined {
  for (let index = 0; index < count; index++) {
    nowMs += everyMs;
    const session = index % 2 === 0 ? A : B;
    contention.looked(session, where(index));
    const part = contention.changed(session, where(index), nowMs);
    if (part !== undefined) return part;
  }
  return undefined;
}

describe('what becomes a no-cache subtree', () => {
  it('is a directory that two hosts keep changing', () => {
    expect(inTurn(TURNS_TO_STOP, () => DIRECTORY)).toBeUndefined();
    expect(inTurn(1, () => DIRECTORY)).toEqual(PART);
  });

  it('is a directory above a busy delegation only when it is changed very often', () => {
    const aboveDelegation = (): Position => {
      contention.busyAt(at(true, 9, VAR), nowMs);
      return DIRECTORY;
    };
    expect(inTurn(100, aboveDelegation, 500)).toBeUndefined();
    expect(inTurn(100, aboveDelegation, 350)).toEqual(PART);
  });

  it('stays no-cache for a whole window, also above a busy delegation', () => {
    contention.calmAmong([PART], nowMs);
    contention.busyAt(at(true, 9, VAR), nowMs);
    expect(contention.calmAmong([PART], nowMs + 1_000)).toEqual([]);
  });

  it('is only the file when they keep changing one, else its directory', () => {
    expect(inTurn(100, () => file(9))).toEqual({ ino: 9 });
    expect(inTurn(100, (index) => file(10 + index))).toEqual(PART);
  });

  it('is the tree when they change many directories of it', () => {
    const where = (index: number): Position => at(true, 100 + index, 10 + (index % 32), VAR);
    expect(inTurn(100, where)).toEqual({ ino: VAR, isTree: true });
  });

  it('is nothing while each keeps to a few directories of its own, or they only share the root', () => {
    const own = (index: number): Position => at(true, 10 + (index % (TREE_BRANCHES_MIN - 2)), VAR);
    expect(inTurn(100, own)).toBeUndefined();
    const inRoot = (index: number) => ({ ...at(true, 100 + index), above: [1 as InodeNumber] });
    expect(inTurn(100, inRoot)).toBeUndefined();
  });

  it('is nothing after a short rush, or when changes are seldom', () => {
    expect(inTurn(100, () => DIRECTORY, 10)).toBeUndefined();
    nowMs += WINDOW_MS;
    expect(inTurn(100, () => DIRECTORY, 1_500)).toBeUndefined();
  });

  it('is a directory that one host changes and another one watches, unless holding it serves better', () => {
    const watched = (between: () => void): NoCacheSubtree | undefined => {
      contention = new Contention();
      for (let turn = 0; turn < 100; turn++) {
        contention.looked(B, DIRECTORY);
        nowMs += TURN_MS;
        const part = contention.changed(A, DIRECTORY, nowMs);
        if (part !== undefined) return part;
        between();
      }
      return undefined;
    };
    expect(watched(() => {})).toEqual(PART);
    expect(watched(() => contention.held([VAR], nowMs))).toBeUndefined();
    const besideReader = (heldMs: number) => (): void => {
      for (let look = 0; look < 8; look++) contention.looked(B, at(true, 4));
      nowMs += heldMs;
      contention.held([VAR], nowMs);
    };
    expect([watched(besideReader(100)), watched(besideReader(600))]).toEqual([PART, undefined]);
    // More changes than queries.
    expect(watched(() => contention.changed(A, DIRECTORY, nowMs))).toBeUndefined();
  });
});

describe('a no-cache subtree', () => {
  const inside = { ...file(9), part: PART };
  const isCalm = (): boolean => contention.calmAmong([PART], nowMs).length > 0;

  it('stays so for a while with a new leader, and as long as hosts take turns', () => {
    expect(isCalm()).toBe(false);
    inTurn(100, () => inside);
    expect(isCalm()).toBe(false);
    nowMs += WINDOW_MS;
    expect(isCalm()).toBe(true);
  });

  it.each([
    ['soon', 10, DIRECTORY, true],
    ['slowly', TURN_MS, DIRECTORY, false],
    ['elsewhere', 10, at(true, 4), false],
  ])('ends as a file when its directory is busy (changes come %s)', (_, everyMs, where, ends) => {
    const part = { ino: 9 as InodeNumber };
    contention.calmAmong([part], nowMs);
    for (let change = 0; change < IN_A_ROW_MAX; change++) {
      inTurn(2, () => ({ ...inside, part }), everyMs);
      contention.changed(A, where, nowMs);
    }
    expect(contention.calmAmong([part], nowMs)).toEqual(ends ? [part] : []);
  });

  it('is cached again as soon as one host has it to itself', () => {
    expect(isCalm()).toBe(false);
    for (let change = 0; change < IN_A_ROW_MAX; change++) contention.changed(A, inside, nowMs);
    expect(isCalm()).toBe(true);
  });
});
