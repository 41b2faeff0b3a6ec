/**
 * Reads records as a generation saw them, by point reads only. The result is the head if it existed
 * by then, or else the version in history whose [birth, death) contains the generation, found
 * through the record's list of versions. A clone falls back to its snapshot. Between two settled
 * states a version moves from head to history in one batch, so what a pinned generation sees never
 * changes.
 */

import { wantKnownAbsent } from '../clones/remote-bases.ts';
import {
  historyKey,
  inVolume,
  versionsKey,
  volumeIn,
  volumeKey,
  whiteoutKey,
} from '../format/keys.ts';
import type { RecordType } from '../format/record-type.ts';
import {
  type HeadRecord,
  HISTORY,
  INODE,
  type InodeRecord,
  type ShardVolumeRecord,
  VERSIONS,
  type VersionsRecord,
  VOLUME,
  WHITEOUT,
} from '../format/records.ts';
import type { StateReader } from '../state/state.ts';

/** The generation in which a clone's inherited records count as born. */
export const FIRST_GENERATION = 1;

/** Death of the version that a generation saw; undefined when none of them is it. */
export function deathSeenBy(
  lives: VersionsRecord['lives'],
  generation: number,
): number | undefined {
  let low = 0;
  let high = lives.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((lives[middle] as readonly [number, number])[1] <= generation) low = middle + 1;
    else high = middle;
  }
  const life = lives[low];
  return life !== undefined && life[0] <= generation ? life[1] : undefined;
}

/** The record of a head key at a pinned generation, or undefined when it was not there. */
export function recordAt<T extends HeadRecord>(
  state: StateReader,
  type: RecordType<T>,
  key: Uint8Array,
  generation: number,
): T | undefined {
  const bytes = state.get(key);
  const head = bytes === undefined ? undefined : type.decode(bytes);
  if (head !== undefined && head.birth <= generation) return head;
  const versions = state.get(versionsKey(key));
  const lives = versions === undefined ? [] : VERSIONS.decode(versions).lives;
  const death = deathSeenBy(lives, generation);
  const version = death === undefined ? undefined : state.get(historyKey(key, death));
  if (version !== undefined) return type.decode(HISTORY.decode(version).record);
  const bytesOfVolume = state.get(volumeKey(volumeIn(key)));
  if (bytesOfVolume === undefined) return undefined;
  const volume = VOLUME.decode(bytesOfVolume);
  if (!volume.isRemoteBase) return takenOver(state, type, key, { volume, generation });
  wantKnownAbsent(state, key);
  return undefined;
}

/**
 * A record as clones inherit it from a pinned generation, born in the first generation; undefined
 * if the snapshot does not show it.
 */
export function borrowedRecord<T extends HeadRecord>(
  state: StateReader,
  type: RecordType<T>,
  key: Uint8Array,
  generation: number,
): T | undefined {
  return asBorrowed(type, recordAt(state, type, key, generation));
}

/** {@link borrowedRecord} of a record that was read. */
export function asBorrowed<T extends HeadRecord>(
  type: RecordType<T>,
  record: T | undefined,
): T | undefined {
  if (record === undefined || isOrphan(type, record)) return undefined;
  return asFirst(type, { ...record, birth: FIRST_GENERATION });
}

/** Whether a record is an inode without a name: a snapshot does not show it. */
function isOrphan<T>(type: RecordType<T>, record: T): boolean {
  return (type as unknown) === INODE && (record as unknown as InodeRecord).nlink === 0;
}

/**
 * The record that a clone inherits for a key that it never wrote: that of its snapshot, unless the
 * clone had deleted it by `generation`. It counts as born with the clone.
 */
export function takenOver<T extends HeadRecord>(
  state: StateReader,
  type: RecordType<T>,
  key: Uint8Array,
  { volume, generation }: { readonly volume: ShardVolumeRecord; readonly generation: number },
): T | undefined {
  if (volume.baseVolume === 0) return undefined;
  const whiteout = state.get(whiteoutKey(key));
  if (whiteout !== undefined && WHITEOUT.decode(whiteout).birth <= generation) return undefined;
  return borrowedRecord(state, type, inVolume(key, volume.baseVolume), volume.baseGeneration);
}

/**
 * Translates an inherited inode's cuts into the clone's generations: none of those has seen what
 * was cut off before the clone was made.
 */
function asFirst<T extends HeadRecord>(type: RecordType<T>, record: T): T {
  if ((type as unknown) !== INODE) return record;
  const { cuts } = record as unknown as InodeRecord;
  if (cuts.length === 0) return record;
  return { ...record, cuts: cuts.map((cut) => ({ ...cut, generation: FIRST_GENERATION })) };
}
