/** What a disk with a volatile write cache keeps when it loses its power. */
import { Random } from '../../simulation/random.ts';

/** Whole sectors, from an offset in bytes. */
export interface DiskWrite {
  readonly offset: number;
  readonly bytes: Uint8Array;
}

const SECTOR_BYTES = 512;
/** Of ext4. Its superblock is in the first one, and has a checksum and no journal, so that block is never torn. */
const BLOCK_BYTES = 4096;

/**
 * The parts of unflushed writes that reach the medium, in the order in which they do. Seed 0 loses all of them. Other seeds
 * take turns to lose single sectors, blocks and whole writes.
 */
export function survivors(unflushed: readonly DiskWrite[], seed: number): DiskWrite[] {
  if (seed === 0) return [];
  const random = new Random(seed);
  const partBytes = [Number.POSITIVE_INFINITY, SECTOR_BYTES, BLOCK_BYTES][seed % 3]!;
  const keptShare = random.pick([0.2, 0.5, 0.8, 0.95]);
  const parts = unflushed.flatMap((write) => partsOf(write, partBytes));
  return random.shuffled(parts.filter(() => random.chance(keptShare)));
}

function partsOf({ offset, bytes }: DiskWrite, partBytes: number): DiskWrite[] {
  const parts: DiskWrite[] = [];
  for (let at = 0; at < bytes.length; at += parts.at(-1)!.bytes.length) {
    const length = Math.max(partBytes, BLOCK_BYTES - offset - at);
    parts.push({ offset: offset + at, bytes: bytes.subarray(at, at + length) });
  }
  return parts;
}

/** Lays writes, in their order, over `target`, which was read from the medium at `from`. */
export function overlay(target: Uint8Array, from: number, writes: readonly DiskWrite[]): void {
  for (const { offset, bytes } of writes) {
    const start = Math.max(from, offset);
    const end = Math.min(from + target.length, offset + bytes.length);
    if (start < end) target.set(bytes.subarray(start - offset, end - offset), start - from);
  }
}
