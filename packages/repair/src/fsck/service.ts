/** The methods by which the peer that runs a check has every peer check and repair its own copies. */
import type { CopyCondition, PeerStore } from '@holdfast/chunk-store';
import { type ChunkId, isChunkId, LIMITS, type PeerNumber } from '@holdfast/protocol';
import { forEachOf } from '@holdfast/runtime';
import type { WireServer } from '@holdfast/wire';
import { shapeOf } from '@holdfast/wire/shape';
import { z } from 'zod';
import type { Review } from '../gc/freed-chunk-review.ts';
import { REPAIR_DEFAULTS, REPAIR_LIMITS } from '../limits.ts';
import type { ChunkTransfer } from '../transfer.ts';

const CHUNK = z.custom<ChunkId>(isChunkId, 'a chunk has an id of 32 hexadecimal digits');
const PEER = z.int().min(1) as unknown as z.ZodType<PeerNumber>;
const CHECK = z.strictObject({
  chunks: z.array(CHUNK).max(LIMITS.knownChunksMax),
  readData: z.boolean(),
});
const WANTED = z.strictObject({
  chunk: CHUNK,
  length: z.int().min(1).max(LIMITS.chunkBytesMax),
  holders: z.array(PEER).max(REPAIR_LIMITS.holdersMax),
});
const REPAIR = z.strictObject({ chunks: z.array(WANTED).max(LIMITS.knownChunksMax) });

/** The answer of `chunk.check`, in the order of the request. */
export interface CheckAnswer {
  readonly copies: readonly CopyCondition[];
  /** Present while a disk of the peer is out. A missing copy may lie there. */
  readonly hasDiskOut?: true;
}

/** What {@link serveFsck} works with. */
export interface FsckServiceParts {
  readonly store: PeerStore;
  readonly transfer: Pick<ChunkTransfer, 'fetch'>;
  readonly review: Review;
}

/**
 * Adds `chunk.check` and `chunk.repair`, for peers only. The second fetches chunks from the given
 * holders, within repair's limits. It does not say whether that worked: the caller checks again.
 */
export function serveFsck(server: WireServer, { store, transfer, review }: FsckServiceParts): void {
  server.handle('chunk.check', ['node'], shapeOf(CHECK), async ({ header }) => {
    const copies = await store.check.of(header.chunks, header.readData);
    return {
      header: { copies, ...(store.hasDiskOut && { hasDiskOut: true }) } satisfies CheckAnswer,
    };
  });
  server.handle('chunk.repair', ['node'], shapeOf(REPAIR), async ({ header, signal }) => {
    // A tombstone would refuse the new copy.
    const freed = header.chunks.map(({ chunk }) => chunk).filter((chunk) => store.isFreed(chunk));
    if (freed.length > 0) await review(freed);
    await forEachOf(
      header.chunks,
      REPAIR_DEFAULTS.chunksInFlight,
      async ({ holders, ...wanted }) => {
        const reason = store.length(wanted.chunk) === undefined ? 'missing' : 'damaged';
        await transfer.fetch(wanted, holders, reason);
      },
      () => signal.aborted,
    );
    return { header: {} };
  });
}
