import { type CopyOrPart, type ErasureCode, lossesTolerated, widthOf } from '@holdfast/protocol';
import { expect, test } from 'vitest';
import {
  type ChunkGoal,
  type ChunkWish,
  type ConversionStep,
  goalOf,
  type HeldRow,
  nextPhase,
} from './plan.ts';

const MIB = 2 ** 20;
const COLD: ChunkWish = {
  length: MIB,
  copyBytes: MIB + 512,
  replicas: 3,
  erasure: 2,
  isCold: true,
};
const COPY: CopyOrPart = {};

function hostsIn(zones: string) {
  const row = Array.from(zones, (zone) => ({ zone }));
  return { row, cluster: row };
}

const partsOf = (code: ErasureCode): CopyOrPart[] =>
  Array.from({ length: widthOf(code) }, (_, index) => ({ part: { ...code, index } }));
const safety = (held: HeldRow): number => lossesTolerated(held.filter((one) => one !== undefined));

function after(held: HeldRow, goal: ChunkGoal, { place, to }: ConversionStep): HeldRow {
  if (to === 'nothing') return held.with(place, undefined);
  return held.with(
    place,
    to === 'copy' || goal === 'copies' ? COPY : { part: { ...goal, index: to } },
  );
}

/** Runs a conversion to its end, and again from each state in which it could be cut off. Returns the ends. */
function endsOf(start: HeldRow, wish: ChunkWish, seen = new Set<string>()): HeldRow[] {
  if (seen.has(JSON.stringify(start))) return [];
  seen.add(JSON.stringify(start));
  const goal = goalOf(wish, start, hostsIn('abcdef'.slice(0, start.length)));
  const phase = nextPhase(goal, start, wish.replicas);
  if (phase === undefined) return [start];
  const promised = Math.min(goal === 'copies' ? wish.replicas - 1 : goal.parity, start.length - 1);
  // Steps that add are taken at once, so any of them may be the only one.
  return (phase.isFinal ? phase.steps.slice(0, 1) : phase.steps).flatMap((step) => {
    const next = after(start, goal, step);
    expect(safety(next), JSON.stringify([start, step])).toBeGreaterThanOrEqual(
      Math.min(safety(start), promised),
    );
    return endsOf(next, wish, seen);
  });
}

const [NARROW, WIDE] = [partsOf({ data: 2, parity: 1 }), partsOf({ data: 4, parity: 2 })];
const NONE = [undefined, undefined, undefined];

test.for<[string, HeldRow, Partial<ChunkWish>, { copies: number; parts: number; safety: number }]>([
  ['copies to 4+2', [COPY, COPY, COPY, ...NONE], {}, { copies: 0, parts: 6, safety: 2 }],
  ['copies to 2+1', [COPY, COPY, COPY], { erasure: 1 }, { copies: 0, parts: 3, safety: 1 }],
  ['a single copy', [undefined, COPY, undefined, ...NONE], {}, { copies: 0, parts: 6, safety: 2 }],
  [
    'five copies',
    [COPY, COPY, COPY, COPY, COPY],
    { length: 2 ** 17, replicas: 5 },
    { copies: 0, parts: 4, safety: 2 },
  ],
  ['4+2 to copies', WIDE, { erasure: 0 }, { copies: 3, parts: 0, safety: 2 }],
  ['4+2 on five hosts', WIDE.slice(1), {}, { copies: 0, parts: 5, safety: 2 }],
  ['2+1 on two hosts', NARROW.slice(1), { erasure: 1 }, { copies: 2, parts: 0, safety: 1 }],
  ['2+1 to 4+2', [...NARROW, ...NONE], {}, { copies: 0, parts: 6, safety: 2 }],
  ['a part twice', WIDE.with(0, WIDE[5] as CopyOrPart), {}, { copies: 0, parts: 6, safety: 2 }],
  [
    'a part of another code',
    WIDE.with(2, NARROW[0] as CopyOrPart),
    {},
    { copies: 0, parts: 6, safety: 2 },
  ],
])('the conversion of %s is safe wherever it is cut off, and ends', ([, start, wish, end]) => {
  const ends = endsOf(start, { ...COLD, ...wish });
  expect(ends.length).toBeGreaterThan(0);
  for (const held of ends) {
    const copies = held.filter((one) => one === COPY).length;
    const parts = held.filter((one) => one?.part).length;
    expect({ copies, parts, safety: safety(held) }).toEqual(end);
  }
});

test.for<[string, Partial<ChunkWish>, string]>([
  ['it is warm', { isCold: false }, 'abcdef'],
  ['it is one block', { length: 65_536, copyBytes: 66_048 }, 'abcdef'],
  ['compressed copies are smaller', { copyBytes: MIB / 3 }, 'abcdef'],
  ['nothing is known of its volume', { erasure: undefined }, 'abcdef'],
  ['the zones are too few', {}, 'aabbcc'],
  ['its row has a zone twice', {}, 'aabcde'],
])('a chunk keeps its copies if %s', ([, wish, zones]) => {
  expect(goalOf({ ...COLD, ...wish }, [COPY], hostsIn(zones))).toBe('copies');
});
