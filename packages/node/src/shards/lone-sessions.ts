/** Lets a host that is left alone hold its volume again. What others have held or cached would prevent that for good. */
import { blockingHolds, cachingSessions, type StateReader } from '@holdfast/metadata';
import {
  type Command,
  INTERNAL_SESSION,
  mayBeSentLater,
  ROOT_INODE,
  type SessionId,
  type VolumeNumber,
} from '@holdfast/protocol';
import { LRUCache } from 'lru-cache';
import type { SessionLeases } from './sessions.ts';

/** Milliseconds for which only one session must have sent commands. Others are asked no more often. */
const ALONE_MS = 4_000;
/** Changes and locks a second, committed one by one, from which a hold is worth asking others. */
const COMMITS_PER_SECOND_MIN = 16;
/** Volumes that are watched; the longest unused is dropped first. */
const VOLUMES_MAX = 256;

/** Commands of one session in a row. */
interface Row {
  readonly session: SessionId;
  readonly sinceMs: number;
  commits: number;
}

/** Nothing that is promised rests on it, and nobody waits for what it asks. */
export class LoneSessions {
  readonly #state: StateReader;
  readonly #leases: Pick<SessionLeases, 'notify'>;
  readonly #rows = new LRUCache<VolumeNumber, Row>({ max: VOLUMES_MAX });

  constructor(state: StateReader, leases: Pick<SessionLeases, 'notify'>) {
    this.#state = state;
    this.#leases = leases;
  }

  /** To be told of commands when they come. `nowMs` is of a clock that never goes back. */
  note({ volume, session, operation }: Command, nowMs: number): void {
    // Idle hosts send these too, for each file that another one removes.
    const steps = operation.op === 'batch' ? operation.steps : [{ operation }];
    const isRelease = steps.every((step) => step.operation.op === 'release-orphans');
    if (isRelease || session === INTERNAL_SESSION) return;
    const last = this.#rows.get(volume);
    const row = last?.session === session ? last : { session, sinceMs: nowMs, commits: 0 };
    this.#rows.set(volume, row);
    if (mayBeSentLater(operation)) row.commits += 1;
    const aloneMs = nowMs - row.sinceMs;
    if (aloneMs < ALONE_MS) return;
    this.#rows.delete(volume);
    if (row.commits >= (COMMITS_PER_SECOND_MIN * aloneMs) / 1000) this.#askOthers(volume, session);
  }

  #askOthers(volume: VolumeNumber, lone: SessionId): void {
    const readers = cachingSessions(this.#state, volume).filter((session) => session !== lone);
    for (const reader of readers)
      this.#leases.notify(reader, { notice: 'recall-cache-if-idle', volume });
    // Beside a reader nothing would be won, and a hold that is taken again would cost it its cache.
    if (readers.length > 0) return;
    for (const { session, directory } of blockingHolds(this.#state, volume, ROOT_INODE))
      if (session !== lone)
        this.#leases.notify(session, { notice: 'recall-if-idle', volume, directory });
  }
}
