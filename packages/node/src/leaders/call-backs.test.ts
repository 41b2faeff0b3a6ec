import type { PeerNumber, PeerRecord } from '@holdfast/protocol';
import { RPC } from '@holdfast/rpc';
import { expect, it, onTestFinished } from 'vitest';
import { eventually, TestCluster } from '../testing/peers.ts';
import { peersToAsk } from './call-backs.ts';

it('asks four others at most: those that are up, then those that are down', () => {
  const states = ['up', 'out', 'down', 'up', 'out', 'up'];
  const peers = states.map((state, index) => ({ number: index + 1, state }) as PeerRecord);
  expect(peersToAsk(1 as PeerNumber, peers)).toEqual([4, 6, 3, 2]);
  expect(peersToAsk(4 as PeerNumber, peers)).toEqual([6, 1, 3, 5]);
});

it('a peer that is asked to call back tells whether both ports of the caller are open', async () => {
  const cluster = await TestCluster.begin();
  onTestFinished(() => cluster.close());
  await cluster.join('n2');
  const { core } = await cluster.start('n2');
  await eventually('n2 has a map', () => core.map.current !== undefined);
  const callBack = () => core.peers.to(1 as PeerNumber).call(RPC.callBack, {});
  await expect.poll(callBack).toEqual({ isReached: true });
  await core.wire.close();
  expect(await callBack()).toEqual({ isReached: false });
});
