/**
 * The seam to whatever keeps a shard's records: an ordered map from byte strings to byte strings.
 * Keys are compared as unsigned bytes. Contract tests: memory-state.test.ts.
 */

import type { ChunkId } from '@holdfast/protocol';
import type { DecodedRecords } from './decoded-records.ts';

/** Point reads. */
export interface StateReader {
  /** The state's cache of decoded records, if it has one. `get` and scans include its changes. */
  readonly decoded?: DecodedRecords;
  /**
   * True for the local copy that a host keeps under a write delegation. It has only the current
   * state: no history and no chunk counts. For a clone, it also has the records inherited from the
   * snapshot, under the clone's own keys.
   */
  readonly isOfHolder?: boolean;
  /** Bytes of chunks, as far as they are known without reading a record. */
  readonly chunkLengths?: ReadonlyMap<ChunkId, number>;
  /** Notifies a holder that a change will make the shard recount the chunks of this many pieces. */
  willRecount?(pieces: number): void;
  /** The value of a key, staged changes included. The caller must not change the bytes. */
  get(key: Uint8Array): Uint8Array | undefined;
}

/** What `apply` needs: no scans, so that an engine without synchronous iterators can serve it. */
export interface StateWriter extends StateReader {
  /** The state may keep `value`; the caller does not change it afterwards. */
  put(key: Uint8Array, value: Uint8Array): void;
  /** Without effect when the key is absent. */
  delete(key: Uint8Array): void;
}

/** Range reads, for listings and background work. May see settled state only. */
export interface StateScanner {
  /** At most `limit` entries of [from, toExclusive) in ascending order of their keys. */
  scan(
    from: Uint8Array,
    toExclusive: Uint8Array,
    limit: number,
  ): AsyncIterable<[Uint8Array, Uint8Array]>;
  /** For a partially known state: prefetches a record. Returns undefined if it is already known. */
  fetch?(key: Uint8Array): Promise<unknown> | undefined;
  /** For a state in memory, whose scans never wait: yields to the event loop. */
  pause?(): Promise<void>;
}

/** What views and background planners need. */
export type StateSource = StateReader & StateScanner;
