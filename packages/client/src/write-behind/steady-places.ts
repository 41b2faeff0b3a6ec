/** Finds the places that a host keeps changing, however many tasks take turns on it. */
import type { InodeNumber } from '@holdfast/protocol';

/** Places that are remembered. Each new file is one. */
const PLACES_KEPT = 256;
/** Changes that make a place steady. A directory that is made for a file or two gets fewer. */
const STEADY_CHANGES = 8;
/** Milliseconds for which it must have been in use. A short job would be over before its hold has paid. */
const STEADY_MS = 2_000;
/** Milliseconds until room is made for the same place again: it may be one that cannot be held. */
const AGAIN_MS = 10_000;

/** A place that may be worth more than an idle hold. */
export interface SteadyPlace {
  readonly around: InodeNumber;
  /** When the first of its last STEADY_CHANGES changes was made. */
  readonly sinceMs: number;
}

/** Counts committed changes place by place. */
export class SteadyPlaces {
  /** The one that was changed longest ago first. */
  readonly #places = new Map<InodeNumber, { timesMs: number[]; notBeforeMs: number }>();
  #last: SteadyPlace | undefined;

  /** The shard has made a change there. */
  add(around: InodeNumber): void {
    const now = performance.now();
    const place = this.#places.get(around) ?? { timesMs: [], notBeforeMs: now + STEADY_MS };
    this.#places.delete(around);
    this.#places.set(around, place);
    const [oldest = around] = this.#places.keys();
    if (this.#places.size > PLACES_KEPT) this.#places.delete(oldest);
    if (place.timesMs.push(now) < STEADY_CHANGES) return;
    const sinceMs = place.timesMs.shift() ?? now;
    if (now >= place.notBeforeMs) this.#last = { around, sinceMs };
  }

  /** The steady place that was changed last, since {@link forgetLast}. */
  get last(): SteadyPlace | undefined {
    return this.#last;
  }

  /** Something is asked for, so that place may be held from now on. */
  forgetLast(): void {
    this.#last = undefined;
  }

  /** A hold was given back in favour of this place. */
  madeRoomFor(around: InodeNumber): void {
    const place = this.#places.get(around);
    if (place !== undefined) place.notBeforeMs = performance.now() + AGAIN_MS;
  }
}
