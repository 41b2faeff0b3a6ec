import type { ClusterMap, PeerNumber } from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { missingPeers } from './missing-peers.ts';

/** A cluster of so many peers, of which some do not answer. */
function cluster(count: number, silent: readonly number[], cutOff: readonly number[] = []) {
  const members = Array.from({ length: count }, (_, index) => index + 1);
  const map = {
    epoch: 1,
    shards: [{ shard: 0, members }],
    peers: members.map((number) => ({ number, name: `h${number}` })),
  } as unknown as ClusterMap;
  const call = (peer: PeerNumber) => async (): Promise<unknown> => {
    if (silent.includes(peer)) throw new Error('no answer');
    return cutOff.includes(peer) ? new Promise(() => {}) : {};
  };
  return { map, connections: { to: (peer: PeerNumber) => ({ call: call(peer) }) } };
}

describe('the peers that are missing for a decision', () => {
  it('are none while a majority answers', async () => {
    expect(await missingPeers(cluster(3, []))).toBeUndefined();
    expect(await missingPeers(cluster(3, [2]))).toBeUndefined();
    expect(await missingPeers(cluster(5, [2, 5]))).toBeUndefined();
  });

  it('are named, with how many must answer', async () => {
    expect(await missingPeers(cluster(3, [2, 3]))).toMatch(
      /h2, h3 cannot be reached, and 2 of 3 hosts/,
    );
    expect(await missingPeers(cluster(2, [2]))).toMatch(/h2 cannot be reached, and 2 of 2 hosts/);
  });

  it('are known without waiting until calls to peers that are cut off have failed', async () => {
    expect(await missingPeers(cluster(3, [], [3]))).toBeUndefined();
    expect(await missingPeers(cluster(3, [2], [3]))).toMatch(/h2, h3 cannot be reached/);
  });
});
