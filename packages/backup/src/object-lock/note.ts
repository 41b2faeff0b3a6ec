/** The object that tells all who write to a repository to lock what they write. It is sealed like the config. */
import type { PutOptions, Store, Versions } from '@holdfast/object-store';
import { codeOf, HoldfastError, newerFormat, ONLY_S3_LOCKS } from '@holdfast/protocol';
import { type CipherKey, unseal } from '../format/cipher.ts';
import { countOf, fieldsOf, fromJson, toJson } from '../format/json.ts';
import { isLasting, lockTimes, NOTE_KEY } from './terms.ts';

const VERSION = 1;
const NOTE_BYTES_MAX = 4_096;

/** Times are milliseconds since the epoch. */
export interface LockNote {
  /** Milliseconds for which each state of the repository stays locked; 0: the lock was ended. */
  readonly periodMs: number;
  /** All objects that are older than `checkedToMs` were found to be genuine, and locked until `lockedUntilMs`. */
  readonly checkedToMs: number;
  readonly lockedUntilMs: number;
}

/** Undefined if there is none, or it is damaged: the next renewal says so. Throws NEWER_FORMAT, and the store's errors. */
export async function readNote(
  { store, key }: { readonly store: Store; readonly key: CipherKey },
  signal?: AbortSignal,
): Promise<LockNote | undefined> {
  try {
    const bytes = await store.size(NOTE_KEY, signal);
    if (bytes === undefined || bytes > NOTE_BYTES_MAX) return undefined;
    return decodeNote(unseal(key, await store.get(NOTE_KEY, undefined, signal)));
  } catch (error) {
    if (codeOf(error) === 'CORRUPT' || codeOf(error) === 'NOT_FOUND') return undefined;
    throw error;
  }
}

function decodeNote(plaintext: Uint8Array): LockNote {
  const fields = fieldsOf(fromJson(plaintext, NOTE_KEY), NOTE_KEY);
  const count = (name: string): number => countOf(fields[name], `${name} in ${NOTE_KEY}`);
  if (count('version') > VERSION) throw newerFormat(NOTE_KEY);
  return {
    periodMs: count('periodMs'),
    checkedToMs: count('checkedToMs'),
    lockedUntilMs: count('lockedUntilMs'),
  };
}

/** Replaces the note in one step. The store keeps the earlier ones, as it does for all objects. */
export async function writeNote(
  repository: { readonly store: Store; seal(plaintext: Uint8Array): Uint8Array },
  note: LockNote,
  signal?: AbortSignal,
): Promise<void> {
  const { store } = repository;
  const bytes = repository.seal(Buffer.from(toJson({ version: VERSION, ...note })));
  const lock = note.periodMs > 0 && lockFor(versionsOf(store), note.periodMs);
  await store.put(NOTE_KEY, bytes, { overwrite: true, ...lock, ...(signal && { signal }) });
}

function lockFor(versions: Versions, periodMs: number): PutOptions {
  return { lockUntilMs: lockTimes(periodMs, versions.nowMs()).untilMs };
}

/** Throws ENOTSUP for a store that has none. */
export function versionsOf({ versions }: Store): Versions {
  if (versions !== undefined) return versions;
  throw new HoldfastError('ENOTSUP', ONLY_S3_LOCKS);
}

/** A store that locks each lasting object as it writes it. Throws ENOTSUP. */
export function lockingStore(store: Store, periodMs: number): Store {
  const versions = versionsOf(store);
  return {
    versions,
    put: (key, bytes, options) => {
      // The note goes by the period that it states.
      const lock = isLasting(key) && key !== NOTE_KEY && lockFor(versions, periodMs);
      return store.put(key, bytes, { ...lock, ...options });
    },
    get: (key, range, signal) => store.get(key, range, signal),
    size: (key, signal) => store.size(key, signal),
    list: (folder, signal) => store.list(folder, signal),
    delete: (key, signal) => store.delete(key, signal),
  };
}
