/** Reads parts of files on the leader of their shard. */
import { type ChunkRange, chunkRangesOf, SegmentCache } from '@holdfast/chunks';
import { REGION_BYTES, type StateSource, view } from '@holdfast/metadata';
import { HoldfastError, INTERNAL_SESSION, type ViewAnswers } from '@holdfast/protocol';
import { interruptible } from '@holdfast/runtime';
import type { RegionOfFile } from './crowding.ts';
import { assembled, type Rewrite } from './defragment.ts';
import type { InlineLimits } from './limits.ts';
import type { InlineMoverOptions } from './options.ts';

/** Lives for one round. It caches blocks of chunks, because neighbouring regions often need the same ones. */
export class RegionReader {
  readonly #state: StateSource;
  readonly #cache: SegmentCache;
  readonly #signal: AbortSignal;

  constructor(
    { state, chunks }: InlineMoverOptions,
    { limits, signal }: { readonly limits: InlineLimits; readonly signal: AbortSignal },
  ) {
    this.#state = state;
    this.#signal = signal;
    this.#cache = new SegmentCache(
      { read: (chunk, offset, length) => chunks.read(chunk, offset, length, signal) },
      limits.cacheBytes,
      { isScattered: true },
    );
  }

  /** What a region shows in the turn of the call. Rejects when the file is gone. */
  look({ file, region }: RegionOfFile): Promise<ViewAnswers['extents']> {
    const range = { offset: region * REGION_BYTES, length: REGION_BYTES };
    return view(this.#state, {
      session: INTERNAL_SESSION,
      volume: file.volume,
      view: { view: 'extents', ino: file.ino, ...range },
    });
  }

  /** The bytes of a part. Rejects when a chunk cannot be read, and with EINTR when the round ends. */
  async read(rewrite: Rewrite): Promise<Uint8Array> {
    const read: (ChunkRange & { readonly bytes: Uint8Array })[] = [];
    for (const range of chunkRangesOf(rewrite.extents)) {
      const { chunk, chunkLength, from, to } = range;
      const reading = this.#cache.read(chunk, chunkLength, from, to - from);
      const bytes = Buffer.concat(await interruptible(reading, this.#signal));
      // What is missing would become zeros in the file.
      if (bytes.length !== to - from)
        throw new HoldfastError('CORRUPT', `chunk ${chunk} is shorter than its extent`);
      read.push({ ...range, bytes });
    }
    return assembled(rewrite, (chunk, at, length) => {
      const found = read.find(
        (range) => range.chunk === chunk && range.from <= at && at + length <= range.to,
      );
      if (found === undefined) throw new RangeError('a part of a chunk that was not read');
      return found.bytes.subarray(at - found.from, at - found.from + length);
    });
  }
}
