/**
 * The seam to whatever keeps a shard's records: an ordered map from byte strings to byte strings.
 * Keys are compared as unsigned bytes. Contract tests: memory-state.test.ts.
 */

import type { ChunkId } from '@holdfast/protocol';
import type { DecodedRecords } from './decoded-records.ts';

/** Point reads. */
export interface StateReader {
  /** Where a state keeps records as values for a while; `get` and scans know of them. */
  readonly decoded?: DecodedRecords;
  /**
   * Set for the copy that a host has of a volume that it holds. That has only the present: no history, and no counts of
   * chunks. A clone has under its own keys what it takes over from its snapshot, too.
   */
  readonly isOfHolder?: boolean;
  /** Bytes of chunks, as far as they are known without reading a record. */
  readonly chunkLengths?: ReadonlyMap<ChunkId, number>;
  /** Tells a holder that a change will have the shard count the chunks of so many pieces anew. */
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
  /** Of a state that is known in part: asks for a record that is about to be read. Undefined: it is known. */
  fetch?(key: Uint8Array): Promise<unknown> | undefined;
  /** Of a state in memory, whose scans wait for nothing: lets the process do other work. */
  pause?(): Promise<void>;
}

/** What views and background planners need. */
export type StateSource = StateReader & StateScanner;
