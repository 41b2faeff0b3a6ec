/**
 * Refuses snapshots and rollbacks that were held up while others went on. Their caller has read the volume's generation before
 * its first try, and sends it as `since`. Commands of older logs have none. See docs/decisions/0028-late-changes.md.
 */
import { HoldfastError } from '@holdfast/protocol';
import { type Context, volumeOf } from '../context.ts';
import { snapshotKey } from '../format/keys.ts';
import { SNAPSHOT } from '../format/records.ts';
import { treeAt, treesOf } from '../snapshots/trees.ts';

/** An earlier try is known by the snapshot that it has taken. CONFLICT when that may be gone. */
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

/** CONFLICT when another rollback has come first: it may have been an earlier try. */
export function refuseLateRollback(context: Context, since: number | undefined): void {
  if (since === undefined) return;
  const last = treesOf(context.transaction, context.home)?.rolledBackIn ?? 0;
  if (last >= since)
    throw new HoldfastError('CONFLICT', 'the volume was rolled back after this was asked for');
}
