/**
 * The kernel's 64-bit node id, from which `st_ino` is made, and the place it names:
 *
 * | bits    | meaning                                    |
 * |---------|--------------------------------------------|
 * | 63      | 0                                          |
 * | 62 … 40 | number of the volume; 0: list of volumes;  |
 * |         | with bit 62 set: number of a snapshot      |
 * | 39 … 0  | inode within the volume; 1: its root       |
 *
 * The kernel's root, FUSE_ROOT_ID = 1, is thereby volume 0, inode 1 without a special case. As
 * numbers of JavaScript hold only 53 bits, an id is handled as its two 32-bit words.
 */
import type { InodeNumber, NodeAnswer, NodeReference, VolumeNumber } from '@holdfast/protocol';

const WORD = 2 ** 32;
/** From this volume on, ids are above 2^53. So are those of all snapshots. */
const INEXACT_VOLUMES_FROM = 2 ** 13;

/** What `st_ino` is made from. */
export type NumberedNode = Pick<NodeAnswer, 'node' | 'shownInode'>;

/** The high 32 bits of a node's id. */
export function nodeIdHigh(node: NodeReference): number {
  return ((node.volume << 8) | Math.floor(node.ino / WORD)) >>> 0;
}

/** The low 32 bits of a node's id. */
export function nodeIdLow(node: NodeReference): number {
  return node.ino >>> 0;
}

/**
 * Writes a node's `st_ino` or `d_ino`: its `shownInode`, or else 8 bytes that no other node has. Below 2^53 that is its id.
 *
 * Node.js gives programs `st_ino` as a double, which rounds up to 1,025 larger ids to one. Archivers would take these files
 * for hard links of each other. So bits 10 … 0 are repeated in bits 39 … 29, by exclusive or. That keeps the first 2^29
 * inodes at least 2,048 apart.
 */
export function writeShownInode(
  reply: Buffer,
  at: number,
  { node, shownInode }: NumberedNode,
): void {
  if (shownInode !== undefined) {
    reply.writeBigUInt64LE(shownInode, at);
    return;
  }
  const repeated = node.volume < INEXACT_VOLUMES_FROM ? 0 : node.ino & 0x7ff;
  reply.writeInt32LE(nodeIdLow(node) ^ (repeated << 29), at);
  reply.writeInt32LE(nodeIdHigh(node) ^ (repeated >>> 3), at + 4);
}

/** A live node's `st_ino`: see {@link writeShownInode}. */
export function shownInodeOf(node: NodeReference): bigint {
  const bytes = Buffer.alloc(8);
  writeShownInode(bytes, 0, { node });
  return bytes.readBigUInt64LE();
}

/** The live node that has this `st_ino`. */
export function nodeOfShown(inode: bigint): NodeReference {
  const nodeWithId = (id: bigint) => nodeOf(Number(id & 0xffff_ffffn), Number(id >> 32n));
  // The exclusive or undoes itself.
  return nodeWithId(shownInodeOf(nodeWithId(inode)));
}

/** The place that an id's words name; ids that were never given out name inodes that do not exist. */
export function nodeOf(low: number, high: number): NodeReference {
  return {
    volume: (high >>> 8) as VolumeNumber,
    ino: ((high & 0xff) * WORD + low) as InodeNumber,
  };
}
