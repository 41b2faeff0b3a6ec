/** Tombstones keep the number of a destroyed volume from being used again, by a command that comes late. */
import { HoldfastError, type VolumeNumber } from '@holdfast/protocol';
import type { InVolume } from '../context.ts';
import { deadVolumeKey, goneVolumeKey } from '../format/keys.ts';
import { DEAD_VOLUME, FIRST_TREE } from '../format/shard-records.ts';
import { countersOf } from '../sessions/counters.ts';
import type { Transaction } from '../state/transaction.ts';

/** Whether the number has a tombstone. */
export function isDestroyed(transaction: Transaction, volume: VolumeNumber): boolean {
  return [deadVolumeKey, goneVolumeKey].some(
    (keyOf) => transaction.read(DEAD_VOLUME, keyOf(volume)) !== undefined,
  );
}

/** Throws CONFLICT if a volume of this number was destroyed. */
export function refuseDestroyed({ transaction, volume }: InVolume): void {
  if (isDestroyed(transaction, volume))
    throw new HoldfastError('CONFLICT', 'a volume of this number was destroyed');
}

/**
 * Notes that nothing is left of a volume or tree. From feature level 4 on, the tombstone leaves the table that the leader
 * searches for garbage. Trees need none then, because the shard gives their numbers itself.
 */
export function markGone(transaction: Transaction, volume: VolumeNumber): void {
  if (countersOf(transaction).level < 4) {
    transaction.write(DEAD_VOLUME, deadVolumeKey(volume), { empty: true });
    return;
  }
  transaction.remove(DEAD_VOLUME, deadVolumeKey(volume));
  if (volume < FIRST_TREE) transaction.write(DEAD_VOLUME, goneVolumeKey(volume), { empty: true });
}
