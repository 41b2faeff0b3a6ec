/**
 * Deleting what a rollback left behind and no snapshot shows: heads of the closed tree that are younger
 * than its newest pin. No pin is ever set in a closed tree, so they stay garbage.
 */
import { releasePieces } from '../content/chunks.ts';
import { type Context, volumeOf } from '../context.ts';
import { headType } from '../format/head-types.ts';
import { closedTreeKey, KIND, parseKey, reachedIn } from '../format/keys.ts';
import { REGION } from '../format/records.ts';
import { CLOSED_TREE } from '../format/shard-records.ts';
import { removeHead } from '../snapshots/history.ts';

/**
 * Deletes a head of a closed tree, and its chunk references, if no snapshot shows it. Returns
 * whether it did.
 */
export function reclaimHead(context: Context, key: Uint8Array): boolean {
  const { transaction } = context;
  const { isClosed, newestPin } = volumeOf(context);
  if (!isClosed) return false;
  const { kind } = parseKey(key);
  const type = headType(kind);
  // Inherited records count as born in the first generation, which every pin sees.
  const head = transaction.read(type, key);
  if (head === undefined || head.birth <= newestPin) return false;
  if (kind === KIND.region) {
    const region = transaction.read(REGION, key);
    if (region !== undefined) releasePieces(context, key, region.pieces.all());
  }
  // Leave a whiteout. Otherwise a cut would find the base tree's record and put it in place of a
  // snapshot's version.
  if (kind === KIND.region || kind === KIND.inode)
    removeHead(transaction, type, { volume: context.volume, key });
  else transaction.remove(type, key);
  return true;
}

/**
 * Records the progress of the scan of a closed tree, and removes the mark at its end. Progress made
 * under another newest pin is ignored, because the scan has restarted since.
 */
export function advanceClosed(context: Context, key: Uint8Array): void {
  const { transaction, volume } = context;
  const mark = closedTreeKey(volume);
  if (parseKey(key).ino !== volumeOf(context).newestPin) return;
  const record = transaction.read(CLOSED_TREE, mark);
  if (record === undefined) return;
  const after = reachedIn(key);
  if (after.length === 0) transaction.remove(CLOSED_TREE, mark);
  else transaction.write(CLOSED_TREE, mark, { ...record, after: Uint8Array.from(after) });
}
