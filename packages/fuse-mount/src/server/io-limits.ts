/** Holds back the reads and writes of volumes that have the options `iops` or `bandwidth`. */
import type { VolumeNumber, VolumePolicy } from '@holdfast/protocol';
import { RateLimiter } from '@holdfast/runtime';
import { type Admitted, isForPageCache, payloadBytes } from './admission.ts';
import type { PendingRequest } from './pending-request.ts';

/** After an idle time, this many milliseconds' worth may pass at once. */
const BURST = { burstMs: 100 };
/** Milliseconds between two looks whether the limits of waiting requests are still in force. */
const LOOK_MS = 100;

/** The limits of a volume as far as they are known, without waiting. */
export type LimitsOf = (
  volume: VolumeNumber,
) => Pick<VolumePolicy, 'iops' | 'bytesPerSecond'> | undefined;

interface Limited {
  readonly iops: number;
  readonly bytesPerSecond: number;
  readonly operations: RateLimiter;
  readonly bytes: RateLimiter;
  /** In the order in which they came. */
  readonly held: Admitted[];
  /** The bytes that each request under way is counted with. */
  readonly charged: Map<PendingRequest, number>;
  timer: NodeJS.Timeout | undefined;
}

/**
 * A request waits here before it takes any of the slots that all volumes share. A read counts with the size of its buffer while it
 * is under way, so that many at once cannot outrun the limit, and in the end with the bytes that it has moved.
 */
export class IoLimits {
  readonly #limitsOf: LimitsOf;
  readonly #letIn: (admitted: Admitted) => void;
  readonly #volumes = new Map<VolumeNumber, Limited>();

  constructor(limitsOf: LimitsOf, letIn: (admitted: Admitted) => void) {
    this.#limitsOf = limitsOf;
    this.#letIn = letIn;
  }

  /** Lets a request in, now or when its volume's limits allow. */
  admit(admitted: Admitted): void {
    const { request, body } = admitted;
    const isIo = body.op === 'read' || body.op === 'write';
    const limited = isIo ? this.#limited(request.node.volume) : undefined;
    if (limited === undefined) {
      this.#letIn(admitted);
      return;
    }
    limited.held.push(admitted);
    this.#releaseDue(request.node.volume, limited);
  }

  /** Tells how many bytes a request has read or written. One that has moved none, as at the end of a file, does not count at all. */
  answered(request: PendingRequest, bytes: number): void {
    const limited = this.#volumes.get(request.node.volume);
    const charged = limited?.charged.get(request);
    if (limited === undefined || charged === undefined) return;
    limited.charged.delete(request);
    if (bytes === charged) return;
    limited.bytes.refund(charged - bytes);
    if (bytes === 0) limited.operations.refund(1);
    this.#releaseDue(request.node.volume, limited);
  }

  #limited(volume: VolumeNumber): Limited | undefined {
    const { iops = 0, bytesPerSecond = 0 } = this.#limitsOf(volume) ?? {};
    const known = this.#volumes.get(volume);
    if (known?.iops === iops && known.bytesPerSecond === bytesPerSecond) return known;
    if (known !== undefined) {
      this.#volumes.delete(volume);
      this.#releaseAll(known);
    }
    if (iops === 0 && bytesPerSecond === 0) return undefined;
    const limiter = (rate: number) => new RateLimiter(rate || Number.POSITIVE_INFINITY, BURST);
    const limiters = { operations: limiter(iops), bytes: limiter(bytesPerSecond) };
    const limited = {
      iops,
      bytesPerSecond,
      ...limiters,
      held: [],
      charged: new Map(),
      timer: undefined,
    };
    this.#volumes.set(volume, limited);
    return limited;
  }

  #releaseDue(volume: VolumeNumber, limited: Limited): void {
    const nowMs = performance.now();
    const waitMs = (): number =>
      Math.max(limited.operations.waitMs(nowMs), limited.bytes.waitMs(nowMs));
    while (limited.held.length > 0 && waitMs() === 0) this.#releaseNext(limited, nowMs);
    clearTimeout(limited.timer);
    if (limited.held.length === 0) return;
    const look = (): void => {
      if (this.#limited(volume) === limited) this.#releaseDue(volume, limited);
    };
    limited.timer = setTimeout(look, Math.min(waitMs(), LOOK_MS));
  }

  #releaseAll(limited: Limited): void {
    while (limited.held.length > 0) this.#releaseNext(limited, performance.now());
    clearTimeout(limited.timer);
  }

  #releaseNext(limited: Limited, nowMs: number): void {
    const next = limited.held.shift();
    if (next === undefined) return;
    const { request, body } = next;
    const bytes = body.op === 'read' ? body.length : payloadBytes(next);
    limited.operations.reserve(1, nowMs);
    limited.bytes.reserve(bytes, nowMs);
    limited.charged.set(request, bytes);
    this.#letIn(next);
  }

  /** Lets all requests of a volume in if the kernel may have locked pages for one: a recall would wait for these. They still count. */
  unlockPages(): void {
    for (const limited of this.#volumes.values())
      if (limited.held.some(isForPageCache)) this.#releaseAll(limited);
  }

  /** Takes a request out; false when it is not held. */
  withdraw(request: PendingRequest): boolean {
    const held = this.#volumes.get(request.node.volume)?.held ?? [];
    const index = held.findIndex((admitted) => admitted.request === request);
    return index >= 0 && held.splice(index, 1).length > 0;
  }

  /** Drops all requests. */
  clear(): void {
    for (const { timer } of this.#volumes.values()) clearTimeout(timer);
    this.#volumes.clear();
  }
}
