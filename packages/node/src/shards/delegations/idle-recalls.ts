/** Clears away what finished tasks have held or cached. It would keep busy hosts from holding what they need, for good. */
import { blockingHolds, cachingSessions, type StateReader } from '@holdfast/metadata';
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

/** Only the mounts know what they still use, so they may say no. Nothing that is promised rests on it, and nobody waits for them. */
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

  /** To be told how each wish for a hold has ended. When a busy session is refused a directory, asks for the holds below it. */
  answered(command: Command, result: CommandResult): void {
    const { operation, volume, session } = command;
    if (operation.op !== 'acquire-delegation' || operation.around === undefined) return;
    if (!result.ok || result.answer.delegation?.granted === true) return;
    if (this.#writers.isBusy(command)) this.#askHolders(volume, session, operation.around);
  }

  /**
   * To be told of commands when they come. When one session alone has been busy, asks for all that others have of the volume.
   * `nowMs` is of a clock that never goes back.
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
    // Beside a reader nothing would be won, and a hold that is taken again would cost it its cache.
    if (readers.length === 0) this.#askHolders(volume, lone, ROOT_INODE);
  }

  #askHolders(volume: VolumeNumber, busy: SessionId, wanted: InodeNumber): void {
    for (const { session, directory } of blockingHolds(this.#state, volume, wanted))
      if (session !== busy)
        this.#leases.notify(session, { notice: 'recall-if-idle', volume, directory });
  }
}
