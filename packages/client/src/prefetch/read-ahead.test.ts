import type { InodeNumber, NodeReference, VolumeNumber } from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { Readers, type Stretch } from './read-ahead.ts';

const KIB = 1024;
const MIB = 1024 * KIB;
const FILE = node(2);

function node(ino: number): NodeReference {
  return { volume: 1 as VolumeNumber, ino: ino as InodeNumber };
}

describe('who reads on and on', () => {
  it('has ever more brought ahead, up to a bound, and nothing twice', () => {
    const readers = new Readers(64 * MIB);
    let ahead = 0;
    let steps = 0;
    const begins: number[] = [];
    const wanted: number[] = [];
    for (let at = 0; at < 64 * MIB; at += 4 * KIB) {
      const stretch = readers.read(FILE, at, 4 * KIB);
      if (stretch !== undefined) {
        begins.push(stretch.from);
        wanted.push(Math.max(ahead, at + 4 * KIB));
        ahead = stretch.to;
        steps += 1;
      }
      expect(ahead).toBeGreaterThan(at + 4 * KIB);
      expect(ahead - at).toBeLessThanOrEqual(8 * MIB + 4 * KIB);
    }
    expect(begins).toEqual(wanted);
    expect(ahead).toBeGreaterThan(67 * MIB);
    expect(steps).toBeLessThan(25);
  });

  it('is told apart from who reads here and there', () => {
    const readers = new Readers();
    expect(readers.read(FILE, 5 * MIB, KIB)).toBeUndefined();
    expect(readers.read(FILE, 3 * MIB, KIB)).toBeUndefined();
    expect(readers.read(FILE, 3 * MIB + KIB, KIB)?.from).toBe(3 * MIB + 2 * KIB);
    expect(readers.read(FILE, 9 * MIB, KIB)).toBeUndefined();
  });

  /** How many reads of 64 KiB, at so many times that, found their bytes not brought ahead. */
  function missesOf(places: readonly number[]): number {
    const readers = new Readers();
    const brought: Stretch[] = [];
    return places.filter((place) => {
      const at = place * 64 * KIB;
      const stretch = readers.read(FILE, at, 64 * KIB);
      if (stretch !== undefined) brought.push(stretch);
      return !brought.some(({ from, to }) => from <= at && at < to);
    }).length;
  }
  const IN_A_ROW = Array.from({ length: 1000 }, (_, place) => place);

  it('may be one of 32 in a file, but not one of 33', () => {
    const inTurn = (count: number): number[] =>
      IN_A_ROW.map((read) => (1 + (read % count)) * 1000 + Math.floor(read / count));
    expect(missesOf(inTurn(32))).toBe(2 * 32);
    expect(missesOf(inTurn(33))).toBe(1000);
  });

  it('may leave out a little, but not much', () => {
    expect(missesOf(IN_A_ROW.filter((place) => place % 5 < 3))).toBe(1);
    expect(missesOf(IN_A_ROW.map((place) => place * 7))).toBe(999);
  });

  it('gets little at first in the middle of a file', () => {
    const readers = new Readers();
    const ends = Array.from(
      { length: 1024 },
      (_, page) => readers.read(FILE, MIB + page * 8 * KIB, 8 * KIB)?.to ?? 0,
    );
    expect(ends[1]).toBe(MIB + 24 * KIB);
    expect(Math.max(...ends)).toBeGreaterThanOrEqual(13 * MIB);
  });

  it('may begin anew from the front, and has to go on from there', () => {
    const readers = new Readers();
    readers.read(FILE, 0, MIB);
    readers.read(FILE, MIB, MIB);
    expect(readers.read(FILE, 0, MIB)).toBeUndefined();
    expect(readers.read(FILE, MIB, MIB)?.from).toBe(2 * MIB);
  });

  it('is remembered for each file, the last thousand', () => {
    const readers = new Readers();
    readers.read(FILE, 7 * MIB, KIB);
    readers.read(node(3), 7 * MIB, KIB);
    expect(readers.read(FILE, 7 * MIB + KIB, KIB)).toBeDefined();
    for (let ino = 10; ino < 1_034; ino++) readers.read(node(ino), MIB, KIB);
    expect(readers.read(FILE, 7 * MIB + 2 * KIB, KIB)).toBeUndefined();
  });
});
