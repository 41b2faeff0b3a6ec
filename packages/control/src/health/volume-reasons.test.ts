import type { ShardId } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { isRenewalLate } from '../jobs/job-status.ts';
import { blockedVolumes, endingLocks } from './volume-reasons.ts';

const BLOCKED = { shard: 2 as ShardId, host: 'h3', seconds: 40 };

it.each([
  [
    { volume: 'v', owner: 'client/5c' },
    /^volume 'v' .*'h3' for 40 s.*heartbeats/,
    /certificates\/5c /,
  ],
  [{ volume: 'v', owner: 'node/3' }, /heartbeats/, /remove peer 3 /],
  [{ owner: 'node/3', failure: 'no peer' }, /^volumes of shard 2 .*: no peer$/, /^start /],
])('says why a volume is blocked, and what frees it: %j', (why, message, fix) => {
  expect(blockedVolumes([{ ...BLOCKED, ...why }])).toEqual([
    {
      code: 'volume.blocked',
      message: expect.stringMatching(message),
      subject: 'volume' in why ? { kind: 'volume', name: 'v' } : { kind: 'shard', name: '2' },
      fix: expect.stringMatching(fix),
    },
  ]);
});

it.each([
  ['2026-02-02T00:00:00.000Z', '2026-01-02', /^$/],
  ['2026-02-02T00:00:00.000Z', '2026-01-04', /protect its backups only until 2026-02-02/],
  [undefined, '2026-01-02', /^$/],
  [undefined, '2026-01-04', /have never been renewed/],
])('warns of locks of 30 days that end at %s, on %s: %s', (until, today, message) => {
  const renewRuns = { since: '2026-01-01T00:00:00.000Z', done: 0, failures: 0 };
  const isLate = isRenewalLate(
    { lockDays: 30, renewRuns, ...(until && { lockedUntil: until }) },
    Date.parse(today),
  );
  const lock = { days: 30, isLate, ...(until && { until }) };
  const reasons = endingLocks([{ name: 'r', place: 's3:store/bucket', lock }]);
  expect(reasons.map((one) => one.message).join()).toMatch(message);
});
