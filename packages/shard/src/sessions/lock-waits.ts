/** Programs that wait for a file lock, in the leader's memory. */
import {
  conflictingDelegations,
  type LockHolder,
  lockHolders,
  type StateSource,
  type ViewRequest,
  writerToAsk,
} from '@holdfast/metadata';
import {
  type AwaitedLock,
  type Command,
  HoldfastError,
  type InodeNumber,
  LIMITS,
  type LockRequest,
  type OperationName,
  type View,
  type VolumeNumber,
} from '@holdfast/protocol';

/** Milliseconds that a woken waiter has to take the lock, before the next one may try as well. */
const TURN_MS = 100;

/**
 * The most awaited locks that are reported to a new delegation holder. Waiters for further locks
 * may be passed over until they ask again.
 */
const AWAITED_MAX = 256;

/** Operations that can release the locks of many files. */
const ENDS_LOCKS: ReadonlySet<OperationName> = new Set<OperationName>([
  'close-session',
  'expire-session',
  'rollback-volume',
  'destroy-volume',
  'trash-volume',
]);

/** A wait as it comes over the wire. */
export type LockWaitCall = ViewRequest<Extract<View, { view: 'wait-for-lock' }>>;

/**
 * Caches the conflicting holders of each wanted lock during one check. It keeps the first two
 * holders, and those that are waiting themselves.
 */
type KnownHolders = Map<string, readonly LockHolder[]>;

interface Wait {
  readonly call: LockWaitCall;
  /** When the caller began to wait, on the leader's clock. */
  readonly sinceMs: number;
  readonly resolve: (isFree: boolean) => void;
  readonly reject: (error: unknown) => void;
}

/**
 * The queue of lock waiters. It exists only in the leader's memory: waiters ask again every few
 * seconds, and so reach a new leader too. The longest waiter is woken first, and takes the lock
 * with a command of its own, so that the state machine alone decides who has it.
 */
export class LockWaits {
  readonly #state: StateSource;
  readonly #now: () => number;
  /** The waiters of each file, the longest wait first. */
  readonly #files = new Map<string, Wait[]>();
  /** What each owner waits for, keyed by {@link nameOf}. With threads, it can be several locks. */
  readonly #owners = new Map<string, Set<LockWaitCall>>();
  /**
   * For each file, the woken waiters that have not tried yet, and the timers that end their turns.
   */
  readonly #turns = new Map<string, Map<LockWaitCall, NodeJS.Timeout>>();
  /** Files that are about to be checked, with the ranges that changed (undefined: any range). */
  readonly #due = new Map<string, LockRequest[] | undefined>();

  /** `now` returns milliseconds of a monotonic clock. */
  constructor(state: StateSource, now: () => number) {
    this.#state = state;
    this.#now = now;
  }

  /**
   * Resolves when the lock may be free, or after lockWaitMs. Throws EDEADLK on a deadlock,
   * NOT_LEADER, and EINTR if the signal aborts.
   */
  async wait(call: LockWaitCall, signal: AbortSignal | undefined): Promise<{ isFree: boolean }> {
    const holders = lockHolders(this.#state, call);
    // As in Linux, the request that closes the cycle gets the error, not an earlier waiter.
    if (this.#isDeadlock(call, holders)) throw new HoldfastError('EDEADLK');
    const { promise, resolve, reject } = Promise.withResolvers<boolean>();
    const wait: Wait = { call, sinceMs: this.#now() - call.view.waitedMs, resolve, reject };
    const timer = setTimeout(resolve, LIMITS.lockWaitMs, false);
    const giveUp = (): void => reject(new HoldfastError('EINTR'));
    signal?.addEventListener('abort', giveUp, { once: true });
    const key = keyOf(call.volume, call.view.ino);
    this.#add(key, wait);
    if (holders.length === 0) this.#checkSoon(key, [call.view.lock]);
    try {
      return { isFree: await promise };
    } finally {
      clearTimeout(timer);
      signal?.removeEventListener('abort', giveUp);
      this.#remove(key, wait);
    }
  }

  #add(key: string, wait: Wait): void {
    const waits = this.#files.get(key) ?? [];
    const after = waits.findIndex(({ sinceMs }) => sinceMs > wait.sinceMs);
    waits.splice(after < 0 ? waits.length : after, 0, wait);
    this.#files.set(key, waits);
    const name = ownerOf(wait.call);
    const calls = this.#owners.get(name) ?? new Set();
    this.#owners.set(name, calls.add(wait.call));
  }

  #remove(key: string, wait: Wait): void {
    const waits = this.#files.get(key) ?? [];
    const at = waits.indexOf(wait);
    if (at >= 0) waits.splice(at, 1);
    if (waits.length === 0) this.#files.delete(key);
    const name = ownerOf(wait.call);
    const calls = this.#owners.get(name);
    if (calls?.delete(wait.call) === true && calls.size === 0) this.#owners.delete(name);
  }

  /** The locks that others wait for within a session's write delegations in a volume. */
  awaitedOf({ session, volume }: Pick<Command, 'session' | 'volume'>): readonly AwaitedLock[] {
    const isHeld = (call: LockWaitCall): boolean =>
      writerToAsk(this.#state, call) === session ||
      conflictingDelegations(this.#state, call).some((subtree) => subtree.session === session);
    const locks = new Map<string, AwaitedLock>();
    for (const { call } of [...this.#files.values()].flat()) {
      if (call.volume !== volume || locks.size >= AWAITED_MAX) continue;
      const { ino } = call.view;
      const { family, start, end } = call.view.lock;
      const key = `${ino} ${family} ${start} ${end}`;
      if (!locks.has(key) && isHeld(call)) locks.set(key, { ino, family, start, end });
    }
    return [...locks.values()];
  }

  /** Called for each applied command, and for refused locks. */
  applied({ operation, volume, session }: Command): void {
    if (this.#files.size === 0 && this.#turns.size === 0) return;
    if (operation.op === 'set-lock' || operation.op === 'release-locks') {
      const key = keyOf(volume, operation.ino);
      const { owner } = operation.op === 'set-lock' ? operation.lock : operation;
      const changed = operation.op === 'set-lock' ? [operation.lock] : undefined;
      for (const call of this.#turns.get(key)?.keys() ?? []) {
        if (call.session !== session || call.view.lock.owner !== owner) continue;
        this.#endTurn(key, call);
        changed?.push(call.view.lock);
      }
      this.#checkSoon(key, changed);
    } else if (ENDS_LOCKS.has(operation.op)) {
      for (const key of this.#files.keys()) this.#check(key);
    }
  }

  /** Schedules a check, coalescing all steps of a batch into one. */
  #checkSoon(key: string, changed: LockRequest[] | undefined): void {
    if (!this.#due.has(key)) {
      this.#due.set(key, []);
      queueMicrotask(() => {
        const all = this.#due.get(key);
        this.#due.delete(key);
        this.#check(key, all);
      });
    }
    if (changed === undefined) this.#due.set(key, undefined);
    else this.#due.get(key)?.push(...changed);
  }

  /**
   * The {@link KnownHolders} that block a waiting call. Equal calls of one session share one read.
   */
  #holders(call: LockWaitCall, known: KnownHolders): readonly LockHolder[] {
    const { session, volume, view } = call;
    const { family, type, start, end, owner } = view.lock;
    const key = `${session} ${volume} ${view.ino} ${family} ${type} ${start} ${end}`;
    let some = known.get(key);
    if (some === undefined) {
      const lock = { ...view.lock, owner: '' }; // nobody's
      // Two, since one may be the caller itself. Only those who wait can be part of a deadlock.
      some = lockHolders(this.#state, { ...call, view: { ...view, lock } }).filter(
        (holder, at) => at < 2 || this.#owners.has(nameOf(family, holder)),
      );
      known.set(key, some);
    }
    return some.filter((holder) => holder.session !== session || holder.owner !== owner);
  }

  /**
   * Called when a file's locks have changed, in these ranges or anywhere. Wakes the waiters whose
   * lock may be free, and rejects those in a deadlock.
   */
  #check(key: string, changed?: readonly LockRequest[]): void {
    const known: KnownHolders = new Map();
    for (const wait of this.#files.get(key)?.slice() ?? []) {
      const { call } = wait;
      if (changed?.some((lock) => overlap(lock, call.view.lock)) === false) continue;
      const served = this.#turns.get(key)?.keys();
      if (served?.some((other) => isInTheWay(other, call))) continue;
      try {
        const holders = this.#holders(call, known);
        if (holders.length === 0) {
          this.#beginTurn(key, call);
          this.#remove(key, wait);
          wait.resolve(true);
        } else if (this.#isDeadlock(call, holders, known)) throw new HoldfastError('EDEADLK');
      } catch (error) {
        // Remove it at once, or the next waiter in the cycle would be rejected as well.
        this.#remove(key, wait);
        wait.reject(error);
      }
    }
  }

  #beginTurn(key: string, call: LockWaitCall): void {
    // The woken waiter may just have been killed. Then no lock change would wake the others.
    const timer = setTimeout(() => {
      this.#endTurn(key, call);
      this.#check(key, [call.view.lock]);
    }, TURN_MS).unref();
    const turns = this.#turns.get(key) ?? new Map<LockWaitCall, NodeJS.Timeout>();
    this.#turns.set(key, turns.set(call, timer));
  }

  #endTurn(key: string, call: LockWaitCall): void {
    const turns = this.#turns.get(key);
    clearTimeout(turns?.get(call));
    if (turns?.delete(call) === true && turns.size === 0) this.#turns.delete(key);
  }

  /**
   * Whether an owner would wait for itself. fcntl(2) reports that for process-owned locks, and
   * flock(2) never does. Open file description locks cannot be told from process-owned ones here.
   */
  #isDeadlock(call: LockWaitCall, holders: readonly LockHolder[], known?: KnownHolders): boolean {
    if (call.view.lock.family === 'flock') return false;
    const self = ownerOf(call);
    const seen = new Set<string>();
    const next = [...holders];
    for (const holder of next) {
      const name = nameOf('posix', holder);
      if (name === self) return true;
      if (seen.has(name)) continue;
      seen.add(name);
      for (const other of this.#owners.get(name) ?? [])
        next.push(...this.#holdersFor(other, known));
    }
    return false;
  }

  /** Returns no holders if the wait is about to end with an error. */
  #holdersFor(call: LockWaitCall, known?: KnownHolders): readonly LockHolder[] {
    try {
      return known ? this.#holders(call, known) : lockHolders(this.#state, call);
    } catch (error) {
      if (error instanceof HoldfastError) return [];
      throw error;
    }
  }

  /** Called when leadership ends. Waiters must ask the next leader. */
  release(): void {
    for (const wait of [...this.#files.values()].flat()) {
      wait.reject(new HoldfastError('NOT_LEADER'));
    }
  }
}

function keyOf(volume: VolumeNumber, ino: InodeNumber): string {
  return `${volume}/${ino}`;
}

function nameOf(family: LockRequest['family'], { session, owner }: LockHolder): string {
  return `${family} ${session} ${owner}`;
}

function ownerOf({ session, view }: LockWaitCall): string {
  return nameOf(view.lock.family, { session, owner: view.lock.owner });
}

/** Whether the two requests conflict. */
function isInTheWay(a: LockWaitCall, b: LockWaitCall): boolean {
  const [one, two]: [LockRequest, LockRequest] = [a.view.lock, b.view.lock];
  if (a.session === b.session && one.owner === two.owner) return false;
  return overlap(one, two) && (one.type === 'write' || two.type === 'write');
}

function overlap(one: LockRequest, two: LockRequest): boolean {
  if (one.family !== two.family) return false;
  return one.family === 'flock' || (one.start < two.end && two.start < one.end);
}
