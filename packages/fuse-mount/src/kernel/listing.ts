/**
 * Directory entries packed into one READDIR or READDIRPLUS reply (`fuse_dirent`,
 * `fuse_direntplus`). An entry's offset is what the kernel hands back to go on after it:
 *
 * | offset | goes on after         |
 * |--------|-----------------------|
 * | 0      | nothing: the start    |
 * | 1      | `.`                   |
 * | 2      | `..`                  |
 * | n + 2  | the entry of cookie n |
 */
import { type FileKind, LIMITS, type ListedEntry, type NodeReference } from '@holdfast/protocol';
import { DIRENT_HEADER_BYTES, ENTRY_BYTES, REPLY_HEADER_BYTES } from './abi.ts';
import { emptyReply, typeBits, writeEntry } from './encode.ts';
import { type NumberedNode, writeShownInode } from './node-id.ts';

/** Offset carried by `.`. */
export const OFFSET_SELF = 1n;
/** Offset carried by `..`, to which cookies are added. */
export const OFFSET_PARENT = 2n;

/** Bytes of an entry with attributes and the longest name. */
const RECORD_BYTES_MAX = ENTRY_BYTES + DIRENT_HEADER_BYTES + LIMITS.nameBytesMax + 1;

/** One name to be packed. */
interface Dirent {
  readonly name: string;
  readonly numbered: NumberedNode;
  readonly kind: FileKind;
  readonly offset: bigint;
}

/** The cookie to go on from at an offset that the kernel handed back; 0 within the two dot entries. */
export function cookieOf(offset: bigint): number {
  return offset <= OFFSET_PARENT ? 0 : Number(offset - OFFSET_PARENT);
}

/** Bytes that a name takes in a reply. */
function padded(nameBytes: number): number {
  return Math.ceil(nameBytes / 8) * 8;
}

/** Bytes that the names of some entries take in a reply, on average; the least possible if there are none. */
export function meanNameBytes(entries: readonly { readonly name: string }[]): number {
  if (entries.length === 0) return padded(1);
  return entries.reduce((sum, { name }) => sum + padded(name.length), 0) / entries.length;
}

/** How many entries fill `length` bytes, 1 at least. `nameBytes`: see {@link meanNameBytes}. */
export function entriesThatFit(length: number, plus: boolean, nameBytes = padded(1)): number {
  return Math.max(
    1,
    Math.floor(length / ((plus ? ENTRY_BYTES : 0) + DIRENT_HEADER_BYTES + nameBytes)),
  );
}

/** A reply that is filled until an entry no longer fits. */
export class Listing {
  readonly #reply: Buffer;
  readonly #isPlus: boolean;
  #at = REPLY_HEADER_BYTES;

  /** `length`: the size of the kernel's buffer in bytes. `entries`: how many are added at most, beside the dots. */
  constructor(length: number, options: { readonly plus: boolean; readonly entries?: number }) {
    const { entries = Infinity } = options;
    this.#reply = emptyReply(Math.min(length, (entries + 2) * RECORD_BYTES_MAX));
    this.#isPlus = options.plus;
  }

  /** `.` or `..`, which take no lookup count. False when it does not fit. */
  addDot(name: '.' | '..', node: NodeReference): boolean {
    const offset = name === '.' ? OFFSET_SELF : OFFSET_PARENT;
    const at = this.#reserve(name.length);
    if (at === undefined) return false;
    this.#writeDirent(at, { name, numbered: { node }, kind: 'directory', offset });
    return true;
  }

  /** An entry without attributes: with node id 0, as for the dots, the kernel takes only the name. False when it does not fit. */
  addName(entry: ListedEntry): boolean {
    const { name, cookie, attributes } = entry;
    const at = this.#reserve(name.length);
    if (at === undefined) return false;
    this.#writeDirent(at, {
      name,
      numbered: entry,
      kind: attributes.kind,
      offset: BigInt(cookie) + OFFSET_PARENT,
    });
    return true;
  }

  /** An entry with its node's generation and its attributes, if the reply has these. False when it does not fit. */
  add(entry: ListedEntry, generation: number): boolean {
    const at = this.#at;
    if (!this.addName(entry)) return false;
    if (this.#isPlus) writeEntry(this.#reply, at, entry, generation);
    return true;
  }

  /** The reply, with its header still to be written. A reply without entries marks the end of the directory. */
  finish(): Buffer {
    return this.#reply.subarray(0, this.#at);
  }

  /** Reserves space for one record; returns where its `fuse_dirent` begins. */
  #reserve(nameBytes: number): number | undefined {
    const entryBytes = this.#isPlus ? ENTRY_BYTES : 0;
    const bytes = entryBytes + DIRENT_HEADER_BYTES + padded(nameBytes);
    if (this.#at + bytes > this.#reply.length) return undefined;
    const at = this.#at + entryBytes;
    this.#at += bytes;
    return at;
  }

  #writeDirent(at: number, entry: Dirent): void {
    const reply = this.#reply;
    writeShownInode(reply, at, entry.numbered);
    reply.writeBigUInt64LE(entry.offset, at + 8);
    reply.writeUInt32LE(entry.name.length, at + 16);
    reply.writeUInt32LE(typeBits(entry.kind) >>> 12, at + 20);
    reply.write(entry.name, at + DIRENT_HEADER_BYTES, 'latin1');
  }
}
