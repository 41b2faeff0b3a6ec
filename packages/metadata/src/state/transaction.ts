/** The records that one command has read and changed. They are written all together or not at all. */

import type { VolumeNumber } from '@holdfast/protocol';
import { restsOnPart } from '../clones/remote-bases.ts';
import { keyText } from '../format/key-text.ts';
import { isHeadKey, parseKey, snapshotKey, volumeIn, volumeKey } from '../format/keys.ts';
import type { RecordType } from '../format/record-type.ts';
import { type HeadRecord, SNAPSHOT, VOLUME } from '../format/records.ts';
import { takenOver } from '../snapshots/versions.ts';
import type { StateReader, StateWriter } from './state.ts';

interface Staged {
  readonly key: Uint8Array;
  readonly type: RecordType<unknown>;
  /** undefined: absent. */
  record: unknown;
  isChanged: boolean;
}

/**
 * The records that one command reads and changes. Changes are seen by later reads of the same
 * transaction and reach the state with `commit`, all or, when it is dropped, none: an operation may
 * refuse at any point. Each record is decoded and encoded once. Records are never changed in place.
 */
export class Transaction {
  readonly #state: StateReader;
  readonly #staged = new Map<string, Staged>();
  /** While a batch is applied: what to look at when all of it is done. */
  #later: (() => void)[] | undefined;
  /** Pieces of the files that have died in this command, as far as they were counted: see content/dead-content.ts. */
  droppedPieces = 0;

  constructor(state: StateReader) {
    this.#state = state;
  }

  /** Does several things as one: what is to be judged by their outcome is judged after the last. */
  together(act: () => void): void {
    const later: (() => void)[] = [];
    this.#later = later;
    act();
    this.#later = undefined;
    for (const judge of later) judge();
  }

  /** Judges now, or at the end of {@link together}. */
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

  /** A reader of what the state holds now, whatever this one has read. */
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
    // A look at volume 0 reads keys of the shard as those of a volume. What that gives must not reach a command.
    if (known !== undefined && (known.type === type || known.record === undefined))
      return known.record as T | undefined;
    const bytes = this.#state.get(key);
    const record = bytes === undefined ? undefined : type.decode(bytes);
    const remembered = { key, type: type as RecordType<unknown>, record };
    decoded?.learned(name, remembered, bytes?.length ?? 0);
    return record;
  }

  /** Puts a record; history.ts is the way for records that snapshots see. */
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
      // As it will come back from its bytes, or replicas would differ by when theirs were written.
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

  /** What a clone has of its snapshot, whatever it wrote itself; undefined for all but head keys of clones. */
  takenOver<T>(type: RecordType<T>, key: Uint8Array): T | undefined {
    if (this.isOfHolder || !isHeadKey(key)) return undefined;
    const volume = this.read(VOLUME, volumeKey(volumeIn(key)));
    if (volume === undefined || volume.baseVolume === 0) return undefined;
    // The snapshot has nothing under a number that was given later. Finding that out would take four reads a level.
    const snapshot = this.read(SNAPSHOT, snapshotKey(volume.baseVolume, volume.baseGeneration));
    if (snapshot !== undefined && parseKey(key).ino >= snapshot.nextInode) return undefined;
    const head = type as unknown as RecordType<HeadRecord>;
    const generation = Number.MAX_SAFE_INTEGER;
    return takenOver(this.#state, head, key, { volume, generation }) as T | undefined;
  }

  /** Whether some of what a clone takes over is still in another shard. */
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
