import { type ChunkId, HoldfastError, type PeerNumber, type ShardId } from '@holdfast/protocol';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { SHARD, start, stop } from '../testing/volume-peers.ts';
import { type AskReplica, askReplicas, freedByAll, knownToAny } from './replica-answers.ts';

const CHUNK = 'a' as ChunkId;
const LEADER = 2;

/** Three replicas of a shard: each knows the chunk, has given it up, or does not answer. */
function replicas(...knowing: ('knows' | 'has freed' | 'is away')[]): AskReplica {
  return async (peer, { applied, freed }) => {
    const self = peer === 0 ? LEADER : peer;
    const how = knowing[self - 1];
    if (how === 'is away') throw new HoldfastError('UNREACHABLE');
    // Others than the leader have to wait for what it has.
    expect(applied).toBe(peer === 0 ? 0 : 70);
    const known = how === 'knows' ? [CHUNK] : [];
    return {
      peer: self as PeerNumber,
      applied: 70,
      voters: [1, 2, 3] as PeerNumber[],
      second: 0,
      chunks: { known, inUse: known, gcWatermark: self },
      freed: how === 'has freed' ? freed.map(({ place }) => place) : [],
    };
  };
}

describe('what replicas say of a chunk', () => {
  const question = { shard: 1 as ShardId, chunks: [CHUNK], freed: [{ place: 5, chunk: CHUNK }] };

  it('counts as known when any knows it, whatever the leader has lost', async () => {
    const words = await askReplicas(
      replicas('is away', 'has freed', 'knows'),
      question,
      'majority',
    );
    expect(knownToAny(words)).toEqual({ known: [CHUNK], inUse: [CHUNK], gcWatermark: 2 });
    expect([...freedByAll(words)]).toEqual([]);
  });

  it('counts as freed when all that answer say so', async () => {
    const words = await askReplicas(
      replicas('has freed', 'has freed', 'is away'),
      question,
      'majority',
    );
    expect(knownToAny(words).known).toEqual([]);
    expect([...freedByAll(words)]).toEqual([5]);
  });

  it('is asked of the others when the address of one is not known any more', async () => {
    const all = replicas('has freed', 'has freed', 'has freed');
    const ask: AskReplica = (peer, asked) => {
      if (peer === 3) throw new HoldfastError('UNREACHABLE'); // at once, not as a promise
      return all(peer, asked);
    };
    expect(await askReplicas(ask, question, 'majority')).toHaveLength(2);
  });

  it('is said by all replicas of a shard that never had a command', async () => {
    const ask: AskReplica = async (peer, { applied }) => {
      if (peer !== 0 && applied === 0) throw new HoldfastError('NOT_LEADER');
      return {
        peer: (peer === 0 ? LEADER : peer) as PeerNumber,
        applied: 0,
        voters: [1, 2, 3] as PeerNumber[],
        second: 0,
        chunks: { known: [], inUse: [], gcWatermark: 0 },
        freed: [],
      };
    };
    expect(await askReplicas(ask, question, 'all')).toHaveLength(3);
  });

  it('counts for nothing when too few answer', async () => {
    const alone = replicas('is away', 'has freed', 'is away');
    await expect(askReplicas(alone, question, 'majority')).rejects.toMatchObject({
      code: 'NO_QUORUM',
    });
    const two = replicas('has freed', 'has freed', 'is away');
    await expect(askReplicas(two, question, 'all')).rejects.toMatchObject({ code: 'NO_QUORUM' });
  });
});

it("a replica says what time it is by its peer's clock", async () => {
  const on = await start(1);
  onTestFinished(stop);
  const clock = vi.spyOn(Date, 'now').mockReturnValue(4_000_000_000_999);
  onTestFinished(() => clock.mockRestore());
  const question = { shard: SHARD, applied: 0, chunks: [], freed: [] };
  const replica = on.shards.get(1 as PeerNumber)!;
  const word = await replica.replicaReply(question, new AbortController().signal);
  expect(word.second).toBe(4_000_000_000);
});
