import type { PeerNumber, ShardId } from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { Leadership, type LeadershipOptions } from './leadership.ts';

const SHARD = 1 as ShardId;
type Follower = 'roomy' | 'short' | 'full' | 'silent' | 'down';
const FREE_BYTES = { roomy: 2 ** 31, short: 2 ** 29, full: 0 };

/** Peer 0 leads; the others are as the list says when they are asked. */
function leaderOf(followers: readonly Follower[]): Leadership {
  const voters = [0, ...followers.map((_, index) => index + 1)];
  const raft = {
    shards: () => [SHARD],
    isLeader: () => true,
    leaderOf: () => 0,
    status: () => ({ membership: { voters } }),
  };
  return new Leadership({
    self: 0 as PeerNumber,
    raft,
    isWitness: () => false,
    isUp: (peer: number) => followers[peer - 1] !== 'down',
    spaceAt: async (peer: number) => {
      const how = followers[peer - 1];
      if (how !== 'roomy' && how !== 'short' && how !== 'full') return undefined;
      return { isFull: how === 'full', freeBytes: FREE_BYTES[how] };
    },
  } as unknown as LeadershipOptions);
}

describe('a leader', () => {
  it.each<[Follower[], boolean]>([
    [[], false],
    [['roomy', 'short'], false],
    [['short', 'short'], true],
    [['down', 'short'], true],
    [['down', 'down'], false],
    [['silent', 'silent'], false],
    [['roomy', 'roomy', 'short', 'short'], false],
    [['roomy', 'short', 'short', 'short'], true],
  ])('with followers %j needs one that is short of space: %s', async (followers, needs) => {
    const leadership = leaderOf(followers);
    await leadership.askFollowers(0);
    expect(leadership.needsShortFollower(SHARD)).toBe(needs);
  });

  it.each<[Follower[], boolean]>([
    [['short', 'full'], false],
    [['full', 'full'], true],
    [['down', 'full'], true],
  ])('with followers %j needs one that is full: %s', async (followers, needs) => {
    const leadership = leaderOf(followers);
    await leadership.askFollowers(0);
    expect(leadership.needsFullFollower(SHARD)).toBe(needs);
  });

  it('asks those with little free space again soon, and so hears of space that was made', async () => {
    const followers: Follower[] = ['short', 'short'];
    const leadership = leaderOf(followers);
    await leadership.askFollowers(0);
    followers[0] = 'roomy';
    await leadership.askFollowers(499);
    expect(leadership.needsShortFollower(SHARD)).toBe(true);
    await leadership.askFollowers(500);
    expect(leadership.needsShortFollower(SHARD)).toBe(false);
  });
});

describe('a leader of two shards', () => {
  type Act = 'handOver' | 'spread' | 'drain' | 'leaveFullDisk';
  type Voter =
    'ready' | 'behind' | 'checking' | 'silent' | 'failing' | 'slow' | 'leading elsewhere';

  /** The peers to which peer 0 tries to hand SHARD. */
  async function triesOf(act: Act, voters: readonly Voter[], witness?: number): Promise<number[]> {
    const tries: number[] = [];
    const leaders = new Map<number, number>();
    const raft = {
      shards: () => [SHARD, 2],
      isLeader: (shard: number) => !leaders.has(shard),
      leaderOf: (shard: number) => leaders.get(shard) ?? 0,
      status: () => ({ membership: { voters: [0, 1, 2] } }),
      behind: () => [1, 2].filter((peer) => voters[peer - 1] === 'behind'),
      transfer: async (shard: number, to: number) => {
        if (shard === SHARD) tries.push(to);
        if (voters[to - 1] === 'ready') leaders.set(shard, to);
      },
    };
    const spaceAt = async (peer: number) => {
      const unready = voters[peer - 1] === 'checking' ? [SHARD] : [];
      return voters[peer - 1] === 'silent'
        ? undefined
        : {
            isFull: false,
            freeBytes: FREE_BYTES.roomy,
            unready,
            isSlow: voters[peer - 1] === 'slow',
            leads: Number(voters[peer - 1] === 'leading elsewhere'),
          };
    };
    const spaceHere = async () => ({ isFull: true });
    const options = {
      self: 0,
      raft,
      spaceAt,
      spaceHere,
      log: { warn: () => {} },
      isWitness: (peer: number) => peer === witness,
      isUp: () => true,
      isDraining: () => act === 'drain',
    };
    await new Leadership(options as unknown as LeadershipOptions)[
      act === 'drain' ? 'spread' : act
    ]();
    return tries;
  }

  it.each<[Act, Voter[], number[]]>([
    ['handOver', ['ready', 'ready'], [1]],
    ['handOver', ['behind', 'ready'], [2]],
    ['handOver', ['checking', 'ready'], [2]],
    ['handOver', ['silent', 'ready'], [2]],
    ['handOver', ['failing', 'ready'], [1, 2]],
    ['handOver', ['silent', 'silent'], [1]],
    ['spread', ['ready', 'ready'], [1]],
    ['spread', ['slow', 'ready'], [2]],
    ['spread', ['leading elsewhere', 'ready'], [2]],
    ['spread', ['checking', 'ready'], []],
    ['spread', ['ready', 'behind'], []],
    ['leaveFullDisk', ['checking', 'ready'], [2]],
    ['leaveFullDisk', ['silent', 'behind'], [2]],
    ['drain', ['checking', 'ready'], [2]],
    ['drain', ['ready', 'behind'], []],
    ['drain', ['silent', 'checking'], []],
  ])('in %s, beside voters that are %j, tries %j', async (act, voters, tries) => {
    expect(await triesOf(act, voters)).toEqual(tries);
  });

  it.each<[Act, Voter[], number, number[]]>([
    ['handOver', ['ready', 'ready'], 1, [2]],
    ['handOver', ['ready', 'behind'], 1, [1]],
    ['spread', ['ready', 'ready'], 1, [2]],
    ['spread', ['ready', 'slow'], 1, []],
    ['spread', ['checking', 'ready'], 0, [2]],
    ['spread', ['slow', 'silent'], 0, []],
  ])(
    'in %s, beside %j, with peer %i as the witness, tries %j',
    async (act, voters, witness, tries) => {
      expect(await triesOf(act, voters, witness)).toEqual(tries);
    },
  );
});

describe('a leader near a full disk', () => {
  it.each([
    [1, [0.5, 5, 5], [1]],
    [1, [0.5, 5, 0.5], []],
    [1, [0.9, 1.1, 1.1], []],
    [1, [2, 5, 5], []],
    [2, [5, 0.5, 5], []],
    [2, [0.5, 0.5, 0.5], [1]],
  ])('with %i shards, the first of peers with %j GiB, hands over to %j', async (led, free, to) => {
    const tries: number[] = [];
    const spaceAt = async (peer: number) => ({
      isFull: false,
      freeBytes: (free[peer] ?? 0) * 2 ** 30,
    });
    const raft = {
      shards: () => [1, 2].slice(0, led),
      isLeader: () => true,
      leaderOf: () => 0,
      status: () => ({ membership: { voters: [0, 1, 2] } }),
      behind: () => [],
      transfer: async (_shard: number, peer: number) => tries.push(peer),
    };
    await new Leadership({
      self: 0,
      raft,
      spaceAt,
      spaceHere: () => spaceAt(0),
      log: { warn: () => {} },
      isWitness: () => false,
      isUp: () => true,
      isDraining: () => false,
    } as unknown as LeadershipOptions).spread();
    expect(tries).toEqual(to);
  });
});

it('a leader whose disk does not tell its space logs that, when it is asked whether it leaves', async () => {
  const error = new Error('statfs has failed');
  const logged = Promise.withResolvers<unknown>();
  const raft = {
    shards: () => [SHARD],
    isLeader: () => true,
    leaderOf: () => 0,
    status: () => ({ membership: { voters: [0, 1, 2] } }),
  };
  const leadership = new Leadership({
    self: 0,
    raft,
    spaceHere: () => Promise.reject(error),
    log: { warn: logged.resolve },
    isWitness: () => false,
    isUp: () => true,
  } as unknown as LeadershipOptions);
  leadership.isLeaving(SHARD);
  expect(await logged.promise).toMatchObject({ error });
});
