/** Remembers the digests that other peers sent. */
import type { CopiesDigest, Digest, DigestAnswer, DigestRequest } from '@holdfast/chunk-store';
import { codeOf, type PartitionId, type PeerNumber } from '@holdfast/protocol';
import { pause } from '@holdfast/runtime';
import { REPAIR_LIMITS } from '../limits.ts';
import type { PeerCall } from '../peers.ts';

/** A digest as a peer reported it. */
export interface ToldDigest extends Digest {
  /** Absent if the peer does not break its digest down by number of copies. */
  readonly byCopies?: readonly CopiesDigest[] | undefined;
}

interface Known {
  request: DigestRequest;
  epoch: number;
  readonly digests: Map<PartitionId, ToldDigest>;
}

interface Silence {
  readonly failures: number;
  readonly until: number;
}

const NOTHING: Digest = { count: 0, high: 0, low: 0 };
const NEVER_ASKED: DigestRequest = { instance: '', version: 0 };

/** The digests that other peers last reported. Only changes are fetched again. */
export class PeerDigests {
  readonly #call: PeerCall;
  readonly #known = new Map<PeerNumber, Known>();
  readonly #asking = new Map<PeerNumber, Promise<void>>();
  readonly #silent = new Map<PeerNumber, Silence>();
  #answered = new Set<PeerNumber>();

  constructor(call: PeerCall) {
    this.#call = call;
  }

  /**
   * Asks peers in parallel, and waits for a limited time. Peers in backoff are skipped. Afterwards
   * {@link hasAnswered} says whose digests are current.
   */
  async ask(peers: Iterable<PeerNumber>, signal: AbortSignal): Promise<void> {
    this.#answered = new Set();
    const asked: Promise<void>[] = [];
    for (const peer of peers) {
      if (!this.isReachable(peer)) continue;
      const asking = this.#asking.getOrInsertComputed(peer, () =>
        this.#ask(peer).finally(() => this.#asking.delete(peer)),
      );
      asked.push(asking);
    }
    const done = new AbortController();
    const enough = pause(REPAIR_LIMITS.askMsMax, AbortSignal.any([signal, done.signal]));
    await Promise.race([Promise.all(asked), enough]);
    done.abort();
  }

  async #ask(peer: PeerNumber): Promise<void> {
    try {
      const known = this.#known.get(peer);
      const { header } = await this.#call<DigestAnswer>(
        peer,
        'chunk.digest',
        known?.request ?? NEVER_ASKED,
        { deadlineMs: REPAIR_LIMITS.answerMsMax },
      );
      this.#take(peer, header);
      this.#silent.delete(peer);
      this.#answered.add(peer);
    } catch (error) {
      this.failed(peer, error);
    }
  }

  #take(peer: PeerNumber, { instance, version, epoch, digests }: DigestAnswer): void {
    const known = this.#known.get(peer);
    const same = known?.request.instance === instance;
    const all = same ? known.digests : new Map<PartitionId, ToldDigest>();
    for (const [partition, count, high, low, byCopies] of digests) {
      if (count === 0) all.delete(partition);
      else all.set(partition, { count, high, low, byCopies });
    }
    this.#known.set(peer, { request: { instance, version }, epoch, digests: all });
  }

  /** Whether the last {@link ask} got an answer. */
  hasAnswered(peer: PeerNumber): boolean {
    return this.#answered.has(peer);
  }

  /** Epoch of the peer's map when it answered last; 0 when it never did. */
  epochOf(peer: PeerNumber): number {
    return this.#known.get(peer)?.epoch ?? 0;
  }

  /** A partition's digest in the peer's last reply. */
  of(peer: PeerNumber, partition: PartitionId): ToldDigest {
    return this.#known.get(peer)?.digests.get(partition) ?? NOTHING;
  }

  /** Whether the peer may be called now, because it is not in backoff. */
  isReachable(peer: PeerNumber): boolean {
    const silence = this.#silent.get(peer);
    return silence === undefined || performance.now() >= silence.until;
  }

  /**
   * Records a failed call, and backs off from the peer. Calls that fail together count once, since
   * one lost connection ends them all. But each timeout counts, because retrying such a peer is
   * expensive.
   */
  failed(peer: PeerNumber, error: unknown): void {
    if (!this.isReachable(peer) && codeOf(error) !== 'DEADLINE') return;
    const failures = (this.#silent.get(peer)?.failures ?? 0) + 1;
    const { retryMsMin, retryMsMax } = REPAIR_LIMITS;
    const waitMs = Math.min(retryMsMax, retryMsMin * 2 ** Math.min(failures - 1, 10));
    this.#silent.set(peer, { failures, until: performance.now() + waitMs });
    this.#answered.delete(peer);
  }

  /** Ends the backoff, because the peer is reported to be up again. */
  retry(peer: PeerNumber): void {
    this.#silent.delete(peer);
  }

  /** Forgets all peers but these. */
  keep(peers: ReadonlySet<PeerNumber>): void {
    for (const peer of [...this.#known.keys(), ...this.#silent.keys()]) {
      if (peers.has(peer)) continue;
      this.#known.delete(peer);
      this.#silent.delete(peer);
    }
  }
}
