import { expect, it } from 'vitest';
import { STEP_MS_MAX, type StartLook, StartVerdict } from './start-verdict.ts';

const LATE_MS = STEP_MS_MAX + 1;
const peer = { parts: [{ name: 'mount', state: 'up' }], isReady: true } as const;
const WELL: StartLook = {
  areMountsServed: true,
  hasMountDaemonEnded: false,
  peerProcess: 'running',
  peer,
};

/** The verdicts on a host that looks the same at the start and after a step's time. */
function statesOf(look: Partial<StartLook>, needsCluster = true): string[] {
  const verdict = new StartVerdict(needsCluster);
  return [0, LATE_MS].map((ms) => verdict.judge({ ...WELL, ...look }, ms).state);
}

it.each<[string, Partial<StartLook>]>([
  ['a mount that is not served', { areMountsServed: false }],
  ['a peer that never begins', { peerProcess: 'none', peer: undefined }],
  ['a peer that does not reach the cluster', { peer: { ...peer, isReady: false } }],
  [
    'a driver that stays starting',
    { peer: { ...peer, parts: [{ name: 'volume-driver', state: 'starting' }] } },
  ],
])('waits for %s, but not until the session is over', (_, look) => {
  expect(statesOf(look)).toEqual(['starting', 'failed']);
});

it.each<[string, Partial<StartLook>]>([
  ['the peer', { peerProcess: 'ended', peer: undefined }],
  ['the mount daemon', { hasMountDaemonEnded: true, peer: undefined }],
  ['a part', { peer: { ...peer, parts: [{ name: 'mount', state: 'down' }] } }],
])('gives up at once when %s has ended', (_, look) => {
  expect(statesOf(look)[0]).toBe('failed');
});

it('waits longer for a peer that checks its state, and then for its cluster', () => {
  const verdict = new StartVerdict(true);
  expect(verdict.judge({ ...WELL, peer: undefined }, LATE_MS).state).toBe('starting');
  const alone = { ...WELL, peer: { ...peer, isReady: false } };
  expect(verdict.judge(alone, 2 * LATE_MS).state).toBe('starting');
  expect(verdict.judge(WELL, 2 * LATE_MS + 1).state).toBe('up');
});

it('does not ask for a cluster that was away before the upgrade', () => {
  expect(statesOf({ peer: { ...peer, isReady: false } }, false)).toEqual(['up', 'up']);
});
