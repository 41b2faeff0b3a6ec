import type { ProgressStatus } from '@holdfast/raft';
import { expect, it } from 'vitest';
import { FollowerLag, type LeaderView } from './follower-lag.ts';

/** A leader that commits 100 entries a second. `pass` is told how follower 2 stands, given the commit index. */
function leader() {
  let seconds = 1;
  const lag = new FollowerLag(() => seconds * 1000, 20_000);
  const pass = (count: number, stands: (commit: number) => Partial<ProgressStatus>) => {
    const view = (): LeaderView => {
      const commit = 100 * seconds;
      const follower = { id: 2, state: 'replicate', ...stands(commit) } as ProgressStatus;
      return { role: 'leader', commit, firstIndex: 51, followers: [follower] };
    };
    for (let left = count; left > 0; left--) {
      seconds += 1;
      lag.look(view());
    }
    return { behind: lag.behind(view()), needed: lag.neededAbove(view()) };
  };
  return { lag, pass };
}

it('does not name a follower that always lacks the newest entries only', () => {
  expect(leader().pass(59, (commit) => ({ match: commit - 10 }))).toEqual({
    behind: [],
    needed: 5990,
  });
});

it('names a slow follower, and keeps the log for it', () => {
  expect(leader().pass(59, (commit) => ({ match: commit / 2 }))).toEqual({
    behind: [2],
    needed: 3000,
  });
});

it('keeps the log for a silent follower as long as a restart takes', () => {
  const { pass } = leader();
  const silent = () => ({ state: 'probe', match: 200, next: 201 }) as const;
  expect(pass(15, silent)).toEqual({ behind: [2], needed: 200 });
  expect(pass(15, silent)).toEqual({ behind: [2], needed: Infinity });
});

it('keeps it however long a state takes, unless that has failed', () => {
  const { lag, pass } = leader();
  pass(30, () => ({ state: 'probe', match: 7, next: 8 }));
  lag.sendsState(2);
  expect(pass(600, () => ({ state: 'snapshot', match: 7, next: 51 })).needed).toBe(50);
  expect(pass(590, () => ({ state: 'probe', match: 7, next: 51 })).needed).toBe(50);
  expect(pass(1, () => ({ state: 'probe', match: 7, next: 8 })).needed).toBe(Infinity);
  expect(pass(1, (commit) => ({ match: commit })).behind).toEqual([]);
});

it('does not take a follower for caught up at the first look, while it installs a state', () => {
  const { lag, pass } = leader();
  lag.sendsState(2);
  expect(pass(60, () => ({ state: 'probe', match: 7, next: 51 })).needed).toBe(50);
});

it('gives up a follower that never answers after it got the state', () => {
  const { lag, pass } = leader();
  lag.sendsState(2);
  expect(pass(601, () => ({ state: 'probe', match: 7, next: 51 })).needed).toBe(Infinity);
});

it.each([
  ['has answered', 1, 80, 80],
  ['has been silent for too long', 15, 0, Infinity],
])('keeps what the last leader kept until the follower %s', (_, seconds, match, needed) => {
  const { lag, pass } = leader();
  lag.heard({ kind: 'heartbeat', from: 3, to: 1, term: 1, commit: 99, round: 1, keepFrom: 61 });
  expect(pass(15, () => ({ state: 'probe', match: 0, next: 100 })).needed).toBe(60);
  expect(pass(seconds, () => ({ match })).needed).toBe(needed);
});
