/** What the two repackers share: going slowly enough for clients not to notice, and going on after a failure. */
import { HoldfastError } from '@holdfast/protocol';
import { type OnFailure, pause } from '@holdfast/runtime';
import type { InlineLimits } from './limits.ts';
import type { InlineMoverOptions } from './options.ts';

/** Records that are looked at without a pause. */
const RECORDS_AT_ONCE = 128;
/** Bytes that each read counts for the pace: even a short one has to check a whole block. */
export const READ_COST_BYTES = 32 * 1024;

/** The pace of one search. */
export class SearchPace {
  /** How many it has handed on. */
  records = 0;
  readonly #pauseMs: number;
  readonly #signal: AbortSignal;

  constructor({ lookPauseMs }: InlineLimits, signal: AbortSignal) {
    this.#pauseMs = lookPauseMs;
    this.#signal = signal;
  }

  /** Hands records on, with pauses. Throws the signal's reason. */
  async *slowly<T>(records: AsyncIterable<T> | Iterable<T>): AsyncGenerator<T> {
    for await (const record of records) {
      if (++this.records % RECORDS_AT_ONCE === 0) await pause(this.#pauseMs, this.#signal);
      this.#signal.throwIfAborted();
      yield record;
    }
  }
}

/** Takes the failures of one round. Nothing is lost by them: bytes are in their old chunk, or in the new one. */
export function failuresOfRound(
  { metrics, shard, onError }: InlineMoverOptions,
  signal: AbortSignal,
  onFailure: OnFailure,
): (error: unknown) => undefined {
  let failures = 0;
  return (error) => {
    if (signal.aborted) return;
    metrics.failures.inc({ shard });
    onFailure(error);
    // In an outage each tree fails for the same reason.
    if (++failures === 1) onError?.(shard, error);
  };
}

/** A file that is gone, or a chunk that is damaged, keeps no other from being repacked. */
export function throwOutage(error: unknown): undefined {
  if (!(error instanceof HoldfastError) || error.kind === 'outage' || error.code === 'EINTR')
    throw error;
}
