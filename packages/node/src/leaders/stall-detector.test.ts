import { describe, expect, it } from 'vitest';
import { Leadership, type LeadershipOptions } from './leadership.ts';
import { StallDetector } from './stall-detector.ts';

/** Peer 0 of three, which leads one shard. `gapsMs` lay between its ticks. */
function peerAfter(gapsMs: readonly number[], { isWorking = false, slow = [0] } = {}) {
  let nowMs = 0;
  const stalls = new StallDetector(() => ({ nowMs, processorMs: isWorking ? nowMs : 0 }));
  for (const ms of [0, ...gapsMs]) {
    nowMs += ms;
    stalls.tick();
  }
  const tries: number[] = [];
  const space = { isFull: false, freeBytes: 2 ** 31 };
  const raft = {
    shards: () => [1],
    isLeader: () => true,
    leaderOf: () => 0,
    status: () => ({ membership: { voters: [0, 1, 2] } }),
    behind: () => [],
    transfer: async (_shard: number, peer: number) => tries.push(peer),
  };
  const options = {
    self: 0,
    raft,
    spaceAt: async (peer: number) => ({ ...space, isSlow: slow.includes(peer) }),
    spaceHere: async () => space,
    log: { warn: () => {} },
    isWitness: () => false,
    isUp: () => true,
    isDraining: () => false,
  };
  const leadership = new Leadership(options as unknown as LeadershipOptions, stalls);
  return { leadership, tries };
}

const times = (count: number, ms: number): number[] => Array.from({ length: count }, () => ms);

describe('a peer', () => {
  it.each([
    ['is a little late all the time', false, [], times(100, 300), {}],
    ['stood still for a moment', false, [], [900], {}],
    ['stood still for seconds, once', true, [], [7000], {}],
    ['has run for a minute since', false, [], [...times(10, 800), ...times(600, 100)], {}],
    ['is held up by its own work', false, [], times(10, 800), { isWorking: true }],
    ['keeps stopping', true, [1], times(10, 800), {}],
    ['keeps stopping, as one other does', true, [2], times(10, 800), { slow: [1] }],
    ['keeps stopping, as all do', true, [], times(10, 800), { slow: [1, 2] }],
  ])('that %s is slow: %s, and hands over to %j', async (_name, isSlow, to, gapsMs, how) => {
    const { leadership, tries } = peerAfter(gapsMs, how);
    await leadership.spread();
    expect([leadership.isSlow, tries]).toEqual([isSlow, to]);
  });
});
