import { PARTITION_COUNT, type PeerNumber } from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { layeredTable } from './layered-table.ts';

const holders = (...weights: number[]) =>
  weights.map((weight, index) => ({
    number: (index + 1) as PeerNumber,
    weight,
    zone: `z${index}`,
  }));

type Rows = readonly (readonly PeerNumber[])[];

/** How many rows name a peer among their first `places`. */
function load(rows: Rows, places: number): number[] {
  const counts = new Map<number, number>();
  for (const row of rows)
    for (const peer of row.slice(0, places)) counts.set(peer, (counts.get(peer) ?? 0) + 1);
  return [...counts].sort(([a], [b]) => a - b).map(([, count]) => count);
}

function expectEven(counts: readonly number[], total: number, tolerance: number): void {
  for (const count of counts)
    expect(Math.abs(count / (total / counts.length) - 1)).toBeLessThan(tolerance);
}

describe('the layered table', () => {
  it('gives a fourth peer its share of what every volume uses, whatever the width', () => {
    let rows: Rows = [];
    for (const count of [1, 2, 3, 4])
      rows = layeredTable(holders(...Array<number>(count).fill(1)), rows, 7);
    expect(rows.every((row) => new Set(row).size === 4)).toBe(true);
    expectEven(load(rows, 3), 3 * PARTITION_COUNT, 0.05);
  });

  it('spreads first places, for volumes of one replica, as peers come one by one', () => {
    let rows: Rows = [];
    for (const count of [1, 2, 3])
      rows = layeredTable(holders(...Array<number>(count).fill(1)), rows, 3);
    expectEven(load(rows, 1), PARTITION_COUNT, 0.05);
    expectEven(load(rows, 2), 2 * PARTITION_COUNT, 0.05);
  });

  it('keeps the order of those that stay when another goes', () => {
    const before = layeredTable(holders(1, 1, 1, 1, 1), [], 5);
    const after = layeredTable(holders(1, 1, 1, 0, 1), before, 5);
    expect(after.every((row) => row.length === 4 && !row.includes(4 as PeerNumber))).toBe(true);
    const common = (row: readonly PeerNumber[], other: readonly PeerNumber[]) =>
      row.slice(0, 3).filter((peer) => other.slice(0, 3).includes(peer));
    expect(
      before.every((row, index) => {
        const then = common(row, after[index] ?? []);
        return JSON.stringify(then) === JSON.stringify(common(after[index] ?? [], row));
      }),
    ).toBe(true);
  });

  it('has the first two places in two zones, except in its first version', () => {
    const peers = holders(1, 1, 1, 1).map((peer) => ({ ...peer, zone: `z${peer.number % 2}` }));
    const isApart = ([first = 0, second = 0]: readonly number[]) => first % 2 !== second % 2;
    expect(layeredTable(peers, [], 3).every(isApart)).toBe(true);
    expectEven(load(layeredTable(peers, [], 3), 2), 2 * PARTITION_COUNT, 0.05);
    expect(layeredTable(peers, [], 3, { version: 1 }).every(isApart)).toBe(false);
  });

  it('balances each width for erasure coding, keeps zones apart, and moves little when a peer joins', () => {
    const peers = holders(1, 1, 1, 1, 1, 1, 1, 1, 1).map((peer) => ({
      ...peer,
      zone: `z${peer.number % 7}`,
    }));
    const before = layeredTable(peers.slice(1), [], 6, { isAllBalanced: true });
    const rows = layeredTable(peers, before, 6, { isAllBalanced: true });
    for (const places of [3, 4]) expectEven(load(rows, places), places * PARTITION_COUNT, 0.01);
    expect(rows.every((row) => new Set(row.map((peer) => peer % 7)).size === 6)).toBe(true);
    const arrived = rows.flatMap((row, at) => row.filter((peer) => !before[at]?.includes(peer)));
    expect(arrived.length).toBeLessThan(1.5 * (load(rows, 6)[0] ?? 0));
    const apart = layeredTable(holders(1, 1, 1, 1, 1, 1, 1, 1), before, 6, { isAllBalanced: true });
    for (const places of [4, 5, 6]) expectEven(load(apart, places), places * PARTITION_COUNT, 0.01);
  });

  it('is the same for the same input', () => {
    expect(layeredTable(holders(1, 2, 3, 4), [], 4)).toEqual(
      layeredTable(holders(1, 2, 3, 4), [], 4),
    );
  });
});
