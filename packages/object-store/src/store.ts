/**
 * Named objects, written once. Keys are relative (`data/ab/abcd…`), made
 * of the letters, digits, `-`, `_`, `.` and `/`. Errors: NOT_FOUND, UNREACHABLE, FORBIDDEN, ENOSPC,
 * CORRUPT (fewer bytes than asked for).
 */

/** Bytes [offset, offset + length) of an object. */
export interface ObjectRange {
  readonly offset: number;
  readonly length: number;
}

/** An object as a listing shows it. */
export interface StoredObject {
  readonly key: string;
  readonly bytes: number;
}

/** What a put may know beforehand. */
export interface PutOptions {
  /** SHA-256 of the bytes in hex, where the caller has it: spares a signer from hashing again. */
  readonly sha256?: string;
  /** S3 and Azure then overwrite an object of that name in one step. Other stores ignore it. */
  readonly overwrite?: boolean;
  readonly signal?: AbortSignal;
}

/** The seam to object stores; test/contracts/object-stores.test.ts holds every implementation to it. */
export interface Store {
  /** Whether its answers have shown that it keeps versions: a deletion then frees no space by itself. */
  readonly keepsVersions?: boolean;
  /**
   * Writes an object whole or not at all; durable when resolved. 'exists': one of that name was
   * there and is untouched (on stores without conditional writes two puts at once may both win).
   */
  put(key: string, bytes: Uint8Array, options?: PutOptions): Promise<'created' | 'exists'>;
  /** All bytes, or exactly those of the range. */
  get(key: string, range?: ObjectRange, signal?: AbortSignal): Promise<Uint8Array>;
  /** Bytes of an object; `undefined` when there is none. */
  size(key: string, signal?: AbortSignal): Promise<number | undefined>;
  /** Every object below a folder (`data/`), in any order. */
  list(folder: string, signal?: AbortSignal): AsyncIterable<StoredObject>;
  /** Removes; nothing happens when it is gone already. */
  delete(key: string, signal?: AbortSignal): Promise<void>;
}
