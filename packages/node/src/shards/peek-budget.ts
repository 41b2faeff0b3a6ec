/** Tells a host that looks in now and then from one that reads a lot. The second is faster with a recall and its own cache. */
import type { Command, InodeNumber } from '@holdfast/protocol';
import { LRUCache } from 'lru-cache';

/** Milliseconds without a peek that end a burst. */
const BREAK_MS = 50;
/** Peeks of one burst into one hold. `cat` of a small file takes about eight. */
const PEEKS_MAX = 24;
/** Milliseconds that one burst may last. */
const BURST_MS_MAX = 1_500;
/** Milliseconds after a longer burst in which a session's looks at that volume recall. */
const BARRED_MS = 10_000;
/** Pairs of a session and a volume that are watched; the longest unused is dropped first. */
const WATCHED_MAX = 1_024;

type Looker = Pick<Command, 'session' | 'volume'>;

/** Peeks of one session into one volume that follow each other without a break. */
interface Burst {
  readonly sinceMs: number;
  /** For each held directory. */
  readonly peeks: Map<InodeNumber, number>;
  underWay: number;
  endsAtMs: number;
  isSpent: boolean;
}

/** Nothing that is promised rests on it. */
export class PeekBudget {
  readonly #nowMs: () => number;
  readonly #bursts = new LRUCache<string, Burst>({ max: WATCHED_MAX });

  /** `nowMs`: milliseconds of a clock that never goes back. */
  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  /** Runs a peek into a held directory. Undefined: the session has had too many, or the peek failed, which bars it too. */
  async spend<T>(
    looker: Looker,
    directory: InodeNumber,
    peek: () => Promise<T>,
  ): Promise<T | undefined> {
    const burst = this.#burstOf(looker);
    if (burst.isSpent) return undefined;
    const peeks = (burst.peeks.get(directory) ?? 0) + 1;
    burst.peeks.set(directory, peeks);
    if (peeks > PEEKS_MAX || this.#nowMs() - burst.sinceMs > BURST_MS_MAX) {
      this.bar(looker);
      return undefined;
    }
    burst.underWay += 1;
    try {
      const answer = await peek();
      if (answer === undefined) this.bar(looker);
      return answer;
    } finally {
      burst.underWay -= 1;
      burst.endsAtMs = Math.max(burst.endsAtMs, this.#nowMs() + BREAK_MS);
    }
  }

  /** A session gets no peeks into a volume for some seconds. What it recalls meanwhile does not add to them. */
  bar(looker: Looker): void {
    const burst = this.#burstOf(looker);
    if (burst.isSpent) return;
    burst.isSpent = true;
    burst.endsAtMs = this.#nowMs() + BARRED_MS;
  }

  #burstOf({ session, volume }: Looker): Burst {
    const [key, nowMs] = [`${volume}/${session}`, this.#nowMs()];
    const last = this.#bursts.get(key);
    if (last !== undefined && (last.underWay > 0 || nowMs < last.endsAtMs)) return last;
    const next = { sinceMs: nowMs, peeks: new Map(), underWay: 0, endsAtMs: 0, isSpent: false };
    this.#bursts.set(key, next);
    return next;
  }
}
