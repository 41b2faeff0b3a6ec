/** Keys of the store of volume shards. level-store.ts describes the layout. */
import { keyText } from '@holdfast/metadata';
import type { ShardId } from '@holdfast/protocol';
import type { DigestValue } from './state-digest.ts';

const HEAD_KIND = 0x6d;
const STATE_KIND = 0x73;
/** Bytes before a shard's own keys. */
export const PREFIX_BYTES = 7;

/** What is known of a shard's state on disk. */
export interface Head {
  /** Version of the layout. */
  readonly v: typeof HEAD_VERSION;
  readonly incarnation: number;
  readonly applied: number;
  /** The digest of all records of the incarnation. */
  readonly digest: DigestValue;
}

/** 2: records carry seals, the head a digest. */
export const HEAD_VERSION = 2;

/** The head of a shard that was never stored here. */
export const EMPTY_HEAD: Head = { v: HEAD_VERSION, incarnation: 1, applied: 0, digest: [0, 0, 0] };

/** The key of a shard's head record. */
export function headKey(shard: ShardId): string {
  return String.fromCharCode(HEAD_KIND, shard >>> 8, shard & 0xff);
}

/** The key prefix of one incarnation of a shard's state. */
export function prefixOf(shard: ShardId, incarnation: number): string {
  const prefix = Buffer.alloc(PREFIX_BYTES);
  prefix[0] = STATE_KIND;
  prefix.writeUInt16BE(shard, 1);
  prefix.writeUInt32BE(incarnation, 3);
  return keyText(prefix);
}
