import type { PeerNumber, PeerRecord, PeerState } from '@holdfast/protocol';
import type { RegistryChange } from '@holdfast/registry';
import { describe, expect, it } from 'vitest';
import { Liveness } from './liveness.ts';

const sign = {
  incarnation: 'i',
  grpcAddress: 'a:1',
  wireAddress: 'a:2',
  adminAddress: 'a:3',
  discoveryAddress: '',
  zone: 'z',
  weight: 1,
};

class Bench {
  now = 1_000;
  isClockInDoubt = false;
  readonly peers = new Map<number, PeerRecord>();
  readonly raftHeardAt = new Map<number, number>();
  readonly executed: RegistryChange[] = [];
  readonly liveness = new Liveness({
    downAfterMs: 5_000,
    outAfterMs: 60_000,
    now: () => this.now,
    isClockInDoubt: () => this.isClockInDoubt,
    raftHeardAt: (peer) => this.raftHeardAt.get(peer),
    peer: (number) => this.peers.get(number),
    execute: async (change) => {
      this.executed.push(change);
    },
  });

  constructor() {
    for (const number of [1, 2]) this.set(number, 'up');
    this.liveness.begin();
  }

  set(number: number, state: PeerState, more: Partial<PeerRecord> = {}): void {
    const record = { ...sign, number: number as PeerNumber, name: `n${number}`, state };
    this.peers.set(number, { ...record, ...more });
  }

  verdicts(): unknown[] {
    return this.liveness
      .verdicts([...this.peers.values()])
      .map((change) => change.op === 'set-peer-state' && `${change.peer} ${change.state}`);
  }
}

describe('liveness', () => {
  it('gives everyone a whole lease when leadership begins', () => {
    const bench = new Bench();
    bench.now += 4_999;
    expect(bench.verdicts()).toEqual([]);
    bench.now += 1;
    expect(bench.verdicts()).toEqual(['1 down', '2 down']);
    bench.liveness.begin();
    expect(bench.verdicts()).toEqual([]);
  });

  it('judges nobody while its clock is in doubt, and gives a whole lease after that', () => {
    const bench = new Bench();
    bench.isClockInDoubt = true;
    bench.now += 100_000;
    expect(bench.verdicts()).toEqual([]);
    bench.isClockInDoubt = false;
    bench.now += 4_999;
    expect(bench.verdicts()).toEqual([]);
    bench.now += 1;
    expect(bench.verdicts()).toEqual(['1 down', '2 down']);
  });

  it('does not hold signs of an earlier leadership against anyone', async () => {
    const bench = new Bench();
    await bench.liveness.heard(1 as PeerNumber, sign);
    bench.now += 100_000;
    bench.liveness.begin();
    expect(bench.verdicts()).toEqual([]);
  });

  it('lets a peer be down only while it is silent, and out only after the time for that', async () => {
    const bench = new Bench();
    bench.now += 3_000;
    await bench.liveness.heard(1 as PeerNumber, sign);
    bench.now += 2_000;
    expect(bench.verdicts()).toEqual(['2 down']);
    bench.set(2, 'down');
    for (let second = 0; second < 59; second++) {
      await bench.liveness.heard(1 as PeerNumber, sign);
      expect(bench.verdicts()).toEqual([]);
      bench.now += 1_000;
    }
    bench.now += 1_000;
    expect(bench.verdicts()).toEqual(['2 out']);
  });

  it('counts the time for which a peer was down under an earlier leader', () => {
    const bench = new Bench();
    for (const first of ['down', 'up', 'down'] as const) {
      bench.set(1, first);
      bench.set(2, 'down');
      bench.liveness.watch([...bench.peers.values()]);
      bench.now += 20_000;
    }
    bench.liveness.begin();
    bench.now += 5_999;
    expect(bench.verdicts()).toEqual([]);
    bench.now += 1;
    expect(bench.verdicts()).toEqual(['2 out']);
  });

  it('brings a silent or new peer up at its first sign, and its new addresses into the map', async () => {
    const bench = new Bench();
    bench.set(2, 'out');
    await bench.liveness.heard(2 as PeerNumber, { ...sign, wireAddress: 'b:2' });
    expect(bench.executed).toEqual([
      { op: 'update-peer', peer: 2, incarnation: 'i', changes: { wireAddress: 'b:2' } },
      { op: 'set-peer-state', peer: 2, state: 'up', from: ['down', 'out', 'draining'] },
    ]);
  });

  it('has a peer emptied whose disk failed, at once, until it comes back with a good one', async () => {
    const bench = new Bench();
    const two = 2 as PeerNumber;
    await bench.liveness.heard(two, { ...sign, isDiskFailed: true });
    bench.set(2, 'draining');
    await bench.liveness.heard(two, { ...sign, isDiskFailed: true });
    expect(bench.executed).toEqual([
      { op: 'set-peer-state', peer: 2, state: 'draining', from: ['up', 'down', 'out'] },
    ]);
    bench.now += 5_000;
    expect(bench.verdicts()).toEqual(['1 down', '2 out']);
    await bench.liveness.heard(two, sign);
    expect(bench.executed.at(-1)).toMatchObject({ peer: 2, state: 'up' });
  });

  it('has a peer whose disk failed read again when it was silent for a while', async () => {
    const bench = new Bench();
    bench.set(2, 'out');
    await bench.liveness.heard(2 as PeerNumber, { ...sign, isDiskFailed: true });
    expect(bench.executed).toMatchObject([{ op: 'set-peer-state', peer: 2, state: 'draining' }]);
  });

  it('leaves a drained peer as it is, and has it read again when it was away', async () => {
    const bench = new Bench();
    const two = 2 as PeerNumber;
    bench.set(2, 'draining', { isDrained: true });
    await bench.liveness.heard(two, sign);
    expect(bench.executed).toEqual([]);
    bench.set(2, 'out', { isDrained: true });
    await bench.liveness.heard(two, sign);
    expect(bench.executed).toMatchObject([{ peer: 2, state: 'draining' }]);
  });

  it('refuses a peer that was removed or has another incarnation', async () => {
    const bench = new Bench();
    await expect(bench.liveness.heard(9 as PeerNumber, sign)).rejects.toMatchObject({
      code: 'FORBIDDEN',
    });
    await expect(
      bench.liveness.heard(1 as PeerNumber, { ...sign, incarnation: 'j' }),
    ).rejects.toMatchObject({ code: 'CONFLICT' });
    expect(bench.executed).toEqual([]);
  });

  it('tells how long each peer has been silent, but not of one never heard by this leader', async () => {
    const bench = new Bench();
    bench.now += 1_000;
    await bench.liveness.heard(1 as PeerNumber, sign);
    bench.now += 2_500;
    bench.verdicts();
    expect(bench.liveness.silences()).toEqual([{ peer: 1, silentMs: 2_500 }]);
    bench.liveness.begin();
    expect(bench.liveness.silences()).toEqual([]);
  });
});

it("takes Raft's messages for heartbeats, but not for good", () => {
  const bench = new Bench();
  bench.now += 30_000;
  bench.raftHeardAt.set(1, bench.now - 4_000).set(2, bench.now - 5_000);
  expect(bench.verdicts()).toEqual(['2 down']);
  bench.set(2, 'out');
  expect(bench.liveness.msUntilVerdict([...bench.peers.values()])).toBe(1_000);
  bench.now += 20_000;
  bench.raftHeardAt.set(1, bench.now);
  expect(bench.verdicts()).toEqual(['1 down']);
});
