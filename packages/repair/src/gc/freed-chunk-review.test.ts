import { type ChunkId, HoldfastError, type ShardId } from '@holdfast/protocol';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { FreedChunkReview, type FreedChunkReviewParts } from './freed-chunk-review.ts';

const [A, B, C] = ['a', 'b', 'c'] as ChunkId[] as [ChunkId, ChunkId, ChunkId];
const SHARDS = [1, 2] as ShardId[];

/** The second shard shows chunk B. */
describe('freed chunks that are looked at again', () => {
  const undelete = vi.fn<FreedChunkReviewParts['undelete']>();
  const open = (parts: Partial<FreedChunkReviewParts> = {}): FreedChunkReview =>
    new FreedChunkReview({
      shards: () => SHARDS,
      inUse: async (shard, chunks) => chunks.filter((chunk) => shard === 2 && chunk === B),
      undelete,
      log: { debug() {}, info() {}, warn() {}, error() {} },
      ...parts,
    });
  afterEach(() => undelete.mockReset());

  it('are brought back when any shard has them in use, and only these', async () => {
    expect([...(await open().review([A, B, C]))]).toEqual([B]);
    expect(undelete.mock.calls).toEqual([[[B]]]);
  });

  it('are not given up while a shard cannot say, or none is known', async () => {
    const inUse = (): Promise<never> => Promise.reject(new HoldfastError('NO_QUORUM'));
    for (const freedChunkReview of [open({ inUse }), open({ shards: () => [] })])
      await expect(freedChunkReview.review([A])).rejects.toMatchObject({ code: 'NO_QUORUM' });
    expect(undelete).not.toHaveBeenCalled();
  });

  it('come back when somebody reads them', async () => {
    const freedChunkReview = open();
    freedChunkReview.wasRead(B);
    await vi.waitFor(() => expect(undelete).toHaveBeenCalledWith([B]));
    await freedChunkReview.close();
  });
});
