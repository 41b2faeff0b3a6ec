/** File locks with the semantics of fcntl(2) and flock(2). */
import { EventEmitter, once } from 'node:events';
import { setImmediate } from 'node:timers/promises';
import {
  codeOf,
  DELEGATION_TUNING,
  HoldfastError,
  type LockAnswer,
  type LockRequest,
  type NodeReference,
  nodeKey,
  type Operation,
  type OperationAnswer,
  type RequestContext,
  ROOT_INODE,
  type SharedMemoryUse,
  type ViewAnswers,
  type VolumeNumber,
  type VolumeRecord,
} from '@holdfast/protocol';
import { pause, withDeadline } from '@holdfast/runtime';
import { LRUCache } from 'lru-cache';
import type { Session } from '../session/session.ts';
import { isOutage } from '../write-back/outcomes.ts';
import { addressOf } from './file-data.ts';

/** Milliseconds that a live lock holder gets to confirm its lock. */
const CONFIRM_MS_MAX = 15_000;

/**
 * Milliseconds of waiting for a lock locally before the shard is asked, which detects deadlocks.
 */
const WAIT_HERE_MS = 50;
/** Up to this many waiters may all retest their locks whenever a file's locks change. */
const CROWD = 32;
/** Limit on files for which a refused lock is remembered. */
const REFUSALS_MAX = 256;
/** Milliseconds of nothing but refusals after which a program counts as a standby. */
const STANDBY_MS = 5_000;
/** Milliseconds in which the refusals of one shared memory file are reported once. */
const REPORT_EVERY_MS = 60_000;
/** Limit on volumes whose unlocks are counted. */
const VOLUMES_MAX = 256;

/** What {@link Locks} works with. */
export interface LocksOptions {
  readonly session: Pick<Session, 'internalContext' | 'generation'>;
  /** Answers a query, including this host's unsent changes. */
  readonly view: Session['view'];
  /** Whether this host manages a volume's locks locally now, under a write delegation. */
  readonly isDelegated: (volume: VolumeNumber) => boolean;
  /** Resolves when the locks of all files that were closed here earlier are released. */
  readonly confirm: (node: NodeReference) => Promise<void>;
  /** The volume of a node. Throws ESTALE when it is gone. */
  readonly volumeOf: (node: NodeReference, context: RequestContext) => Promise<VolumeRecord>;
  /**
   * Requests the read delegation of a node's volume. Without it, a program that only locks would
   * never get a write delegation.
   */
  readonly use?: (node: NodeReference, context: RequestContext) => Promise<unknown>;
  /** Applies an operation, unless the files of generation `generation` have become stale. */
  readonly change: (
    node: NodeReference,
    operation: Operation,
    context: RequestContext,
    generation?: number,
  ) => Promise<OperationAnswer>;
  /** Called when a program is refused a shared memory file, at most once a minute for each file. */
  readonly onRefused?: ((volume: string, use: SharedMemoryUse) => void) | undefined;
}

/** File locks. The shards keep them, but a host with a write delegation grants them locally. */
export class Locks {
  readonly #options: LocksOptions;
  /** Emits `volume/inode` when a program of this host has changed its locks of a file. */
  readonly #changes = new EventEmitter().setMaxListeners(0);
  /** For each awaited lock, a promise that resolves when all its current waiters have had a try. */
  readonly #lines = new Map<string, Promise<unknown>>();
  /** For each file, the time since which a write lock has caused refusals. */
  readonly #refused = new LRUCache<string, number>({ max: REFUSALS_MAX });
  readonly #unlocks = new LRUCache<VolumeNumber, number>({ max: VOLUMES_MAX });
  /** Shared memory files whose refusal has been reported lately. */
  readonly #reported = new LRUCache<string, true>({ max: REFUSALS_MAX, ttl: REPORT_EVERY_MS });

  constructor(options: LocksOptions) {
    this.#options = options;
  }

  /** The first lock that conflicts with `lock`, if any. */
  async test(
    node: NodeReference,
    lock: LockRequest,
    context: RequestContext,
  ): Promise<LockRequest | undefined> {
    return (await this.#test(node, lock, context)).conflict;
  }

  async #test(
    node: NodeReference,
    lock: LockRequest,
    context: RequestContext,
  ): Promise<ViewAnswers['test-lock']> {
    const { volumeOf, isDelegated, confirm } = this.#options;
    const volume = await volumeOf(node, context);
    const address = addressOf(volume);
    const view = { view: 'test-lock', ino: node.ino, lock } as const;
    if (isDelegated(node.volume) && (await isConfirmedSoon(() => confirm(node)))) {
      const answer = await this.#options.view(address, view, context.signal);
      if (answer.conflict === undefined || answer.isOwn === true) return answer;
    }
    const answer = await confirmedConflict(
      (confirmed, signal) => this.#options.view(address, { ...view, confirmed }, signal),
      context,
    );
    if (answer.isOnOtherHost === true) await this.#report(volume, node, context);
    return answer;
  }

  /** The program only gets an errno, so the reason goes to the log. */
  async #report(volume: VolumeRecord, node: NodeReference, context: RequestContext): Promise<void> {
    const { onRefused } = this.#options;
    if (onRefused === undefined || this.#reported.has(nodeKey(node))) return;
    this.#reported.set(nodeKey(node), true);
    const view = { view: 'shared-memory', ino: node.ino } as const;
    const { files } = await this.#options.view(addressOf(volume), view, context.signal);
    for (const use of files) onRefused(volume.name, use);
  }

  /**
   * Takes, changes or releases a lock. Throws EAGAIN on a conflict. With `wait` it throws EINTR or
   * EDEADLK, and EAGAIN only for a shared memory file that another host uses.
   */
  async set(
    node: NodeReference,
    lock: LockRequest,
    { wait }: { readonly wait: boolean },
    context: RequestContext,
  ): Promise<LockAnswer> {
    const { session, volumeOf, isDelegated } = this.#options;
    const operation = { op: 'set-lock', ino: node.ino, lock } as const;
    if (lock.type === 'unlock') {
      await this.#change(node, operation, context);
      if (!isDelegated(node.volume) && this.#countUnlock(node))
        await this.#options.use?.(node, context);
      return {};
    }
    const { generation } = session;
    // Each try is a new request, because the shard would repeat its reply to the first. None uses
    // the caller's number, or the shard would keep the replies to all later requests during the
    // wait.
    const tryLock = (): Promise<LockAnswer> =>
      this.#change(node, operation, session.internalContext(), generation);
    if (!wait) return this.#takeNow(node, tryLock, () => this.test(node, lock, context));
    // The other host may have closed a shared memory file, or died, so it is asked before the refusal counts.
    const tryConfirmed = (): Promise<LockAnswer> =>
      takeLock(tryLock, async (refusal) => {
        if (!isOnOtherHost(refusal)) return true;
        return (await this.#test(node, lock, context)).isOnOtherHost === true;
      });
    const address = addressOf(await volumeOf(node, context));
    const look = async (waitedMs: number): Promise<{ isFree: boolean }> => {
      const view = { view: 'wait-for-lock', ino: node.ino, lock, waitedMs } as const;
      const askShard = async (signal: AbortSignal | undefined): Promise<boolean> =>
        (await this.#options.view(address, view, signal)).isFree;
      const conflictNow = async (signal: AbortSignal): Promise<LockRequest | undefined> => {
        const test = { view: 'test-lock', ino: node.ino, lock } as const;
        return (await this.#options.view(address, test, signal)).conflict;
      };
      const isFree = isDelegated(node.volume)
        ? await this.#waitHere(node, lock, { askShard, conflictNow }, context)
        : await askShard(context.signal);
      // The file may have become stale meanwhile, which only another try reveals.
      return { isFree: isFree || session.generation !== generation };
    };
    return waitForLock(tryConfirmed, look, context);
  }

  /** True once in so many unlocks: rarely, because hosts that write have to recall a read delegation. */
  #countUnlock({ volume, ino }: NodeReference): boolean {
    // Backups lock the root, and must not take a volume with `access=single` for their host.
    if (ino === ROOT_INODE) return false;
    const count = (this.#unlocks.get(volume) ?? 0) + 1;
    this.#unlocks.set(volume, count);
    return count % DELEGATION_TUNING.unlocksPerRequest === 0;
  }

  /**
   * Takes a lock, or throws EAGAIN. A standby tests the lock first, because each try would recall
   * the active host's write delegation. Other callers try at once: with a test first, a busy lock
   * would have to be free twice in a row. When only readers conflict, a standby tries too, because
   * a refused flock must release the caller's own lock.
   */
  async #takeNow(
    node: NodeReference,
    tryLock: () => Promise<LockAnswer>,
    test: () => Promise<LockRequest | undefined>,
  ): Promise<LockAnswer> {
    const key = nodeKey(node);
    let sinceMs = this.#refused.get(key) ?? performance.now();
    if (performance.now() - sinceMs >= STANDBY_MS) {
      if ((await test())?.type === 'write') throw new HoldfastError('EAGAIN');
      sinceMs = performance.now();
    }
    const answer = await takeLock(tryLock, async () => {
      const conflict = await test();
      if (conflict?.type === 'write') this.#refused.set(key, sinceMs);
      else this.#refused.delete(key);
      return conflict !== undefined;
    });
    this.#refused.delete(key);
    return answer;
  }

  /** Releases all of an owner's locks on a file. */
  async release(node: NodeReference, family: LockRequest['family'], owner: string): Promise<void> {
    const operation = { op: 'release-locks', ino: node.ino, family, owner } as const;
    const { session } = this.#options;
    const { generation } = session;
    try {
      await this.#change(node, operation, session.internalContext());
    } catch (error) {
      if (session.generation === generation || isOutage(error)) throw error;
      // The release was queued after changes that are lost. The locks may have survived that, and
      // nobody else would release them.
      await this.#change(node, operation, session.internalContext());
    }
  }

  async #change(...[node, ...how]: Parameters<LocksOptions['change']>): Promise<LockAnswer> {
    const answer = await this.#options.change(node, ...how);
    this.#changes.emit(nodeKey(node));
    return answer;
  }

  /**
   * Resolves with whether a lock is worth another try, as soon as a local program has released it
   * or the shard replies.
   */
  async #waitHere(
    node: NodeReference,
    lock: LockRequest,
    {
      askShard,
      conflictNow,
    }: {
      readonly askShard: (signal: AbortSignal) => Promise<boolean>;
      readonly conflictNow: (signal: AbortSignal) => Promise<LockRequest | undefined>;
    },
    context: RequestContext,
  ): Promise<boolean> {
    const over = new AbortController();
    const signal = AbortSignal.any([over.signal, ...(context.signal ? [context.signal] : [])]);
    const here = async (): Promise<boolean> => {
      let turn: Promise<void> | undefined;
      while (!signal.aborted) {
        const changed = once(this.#changes, nodeKey(node), { signal }).catch(() => {});
        const conflict = await conflictNow(signal);
        if (conflict === undefined) return true;
        // Do not queue when readers conflict: this caller may be one, and the first in line may be
        // waiting for it. A crowd queues anyway. An upgrade then takes WAIT_HERE_MS, until the
        // shard is asked.
        const isCrowd = this.#changes.listenerCount(nodeKey(node)) > CROWD;
        if (lock.type === 'write' && (conflict.type === 'write' || isCrowd) && !signal.aborted)
          turn ??= this.#turn(node, lock, over.signal);
        await turn;
        await changed;
      }
      throw new HoldfastError('EINTR');
    };
    const there = async (): Promise<boolean> => {
      await pause(WAIT_HERE_MS, signal);
      if (signal.aborted) throw new HoldfastError('EINTR');
      return askShard(signal);
    };
    try {
      return await Promise.race([here(), there()]);
    } finally {
      over.abort();
    }
  }

  /**
   * Queues the waiters for one write lock. Only the first tests it, so that an unlock does not wake
   * them all.
   */
  async #turn(
    node: NodeReference,
    { family, start, end }: LockRequest,
    over: AbortSignal,
  ): Promise<void> {
    const key = `${nodeKey(node)} ${family} ${start} ${end}`;
    const before = this.#lines.get(key);
    // The next waiter tests the lock once this one has had time to take it.
    const done = Promise.all([before, once(over, 'abort').then(() => setImmediate())]).then(() => {
      if (this.#lines.get(key) === done) this.#lines.delete(key);
    });
    this.#lines.set(key, done);
    await before;
  }
}

/**
 * Returns the conflicting lock once its holder has confirmed it, since the shard may still have the
 * lock of a closed file. If a live holder does not reply in time, the shard's state is trusted. A
 * holder that may be dead is waited for until its session ends, because programs such as LMDB skip
 * their recovery when they find a lock.
 */
export async function confirmedConflict(
  look: (confirmed: boolean, signal: AbortSignal | undefined) => Promise<ViewAnswers['test-lock']>,
  { signal }: RequestContext,
): Promise<ViewAnswers['test-lock']> {
  for (;;) {
    const late = AbortSignal.timeout(CONFIRM_MS_MAX);
    try {
      const either = signal === undefined ? late : AbortSignal.any([signal, late]);
      return await look(true, either);
    } catch (error) {
      if (!(error instanceof HoldfastError) || signal?.aborted === true) throw error;
      const answer = await look(false, signal);
      if (answer.isSilent !== true) return answer;
    }
  }
}

/**
 * Takes a lock, or throws EAGAIN on a conflict. `isDelegated` checks with the holder, and if the
 * conflicting lock is gone there is one more try.
 */
export async function takeLock<Answer>(
  tryLock: () => Promise<Answer>,
  isDelegated: (refusal: unknown) => Promise<boolean>,
): Promise<Answer> {
  try {
    return await tryLock();
  } catch (error) {
    if (codeOf(error) !== 'EAGAIN' || (await isDelegated(error))) throw error;
    return tryLock();
  }
}

function isOnOtherHost(refusal: unknown): boolean {
  return refusal instanceof HoldfastError && refusal.detail['isOnOtherHost'] === true;
}

/**
 * Waits for a lock. The shard grants or refuses at once, and only says when to try again, so a
 * waiter that dies leaves no state there. `look` gets the milliseconds waited so far, and resolves
 * when the lock is free or after a while. Throws EINTR if aborted, and EDEADLK. Throws EAGAIN for a
 * shared memory file that another host uses, because LMDB would not rebuild it after the wait.
 */
export async function waitForLock<Answer>(
  tryLock: () => Promise<Answer>,
  look: (waitedMs: number) => Promise<{ readonly isFree: boolean }>,
  { signal }: RequestContext,
): Promise<Answer> {
  const beganAtMs = performance.now();
  for (;;) {
    try {
      return await tryLock();
    } catch (error) {
      if (codeOf(error) !== 'EAGAIN' || isOnOtherHost(error)) throw error;
      if (signal?.aborted === true) throw new HoldfastError('EINTR', undefined, { cause: error });
    }
    while (!(await look(Math.round(performance.now() - beganAtMs))).isFree);
  }
}

/**
 * False if confirming takes too long. A very busy mount reads no requests for a while, and so does
 * not learn of closed files.
 */
async function isConfirmedSoon(confirm: () => Promise<void>): Promise<boolean> {
  try {
    await withDeadline('confirming locks', WAIT_HERE_MS, confirm);
    return true;
  } catch (error) {
    if (codeOf(error) !== 'DEADLINE') throw error;
    return false;
  }
}
