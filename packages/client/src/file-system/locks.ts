/** File locks, as fcntl(2) and flock(2) have them. */
import { EventEmitter, once } from 'node:events';
import { setImmediate } from 'node:timers/promises';
import {
  codeOf,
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
import { pause, withDeadline } from '@holdfast/waiting';
import { LRUCache } from 'lru-cache';
import type { Session } from '../session/session.ts';
import { isOutage } from '../write-back/outcomes.ts';
import { addressOf } from './file-data.ts';

/** Milliseconds for a living holder of a lock to say that it has it. */
const CONFIRM_MS_MAX = 15_000;

/** Milliseconds that a lock is waited for on this host alone. Then the shard hears of it, and looks for a deadlock. */
const WAIT_HERE_MS = 50;
/** Waiters that may all look again whenever a file's locks change. */
const CROWD = 32;
/** Files of which a refused lock is remembered. */
const REFUSALS_MAX = 256;
/** Milliseconds of nothing but refusals after which a program counts as a standby. */
const STANDBY_MS = 5_000;
/** Milliseconds in which the refusals of one shared memory file are reported once. */
const REPORT_EVERY_MS = 60_000;
/** Unlocks in the shard after which the volume's delegation is asked for. Seldom, since hosts that write have to recall it. */
const BUSY_UNLOCKS = 128;
/** Volumes for which these are counted. */
const VOLUMES_MAX = 256;

/** What {@link Locks} works with. */
export interface LocksOptions {
  readonly session: Pick<Session, 'internalContext' | 'moment' | 'view'>;
  /** Whether this host keeps the locks of a volume by itself just now. */
  readonly isHeld: (volume: VolumeNumber) => boolean;
  /** Resolves when the locks of all that was closed here before are given up. */
  readonly confirm: (node: NodeReference) => Promise<void>;
  /** The volume of a node. Throws ESTALE when it is gone. */
  readonly volumeOf: (node: NodeReference, context: RequestContext) => Promise<VolumeRecord>;
  /** Asks for the delegation of a node's volume. Without one, a program that only locks would never get a hold. */
  readonly use?: (node: NodeReference, context: RequestContext) => Promise<unknown>;
  /** Has the shard apply an operation, unless what was begun at `moment` is void by now. */
  readonly change: (
    node: NodeReference,
    operation: Operation,
    context: RequestContext,
    moment?: number,
  ) => Promise<OperationAnswer>;
  /** Told that a program was refused a shared memory file, at most once a minute for each file. */
  readonly onRefused?: ((volume: string, use: SharedMemoryUse) => void) | undefined;
}

/** Locks of files. The shards keep them; a host that holds a volume answers its own programs by itself. */
export class Locks {
  readonly #options: LocksOptions;
  /** Emits `volume/inode` when a program of this host has changed its locks of a file. */
  readonly #changes = new EventEmitter().setMaxListeners(0);
  /** For each lock that is waited for: resolves when all who wait for it now have had their turn. */
  readonly #lines = new Map<string, Promise<unknown>>();
  /** Since when the locks of a file have been refused because of a lock for writing. */
  readonly #refused = new LRUCache<string, number>({ max: REFUSALS_MAX });
  readonly #unlocks = new LRUCache<VolumeNumber, number>({ max: VOLUMES_MAX });
  /** Shared memory files whose refusal has been reported lately. */
  readonly #reported = new LRUCache<string, true>({ max: REFUSALS_MAX, ttl: REPORT_EVERY_MS });

  constructor(options: LocksOptions) {
    this.#options = options;
  }

  /** The first lock in the way of one, if any. */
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
    const { session, volumeOf, isHeld, confirm } = this.#options;
    const volume = await volumeOf(node, context);
    const address = addressOf(volume);
    const view = { view: 'test-lock', ino: node.ino, lock } as const;
    if (isHeld(node.volume) && (await isConfirmedSoon(() => confirm(node)))) {
      const answer = await session.view(address, view, context.signal);
      if (answer.conflict === undefined || answer.isOwn === true) return answer;
    }
    const answer = await confirmedConflict(
      (confirmed, signal) => session.view(address, { ...view, confirmed }, signal),
      context,
    );
    if (answer.isOnOtherHost === true) await this.#report(volume, node, context);
    return answer;
  }

  /** The program only gets an errno, so the reason goes to the log. */
  async #report(volume: VolumeRecord, node: NodeReference, context: RequestContext): Promise<void> {
    const { session, onRefused } = this.#options;
    if (onRefused === undefined || this.#reported.has(nodeKey(node))) return;
    this.#reported.set(nodeKey(node), true);
    const view = { view: 'shared-memory', ino: node.ino } as const;
    const { files } = await session.view(addressOf(volume), view, context.signal);
    for (const use of files) onRefused(volume.name, use);
  }

  /**
   * Takes, changes or gives up a lock. Throws EAGAIN; when it may wait for the lock EINTR, EDEADLK, and EAGAIN only for a
   * shared memory file that another host uses.
   */
  async set(
    node: NodeReference,
    lock: LockRequest,
    { wait }: { readonly wait: boolean },
    context: RequestContext,
  ): Promise<LockAnswer> {
    const { session, volumeOf, isHeld } = this.#options;
    const operation = { op: 'set-lock', ino: node.ino, lock } as const;
    if (lock.type === 'unlock') {
      await this.#change(node, operation, context);
      if (!isHeld(node.volume) && this.#countUnlock(node)) await this.#options.use?.(node, context);
      return {};
    }
    const { moment } = session;
    // Each try is a request of its own, as the answer to the first is kept; and none of the caller's, whose
    // number would keep the answers to all later requests while this one waits.
    const tryLock = (): Promise<LockAnswer> =>
      this.#change(node, operation, session.internalContext(), moment);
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
        (await session.view(address, view, signal)).isFree;
      const conflictNow = async (signal: AbortSignal): Promise<LockRequest | undefined> => {
        const test = { view: 'test-lock', ino: node.ino, lock } as const;
        return (await session.view(address, test, signal)).conflict;
      };
      const isFree = isHeld(node.volume)
        ? await this.#waitHere(node, lock, { askShard, conflictNow }, context)
        : await askShard(context.signal);
      // The file may have become void meanwhile, which only another try tells.
      return { isFree: isFree || session.moment !== moment };
    };
    return waitForLock(tryConfirmed, look, context);
  }

  /** True once in BUSY_UNLOCKS times. */
  #countUnlock({ volume, ino }: NodeReference): boolean {
    // Backups lock the root, and must not take a volume with `access=single` for their host.
    if (ino === ROOT_INODE) return false;
    const count = (this.#unlocks.get(volume) ?? 0) + 1;
    this.#unlocks.set(volume, count);
    return count % BUSY_UNLOCKS === 0;
  }

  /**
   * Takes a lock, or throws EAGAIN. A standby tests the lock first, because each try would end the working host's hold.
   * Other callers try at once: with a test first, a busy lock would have to be free twice in a row.
   * When only readers are in the way, a standby tries too, because a refused flock must give up the caller's own lock.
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

  /** Gives up all locks that an owner has of a file. */
  async release(node: NodeReference, family: LockRequest['family'], owner: string): Promise<void> {
    const operation = { op: 'release-locks', ino: node.ino, family, owner } as const;
    const { session } = this.#options;
    const { moment } = session;
    try {
      await this.#change(node, operation, session.internalContext());
    } catch (error) {
      if (session.moment === moment || isOutage(error)) throw error;
      // It has waited behind changes that are lost. The locks may outlive that, and nobody else would give them up.
      await this.#change(node, operation, session.internalContext());
    }
  }

  async #change(...[node, ...how]: Parameters<LocksOptions['change']>): Promise<LockAnswer> {
    const answer = await this.#options.change(node, ...how);
    this.#changes.emit(nodeKey(node));
    return answer;
  }

  /** Whether a lock is worth another try: as soon as a program of this host has freed it, or as the shard says. */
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
        // Not behind readers: this may be one of them, and the first in line may be waiting for it.
        // A crowd lines up all the same. An upgrade then takes WAIT_HERE_MS, until the shard is asked.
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

  /** Of many who want the same lock for writing, only the first looks whether it is free: else each unlock would wake them all. */
  async #turn(
    node: NodeReference,
    { family, start, end }: LockRequest,
    over: AbortSignal,
  ): Promise<void> {
    const key = `${nodeKey(node)} ${family} ${start} ${end}`;
    const before = this.#lines.get(key);
    // The next one looks when this one has had the time to take it.
    const done = Promise.all([before, once(over, 'abort').then(() => setImmediate())]).then(() => {
      if (this.#lines.get(key) === done) this.#lines.delete(key);
    });
    this.#lines.set(key, done);
    await before;
  }
}

/**
 * The lock in the way, once its holder has confirmed it: the shard may still have a lock whose file has been
 * closed. Of a holder who lives and does not answer in time, what the shard has is trusted. One who may be dead is waited
 * for until its session ends: programs such as LMDB skip their recovery when they find a lock.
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
 * Takes a lock, or throws EAGAIN when someone holds one in its way. `isHeld` asks the holder, and when it
 * has none any more there is another try.
 */
export async function takeLock<Answer>(
  tryLock: () => Promise<Answer>,
  isHeld: (refusal: unknown) => Promise<boolean>,
): Promise<Answer> {
  try {
    return await tryLock();
  } catch (error) {
    if (codeOf(error) !== 'EAGAIN' || (await isHeld(error))) throw error;
    return tryLock();
  }
}

function isOnOtherHost(refusal: unknown): boolean {
  return refusal instanceof HoldfastError && refusal.detail['isOnOtherHost'] === true;
}

/**
 * Waits for a lock. The shard grants or refuses at once, and tells when another try is worth it, so that a
 * waiter who is gone leaves no trace there. `look` is given the milliseconds that have been waited, and
 * answers when the lock is free or after a while. Throws EINTR by the signal, EDEADLK.
 * Throws EAGAIN for a shared memory file that another host uses: LMDB would not rebuild it after the wait.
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

/** False when it takes long: a very busy mount reads no requests for a while, and so does not hear of files that were closed. */
async function isConfirmedSoon(confirm: () => Promise<void>): Promise<boolean> {
  try {
    await withDeadline('confirming locks', WAIT_HERE_MS, confirm);
    return true;
  } catch (error) {
    if (codeOf(error) !== 'DEADLINE') throw error;
    return false;
  }
}
