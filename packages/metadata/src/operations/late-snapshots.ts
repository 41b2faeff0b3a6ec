/**
 * Refuses snapshots and rollbacks that were delayed and overtaken by others. The caller reads the
 * volume's generation before its first attempt and sends it as `since`. Commands in older logs have
 * none. See docs/decisions/0028-late-changes.md.
 */
import { HoldfastError } from '@holdfast/protocol';
import { type Context, volumeOf } from '../context.ts';
import { snapshotKey } from '../format/keys.ts';
import { SNAPSHOT } from '../format/records.ts';
import { treeAt, treesOf } from '../snapshots/trees.ts';

/**
 * An earlier attempt is recognized by its snapshot. Throws CONFLICT if that may have been removed.
 */
export function refuseLateSnapshot(context: Context, since: number | undefined): void {
  if (since === undefined) return;
  const { transaction, home } = context;
  const { generation: next } = volumeOf(context);
  // Each generation was ended by a snapshot.
  for (let generation = since; generation < next; generation++) {
    const key = snapshotKey(treeAt(transaction, home, generation), generation);
    if (transaction.read(SNAPSHOT, key)?.removed === false) continue;
    throw new HoldfastError(
      'CONFLICT',
      'a snapshot of the volume was taken and removed after this was asked for; ask again',
      { detail: { mayBeLate: true } },
    );
  }
}

/** Throws CONFLICT if another rollback came first, since that may have been an earlier attempt. */
export function refuseLateRollback(context: Context, since: number | undefined): void {
  if (since === undefined) return;
  const last = treesOf(context.transaction, context.home)?.rolledBackIn ?? 0;
  if (last >= since)
    throw new HoldfastError('CONFLICT', 'the volume was rolled back after this was asked for');
}
