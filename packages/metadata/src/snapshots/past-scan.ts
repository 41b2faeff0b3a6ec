/** Scans records as they were at a snapshot. */

import { wantRange } from '../clones/remote-bases.ts';
import {
  headOfVersions,
  historyKey,
  inVolume,
  type KeyRange,
  keyAfter,
  versionsOf,
  volumeIn,
  volumeKey,
} from '../format/keys.ts';
import type { RecordType } from '../format/record-type.ts';
import { type HeadRecord, HISTORY, VERSIONS, VOLUME } from '../format/records.ts';
import type { StateSource } from '../state/state.ts';
import { deathSeenBy, takenOver } from './versions.ts';

/** Entries that are taken from each of the two tables at a time. */
const PAGE_ENTRIES = 1024;

type Entry = [Uint8Array, Uint8Array];

/**
 * Yields the records of [from, to) as a pinned generation saw them, in key order. The range must be
 * of one volume and kind. Any generation from the current one up gives the current state. A clone's
 * own records are merged with those of its snapshot. `pageEntries` is the size of the first page,
 * for callers that need only a few; later pages are larger.
 */
export async function* recordsAt<T extends HeadRecord>(
  state: StateSource,
  type: RecordType<T>,
  range: KeyRange,
  generation: number,
  pageEntries: number = PAGE_ENTRIES,
): AsyncGenerator<[Uint8Array, T]> {
  const volume = volumeIn(range.from);
  const bytes = state.get(volumeKey(volume));
  const record = bytes === undefined ? undefined : VOLUME.decode(bytes);
  if (record?.isRemoteBase === true) wantRange(state, range);
  if (record === undefined || record.baseVolume === 0) {
    yield* ownRecordsAt(state, type, range, { generation, pageEntries });
    return;
  }
  const { baseVolume, baseGeneration } = record;
  const borrowed = {
    from: inVolume(range.from, baseVolume),
    to: inVolume(range.to, baseVolume),
  };
  const own = ownRecordsAt(state, type, range, { generation, pageEntries });
  const base = recordsAt(state, type, borrowed, baseGeneration, pageEntries);
  let a = await own.next();
  let b = await base.next();
  while (a.done !== true || b.done !== true) {
    const key = b.done === true ? undefined : inVolume(b.value[0], volume);
    const order = orderOf(a.done === true ? undefined : a.value[0], key);
    if (order > 0 && key !== undefined) {
      const taken = takenOver(state, type, key, { volume: record, generation });
      if (taken !== undefined) yield [key, taken];
    }
    if (order <= 0 && a.done !== true) yield a.value;
    if (order >= 0) b = await base.next();
    if (order <= 0) a = await own.next();
  }
}

/** Compares two keys; undefined sorts last. */
function orderOf(a: Uint8Array | undefined, b: Uint8Array | undefined): number {
  if (a === undefined) return 1;
  return b === undefined ? -1 : Buffer.compare(a, b);
}

/**
 * Yields a volume's own records in key order. The heads of a page are read before its older
 * versions, so a record that moves in between is found twice and never missed.
 */
async function* ownRecordsAt<T extends HeadRecord>(
  state: StateSource,
  type: RecordType<T>,
  { from, to }: KeyRange,
  { generation, pageEntries }: { readonly generation: number; readonly pageEntries: number },
): AsyncGenerator<[Uint8Array, T]> {
  let size = pageEntries;
  for (let next = from; Buffer.compare(next, to) < 0;) {
    const heads = await page(state, { from: next, to }, size);
    const older = (await page(state, versionsOf({ from: next, to }), size)).map(
      ([key, bytes]): Entry => [headOfVersions(key), bytes],
    );
    const ends = [heads, older].map((entries) => endOfPage(entries, size));
    const end = firstOf(to, ...ends);
    const found: [Uint8Array, T][] = [];
    for (const [key, bytes] of heads) {
      const record = type.decode(bytes);
      if (record.birth <= generation) found.push([key, record]);
    }
    for (const [key, bytes] of older) {
      const death = deathSeenBy(VERSIONS.decode(bytes).lives, generation);
      const version = death === undefined ? undefined : state.get(historyKey(key, death));
      if (version !== undefined) found.push([key, type.decode(HISTORY.decode(version).record)]);
    }
    yield* inOrder(found, end);
    next = end;
    if (size < PAGE_ENTRIES) size *= 2;
  }
}

async function page(
  state: StateSource,
  { from, to }: KeyRange,
  pageEntries: number,
): Promise<Entry[]> {
  const entries: Entry[] = [];
  for await (const entry of state.scan(from, to, pageEntries)) entries.push(entry);
  return entries;
}

/** The first key that a full page does not cover; undefined if the page is not full. */
function endOfPage(entries: readonly Entry[], pageEntries: number): Uint8Array | undefined {
  return entries.length < pageEntries ? undefined : keyAfter((entries.at(-1) as Entry)[0]);
}

function firstOf(to: Uint8Array, ...ends: (Uint8Array | undefined)[]): Uint8Array {
  return ends.reduce<Uint8Array>(
    (first, end) => (end !== undefined && Buffer.compare(end, first) < 0 ? end : first),
    to,
  );
}

/** Sorts the entries below `end`, and drops duplicates of records that moved during the scan. */
function inOrder<T>(found: readonly [Uint8Array, T][], end: Uint8Array): [Uint8Array, T][] {
  const sorted = found
    .filter(([key]) => Buffer.compare(key, end) < 0)
    .sort(([a], [b]) => Buffer.compare(a, b));
  return sorted.filter(([key], index) => {
    const before = sorted[index - 1];
    return before === undefined || Buffer.compare(before[0], key) !== 0;
  });
}
