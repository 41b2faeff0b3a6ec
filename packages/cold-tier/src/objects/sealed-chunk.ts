/*
 * A chunk as an object of the bucket.
 *
 * | offset | bytes | what                                        |
 * | 0      | 1     | version, 1                                  |
 * | 1      | 1     | 0: the chunk's bytes, 1: one frame of zstd  |
 * | 2      | 32    | random salt                                 |
 * | 34     |       | those bytes under AES-256-GCM, then its tag |
 *
 * Each object has a key of its own, HKDF-SHA-256 (RFC 5869) of the secret and the salt, so the nonce can be zero. The head
 * and the chunk's id are associated data: an object under another name does not open.
 */
import { createCipheriv, createDecipheriv, hkdfSync, randomBytes } from 'node:crypto';
import { promisify } from 'node:util';
import { zstdCompress, zstdDecompress } from 'node:zlib';
import { type ChunkId, LIMITS, newerFormat } from '@holdfast/protocol';

const VERSION = 1;
const HEAD_BYTES = 34;
const TAG_BYTES = 16;
const NONCE = Buffer.alloc(12);

function keyOf(secret: Uint8Array, head: Uint8Array): Buffer {
  return Buffer.from(hkdfSync('sha256', secret, head.subarray(2), 'chunk', 32));
}

function associated(head: Uint8Array, chunk: ChunkId): Buffer {
  return Buffer.concat([head, Buffer.from(chunk, 'hex')]);
}

/** Compresses a chunk where that helps, and encrypts it. Another result each time. */
export async function sealChunk(
  chunk: ChunkId,
  bytes: Uint8Array,
  secret: Uint8Array,
): Promise<Buffer> {
  const packed = await promisify(zstdCompress)(bytes);
  const isPacked = packed.length < bytes.length;
  const head = Buffer.concat([Buffer.of(VERSION, Number(isPacked)), randomBytes(HEAD_BYTES - 2)]);
  const cipher = createCipheriv('aes-256-gcm', keyOf(secret, head), NONCE).setAAD(
    associated(head, chunk),
  );
  return Buffer.concat([
    head,
    cipher.update(isPacked ? packed : bytes),
    cipher.final(),
    cipher.getAuthTag(),
  ]);
}

/** The chunk's bytes; undefined if the object is damaged, or of another chunk or secret. Throws NEWER_FORMAT. */
export async function unsealChunk(
  chunk: ChunkId,
  object: Uint8Array,
  secret: Uint8Array,
): Promise<Uint8Array | undefined> {
  if (object.length < HEAD_BYTES + TAG_BYTES) return undefined;
  const head = object.subarray(0, HEAD_BYTES);
  const cipher = createDecipheriv('aes-256-gcm', keyOf(secret, head), NONCE);
  cipher.setAAD(associated(head, chunk)).setAuthTag(object.subarray(-TAG_BYTES));
  const bytes = cipher.update(object.subarray(HEAD_BYTES, -TAG_BYTES));
  try {
    cipher.final();
  } catch {
    return undefined;
  }
  if (head[0] !== VERSION) throw newerFormat('an object of the bucket');
  return head[1] === 0
    ? bytes
    : promisify(zstdDecompress)(bytes, { maxOutputLength: LIMITS.chunkBytesMax });
}
