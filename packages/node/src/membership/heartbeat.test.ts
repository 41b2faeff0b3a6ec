import { HoldfastError, type PeerNumber, SYSTEM_SHARD } from '@holdfast/protocol';
import { type HeartbeatRequest, RPC } from '@holdfast/rpc';
import { Workers } from '@holdfast/runtime';
import { createLog } from '@holdfast/runtime/create-log';
import { expect, it, onTestFinished, vi } from 'vitest';
import { HeartbeatSender } from './heartbeat.ts';

const SELF = 3 as PeerNumber;
const OTHER = 1 as PeerNumber;

it('tells who leads after it was said to lead itself, and does not any more', async () => {
  const told: PeerNumber[] = [];
  let isSaid = false;
  const toldAgain = Promise.withResolvers<void>();
  const call = async (): Promise<unknown> => {
    told.push(OTHER);
    // While this peer is elected, another one knows of it first; then the other one is elected.
    if (isSaid) toldAgain.resolve();
    else {
      isSaid = true;
      throw new HoldfastError('NOT_LEADER', undefined, { detail: { leader: SELF } });
    }
    return { epoch: 0 };
  };
  const heartbeat = new HeartbeatSender({
    self: SELF,
    registry: { isLeader: false, leader: OTHER },
    peers: { to: () => ({ call: call as never }) },
    map: { current: undefined, offer: () => {} },
    followedTerm: () => undefined,
    workers: new Workers(),
    downAfterMs: 40,
    facts: () => ({}) as HeartbeatRequest,
    heardHere: async () => {},
    search: async () => {},
    log: createLog('silent'),
  });
  heartbeat.start();
  await toldAgain.promise;
  await heartbeat.close();
  expect(told.length).toBeGreaterThanOrEqual(2);
  expect(heartbeat.isHeard).toBe(true);
});

it('asks no silent member twice while it looks for a new leader', async () => {
  vi.useFakeTimers({ toFake: ['performance'] });
  onTestFinished(() => void vi.useRealTimers());
  const asked: PeerNumber[] = [];
  const found = Promise.withResolvers<void>();
  const call = async (peer: PeerNumber): Promise<unknown> => {
    if (asked.push(peer) === 1)
      throw new HoldfastError('NOT_LEADER', undefined, { detail: { leader: 2 } });
    if (peer === 2) {
      vi.advanceTimersByTime(2_000);
      throw new HoldfastError('DEADLINE');
    }
    found.resolve();
    return { epoch: 0 };
  };
  const map = { epoch: 1, peers: [], shards: [{ shard: SYSTEM_SHARD, members: [1, 2, 4] }] };
  const heartbeat = new HeartbeatSender({
    self: SELF,
    registry: { isLeader: false, leader: 0 },
    peers: { to: (peer) => ({ call: () => call(peer) as never }) },
    map: { current: map as never, offer: () => {} },
    followedTerm: () => undefined,
    workers: new Workers(),
    downAfterMs: 40,
    facts: () => ({}) as HeartbeatRequest,
    heardHere: async () => {},
    search: async () => {},
    log: createLog('silent'),
  });
  heartbeat.start();
  await found.promise;
  await heartbeat.close();
  expect(asked).toEqual([1, 2, 4]);
});

it('gets a newer map from any peer when it cannot reach a leader', async () => {
  const peers = [1, 2, SELF].map((number) => ({ number }));
  const map = { epoch: 1, peers, shards: [{ shard: SYSTEM_SHARD, members: [1, SELF] }] };
  const offered = Promise.withResolvers<unknown>();
  const call = async (peer: PeerNumber, method: unknown): Promise<unknown> => {
    if (peer === 2 && method === RPC.map) return { map: { epoch: 2 } };
    throw new HoldfastError('UNREACHABLE');
  };
  const heartbeat = new HeartbeatSender({
    self: SELF,
    registry: { isLeader: false, leader: 0 },
    peers: { to: (peer) => ({ call: (method) => call(peer, method) as never }) },
    map: { current: map as never, offer: offered.resolve },
    followedTerm: () => undefined,
    workers: new Workers(),
    downAfterMs: 40,
    facts: () => ({}) as HeartbeatRequest,
    heardHere: async () => {},
    search: async () => {},
    log: createLog('silent'),
  });
  heartbeat.start();
  expect(await offered.promise).toEqual({ epoch: 2 });
  await heartbeat.close();
});

it.each([
  ['follows the leader', 4, () => 7, () => 1, 4],
  ['follows no leader', 4, () => undefined, () => 1, 60],
  ['follows a new leader each ten seconds', 4, (s: number) => Math.floor(s / 10), () => 1, 6],
  ['has something new to tell each ten seconds', 4, () => 7, (s: number) => Math.floor(s / 10), 6],
  ['is in a cluster at feature level 3', 3, () => 7, () => 1, 60],
])(
  'counts the heartbeats of a minute when the peer %s',
  async (_name, level, termAt, weightAt, count) => {
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    const call = vi.fn<() => Promise<object>>(async () => ({ epoch: 1 }));
    const current = { epoch: 1, level, shards: [], peers: [{ number: SELF, state: 'up' }] };
    const heartbeat = new HeartbeatSender({
      self: SELF,
      registry: { isLeader: false, leader: OTHER },
      peers: { to: () => ({ call: call as never }) },
      map: { current: current as never, offer: () => {} },
      followedTerm: () => termAt(performance.now() / 1000),
      workers: new Workers(),
      downAfterMs: 5_000,
      facts: () => ({ weight: weightAt(performance.now() / 1000) }) as HeartbeatRequest,
      heardHere: async () => {},
      search: async () => {},
      log: createLog('silent'),
    });
    heartbeat.start();
    await vi.advanceTimersByTimeAsync(59_500);
    await heartbeat.close();
    expect(call).toHaveBeenCalledTimes(count);
  },
);
