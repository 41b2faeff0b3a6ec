import { type ChunkId, LIMITS, type VolumeRecord } from '@holdfast/protocol';
import type { QueryShard } from './shard-calls.ts';

/** The chunks of a volume and its snapshots, a page at a time. What a clone shares counts for its origin. Throws the shard's outages. */
export async function* chunksOfVolume(
  queryShard: QueryShard,
  { shard, number }: Pick<VolumeRecord, 'shard' | 'number'>,
  signal: AbortSignal,
): AsyncGenerator<ChunkId[]> {
  for (let after: ChunkId | '' | undefined = ''; after !== undefined;) {
    signal.throwIfAborted();
    const view = { view: 'chunks', after, count: LIMITS.knownChunksMax } as const;
    const page: { chunks: readonly { chunk: ChunkId }[]; next?: ChunkId } = await queryShard(
      shard,
      number,
      view,
    );
    yield page.chunks.map(({ chunk }) => chunk);
    after = page.next;
  }
}
