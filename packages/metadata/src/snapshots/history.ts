/**
 * Generations decide what a snapshot sees. There is one rule: before a head record that a pinned
 * generation still sees is changed or deleted, it moves to the history table with (birth, death).
 * Without pins nothing is moved. past.ts reads history, and operations/versions.ts deletes it.
 */
import { HoldfastError, type VolumeNumber } from '@holdfast/protocol';
import { retainChunks } from '../content/chunks.ts';
import { deathKey, historyKey, versionsKey, volumeKey, whiteoutKey } from '../format/keys.ts';
import type { RecordType } from '../format/record-type.ts';
import {
  DEATH,
  type HeadRecord,
  HISTORY,
  REGION,
  type RegionRecord,
  VERSIONS,
  VOLUME,
  WHITEOUT,
} from '../format/records.ts';
import type { Transaction } from '../state/transaction.ts';
import { isPinned } from './pins.ts';

/** A head key and the volume it belongs to. */
interface Head {
  readonly volume: VolumeNumber;
  readonly key: Uint8Array;
  /**
   * The generation in which the record became invisible, if that was before its deletion: it was
   * cut off, its content was dropped, or its last name was removed. Defaults to the current one.
   */
  readonly death?: number;
}

/** Moves the present version to history when a pinned generation sees it; gives the present generation. */
function preserve<T extends HeadRecord>(
  transaction: Transaction,
  type: RecordType<T>,
  head: Head,
): number {
  const volume = transaction.read(VOLUME, volumeKey(head.volume));
  if (volume === undefined) throw new HoldfastError('INTERNAL', 'a head record without a volume');
  const { generation, newestPin } = volume;
  if (newestPin === 0 || transaction.isOfHolder) return generation;
  const present = transaction.read(type, head.key);
  if (present === undefined || present.birth > newestPin) return generation;
  const { birth } = present;
  const death = head.death ?? generation;
  if (!isPinned(transaction, head.volume, { birth, death, newestPin })) return generation;
  keepVersion(transaction, head.key, { birth, death, record: type.encode(present) });
  // The old version keeps its own chunk references, in addition to those of the new head.
  if ((type as unknown) === REGION) {
    retainChunks(transaction, head.key, (present as unknown as RegionRecord).pieces.all());
  }
  return generation;
}

/** Puts a version into history, into the list of the record's versions, and into the table of deaths. */
export function keepVersion(
  transaction: Transaction,
  head: Uint8Array,
  version: { readonly birth: number; readonly death: number; readonly record: Uint8Array },
): void {
  const { birth, death } = version;
  const lives = transaction.read(VERSIONS, versionsKey(head))?.lives ?? [];
  // No known case leads here. Refuse rather than fail, since an error would stop every replica.
  if (lives.some(([, other]) => other === death))
    throw new HoldfastError('CONFLICT', 'this would change what a snapshot shows');
  transaction.write(HISTORY, historyKey(head, death), version);
  transaction.write(VERSIONS, versionsKey(head), { lives: [...lives, [birth, death]] });
  transaction.write(DEATH, deathKey(head, death), { birth });
}

/**
 * In a clone, writes a tombstone that hides the inherited record from the generation of its death
 * on. Records that the clone created itself need none.
 */
function whiteOut<T extends HeadRecord>(
  transaction: Transaction,
  type: RecordType<T>,
  { volume, key, death }: Head,
  present: number,
): void {
  if (transaction.read(VOLUME, volumeKey(volume))?.baseVolume === 0) return;
  if (transaction.takenOver(type, key) === undefined) return;
  const mark = whiteoutKey(key);
  if (transaction.read(WHITEOUT, mark) !== undefined) return;
  transaction.write(WHITEOUT, mark, { birth: death ?? present });
}

/** Puts a head record, born in the volume's present generation. */
export function putHead<T extends HeadRecord>(
  transaction: Transaction,
  type: RecordType<T>,
  head: Head,
  record: Omit<T, 'birth'>,
): void {
  const birth = preserve(transaction, type, head);
  // Snapshots taken since its death must see neither the old version nor the new one.
  if (head.death !== undefined && head.death < birth) whiteOut(transaction, type, head, birth);
  const born: T & { birth: number } = type.normal(record as T);
  born.birth = birth;
  transaction.write(type, head.key, born);
}

/** Deletes a head record. */
export function removeHead<T extends HeadRecord>(
  transaction: Transaction,
  type: RecordType<T>,
  head: Head,
): void {
  const present = preserve(transaction, type, head);
  // A holder writes no whiteouts, and would have to fetch the record.
  const isThere = !transaction.isOfHolder && transaction.read(type, head.key) !== undefined;
  transaction.remove(type, head.key);
  if (isThere) whiteOut(transaction, type, head, present);
}
