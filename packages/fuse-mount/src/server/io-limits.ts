/** Holds back the reads and writes of volumes that have the options `iops` or `bandwidth`. */
import type { VolumeNumber, VolumePolicy } from '@holdfast/protocol';
import { RateLimiter } from '@holdfast/runtime';
import { type Admitted, isForPageCache } from './admission.ts';
import type { PendingRequest } from './pending-request.ts';

/** After an idle time, this many milliseconds' worth may pass at once. */
const BURST = { burstMs: 100 };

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
  readonly held: { readonly admitted: Admitted; readonly untilMs: number }[];
  timer: NodeJS.Timeout | undefined;
}

/** A request waits here before it takes any of the slots that all volumes share. */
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
    if (!isIo || limited === undefined) {
      this.#letIn(admitted);
      return;
    }
    const nowMs = performance.now();
    const bytes = body.op === 'read' ? body.length : body.bytes.length;
    const waitMs = Math.max(
      limited.operations.reserve(1, nowMs),
      limited.bytes.reserve(bytes, nowMs),
    );
    limited.held.push({ admitted, untilMs: nowMs + waitMs });
    this.#release(limited, nowMs);
  }

  #limited(volume: VolumeNumber): Limited | undefined {
    const { iops = 0, bytesPerSecond = 0 } = this.#limitsOf(volume) ?? {};
    const known = this.#volumes.get(volume);
    if (known?.iops === iops && known.bytesPerSecond === bytesPerSecond) return known;
    if (known !== undefined) {
      this.#volumes.delete(volume);
      this.#release(known, Number.POSITIVE_INFINITY);
    }
    if (iops === 0 && bytesPerSecond === 0) return undefined;
    const limiter = (rate: number) => new RateLimiter(rate || Number.POSITIVE_INFINITY, BURST);
    const limiters = { operations: limiter(iops), bytes: limiter(bytesPerSecond) };
    const limited = { iops, bytesPerSecond, ...limiters, held: [], timer: undefined };
    this.#volumes.set(volume, limited);
    return limited;
  }

  #release(limited: Limited, upToMs: number): void {
    const { held } = limited;
    for (let next = held[0]; next !== undefined && next.untilMs <= upToMs; next = held[0]) {
      held.shift();
      this.#letIn(next.admitted);
    }
    if (held[0] === undefined) return;
    const due = (): void => {
      limited.timer = undefined;
      this.#release(limited, performance.now());
    };
    limited.timer ??= setTimeout(due, held[0].untilMs - upToMs);
  }

  /** Lets all requests of a volume in if the kernel may have locked pages for one: a recall would wait for these. They still count. */
  unlockPages(): void {
    for (const limited of this.#volumes.values())
      if (limited.held.some(({ admitted }) => isForPageCache(admitted)))
        this.#release(limited, Number.POSITIVE_INFINITY);
  }

  /** Takes a request out; false when it is not held. */
  withdraw(request: PendingRequest): boolean {
    const held = this.#volumes.get(request.node.volume)?.held ?? [];
    const index = held.findIndex(({ admitted }) => admitted.request === request);
    return index >= 0 && held.splice(index, 1).length > 0;
  }

  /** Drops all requests. */
  clear(): void {
    for (const { timer } of this.#volumes.values()) clearTimeout(timer);
    this.#volumes.clear();
  }
}
