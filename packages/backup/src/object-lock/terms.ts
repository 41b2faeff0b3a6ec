/** For how long objects are locked, and which. Pure. */

const DAY_MS = 86_400_000;
/** Locks are renewed daily, and one day's renewal may fail. */
const MARGIN_MS = 2 * DAY_MS;
/** What a renewal adds beyond that, so that each object is written to every five days, and not daily. */
const STEP_MS = 5 * DAY_MS;

/** The key of the object that says for how long a repository is locked. restic passes over it. */
export const NOTE_KEY = 'object-lock';
/** Of the objects that try a bucket out, and of those that say that a revert is done. */
export const OWN_FOLDER = 'object-lock-work/';

/** What the keys of a repository begin with. Other repositories may lie below the same prefix. */
export const KEY_PREFIXES = [
  // What refers to others comes first, so that a listing beside a backup has all that it refers to.
  'snapshots/',
  'index/',
  'data/',
  'holdfast/',
  'keys/',
  'config',
  NOTE_KEY,
  'locks/',
  'doomed/',
] as const;

const HASHED = /^(?:snapshots|index|data\/[0-9a-f]{2}|holdfast|keys)\/[0-9a-f]{64}$/;
const TRANSIENT = /^(?:locks|doomed)\/[0-9a-f]{64}$/;
const OWN = /^object-lock-work\/[0-9a-f]{64}$/;

/** Whether the name of the object is the SHA-256 of its bytes. */
export function isHashed(key: string): boolean {
  return HASHED.test(key);
}

/** Whether the object belongs to the state of a repository, and so is locked. */
export function isLasting(key: string): boolean {
  return isHashed(key) || key === 'config' || key === NOTE_KEY || OWN.test(key);
}

/** Whether the object means something only while its writer works, as restic's lock files do. Those are never locked. */
export function isTransient(key: string): boolean {
  return TRANSIENT.test(key);
}

/** Milliseconds since the epoch. */
export interface LockTimes {
  /** A lock that ends sooner is renewed. */
  readonly dueMs: number;
  /** When new and renewed locks end, in whole seconds. */
  readonly untilMs: number;
}

/** The times with which each state of a repository stays locked for `periodMs` after it has ended. */
export function lockTimes(periodMs: number, nowMs: number): LockTimes {
  const dueMs = nowMs + periodMs + Math.min(MARGIN_MS, 2 * periodMs);
  return { dueMs, untilMs: Math.ceil((dueMs + Math.min(STEP_MS, periodMs)) / 1_000) * 1_000 };
}
