/** Looks through a shard's records as the disk has them. */

import { failureText, isUndecided, sealOf, unseal } from '@holdfast/durable';
import { keyFromText } from '@holdfast/metadata';
import { decode, type ShardId } from '@holdfast/protocol';
import type { Level } from 'level';
import { type Head, headKey, PREFIX_BYTES, prefixOf } from './level-keys.ts';
import { StateDigest, sameDigest } from './state-digest.ts';

/** Records that are read at a time. */
const PAGE_RECORDS = 512;

/**
 * Reads every record of `shard` and compares all of them with the digest in its head. Answers what is
 * wrong, or undefined. `rest` is awaited after each page, with the bytes that were read. Throws what isUndecided accepts.
 */
export async function inspectShard(
  database: Level<Uint8Array, Uint8Array>,
  shard: ShardId,
  rest: (bytes: number) => Promise<void>,
): Promise<string | undefined> {
  // Head and records as of one moment, whatever is written meanwhile.
  const snapshot = database.snapshot();
  try {
    const key = headKey(shard);
    const sealed = database.getSync(keyFromText(key), { snapshot });
    if (sealed === undefined) return undefined; // nothing was written yet
    const { incarnation, digest } = decode<Head>(unseal(keyFromText(key), sealed));
    const found = new StateDigest();
    const [gte, lt] = [prefixOf(shard, incarnation), prefixOf(shard, incarnation + 1)];
    const range = { gte: keyFromText(gte), lt: keyFromText(lt), fillCache: false, snapshot };
    const iterator = database.iterator(range);
    try {
      for (;;) {
        const page = await iterator.nextv(PAGE_RECORDS);
        if (page.length === 0) break;
        let bytes = 0;
        for (const [recordKey, value] of page) {
          unseal(recordKey.subarray(PREFIX_BYTES), value);
          found.added(sealOf(value));
          bytes += recordKey.length + value.length;
        }
        await rest(bytes);
      }
    } finally {
      await iterator.close();
    }
    if (sameDigest(found.value, digest)) return undefined;
    return `${found.value[0]} records were found, ${digest[0]} with another digest were written`;
  } catch (error) {
    if (isUndecided(error)) throw error;
    return failureText(error);
  } finally {
    await snapshot.close();
  }
}
