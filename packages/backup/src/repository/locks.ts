/**
 * Lock files, `locks/<id>`, as restic writes and honours them: many shared ones or one exclusive.
 * A process refreshes its lock by writing a new file. A lock is stale, and is removed, when it was not
 * refreshed for 30 minutes, or when its process can be seen to be dead.
 */
import { codeOf, describeFailure, HoldfastError } from '@holdfast/protocol';
import { isStorageId, type StorageId } from '../format/ids.ts';
import { countOf, fieldsOf, textOf } from '../format/json.ts';
import { timeOf, timeText } from '../format/time.ts';
import type { Repository } from './repository.ts';
import type { Surroundings } from './surroundings.ts';

const MINUTE_MS = 60_000;

/** Times of the lock protocol, milliseconds. */
export const LOCK_TIMES = {
  /** After it others may remove the lock (restic's rule). */
  staleMs: 30 * MINUTE_MS,
  refreshMs: 5 * MINUTE_MS,
  /** Between attempts to refresh when one failed. */
  retryMs: MINUTE_MS / 2,
  /** Without a refresh for so long the holder must stop: others' clocks may run ahead. */
  trustMs: 20 * MINUTE_MS,
  /** Between writing a lock and looking for others that were written at the same time. */
  settleMs: 200,
  /** Longest pause between attempts while waiting for others. */
  pollMsMax: 10_000,
  /** For the lock's own calls once its task has ended or is cancelled. */
  graceMs: 15_000,
} as const;

/** What a lock file says; when it cannot be read, the holder is unknown and may be anyone. */
export interface LockFacts {
  readonly isReadable: boolean;
  readonly timeNs: bigint;
  readonly exclusive: boolean;
  readonly hostname: string;
  readonly username: string;
  readonly pid: number;
  /** See Surroundings.pidScope. Empty in the locks of restic. */
  readonly pidScope: string;
}

function lockDocument(exclusive: boolean, own: Surroundings): unknown {
  const { hostname, username, pid, uid, gid, pidScope } = own;
  const time = timeText(BigInt(own.nowMs()) * 1_000_000n);
  return { time, exclusive, hostname, username, pid, uid, gid, pid_scope: pidScope };
}

function lockOf(document: unknown): LockFacts {
  const fields = fieldsOf(document, 'a lock');
  return {
    isReadable: true,
    timeNs: timeOf(fields['time'], 'the time of a lock'),
    exclusive: fields['exclusive'] === true,
    hostname: textOf(fields['hostname'] ?? '', 'a host name'),
    username: textOf(fields['username'] ?? '', 'a user name'),
    pid: countOf(fields['pid'], 'pid'),
    pidScope: textOf(fields['pid_scope'] ?? '', 'the scope of a pid'),
  };
}

/** What stands for a lock that cannot be read. */
const UNKNOWN: LockFacts = {
  isReadable: false,
  timeNs: 0n,
  exclusive: true,
  hostname: '',
  username: '',
  pid: 0,
  pidScope: '',
};

function isStale(lock: LockFacts, own: Surroundings): boolean {
  if (!lock.isReadable) return false;
  const ageMs = own.nowMs() - Number(lock.timeNs / 1_000_000n);
  if (ageMs > LOCK_TIMES.staleMs) return true;
  return lock.pidScope === own.pidScope && lock.pid !== own.pid && !own.isAlive(lock.pid);
}

/** Whether a process of Holdfast holds the lock, and has missed no refresh. */
function isOfLivingHoldfast({ pidScope, timeNs }: LockFacts, own: Surroundings): boolean {
  const ageMs = own.nowMs() - Number(timeNs / 1_000_000n);
  return pidScope !== '' && ageMs < LOCK_TIMES.refreshMs + 2 * LOCK_TIMES.retryMs;
}

/** Every lock of the repository but `except`; one that vanishes while it is read is none. */
export async function listLocks(
  repository: Repository,
  {
    except,
    signal,
  }: { readonly except?: StorageId | undefined; readonly signal?: AbortSignal } = {},
): Promise<(LockFacts & { readonly id: StorageId; readonly isStale: boolean })[]> {
  const locks = [];
  for await (const { key, bytes } of repository.store.list('locks/', signal)) {
    const id = key.slice('locks/'.length);
    // An interrupted upload leaves an empty file in some stores. restic passes over it, too.
    if (!isStorageId(id) || id === except || bytes === 0) continue;
    try {
      const lock = lockOf(await repository.load('locks', id, signal));
      locks.push({ ...lock, id, isStale: isStale(lock, repository.surroundings) });
    } catch (error) {
      const code = error instanceof HoldfastError ? error.code : undefined;
      if (code === 'NOT_FOUND') continue;
      if (code !== 'CORRUPT') throw error;
      locks.push({ ...UNKNOWN, id, isStale: false });
    }
  }
  return locks;
}

/**
 * Removes locks that are stale; with `all` every one, for whoever knows that their holders are dead
 * (one who lives stops before it removes anything or completes a backup). The locks that were removed.
 */
export async function removeLocks(
  repository: Repository,
  { all }: { readonly all: boolean },
): Promise<readonly LockFacts[]> {
  const gone = (await listLocks(repository)).filter((lock) => all || lock.isStale);
  for (const { id } of gone) await repository.store.delete(`locks/${id}`);
  return gone;
}

/** Removes a lock that binds nobody any more. Where the store allows no deletion, it stays and is stale in time. */
async function discard(repository: Repository, id: StorageId, signal: AbortSignal): Promise<void> {
  await repository.store.delete(`locks/${id}`, signal).catch(() => {});
}

/** Aborts a while after `signal`: a lock is left in order if the store answers, and nobody waits long if it does not. */
function graceAfter(signal: AbortSignal): AbortSignal {
  const late = new AbortController();
  const giveUp = (): void =>
    late.abort(new HoldfastError('UNREACHABLE', 'the store does not answer'));
  const begin = (): void => void setTimeout(giveUp, LOCK_TIMES.graceMs).unref();
  if (signal.aborted) begin();
  else signal.addEventListener('abort', begin, { once: true });
  return late.signal;
}

async function refuseOthers(
  repository: Repository,
  { exclusive, signal }: { readonly exclusive: boolean; readonly signal: AbortSignal },
  own?: StorageId,
): Promise<void> {
  for (const lock of await listLocks(repository, { except: own, signal })) {
    if (lock.isStale) {
      await discard(repository, lock.id, signal);
      continue;
    }
    if (!exclusive && !lock.exclusive) continue;
    if (!lock.isReadable)
      throw new HoldfastError(
        'EBUSY',
        `the lock locks/${lock.id} of the repository is damaged; if nothing else works in the repository, remove the lock with 'holdfast backup unlock --all'`,
        { detail: { lock: lock.id } },
      );
    const { hostname, username, pid } = lock;
    const since = timeText(lock.timeNs);
    const isHoldfast = isOfLivingHoldfast(lock, repository.surroundings);
    throw new HoldfastError(
      'EBUSY',
      `the repository is locked ${lock.exclusive ? 'exclusively ' : ''}by process ${pid} of ${username} on ${hostname}, which last confirmed it at ${since}; wait for it, or remove the lock with 'holdfast backup unlock --all' if you know that it is dead`,
      { detail: { lock: lock.id, hostname, pid, since, exclusive: lock.exclusive, isHoldfast } },
    );
  }
}

/** How to take a lock. */
export interface LockOptions {
  /** Alone: for whoever removes packs. */
  readonly exclusive: boolean;
  /** How long to wait for others, milliseconds; 0: not at all. */
  readonly waitMs?: number;
  readonly signal?: AbortSignal;
}

interface LockTerms {
  readonly exclusive: boolean;
  /** Aborts when the lock is given back. */
  readonly stop: AbortController;
  /** See {@link RepositoryLock.calls}. */
  readonly signal: AbortSignal;
}

/** A lock that is held and refreshes itself until it is released. */
export class RepositoryLock {
  /** Aborts when the lock is lost: then nothing may be written or removed any more. */
  readonly lost: AbortSignal;
  /** For calls that wait out an outage, and that a cancelled task should still finish if it can. */
  readonly calls: AbortSignal;
  readonly #repository: Repository;
  readonly #exclusive: boolean;
  readonly #stop: AbortController;
  readonly #lost = new AbortController();
  #id: StorageId;
  #confirmedMs: number;
  readonly #refreshing: Promise<void>;

  private constructor(repository: Repository, terms: LockTerms, id: StorageId, sinceMs: number) {
    this.#repository = repository;
    this.#exclusive = terms.exclusive;
    this.#stop = terms.stop;
    this.calls = terms.signal;
    this.#id = id;
    this.#confirmedMs = sinceMs;
    this.lost = this.#lost.signal;
    this.#refreshing = this.#keepFresh();
  }

  /** Takes a lock, or EBUSY with the holder in words when others stand in the way. */
  static async acquire(repository: Repository, options: LockOptions): Promise<RepositoryLock> {
    const { nowMs, sleep, random, warn, waitsForHoldfast = false } = repository.surroundings;
    let isTold = false;
    const deadline = nowMs() + (options.waitMs ?? 0);
    const stop = new AbortController();
    const ended = AbortSignal.any([stop.signal, ...(options.signal ? [options.signal] : [])]);
    const terms = { exclusive: options.exclusive, stop, signal: graceAfter(ended) };
    for (let pauseMs = 500; ; pauseMs = Math.min(LOCK_TIMES.pollMsMax, pauseMs * 2)) {
      try {
        return await RepositoryLock.#attempt(repository, terms);
      } catch (error) {
        if (!(error instanceof HoldfastError) || error.code !== 'EBUSY') throw error;
        const { isHoldfast, hostname, pid } = error.detail;
        const isPatient = waitsForHoldfast && isHoldfast === true;
        const leftMs = isPatient ? Number.POSITIVE_INFINITY : deadline - nowMs();
        if (leftMs <= 0) throw error;
        if (isPatient && !isTold)
          warn?.(
            `waiting for the lock of the repository, which Holdfast holds on ${hostname} (process ${pid})`,
          );
        isTold ||= isPatient;
        // A different pause for each waiter, so that two do not refuse one another for ever.
        const jitter = 0.5 + (random(1)[0] ?? 0) / 512;
        await sleep(Math.min(leftMs, pauseMs * jitter), options.signal);
      }
    }
  }

  static async #attempt(repository: Repository, terms: LockTerms): Promise<RepositoryLock> {
    const own = repository.surroundings;
    await refuseOthers(repository, terms);
    const sinceMs = own.nowMs();
    const id = await repository.save('locks', lockDocument(terms.exclusive, own), terms.signal);
    try {
      await own.sleep(LOCK_TIMES.settleMs);
      await refuseOthers(repository, terms, id);
    } catch (error) {
      await discard(repository, id, graceAfter(AbortSignal.abort()));
      throw error;
    }
    return new RepositoryLock(repository, terms, id, sinceMs);
  }

  /** SESSION_EXPIRED when others may take the lock for abandoned. */
  assertHeld(): void {
    const ageMs = this.#repository.surroundings.nowMs() - this.#confirmedMs;
    if (ageMs > LOCK_TIMES.trustMs) this.#lost.abort(lockLost());
    if (this.#lost.signal.aborted || this.#stop.signal.aborted) throw lockLost();
  }

  /** Also SESSION_EXPIRED when somebody has removed the lock. Ask before each step that does harm without it. */
  async confirm(): Promise<void> {
    const id = this.#id;
    if ((await this.#repository.store.size(`locks/${id}`, this.calls)) === undefined) {
      if (id !== this.#id) return this.confirm(); // refreshed meanwhile
      this.#lost.abort(lockLost());
    }
    this.assertHeld();
  }

  /**
   * As {@link confirm}, once the file of a backup is written: it may have arrived after a prune. It is not removed then,
   * since it may as well be whole, and the only one that `forget` has kept meanwhile.
   */
  async confirmBackup(id: StorageId): Promise<void> {
    await this.confirm().catch((cause: unknown) => {
      if (!this.lost.aborted) throw cause;
      throw new HoldfastError(
        'SESSION_EXPIRED',
        `the lock of the repository was lost while backup ${id.slice(0, 8)} was completed; run 'holdfast backup verify', and forget that backup if it lacks data`,
        { cause },
      );
    });
  }

  /** Writes the lock again and removes the old file. */
  async refresh(): Promise<void> {
    const { surroundings } = this.#repository;
    const ids = await this.#repository.ids('locks', this.calls);
    if (!ids.includes(this.#id)) {
      this.#lost.abort(lockLost());
      throw new HoldfastError('SESSION_EXPIRED', 'someone removed the lock of the repository');
    }
    const sinceMs = surroundings.nowMs();
    const old = this.#id;
    const document = lockDocument(this.#exclusive, surroundings);
    const fresh = await this.#repository.save('locks', document, this.calls);
    try {
      // Writing may take long. If the old file went meanwhile, a prune may have run between the two.
      await this.confirm();
    } catch (error) {
      await discard(this.#repository, fresh, this.calls);
      throw error;
    }
    this.#id = fresh;
    this.#confirmedMs = sinceMs;
    await discard(this.#repository, old, this.calls);
  }

  /** Runs a task and then gives the lock back. The task's signal aborts with `signal`, or when the lock is lost. */
  async during<T>(task: (signal: AbortSignal) => Promise<T>, signal?: AbortSignal): Promise<T> {
    try {
      return await task(signal === undefined ? this.lost : AbortSignal.any([this.lost, signal]));
    } finally {
      // A lock that stays goes stale, like that of a process that was killed. The task's outcome stands.
      await this.release().catch((error: unknown) =>
        this.#repository.surroundings.warn?.(
          `the lock could not be removed from the repository (${describeFailure(error)}); it may hold up other work there for 30 minutes: see 'holdfast backup unlock --help'`,
        ),
      );
    }
  }

  /** Gives the lock back. */
  async release(): Promise<void> {
    this.#stop.abort();
    await this.#refreshing;
    await this.#repository.store.delete(`locks/${this.#id}`, this.calls);
  }

  async #keepFresh(): Promise<void> {
    const { sleep, nowMs } = this.#repository.surroundings;
    // A lock that was written through an outage is old when it arrives.
    const dueInMs = (): number => Math.max(0, this.#confirmedMs + LOCK_TIMES.refreshMs - nowMs());
    let pauseMs = dueInMs();
    for (;;) {
      try {
        await sleep(pauseMs, this.#stop.signal);
      } catch {
        return;
      }
      try {
        this.assertHeld();
        await this.refresh();
        pauseMs = dueInMs();
      } catch {
        if (this.#lost.signal.aborted) return;
        pauseMs = LOCK_TIMES.retryMs;
      }
    }
  }
}

function lockLost(): HoldfastError {
  return new HoldfastError(
    'SESSION_EXPIRED',
    'the lock of the repository was lost: somebody removed it, or it could not be renewed in time; run the command again',
  );
}

/** Runs a task under a lock and gives it back whatever happens. */
export async function withLock<T>(
  repository: Repository,
  options: LockOptions,
  task: (lock: RepositoryLock, signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const lock = await RepositoryLock.acquire(repository, options);
  return lock.during((signal) => task(lock, signal), options.signal);
}

/**
 * Runs a task that only reads: under a shared lock, or without one where the store is full or may not be written to.
 * A prune that begins then can make the task miss data, but never read wrong bytes.
 */
export async function withReadLock<T>(
  repository: Repository,
  {
    signal = new AbortController().signal,
    lockWaitMs: waitMs = 0,
    onUnlocked,
  }: {
    readonly signal?: AbortSignal;
    readonly lockWaitMs?: number;
    readonly onUnlocked?: () => void;
  },
  task: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  if (repository.store.isPast) return task(signal);
  let lock: RepositoryLock;
  try {
    lock = await RepositoryLock.acquire(repository, { exclusive: false, waitMs, signal });
  } catch (error) {
    if (codeOf(error) !== 'ENOSPC' && codeOf(error) !== 'FORBIDDEN') throw error;
    onUnlocked?.();
    return task(signal);
  }
  return lock.during(task, signal);
}
