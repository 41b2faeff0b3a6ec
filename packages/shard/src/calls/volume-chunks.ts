import { type ChunkId, LIMITS, type ViewAnswers, type VolumeRecord } from '@holdfast/protocol';
import type { QueryShard } from './shard-calls.ts';

/** The chunks of a volume and its snapshots, a page at a time. What a clone inherits counts for its origin. Throws the shard's outages. */
export async function* chunksOfVolume(
  queryShard: QueryShard,
  { shard, number }: Pick<VolumeRecord, 'shard' | 'number'>,
  signal: AbortSignal,
): AsyncGenerator<ViewAnswers['chunks']['chunks']> {
  for (let after: ChunkId | '' | undefined = ''; after !== undefined;) {
    signal.throwIfAborted();
    const view = { view: 'chunks', after, count: LIMITS.knownChunksMax } as const;
    const page: ViewAnswers['chunks'] = await queryShard(shard, number, view);
    yield page.chunks;
    after = page.next;
  }
}
