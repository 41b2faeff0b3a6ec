/** Reads a shard's records in pages of bounded size, for the holder of a write delegation. */
import type { KnownRecords, VolumeNumber } from '@holdfast/protocol';
import { headType } from '../format/head-types.ts';
import { keyFromText, keyText } from '../format/key-text.ts';
import {
  headOfVersions,
  inVolume,
  type KeyRange,
  parseKey,
  versionsOf,
  volumeIn,
} from '../format/keys.ts';
import { basesOf } from '../snapshots/bases.ts';
import type { StateSource } from '../state/state.ts';
import { Transaction } from '../state/transaction.ts';

/** The most bytes in one page, not counting its last record. */
const BYTES_MAX = 256 * 1024;

/** All records from a key on, up to `to`. */
export type RecordPage = Omit<KnownRecords, 'finishedCuts'>;

/** At most `count` records from the beginning of a range, as they are stored. */
export async function storedPage(
  state: StateSource,
  { from, to }: KeyRange,
  count: number,
): Promise<RecordPage> {
  const records: [Uint8Array, Uint8Array][] = [];
  let bytes = 0;
  for await (const [key, value] of state.scan(from, to, count + 1)) {
    if (records.length === count || bytes > BYTES_MAX) return { records, to: Uint8Array.from(key) };
    records.push([Uint8Array.from(key), Uint8Array.from(value)]);
    bytes += key.length + value.length;
  }
  return { records, to: Uint8Array.from(to) };
}

/**
 * Like {@link storedPage} for a clone's head records, including those that it inherits from its
 * bases. The session could not merge them itself: it would fetch a record and its whiteout at
 * different times, and see deleted records. The cost is bounded too, so the page may be empty where
 * the clone has deleted much.
 */
export async function flatPage(
  state: StateSource,
  range: KeyRange,
  count: number,
): Promise<RecordPage> {
  const { keys, to } = await possibleKeys(state, range, count);
  const transaction = new Transaction(state);
  const records: [Uint8Array, Uint8Array][] = [];
  let bytes = 0;
  for (const key of keys) {
    if (records.length === count || bytes > BYTES_MAX) return { records, to: key };
    const value = state.get(key) ?? takenOverBytes(transaction, key);
    if (value === undefined) continue;
    records.push([key, Uint8Array.from(value)]);
    bytes += key.length + value.length;
  }
  return { records, to };
}

function takenOverBytes(transaction: Transaction, key: Uint8Array): Uint8Array | undefined {
  const type = headType(parseKey(key).kind);
  const record = transaction.takenOver(type, key);
  return record && type.encode(record);
}

/** All keys below `to`, in order, of which the clone or one of its bases has any version. */
async function possibleKeys(
  state: StateSource,
  range: KeyRange,
  count: number,
): Promise<{ readonly keys: readonly Uint8Array[]; readonly to: Uint8Array }> {
  const clone = volumeIn(range.from);
  const found = new Set<string>();
  let { to } = range;
  const within = (tree: VolumeNumber): KeyRange => ({
    from: inVolume(range.from, tree),
    to: inVolume(to, tree),
  });
  const add = async (part: KeyRange, headOf = (key: Uint8Array) => key): Promise<void> => {
    const page = await storedPage(state, part, count);
    for (const [key] of page.records) found.add(keyText(inVolume(headOf(key), clone)));
    to = inVolume(headOf(page.to), clone);
  };
  await add(range);
  for (const base of basesOf(new Transaction(state), clone)) {
    // Heads first: a record that moves to history in between is found twice, and never missed.
    await add(within(base));
    await add(versionsOf(within(base)), headOfVersions);
  }
  const end = keyText(to);
  const below = [...found].filter((text) => text < end).sort();
  return { keys: below.map((text) => Uint8Array.from(keyFromText(text))), to: Uint8Array.from(to) };
}
