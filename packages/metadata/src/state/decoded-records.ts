/** Keeps records decoded between commands, which saves decoding them each time. */
import type { RecordType } from '../format/record-type.ts';

/** Bytes of records that were read and not changed, which are remembered; some more for each one. */
const READ_BYTES_MAX = 1024 * 1024;
const READ_OVERHEAD_BYTES = 256;

/** Where records go as bytes. */
interface Target {
  /** Has to copy `value` before it encodes anything. */
  put(key: Uint8Array, value: Uint8Array): void;
  delete(key: Uint8Array): void;
}

/** A record as a value; undefined: there is none under this key. */
interface Decoded {
  readonly key: Uint8Array;
  readonly type: RecordType<unknown>;
  readonly record: unknown;
}

/**
 * Records as values, in front of a state that keeps them as bytes. Most commands change what the command
 * before them changed: a record that stays a value in between is decoded and encoded once for many commands,
 * and one that is made and deleted in between, never. Names are keys as text ({@link keyText}).
 */
export class DecodedRecords {
  /** Newer than the state: the newest of each key. */
  readonly #changed = new Map<string, Decoded>();
  readonly #read = new Map<string, Decoded>();
  #readBytes = 0;

  /** Changes that the state does not have yet. */
  get changes(): number {
    return this.#changed.size;
  }

  /** What is known of a key; undefined: ask the state. */
  find(name: string): Decoded | undefined {
    return this.#changed.get(name) ?? this.#read.get(name);
  }

  /** The state has this record, in so many bytes. */
  learned(name: string, decoded: Decoded, bytes: number): void {
    this.#readBytes += bytes + READ_OVERHEAD_BYTES;
    if (this.#readBytes > READ_BYTES_MAX) this.#forgetRead();
    this.#read.set(name, decoded);
  }

  #forgetRead(): void {
    this.#read.clear();
    this.#readBytes = 0;
  }

  /** This is the record from now on; the state hears of it with {@link moveInto}. */
  changed(name: string, decoded: Decoded): void {
    this.#read.delete(name);
    this.#changed.set(name, decoded);
  }

  /** The state was given other bytes for a key. */
  outdated(name: string): void {
    this.#read.delete(name);
    this.#changed.delete(name);
  }

  /** The bytes of a record that was changed; null: it was deleted; undefined: ask the state. */
  bytesOf(name: string): Uint8Array | null | undefined {
    const changed = this.#changed.get(name);
    if (changed === undefined) return undefined;
    return changed.record === undefined ? null : changed.type.encode(changed.record);
  }

  /** Gives the state all that was changed, and then forgets everything. */
  moveInto(state: Target): void {
    if (this.#changed.size === 0) return;
    const changes = [...this.#changed.values()];
    this.forget();
    for (const { key, type, record } of changes) {
      if (record === undefined) state.delete(key);
      else state.put(key, type.encodeBriefly(record));
    }
  }

  forget(): void {
    this.#changed.clear();
    this.#forgetRead();
  }
}
