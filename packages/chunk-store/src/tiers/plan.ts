/** Decides which copies move up or down, and which change their form. Times are seconds since the epoch. */
import type { ChunkId, DiskClass } from '@holdfast/protocol';
import type { ChunkPlace } from '../chunk-index.ts';
import { recordBytes, recordSize } from '../record.ts';
import { lastUse, warmth } from './heat.ts';
import { TIER_LIMITS } from './limits.ts';

/** A copy, and the class of its disk. */
export interface PlacedCopy {
  readonly chunk: ChunkId;
  readonly place: ChunkPlace;
  readonly on: DiskClass;
}

/** What a copy needs by itself, whatever other copies there are. */
export type TierTask = 'up' | 'down' | 'compress' | 'decompress';

/** What {@link taskOf} goes by. */
export interface Circumstances {
  readonly now: number;
  readonly compressAfterSeconds: number;
  /** Whether the peer has disks of both classes that take data. */
  readonly isTiered: boolean;
}

/** Undefined if the copy is as it should be. */
export function taskOf(
  { chunk, place: { notes = {}, packed, isStub, part }, on }: PlacedCopy,
  { now, compressAfterSeconds, isTiered }: Circumstances,
): TierTask | undefined {
  if (isStub) return undefined;
  const isCold = now - warmth(chunk, notes) >= compressAfterSeconds;
  const isHot = !isCold && now - (notes.readBefore ?? 0) <= TIER_LIMITS.hotSeconds;
  const wanted = notes.class ?? (isHot ? 'ssd' : on);
  if (isTiered && wanted !== on) return wanted === 'ssd' ? 'up' : 'down';
  if (packed !== undefined) return isHot && on === 'ssd' ? 'decompress' : undefined;
  return isCold && part === undefined && notes.isIncompressible !== true ? 'compress' : undefined;
}

/** Bytes of the SSDs of a peer: those of chunks in use, and those that they could have. */
export interface Fill {
  readonly usedBytes: number;
  readonly roomBytes: number;
}

/** Whether {@link exchange} needs to know the coldest copies. */
export function isCrowded({ usedBytes, roomBytes }: Fill, rising: readonly PlacedCopy[]): boolean {
  const risingBytes = rising.reduce((sum, { place }) => sum + recordBytes(place.length), 0);
  const share = risingBytes > 0 ? TIER_LIMITS.lowShare : TIER_LIMITS.highShare;
  return usedBytes + risingBytes > roomBytes * share;
}

/** The coldest first. */
export function byWarmth(a: PlacedCopy, b: PlacedCopy): number {
  return warmth(a.chunk, a.place.notes) - warmth(b.chunk, b.place.notes);
}

/**
 * Which of the `coldest` copies on SSDs (in that order, none of them pinned) go down, and which of the `rising` ones go up
 * afterwards. A copy that was read twice displaces only those that were not used since the first of these reads. So a
 * working set that does not fit stays where it is, and is not moved round for ever.
 */
export function exchange<Copy extends PlacedCopy>(
  { usedBytes, roomBytes }: Fill,
  coldest: readonly Copy[],
  rising: readonly Copy[],
): { readonly down: Copy[]; readonly up: Copy[] } {
  const { lowShare, highShare, pinnedShare } = TIER_LIMITS;
  const [down, up]: [Copy[], Copy[]] = [[], []];
  const victims = coldest.values();
  let used = usedBytes;
  const displace = (limit: number, usedBefore: number): void => {
    while (used > limit) {
      const victim = victims.next().value;
      if (victim === undefined) return;
      if (lastUse(victim.chunk, victim.place.notes) >= usedBefore) continue;
      down.push(victim);
      used -= recordSize(victim.place);
    }
  };
  if (used > roomBytes * highShare) displace(roomBytes * lowShare, Number.MAX_SAFE_INTEGER);
  const limit = Math.max(roomBytes * lowShare, Math.min(used, roomBytes * highShare));
  for (const copy of rising.toSorted((a, b) => claimOf(b) - claimOf(a))) {
    const bytes = recordBytes(copy.place.length);
    displace(limit - bytes, claimOf(copy));
    if (used + bytes > (copy.place.notes?.class === 'ssd' ? roomBytes * pinnedShare : limit)) break;
    up.push(copy);
    used += bytes;
  }
  return { down, up };
}

/** Copies that were last used before this time give way to a rising one. */
function claimOf({ place: { notes } }: PlacedCopy): number {
  return notes?.class === 'ssd' ? Number.MAX_SAFE_INTEGER : (notes?.readBefore ?? 0);
}
