/** Keeps count of the space that a peer has set aside for mounts, which answer `write` before the bytes are here. */
import { CHUNK_STORE_LIMITS } from './limits.ts';

/** What a write says about the space that is set aside for its writer. */
export interface ReservationClaim {
  /** Names a mount. It stays the same over its connections, and over restarts of its daemon. */
  readonly holder: string;
  /** Bytes of other chunks whose space this one must not take. 0 only for a chunk that a program was told of. */
  readonly keepBytes: number;
}

/** See CHUNK_STORE_LIMITS. */
export type ReservationLimits = Readonly<
  Record<'ampleBytes' | 'reservationBytes' | 'reservationMs' | 'holdersMax', number>
>;

interface Share {
  leftBytes: number;
  readonly untilMs: number;
}

/** A share for each holder. In every `freeBytes`, the shares count as free. */
export class SpaceReservations {
  readonly #nowMs: () => number;
  readonly #limits: ReservationLimits;
  /** In the order in which they lapse. */
  readonly #shares = new Map<string, Share>();
  #bytes = 0;

  /** `nowMs`: a clock that never goes back. `earlier`: holders from before a restart, which get a whole share anew. */
  constructor(
    nowMs: () => number,
    limits: Partial<ReservationLimits> = {},
    earlier: readonly string[] = [],
  ) {
    this.#nowMs = nowMs;
    this.#limits = { ...CHUNK_STORE_LIMITS, ...limits };
    for (const holder of earlier) this.#begin(holder);
  }

  /** Bytes that are set aside now. */
  get bytes(): number {
    this.#endLapsed();
    return this.#bytes;
  }

  /** Those that have a share now. */
  get holders(): string[] {
    this.#endLapsed();
    return [...this.#shares.keys()];
  }

  has(holder: string): boolean {
    this.#endLapsed();
    return this.#shares.has(holder);
  }

  #endLapsed(): void {
    const nowMs = this.#nowMs();
    for (const [holder, { untilMs }] of this.#shares) {
      if (untilMs > nowMs) break;
      this.#end(holder);
    }
  }

  /**
   * Whether there is ample free space beside the shares of others. If so, `holder` has a whole share from now on.
   * If not, it keeps what it had until that lapses: it may have promised it.
   */
  grant(freeBytes: number, holder: string | undefined): boolean {
    const { ampleBytes, holdersMax } = this.#limits;
    const { bytes } = this;
    const own = holder === undefined ? undefined : this.#shares.get(holder);
    if (freeBytes - bytes + (own?.leftBytes ?? 0) < ampleBytes) return false;
    if (holder === undefined) return true;
    if (own === undefined && this.#shares.size >= holdersMax) return false;
    this.#begin(holder);
    return true;
  }

  /** Whether a record of so many bytes has space: in what is not set aside, and then in its writer's share. */
  fits(freeBytes: number, bytes: number, claim: ReservationClaim | undefined): boolean {
    const lacking = this.#lacking(freeBytes, bytes);
    if (lacking === 0) return true;
    if (claim === undefined || freeBytes < bytes) return false;
    const leftBytes = this.#shares.get(claim.holder)?.leftBytes ?? 0;
    // The shares can be more than is free, as after a restart. What is there then is for promised chunks first.
    const excess = claim.keepBytes === 0 ? 0 : Math.max(0, this.#bytes - freeBytes);
    return lacking <= leftBytes - excess - claim.keepBytes * CHUNK_STORE_LIMITS.recordFactor;
  }

  /** As {@link fits}, for a record that is written now. The share shrinks by what the record takes of it. */
  take(freeBytes: number, bytes: number, claim: ReservationClaim | undefined): boolean {
    if (!this.fits(freeBytes, bytes, claim)) return false;
    const lacking = this.#lacking(freeBytes, bytes);
    const share = claim === undefined ? undefined : this.#shares.get(claim.holder);
    if (share === undefined) return true;
    share.leftBytes -= lacking;
    this.#bytes -= lacking;
    return true;
  }

  /** The part of `bytes` that has no space beside the shares. */
  #lacking(freeBytes: number, bytes: number): number {
    return Math.max(0, bytes - Math.max(0, freeBytes - this.bytes));
  }

  #begin(holder: string): void {
    const { reservationBytes, reservationMs } = this.#limits;
    this.#end(holder);
    this.#shares.set(holder, {
      leftBytes: reservationBytes,
      untilMs: this.#nowMs() + reservationMs,
    });
    this.#bytes += reservationBytes;
  }

  #end(holder: string): void {
    this.#bytes -= this.#shares.get(holder)?.leftBytes ?? 0;
    this.#shares.delete(holder);
  }
}
