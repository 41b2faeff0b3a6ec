import { expect, it } from 'vitest';
import { PartHealth } from './part-health.ts';

const SILENT = 'it does not answer';
const DAEMON_ENDED = { level: 'warn', event: 'daemon.ended', message: 'ended with status 137' };

function working(): PartHealth {
  const health = new PartHealth('mount', 0);
  health.probed(undefined, 1_000);
  return health;
}

it('is starting until it first answers, and down when that takes a minute', () => {
  const health = new PartHealth('mount', 0);
  health.probed(SILENT, 59_000);
  expect(health.report).toEqual({ name: 'mount', state: 'starting' });
  health.probed(SILENT, 60_000);
  expect(health.report).toEqual({ name: 'mount', state: 'down', error: SILENT });
});

it('is down when it ends before it has ever answered, with the error that it named', () => {
  const health = new PartHealth('mount', 0);
  health.logged({ level: 'fatal', event: 'mount.failed', error: 'no\nidentity' }, 500);
  health.ended('it ended with status 78', 600);
  health.probed(SILENT, 1_000);
  expect(health.report).toMatchObject({
    state: 'down',
    error: `${SILENT}; last error: no identity`,
  });
});

it('stays up during a quick restart, and is down when none follows', () => {
  const health = working();
  health.ended('it ended with SIGKILL', 1_500);
  health.probed(SILENT, 5_000);
  expect(health.report).toEqual({ name: 'mount', state: 'up' });
  health.probed(SILENT, 6_000);
  expect(health.report).toMatchObject({ state: 'down', error: expect.stringMatching(/SIGKILL/) });
  health.probed(undefined, 7_000);
  expect(health.report).toEqual({ name: 'mount', state: 'up' });
});

it('is restarting while its daemon keeps ending, though each probe is answered', () => {
  const health = working();
  const states = [5_000, 10_000, 15_000].map((atMs) => {
    health.logged(DAEMON_ENDED, atMs);
    health.probed(undefined, atMs + 1_000);
    return health.report.state;
  });
  expect(states).toEqual(['up', 'up', 'restarting']);
  expect(health.report.error).toBe('it keeps ending; last error: ended with status 137');
  health.probed(undefined, 30_000);
  expect(health.report.state).toBe('up');
  health.logged(DAEMON_ENDED, 31_000);
  expect(health.report.state).toBe('up');
});

it('does not blame an error that the part has outlived', () => {
  const health = working();
  health.logged({ level: 'error', event: 'metrics.failed' }, 2_000);
  health.probed(undefined, 60_000);
  health.probed(SILENT, 65_000);
  expect(health.report.error).toBe(SILENT);
});

it('keeps the line of a crash report that names the error', () => {
  const health = new PartHealth('mount', 0);
  health.printed(
    'file:///main.ts:1\n  ^\n\nTypeError: x is no function\n    at main\n\nNode.js',
    1,
  );
  health.ended('it ended with status 1', 2);
  expect(health.report.error).toBe('last error: TypeError: x is no function');
});
