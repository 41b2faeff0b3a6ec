import type { PeerNumber, PeerRecord, PeerState } from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { chooseMembers } from './shard-members.ts';

function peer(number: number, state: PeerState = 'up', zone = `z${number}`): PeerRecord {
  return {
    number: number as PeerNumber,
    name: `n${number}`,
    grpcAddress: '',
    wireAddress: '',
    adminAddress: '',
    discoveryAddress: '',
    zone,
    weight: 1,
    state,
    incarnation: '',
  };
}

function choose(
  present: number[],
  peers: PeerRecord[],
  load: (n: number) => number = () => 0,
): number[] {
  return [...chooseMembers({ present: present as PeerNumber[], peers, load })].sort(
    (a, b) => a - b,
  );
}

describe('members of a shard', () => {
  it('grow from 1 to 2 to 3 to 5 as peers come', () => {
    expect(choose([1], [peer(1)])).toEqual([1]);
    expect(choose([1], [peer(1), peer(2)])).toEqual([1, 2]);
    expect(choose([1, 2], [peer(1), peer(2), peer(3)])).toEqual([1, 2, 3]);
    expect(choose([1], [peer(1), peer(2), peer(3)])).toEqual([1, 2, 3]);
    expect(
      choose(
        [1, 2, 3],
        [1, 2, 3, 4].map((n) => peer(n)),
      ),
    ).toEqual([1, 2, 3]);
    expect(
      choose(
        [1, 2, 3],
        [1, 2, 3, 4, 5].map((n) => peer(n)),
      ),
    ).toEqual([1, 2, 3, 4, 5]);
    expect(
      choose(
        [1, 2, 3, 4, 5],
        [1, 2, 3, 4, 5, 6, 7].map((n) => peer(n)),
      ),
    ).toEqual([1, 2, 3, 4, 5]);
  });

  it('do not take a witness as the second, which could only stop the first', () => {
    expect(choose([1], [peer(1), { ...peer(2), isWitness: true }])).toEqual([1]);
  });

  it('stay two while the place of a drained one is taken', () => {
    const drained = { ...peer(2, 'draining'), isDrained: true } as const;
    expect(choose([1, 2], [peer(1), drained, peer(3)])).toEqual([1, 3]);
  });

  it('do not wait for peers that never came up', () => {
    expect(choose([1], [peer(1), peer(2, 'out'), peer(3, 'out')])).toEqual([1]);
  });

  it('stay when one is down and are replaced when it is out', () => {
    const down = [peer(1), peer(2), peer(3, 'down'), peer(4)];
    expect(choose([1, 2, 3], down)).toEqual([1, 2, 3]);
    const out = [peer(1), peer(2), peer(3, 'out'), peer(4)];
    expect(choose([1, 2, 3], out)).toEqual([1, 2, 4]);
  });

  it('keep a place that nobody can take, until its holder is removed', () => {
    expect(choose([1, 2, 3], [peer(1), peer(2), peer(3, 'out')])).toEqual([1, 2, 3]);
    expect(choose([1, 2, 3], [peer(1), peer(2)])).toEqual([1, 2]);
    expect(choose([1, 2, 3], [peer(1), peer(2), peer(3, 'out'), peer(4, 'down')])).toEqual([
      1, 2, 3,
    ]);
  });

  it('shrink to one that is up when all others were drained', () => {
    const drained = { ...peer(2, 'draining'), isDrained: true } as const;
    expect(choose([1, 2], [peer(1), drained])).toEqual([1]);
    expect(choose([1, 2], [peer(1, 'down'), drained])).toEqual([1, 2]);
    expect(choose([1, 2, 3], [peer(1), drained, peer(3, 'out')])).toEqual([1, 2, 3]);
  });

  it('are spread over zones, then over the peers with the fewest shards', () => {
    const peers = [
      peer(1, 'up', 'a'),
      peer(2, 'up', 'a'),
      peer(3, 'up', 'b'),
      peer(4, 'up', 'c'),
      peer(5, 'out', 'd'),
    ];
    expect(choose([1], peers)).toEqual([1, 3, 4]);
    const flat = [1, 2, 3, 4].map((n) => peer(n));
    expect(choose([1], flat, (n) => (n === 2 ? 5 : 0))).toEqual([1, 3, 4]);
  });

  it.each(['aabc', 'aaabc', 'aaabbc', 'aaaaabbcc', 'aaaabcd'])(
    'outlive any zone when peers join in the order %s, and after a zone was out',
    (zones) => {
      const peers = zones.split('').map((zone, at) => peer(at + 1, 'up', zone));
      const grown = peers.reduce((members, _, at) => choose(members, peers.slice(0, at + 1)), [1]);
      const without = peers.map(({ number, zone }) =>
        peer(number, zone === 'c' ? 'out' : 'up', zone),
      );
      for (const members of [grown, choose(choose(grown, without), peers)]) {
        for (const { length } of Map.groupBy(members, (member) => zones[member - 1]).values())
          expect(2 * length).toBeLessThan(members.length);
        expect(choose(members, peers)).toEqual(members);
      }
    },
  );

  it('are not spread anew while one of them is down', () => {
    const peers = [peer(1, 'up', 'a'), peer(2, 'up', 'a'), peer(3, 'down'), peer(4)];
    expect(choose([1, 2, 3], peers)).toEqual([1, 2, 3]);
  });

  it('shrink by the one that is down, then by the one that shares a zone', () => {
    const peers = [peer(1), peer(2, 'down'), peer(3, 'up', 'x'), peer(4, 'up', 'x')];
    expect(choose([1, 2, 3, 4], peers)).toEqual([1, 3, 4]);
    expect(
      choose([1, 2, 3, 4], [peer(1), peer(2), peer(3, 'up', 'x'), peer(4, 'up', 'x')]),
    ).toEqual([1, 2, 3]);
  });
});
