/** The partition table in two layers: what most volumes use is balanced, what few use is appended. */
import { PARTITION_COUNT, type PeerNumber } from '@holdfast/protocol';
import { balance } from './balance.ts';

/** Replicas of a partition that are balanced: as many as a volume has by default. */
export const BALANCED_WIDTH = 3;

/**
 * Every replica of the registry computes the table, also from old commands. So a cluster keeps the version that it began with.
 * From 2 on, the first two places are in different zones.
 */
export const TABLE_VERSION = 2;

interface Holder {
  readonly number: PeerNumber;
  readonly weight: number;
  readonly zone: string;
}

/**
 * Rows of `width` replicas. A volume takes the first of a row, so only places that every volume
 * takes can be balanced: balancing all of them would put a new peer behind those that already
 * suffice, and it would never get any data. Places beyond are filled by a hash of peer and partition.
 * With `isAllBalanced` they are balanced too, one place after the other, so that each width of an erasure code is.
 * Throws RangeError without any peer of positive weight.
 */
export function layeredTable(
  holders: readonly Holder[],
  present: readonly (readonly PeerNumber[])[],
  width: number,
  { version = TABLE_VERSION, isAllBalanced = false } = {},
): readonly (readonly PeerNumber[])[] {
  const front = present.map((row) => row.slice(0, BALANCED_WIDTH));
  const usable = holders.filter((holder) => holder.weight > 0);
  const balanced = balance(holders, front, Math.min(width, BALANCED_WIDTH)).map((row, index) => {
    const ordered = inOrder(row, usable, index);
    return (version < 2 ? ordered : zonesApart(ordered)).map(({ number }) => number);
  });
  if (width <= BALANCED_WIDTH || usable.length <= BALANCED_WIDTH) return balanced;
  if (isAllBalanced) {
    let rows: readonly (readonly PeerNumber[])[] = balanced;
    for (let place = BALANCED_WIDTH; place < Math.min(width, usable.length); place++) {
      // The next place goes to a peer that the row had, if one is left.
      const preferred = rows.map((row, index) => [...row, ...(present[index] ?? [])]);
      rows = balance(holders, preferred, place + 1, place);
    }
    return rows;
  }
  return Array.from({ length: PARTITION_COUNT }, (_, index) =>
    appended(balanced[index] ?? [], present[index]?.slice(BALANCED_WIDTH) ?? [], usable, {
      index,
      width,
    }),
  );
}

/**
 * Volumes of one or two replicas take the first places: those go by hash too, or all of them would
 * lie on the peers that came first. A peer's rank in a partition does not depend on the others, so
 * that this order stays when they come and go.
 */
function inOrder(
  row: readonly PeerNumber[],
  usable: readonly Holder[],
  index: number,
): readonly Holder[] {
  return usable
    .filter((holder) => row.includes(holder.number))
    .sort((a, b) => rank(a, index) - rank(b, index) || a.number - b.number);
}

/** With two zones, two of three replicas share one. They must not be those of a volume with two replicas. */
function zonesApart(row: readonly Holder[]): readonly Holder[] {
  const [first, second, third] = row;
  if (first === undefined || second === undefined || third === undefined) return row;
  return first.zone === second.zone && first.zone !== third.zone ? [first, third, second] : row;
}

/** The row with what it had beyond the balanced places, as far as that still holds, and more by hash. */
function appended(
  front: readonly PeerNumber[],
  tail: readonly PeerNumber[],
  usable: readonly Holder[],
  o: { readonly index: number; readonly width: number },
): readonly PeerNumber[] {
  const row = [...front];
  for (const peer of tail) {
    if (
      row.length < o.width &&
      !row.includes(peer) &&
      usable.some((holder) => holder.number === peer)
    )
      row.push(peer);
  }
  const rest = usable
    .filter((holder) => !row.includes(holder.number))
    .sort((a, b) => rank(a, o.index) - rank(b, o.index) || a.number - b.number);
  return [
    ...row,
    ...rest.slice(0, Math.max(0, o.width - row.length)).map((holder) => holder.number),
  ];
}

/** Weighted rendezvous hashing: the smallest of -ln(u) / weight wins as often as its weight asks for. */
function rank(holder: Holder, index: number): number {
  let hash = Math.imul(holder.number, 0x9e3779b1) ^ Math.imul(index + 1, 0xc2b2ae3d);
  hash = Math.imul(hash ^ (hash >>> 15), 0x2c1b3c6d);
  hash = Math.imul(hash ^ (hash >>> 12), 0x297a2d39);
  const unit = (((hash ^ (hash >>> 15)) >>> 0) + 1) / (2 ** 32 + 1);
  return -Math.log(unit) / holder.weight;
}
