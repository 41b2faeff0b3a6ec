/** The batch that a volume's shard is to get next. */
import {
  type BatchStep,
  type ChunkId,
  fenceOf,
  HoldfastError,
  type Operation,
  type VolumeNumber,
} from '@holdfast/protocol';
import type { VolumeAddress } from '../../session/session.ts';
import type { DirtyChunks } from '../data/dirty-chunks.ts';
import { BatchSize, fitsUnpacked, packed } from '../data/small-writes.ts';
import type { Batch, ChangeLog } from '../journal/change-log.ts';

/** Milliseconds for which a chunk is good that no shard knows yet: peers free those that are a day old. */
const PACKED_MS_MAX = 3_600_000;

/** What {@link NextBatch} works with. */
export interface NextBatchOptions {
  readonly address: VolumeAddress;
  readonly log: Pick<ChangeLog, 'next'>;
  readonly contents: Pick<DirtyChunks, 'store' | 'isShort' | 'fenced'>;
  /** False: small writes had better go through the shard's log, since chunks need more peers than that does. */
  readonly mayPack?: ((volume: VolumeNumber) => boolean) | undefined;
}

/** Takes batches from the log, and packs each once: it may be sent again. */
export class NextBatch {
  readonly #options: NextBatchOptions;
  #packed:
    | { readonly request: number; readonly steps: readonly BatchStep[]; readonly atMs: number }
    | undefined;

  constructor(options: NextBatchOptions) {
    this.#options = options;
  }

  /** The one on its way, or the next one; undefined: all is sent. */
  take(): Batch | undefined {
    const { log, contents, address } = this.#options;
    // When its chunks may be refused, it is so small that the shard's log can take their bytes.
    const size = new BatchSize(
      contents.isShort || !this.#mayPack ? Number.POSITIVE_INFINITY : undefined,
    );
    return log.next(address.volume, (step) => size.add(step));
  }

  /** Has `tell` send what was taken; resolves with it as the shard got it. Throws what `tell` does, outages, and ENOSPC. */
  async send(batch: Batch, tell: (operation: Operation) => Promise<unknown>): Promise<Operation> {
    for (let fence = 0; ; ) {
      const operation = await this.#operation(batch);
      try {
        await tell(operation);
        return operation;
      } catch (error) {
        // Its chunks seem too old, as when this host's clock is behind: they are written once more.
        if (!(error instanceof HoldfastError) || fenceOf(error.detail) <= fence) throw error;
        fence = fenceOf(error.detail);
        this.#options.contents.fenced(fence);
        this.#packed = undefined;
      }
    }
  }

  /** The last batch will not be sent again. Lets go of its bytes: the volume may stay idle for good. */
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
      const store = (bytes: Uint8Array): Promise<ChunkId> => contents.store(bytes, address.volume);
      const bytesMin = this.#mayPack || !fitsUnpacked(steps) ? undefined : Number.POSITIVE_INFINITY;
      known = { request, steps: await packed(steps, store, bytesMin), atMs };
      this.#packed = known;
    }
    return { op: 'batch', steps: known.steps, nextInode: steps.at(-1)?.nextInode ?? 0 };
  }
}
