/**
 * Hosts that all write into one no-cache directory as fast as they can take turns at its write delegation, as nodes of GFS2 do
 * with a lock. Times are milliseconds of a monotonic clock.
 */
import { type SessionId, DELEGATION_TUNING as TUNING } from '@holdfast/protocol';

interface User {
  /** Its changes since its last turn began. Each pause halves them, since a busy machine makes pauses too. */
  changes: number;
  usedAtMs: number;
  /** When its last turn began. */
  turnAtMs: number;
}

/** The sessions that have just used one directory, and whose turn is next. */
export class Turns {
  readonly #users = new Map<SessionId, User>();
  #holder: SessionId | undefined;
  #returnedAtMs = Number.NEGATIVE_INFINITY;

  /** Records a query, or so many changes. */
  used(session: SessionId, changes: number, nowMs: number): void {
    this.#dropLeft(nowMs);
    const user = this.#users.getOrInsertComputed(session, () => ({
      changes: 0,
      usedAtMs: nowMs,
      turnAtMs: Number.NEGATIVE_INFINITY,
    }));
    // During a turn the holder sends only batches, and the others wait.
    const pauseMs = nowMs - Math.max(user.usedAtMs, this.#returnedAtMs);
    if (this.#holder === undefined && pauseMs >= TUNING.turnGapMs) user.changes /= 2;
    user.changes += changes;
    user.usedAtMs = nowMs;
  }

  granted(session: SessionId, nowMs: number): void {
    const user = this.#users.get(session);
    if (user === undefined) return;
    this.#holder = session;
    user.changes = 0;
    user.turnAtMs = nowMs;
  }

  returned(nowMs: number): void {
    this.#holder = undefined;
    this.#returnedAtMs = nowMs;
  }

  /** Whether several sessions keep the directory busy, and nobody else uses it. Nobody else would accept the wait for a turn. */
  areTaken(nowMs: number): boolean {
    this.#dropLeft(nowMs);
    const isBusy = ([session, { changes }]: [SessionId, User]): boolean =>
      session === this.#holder || changes >= TUNING.paidChanges;
    return this.#users.size > 1 && this.#users.entries().every(isBusy);
  }

  /** Whether turns are taken, and this session has waited longest for its own. */
  isNext(session: SessionId, nowMs: number): boolean {
    if (!this.areTaken(nowMs)) return false;
    const [next] = this.#users
      .entries()
      .reduce((first, other) => (other[1].turnAtMs < first[1].turnAtMs ? other : first));
    return next === session;
  }

  #dropLeft(nowMs: number): void {
    for (const [session, { usedAtMs }] of this.#users) {
      if (nowMs - usedAtMs < TUNING.turnUsersMs) continue;
      this.#users.delete(session);
      if (session === this.#holder) this.#holder = undefined;
    }
  }
}
