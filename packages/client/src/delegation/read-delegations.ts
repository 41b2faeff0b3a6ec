/** Delegations: permissions to cache a volume, until another host wants to change it. */
import { HoldfastError, LIMITS, type OperationAnswer, type VolumeNumber } from '@holdfast/protocol';

/**
 * Milliseconds for which the kernel may cache what it was told about a held volume: at first, and when it has been
 * held for long. A recall may have to wait for as long (see VolumeMetadata), which is to be rare.
 */
const VALID_MS_MIN = 1_000;
export const VALID_MS_MAX = LIMITS.sessionTrustMs;
/**
 * The same for a host that came to a volume which another one had cached: at first, and at most. When both change it at the same
 * moment, they wait until the names of one have run out. That is likeliest just after they have started.
 */
const SHARED_VALID_MS_MIN = 200;
const SHARED_VALID_MS_MAX = 1_000;
/** It grows by 1 ms for each so many that the delegation has lasted. */
const SHARED_GROWTH = 10;
/** Milliseconds after a recall before the volume is asked for again: at first, and at most. */
const COOL_MS_MIN = 500;
const COOL_MS_MAX = 16_000;
/** The same for a host that changes a directory of its own. It disturbs nobody, and needs the names above it cached. */
const OWN_DIRECTORY_COOL_MS = 100;
/** Milliseconds that a delegation must have been held for the next pause to be short again. */
const WORTH_IT_MS = 1_000;
/** Milliseconds after which it has been held for long. */
const CALM_MS = 30_000;
/** Milliseconds without a request after which a volume is idle. Until then the kernel may have answered by itself. */
const IDLE_MS_MIN = VALID_MS_MAX + 2_000;
/** Readers of mapped pages send no requests. So that time grows by this factor when an idle cache is missed, up to a limit. */
const IDLE_GROWTH = 8;
const IDLE_MS_MAX = 512_000;
/** A cache was missed when the volume is used within so many milliseconds after it was dropped. */
const MISSED_MS = 60_000;

/** What one volume's delegation is to this client. */
interface Hold {
  state: 'none' | 'acquiring' | 'held' | 'returning';
  /** Not to be asked for before. */
  askAtMs: number;
  coolMs: number;
  heldAtMs: number;
  usedAtMs: number;
  idleMs: number;
  /** When it was found idle, unless it has been used since. */
  idleAtMs: number | undefined;
  /** Different for each time that it was asked for. */
  number: number;
  /** Of the session, when it was asked for. */
  silences: number;
  /** A change of this session has got no verdict since then: see {@link ReadDelegations.watch}. */
  isUnsure: boolean;
  /** The shard is being asked whether it takes commands again. */
  isProbing: boolean;
  /** Another session had one first, and may still have it. */
  isShared: boolean;
  /** The volume has uncached parts, so some answers may not be cached under it. */
  hasUncached: boolean;
  /** A recall has come since it was last given back. The shard may be waiting anew, so it is given back once more. */
  isWanted: boolean;
  /** Calls under way that give it back. It is not asked for before all are done: one of them could end the new one. */
  returns: number;
}

/** What {@link ReadDelegations} works with. */
export interface ReadDelegationsOptions {
  readonly acquire: (volume: VolumeNumber) => Promise<OperationAnswer>;
  readonly giveBack: (volume: VolumeNumber) => Promise<unknown>;
  /** Resolves when the shard has all that was done to the volume here. Throws outages and ENOSPC. */
  readonly sync: (volume: VolumeNumber) => Promise<void>;
  /** Tells the shard that the volume is not used here any more; resolves to whether it is all the same. */
  readonly leave: (volume: VolumeNumber) => Promise<boolean>;
  /**
   * Drops everything that is cached about a volume, in this process and in the kernel, which was told nothing that is
   * valid for longer than `validMs`.
   */
  readonly forget: (volume: VolumeNumber, validMs: number) => Promise<void>;
  /** Until when the session's lease may be trusted, on the clock of `nowMs`. */
  readonly trustedUntilMs: (volume: VolumeNumber) => number;
  /** See Session.silences. */
  readonly silences: (volume: VolumeNumber) => number;
  /** Milliseconds of a clock that never goes back. */
  readonly nowMs: () => number;
}

/**
 * Delegations of whole volumes: while one is held no other session can change the volume, so what was
 * learned of it may be cached without asking. Any number of hosts that only look may hold one each.
 * Another session's change has it recalled; then the cache is dropped first and the delegation given
 * back after. The cache ends by itself, well before the lease does, when this process or its network
 * stands still.
 */
export class ReadDelegations {
  readonly #options: ReadDelegationsOptions;
  readonly #holds = new Map<VolumeNumber, Hold>();
  #asks = 0;
  #isStopped = false;
  /** Until then the kernel may have what an earlier process told it. */
  readonly #inheritedUntilMs: number;

  constructor(options: ReadDelegationsOptions) {
    this.#options = options;
    this.#inheritedUntilMs = options.nowMs() + VALID_MS_MAX;
  }

  /** Tells that the volume is in use, and what of it is held exclusively; asks for its delegation when that is worth a try. */
  used(volume: VolumeNumber, own: 'nothing' | 'directory' | 'all' = 'nothing'): void {
    const hold = this.#of(volume);
    hold.usedAtMs = this.#options.nowMs();
    if (hold.idleAtMs !== undefined) {
      const wasMissed = hold.usedAtMs - hold.idleAtMs < MISSED_MS;
      hold.idleMs = wasMissed ? Math.min(IDLE_MS_MAX, hold.idleMs * IDLE_GROWTH) : IDLE_MS_MIN;
      hold.idleAtMs = undefined;
    }
    if (own === 'all') hold.isShared = false;
    if (hold.state === 'held' && this.#isDoubtful(volume, hold)) this.recalled(volume);
    if (hold.state === 'held' && hold.isUnsure && !hold.isProbing) void this.#probe(volume, hold);
    const sooner = own === 'nothing' ? 0 : hold.coolMs - OWN_DIRECTORY_COOL_MS;
    if (hold.state !== 'none' || this.#options.nowMs() < hold.askAtMs - sooner) return;
    void this.#acquire(volume, hold);
  }

  /** Whether programs here seem to have stopped using the volume. If so, the caller has to drop its cache. */
  findIdle(volume: VolumeNumber): boolean {
    const hold = this.#of(volume);
    const nowMs = this.#options.nowMs();
    if (nowMs - hold.usedAtMs < hold.idleMs) return false;
    hold.idleAtMs = nowMs;
    return true;
  }

  /** To be taken before a question is sent: which hold, if any, its answer may be cached under. */
  ticket(volume: VolumeNumber): number {
    const hold = this.#holds.get(volume);
    return hold?.state === 'held' ? hold.number : 0;
  }

  /**
   * Milliseconds for which an answer about the volume may be cached; 0: not at all. With a ticket
   * only when the delegation has been held all the time since: an answer that was given before the
   * delegation was may be of the past already.
   */
  validMs(volume: VolumeNumber, ticket?: number): number {
    const hold = this.#holds.get(volume);
    if (hold?.state !== 'held' || (ticket !== undefined && ticket !== hold.number)) return 0;
    if (this.#isStopped || hold.isUnsure || this.#isDoubtful(volume, hold)) return 0;
    const leftMs = this.#options.trustedUntilMs(volume) - this.#options.nowMs();
    return Math.max(0, Math.min(this.#longestMs(hold), leftMs));
  }

  /** Whether answers may say `isUncached` under the present delegation. */
  hasUncached(volume: VolumeNumber): boolean {
    return this.#holds.get(volume)?.hasUncached === true;
  }

  /** An answer has said `isUncached`. If that is news, the recalls that made the pause long are over. */
  foundUncached(volume: VolumeNumber): void {
    const hold = this.#of(volume);
    if (hold.hasUncached || hold.state !== 'none') return;
    hold.hasUncached = true;
    hold.coolMs = COOL_MS_MIN;
    hold.askAtMs = 0;
  }

  /**
   * Returns a change of this session. One that fails without a verdict may still take effect, and recalls nothing here. So
   * nothing is cached until the next delegation, which comes after it in the log.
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
   * Gives the delegation back when the outage is over. Not sooner: dropping the kernel's pages has them written back, and
   * all looks would wait until the unsent changes have left.
   */
  async #probe(volume: VolumeNumber, hold: Hold): Promise<void> {
    hold.isProbing = true;
    try {
      await this.#options.sync(volume);
      await this.#options.acquire(volume);
    } catch (error) {
      if (!(error instanceof HoldfastError)) throw error;
      if (error.kind !== 'refusal' || error.code === 'ENOSPC') return;
    } finally {
      hold.isProbing = false;
    }
    if (hold.state === 'held' && hold.isUnsure) this.recalled(volume, { hasServed: true });
  }

  /** Whether the shard may have taken it back, without a word. */
  #isDoubtful(volume: VolumeNumber, { silences }: Hold): boolean {
    return silences !== this.#options.silences(volume);
  }

  /** Milliseconds for which an answer may be cached at most. */
  #longestMs({ heldAtMs, isShared }: Hold): number {
    const heldMs = this.#options.nowMs() - heldAtMs;
    if (!isShared) return heldMs > CALM_MS ? VALID_MS_MAX : VALID_MS_MIN;
    return Math.min(SHARED_VALID_MS_MAX, SHARED_VALID_MS_MIN + heldMs / SHARED_GROWTH);
  }

  #forget(volume: VolumeNumber, hold: Hold): Promise<void> {
    const inheritedMs = this.#inheritedUntilMs - this.#options.nowMs();
    // Shorter names do not shorten this: ACLs and pages have to be dropped in that time too.
    return this.#options.forget(volume, Math.max(VALID_MS_MIN, this.#longestMs(hold), inheritedMs));
  }

  /** Another session is about to change the volume. `hasServed`: the delegation was worth having, however short. */
  recalled(volume: VolumeNumber, { hasServed = false } = {}): void {
    const hold = this.#of(volume);
    hold.isWanted = true;
    if (hold.state === 'returning') return;
    const hasLasted = hold.state === 'held' && this.#options.nowMs() - hold.heldAtMs > WORTH_IT_MS;
    const wasWorthIt = hasServed || hasLasted;
    hold.state = 'returning';
    hold.coolMs = wasWorthIt ? COOL_MS_MIN : Math.min(COOL_MS_MAX, hold.coolMs * 2);
    void this.#giveBack(volume, hold);
  }

  /** Another host wants to use the volume alone; see VolumeLeaving. */
  async leave(volume: VolumeNumber, isUsed: () => boolean): Promise<boolean> {
    const hold = this.#of(volume);
    hold.state = 'returning';
    hold.returns += 1;
    try {
      await this.#forget(volume, hold);
      return isUsed() || (await this.#options.leave(volume));
    } finally {
      if (--hold.returns === 0) hold.state = 'none';
      hold.askAtMs = 0;
    }
  }

  /** Nothing may be cached from now on. Returns the volumes of which something may have been. */
  stop(): VolumeNumber[] {
    this.#isStopped = true;
    return [...this.#holds].flatMap(([volume, { state }]) => (state === 'none' ? [] : [volume]));
  }

  /** The volume's delegations have ended. A return under way must finish first: it could end the next delegation. */
  lost(volume: VolumeNumber): void {
    if (this.#holds.get(volume)?.state !== 'returning') this.#holds.delete(volume);
  }

  async #acquire(volume: VolumeNumber, hold: Hold): Promise<void> {
    hold.state = 'acquiring';
    hold.silences = this.#options.silences(volume);
    hold.isUnsure = false;
    const number = ++this.#asks;
    hold.number = number;
    // It may be recalled before the answer comes, and even be asked for anew.
    const isAwaited = (): boolean => hold.state === 'acquiring' && hold.number === number;
    try {
      const { delegation } = await this.#options.acquire(volume);
      if (!isAwaited()) return;
      const now = this.#options.nowMs();
      hold.state = delegation?.granted === true ? 'held' : 'none';
      hold.heldAtMs = now;
      hold.isShared = delegation?.isShared === true;
      if (hold.state === 'held') hold.hasUncached = delegation?.hasUncached === true;
      hold.askAtMs = now + hold.coolMs;
    } catch (error) {
      if (isAwaited()) hold.state = 'none';
      hold.askAtMs = this.#options.nowMs() + hold.coolMs;
      if (!(error instanceof HoldfastError)) throw error;
    }
  }

  /** An outage on the way is left to the next recall, which the shard repeats. */
  async #giveBack(volume: VolumeNumber, hold: Hold): Promise<void> {
    hold.returns += 1;
    try {
      await this.#forget(volume, hold);
      do {
        hold.isWanted = false;
        await this.#options.giveBack(volume);
      } while (hold.isWanted);
    } catch (error) {
      if (!(error instanceof HoldfastError)) throw error;
    } finally {
      if (--hold.returns === 0) hold.state = 'none';
      hold.askAtMs = this.#options.nowMs() + hold.coolMs;
    }
  }

  #of(volume: VolumeNumber): Hold {
    let hold = this.#holds.get(volume);
    if (hold === undefined) {
      hold = {
        state: 'none',
        askAtMs: 0,
        coolMs: COOL_MS_MIN,
        heldAtMs: 0,
        usedAtMs: Number.NEGATIVE_INFINITY,
        idleMs: IDLE_MS_MIN,
        idleAtMs: undefined,
        number: 0,
        silences: 0,
        isUnsure: false,
        isProbing: false,
        isShared: false,
        hasUncached: false,
        isWanted: false,
        returns: 0,
      };
      this.#holds.set(volume, hold);
    }
    return hold;
  }
}
