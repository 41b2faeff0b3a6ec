import type { PeerNumber } from '@holdfast/protocol';
import type { FindAbsentData } from '@holdfast/repair';
import { describe, expect, it } from 'vitest';
import type { ClusterStatus } from '../health/status.ts';
import {
  refuseEndingMajority,
  refuseForgetting,
  refuseOverfilling,
  refuseWhileCopying,
  refuseWithoutSpace,
} from './removal-checks.ts';

/** Peer 1 has 6 bytes, and peer 2 space for 4. */
function statusOf(drained: { readonly isDrained?: true }): ClusterStatus {
  const nodes = [
    { number: 1, state: 'draining', space: { usedBytes: 6, freeBytes: 4 }, ...drained },
    { number: 2, state: 'up', space: { usedBytes: 6, freeBytes: 4 } },
  ];
  return { nodes } as unknown as ClusterStatus;
}

describe('the space that others need to empty a peer', () => {
  it('is asked for once: when part of the data has left, there is less', () => {
    const one = 1 as PeerNumber;
    expect(() => refuseWithoutSpace(statusOf({}), one)).toThrow(/others together have space for 4/);
    expect(() => refuseWithoutSpace(statusOf({ isDrained: true }), one)).not.toThrow();
  });

  it('is needed on each of them: of three peers that keep three copies, the smallest gets all', () => {
    const drain =
      (freeBytes: number, ...copies: number[]) =>
      (): void => {
        const large = { state: 'up', weight: 10, space: { usedBytes: 290, freeBytes: 900 } };
        const small = {
          name: 'small',
          state: 'up',
          weight: 1,
          space: { usedBytes: 30, freeBytes },
        };
        const nodes = [small, large, large, large].map((node, at) => ({ ...node, number: at + 1 }));
        refuseOverfilling({ nodes } as unknown as ClusterStatus, 4 as PeerNumber, copies);
      };
    expect(drain(269, 3)).toThrow(/'small' would get about 270 B more, and has space for 269/);
    expect(drain(270, 3)).not.toThrow();
    expect(drain(20, 3, 2)).not.toThrow();
  });
});

describe('a peer that is away while a volume gets more copies', () => {
  const giveUp = (missingBytes: number, uncounted: readonly string[]) => (): void => {
    const nodes = [
      { number: 1, name: 'a', state: 'down' },
      { number: 2, name: 'b', state: 'up' },
    ];
    const status = { nodes, copyChanges: [{ volume: 'v', missingBytes, uncounted }] };
    refuseWhileCopying(status as unknown as ClusterStatus, 1 as PeerNumber);
  };

  it('is needed until the others have counted, and lack nothing', () => {
    expect(giveUp(0, ['a', 'b'])).toThrow(/'a' may have the only copy/);
    expect(giveUp(5, ['a'])).toThrow(/'a' may have the only copy/);
    expect(giveUp(0, ['a'])).not.toThrow();
  });
});

describe('a peer that a shard may need', () => {
  function forget(
    state: string,
    leader: number,
    shards = 0,
    findAbsent: FindAbsentData = async () => [],
  ): Promise<void> {
    const nodes = [{ number: 1, name: 'a', state, left: { partitions: 0, shards } }];
    const status = {
      nodes,
      shards: [
        { shard: 1, leader, members: [1, 2, 3] },
        { shard: 2, leader: 0, members: [2, 3, 4] },
      ],
      copyChanges: [],
    };
    const facts = { status: async () => status as unknown as ClusterStatus, findAbsent };
    return refuseForgetting(facts, 1 as PeerNumber, new AbortController().signal);
  }

  it('is not forgotten while others lack some data, or that is not known', async () => {
    const some: FindAbsentData = async () => [{ name: 'v', state: 'ready', bytes: 1024 }];
    await expect(forget('down', 2, 0, some)).rejects.toThrow(/1 KiB of volume 'v'.*start it/);
    const failing: FindAbsentData = () => Promise.reject(new Error('no leader'));
    await expect(forget('out', 2, 0, failing)).rejects.toThrow(/not known.*no leader/);
  });

  it('is not forgotten while it is drained and still votes', async () => {
    await expect(forget('draining', 2, 1)).rejects.toThrow(/not empty yet: 1 shard/);
    await forget('draining', 2);
  });

  it('is not forgotten while it is away and no other peer leads', async () => {
    await expect(forget('out', 0)).rejects.toThrow(/shard 1 has no leader without 'a'/);
    await expect(forget('down', 1)).rejects.toThrow(/shard 1 has no leader without 'a'/);
    await forget('down', 2, 1);
  });
});

it('removes no running peer, not even by force, without which a shard has no majority', () => {
  const remove = (members: number[], running: number[]) => (): void => {
    const nodes = [1, 2, 3].map((number) => ({
      number,
      ...(running.includes(number) && { epoch: 1 }),
    }));
    refuseEndingMajority(
      { nodes, shards: [{ members }] } as unknown as ClusterStatus,
      1 as PeerNumber,
    );
  };
  for (const members of [[1], [1, 2], [1, 2, 3]])
    expect(remove(members, [1, 2])).toThrow(/no majority/);
  expect(remove([1, 2, 3], [1, 2, 3])).not.toThrow();
  expect(remove([2], [1, 2])).not.toThrow();
  expect(remove([1, 2, 3], [2])).not.toThrow();
});
