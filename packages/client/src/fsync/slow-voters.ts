/** Chooses the peers for intent logs. Each `fsync` waits for all of them, so one that is slow or has failed is avoided. */
import type { PeerNumber } from '@holdfast/protocol';

/**
 * Peers are compared once one has taken this many milliseconds, over at least this many entries.
 */
const ROUND_MS = 1_000;
const ROUND_ENTRIES = 4;
/**
 * A peer is slow if it takes this many times as long as the fastest, plus this many milliseconds. A
 * local network adds less.
 */
const SLOW_TIMES = 3;
const SLOW_EXTRA_MS = 2;
/** Milliseconds after which a peer gets another chance. */
const AVOID_MS = 30_000;

interface Avoided {
  /** Milliseconds for each entry. It is far higher for a peer that has failed. */
  readonly cost: number;
  readonly untilMs: number;
}

/** Tracks the slow and failed voters of one shard. */
export class SlowVoters {
  readonly #nowMs: () => number;
  readonly #round = new Map<PeerNumber, { ms: number; entries: number }>();
  readonly #slow = new Map<PeerNumber, Avoided>();

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  /**
   * The fastest majority, in the given order among equals. A slow peer replaces one of `inUse` only
   * if it is twice as fast.
   */
  choose(voters: readonly PeerNumber[], inUse: readonly PeerNumber[] = []): PeerNumber[] {
    const cost = (peer: PeerNumber): number => {
      const slow = this.#slow.get(peer);
      if (slow === undefined || slow.untilMs <= this.#nowMs()) return 0;
      return inUse.includes(peer) ? slow.cost / 2 : slow.cost;
    };
    return voters.toSorted((a, b) => cost(a) - cost(b)).slice(0, Math.floor(voters.length / 2) + 1);
  }

  /** Records an entry's latency. True if that ends a round, which may change {@link choose}. */
  took(peer: PeerNumber, ms: number): boolean {
    const sum = this.#round.get(peer) ?? { ms: 0, entries: 0 };
    sum.ms += ms;
    sum.entries += 1;
    this.#round.set(peer, sum);
    if (sum.ms < ROUND_MS || sum.entries < ROUND_ENTRIES) return false;
    this.#compare();
    return true;
  }

  /** Ranks a failed peer after all that reply, and after those that failed earlier. */
  failed(peer: PeerNumber): void {
    const untilMs = this.#nowMs() + AVOID_MS;
    this.#round.clear();
    this.#slow.set(peer, { cost: untilMs, untilMs });
  }

  #compare(): void {
    const means = [...this.#round].map(([peer, { ms, entries }]) => [peer, ms / entries] as const);
    const slowMs = Math.min(...means.map(([, ms]) => ms)) * SLOW_TIMES + SLOW_EXTRA_MS;
    this.#round.clear();
    for (const [peer, entryMs] of means) {
      if (entryMs > slowMs)
        this.#slow.set(peer, { cost: entryMs, untilMs: this.#nowMs() + AVOID_MS });
      else this.#slow.delete(peer);
    }
  }
}
