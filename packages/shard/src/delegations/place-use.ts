/** What the delegation policy remembers of one place. Times are milliseconds of a monotonic clock. */
import { type InodeNumber, type SessionId, DELEGATION_TUNING as TUNING } from '@holdfast/protocol';
import type { Turns } from './turns.ts';

const NEVER = Number.NEGATIVE_INFINITY;

/** The conflicts of the last window. */
export class Conflicts {
  #recent: { readonly atMs: number; readonly branch: InodeNumber | undefined }[] = [];

  /** `branch` is the subdirectory in which it happened, for the conflicts of a tree. */
  add(nowMs: number, branch?: InodeNumber): void {
    if (nowMs - (this.#recent.at(-1)?.atMs ?? NEVER) < TUNING.conflictMs) return;
    this.count(nowMs);
    this.#recent.push({ atMs: nowMs, branch });
  }

  count(nowMs: number): number {
    while ((this.#recent[0]?.atMs ?? nowMs) < nowMs - TUNING.windowMs) this.#recent.shift();
    return this.#recent.length;
  }

  /** In how many different subdirectories they happened. */
  branches(nowMs: number): number {
    this.count(nowMs);
    return new Set(this.#recent.map(({ branch }) => branch)).size;
  }

  clear(): void {
    this.#recent = [];
  }
}

/** A file, or a directory with all below it: who uses it, and its backoff. */
export class PlaceUse {
  readonly conflicts = new Conflicts();
  /** For a directory: the conflicts in its subdirectories. */
  below: Conflicts | undefined;
  /** For a no-cache directory. */
  turns: Turns | undefined;
  #user: SessionId | undefined;
  #usedAtMs = NEVER;
  /** The last use by another session than `#user`. */
  #otherAtMs = NEVER;
  /** The changes and locks of `#user` since then. */
  #changes = 0;
  #wasChanged = false;
  /** Whether it has passed from one session to another since its last change. */
  #isContended = false;
  #backoffMs: number = TUNING.backoffMinMs;
  #retryAtMs = NEVER;
  #grant: { readonly session: SessionId; readonly atMs: number; changes: number } | undefined;

  /** The session that was last granted this place, until it is returned. */
  get holder(): SessionId | undefined {
    return this.#grant?.session;
  }

  used(session: SessionId, nowMs: number): void {
    if (session !== this.#user) {
      this.#user = session;
      this.#otherAtMs = this.#usedAtMs;
      this.#changes = 0;
      this.#isContended = this.#wasChanged;
    }
    this.#usedAtMs = nowMs;
  }

  /** Returns true for a conflict: another session has used the place since its last change. */
  changed(session: SessionId, count: number, nowMs: number): boolean {
    this.worked(session, count, nowMs);
    const isConflict = this.#isContended;
    this.#isContended = false;
    this.#wasChanged = true;
    return isConflict;
  }

  /** Counts changes or locks. A lock leaves a conflict to the change that follows it. */
  worked(session: SessionId, count: number, nowMs: number): void {
    this.used(session, nowMs);
    const before = this.#changes;
    this.#changes += count;
    if (this.#grant?.session === session) this.#grant.changes += count;
    if (before < TUNING.aloneChanges && this.#changes >= TUNING.aloneChanges) {
      this.conflicts.clear();
      this.#backoffMs = TUNING.backoffMinMs;
    }
  }

  granted(session: SessionId, nowMs: number): void {
    this.#grant = { session, atMs: nowMs, changes: 0 };
  }

  /** A delegation that has paid off resets the backoff, and any other doubles it. */
  returned(nowMs: number): void {
    if (this.#grant === undefined) return;
    const { atMs, changes } = this.#grant;
    this.#grant = undefined;
    const hasPaid = changes >= TUNING.paidChanges || nowMs - atMs >= TUNING.paidMs;
    if (hasPaid) this.#backoffMs = TUNING.backoffMinMs;
    else this.backOff(nowMs);
  }

  backOff(nowMs: number): void {
    this.#backoffMs = Math.min(TUNING.windowMs, 2 * this.#backoffMs);
    this.#retryAtMs = nowMs + this.#backoffMs;
  }

  /** Whether the backoff after a refusal, or after a delegation that did not pay off, is over. */
  isDue(nowMs: number): boolean {
    return nowMs >= this.#retryAtMs;
  }

  /** Whether other sessions have left it alone for its backoff. */
  isQuiet(session: SessionId, nowMs: number): boolean {
    return nowMs - this.#lastUseBeside(session) >= this.#backoffMs;
  }

  /** Whether other sessions have left it alone for a whole window. */
  isCalm(session: SessionId, nowMs: number): boolean {
    return nowMs - this.#lastUseBeside(session) >= TUNING.windowMs;
  }

  isBusy(session: SessionId): boolean {
    return session === this.#user && this.#changes >= TUNING.busyChanges;
  }

  /** Whether nobody has used it for a whole window. */
  isIdle(nowMs: number): boolean {
    return nowMs - this.#usedAtMs >= TUNING.windowMs;
  }

  #lastUseBeside(session: SessionId): number {
    return session === this.#user ? this.#otherAtMs : this.#usedAtMs;
  }
}
