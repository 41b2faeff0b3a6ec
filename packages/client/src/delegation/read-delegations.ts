/** Read delegations: permissions to cache a volume until another host wants to change it. */
import { HoldfastError, LIMITS, type OperationAnswer, type VolumeNumber } from '@holdfast/protocol';

/**
 * Milliseconds for which the kernel may cache a reply: under a new delegation, and under a
 * long-lived one. A recall may have to wait that long (see VolumeMetadata), which should be rare.
 */
const VALID_MS_MIN = 1_000;
export const VALID_MS_MAX = LIMITS.sessionTrustMs;
/**
 * The initial and largest such time if another host had the volume cached first. When both change
 * it at once, they wait until one's cached names expire. That is likeliest just after they start.
 */
const SHARED_VALID_MS_MIN = 200;
const SHARED_VALID_MS_MAX = 1_000;
/** That time grows by 1 ms for every this many milliseconds that the delegation has lasted. */
const SHARED_GROWTH = 10;
/** The initial and largest backoff after a recall, in milliseconds. */
const COOL_MS_MIN = 500;
const COOL_MS_MAX = 16_000;
/**
 * The backoff for a host with a write delegation. It disturbs nobody, and needs the names above its
 * subtree cached.
 */
const OWN_DIRECTORY_COOL_MS = 100;
/** Milliseconds that a delegation must have lasted for the backoff to be reset. */
const WORTH_IT_MS = 1_000;
/** Milliseconds after which a delegation counts as long-lived. */
const CALM_MS = 30_000;
/** Milliseconds without a request after which a volume is idle. Until then the kernel may have answered by itself. */
const IDLE_MS_MIN = VALID_MS_MAX + 2_000;
/**
 * Readers of mapped pages send no requests. So the idle time grows by this factor, up to a limit,
 * whenever a cache that was dropped as idle is missed.
 */
const IDLE_GROWTH = 8;
const IDLE_MS_MAX = 512_000;
/** A cache was missed if the volume is used within this many milliseconds after it was dropped. */
const MISSED_MS = 60_000;

/** The state of one volume's read delegation. */
interface ReadDelegation {
  state: 'none' | 'acquiring' | 'held' | 'returning';
  /** The earliest time for the next request. */
  askAtMs: number;
  backoffMs: number;
  heldAtMs: number;
  usedAtMs: number;
  idleMs: number;
  /** When it was found idle, unless it has been used since. */
  idleAtMs: number | undefined;
  /** The cache epoch, which differs for each request. */
  number: number;
  /** The session's count of lease lapses at the time of the request. */
  leaseLapses: number;
  /** A change since the request has an unknown outcome; see {@link ReadDelegations.watch}. */
  isUnsure: boolean;
  /** The shard is being asked whether it takes commands again. */
  isProbing: boolean;
  /** Another session had one first, and may still have it. */
  isShared: boolean;
  /** The volume has no-cache subtrees, so some replies may not be cached. */
  hasNoCache: boolean;
  /**
   * A recall came after the last return. The shard may be waiting again, so it is returned again.
   */
  isWanted: boolean;
  /**
   * Returns in flight. No request is made until all are done, since one could end the new grant.
   */
  returns: number;
}

/** What {@link ReadDelegations} works with. */
export interface ReadDelegationsOptions {
  readonly acquire: (volume: VolumeNumber) => Promise<OperationAnswer>;
  readonly returnDelegation: (volume: VolumeNumber) => Promise<unknown>;
  /**
   * Resolves when the shard has all of this host's changes to the volume. Throws outages and
   * ENOSPC.
   */
  readonly sync: (volume: VolumeNumber) => Promise<void>;
  /**
   * Notifies the shard that this host has left the volume. Resolves with whether it is still in
   * use.
   */
  readonly leave: (volume: VolumeNumber) => Promise<boolean>;
  /**
   * Drops all that this process and the kernel cache of a volume. The kernel has got no reply that
   * is valid for longer than `validMs`.
   */
  readonly forget: (volume: VolumeNumber, validMs: number) => Promise<void>;
  /** Until when the session's lease may be trusted, on the clock of `nowMs`. */
  readonly trustedUntilMs: (volume: VolumeNumber) => number;
  /** See Session.silences. */
  readonly leaseLapses: (volume: VolumeNumber) => number;
  /** Milliseconds of a clock that never goes back. */
  readonly nowMs: () => number;
}

/**
 * Read delegations of whole volumes. While this session has one, no other can change the volume, so
 * its metadata may be cached. Any number of readers may have one each. Another session's change
 * recalls it, and the cache is dropped before the delegation is returned. If this process or its
 * network stalls, the cache expires well before the lease does.
 */
export class ReadDelegations {
  readonly #options: ReadDelegationsOptions;
  readonly #holds = new Map<VolumeNumber, ReadDelegation>();
  #asks = 0;
  #isStopped = false;
  /** Until then the kernel may still cache an earlier process's replies. */
  readonly #inheritedUntilMs: number;

  constructor(options: ReadDelegationsOptions) {
    this.#options = options;
    this.#inheritedUntilMs = options.nowMs() + VALID_MS_MAX;
  }

  /**
   * Records a use of the volume, and requests its read delegation if that is worth a try. `own` is
   * the scope of this host's write delegation.
   */
  used(volume: VolumeNumber, own: 'nothing' | 'directory' | 'all' = 'nothing'): void {
    const readDelegation = this.#of(volume);
    readDelegation.usedAtMs = this.#options.nowMs();
    if (readDelegation.idleAtMs !== undefined) {
      const wasMissed = readDelegation.usedAtMs - readDelegation.idleAtMs < MISSED_MS;
      readDelegation.idleMs = wasMissed
        ? Math.min(IDLE_MS_MAX, readDelegation.idleMs * IDLE_GROWTH)
        : IDLE_MS_MIN;
      readDelegation.idleAtMs = undefined;
    }
    if (own === 'all') readDelegation.isShared = false;
    if (readDelegation.state === 'held' && this.#mayBeRevoked(volume, readDelegation))
      this.recalled(volume);
    if (readDelegation.state === 'held' && readDelegation.isUnsure && !readDelegation.isProbing)
      void this.#probe(volume, readDelegation);
    const sooner = own === 'nothing' ? 0 : readDelegation.backoffMs - OWN_DIRECTORY_COOL_MS;
    if (readDelegation.state !== 'none' || this.#options.nowMs() < readDelegation.askAtMs - sooner)
      return;
    void this.#acquire(volume, readDelegation);
  }

  /** Whether programs here seem to have stopped using the volume. If so, the caller has to drop its cache. */
  findIdle(volume: VolumeNumber): boolean {
    const readDelegation = this.#of(volume);
    const nowMs = this.#options.nowMs();
    if (nowMs - readDelegation.usedAtMs < readDelegation.idleMs) return false;
    readDelegation.idleAtMs = nowMs;
    return true;
  }

  /** The cache epoch, or 0 without a delegation. Take it before sending a query. */
  cacheEpoch(volume: VolumeNumber): number {
    const readDelegation = this.#holds.get(volume);
    return readDelegation?.state === 'held' ? readDelegation.number : 0;
  }

  /**
   * Milliseconds for which a reply about the volume may be cached, or 0. With `cacheEpoch`, the
   * delegation must have lasted since that was taken, because an earlier reply may be out of date.
   */
  validMs(volume: VolumeNumber, cacheEpoch?: number): number {
    const readDelegation = this.#holds.get(volume);
    if (
      readDelegation?.state !== 'held' ||
      (cacheEpoch !== undefined && cacheEpoch !== readDelegation.number)
    )
      return 0;
    if (this.#isStopped || readDelegation.isUnsure || this.#mayBeRevoked(volume, readDelegation))
      return 0;
    const leftMs = this.#options.trustedUntilMs(volume) - this.#options.nowMs();
    return Math.max(0, Math.min(this.#longestMs(readDelegation), leftMs));
  }

  /** Whether answers may say `isNoCache` under the present delegation. */
  hasNoCache(volume: VolumeNumber): boolean {
    return this.#holds.get(volume)?.hasNoCache === true;
  }

  /** A reply had `isNoCache`. If that is new, the recalls that grew the backoff are over. */
  foundNoCache(volume: VolumeNumber): void {
    const readDelegation = this.#of(volume);
    if (readDelegation.hasNoCache || readDelegation.state !== 'none') return;
    readDelegation.hasNoCache = true;
    readDelegation.backoffMs = COOL_MS_MIN;
    readDelegation.askAtMs = 0;
  }

  /**
   * Watches a change of this session, and returns it. One that fails with an unknown outcome may
   * still take effect, without a recall here. So nothing is cached until the next delegation, which
   * follows it in the log.
   */
  watch<T>(volume: VolumeNumber, change: Promise<T>): Promise<T> {
    change.catch((error: unknown) => {
      if (!(error instanceof HoldfastError) || error.kind === 'refusal') return;
      // A change whose bytes could not be stored was never sent.
      if (error.code !== 'NO_REPLICA') this.#of(volume).isUnsure = true;
    });
    return change;
  }

  /**
   * Returns the delegation once the outage is over. Earlier, dropping the kernel's pages would
   * write them back, and all queries would wait until the unsent changes are sent.
   */
  async #probe(volume: VolumeNumber, readDelegation: ReadDelegation): Promise<void> {
    readDelegation.isProbing = true;
    try {
      await this.#options.sync(volume);
      await this.#options.acquire(volume);
    } catch (error) {
      if (!(error instanceof HoldfastError)) throw error;
      if (error.kind !== 'refusal' || error.code === 'ENOSPC') return;
    } finally {
      readDelegation.isProbing = false;
    }
    if (readDelegation.state === 'held' && readDelegation.isUnsure)
      this.recalled(volume, { hasServed: true });
  }

  /** Whether the shard may have revoked the delegation during a lease lapse. */
  #mayBeRevoked(volume: VolumeNumber, { leaseLapses }: ReadDelegation): boolean {
    return leaseLapses !== this.#options.leaseLapses(volume);
  }

  /** Milliseconds for which an answer may be cached at most. */
  #longestMs({ heldAtMs, isShared }: ReadDelegation): number {
    const heldMs = this.#options.nowMs() - heldAtMs;
    if (!isShared) return heldMs > CALM_MS ? VALID_MS_MAX : VALID_MS_MIN;
    return Math.min(SHARED_VALID_MS_MAX, SHARED_VALID_MS_MIN + heldMs / SHARED_GROWTH);
  }

  #forget(volume: VolumeNumber, readDelegation: ReadDelegation): Promise<void> {
    const inheritedMs = this.#inheritedUntilMs - this.#options.nowMs();
    // A shorter validity of names does not shorten this, since ACLs and pages must be dropped too.
    return this.#options.forget(
      volume,
      Math.max(VALID_MS_MIN, this.#longestMs(readDelegation), inheritedMs),
    );
  }

  /** Handles a recall. `hasServed` means that the delegation was worth having, however short. */
  recalled(volume: VolumeNumber, { hasServed = false } = {}): void {
    const readDelegation = this.#of(volume);
    readDelegation.isWanted = true;
    if (readDelegation.state === 'returning') return;
    const hasLasted =
      readDelegation.state === 'held' &&
      this.#options.nowMs() - readDelegation.heldAtMs > WORTH_IT_MS;
    const wasWorthIt = hasServed || hasLasted;
    readDelegation.state = 'returning';
    readDelegation.backoffMs = wasWorthIt
      ? COOL_MS_MIN
      : Math.min(COOL_MS_MAX, readDelegation.backoffMs * 2);
    void this.#returnDelegation(volume, readDelegation);
  }

  /** Another host wants to use the volume alone; see VolumeLeaving. */
  async leave(volume: VolumeNumber, isUsed: () => boolean): Promise<boolean> {
    const readDelegation = this.#of(volume);
    readDelegation.state = 'returning';
    readDelegation.returns += 1;
    try {
      await this.#forget(volume, readDelegation);
      return isUsed() || (await this.#options.leave(volume));
    } finally {
      if (--readDelegation.returns === 0) readDelegation.state = 'none';
      readDelegation.askAtMs = 0;
    }
  }

  /** Stops all caching. Returns the volumes of which something may be cached. */
  stop(): VolumeNumber[] {
    this.#isStopped = true;
    return [...this.#holds].flatMap(([volume, { state }]) => (state === 'none' ? [] : [volume]));
  }

  /**
   * The volume's delegations are revoked. A return in flight must finish first, or it could end the
   * next delegation.
   */
  lost(volume: VolumeNumber): void {
    if (this.#holds.get(volume)?.state !== 'returning') this.#holds.delete(volume);
  }

  async #acquire(volume: VolumeNumber, readDelegation: ReadDelegation): Promise<void> {
    readDelegation.state = 'acquiring';
    readDelegation.leaseLapses = this.#options.leaseLapses(volume);
    readDelegation.isUnsure = false;
    const number = ++this.#asks;
    readDelegation.number = number;
    // It may be recalled before the reply comes, and even be requested again.
    const isAwaited = (): boolean =>
      readDelegation.state === 'acquiring' && readDelegation.number === number;
    try {
      const { delegation } = await this.#options.acquire(volume);
      if (!isAwaited()) return;
      const now = this.#options.nowMs();
      readDelegation.state = delegation?.granted === true ? 'held' : 'none';
      readDelegation.heldAtMs = now;
      readDelegation.isShared = delegation?.isShared === true;
      if (readDelegation.state === 'held')
        readDelegation.hasNoCache = delegation?.hasNoCache === true;
      readDelegation.askAtMs = now + readDelegation.backoffMs;
    } catch (error) {
      if (isAwaited()) readDelegation.state = 'none';
      readDelegation.askAtMs = this.#options.nowMs() + readDelegation.backoffMs;
      if (!(error instanceof HoldfastError)) throw error;
    }
  }

  /** Returns the delegation. An outage is ignored, because the shard repeats the recall. */
  async #returnDelegation(volume: VolumeNumber, readDelegation: ReadDelegation): Promise<void> {
    readDelegation.returns += 1;
    try {
      await this.#forget(volume, readDelegation);
      do {
        readDelegation.isWanted = false;
        await this.#options.returnDelegation(volume);
      } while (readDelegation.isWanted);
    } catch (error) {
      if (!(error instanceof HoldfastError)) throw error;
    } finally {
      if (--readDelegation.returns === 0) readDelegation.state = 'none';
      readDelegation.askAtMs = this.#options.nowMs() + readDelegation.backoffMs;
    }
  }

  #of(volume: VolumeNumber): ReadDelegation {
    let readDelegation = this.#holds.get(volume);
    if (readDelegation === undefined) {
      readDelegation = {
        state: 'none',
        askAtMs: 0,
        backoffMs: COOL_MS_MIN,
        heldAtMs: 0,
        usedAtMs: Number.NEGATIVE_INFINITY,
        idleMs: IDLE_MS_MIN,
        idleAtMs: undefined,
        number: 0,
        leaseLapses: 0,
        isUnsure: false,
        isProbing: false,
        isShared: false,
        hasNoCache: false,
        isWanted: false,
        returns: 0,
      };
      this.#holds.set(volume, readDelegation);
    }
    return readDelegation;
  }
}
