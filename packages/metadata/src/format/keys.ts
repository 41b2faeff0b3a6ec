/**
 * Keys: ordered binary, big-endian, so that ascending keys are ascending volumes, kinds, inodes and
 * offsets, and one range scan lists a directory or a file.
 *
 * | bytes | what                                                                       |
 * |-------|----------------------------------------------------------------------------|
 * | 3     | volume; 0: of the whole shard                                              |
 * | 1     | kind, of KIND in a volume or of SHARD_KIND where the volume is 0           |
 * | rest  | see the function that makes the key: ids of fixed width, a name comes last |
 */
import type { ChunkId, InodeNumber, SessionId, VolumeNumber } from '@holdfast/protocol';
import { type KeyPart, keyOf, numberIn, putNumber, remembered, WIDTH } from './key-parts.ts';

/** Kinds of keys below a volume. */
export const KIND = {
  volume: 0x01,
  inode: 0x10,
  dentry: 0x11,
  listing: 0x12,
  xattrs: 0x13,
  region: 0x14,
  blob: 0x15,
  chunk: 0x20,
  borrowed: 0x21,
  history: 0x30,
  versions: 0x31,
  death: 0x32,
  pins: 0x40,
  snapshot: 0x41,
  snapshotName: 0x42,
  whiteout: 0x43,
} as const;

/** Kinds of keys of the whole shard. */
export const SHARD_KIND = {
  counters: 0x01,
  liveSessions: 0x02,
  session: 0x03,
  answer: 0x04,
  ordinal: 0x05,
  endedRing: 0x06,
  endedSession: 0x07,
  locks: 0x10,
  orphan: 0x11,
  inlineFile: 0x12,
  deadContent: 0x13,
  contentCut: 0x14,
  deadVolume: 0x15,
  freedChunk: 0x16,
  unpinned: 0x17,
  trees: 0x18,
  closedTree: 0x19,
  remoteBase: 0x1a,
  sharedChunk: 0x1b,
  lentChunk: 0x1c,
  goneVolume: 0x1d,
} as const;

const SHARD = 0 as VolumeNumber;
const CHUNK_ID_BYTES = 16;

const inode = (ino: number): KeyPart => [WIDTH.inode, ino];
const number = (value: number): KeyPart => [WIDTH.number, value];

const volumeKeys = remembered((volume) => keyOf(volume, KIND.volume));
const inodeKeys = remembered((volume, ino: number) => keyOf(volume, KIND.inode, inode(ino)));
const chunkKeys = remembered((volume, chunk: ChunkId) =>
  keyOf(volume, KIND.chunk, Buffer.from(chunk, 'hex')),
);
const lockKeys = remembered((volume, ino: InodeNumber) => perInodeKey('locks', volume, ino));
const sessionKeys = remembered((volume, session: SessionId) =>
  keyOf(volume, SHARD_KIND.session, Buffer.from(session, 'hex')),
);

/** The volume's own record. */
export function volumeKey(volume: VolumeNumber): Uint8Array {
  return volumeKeys(volume, volume);
}

/** An inode. */
export function inodeKey(volume: VolumeNumber, ino: InodeNumber): Uint8Array {
  return inodeKeys(volume, ino);
}

/** A name in a directory; the name is latin1 text, a byte a character. */
export function dentryKey(volume: VolumeNumber, parent: InodeNumber, name: string): Uint8Array {
  return keyOf(volume, KIND.dentry, inode(parent), name);
}

/** A directory's entries in the order in which they were made. */
export function listingKey(volume: VolumeNumber, parent: InodeNumber, cookie: number): Uint8Array {
  return keyOf(volume, KIND.listing, inode(parent), number(cookie));
}

/** All extended attributes of an inode. */
export function xattrsKey(volume: VolumeNumber, ino: InodeNumber): Uint8Array {
  return keyOf(volume, KIND.xattrs, inode(ino));
}

/** The extents of 1 MiB of a file's content. For the content number, see InodeRecord. */
export function regionKey(volume: VolumeNumber, content: number, region: number): Uint8Array {
  return keyOf(volume, KIND.region, inode(content), [WIDTH.region, region]);
}

/** Inline bytes that extents of a region refer to. */
export function blobKey(
  volume: VolumeNumber,
  content: number,
  region: number,
  blob: number,
): Uint8Array {
  return keyOf(volume, KIND.blob, inode(content), [WIDTH.region, region], [WIDTH.blob, blob]);
}

/** Liveness of a chunk. */
export function chunkKey(volume: VolumeNumber, chunk: ChunkId): Uint8Array {
  return chunkKeys(volume, chunk);
}

/** The chunk with which a key ends. */
export function chunkIn(key: Uint8Array): ChunkId {
  return Buffer.from(key.subarray(-CHUNK_ID_BYTES)).toString('hex') as ChunkId;
}

/** In a remote base: a chunk of the volume that its records come from, in another shard. */
export function borrowedKey(remoteBase: VolumeNumber, chunk: ChunkId): Uint8Array {
  return keyOf(remoteBase, KIND.borrowed, Buffer.from(chunk, 'hex'));
}

const NUL = new Uint8Array(1);

/**
 * An older version of a head record: the head's key without the volume, NUL, generation of its
 * death. The NUL keeps the versions of 'a' and of 'ab' apart: no name holds one, all else is of
 * fixed width.
 */
export function historyKey(head: Uint8Array, death: number): Uint8Array {
  return keyOf(volumeIn(head), KIND.history, head.subarray(WIDTH.volume), NUL, [WIDTH.blob, death]);
}

/** The list of a head record's versions in history. */
export function versionsKey(head: Uint8Array): Uint8Array {
  return keyOf(volumeIn(head), KIND.versions, head.subarray(WIDTH.volume));
}

/**
 * Indexes a version in history by its death, so that the versions which died between two snapshots
 * form one range.
 */
export function deathKey(head: Uint8Array, death: number): Uint8Array {
  return keyOf(volumeIn(head), KIND.death, [WIDTH.blob, death], head.subarray(WIDTH.volume));
}

/** The lower bound for versions of a kind (0: any) that died in generation `death`. */
export function deathsFrom(volume: VolumeNumber, death: number, kind = 0): Uint8Array {
  return keyOf(volume, KIND.death, [WIDTH.blob, death], Uint8Array.of(kind));
}

/** Splits a key of deathKey into the head key and the generation of its death. */
export function headOfDeath(key: Uint8Array): { readonly head: Uint8Array; death: number } {
  const at = WIDTH.volume + 1;
  const head = Buffer.concat([key.subarray(0, WIDTH.volume), key.subarray(at + WIDTH.blob)]);
  return { head, death: numberIn(key, at, WIDTH.blob) };
}

/** Splits a key of historyKey into the head key and the generation of its death. */
export function headOfHistory(key: Uint8Array): { readonly head: Uint8Array; death: number } {
  const end = key.length - WIDTH.blob;
  const rest = key.subarray(WIDTH.volume + 1, end - NUL.length);
  return {
    head: Buffer.concat([key.subarray(0, WIDTH.volume), rest]),
    death: numberIn(key, end, WIDTH.blob),
  };
}

/** Whether a key is that of a head record, of which snapshots see older versions. */
export function isHeadKey(key: Uint8Array): boolean {
  const kind = key[WIDTH.volume] ?? 0;
  return kind >= KIND.inode && kind <= KIND.blob && volumeIn(key) !== SHARD;
}

/** The volume of a key; 0 for a shard-wide key. */
export function volumeIn(key: Uint8Array): VolumeNumber {
  return numberIn(key, 0, WIDTH.volume) as VolumeNumber;
}

/** In a clone: the tombstone of a head record that its snapshot has and the clone has deleted. */
export function whiteoutKey(head: Uint8Array): Uint8Array {
  return keyOf(volumeIn(head), KIND.whiteout, head.subarray(WIDTH.volume));
}

/** The same key of another volume. */
export function inVolume(key: Uint8Array, volume: VolumeNumber): Uint8Array {
  const moved = Buffer.from(key);
  putNumber(moved, 0, WIDTH.volume, volume);
  return moved;
}

/** The pinned generations of a volume. */
export function pinsKey(volume: VolumeNumber): Uint8Array {
  return keyOf(volume, KIND.pins);
}

/** A snapshot by the generation that it pins. */
export function snapshotKey(volume: VolumeNumber, generation: number): Uint8Array {
  return keyOf(volume, KIND.snapshot, number(generation));
}

/** A snapshot by its name. */
export function snapshotNameKey(volume: VolumeNumber, name: string): Uint8Array {
  return keyOf(volume, KIND.snapshotName, Buffer.from(name, 'latin1'));
}

/**
 * A generation that was unpinned. With `reached` appended, the key reports the progress of the scan
 * for its garbage.
 */
export function unpinnedKey(
  volume: VolumeNumber,
  generation: number,
  reached: Uint8Array = new Uint8Array(),
): Uint8Array {
  const parts: KeyPart[] = [[WIDTH.volume, volume], inode(generation), reached];
  return keyOf(SHARD, SHARD_KIND.unpinned, ...parts);
}

/** The suffix of a key of unpinnedKey or closedTreeReachedKey: how far the scan has come. */
export function reachedIn(key: Uint8Array): Uint8Array {
  return key.subarray(WIDTH.volume + 1 + WIDTH.volume + WIDTH.inode);
}

/** Counters of the shard. */
export function countersKey(): Uint8Array {
  return keyOf(SHARD, SHARD_KIND.counters);
}

/** The list of open sessions. */
export function liveSessionsKey(): Uint8Array {
  return keyOf(SHARD, SHARD_KIND.liveSessions);
}

/** A session, open or ended. */
export function sessionKey(session: SessionId): Uint8Array {
  return sessionKeys(SHARD, session);
}

/** The answer kept for a retry of a session's request. */
export function answerKey(session: SessionId, sequence: number): Uint8Array {
  return keyOf(SHARD, SHARD_KIND.answer, Buffer.from(session, 'hex'), number(sequence));
}

/** An open session by its ordinal. */
export function ordinalKey(ordinal: number): Uint8Array {
  return keyOf(SHARD, SHARD_KIND.ordinal, number(ordinal));
}

/** A slot in the ring of recently ended sessions. */
export function endedRingKey(slot: number): Uint8Array {
  return keyOf(SHARD, SHARD_KIND.endedRing, number(slot));
}

/** A session that ended and whose locks and orphans are not cleaned up yet, by its ordinal. */
export function endedSessionKey(ordinal: number): Uint8Array {
  return keyOf(SHARD, SHARD_KIND.endedSession, number(ordinal));
}

type PerInode = 'locks' | 'orphan' | 'inlineFile';

/** A shard-wide table of inodes: those with locks, orphans, files with inline bytes. */
export function perInodeKey(kind: PerInode, volume: VolumeNumber, ino: InodeNumber): Uint8Array {
  return keyOf(SHARD, SHARD_KIND[kind], [WIDTH.volume, volume], inode(ino));
}

/** All locks of an inode. */
export function locksKey(volume: VolumeNumber, ino: InodeNumber): Uint8Array {
  return lockKeys(volume, ino);
}

/** A content whose regions are to be deleted. */
export function deadContentKey(volume: VolumeNumber, content: number): Uint8Array {
  return keyOf(SHARD, SHARD_KIND.deadContent, [WIDTH.volume, volume], inode(content));
}

/** A cut (see InodeRecord) whose dead regions are to be deleted. */
export function contentCutKey(volume: VolumeNumber, ino: InodeNumber, epoch: number): Uint8Array {
  return keyOf(SHARD, SHARD_KIND.contentCut, [WIDTH.volume, volume], inode(ino), number(epoch));
}

/** The tombstone of a destroyed volume or tree. From feature level 4 on, only while records of it are left. */
export function deadVolumeKey(volume: VolumeNumber): Uint8Array {
  return keyOf(SHARD, SHARD_KIND.deadVolume, [WIDTH.volume, volume]);
}

/** The tombstone of a destroyed volume of which nothing is left. It stays, so that the number is never reused. */
export function goneVolumeKey(volume: VolumeNumber): Uint8Array {
  return keyOf(SHARD, SHARD_KIND.goneVolume, [WIDTH.volume, volume]);
}

/** Who holds a chunk of this shard, or one that another shard has lent for the clone `by`. */
export function sharedChunkKey(chunk: ChunkId, by = 0): Uint8Array {
  return keyOf(SHARD, SHARD_KIND.sharedChunk, [WIDTH.volume, by], Buffer.from(chunk, 'hex'));
}

/** A chunk that this shard has lent for the clone `by` of another one. */
export function lentChunkKey(chunk: ChunkId, by: VolumeNumber): Uint8Array {
  return keyOf(SHARD, SHARD_KIND.lentChunk, [WIDTH.volume, by], Buffer.from(chunk, 'hex'));
}

/** The trees of a volume that was rolled back. Other volumes have no such record. */
export function treesKey(volume: VolumeNumber): Uint8Array {
  return keyOf(SHARD, SHARD_KIND.trees, [WIDTH.volume, volume]);
}

/** A closed tree whose garbage has not been collected yet. */
export function closedTreeKey(tree: VolumeNumber): Uint8Array {
  return keyOf(SHARD, SHARD_KIND.closedTree, [WIDTH.volume, tree]);
}

/**
 * The progress of a scan of a closed tree, made while `newestPin` was its newest pin. An empty
 * `reached` means that the scan is complete.
 */
export function closedTreeReachedKey(
  tree: VolumeNumber,
  newestPin: number,
  reached: Uint8Array = new Uint8Array(),
): Uint8Array {
  const parts: KeyPart[] = [[WIDTH.volume, tree], inode(newestPin), reached];
  return keyOf(SHARD, SHARD_KIND.closedTree, ...parts);
}

/** The source of a remote base and the progress of its copy. */
export function remoteBaseKey(remoteBase: VolumeNumber): Uint8Array {
  return keyOf(SHARD, SHARD_KIND.remoteBase, [WIDTH.volume, remoteBase]);
}

/** A key without its volume. */
export function bareKey(key: Uint8Array): Uint8Array {
  return key.subarray(WIDTH.volume);
}

/** Puts a key of {@link bareKey} into a volume. */
export function keyIn(volume: VolumeNumber, bare: Uint8Array): Uint8Array {
  return keyOf(volume, bare[0] ?? 0, bare.subarray(1));
}

/** All head records of a volume. */
export function headsRange(volume: VolumeNumber): KeyRange {
  return { from: keyOf(volume, KIND.inode), to: keyOf(volume, KIND.blob + 1) };
}

/** A chunk that awaits garbage collection, in the order in which chunks were freed. */
export function freedChunkKey(place: number): Uint8Array {
  return keyOf(SHARD, SHARD_KIND.freedChunk, number(place));
}

/** A half-open range of keys. */
export interface KeyRange {
  readonly from: Uint8Array;
  readonly to: Uint8Array;
}

/** The range of all keys that begin with `prefix`. */
export function rangeOf(prefix: Uint8Array): KeyRange {
  const to = Buffer.from(prefix);
  for (let index = to.length - 1; index >= 0; index--) {
    if (to[index] === 0xff) continue;
    to[index] = (to[index] as number) + 1;
    return { from: prefix, to: to.subarray(0, index + 1) };
  }
  throw new RangeError('no key is above this prefix');
}

/**
 * The range that one page of records may cover: from `key` to the end of its kind and volume. For
 * shard-wide kinds that are not grouped by volume it is only the key itself, because its neighbours
 * belong to others.
 */
export function neighboursOf(key: Uint8Array): KeyRange {
  const volume = volumeIn(key);
  const kind = key[WIDTH.volume] ?? 0;
  if (volume === SHARD && !SUBJECT_KINDS.has(kind)) return { from: key, to: keyAfter(key) };
  const width = volume === SHARD ? WIDTH.volume + 1 + WIDTH.volume : WIDTH.volume + 1;
  return { from: key, to: rangeOf(key.subarray(0, width)).to };
}

/** The least key above `key`. */
export function keyAfter(key: Uint8Array): Uint8Array {
  return Buffer.concat([key, NUL]);
}

/**
 * All keys of a shard-wide kind. For kinds grouped by volume, `volume` narrows it to that volume.
 */
export function shardKindRange(kind: keyof typeof SHARD_KIND, volume?: VolumeNumber): KeyRange {
  const parts: KeyPart[] = volume === undefined ? [] : [[WIDTH.volume, volume]];
  return rangeOf(keyOf(SHARD, SHARD_KIND[kind], ...parts));
}

/** All keys below a volume. */
export function volumeRange(volume: VolumeNumber): KeyRange {
  return rangeOf(keyOf(volume, 0).subarray(0, WIDTH.volume));
}

/** All keys of one kind below a volume. */
export function kindRange(volume: VolumeNumber, kind: number): KeyRange {
  return rangeOf(keyOf(volume, kind));
}

/** A key that sorts after all keys of a volume and before those of the next one. */
export function afterVolume(volume: VolumeNumber): Uint8Array {
  return keyOf(volume, 0xff);
}

/** All regions of a content. */
export function contentRange(volume: VolumeNumber, content: number): KeyRange {
  return rangeOf(keyOf(volume, KIND.region, inode(content)));
}

/** All of a directory's listing. */
export function listingRange(volume: VolumeNumber, parent: InodeNumber): KeyRange {
  return rangeOf(keyOf(volume, KIND.listing, inode(parent)));
}

/** The lists of versions of all head keys of [from, to). */
export function versionsOf({ from, to }: KeyRange): KeyRange {
  return { from: versionsKey(from), to: versionsKey(to) };
}

/** The head in a key of versionsKey. */
export function headOfVersions(key: Uint8Array): Uint8Array {
  return Buffer.concat([key.subarray(0, WIDTH.volume), key.subarray(WIDTH.volume + 1)]);
}

/** All snapshots of a volume, in the order in which they were made. */
export function snapshotsRange(volume: VolumeNumber): KeyRange {
  return rangeOf(keyOf(volume, KIND.snapshot));
}

/** Versions that died in [from, to] of a volume. */
export function deathsRange(volume: VolumeNumber, from: number, to: number): KeyRange {
  return { from: deathsFrom(volume, from), to: deathsFrom(volume, to + 1) };
}

/** A key taken apart; fields that its kind does not have are 0. */
export interface ParsedKey {
  readonly volume: VolumeNumber;
  readonly kind: number;
  /** For shard-wide kinds that are grouped by volume: that volume. */
  readonly subject: VolumeNumber;
  /** Inode, parent, content, or generation that was unpinned or is the newest pin. */
  readonly ino: InodeNumber;
  /** What follows: region, cookie, epoch, ordinal, place. */
  readonly number: number;
}

const SUBJECT_KINDS: ReadonlySet<number> = new Set([
  SHARD_KIND.locks,
  SHARD_KIND.orphan,
  SHARD_KIND.inlineFile,
  SHARD_KIND.deadContent,
  SHARD_KIND.contentCut,
  SHARD_KIND.deadVolume,
  SHARD_KIND.unpinned,
  SHARD_KIND.trees,
  SHARD_KIND.closedTree,
  SHARD_KIND.remoteBase,
  SHARD_KIND.sharedChunk,
  SHARD_KIND.lentChunk,
  SHARD_KIND.goneVolume,
]);

/** Parses a key. It never throws: arbitrary bytes give fields that refer to nothing. */
export function parseKey(key: Uint8Array): ParsedKey {
  const volume = numberIn(key, 0, WIDTH.volume) as VolumeNumber;
  const kind = key[WIDTH.volume] ?? 0;
  let at = WIDTH.volume + 1;
  let subject = 0;
  if (volume === SHARD && SUBJECT_KINDS.has(kind)) {
    subject = numberIn(key, at, WIDTH.volume);
    at += WIDTH.volume;
  }
  let ino = 0;
  if (subject !== 0 || volume !== SHARD) {
    ino = numberIn(key, at, WIDTH.inode);
    at += WIDTH.inode;
  }
  const width = kind === KIND.region && volume !== SHARD ? WIDTH.region : WIDTH.number;
  return {
    volume,
    kind,
    subject: subject as VolumeNumber,
    ino: ino as InodeNumber,
    number: at + width <= key.length ? numberIn(key, at, width) : 0,
  };
}

/** The generation in a key of snapshotKey. */
export function snapshotIn(key: Uint8Array): number {
  return numberIn(key, WIDTH.volume + 1, WIDTH.number);
}
