import type { ClusterMap, PeerNumber, PeerRecord } from '@holdfast/protocol';
import { holdingsOf, PARTITION_COUNT } from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { begun, facts, type RegistryBench } from './testing/registry-bench.ts';

const numberOf = (number: number): PeerNumber => number as PeerNumber;

/** A cluster of so many peers that are up, all partitions in their place. */
function withPeers(count: number): RegistryBench {
  const bench = grown(count);
  settle(bench);
  return bench;
}

/** The same before any peer has fetched from the first. */
function grown(count: number): RegistryBench {
  const bench = begun();
  for (const name of 'bcdefg'.slice(0, count - 1)) {
    const { peer } = bench.do({ op: 'register-peer', peer: facts(name), serial: `${name}1` });
    bench.do({ op: 'set-peer-state', peer: peer?.number ?? numberOf(0), state: 'up' });
  }
  return bench;
}

/** These peers have fetched what they are to have. */
function settle(bench: RegistryBench, peers = bench.map.peers): void {
  const { epoch } = bench.map;
  const partitions = Array.from({ length: PARTITION_COUNT }, (_, index) => index as never);
  for (const { number } of peers)
    bench.do({
      op: 'partitions-synced',
      peer: number,
      epoch: epoch as ClusterMap['epoch'],
      partitions,
    });
}

const drain = (peer: number, force = false) =>
  ({ op: 'drain-peer', peer: numberOf(peer), force }) as const;

describe('a peer that is drained', () => {
  it('gives its data to others, and stays empty whatever heartbeats say', () => {
    const bench = withPeers(4);
    expect(bench.do(drain(2)).peer).toMatchObject({ state: 'draining', isDrained: true });
    const left = () => holdingsOf(numberOf(2), bench.map.partitions, []).partitions;
    expect(left()).toBeGreaterThan(PARTITION_COUNT / 2);
    const remove = { op: 'remove-peer', peer: numberOf(2), force: false } as const;
    expect(bench.try(remove)).toMatchObject({
      code: 'CONFLICT',
      message: expect.stringMatching(/not empty yet: \d+ partitions/),
    });
    bench.do({ op: 'set-peer-state', peer: numberOf(2), state: 'up', from: ['draining'] });
    expect(bench.peer(2)).toMatchObject({ state: 'draining', weight: 0 });
    settle(bench);
    expect(left()).toBe(0);
    bench.do({ op: 'activate-peer', peer: numberOf(2) });
    expect(bench.peer(2)).toMatchObject({ state: 'up', weight: 1 });
    expect(left()).toBeGreaterThan(PARTITION_COUNT / 2);
    bench.do(drain(2));
    settle(bench);
    bench.do(remove);
    expect(bench.map.peers.map(({ number }: PeerRecord) => number)).toEqual([1, 3, 4]);
  });

  it('is refused when too few others are left, or one of them is down, unless it is forced', () => {
    const bench = withPeers(4);
    bench.do({ op: 'create-volume', name: 'wide', policy: { replicas: 4 } });
    expect(bench.try(drain(2))).toMatchObject({
      message: expect.stringMatching(/'wide' is to have 4 copies: add a peer first/),
    });
    bench.do({ op: 'set-peer-state', peer: numberOf(3), state: 'down' });
    expect(bench.try(drain(2))).toMatchObject({ message: expect.stringMatching(/^'c' is down/) });
    bench.do(drain(2, true));
    const last = withPeers(1);
    expect(last.try(drain(1, true))).toMatchObject({
      message: expect.stringMatching(/no other peer/),
    });
    expect(withPeers(3).try(drain(1))).toMatchObject({
      message: expect.stringMatching(/only 2 of at least 3 peers/),
    });
  });

  it('is down when it is drained: its data is made anew at once', () => {
    const bench = withPeers(4);
    bench.do({ op: 'set-peer-state', peer: numberOf(2), state: 'down' });
    expect(bench.do(drain(2)).peer).toMatchObject({ state: 'out' });
    expect(bench.map.partitions.some(({ replicas }) => replicas.includes(numberOf(2)))).toBe(false);
  });

  it('is gone for good: who joins with a token for its place gets that, and nobody else does', () => {
    const bench = withPeers(4);
    const replaces = { peer: numberOf(2), force: false };
    const token = { id: 't', role: 'node', secretDigest: '', expiresAt: '', replaces } as const;
    const join = (name: string, asked = replaces) =>
      ({ op: 'register-peer', peer: facts(name), serial: `${name}1`, replaces: asked }) as const;
    expect(bench.try({ op: 'create-token', token })).toMatchObject({
      message: expect.stringMatching(/'b' is alive/),
    });
    bench.do({ op: 'set-peer-state', peer: numberOf(2), state: 'down' });
    bench.do({ op: 'create-token', token });
    const { volume } = bench.do({ op: 'create-volume', name: 'v', policy: {} });
    bench.do({ op: 'volume-ready', volume: volume?.number ?? (0 as never) });
    bench.do({ op: 'attach', name: 'v', host: 'b' });
    bench.do({ op: 'set-peer-state', peer: numberOf(3), state: 'down' });
    expect(bench.try(join('n'))).toMatchObject({ message: expect.stringMatching(/^'c' is down/) });
    const namesake = { ...join('c', { ...replaces, force: true }), peer: facts('c', 'new') };
    expect(bench.try(namesake)).toMatchObject({
      message: expect.stringMatching(/another peer has the name 'c'/),
    });
    bench.do({ op: 'set-peer-state', peer: numberOf(3), state: 'up' });
    const number = bench.do(join('n')).peer?.number;
    expect(bench.map.peers.map(({ name }: PeerRecord) => name)).toEqual(['a', 'c', 'd', 'n']);
    expect(bench.map.revoked).toContain('b1');
    expect(bench.state.volumeNamed('v')?.record.attachedTo).toEqual([]);
    // Its answer was lost, and it asks again.
    expect(bench.do(join('n')).peer?.number).toBe(number);
    expect(bench.try(join('m'))).toMatchObject({
      message: expect.stringMatching(/not in the cluster any more/),
    });
  });

  it('was replaced: the used token admits nobody who poses as a running peer', () => {
    const bench = begun();
    bench.do({ op: 'register-peer', peer: facts('b'), serial: 'b1' });
    const replaces = { peer: numberOf(2), force: true };
    bench.do({ op: 'register-peer', peer: facts('n'), serial: 'n1', replaces });
    // The map tells each client all that a peer says of itself.
    const posing = { op: 'register-peer', peer: facts('a'), serial: 'x1', replaces } as const;
    expect(bench.try(posing)).toMatchObject({ code: 'CONFLICT' });
  });

  it('was replaced: the used token admits nobody who poses as a peer that is out', () => {
    const bench = begun();
    for (const name of 'bc') bench.do({ op: 'register-peer', peer: facts(name), serial: name });
    const replaces = { peer: numberOf(2), force: true };
    const join = (name: string) =>
      bench.try({ op: 'register-peer', peer: facts(name), serial: 'f', replaces });
    expect([join('n').ok, join('n').ok]).toEqual([true, true]);
    expect(join('c')).toMatchObject({ code: 'CONFLICT' });
    // Nor as the new peer itself, when that has run.
    for (const state of ['up', 'out'] as const)
      bench.do({ op: 'set-peer-state', peer: numberOf(4), state });
    expect(join('n')).toMatchObject({ code: 'CONFLICT' });
  });

  it('is not forgotten while it has the only copies of a volume', () => {
    const bench = withPeers(4);
    bench.do({ op: 'create-volume', name: 'thin', policy: { replicas: 1 } });
    bench.do({ op: 'set-peer-state', peer: numberOf(2), state: 'down' });
    const remove = { op: 'remove-peer', peer: numberOf(2) } as const;
    expect(bench.try({ ...remove, force: false })).toMatchObject({
      message: expect.stringMatching(/'thin' has one copy only/),
    });
    // The others make do without it after a while, and have nothing of that volume.
    bench.do({ op: 'set-peer-state', peer: numberOf(2), state: 'out' });
    settle(bench);
    expect(bench.try({ ...remove, force: false })).toMatchObject({ code: 'CONFLICT' });
    // It would count as empty at once.
    expect(bench.try(drain(2))).toMatchObject({
      message: expect.stringMatching(/'thin' has one copy only/),
    });
    bench.do({ ...remove, force: true });
  });

  it('is not forgotten or replaced while the peers with the other copies are away, too', () => {
    const bench = withPeers(5);
    bench.do({ op: 'create-volume', name: 'pair', policy: { replicas: 2 } });
    const which = { peer: numberOf(2), force: false };
    const refusal = { message: expect.stringMatching(/'pair' has 2 copies.*'b', 'c'/) };
    for (const state of ['down', 'out'] as const) {
      for (const peer of [2, 3]) bench.do({ op: 'set-peer-state', peer: numberOf(peer), state });
      expect(bench.try({ op: 'remove-peer', ...which })).toMatchObject(refusal);
    }
    const join = { op: 'register-peer', peer: facts('n'), serial: 'n1', replaces: which } as const;
    expect(bench.try(join)).toMatchObject(refusal);
    bench.do({ op: 'set-peer-state', peer: numberOf(3), state: 'up' });
    bench.do({ op: 'remove-peer', ...which });
  });
});

describe('a peer whose data others have not fetched yet', () => {
  const REFUSAL = { message: expect.stringMatching(/only copy of a part of volume 'v'/) };
  const volume = (replicas: number) =>
    ({ op: 'create-volume', name: 'v', policy: { replicas } }) as const;
  const remove = (peer: number) =>
    ({ op: 'remove-peer', peer: numberOf(peer), force: false }) as const;
  const mark = (peer: number, state: PeerRecord['state']) =>
    ({ op: 'set-peer-state', peer: numberOf(peer), state }) as const;

  it('is forgotten only when one of them has', () => {
    const bench = grown(3);
    bench.do(volume(3));
    bench.do(mark(1, 'down'));
    settle(bench, bench.map.peers.slice(0, 1));
    expect(bench.try(remove(1))).toMatchObject(REFUSAL);
    settle(bench, bench.map.peers.slice(1, 2));
    bench.do(remove(1));
  });

  it('is still needed when they have stopped waiting for it, until they have it', () => {
    const bench = grown(4);
    bench.do(volume(3));
    bench.do(mark(1, 'out'));
    settle(bench);
    expect(bench.try(remove(1))).toMatchObject(REFUSAL);
    expect(bench.try(drain(1))).toMatchObject(REFUSAL);
    bench.do(mark(1, 'up'));
    expect(bench.map.partitions.every(({ previous }) => previous?.includes(numberOf(1)))).toBe(
      true,
    );
    bench.do(mark(1, 'down'));
    expect(bench.try(remove(1))).toMatchObject(REFUSAL);
    bench.do(mark(1, 'up'));
    settle(bench);
    bench.do(mark(1, 'out'));
    bench.do(remove(1));
  });

  it('is not forgotten for the sake of another one that is out too', () => {
    const bench = withPeers(2);
    bench.do(volume(3));
    for (const [at, name] of ['c', 'd', 'e'].entries()) {
      bench.do({ op: 'register-peer', peer: facts(name), serial: `${name}1` });
      bench.do(mark(3 + at, 'up'));
    }
    for (const peer of [1, 2]) bench.do(mark(peer, 'out'));
    settle(bench);
    for (const peer of [1, 2]) expect(bench.try(remove(peer))).toMatchObject(REFUSAL);
  });

  it.each([
    [1, [4], true],
    [2, [4, 5], true],
    [2, [5, 4], true],
    [3, [4, 5], false],
  ])(
    'with %i copies, is waited for everywhere when it is back after %j were out: %s',
    (count, away, isAwaited) => {
      const bench = withPeers(5);
      bench.do(volume(count));
      for (const peer of away) bench.do(mark(peer, 'out'));
      settle(bench);
      bench.do(mark(4, 'up'));
      const { partitions } = bench.map;
      expect(partitions.every(({ previous }) => previous?.includes(numberOf(4)))).toBe(isAwaited);
    },
  );

  it('does not lose its place to an empty disk that joins under its name', () => {
    const bench = grown(3);
    bench.do(volume(3));
    bench.do(mark(1, 'down'));
    const join = { op: 'register-peer', peer: facts('a', 'new'), serial: 'a2' } as const;
    expect(bench.try(join)).toMatchObject({ message: expect.stringMatching(/old disk of 'a'/) });
    bench.do({ ...remove(1), force: true });
    bench.do(join);
  });

  it.each([2, 3])('is not forgotten as the last of %i that go one after the other', (count) => {
    const bench = withPeers(6);
    bench.do(volume(count));
    for (let peer = 1; peer < count; peer++) {
      bench.do(mark(peer, 'down'));
      bench.do(remove(peer));
    }
    bench.do(mark(count, 'down'));
    expect(bench.try(remove(count))).toMatchObject(REFUSAL);
  });
});
