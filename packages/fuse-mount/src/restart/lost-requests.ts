/** Answers requests that a killed daemon had read, where neither the kernel nor the journal of requests has them any more. */
import { ERRNO } from '@holdfast/protocol';
import type { Channel } from '../device/channel.ts';
import { MOUNT_LIMITS } from '../limits.ts';
import type { Watermark } from './restart.ts';

/** Ids grow by this much from request to request (FUSE_REQ_ID_STEP). */
const ID_STEP = 2;

/**
 * On kernels without RESEND (before Linux 6.9), frees the callers of requests that an earlier daemon read and never answered.
 * The first id that this daemon reads is their upper bound. Every lower id that is not in flight gets EIO, which the kernel
 * ignores if nobody waits for it. EINTR would be wrong: the request may have been executed, and programs would repeat it.
 */
export class LostRequests {
  readonly #channel: Pick<Channel, 'replyError'>;
  readonly #watermark: Watermark;
  readonly #isInFlight: (requestId: number) => boolean;
  readonly #onLost: (requestId: number) => void;
  #isSearchDue: boolean;

  constructor(options: {
    readonly channel: Pick<Channel, 'replyError'>;
    readonly watermark: Watermark;
    readonly isRestart: boolean;
    readonly isInFlight: (requestId: number) => boolean;
    /** A caller was freed. */
    readonly onLost: (requestId: number) => void;
  }) {
    this.#channel = options.channel;
    this.#watermark = options.watermark;
    this.#isInFlight = options.isInFlight;
    this.#onLost = options.onLost;
    this.#isSearchDue = options.isRestart;
  }

  /** A request was read; `oldest`: the lowest id in flight. */
  read(requestId: number, oldest: number): void {
    if (this.#isSearchDue) {
      this.#isSearchDue = false;
      this.#search(this.#watermark.found, { before: requestId });
      return;
    }
    this.#watermark.advance(oldest);
  }

  /** Works in batches, so that new requests are served meanwhile. */
  #search(from: number, { before }: { before: number }): void {
    const end = Math.min(before, from + ID_STEP * MOUNT_LIMITS.lostAnswersPerTurn);
    for (let id = from; id < end; id += ID_STEP) {
      if (this.#isInFlight(id)) continue;
      const request = { requestId: id, isResent: false };
      if (this.#channel.replyError(request, ERRNO['EIO'] ?? 5)) this.#onLost(id);
    }
    if (end < before) setImmediate(() => this.#search(end, { before }));
  }
}
