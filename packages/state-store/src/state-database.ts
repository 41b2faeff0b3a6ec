/** Opens the LevelDB that has the states of the volume shards. */

import { hasSecondCopy, openDurableLevel, unseal } from '@holdfast/durable';
import { budgeted } from '@holdfast/memory/budget';
import { keyFromText } from '@holdfast/metadata';
import { decode, HoldfastError, type ShardId } from '@holdfast/protocol';
import type { Level } from 'level';
import { EMPTY_HEAD, type Head, headKey } from './level-keys.ts';

/** Its keys are described in level-store.ts. */
export type StateDatabase = Level<Uint8Array, Uint8Array>;

/** Keys that are deleted in one fsynced batch. */
const CLEARED_KEYS = 4096;

/** Decodes a stored head, or returns the empty one if there is none. Throws CORRUPT. */
export function headIn(key: string, sealed: Uint8Array | undefined): Head {
  return sealed === undefined ? EMPTY_HEAD : decode<Head>(unseal(keyFromText(key), sealed));
}

/** Opens the database at `path`, or makes an empty one. */
export function openDatabase(path: string): Promise<StateDatabase> {
  return openDurableLevel(path, {
    keyEncoding: 'view',
    valueEncoding: 'view',
    // A larger one would only make the start after a crash take longer.
    writeBufferSize: Math.min(budgeted(16 * 1024 * 1024), 16 * 1024 * 1024),
    cacheSize: budgeted(16 * 1024 * 1024),
  });
}

/** Has LevelDB make a table of what it keeps in memory. It does that before it compacts any range, and no key is in this one. */
export async function emptyWriteBuffer(database: StateDatabase): Promise<void> {
  // On Node.js, `level` is classic-level, but its types have only what browsers can do too.
  const classic = database as unknown as {
    compactRange(from: Uint8Array, to: Uint8Array): Promise<void>;
  };
  await classic.compactRange(Uint8Array.of(0xff), Uint8Array.of(0xff));
}

/** Deletes the keys of [gte, lt); durable when it resolves. Level's `clear` is not, even after a later flush. */
export async function clearDurably(
  database: StateDatabase,
  gte: Uint8Array,
  lt: Uint8Array,
): Promise<void> {
  for (let from: Uint8Array | undefined = gte; from !== undefined;) {
    const keys: Uint8Array[] = await database.keys({ gte: from, lt, limit: CLEARED_KEYS }).all();
    const deletions = keys.map((key) => ({ type: 'del', key }) as const);
    await database.batch(deletions, { sync: true });
    from = keys[CLEARED_KEYS - 1];
  }
}

/**
 * Opens the database. If there is a second copy, throws CORRUPT when a state ends before its Raft
 * log begins. That can happen because LevelDB silently skips damaged parts of its own log.
 */
export async function openReaching(
  path: string,
  logBegins: Iterable<readonly [ShardId, number]>,
): Promise<StateDatabase> {
  const hasCopy = await hasSecondCopy(path);
  const database = await openDatabase(path);
  try {
    for (const [shard, index] of hasCopy ? logBegins : []) {
      const key = headKey(shard);
      if (headIn(key, database.getSync(keyFromText(key))).applied < index)
        throw new HoldfastError(
          'CORRUPT',
          `the state of shard ${shard} ends before its log begins`,
        );
    }
    return database;
  } catch (error) {
    await database.close();
    throw error;
  }
}
