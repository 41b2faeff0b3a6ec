/** The one rule that says whether a chunk can be read, and how safe it is. */
import { codeText, type ErasureCode, type PartLabel, widthOf } from './erasure.ts';

/** What one host has of a chunk, and can read: a part, or else all of it. A stub counts as all, since it leads to the bucket. */
export interface CopyOrPart {
  readonly part?: PartLabel | undefined;
}

/** How many more hosts may be lost, whichever they are, so that the chunk can still be read. -1: it cannot be read now. */
export function lossesTolerated(held: readonly CopyOrPart[]): number {
  const copies = held.filter(({ part }) => part === undefined).length;
  return codesAmong(held).reduce((sum, parts) => sum + lossesToEnd(parts), copies) - 1;
}

/** Whether the chunk can be read from these. */
export function isReadable(held: readonly CopyOrPart[]): boolean {
  return lossesTolerated(held) >= 0;
}

/** The code whose parts are safest, or else most. An interrupted conversion or a host that was away can leave those of another. */
export function rulingCode(held: readonly CopyOrPart[]): ErasureCode | undefined {
  const [part] =
    codesAmong(held).sort((a, b) => lossesToEnd(b) - lossesToEnd(a) || b.length - a.length)[0] ??
    [];
  return part && { data: part.data, parity: part.parity };
}

/** What the first hosts of a row hold when a chunk has this code. */
export function partsOnRow<Host>(
  code: ErasureCode,
  row: readonly Host[],
  isThere: (host: Host) => boolean,
): CopyOrPart[] {
  return row
    .slice(0, widthOf(code))
    .flatMap((host, index) => (isThere(host) ? { part: { ...code, index } } : []));
}

/**
 * The part that each of the first places of a row is to have. A part stays where it is, so a changed order moves no bytes. The
 * others get the part of their own place if that is free, which is where readers look first. Peers that fill their places one after
 * the other come to the same result as at once.
 */
export function assignParts(code: ErasureCode, row: readonly (CopyOrPart | undefined)[]): number[] {
  const free = new Set(Array.from({ length: widthOf(code) }).keys());
  const take = (index: number | undefined): number | undefined =>
    index !== undefined && free.delete(index) ? index : undefined;
  return row
    .slice(0, widthOf(code))
    .map((held) =>
      take(held?.part && codeText(held.part) === codeText(code) ? held.part.index : -1),
    )
    .map((index, place) => index ?? take(place))
    .map((index) => index ?? take(free.values().next().value) ?? -1);
}

function codesAmong(held: readonly CopyOrPart[]): PartLabel[][] {
  const parts = held.flatMap(({ part }) => part ?? []);
  return [...Map.groupBy(parts, codeText).values()];
}

/** The fewest hosts whose loss leaves too few different parts of one code. */
function lossesToEnd(parts: readonly PartLabel[]): number {
  const counts = [...Map.groupBy(parts, ({ index }) => index).values()].map(({ length }) => length);
  const spare = counts.length - (parts[0]?.data ?? 0);
  return counts
    .sort((a, b) => a - b)
    .slice(0, Math.max(0, spare + 1))
    .reduce((sum, count) => sum + count, 0);
}
