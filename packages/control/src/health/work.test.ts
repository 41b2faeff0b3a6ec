import { describe, expect, it } from 'vitest';
import { RepairMeter } from './repair-meter.ts';
import { runningWork } from './work.ts';

type Input = Parameters<typeof runningWork>[0];
type Peer = Input['peers'][number];

const NOW_MS = Date.parse('2027-03-01T08:01:00Z');
const since = '2027-03-01T08:00:00Z';
const IDLE = { peers: [], backups: [], repositories: [], restores: [], copyChanges: [] };
const work = (input: Partial<Input>, moving = 0) =>
  runningWork({ ...IDLE, ...input }, moving, NOW_MS);

/** A peer that was seen behind with so many partitions, every ten seconds. */
function seen(name: string, ...behind: number[]): Peer {
  const meter = new RepairMeter();
  const repairProgress = behind.map((count, index) => meter.note(count, index * 10_000)).at(-1);
  const repair = { behindPartitions: behind.at(-1), missingChunks: 7 * (behind.at(-1) ?? 0) };
  return { name, state: 'up', repair, repairProgress } as Peer;
}

describe('work under way', () => {
  it('has the pace of a repair since it was furthest behind', () => {
    expect(work({ peers: [seen('h1', 900, 0), seen('h2', 900, 0, 50, 100, 75)] })).toMatchObject([
      { kind: 'repair', subject: { kind: 'host', name: 'h2' }, done: 0.25, leftMs: 30_000 },
    ]);
  });

  it('has no time left before anything is done', () => {
    expect(work({ peers: [seen('h1', 100, 100)] })[0]).not.toHaveProperty('leftMs');
  });

  it('is one rebalancing or drain while partitions move, which ends with the slowest peer', () => {
    const peers = [seen('h1', 100, 50), seen('h2', 100, 90), seen('h3', 0)];
    const progress = { done: 0.3, leftMs: 90_000 };
    expect(work({ peers }, 200)).toMatchObject([{ kind: 'rebalance', ...progress }]);
    const left = { partitions: 200, shards: 1 };
    const drained: Peer = { ...seen('h4', 0), state: 'draining', left };
    expect(work({ peers: [...peers, drained] }, 200)).toMatchObject([
      { kind: 'drain', subject: { name: 'h4' }, ...progress },
    ]);
  });

  it('has backups and restores that run, with the time left where the whole is known', () => {
    const job = (progress: { bytes: number; bytesExpected?: number }) => ({
      schedule: '',
      failures: 0,
      running: { host: 'h1', since, progress: { files: 1, ...progress } },
    });
    const all = work({
      backups: [
        { volume: 'a', isOverdue: false, job: job({ bytes: 1, bytesExpected: 4 }) },
        { volume: 'idle', isOverdue: false, job: { schedule: '', failures: 0 } },
      ],
      repositories: [{ name: 'r', place: '', verify: job({ bytes: 1 }) }],
      restores: [
        { volume: 'b', from: 'r:b', state: 'restoring', since, percent: 50 },
        { volume: 'failed', from: 'r:b', state: 'failed', since },
      ],
    });
    expect(
      all.map(({ kind, subject, done, leftMs }) => [kind, subject.name, done, leftMs]),
    ).toEqual([
      ['backup', 'a', 0.25, 180_000],
      ['verify', 'r', undefined, undefined],
      ['restore', 'b', 0.5, 60_000],
    ]);
  });
});
