/** Lists the volumes of a shard from its own records, for when the registry is not at hand. */
import { HoldfastError, type VolumeNumber } from '@holdfast/protocol';
import { treeAfter } from '../content/chunk-use.ts';
import { volumeKey } from '../format/keys.ts';
import { type ShardVolumeRecord, VOLUME } from '../format/records.ts';
import type { StateSource } from '../state/state.ts';
import { Transaction } from '../state/transaction.ts';

/** Damaged records after which a listing gives up. */
const FAILURES_MAX = 4_096;

/** A volume as its shard knows it. */
export interface VolumeOfShard {
  readonly number: VolumeNumber;
  readonly name: string;
  readonly isTrashed: boolean;
  readonly usedBytes: number;
  readonly usedInodes: number;
}

/** Yields every volume that was not destroyed, and the error for each that cannot be read. */
export async function* volumesOfShard(
  state: StateSource,
): AsyncGenerator<VolumeOfShard | HoldfastError> {
  let failures = 0;
  for (let tree = 0 as VolumeNumber; ;) {
    let record: ShardVolumeRecord | undefined;
    try {
      const next = await treeAfter(state, tree);
      if (next === undefined) return;
      record = new Transaction(state).read(VOLUME, volumeKey(next));
      tree = next;
    } catch (error) {
      if (!(error instanceof HoldfastError) || error.code !== 'CORRUPT') throw error;
      yield error;
      // The damaged record does not tell its number, so try those that follow.
      if (++failures > FAILURES_MAX) return;
      tree = (tree + 1) as VolumeNumber;
    }
    if (record === undefined || record.isClosed || record.isRemoteBase) continue;
    const { home, name, isTrashed, usedBytes, usedInodes } = record;
    yield { number: home === 0 ? tree : home, name, isTrashed, usedBytes, usedInodes };
  }
}
