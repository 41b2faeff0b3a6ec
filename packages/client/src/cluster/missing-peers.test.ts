import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { setImmediate as turn } from 'node:timers/promises';
import type { ClusterMap, PeerNumber } from '@holdfast/protocol';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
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
    expect(await missingPeers(cluster(3, []), true)).toBeUndefined();
    expect(await missingPeers(cluster(3, [2]), true)).toBeUndefined();
    expect(await missingPeers(cluster(5, [2, 5]), true)).toBeUndefined();
  });

  it('are named, with how many must answer', async () => {
    expect(await missingPeers(cluster(3, [2, 3]), true)).toMatch(
      /h2, h3 cannot be reached, and 2 of 3 hosts/,
    );
    expect(await missingPeers(cluster(2, [2]), true)).toMatch(
      /h2 cannot be reached, and 2 of 2 hosts/,
    );
  });

  it('are known without waiting until calls to peers that are cut off have failed', async () => {
    expect(await missingPeers(cluster(3, [], [3]), true)).toBeUndefined();
    expect(await missingPeers(cluster(3, [2], [3]), true)).toMatch(/h2, h3 cannot be reached/);
  });
});

describe('a majority that is silent for 3 s', () => {
  /** The leader, h1, is gone. `port`: where the host of h2 is asked whether it is there. */
  async function look(port: number, isPatient: boolean, probed?: Promise<unknown>) {
    vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
    onTestFinished(() => void vi.useRealTimers());
    const { map, connections } = cluster(3, [1]);
    const peers = map.peers.map((peer) =>
      peer.number === 2 ? { ...peer, wireAddress: `127.0.0.1:${port}` } : peer,
    );
    const answer = Promise.withResolvers<void>();
    const to = (peer: PeerNumber) =>
      peer === 2 ? { call: () => answer.promise } : connections.to(peer);
    const missing = missingPeers({ map: { ...map, peers }, connections: { to } }, isPatient);
    await vi.advanceTimersByTimeAsync(1_000);
    await probed;
    await vi.advanceTimersByTimeAsync(2_000);
    await turn();
    answer.resolve();
    return missing;
  }

  it('is waited for when its hosts take connections, unless it was missing before', async () => {
    const probed = Promise.withResolvers<void>();
    await using host = createServer((socket) => socket.on('close', probed.resolve).resume());
    await once(host.listen(0, '127.0.0.1'), 'listening');
    const { port } = host.address() as AddressInfo;
    expect(await look(port, true, probed.promise)).toBeUndefined();
    expect(await look(port, false)).toMatch(/h1, h2 cannot be reached/);
  });

  it('is missing when they take none', async () => {
    expect(await look(1, true)).toMatch(/h1, h2 cannot be reached/);
  });
});
