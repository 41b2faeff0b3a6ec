/** Remembers the peers whose copies run out of time. A peer whose disk hangs stays up in the map. */
import { LIMITS, type PeerNumber } from '@holdfast/protocol';
import type { WriteQuorum } from './write-quorum.ts';

/** Milliseconds for which such a peer is avoided: for as long as it has been overdue, within these bounds. */
const AVOIDED_MS_MIN = 60_000;
const AVOIDED_MS_MAX = 600_000;
/** Bytes that may be under way to a peer that answers again, and for how many milliseconds after it was overdue. */
const DOUBTED_BYTES_MAX = LIMITS.unfinishedBytesMax / 2;
const DOUBTED_MS = 600_000;
/** Storing that many bytes within so many milliseconds ends the doubt: twice as many would be in time too. */
const KEEPS_UP_MS = 4_000;

interface BegunCopy {
  readonly peer: PeerNumber;
  readonly bytes: number;
  /** Under way to the peer when it began, with its own. */
  readonly queuedBytes: number;
  readonly beganMs: number;
}

/** What one writer has seen of its copies. */
export class OverduePeers {
  readonly #nowMs: () => number;
  readonly #overdue = new Map<PeerNumber, { readonly firstMs: number; readonly lastMs: number }>();
  readonly #lastOverdueMs = new Map<PeerNumber, number>();
  readonly #underWay = new Map<PeerNumber, number>();

  /** `nowMs`: milliseconds of a clock that may jump. */
  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  copyBegan(peer: PeerNumber, bytes: number): BegunCopy {
    const queuedBytes = this.#bytesTo(peer) + bytes;
    this.#underWay.set(peer, queuedBytes);
    return { peer, bytes, queuedBytes, beganMs: this.#nowMs() };
  }

  copyEnded(
    { peer, bytes, queuedBytes, beganMs }: BegunCopy,
    how: 'stored' | 'overdue' | 'failed',
  ): void {
    this.#underWay.set(peer, this.#bytesTo(peer) - bytes);
    const lastMs = this.#nowMs();
    const keepsUp = queuedBytes >= DOUBTED_BYTES_MAX && Math.abs(lastMs - beganMs) <= KEEPS_UP_MS;
    if (how === 'stored' && keepsUp) this.#lastOverdueMs.delete(peer);
    const isOverdue = how === 'overdue';
    const firstMs = this.#overdue.get(peer)?.firstMs ?? lastMs;
    if (isOverdue) this.#lastOverdueMs.set(peer, lastMs);
    if (isOverdue) this.#overdue.set(peer, { firstMs, lastMs });
    else this.#overdue.delete(peer);
  }

  /** Whether new chunks had better go elsewhere. That ends by itself, since only another copy can show that the peer is well. */
  isAvoided(peer: PeerNumber): boolean {
    const overdue = this.#overdue.get(peer);
    if (overdue === undefined) return false;
    const { firstMs, lastMs } = overdue;
    const avoidedMs = Math.min(AVOIDED_MS_MAX, Math.max(AVOIDED_MS_MIN, lastMs - firstMs));
    return Math.abs(this.#nowMs() - lastMs) < avoidedMs;
  }

  /**
   * Those of a chunk's peers that get a copy now. Copies for an overdue one would fill LIMITS.unfinishedBytesMax, and stop all
   * writes until they time out. So it gets one at a time, unless it is needed; repair brings it the others.
   */
  toSendTo(
    peers: readonly PeerNumber[],
    isEnough: WriteQuorum['isEnough'],
    failing: ReadonlySet<PeerNumber>,
  ): readonly PeerNumber[] {
    const answering = peers.filter((peer) => !this.#overdue.has(peer) || this.#bytesTo(peer) === 0);
    const prompt = answering.filter((peer) => this.#takesMore(peer));
    // A peer that is only doubted is a better hope than one whose last copy failed.
    if (isEnough(prompt.filter((peer) => !failing.has(peer)))) return prompt;
    return isEnough(answering) ? answering : peers;
  }

  /** A slow disk stores a single copy in time too. So that answer does not give it the right to hold up all writes again. */
  #takesMore(peer: PeerNumber): boolean {
    const agoMs = Math.abs(this.#nowMs() - (this.#lastOverdueMs.get(peer) ?? Infinity));
    return agoMs >= DOUBTED_MS || this.#bytesTo(peer) < DOUBTED_BYTES_MAX;
  }

  #bytesTo(peer: PeerNumber): number {
    return this.#underWay.get(peer) ?? 0;
  }
}
