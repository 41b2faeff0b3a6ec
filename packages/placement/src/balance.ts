/**
 * The partition table as a pure function: equal inputs give equal tables on every peer. In
 * proportion to weights, zones kept apart, and with as little movement as the new proportions allow:
 * a replica moves only from a peer that has too many to one that has too few.
 */
import { PARTITION_COUNT, type PeerNumber } from '@holdfast/protocol';
import { Detours } from './detours.ts';
import { Table } from './table.ts';
import { perZoneMax, type Share, targets } from './targets.ts';

/** Spreads what is decided partition by partition over all of them (odd, prime to their number). */
const STRIDE = 6_151;

/**
 * Table of PARTITION_COUNT rows of `width` distinct peers (fewer when there are fewer), from the
 * present one (empty at first). Peers of weight 0 get nothing. Throws RangeError without any peer
 * of positive weight. The first `fixed` places of each row stay as they are.
 */
export function balance(
  peers: readonly { readonly number: PeerNumber; readonly weight: number; readonly zone: string }[],
  present: readonly (readonly PeerNumber[])[],
  width: number,
  fixed = 0,
): readonly (readonly PeerNumber[])[] {
  const shares: Share[] = peers
    .filter((peer) => peer.weight > 0)
    .sort((a, b) => a.number - b.number);
  if (shares.length === 0) throw new RangeError('no peer may hold data');
  const limits = {
    width: Math.min(width, shares.length),
    fixed,
    perZoneMax: perZoneMax(shares, Math.min(width, shares.length)),
  };
  const table = new Table(shares, present, limits);
  const wanted = targets(shares, limits.width, table.load);
  const isFresh = table.rows.map((row) => row.length === 0);
  fillUp(table, shares, wanted, limits.width);
  level(table, shares, wanted);
  // New rows in an order of their own, so that first places are spread as evenly as all others.
  return table.rows.map((row, index) =>
    isFresh[index] ? shuffled(row, index) : row,
  ) as PeerNumber[][];
}

/**
 * Gives every partition as many replicas as it should have. The zone that lacks most comes first,
 * whatever its peers: taking the largest demands first is what makes all of them come out even
 * (Havel and Hakimi's construction), where some zones must be in every partition.
 */
function fillUp(
  table: Table,
  shares: readonly Share[],
  wanted: ReadonlyMap<number, number>,
  width: number,
): void {
  const zones = [...Map.groupBy(shares, ({ zone }) => zone).values()].map((members) => ({
    members,
    lack: members.reduce(
      (sum, { number }) => sum + (wanted.get(number) ?? 0) - (table.load.get(number) ?? 0),
      0,
    ),
  }));
  const lack = (peer: number): number => (wanted.get(peer) ?? 0) - (table.load.get(peer) ?? 0);
  for (let step = 0; step < PARTITION_COUNT; step++) {
    const index = (step * STRIDE) % PARTITION_COUNT;
    while ((table.rows[index]?.length ?? width) < width) {
      let best: { peer: number; zone: { lack: number } } | undefined;
      for (const zone of zones) {
        if (best !== undefined && zone.lack <= best.zone.lack) continue;
        const peer = neediestOf(zone.members, lack, (member) => table.fits(index, member));
        if (peer !== undefined) best = { peer, zone };
      }
      if (best === undefined) break; // zones are too uneven to hold more
      table.add(index, best.peer);
      best.zone.lack--;
    }
  }
}

function neediestOf(
  members: readonly Share[],
  lack: (peer: number) => number,
  fits: (peer: number) => boolean,
): number | undefined {
  let best: number | undefined;
  for (const { number } of members) {
    if ((best === undefined || lack(number) > lack(best)) && fits(number)) best = number;
  }
  return best;
}

/** Moves replicas from peers above their target to peers below it. */
function level(table: Table, shares: readonly Share[], wanted: ReadonlyMap<number, number>): void {
  const surplus = (peer: number): number => (table.load.get(peer) ?? 0) - (wanted.get(peer) ?? 0);
  for (let step = 0; step < PARTITION_COUNT; step++) {
    const index = (step * STRIDE) % PARTITION_COUNT;
    for (const giver of table.movable(index)) {
      if (surplus(giver) <= 0) continue;
      const taker = neediest(shares, surplus, (peer) => table.fits(index, peer, giver));
      if (taker !== undefined) table.replace(index, giver, taker);
    }
  }
  const detours = new Detours(table);
  for (const { number: taker } of shares) {
    const gives = ({ number }: Share): boolean =>
      surplus(number) > 0 && detours.move(number, taker);
    while (surplus(taker) < 0 && shares.some(gives));
  }
}

function neediest(
  shares: readonly Share[],
  surplus: (peer: number) => number,
  fits: (peer: number) => boolean,
): number | undefined {
  let best: number | undefined;
  for (const { number } of shares) {
    if (
      surplus(number) < 0 &&
      (best === undefined || surplus(number) < surplus(best)) &&
      fits(number)
    )
      best = number;
  }
  return best;
}

function shuffled(row: readonly number[], index: number): number[] {
  return [...row].sort((a, b) => mix(a, index) - mix(b, index) || a - b);
}

/** A well-spread 32-bit number of two (the finaliser of MurmurHash3). */
function mix(peer: number, index: number): number {
  let hash = Math.imul(peer, 0x9e3779b1) ^ Math.imul(index + 1, 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return (hash ^ (hash >>> 16)) >>> 0;
}
