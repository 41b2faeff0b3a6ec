import type { ReplicaId } from '@holdfast/raft';
import { describe, expect, it } from 'vitest';
import { SimulatedClock, TICK } from './clock.ts';
import { CALM_NETWORK, Network } from './network.ts';
import { firstMembership, SimNode } from './node.ts';
import { Observer } from './observer.ts';
import { Random } from './random.ts';
import { drawSettings } from './settings.ts';

const SEEDS = Array.from({ length: 200 }, (_, at) => at + 1);
/** Those of a peer, on a network of some 2 ms. */
const PEER = { electionTicks: 10, heartbeatTicks: 2, leaseReads: false, limits: {} };
const QUICK = { turnMean: 0, flushMean: 5, applyMean: 0, slowFlushProbability: 0, driftMax: 0.001 };

type MayIdle = (id: ReplicaId) => boolean;
const [ALL, NONE, MIXED]: MayIdle[] = [() => true, () => false, (id) => id !== 2];

/** Three voters that have had a leader and nothing to do for a while. */
class QuietGroup {
  readonly clock = new SimulatedClock();
  readonly observer = new Observer<SimNode>(this.clock, undefined);
  readonly network: Network;
  messages = 0;

  constructor(seed: number, mayIdle: MayIdle | undefined) {
    const { clock, observer } = this;
    const random = new Random(seed);
    this.network = new Network(clock, random.fork(), (packet) => {
      this.messages += 1;
      observer.nodes.get(packet.message.to)?.receive(packet);
    });
    this.network.faults = { ...CALM_NETWORK, delayMean: 1 };
    const settings = { ...drawSettings(random.fork()), ...PEER, ...QUICK };
    const ground = { clock, observer, network: this.network, settings, mayIdle };
    const membership = firstMembership(3);
    for (const id of membership.voters) {
      observer.nodes.set(id, new SimNode(id, membership, ground, random.fork()));
      // No two hosts have the same beat.
      this.run(5 * random.unit());
    }
    this.run(50 + 10 * random.unit());
  }

  get nodes(): SimNode[] {
    return [...this.observer.nodes.values()];
  }

  get leader(): SimNode {
    return this.nodes.find((node) => node.isUp && node.group.status().role === 'leader')!;
  }

  run(ticks: number, isDone?: () => boolean): void {
    this.clock.runUntil(this.clock.now + ticks * TICK, isDone);
  }

  /** Ticks until a leader of a later term has committed an entry. */
  failover(fault: (leader: SimNode) => void): number {
    const [{ leader }, began] = [this, this.clock.now];
    const { term, lastIndex } = leader.group.status();
    fault(leader);
    const hasTakenOver = ({ isUp, group }: SimNode): boolean =>
      isUp && group.status().term > term && group.status().commit > lastIndex;
    this.run(1000, () => this.nodes.some(hasTakenOver));
    return (this.clock.now - began) / TICK;
  }

  crash(node: SimNode): void {
    node.crash();
    this.observer.onCrash(node);
  }

  cutOff({ id }: SimNode, ways: readonly ('in' | 'out')[]): void {
    for (const other of this.observer.nodes.keys()) {
      if (ways.includes('out')) this.network.cut(id, other);
      if (ways.includes('in')) this.network.cut(other, id);
    }
  }
}

const FAULTS: Readonly<Record<string, (group: QuietGroup, leader: SimNode) => void>> = {
  dies: (group, leader) => group.crash(leader),
  'is cut off': (group, leader) => group.cutOff(leader, ['in', 'out']),
  'is not heard': (group, leader) => group.cutOff(leader, ['out']),
  'hears nobody': (group, leader) => group.cutOff(leader, ['in']),
  'stands still': (_, leader) => leader.pause(100 * TICK),
  restarts: (group, leader) => {
    group.crash(leader);
    group.clock.after(TICK, () => leader.restart());
  },
};

function meanFailover(mayIdle: MayIdle | undefined, fault: string): number {
  const ticks = SEEDS.map((seed) => {
    const group = new QuietGroup(seed, mayIdle);
    return group.failover((leader) => FAULTS[fault]!(group, leader));
  });
  expect(Math.max(...ticks)).toBeLessThan(100);
  return ticks.reduce((sum, one) => sum + one) / ticks.length;
}

describe('an idle group', () => {
  it('sends one message a beat each way, wakes each replica once a beat, and keeps its leader', () => {
    for (const seed of SEEDS.slice(0, 20)) {
      const group = new QuietGroup(seed, ALL);
      const { messages, observer } = group;
      const [terms, timers = 0] = [observer.elections.count, observer.counts['timer']];
      group.run(5000);
      expect((group.messages - messages) / 1000).toBeCloseTo(4, 1);
      expect((observer.counts['timer']! - timers) / 1000).toBeLessThan(3.05);
      expect(observer.elections.count).toBe(terms);
    }
  });

  it('keeps its leader beside an earlier build, and idles while a follower is down', () => {
    for (const seed of SEEDS.slice(0, 20)) {
      const [mixed, reduced] = [new QuietGroup(seed, MIXED), new QuietGroup(seed, ALL)];
      const { leader } = reduced;
      reduced.crash(reduced.nodes.find((node) => node !== leader)!);
      leader.do(() => leader.group.propose(Uint8Array.of(1)));
      reduced.run(50);
      const [terms, { messages }] = [mixed.observer.elections.count, reduced];
      for (const group of [mixed, reduced]) group.run(5000);
      expect([mixed.observer.elections.count, reduced.leader]).toEqual([terms, leader]);
      expect((reduced.messages - messages) / 1000).toBeCloseTo(3, 1);
    }
  });

  it.each(Object.keys(FAULTS))('gets a new leader no later when its own %s', (fault) => {
    // In ticks. The means of 200 elections differ by less by chance.
    const awake = meanFailover(NONE, fault) + 0.5;
    expect(meanFailover(ALL, fault)).toBeLessThan(awake);
    expect(meanFailover(MIXED, fault)).toBeLessThan(awake);
  });

  it('commits and reads without waiting for a beat, and confirms a read that can wait with the next', () => {
    for (const seed of SEEDS.slice(0, 50)) {
      const group = new QuietGroup(seed, ALL);
      const { leader, observer } = group;
      leader.do(() => leader.group.readIndex(observer.reads.ask(), { canWait: true }));
      group.run(5.5);
      expect(observer.reads.answered).toBe(1);
      leader.do(() => leader.group.readIndex(observer.reads.ask()));
      group.run(0.5);
      expect(observer.reads.answered).toBe(2);
      const { index } = leader.state;
      leader.do(() => leader.group.propose(Uint8Array.of(1)));
      group.run(1);
      expect(leader.state.index).toBe(index + 1);
    }
  });
});
