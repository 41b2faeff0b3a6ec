/** Goes through ranges of the state that may be long. */
import {
  deadVolumeKey,
  type KeyRange,
  keyAfter,
  parseKey,
  shardKindRange,
} from '../format/keys.ts';
import type { StateSource } from './state.ts';

/** The most records that one scan takes from the state. */
const SCAN_ENTRIES_MAX = 1024;

/** All entries of a range, a bounded scan at a time. */
export async function* entriesOf(
  state: StateSource,
  range: KeyRange,
  atATime = SCAN_ENTRIES_MAX,
): AsyncGenerator<[Uint8Array, Uint8Array]> {
  let from = range.from;
  for (;;) {
    let found = 0;
    for await (const entry of state.scan(from, range.to, atATime)) {
      found++;
      from = keyAfter(entry[0]);
      yield entry;
    }
    if (found < atATime) return;
  }
}

/**
 * The marks of pending work of one kind. Skips those of destroyed volumes, which are deleted with
 * their volume.
 */
export async function* marksOfLiving(
  state: StateSource,
  kind: 'contentCut' | 'deadContent' | 'unpinned',
  atATime: number,
): AsyncGenerator<[Uint8Array, Uint8Array]> {
  const { from, to } = shardKindRange(kind);
  for (let next: Uint8Array | undefined = from; next !== undefined;) {
    const entries = entriesOf(state, { from: next, to }, atATime);
    next = undefined;
    for await (const entry of entries) {
      const { subject } = parseKey(entry[0]);
      if (state.get(deadVolumeKey(subject)) !== undefined) {
        next = shardKindRange(kind, subject).to;
        break;
      }
      yield entry;
    }
  }
}
