import { describe, expect, it } from 'vitest';
import { RaftGroup } from './group.ts';
import { membershipOf } from './membership.ts';
import type { ReadState } from './ready.ts';
import type { Entry, LogStorage } from './storage.ts';
import { RaftCluster } from './testing/test-cluster.ts';

/** A log in memory that shows what was handed out. */
class MemoryLog implements LogStorage {
  readonly stored: Entry[] = [];
  firstIndex = () => 1;
  lastIndex = () => this.stored.length;
  term = (index: number) => (index === 0 ? 0 : (this.stored[index - 1]?.term ?? 'unavailable'));
  entries = (from: number, to: number) => this.stored.slice(from - 1, to - 1);
  snapshot = () => ({ index: 0, term: 0, membership: membershipOf([1]) });
}

function settle(
  groups: Map<number, { group: RaftGroup; log: MemoryLog; applied: string[]; reads: ReadState[] }>,
): void {
  for (let busy = true; busy;) {
    busy = false;
    for (const { group, log, applied, reads } of groups.values()) {
      while (group.hasReady()) {
        busy = true;
        const ready = group.ready();
        for (const message of ready.messages) groups.get(message.to)?.group.step(message);
        if (ready.entries[0]) log.stored.length = ready.entries[0].index - 1;
        log.stored.push(...ready.entries);
        group.advance(ready);
        reads.push(...ready.readStates);
        for (const message of ready.messagesAfterPersist)
          groups.get(message.to)?.group.step(message);
        for (const entry of ready.committed) {
          if (entry.data.length > 0) applied.push(new TextDecoder().decode(entry.data));
          group.applied(entry.index);
        }
      }
    }
  }
}

function cluster(...ids: number[]) {
  return new Map(
    ids.map((id) => {
      const log = new MemoryLog();
      const group = new RaftGroup({
        id,
        storage: log,
        membership: membershipOf(ids),
        applied: 0,
        random: () => id / 10,
        leaseReads: false,
      });
      return [id, { group, log, applied: [] as string[], reads: [] as ReadState[] }];
    }),
  );
}

describe('a group', () => {
  it.each([[[1]], [[1, 2, 3]]])('of %j elects, commits and applies everywhere', (ids) => {
    const groups = cluster(...ids);
    groups.get(1)!.group.campaign();
    settle(groups);
    expect(groups.get(1)!.group.status()).toMatchObject({ role: 'leader', commit: 1 });
    for (const word of ['a', 'b', 'c'])
      groups.get(1)!.group.propose(new TextEncoder().encode(word));
    settle(groups);
    groups.get(1)!.group.tick();
    settle(groups);
    for (const { applied } of groups.values()) expect(applied).toEqual(['a', 'b', 'c']);
    expect(groups.get(1)!.group.readIndex(7)).toBe('accepted');
    settle(groups);
    expect(groups.get(1)!.reads).toEqual([{ context: 7, index: 4 }]);
  });

  it('forgets a silent leader, also where it cannot be elected itself', () => {
    const { group } = new RaftCluster({ ...membershipOf([2]), learners: [1] }).at(1);
    group.step({ kind: 'heartbeat', from: 2, to: 1, term: 1, commit: 0, round: 1 });
    expect(group.status().leader).toBe(2);
    for (let tick = 0; tick < 20; tick++) group.tick();
    expect(group.status().leader).toBe(0);
  });

  it('has nothing more to do while a snapshot is being installed', () => {
    const membership = membershipOf([1, 2, 3]);
    const replica = new RaftCluster(membership).at(1);
    const from = { from: 2, to: 1, term: 1 } as const;
    replica.group.step({ kind: 'heartbeat', ...from, commit: 0, round: 1 });
    const snapshot = { index: 3, term: 1, membership };
    replica.group.step({ kind: 'installSnapshot', ...from, snapshot });
    expect(replica.take().snapshot).toEqual(snapshot);
    expect(replica.group.hasReady()).toBe(false);
  });
});

it('a replica that has lost its state takes no other that is ahead of its durable log', () => {
  const membership = membershipOf([1, 2, 3]);
  const replica = new RaftCluster(membership).at(1);
  replica.group.loseState();
  const entries = [{ index: 1, term: 1, kind: 'normal', data: new Uint8Array() }] as const;
  const from = { from: 2, to: 1, term: 1 } as const;
  replica.group.step({ kind: 'append', ...from, prevIndex: 0, prevTerm: 0, entries, commit: 1 });
  replica.take();
  const snapshot = { index: 1, term: 1, membership };
  expect(replica.group.wantsState(snapshot)).toBe(false);
  replica.flush();
  expect(replica.group.wantsState(snapshot)).toBe(true);
});

it("heartbeats go out by the driver's count of ticks, so that those of all groups share a frame", () => {
  const beats = (firstTick: number): boolean[] => {
    const leader = new RaftCluster(membershipOf([1, 2, 3]), { heartbeatTicks: 2, firstTick }).elect(
      1,
    );
    return Array.from({ length: 4 }, () => {
      leader.group.tick();
      return (
        leader.group.hasReady() && leader.take().messages.some(({ kind }) => kind === 'heartbeat')
      );
    });
  };
  expect(beats(0)).toEqual([false, true, false, true]);
  expect(beats(7)).toEqual([true, false, true, false]);
});

it('a leader that hands over to an only voter has no lease: that one elects itself at its start', () => {
  const cluster = new RaftCluster(membershipOf([1, 2]), { leaseReads: true });
  const { group } = cluster.elect(1);
  cluster.tickAll();
  expect(group.status().isLeaseValid).toBe(true);
  cluster.onReady = (replica) => {
    if (replica.id === 2 && replica.group.status().lastIndex === 3) cluster.isolate(1);
  };
  group.proposeMembership({ voters: [2], learners: [] });
  cluster.settle();
  cluster.at(2).start();
  cluster.elect(2);
  cluster.propose(2, 'a');
  expect(cluster.at(2).applied).toEqual(['a']);
  expect(group.status()).toMatchObject({ role: 'leader', isLeaseValid: false });
});
