/** Keys of the store of volume shards; the layout is told in level-store.ts. */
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
  /** Of all records of the incarnation. */
  readonly digest: DigestValue;
}

/** 2: records carry seals, the head a digest. */
export const HEAD_VERSION = 2;

/** Of a shard that was never here. */
export const EMPTY_HEAD: Head = { v: HEAD_VERSION, incarnation: 1, applied: 0, digest: [0, 0, 0] };

/** Where a shard's head record is. */
export function headKey(shard: ShardId): string {
  return String.fromCharCode(HEAD_KIND, shard >>> 8, shard & 0xff);
}

/** What the keys of one incarnation of a shard's state begin with. */
export function prefixOf(shard: ShardId, incarnation: number): string {
  const prefix = Buffer.alloc(PREFIX_BYTES);
  prefix[0] = STATE_KIND;
  prefix.writeUInt16BE(shard, 1);
  prefix.writeUInt32BE(incarnation, 3);
  return keyText(prefix);
}
