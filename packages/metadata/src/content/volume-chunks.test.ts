import {
  type ChunkId,
  INTERNAL_SESSION,
  type ViewAnswers,
  type VolumeNumber,
} from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { chunkExtent, chunkId, TestShard } from '../test-shard.ts';
import { view } from '../views.ts';

const CLONE = 2 as VolumeNumber;

/** All pages of so many records. */
async function listed(shard: TestShard, volume: VolumeNumber, count: number): Promise<ChunkId[]> {
  const all: ChunkId[] = [];
  for (let after: ChunkId | '' | undefined = ''; after !== undefined;) {
    const page: ViewAnswers['chunks'] = await view(shard.state, {
      session: INTERNAL_SESSION,
      volume,
      view: { view: 'chunks', after, count },
    });
    all.push(...page.chunks.map(({ chunk }) => chunk));
    after = page.next;
  }
  return all;
}

describe('the chunks of a volume', () => {
  it('are those that it and its snapshots show, of before a rollback too; a clone has its own', async () => {
    const shard = new TestShard();
    const { ino } = shard.create('f');
    shard.write(ino, chunkExtent(0, 100, 5));
    shard.do({ op: 'create-snapshot', name: 's' });
    const clone = { op: 'clone-volume', name: 'c', from: shard.volume, snapshot: 's' } as const;
    shard.do({ ...clone, quotaBytes: 0, quotaInodes: 0 }, { volume: CLONE });
    shard.write(ino, chunkExtent(0, 100, 2));
    // Nothing shows this one any more.
    shard.write(ino, chunkExtent(0, 100, 9));
    const back = { op: 'rollback-volume', snapshot: 's', keep: 'k' } as const;
    shard.do(back, { session: INTERNAL_SESSION, answeredBelow: 0 });
    shard.do({ op: 'acknowledge-rollback' });
    shard.write(ino, chunkExtent(0, 100, 1), chunkExtent(200, 100, 7));
    const expected = [1, 5, 7, 9].map(chunkId);
    for (const count of [1, 2, 3, 100])
      expect(await listed(shard, shard.volume, count)).toEqual(expected);
    expect(await listed(shard, CLONE, 10)).toEqual([]);
    expect(await shard.viewCode({ view: 'chunks', after: '', count: 1 })).toBe('FORBIDDEN');
  });
});
