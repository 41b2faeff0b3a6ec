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
  /** For a store with `versions`: see {@link Versions.lock}. */
  readonly lockUntilMs?: number;
  readonly signal?: AbortSignal;
}

/** One version of an object, or the marker that a deletion has left. */
export interface ObjectVersion extends StoredObject {
  readonly id: string;
  /** When it was written, in milliseconds since the epoch. The store sets it, so no client can forge it. */
  readonly atMs: number;
  readonly isMarker: boolean;
  /** Versions of a key with the same ETag have the same content. Absent for a marker. */
  readonly etag?: string | undefined;
  /** A plain read gets this one. */
  readonly isCurrent: boolean;
}

/** Names a version. */
export type VersionName = Pick<ObjectVersion, 'key' | 'id'>;

/** What keeps a version from being removed. */
export interface VersionLock {
  /** Milliseconds since the epoch; 0: it has never had a lock. */
  readonly untilMs: number;
  /** The lock is in governance mode, so somebody with the permission can lift it. */
  readonly canBeLifted: boolean;
  /** It has a legal hold, which has no end. */
  readonly isHeld: boolean;
}

/**
 * The versions of a store's objects and their locks, as in "Locking objects with Object Lock" of the Amazon S3 User Guide.
 * A lock protects one version. It keeps nobody from adding newer versions and markers, and markers cannot be locked.
 */
export interface Versions {
  /** Milliseconds since the epoch. Once a call has succeeded, that is within 15 minutes of the store's clock. */
  nowMs(): number;
  /** Whether the bucket says that it has Object Lock. */
  canLock(signal?: AbortSignal): Promise<boolean>;
  /** Every version and marker whose key begins with `prefix`, in any order. */
  list(prefix: string, signal?: AbortSignal): AsyncIterable<ObjectVersion>;
  get(version: VersionName, range?: ObjectRange, signal?: AbortSignal): Promise<Uint8Array>;
  /** Undefined when the version is gone. Not for markers. */
  lockOf(version: VersionName, signal?: AbortSignal): Promise<VersionLock | undefined>;
  /** Locks in compliance mode, which nobody can shorten. `lifts`: it replaces a lock that can be lifted. */
  lock(version: VersionName, terms: RetentionTerms, signal?: AbortSignal): Promise<void>;
  /** Has the store write a locked copy as the object's current version. */
  copyToTop(version: VersionName, untilMs: number, signal?: AbortSignal): Promise<void>;
  /** Removes a version or marker for good; nothing happens when it is gone already. The store refuses a locked one. */
  remove(version: VersionName, signal?: AbortSignal): Promise<void>;
}

/** See {@link Versions.lock}. `untilMs`: milliseconds since the epoch, in whole seconds. */
export interface RetentionTerms {
  readonly untilMs: number;
  readonly lifts?: boolean;
}

/** The seam to object stores; test/contracts/object-stores.test.ts holds every implementation to it. */
export interface Store {
  /** Whether its answers have shown that it keeps versions: a deletion then frees no space by itself. */
  readonly keepsVersions?: boolean;
  /** It shows a past state of another store, which nothing changes. */
  readonly isPast?: boolean;
  /** Only S3 has them. */
  readonly versions?: Versions | undefined;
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
