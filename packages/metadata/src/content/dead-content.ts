/** Marks the contents of deleted files, which are then removed in small steps. */
import { HoldfastError } from '@holdfast/protocol';
import { type Context, volumeOf } from '../context.ts';
import { blobKey, deadContentKey, regionKey } from '../format/keys.ts';
import {
  BLOB,
  DEAD_CONTENT,
  type DeadContentRecord,
  type InodeRecord,
  REGION,
} from '../format/records.ts';
import { removeHead } from '../snapshots/history.ts';
import { releasePieces } from './chunks.ts';
import { cutOffIn } from './cuts.ts';
import { tallyOf } from './pieces.ts';

/**
 * The most regions that the command which drops a content deletes itself. Larger contents are
 * deleted later.
 */
const RELEASED_REGIONS_MAX = 8;
/**
 * The most pieces that one command deletes itself, over all its files. It may free a thousand
 * files, and blocks the peer meanwhile.
 */
const RELEASED_PIECES_MAX = 4_096;

/** When a content died, and what had been cut off before. */
type Drop = Omit<DeadContentRecord, 'timeNs'>;

/** Deletes a region of a content that no inode shows any more; without effect when it is absent. */
export function releaseRegion(context: Context, content: number, index: number, drop: Drop): void {
  const { transaction, volume } = context;
  const key = regionKey(volume, content, index);
  const region = transaction.read(REGION, key);
  if (region === undefined) return;
  const death = Math.min(drop.generation, cutOffIn(drop.cuts, index, region));
  removeHead(transaction, REGION, { volume, key, death });
  const pieces = region.pieces.all();
  for (const blob of tallyOf(pieces).blobs) {
    removeHead(transaction, BLOB, { volume, key: blobKey(volume, content, index, blob), death });
  }
  releasePieces(context, key, pieces);
}

/** Deletes the content of a deleted file, or marks it for garbage collection if it is large. */
export function dropContent(context: Context, inode: InodeRecord): void {
  if (inode.kind !== 'file' || (inode.regionEnd === 0 && inode.cuts.length === 0)) return;
  const { cuts, unlinked } = inode;
  const generation = unlinked === 0 ? volumeOf(context).generation : unlinked;
  if (inode.regionEnd > RELEASED_REGIONS_MAX || cuts.length > 0 || !mayRelease(context, inode)) {
    markDead(context, inode.content, { generation, cuts });
    return;
  }
  for (let index = 0; index < inode.regionEnd; index++) {
    releaseRegion(context, inode.content, index, { generation, cuts });
  }
}

/** Counts a content's pieces against the command's budget, and returns whether they fit. */
function mayRelease({ transaction, volume }: Context, inode: InodeRecord): boolean {
  const isWithin = (): boolean => transaction.droppedPieces <= RELEASED_PIECES_MAX;
  for (let index = 0; index < inode.regionEnd && isWithin(); index++) {
    const region = transaction.read(REGION, regionKey(volume, inode.content, index));
    transaction.droppedPieces += region?.pieces.count ?? 1; // a hole costs a read too
  }
  return isWithin();
}

/** Marks a content for garbage collection. */
export function markDead(
  { transaction, volume, nowNs }: Context,
  content: number,
  drop: Drop,
): void {
  transaction.write(DEAD_CONTENT, deadContentKey(volume, content), { timeNs: nowNs, ...drop });
}

/** The deletion mark of a content, if it has one. */
export function deadContentOf(context: Context, content: number): DeadContentRecord | undefined {
  if (content === 0) throw new HoldfastError('INTERNAL', 'content 0 is nobody’s');
  return context.transaction.read(DEAD_CONTENT, deadContentKey(context.volume, content));
}
