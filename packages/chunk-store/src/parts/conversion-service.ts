/** The methods by which a chunk's first replica converts it. Since feature level 4. */
import { blockChecksums } from '@holdfast/durable/checksummed-blocks';
import { type ChunkId, HoldfastError, isChunkId, LIMITS } from '@holdfast/protocol';
import type { WireServer } from '@holdfast/wire';
import { shapeOf } from '@holdfast/wire/shape';
import { z } from 'zod';
import type { NewRecord } from '../segment-writer.ts';
import type { ConversionClaim, Conversions } from './conversions.ts';
import { CHUNK_PART, partRecord } from './part-records.ts';

const RUN = z.strictObject({
  chunk: z.custom<ChunkId>(isChunkId, 'a chunk has an id of 32 hexadecimal digits'),
  epoch: z.int().min(0),
  token: z.string().max(64),
});
const CLAIM = shapeOf(RUN.extend({ readData: z.boolean() }));
const EXCHANGE = shapeOf(
  RUN.extend({
    /** The body is this part, or a copy of a chunk that is to have so many. */
    to: z.union([CHUNK_PART, z.int().min(1).max(255), z.literal('nothing')]),
    isUrgent: z.literal(true).optional(),
  }),
);

/** Adds `chunk.claim` and `chunk.exchange`, for peers only: see {@link Conversions}. `epochNow`: of this peer's map. */
export function serveConversions(
  server: WireServer,
  conversions: Conversions,
  epochNow: () => number,
): void {
  const claimOf = ({ chunk, token, epoch }: z.infer<typeof RUN>): ConversionClaim => ({
    chunk,
    token,
    checkEpoch() {
      if (epoch !== epochNow())
        throw new HoldfastError('STALE_MAP', 'the peers of a conversion have different maps');
    },
  });
  server.handle('chunk.claim', ['node'], CLAIM, async ({ header }) => ({
    header: await conversions.claim(claimOf(header), header.readData),
  }));
  server.handle('chunk.exchange', ['node'], EXCHANGE, async ({ header, body }) => {
    const { chunk, to } = header;
    if (to === 'nothing') await conversions.exchange(claimOf(header));
    else {
      const record =
        typeof to === 'number' ? copyRecord(chunk, to, body) : partRecord(chunk, to, body);
      await conversions.exchange(claimOf(header), record, header.isUrgent);
    }
    return { header: {}, isDoneWithBody: true };
  });
}

function copyRecord(chunk: ChunkId, copies: number, bytes: Uint8Array): NewRecord {
  const { length } = bytes;
  if (length === 0 || length > LIMITS.chunkBytesMax)
    throw new HoldfastError('BAD_REQUEST', `a chunk has 1 to ${LIMITS.chunkBytesMax} bytes`);
  return { head: { kind: 'chunk', chunk, length, copies, blocks: blockChecksums(bytes) }, bytes };
}
