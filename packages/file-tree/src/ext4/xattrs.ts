/** Decodes the extended attributes of ext4 into what getxattr(2) returns. */
import type { Xattr } from '../entry.ts';
import { damaged } from './format.ts';

const MAGIC = 0xea02_0000;
const BLOCK_HEADER_BYTES = 32;
const ENTRY_BYTES = 16;
/** Names begin with these, by their index. Programs cannot see the attributes of other indexes. */
const PREFIXES: Readonly<Record<number, string>> = {
  1: 'user.',
  2: 'system.posix_acl_access',
  3: 'system.posix_acl_default',
  4: 'trusted.',
  6: 'security.',
};
/** The tags of an ACL that name a user or a group: linux/posix_acl.h. */
const TAGS_WITH_ID = new Set([0x2, 0x8]);
const ACL_VERSION = 2;

/** The attributes in the spare bytes of an inode's record. Throws CORRUPT. */
export function xattrsInInode(spare: Buffer): Xattr[] {
  return spare.length >= 4 && spare.readUInt32LE(0) === MAGIC ? decode(spare.subarray(4), 0) : [];
}

/** The attributes in a block of their own. Throws CORRUPT. */
export function xattrsInBlock(block: Buffer): Xattr[] {
  if (block.readUInt32LE(0) !== MAGIC) throw damaged('a block of attributes has a wrong header');
  return decode(block, BLOCK_HEADER_BYTES);
}

function decode(area: Buffer, first: number): Xattr[] {
  const xattrs: Xattr[] = [];
  for (let at = first; at + ENTRY_BYTES <= area.length && area.readUInt32LE(at) !== 0;) {
    const nameEnd = at + ENTRY_BYTES + area.readUInt8(at);
    const prefix = PREFIXES[area.readUInt8(at + 1)];
    const [start, length] = [area.readUInt16LE(at + 2), area.readUInt32LE(at + 8)];
    if (Math.max(nameEnd, start + length) > area.length)
      throw damaged('an extended attribute lies outside of its block');
    const stored = Buffer.from(area.subarray(start, start + length));
    if (prefix !== undefined) {
      const name = prefix + area.toString('latin1', at + ENTRY_BYTES, nameEnd);
      xattrs.push({ name, value: prefix.startsWith('system.') ? aclOf(stored) : stored });
    }
    at = Math.ceil(nameEnd / 4) * 4;
  }
  return xattrs;
}

/** On disk, only the entries that need an id have one. */
function aclOf(stored: Buffer): Buffer {
  const parts = [Buffer.from([ACL_VERSION, 0, 0, 0])];
  for (let at = 4; at + 4 <= stored.length;) {
    const length = TAGS_WITH_ID.has(stored.readUInt16LE(at)) ? 8 : 4;
    const entry = Buffer.alloc(8, 0xff);
    stored.copy(entry, 0, at, at + length);
    parts.push(entry);
    at += length;
  }
  return Buffer.concat(parts);
}
