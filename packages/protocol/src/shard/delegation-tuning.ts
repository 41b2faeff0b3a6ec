import { LIMITS } from '../limits.ts';

/**
 * Every constant that decides who gets which delegation, and for how long answers are cached. They
 * affect speed only: no guarantee depends on them. See "Policy" in docs/internals/coherence.md.
 */
export const DELEGATION_TUNING = {
  /** The backoff starts here, in milliseconds, and doubles up to `windowMs`. */
  backoffMinMs: 250,
  /** Milliseconds for which a use or a conflict counts. What is unused for so long is idle. */
  windowMs: 8_000,
  /** A delegation has paid off if it has lasted this many milliseconds. */
  paidMs: 500,
  /** It has also paid off after this many changes. Each saves a commit, and it costs three. */
  paidChanges: 16,
  /** A session is busy in a place after this many changes in a row. A small file takes fewer. */
  busyChanges: 8,
  /** After this many changes in a row, a place's earlier conflicts are forgotten. */
  aloneChanges: 128,
  /** Subtrees that a session gets without being busy there. Each grant costs others their caches. */
  subtreesOnTrial: 16,
  /**
   * At most one conflict of a place is counted in this many milliseconds, because tasks that start
   * together collide until each has its own directory.
   */
  conflictMs: 200,
  /**
   * Conflicts in a window after which a place is no longer cached. A tree needs twice as many, and
   * with half as many a place is cached again. Below one a second, caching is worth its recalls.
   */
  noCacheConflicts: 8,
  /** A tree is no longer cached only if its conflicts lie in this many of its subdirectories. */
  treeBranches: 8,
  /** Milliseconds for which a busy holder finishes its turn at a directory. Passing it on costs as much as ten commits. */
  turnMs: 200,
  /** It ends its turn early when its programs have left it alone for so many milliseconds. */
  turnIdleMs: 20,
  /** A session writes as fast as it can while the leader hears from it at least this often, in milliseconds. */
  turnGapMs: 50,
  /** Milliseconds for which a session counts as a user of a directory in which turns are taken. */
  turnUsersMs: 1_000,
  /** Milliseconds between a mount's requests for a read delegation, while the leader refuses. */
  readRetryMs: 100,
  /** Milliseconds that a mount holds up new changes, so that running ones end before it acquires. */
  quiesceMs: 300,
  /** Milliseconds that a request for a write delegation waits for recalls. Changes wait with it. */
  acquireWaitMs: 1_000,
  /** A mount asks for a read delegation once in this many unlocks, as the way to a write delegation. */
  unlocksPerRequest: 128,
  /** Milliseconds for which the kernel may cache an answer, under a new and an old delegation. */
  validMs: { min: 1_000, max: LIMITS.sessionTrustMs },
  /**
   * The same if another host had the volume cached first. Two hosts that change it at once wait
   * until the names in one's kernel expire.
   */
  sharedValidMs: { min: 200, max: 1_000 },
  /** That time grows by this part of the delegation's age. */
  validGrowth: 0.1,
} as const;
