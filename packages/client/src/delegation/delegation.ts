/** What one session has been delegated of one volume. See docs/internals/coherence.md. */

import { cachedBytesDropped } from '@holdfast/memory/v8-garbage-collection';
import { DelegatedVolume } from '@holdfast/metadata';
import {
  type DelegationOffer,
  HoldfastError,
  type InodeNumber,
  type Operation,
  type OperationAnswer,
  DELEGATION_TUNING as TUNING,
  type View,
  type ViewAnswers,
} from '@holdfast/protocol';
import type { Session, VolumeAddress } from '../session/session.ts';
import { leaveRefusal } from '../write-back/outcomes.ts';
import { AwaitedLocks } from './awaited-locks.ts';

/**
 * The state of the delegation of the whole volume. Answers may be cached while it is 'held', in
 * either mode. Subtree delegations come and go beside it.
 */
type State = 'none' | 'acquiring' | 'held' | 'returning';

/** What a write delegation covers, and the local copy to which its changes are applied. */
interface WriteScope {
  /** The tops of the subtrees. Empty for the whole volume. */
  readonly directories: Set<InodeNumber>;
  readonly local: DelegatedVolume;
  /** The session's count of lease lapses at the time of the request. */
  readonly leaseLapses: number;
}

/** What {@link Delegation} works with. */
export interface DelegationOptions {
  readonly address: VolumeAddress;
  readonly session: Pick<
    Session,
    'execute' | 'view' | 'idWith' | 'internalContext' | 'leaseLapses' | 'trustedUntilMs'
  >;
}

/**
 * The only owner of a delegation's scope, mode and epoch, and the only sender of the operations
 * that change them. It guesses nothing: the leader's policy decides what is granted and offered.
 *
 * Before a write delegation is acquired, downgraded or returned, the caller must flush, and must
 * block new changes until the call ends.
 */
export class Delegation {
  readonly #address: VolumeAddress;
  readonly #session: DelegationOptions['session'];
  #state: State = 'none';
  #write: WriteScope | undefined;
  #cacheEpoch = 0;
  #writeEpoch = 0;
  /** The session's count of lease lapses when the read delegation was requested. */
  #leaseLapses = 0;
  #grantedAtMs = 0;
  #usedAtMs = Number.NEGATIVE_INFINITY;
  #retryAtMs = 0;
  /** Recalls so far. One that comes after an answer was sent must be answered again. */
  #recalls = 0;
  /** Returns in flight. Nothing is requested until all are done, since one could end the new grant. */
  #returns = 0;
  /** A change since the request has an unknown outcome; see {@link watch}. */
  #isUnsure = false;
  /** Another session had a read delegation first, and may still have it. */
  #isShared = false;
  #fetches = 0;
  #hasNoCache = false;
  #isCachingStopped = false;
  #alone: { readonly atMs: number; readonly isAlone: Promise<boolean> } | undefined;
  readonly awaitedLocks = new AwaitedLocks();

  constructor({ address, session }: DelegationOptions) {
    this.#address = address;
    this.#session = session;
  }

  /** The epoch of the read delegation, or 0 without one. Take it before sending a query. */
  get cacheEpoch(): number {
    return this.#state === 'held' ? this.#cacheEpoch : 0;
  }

  /** The epoch of the write delegation. Once it has changed, the scope may belong to other hosts. */
  get writeEpoch(): number {
    return this.#writeEpoch;
  }

  /** The local copy of the volume. Undefined without a write delegation. */
  get local(): DelegatedVolume | undefined {
    return this.#write?.local;
  }

  /** The tops of the subtree delegations. None while the whole volume is delegated. */
  get directories(): ReadonlySet<InodeNumber> {
    return this.#write?.directories ?? NO_DIRECTORIES;
  }

  /** Whether the write delegation covers the whole volume. */
  get isWhole(): boolean {
    return this.#write?.directories.size === 0;
  }

  /** Whether changes may be applied locally now: there is a write delegation, and its lease holds. */
  get isWritable(): boolean {
    if (this.#write === undefined || this.mayWriteBeRevoked) return false;
    return this.#session.trustedUntilMs(this.#address.shard) > performance.now();
  }

  /** Whether the shard may have revoked the write delegation during a lease lapse. */
  get mayWriteBeRevoked(): boolean {
    return this.#write !== undefined && this.#hasLapsedSince(this.#write.leaseLapses);
  }

  /** The same for the read delegation, which must then be returned before it is acquired again. */
  get mayReadBeRevoked(): boolean {
    return this.#state === 'held' && this.#hasLapsedSince(this.#leaseLapses);
  }

  /** Whether the read delegation is of no use until it is acquired again; see {@link watch}. */
  get isUnsure(): boolean {
    return this.#state === 'held' && this.#isUnsure;
  }

  /** Whether answers may say `isNoCache` under the present delegation. */
  get hasNoCache(): boolean {
    return this.#hasNoCache;
  }

  /** Whether programs have stopped using the volume. For a while the kernel answers them by itself. */
  get isIdle(): boolean {
    return performance.now() - this.#usedAtMs >= TUNING.windowMs;
  }

  /** Whether records for the local copy are on their way. */
  get isFetching(): boolean {
    return this.#fetches > 0;
  }

  /** How many recalls have come. */
  get recalls(): number {
    return this.#recalls;
  }

  /** Whether an inode is known to be under the write delegation. */
  covers(ino: InodeNumber): boolean {
    return this.isWhole || this.local?.isInDirectories(ino) === true;
  }

  /**
   * Milliseconds for which an answer may be cached, or 0. With `cacheEpoch`, the delegation must
   * have lasted since that was taken, because an earlier answer may be out of date. If this process
   * or its network stalls, the cache expires well before the lease does.
   */
  validMs(cacheEpoch = this.#cacheEpoch): number {
    if (this.#state !== 'held' || cacheEpoch !== this.#cacheEpoch) return 0;
    if (this.#isCachingStopped || this.#isUnsure || this.mayReadBeRevoked) return 0;
    const nowMs = performance.now();
    const leftMs = this.#session.trustedUntilMs(this.#address.shard) - nowMs;
    return Math.max(0, Math.min(this.#longestValidMs(nowMs), leftMs));
  }

  /** A recall may have to wait this long for the kernel, so only an old delegation allows much. */
  #longestValidMs(nowMs: number): number {
    const { min, max } = this.#isShared ? TUNING.sharedValidMs : TUNING.validMs;
    return Math.min(max, min + (nowMs - this.#grantedAtMs) * TUNING.validGrowth);
  }

  #hasLapsedSince(leaseLapses: number): boolean {
    return this.#session.leaseLapses(this.#address.shard) !== leaseLapses;
  }

  /** Records a use of the volume, and requests the read delegation in the background if it lacks one. */
  used(): void {
    this.#usedAtMs = performance.now();
    if (this.#state === 'none' && this.#usedAtMs >= this.#retryAtMs) void this.#acquireRead();
  }

  async #acquireRead(): Promise<void> {
    this.#state = 'acquiring';
    this.#leaseLapses = this.#session.leaseLapses(this.#address.shard);
    this.#isUnsure = false;
    const epoch = ++this.#cacheEpoch;
    const { delegation } = await this.requestRead().catch((error: unknown): OperationAnswer => {
      leaveRefusal(error);
      return {};
    });
    // It may be recalled before the reply comes, and even be requested again.
    if (this.#state !== 'acquiring' || this.#cacheEpoch !== epoch) return;
    this.#grantedAtMs = performance.now();
    this.#retryAtMs = this.#grantedAtMs + TUNING.readRetryMs;
    this.#state = delegation?.granted === true ? 'held' : 'none';
    this.#isShared = delegation?.isShared === true;
    if (this.#state === 'held') this.#hasNoCache = delegation?.hasNoCache === true;
  }

  /** Sends the request for a read delegation, without relying on its answer. Throws outages. */
  requestRead(): Promise<OperationAnswer> {
    return this.#send({ op: 'acquire-delegation', mode: 'read' });
  }

  /**
   * Acquires what the leader has offered. Throws outages, after which the state is unknown and no
   * write delegation is relied on.
   */
  async acquireWrite(offer: DelegationOffer): Promise<void> {
    // The volume is recalled by way of its read delegation.
    if (offer === 'volume' && this.validMs() === 0) return;
    const { shard, volume } = this.#address;
    const [leaseLapses, epoch] = [this.#session.leaseLapses(shard), this.#writeEpoch];
    const scope = offer === 'volume' ? {} : { directories: offer };
    const { delegation } = await this.#sendOrEndWrite({
      op: 'acquire-delegation',
      mode: 'write',
      ...scope,
    });
    // It was revoked meanwhile, and the grant may be for an ended session. If not, the shard
    // recalls it.
    if (delegation?.granted !== true || epoch !== this.#writeEpoch) return;
    this.endWrite();
    // It was recalled meanwhile, and is about to be returned.
    if (offer === 'volume' && this.validMs() === 0) return;
    if (offer === 'volume') this.#isShared = false;
    this.awaitedLocks.granted(delegation.awaited);
    const local = new DelegatedVolume({
      session: this.#session.idWith(shard),
      volume,
      ask: (from, count, since) =>
        this.#fetch({ from, count, ...(since !== undefined && { since }) }),
      pause: () => new Promise((resolve) => setImmediate(resolve)),
    });
    // The grant may include subtrees that an earlier process of this session acquired.
    this.#write = { directories: new Set(delegation.directories), local, leaseLapses };
  }

  async #fetch(
    page: Omit<Extract<View, { view: 'records' }>, 'view'>,
  ): Promise<ViewAnswers['records']> {
    this.#fetches += 1;
    try {
      return await this.#session.view(this.#address, { view: 'records', ...page });
    } finally {
      this.#fetches -= 1;
    }
  }

  /**
   * Requests more inode numbers and another grant of the quota, and returns the subtrees if that
   * fails. It never asks for more of the volume, because changes elsewhere may be in flight and
   * would be missing from the local copy. Throws as {@link acquireWrite} does.
   */
  async renew(): Promise<void> {
    const [directory] = this.directories;
    const spent = this.local;
    if (directory === undefined || spent?.isSpent !== true) return;
    await this.acquireWrite([directory]);
    if (this.local === spent) await this.returnDirectories();
  }

  /** Counts a recall of the whole volume, as it arrives. */
  recalled(): void {
    this.#recalls += 1;
  }

  /**
   * Tells the shard that the write delegation of the volume has ended here, and that the read
   * delegation stays. Returns true if another recall came meanwhile. Throws outages.
   */
  async downgrade(): Promise<boolean> {
    const recalls = this.#recalls;
    await this.#send({ op: 'downgrade-delegation' });
    return recalls !== this.#recalls;
  }

  /**
   * Returns the delegation of the whole volume, even one that only an earlier process knew of.
   * Nothing is cached from now on. `clear` comes first: it flushes, and drops all that the kernel
   * was allowed to cache for up to so many milliseconds. An outage is ignored, because the shard
   * repeats the recall.
   */
  async returnVolume(clear: (validMs: number) => Promise<void>): Promise<void> {
    if (this.#state === 'returning') return;
    await this.#returning(clear, async () => {
      for (let recalls = -1; recalls !== this.#recalls;) {
        recalls = this.#recalls;
        await this.#send({ op: 'return-delegation' });
      }
    }).catch(leaveRefusal);
  }

  /**
   * Leaves a volume with access 'single' for another host, unless it `isUsed` after `clear`, which
   * is as in {@link returnVolume}. Returns whether this host goes on using it. Throws outages.
   */
  leave(clear: (validMs: number) => Promise<void>, isUsed: () => boolean): Promise<boolean> {
    return this.#returning(clear, async () => {
      if (isUsed()) return true;
      this.#alone = undefined;
      return (await this.#send({ op: 'leave-volume' })).isUsed === true;
    });
  }

  async #returning<T>(
    clear: (validMs: number) => Promise<void>,
    send: () => Promise<T>,
  ): Promise<T> {
    this.#state = 'returning';
    this.#returns += 1;
    try {
      // A shorter validity of names does not shorten this, since ACLs and pages must be dropped too.
      await clear(Math.max(TUNING.validMs.min, this.#longestValidMs(performance.now())));
      return await send();
    } finally {
      if (--this.#returns === 0) this.#state = 'none';
      this.#retryAtMs = performance.now() + TUNING.readRetryMs;
    }
  }

  /**
   * Returns some subtree delegations, or all. Throws outages, after which no write delegation is
   * relied on, and the recalls are repeated.
   */
  async returnDirectories(
    directories: readonly InodeNumber[] = [...this.directories],
  ): Promise<void> {
    if (directories.length === 0) return;
    this.#writeEpoch += 1;
    await this.#sendOrEndWrite({ op: 'return-delegation', directories });
    this.#writeEpoch += 1;
    const own = this.#write?.directories;
    for (const directory of directories)
      if (own?.delete(directory) === true && own.size === 0) this.endWrite();
    // Only now: records fetched earlier would say that they are still delegated.
    this.forgetRecords();
  }

  /** Stops applying changes locally. The shard knows, or is about to be told. */
  endWrite(): void {
    this.#writeEpoch += 1;
    this.#write = undefined;
  }

  /** Drops the records of the local copy. Call only when all changes are sent. */
  forgetRecords(): void {
    cachedBytesDropped(this.local?.bytes ?? 0);
    this.local?.forget();
  }

  /**
   * The shard has revoked everything, as when the session has ended. A return in flight must still
   * finish first, or it could end the next delegation.
   */
  revoked(): void {
    this.endWrite();
    this.#alone = undefined;
    if (this.#state === 'returning') return;
    this.#state = 'none';
    this.#retryAtMs = 0;
  }

  /** Allows no more caching. Returns whether something may be cached. */
  stopCaching(): boolean {
    this.#isCachingStopped = true;
    return this.#state !== 'none';
  }

  /**
   * Watches a change of this session, and returns it. One that fails with an unknown outcome may
   * still take effect, without a recall here. So nothing is cached until the next delegation, which
   * follows it in the log.
   */
  watch<T>(change: Promise<T>): Promise<T> {
    change.catch((error: unknown) => {
      if (!(error instanceof HoldfastError) || error.kind === 'refusal') return;
      // A change whose bytes could not be stored was never sent.
      if (error.code !== 'NO_REPLICA') this.#isUnsure = true;
    });
    return change;
  }

  /**
   * Whether only this session may change a volume with access 'single', so that the kernel may read
   * files from its own pages. That lasts until the session leaves the volume or ends. Count the
   * file as open first, so that the session does not leave.
   */
  async isAlone(): Promise<boolean> {
    this.#alone ??= {
      atMs: performance.now(),
      // After an outage or a refusal, the kernel sends each read to the mount.
      isAlone: this.#send({ op: 'use-alone' }).then(
        ({ isAlone }) => isAlone === true,
        (error: unknown) => leaveRefusal(error) ?? false,
      ),
    };
    const asked = this.#alone;
    const isAlone = await asked.isAlone;
    if (this.#alone !== asked) return false;
    if (!isAlone && performance.now() - asked.atMs > TUNING.windowMs) this.#alone = undefined;
    return isAlone;
  }

  /** An earlier process of this session was granted what {@link isAlone} asks for. */
  inheritAlone(): void {
    this.#alone = { atMs: 0, isAlone: Promise.resolve(true) };
  }

  #send(operation: Operation): Promise<OperationAnswer> {
    return this.#session.execute(this.#address, operation, this.#session.internalContext());
  }

  async #sendOrEndWrite(operation: Operation): Promise<OperationAnswer> {
    try {
      return await this.#send(operation);
    } catch (error) {
      this.endWrite();
      throw error;
    }
  }
}

const NO_DIRECTORIES: ReadonlySet<InodeNumber> = new Set();
