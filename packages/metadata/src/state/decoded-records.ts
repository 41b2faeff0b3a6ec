/** Keeps records decoded between commands, which saves decoding them each time. */
import type { RecordType } from '../format/record-type.ts';

/** The size limit of the cache of unchanged records, and the overhead counted for each record. */
const READ_BYTES_MAX = 1024 * 1024;
const READ_OVERHEAD_BYTES = 256;

/** The destination of encoded records. */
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
 * A write-back cache of decoded records, in front of a state that stores bytes. Most commands
 * change the same records as the command before. Such a record is decoded and encoded once for many
 * commands, and one that is created and deleted in between is never encoded. A `name` is a key as
 * text ({@link keyText}).
 */
export class DecodedRecords {
  /** The latest change of each key that the state does not have yet. */
  readonly #changed = new Map<string, Decoded>();
  readonly #read = new Map<string, Decoded>();
  #readBytes = 0;

  /** Changes that the state does not have yet. */
  get changes(): number {
    return this.#changed.size;
  }

  /** The cached entry of a key; undefined if the state has to be read. */
  find(name: string): Decoded | undefined {
    return this.#changed.get(name) ?? this.#read.get(name);
  }

  /** Caches a record that was read from the state. `bytes` is its encoded size. */
  learned(name: string, decoded: Decoded, bytes: number): void {
    this.#readBytes += bytes + READ_OVERHEAD_BYTES;
    if (this.#readBytes > READ_BYTES_MAX) this.#forgetRead();
    this.#read.set(name, decoded);
  }

  #forgetRead(): void {
    this.#read.clear();
    this.#readBytes = 0;
  }

  /** Notes a change, which reaches the state with {@link moveInto}. */
  changed(name: string, decoded: Decoded): void {
    this.#read.delete(name);
    this.#changed.set(name, decoded);
  }

  /** Drops a key from the cache, because it was written directly to the state. */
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

  /** Writes all changes to the state and, if there were any, empties the cache. */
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
