/** Scrubs a shard's records on disk. */

import { atOneMoment, failureText, isUndecided, sealOf, unseal } from '@holdfast/durable';
import { keyFromText } from '@holdfast/metadata';
import { decode, type ShardId } from '@holdfast/protocol';
import type { Level, Iterator as LevelIterator } from 'level';
import { type Head, headKey, PREFIX_BYTES, prefixOf } from './level-keys.ts';
import { StateDigest, sameDigest } from './state-digest.ts';

/** The most that is read at a time. Each page waits for a thread, and for a turn of the event loop. */
const PAGE_RECORDS = 2_048;
const PAGE_BYTES = 256 * 1024;

/**
 * Reads every record of `shard`, and compares their digest with the one in its head. Returns the
 * problem, or undefined. Awaits `rest` after each page, with the bytes that were read. Errors for
 * which isUndecided is true are rethrown.
 */
export async function inspectShard(
  database: Level<Uint8Array, Uint8Array>,
  shard: ShardId,
  rest: (bytes: number) => Promise<void>,
): Promise<string | undefined> {
  try {
    const begun = beginInspection(database, shard);
    if (begun === undefined) return undefined; // nothing was written yet
    const { iterator, digest } = begun;
    const found = new StateDigest();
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
  }
}

/** Reads the head and the records from one LevelDB snapshot, so later writes do not interfere. */
function beginInspection(
  database: Level<Uint8Array, Uint8Array>,
  shard: ShardId,
):
  | { digest: Head['digest']; iterator: LevelIterator<unknown, Uint8Array, Uint8Array> }
  | undefined {
  return atOneMoment(database, (snapshot) => {
    const key = keyFromText(headKey(shard));
    const sealed = database.getSync(key, { snapshot });
    if (sealed === undefined) return undefined;
    const { incarnation, digest } = decode<Head>(unseal(key, sealed));
    const [gte, lt] = [prefixOf(shard, incarnation), prefixOf(shard, incarnation + 1)];
    const range = {
      gte: keyFromText(gte),
      lt: keyFromText(lt),
      fillCache: false,
      highWaterMarkBytes: PAGE_BYTES,
      snapshot,
    };
    return { digest, iterator: database.iterator(range) };
  });
}
