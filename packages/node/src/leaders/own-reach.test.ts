import type { ShardId } from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { Leadership, type LeadershipOptions } from './leadership.ts';
import { type CallBackResult, OwnReach } from './own-reach.ts';

const MISSED = [false, false];
const REACHED = [true, true];

function after(rounds: number, results: CallBackResult[], reach = new OwnReach()): OwnReach {
  for (let round = 0; round < rounds; round++) reach.note(results);
  return reach;
}

describe('a peer', () => {
  it.each<[CallBackResult[], boolean]>([
    [[], false],
    [[false], false],
    [[false, true], false],
    [[false, undefined], false],
    [[undefined, undefined], false],
    [[false, false], true],
    [[false, false, true, true], false],
    [[false, false, false, true], true],
    [[false, false, undefined, undefined], true],
  ])('that keeps hearing %j counts as unreachable: %s', (results, isUnreachable) => {
    expect(after(100, results).isUnreachable).toBe(isUnreachable);
  });

  it('must be missed three times in a row, and says so once', () => {
    const reach = new OwnReach();
    const rounds = [MISSED, MISSED, REACHED, MISSED, MISSED, [], MISSED, MISSED, MISSED, MISSED];
    const changes = rounds.map((results) => reach.note(results));
    expect([changes.indexOf(true), changes.lastIndexOf(true)]).toEqual([8, 8]);
  });

  it.each<[CallBackResult[], boolean]>([
    [[], true],
    [[false, undefined], true],
    [[true, undefined], false],
    [[true, false], false],
  ])('that was unreachable and keeps hearing %j stays so: %s', (results, isUnreachable) => {
    expect(after(100, results, after(3, MISSED)).isUnreachable).toBe(isUnreachable);
  });

  it('comes back only when it was reached thirty times in a row', () => {
    const reach = after(3, MISSED);
    after(29, REACHED, reach);
    after(1, MISSED, reach);
    expect(after(29, REACHED, reach).isUnreachable).toBe(true);
    expect(after(1, REACHED, reach).isUnreachable).toBe(false);
  });
});

describe('peer 0, which leads two shards', () => {
  /** `unreachable` says so itself; `closed` does not know it yet. */
  type Voter = 'ready' | 'down' | 'slow' | 'behind' | 'failing' | 'unreachable' | 'closed';

  /** `tries`: the peers to which it tries to hand the first shard. */
  function leaderBeside(voters: readonly Voter[]): { leadership: Leadership; tries: number[] } {
    const tries: number[] = [];
    const leaders = new Map<number, number>();
    const is = (peer: number, how: Voter): boolean => voters[peer - 1] === how;
    const others = voters.map((_, index) => index + 1);
    const raft = {
      shards: () => [1, 2],
      isLeader: (shard: ShardId) => !leaders.has(shard),
      leaderOf: (shard: ShardId) => leaders.get(shard) ?? 0,
      status: () => ({ membership: { voters: [0, ...others] } }),
      behind: () => others.filter((peer) => is(peer, 'behind')),
      transfer: async (shard: ShardId, to: number) => {
        if (shard === 1) tries.push(to);
        if (!is(to, 'failing')) leaders.set(shard, to);
      },
    };
    const leadership = new Leadership({
      self: 0,
      raft,
      spaceAt: async (peer: number) => ({
        isFull: false,
        freeBytes: 2 ** 31,
        isSlow: is(peer, 'slow'),
        isUnreachable: is(peer, 'unreachable'),
      }),
      spaceHere: async () => ({ isFull: true, freeBytes: 0 }),
      reaches: async (peer: number) => !is(peer, 'closed'),
      isWitness: () => false,
      isUp: (peer: number) => !is(peer, 'down'),
      isDraining: () => false,
      log: { warn: () => {} },
    } as unknown as LeadershipOptions);
    return { leadership, tries };
  }

  it.each<[Voter[], number[]]>([
    [[], []],
    [['ready', 'ready'], [1]],
    [['down', 'down'], [1]],
    [['slow', 'ready'], [2]],
    [['slow', 'unreachable'], [1]],
    [['behind', 'ready'], [2]],
    [['closed', 'ready'], [2]],
    [
      ['failing', 'ready'],
      [1, 2],
    ],
    [['unreachable', 'closed'], []],
  ])('beside %j tries %j, once it is unreachable', async (voters, expected) => {
    const { leadership, tries } = leaderBeside(voters);
    await leadership.leaveUnreachablePeer();
    expect(tries).toEqual([]);
    after(3, MISSED, leadership.reach);
    await leadership.leaveUnreachablePeer();
    expect(tries).toEqual(expected);
  });

  it.each<['spread' | 'handOver' | 'leaveFullDisk', Voter[], number[]]>([
    ['spread', ['unreachable', 'ready'], [2]],
    ['spread', ['unreachable', 'unreachable'], []],
    ['handOver', ['unreachable', 'ready'], [2]],
    ['leaveFullDisk', ['unreachable', 'ready'], [2]],
    ['leaveFullDisk', ['unreachable', 'unreachable'], []],
  ])('in %s, beside %j, tries %j', async (act, voters, expected) => {
    const { leadership, tries } = leaderBeside(voters);
    await leadership[act]();
    expect(tries).toEqual(expected);
  });
});
