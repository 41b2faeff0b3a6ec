/** Prepares the next batch for a volume's shard. */
import {
  type BatchStep,
  type ChunkId,
  gcWatermarkOf,
  HoldfastError,
  type Operation,
  type VolumeNumber,
} from '@holdfast/protocol';
import type { VolumeAddress } from '../../session/session.ts';
import type { DirtyChunks } from '../data/dirty-chunks.ts';
import { BatchSize, fitsUnpacked, packed } from '../data/small-writes.ts';
import type { Batch, ChangeLog } from '../journal/change-log.ts';

/** Milliseconds for which an uncommitted chunk stays usable. Peers free such chunks after a day. */
const PACKED_MS_MAX = 3_600_000;

/** What {@link NextBatch} works with. */
export interface NextBatchOptions {
  readonly address: VolumeAddress;
  readonly log: Pick<ChangeLog, 'next' | 'intended' | 'sending'>;
  readonly contents: Pick<DirtyChunks, 'store' | 'isShort' | 'fenced'>;
  /**
   * If false, small writes should go through the shard's log, which needs fewer peers than chunks.
   */
  readonly mayPack?: ((volume: VolumeNumber) => boolean) | undefined;
}

/** Takes batches from the log, and packs each only once, even if it is resent. */
export class NextBatch {
  readonly #options: NextBatchOptions;
  #packed:
    | { readonly request: number; readonly steps: readonly BatchStep[]; readonly atMs: number }
    | undefined;
  /** Whether the batch that was taken last may be in intent logs, which are two copies. */
  #mayBeSynced = false;

  constructor(options: NextBatchOptions) {
    this.#options = options;
  }

  /** The batch in flight, or else the next one. Undefined if everything is sent. */
  take(): Batch | undefined {
    const { log, contents, address } = this.#options;
    // If its chunks may be refused, keep the batch small enough to go inline in the shard's log.
    const size = new BatchSize(
      contents.isShort || !this.#mayPack ? Number.POSITIVE_INFINITY : undefined,
    );
    // The log does not tell that of a batch in flight, which an earlier process may have taken.
    this.#mayBeSynced = log.intended(address.volume) > 0 || log.sending(address.volume) > 0;
    return log.next(address.volume, (step) => size.add(step));
  }

  /**
   * Sends a batch with `tell`, and resolves with the operation that the shard got. Throws the
   * errors of `tell`, outages, and ENOSPC.
   */
  async send(batch: Batch, tell: (operation: Operation) => Promise<unknown>): Promise<Operation> {
    for (let fence = 0; ;) {
      const operation = await this.#operation(batch);
      try {
        await tell(operation);
        return operation;
      } catch (error) {
        // Its chunks are below the GC watermark, as when this host's clock is slow. Rewrite them.
        if (!(error instanceof HoldfastError) || gcWatermarkOf(error.detail) <= fence) throw error;
        fence = gcWatermarkOf(error.detail);
        this.#options.contents.fenced(fence);
        this.#packed = undefined;
      }
    }
  }

  /** Frees the last batch, which will not be resent. The volume may stay idle for ever. */
  forget(): void {
    this.#packed = undefined;
  }

  get #mayPack(): boolean {
    return this.#options.mayPack?.(this.#options.address.volume) !== false;
  }

  async #operation({ request, steps }: Batch): Promise<Extract<Operation, { op: 'batch' }>> {
    const { contents, address } = this.#options;
    const atMs = performance.now();
    let known = this.#packed;
    if (known?.request !== request || atMs - known.atMs > PACKED_MS_MAX) {
      const fits = fitsUnpacked(steps);
      // A batch in intent logs always fits. If its chunks are refused, it goes into the shard's log as it is.
      const areSynced = this.#mayBeSynced && fits;
      const store = (bytes: Uint8Array): Promise<ChunkId> =>
        contents.store(bytes, address.volume, areSynced);
      const bytesMin = this.#mayPack || !fits ? undefined : Number.POSITIVE_INFINITY;
      known = { request, steps: await packed(steps, store, bytesMin), atMs };
      this.#packed = known;
    }
    return { op: 'batch', steps: known.steps, nextInode: steps.at(-1)?.nextInode ?? 0 };
  }
}
