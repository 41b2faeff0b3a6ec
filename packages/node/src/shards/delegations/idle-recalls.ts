/**
 * Recalls the delegations that finished tasks left behind. These would otherwise keep busy hosts
 * from ever getting the write delegations that they need.
 */
import { blockingDelegations, cachingSessions, type StateReader } from '@holdfast/metadata';
import {
  type Command,
  type CommandResult,
  INTERNAL_SESSION,
  type InodeNumber,
  mayBeSentLater,
  ROOT_INODE,
  type SessionId,
  type VolumeNumber,
} from '@holdfast/protocol';
import { LRUCache } from 'lru-cache';
import type { SessionLeases } from '../sessions/leases.ts';
import type { RecentWriters } from './recent-writers.ts';

/**
 * Milliseconds for which one session must be the only sender. Others are asked at most this often.
 */
const ALONE_MS = 4_000;
/**
 * The rate of singly committed changes and locks from which a write delegation is worth a recall.
 */
const COMMITS_PER_SECOND_MIN = 16;
/** The most volumes that are tracked; the least recently used is evicted. */
const VOLUMES_MAX = 256;

/** Consecutive commands of one session. */
interface Row {
  readonly session: SessionId;
  readonly sinceMs: number;
  commits: number;
}

/**
 * These recalls are advisory: only a mount knows what it still uses, so it may decline. Nobody
 * waits for them, and no guarantee depends on them.
 */
export class IdleRecalls {
  readonly #state: StateReader;
  readonly #leases: Pick<SessionLeases, 'notify'>;
  readonly #writers: RecentWriters;
  readonly #rows = new LRUCache<VolumeNumber, Row>({ max: VOLUMES_MAX });

  constructor(state: StateReader, leases: Pick<SessionLeases, 'notify'>, writers: RecentWriters) {
    this.#state = state;
    this.#leases = leases;
    this.#writers = writers;
  }

  /**
   * Call with the result of each request for a write delegation. If a busy session is refused a
   * directory, this recalls the idle delegations below it.
   */
  answered(command: Command, result: CommandResult): void {
    const { operation, volume, session } = command;
    if (operation.op !== 'acquire-delegation' || operation.around === undefined) return;
    if (!result.ok || result.answer.delegation?.granted === true) return;
    if (this.#writers.isBusy(command)) this.#askHolders(volume, session, operation.around);
  }

  /**
   * Call when a command arrives. If only one session has been busy, this recalls the idle
   * delegations of all others in the volume. `nowMs` comes from a monotonic clock.
   */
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
    // While a reader remains this gains nothing, and a reacquired write delegation would cost the
    // reader its cache.
    if (readers.length === 0) this.#askHolders(volume, lone, ROOT_INODE);
  }

  #askHolders(volume: VolumeNumber, busy: SessionId, wanted: InodeNumber): void {
    for (const { session, directory } of blockingDelegations(this.#state, volume, wanted))
      if (session !== busy)
        this.#leases.notify(session, { notice: 'recall-if-idle', volume, directory });
  }
}
