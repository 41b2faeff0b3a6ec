/** Tells how much a volume uses, and what its chunks hold. It reads one replica's state, and recalls no delegation. */
import type { ChunkId, VolumeNumber } from '@holdfast/protocol';
import { chunkUses, regionUses } from '../content/chunk-use.ts';
import { chunkKey, volumeKey } from '../format/keys.ts';
import { type ShardVolumeRecord, VOLUME } from '../format/records.ts';
import { allTrees, presentTree } from '../snapshots/trees.ts';
import type { StateReader, StateSource } from '../state/state.ts';
import { Transaction } from '../state/transaction.ts';

/** What counts against a volume's quota. */
export interface VolumeUsage {
  /** Bytes of all files, without holes. Snapshots do not count. */
  readonly usedBytes: number;
  /** Files, directories and links, the root included. */
  readonly usedInodes: number;
}

/** Bytes of one copy of a volume's own chunks. What a clone inherits counts for its base, and flattened trees divide what they share. */
export interface ChunkContents {
  /** Shown by the files as they are now. */
  readonly files: number;
  /** Shown only by snapshots, or by clones of them. */
  readonly snapshots: number;
  /** Shown by nothing, in chunks of which another part is in use. */
  readonly overwritten: number;
  /** Of removed files and whole chunks that await garbage collection. */
  readonly freed: number;
  /** What a chunk store adds to them. */
  readonly overhead: number;
}

function presentRecord(state: StateReader, volume: VolumeNumber): ShardVolumeRecord | undefined {
  const transaction = new Transaction(state);
  return transaction.read(VOLUME, volumeKey(presentTree(transaction, volume)));
}

/** Costs one record. Undefined if the shard does not have the volume. */
export function volumeUsage(state: StateReader, volume: VolumeNumber): VolumeUsage | undefined {
  const record = presentRecord(state, volume);
  return record && { usedBytes: record.usedBytes, usedInodes: record.usedInodes };
}

/**
 * Reads every chunk record of a volume, and every region if it has snapshots. Concurrent changes may or may not show.
 * `bytesOnDisk` gives the bytes that a chunk of some length takes. Undefined if the shard does not have the volume.
 */
export async function chunkContents(
  state: StateSource,
  volume: VolumeNumber,
  bytesOnDisk: (length: number) => number,
): Promise<ChunkContents | undefined> {
  const record = presentRecord(state, volume);
  if (record === undefined) return undefined;
  const trees = allTrees(new Transaction(state), volume);
  const { live, overwritten, freed, overhead } = await chunkSums(state, trees, bytesOnDisk);
  if (record.newestPin === 0 && trees.length === 1) {
    const files = Math.min(live, record.usedBytes);
    return { files, snapshots: 0, overwritten, freed: freed + live - files, overhead };
  }
  // After a rollback the files are mostly in the regions of former trees.
  const shown = trees.includes(record.baseVolume) ? live : await shownBytes(state, record, trees);
  const files = Math.min(live, record.usedBytes, shown);
  return { files, snapshots: live - files, overwritten, freed, overhead };
}

async function chunkSums(
  state: StateSource,
  trees: readonly VolumeNumber[],
  bytesOnDisk: (length: number) => number,
): Promise<Omit<ChunkContents, 'files' | 'snapshots'> & { readonly live: number }> {
  let [live, overwritten, freed, overhead] = [0, 0, 0, 0];
  for (const tree of trees) {
    for await (const { length, liveBytes, share } of chunkUses(state, tree)) {
      overhead += (bytesOnDisk(length) - length) * share;
      if (liveBytes === 0) freed += length * share;
      else {
        live += Math.min(length, liveBytes) * share;
        overwritten += Math.max(0, length - liveBytes) * share;
      }
    }
  }
  const { round } = Math;
  return {
    live: round(live),
    overwritten: round(overwritten),
    freed: round(freed),
    overhead: round(overhead),
  };
}

/** Bytes of the volume's own chunks that its present tree, the last of `trees`, refers to. */
async function shownBytes(
  state: StateSource,
  { baseVolume }: ShardVolumeRecord,
  trees: readonly VolumeNumber[],
): Promise<number> {
  const isOwn = (chunk: ChunkId): boolean =>
    baseVolume === 0 || trees.some((tree) => state.get(chunkKey(tree, chunk)) !== undefined);
  let sum = 0;
  for await (const { chunks } of regionUses(state, trees.at(-1) as VolumeNumber))
    for (const [chunk, bytes] of chunks) if (isOwn(chunk)) sum += bytes;
  return sum;
}
