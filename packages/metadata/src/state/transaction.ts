/** The records that one command has read and changed. They are written all together or not at all. */

import type { VolumeNumber } from '@holdfast/protocol';
import { restsOnPart } from '../clones/remote-bases.ts';
import { keyText } from '../format/key-text.ts';
import { isHeadKey, parseKey, snapshotKey, volumeIn, volumeKey } from '../format/keys.ts';
import type { RecordType } from '../format/record-type.ts';
import { type HeadRecord, SNAPSHOT, VOLUME } from '../format/records.ts';
import { borrowedRecord, takenOver } from '../snapshots/versions.ts';
import type { StateReader, StateWriter } from './state.ts';

interface Staged {
  readonly key: Uint8Array;
  readonly type: RecordType<unknown>;
  /** undefined: absent. */
  record: unknown;
  isChanged: boolean;
}

/**
 * The records that one command reads and changes. Later reads of the same transaction see its
 * changes. They reach the state all together with `commit`, or not at all if the transaction is
 * dropped, so an operation may refuse at any point. Each record is decoded and encoded once.
 * Records are never changed in place.
 */
export class Transaction {
  readonly #state: StateReader;
  readonly #staged = new Map<string, Staged>();
  /** While a batch is applied: the checks that are deferred to its end. */
  #later: (() => void)[] | undefined;
  /** Pieces of the files that have died in this command, as far as they were counted: see content/dead-content.ts. */
  droppedPieces = 0;

  constructor(state: StateReader) {
    this.#state = state;
  }

  /** Runs `act`, and defers the checks that it passes to {@link judge} until it has finished. */
  together(act: () => void): void {
    const later: (() => void)[] = [];
    this.#later = later;
    act();
    this.#later = undefined;
    for (const judge of later) judge();
  }

  /** Runs a check now or, inside {@link together}, at its end. */
  judge(judge: () => void): void {
    if (this.#later === undefined) judge();
    else this.#later.push(judge);
  }

  /** See {@link StateReader.isOfHolder}. */
  get isOfHolder(): boolean {
    return this.#state.isOfHolder === true;
  }

  /** See {@link StateReader.chunkLengths}. */
  get chunkLengths(): StateReader['chunkLengths'] {
    return this.#state.chunkLengths;
  }

  /** See {@link StateReader.willRecount}. */
  willRecount(pieces: number): void {
    this.#state.willRecount?.(pieces);
  }

  /** A new transaction that sees the current state, not what this one has read or staged. */
  fresh(): Transaction {
    return new Transaction(this.#state);
  }

  /** The record of a key, or undefined. */
  read<T>(type: RecordType<T>, key: Uint8Array): T | undefined {
    const name = keyText(key);
    const staged = this.#staged.get(name);
    if (staged !== undefined) return staged.record as T | undefined;
    const record = this.#recordOf(type, key, name) ?? this.takenOver(type, key);
    this.#staged.set(name, { key, type: type as RecordType<unknown>, record, isChanged: false });
    return record;
  }

  #recordOf<T>(type: RecordType<T>, key: Uint8Array, name: string): T | undefined {
    const { decoded } = this.#state;
    const known = decoded?.find(name);
    // A query of volume 0 decodes shard-wide keys as volume records. Compare the types, so that
    // such a result never reaches a command.
    if (known !== undefined && (known.type === type || known.record === undefined))
      return known.record as T | undefined;
    const bytes = this.#state.get(key);
    const record = bytes === undefined ? undefined : type.decode(bytes);
    const remembered = { key, type: type as RecordType<unknown>, record };
    decoded?.learned(name, remembered, bytes?.length ?? 0);
    return record;
  }

  /** Stages a record. Records that snapshots can see must be written through history.ts instead. */
  write<T>(type: RecordType<T>, key: Uint8Array, record: T): void {
    this.#stage(type, key, record);
  }

  /** Deletes a record; without effect when it is absent. */
  remove<T>(type: RecordType<T>, key: Uint8Array): void {
    this.#stage(type, key, undefined);
  }

  /** Moves the changes into the state. The transaction is not used afterwards. */
  commit(state: StateWriter): void {
    const { decoded } = state;
    for (const [name, { key, type, record, isChanged }] of this.#staged) {
      if (!isChanged) continue;
      // Cache the record as decoding would return it. Otherwise replicas would differ depending on
      // when each wrote its cache out.
      if (decoded !== undefined) {
        decoded.changed(name, {
          key,
          type,
          record: record === undefined ? undefined : type.normal(record),
        });
      } else if (record === undefined) state.delete(key);
      else state.put(key, type.encode(record));
    }
  }

  /**
   * The record that a clone inherits from its snapshot, ignoring the clone's own version. Undefined
   * for anything but head keys of clones.
   */
  takenOver<T>(type: RecordType<T>, key: Uint8Array): T | undefined {
    if (this.isOfHolder || !isHeadKey(key)) return undefined;
    const volume = this.read(VOLUME, volumeKey(volumeIn(key)));
    if (volume === undefined || volume.baseVolume === 0) return undefined;
    // The snapshot has nothing under a number that was allocated later. Looking it up would take
    // four reads per level.
    const snapshot = this.read(SNAPSHOT, snapshotKey(volume.baseVolume, volume.baseGeneration));
    if (snapshot !== undefined && parseKey(key).ino >= snapshot.nextInode) return undefined;
    const head = type as unknown as RecordType<HeadRecord>;
    const generation = Number.MAX_SAFE_INTEGER;
    return takenOver(this.#state, head, key, { volume, generation }) as T | undefined;
  }

  /** The record that clones inherit from a pinned generation. What this transaction has staged does not count. */
  inheritedFrom<T extends HeadRecord>(
    type: RecordType<T>,
    key: Uint8Array,
    generation: number,
  ): T | undefined {
    return borrowedRecord(this.#state, type, key, generation);
  }

  /** Whether the key has a record of its own, and not only one that it inherits. */
  isStored(key: Uint8Array): boolean {
    const staged = this.#staged.get(keyText(key));
    return staged?.isChanged ? staged.record !== undefined : this.#state.get(key) !== undefined;
  }

  /** Whether some records that a clone inherits have yet to be copied from another shard. */
  restsOnPart(volume: VolumeNumber): boolean {
    return restsOnPart(this.#state, volume);
  }

  #stage<T>(type: RecordType<T>, key: Uint8Array, record: T | undefined): void {
    const name = keyText(key);
    const staged = this.#staged.get(name);
    if (staged === undefined) {
      this.#staged.set(name, { key, type: type as RecordType<unknown>, record, isChanged: true });
      return;
    }
    staged.record = record;
    staged.isChanged = true;
  }
}
