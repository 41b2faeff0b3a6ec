/** Deletes records that nothing needs any more, in small steps. */
import type { InodeNumber, Operation, OperationAnswer, VolumeNumber } from '@holdfast/protocol';
import { letGo } from '../content/chunks.ts';
import { ContentEditor } from '../content/content-editor.ts';
import { isCutOff } from '../content/cuts.ts';
import { deadContentOf, releaseRegion } from '../content/dead-content.ts';
import { type Context, changeVolume, volumeOf } from '../context.ts';
import {
  chunkIn,
  chunkKey,
  deadVolumeKey,
  freedChunkKey,
  inodeKey,
  isHeadKey,
  KIND,
  type ParsedKey,
  parseKey,
  SHARD_KIND,
  volumeKey,
} from '../format/keys.ts';
import {
  BORROWED,
  CHUNK,
  type ChunkRecord,
  FREED_CHUNK,
  INODE,
  REGION,
  VOLUME,
} from '../format/records.ts';
import { DEAD_VOLUME, LOCKS, MARK, ORPHAN } from '../format/shard-records.ts';
import { putInode } from '../namespace/inodes.ts';
import { dropHolders } from '../namespace/orphan-inodes.ts';
import { isOpen } from '../sessions/open-sessions.ts';
import { advanceClosed, reclaimHead } from './closed-trees.ts';
import { dropRevokedLocks } from './locks.ts';
import { markGone } from './tombstones.ts';
import { advanceUnpinned, reclaimVersion } from './versions.ts';

type Of<Name extends Operation['op']> = Extract<Operation, { op: Name }>;

/**
 * Deletes garbage that the leader's scan (planReclaim) found. The kind of each key says what makes
 * it garbage. That is checked again against the current state, and keys that are not garbage are
 * skipped. Marks of finished work are deleted without a check: the scan came after the mark, and
 * nothing is added below a mark once it exists.
 */
export function reclaim(context: Context, { keys }: Of<'reclaim'>): OperationAnswer {
  for (const key of keys) {
    const parsed = parseKey(key);
    if (parsed.volume === 0) reclaimOfShard(context, key, parsed);
    else reclaimOfVolume({ ...context, volume: parsed.volume }, key, parsed);
  }
  return {};
}

type Life = 'alive' | 'dead' | 'unknown';

function lifeOf({ transaction }: Context, volume: VolumeNumber): Life {
  if (transaction.read(VOLUME, volumeKey(volume)) !== undefined) return 'alive';
  const dead = transaction.read(DEAD_VOLUME, deadVolumeKey(volume));
  return dead === undefined || dead.empty ? 'unknown' : 'dead';
}

function reclaimOfShard(context: Context, key: Uint8Array, parsed: ParsedKey): void {
  const { transaction } = context;
  if (parsed.kind === SHARD_KIND.endedSession) {
    if (!isOpen(context, parsed.number)) transaction.remove(MARK, key);
    return;
  }
  const life = lifeOf(context, parsed.subject);
  if (life === 'alive') {
    reclaimOfInode({ ...context, volume: parsed.subject }, key, parsed);
  } else if (parsed.kind === SHARD_KIND.deadVolume) {
    if (transaction.isStored(deadVolumeKey(parsed.subject))) markGone(transaction, parsed.subject);
  } else if (life === 'dead' && isOfVolume(parsed.kind)) {
    transaction.remove(MARK, key);
  }
}

/** Whether a shard-wide kind has records that belong to a volume and are deleted with it. */
function isOfVolume(kind: number): boolean {
  return (
    (kind >= SHARD_KIND.locks && kind <= SHARD_KIND.contentCut) ||
    kind === SHARD_KIND.unpinned ||
    kind === SHARD_KIND.closedTree
  );
}

/** Records of the shard about one inode or content of a living volume. */
function reclaimOfInode(context: Context, key: Uint8Array, parsed: ParsedKey): void {
  const { transaction } = context;
  // Nobody uses a closed tree: its sessions have other files, and other locks, in the one that followed.
  const { isClosed } = volumeOf(context);
  switch (parsed.kind) {
    case SHARD_KIND.locks:
      if (isClosed) transaction.remove(LOCKS, key);
      else dropRevokedLocks(context, parsed.ino);
      return;
    case SHARD_KIND.orphan:
      // Stored shards may have the mark of an inode that was reclaimed first.
      if (isClosed && transaction.read(INODE, inodeKey(context.volume, parsed.ino)) === undefined)
        transaction.remove(ORPHAN, key);
      else dropHolders(context, parsed.ino, (ordinal) => isClosed || !isOpen(context, ordinal));
      return;
    case SHARD_KIND.inlineFile:
      if (isClosed) transaction.remove(MARK, key);
      return;
    case SHARD_KIND.deadContent:
      transaction.remove(MARK, key);
      return;
    case SHARD_KIND.contentCut:
      finishCut(context, parsed.ino, parsed.number);
      transaction.remove(MARK, key);
      return;
    case SHARD_KIND.unpinned:
      advanceUnpinned(context, key, parsed.ino);
      return;
    case SHARD_KIND.closedTree:
      advanceClosed(context, key);
      return;
    default:
  }
}

function finishCut(context: Context, ino: InodeNumber, epoch: number): void {
  const inode = context.transaction.read(INODE, inodeKey(context.volume, ino));
  if (inode === undefined) return;
  const cuts = inode.cuts.filter((cut) => cut.epoch !== epoch);
  if (cuts.length === inode.cuts.length) return;
  putInode(context, ino, { ...inode, cuts });
  const { isExclusive, delegatedDirectories, finishedCuts } = volumeOf(context);
  if (isExclusive || delegatedDirectories.length > 0)
    changeVolume(context, { finishedCuts: finishedCuts + 1 });
}

function reclaimOfVolume(context: Context, key: Uint8Array, parsed: ParsedKey): void {
  const life = lifeOf(context, context.volume);
  if (life === 'dead') reclaimOfDeadVolume(context, key, parsed);
  if (life !== 'alive') return;
  if (isHeadKey(key) && reclaimHead(context, key)) return;
  if (parsed.kind === KIND.region) reclaimRegion(context, key, parsed);
  if (parsed.kind === KIND.history) reclaimVersion(context, key);
}

/** Every record of a destroyed volume is garbage. It lets go of its chunks whatever refers to them. */
function reclaimOfDeadVolume(context: Context, key: Uint8Array, { kind }: ParsedKey): void {
  const { transaction, volume, nowNs } = context;
  const release = ({ length, loan }: Pick<ChunkRecord, 'length' | 'loan'>): void =>
    void letGo(transaction, { chunk: chunkIn(key), volume, length, timeNs: nowNs, loan }, 'trees');
  if (kind === KIND.chunk) {
    const known = transaction.read(CHUNK, key);
    if (known?.freed === 0) release(known);
  } else if (kind === KIND.borrowed) {
    const { loan } = transaction.read(DEAD_VOLUME, deadVolumeKey(volume)) ?? {};
    const borrowed = transaction.read(BORROWED, key);
    if (borrowed !== undefined && loan !== undefined) release({ ...borrowed, loan });
  }
  transaction.remove(MARK, key);
}

/** Deletes a region if its content is dead or it was cut off. */
function reclaimRegion(context: Context, key: Uint8Array, parsed: ParsedKey): void {
  const { transaction, volume } = context;
  const content: number = parsed.ino;
  const region = transaction.read(REGION, key);
  if (region === undefined) return;
  const dead = deadContentOf(context, content);
  if (dead !== undefined) {
    releaseRegion(context, content, parsed.number, dead);
    return;
  }
  const owner = region.owner === 0 ? parsed.ino : region.owner;
  const inode = transaction.read(INODE, inodeKey(volume, owner));
  if (inode === undefined || inode.content !== content) return;
  if (!isCutOff(inode.cuts, parsed.number, region)) return;
  const editor = new ContentEditor(context, owner, inode);
  editor.purge(parsed.number);
  putInode(context, owner, { ...inode, ...editor.finish() });
}

/** Forgets chunks that are gone from all replicas. */
export function chunksCollected(
  { transaction }: Context,
  { places }: Of<'chunks-collected'>,
): OperationAnswer {
  for (const place of places) {
    const freed = transaction.read(FREED_CHUNK, freedChunkKey(place));
    if (freed === undefined) continue;
    transaction.remove(FREED_CHUNK, freedChunkKey(place));
    const key = chunkKey(freed.volume as VolumeNumber, freed.chunk);
    if (transaction.read(CHUNK, key)?.freed === place) transaction.remove(CHUNK, key);
  }
  return {};
}
