import { HoldfastError, JOB_TIMES, type JobOrder, type VolumeNumber } from '@holdfast/protocol';
import { type RegistryChange, RegistryState } from '@holdfast/registry';
import { Workers } from '@holdfast/runtime';
import { Registry as MetricsRegistry } from 'prom-client';
import { afterEach, describe, expect, it } from 'vitest';
import { BackupJobs } from '../../packages/control/src/jobs/backup-jobs.ts';
import { FirstBackups } from '../../packages/control/src/jobs/first-backups.ts';
import type { JobStatus } from '../../packages/control/src/jobs/job-status.ts';
import { eventually } from '../../packages/node/src/testing/peers.ts';
import { createLog } from '../../packages/runtime/src/create-log.ts';

const HOUR_MS = 3_600_000;
const START = Date.parse('2026-01-01T00:30:00.000Z');
const HOUR = START + HOUR_MS / 2;

/** A registry with repository 'r' and volumes that are backed up into it, and its leaders. */
class Bench {
  readonly state = new RegistryState();
  nowMs = START;
  clockMs = 0;
  /** Of the last leader. */
  metrics = new MetricsRegistry();
  /** Volumes that are incomplete. */
  readonly filling = new Set<string>();
  #next = 0;
  #looks = 0;
  readonly #leaders: { jobs: BackupJobs; isLeader: boolean }[] = [];

  constructor(...volumes: string[]) {
    const facts = { name: 'a', zone: 'a', weight: 1, incarnation: '0'.repeat(32) };
    const at = { grpcAddress: 'a:1', wireAddress: 'a:2', adminAddress: 'a:3' };
    const peer = { ...facts, ...at, discoveryAddress: '' };
    const init = {
      clusterId: 'c',
      name: 'c',
      volumeShards: 1,
      peer,
      serial: 'a1',
      level: 4,
    } as const;
    this.do({ op: 'init-cluster', ...init });
    const repository = { name: 'r', place: '/r', id: 'ab'.repeat(32), hosts: [] };
    const secrets = { password: 'p', credentials: {} };
    this.do({ op: 'put-repository', repository, secrets, replace: false });
    const policy = { backupRepository: 'r', backupSchedule: '0 * * * *' };
    for (const [index, name] of volumes.entries()) {
      this.do({ op: 'create-volume', name, policy });
      this.do({ op: 'volume-ready', volume: (index + 1) as VolumeNumber });
    }
  }

  do(change: RegistryChange, id = `c${this.#next++}`): object {
    const time = new Date(this.nowMs).toISOString();
    const result = this.state.apply({ v: 1, id, time, change });
    if (result.ok) return result.answer;
    throw new HoldfastError(result.code, result.message);
  }

  /** Another leads from now on. While `isDeposed`, it only thinks so. */
  lead({ isDeposed = (): boolean => false } = {}): BackupJobs {
    this.metrics = new MetricsRegistry();
    for (const one of this.#leaders) one.isLeader = false;
    const own = { isLeader: true };
    const registry = {
      get isLeader() {
        return own.isLeader;
      },
      assertLeader: () => {
        if (!own.isLeader) throw new HoldfastError('NOT_LEADER');
      },
      applied: () => {
        this.#looks += 1;
        return this.state;
      },
      read: async () => {
        registry.assertLeader();
        return this.state;
      },
      execute: async (change: RegistryChange, id?: string) => {
        await new Promise((resolve) => setImmediate(resolve)); // the log takes its time
        return this.do(change, id) as never;
      },
      executeAsLeader: async (change: RegistryChange): Promise<never> => {
        if (isDeposed()) throw new HoldfastError('NOT_LEADER');
        return registry.execute(change);
      },
    };
    const jobs = new BackupJobs({
      workers: new Workers(),
      registry,
      now: () => this.nowMs,
      clock: () => this.clockMs,
      metrics: this.metrics,
      log: createLog('silent'),
      snapshots: {
        whyIncomplete: async ({ name }) =>
          this.filling.has(name) ? 'it is being filled' : undefined,
      },
      lookMs: 5,
    });
    this.#leaders.push(Object.assign(own, { jobs }));
    jobs.start();
    return jobs;
  }

  /** Resolves when a round that began after this has ended. */
  async looked(): Promise<void> {
    const before = this.#looks;
    await eventually('two looks', () => this.#looks > before + 1);
  }

  runs(volume: string) {
    return this.state.volumeNamed(volume)?.record.backupRuns;
  }

  async close(): Promise<void> {
    await Promise.all(this.#leaders.map(({ jobs }) => jobs.close()));
  }
}

describe('the jobs of backup schedules', () => {
  let bench: Bench;
  afterEach(() => bench.close());
  const named = (order: JobOrder | undefined): string | undefined => order?.volume?.name;

  it('are handed out when they are due, each to one worker, with what opens the repository', async () => {
    bench = new Bench('v', 'w');
    const jobs = bench.lead();
    expect(await jobs.take('w1', 'h1', [])).toBeUndefined();
    bench.nowMs = HOUR;
    const [one, two, none] = await Promise.all(
      ['w1', 'w2', 'w3'].map((worker) => jobs.take(worker, worker, [])),
    );
    expect([named(one), named(two), none]).toEqual(['v', 'w', undefined]);
    expect(one).toMatchObject({ due: new Date(HOUR).toISOString(), secrets: { password: 'p' } });
    expect(jobs.ofVolume(one?.volume as never)).toMatchObject({ schedule: '0 * * * *' });
    await jobs.end('w1', one as JobOrder);
    expect(bench.runs('v')).toMatchObject({ done: 1, due: one?.due });
    expect(await jobs.take('w1', 'h1', [])).toBeUndefined();
  });

  it('end once, however often that is told, also when the worker has the run again', async () => {
    bench = new Bench('v');
    const jobs = bench.lead();
    bench.nowMs = HOUR;
    const order = (await jobs.take('w1', 'h1', [])) as JobOrder;
    const end = (): Promise<void> => jobs.end('w1', order, { failure: 'full', request: 'r1' });
    // The second comes while the first is in the log, the third after it.
    await Promise.all([end(), end()]);
    await end();
    const counted = bench.metrics.getSingleMetric('holdfast_backup_run_failures_total');
    expect((await counted?.get())?.values).toContainEqual({ labels: { kind: 'backup' }, value: 1 });
    bench.do({ op: 'begin-job', job: order.job, due: order.due, worker: 'w1', host: 'h1' });
    await end();
    expect(bench.runs('v')).toMatchObject({ failures: 1, claim: { worker: 'w1' } });
  });

  it('all get their turn when one of them takes longer than the time between two runs', async () => {
    bench = new Bench('slow', 'w');
    const jobs = bench.lead();
    bench.do({ op: 'set-upkeep', name: 'r', upkeep: { pruneSchedule: '0 * * * *' } });
    bench.nowMs = HOUR;
    const turns: string[] = [];
    while (turns.length < 7) {
      const order = (await jobs.take('w1', 'h1', [])) as JobOrder;
      turns.push(named(order) ?? order.job.kind);
      if (named(order) === 'slow') bench.nowMs += 1.1 * HOUR_MS;
      await jobs.end('w1', order);
    }
    expect(turns).toEqual(['slow', 'w', 'prune', 'slow', 'slow', 'w', 'prune']);
  });

  /** Six volumes of 'r' are due, and two of them fail; 'good', of another repository, is due later. */
  async function afterFailures({ hasOther }: { hasOther: boolean }): Promise<BackupJobs> {
    bench = new Bench('a', 'b', 'c', 'd', 'e', 'f');
    if (hasOther) {
      const repository = { name: 's', place: '/s', id: 'cd'.repeat(32), hosts: [] };
      const secrets = { password: 'p', credentials: {} };
      bench.do({ op: 'put-repository', repository, secrets, replace: false });
      const policy = { backupRepository: 's', backupSchedule: '1 * * * *' };
      bench.do({ op: 'create-volume', name: 'good', policy });
      bench.do({ op: 'volume-ready', volume: 7 as VolumeNumber });
    }
    const jobs = bench.lead();
    bench.nowMs = HOUR;
    const hung = [await jobs.take('w0', 'h', []), await jobs.take('w0', 'h', ['backup/1'])];
    bench.nowMs += 120_000;
    for (const order of hung) await jobs.end('w0', order as JobOrder, { failure: 'no answer' });
    bench.nowMs += 60_000;
    return jobs;
  }
  const takeAll = (jobs: BackupJobs, ...workers: string[]): Promise<(JobOrder | undefined)[]> =>
    Promise.all(workers.map((worker) => jobs.take(worker, 'h', [])));

  it('of a failing repository let others go first, and get one worker until one succeeds', async () => {
    const jobs = await afterFailures({ hasOther: true });
    const orders = await takeAll(jobs, 'w1', 'w2', 'w3');
    expect(orders.map(named)).toEqual(['good', 'c', undefined]);
    await jobs.end('w2', orders[1] as JobOrder);
    expect((await takeAll(jobs, 'w2', 'w3')).map(named)).toEqual(['d', 'e']);
  });

  it('of the only repository get all workers, those that failed last', async () => {
    const jobs = await afterFailures({ hasOther: false });
    expect((await takeAll(jobs, 'w1', 'w2', 'w3')).map(named)).toEqual(['c', 'd', 'e']);
  });

  it('are told again to a worker that does not know that it has them', async () => {
    bench = new Bench('v');
    const jobs = bench.lead();
    bench.nowMs = HOUR;
    const first = await jobs.take('w1', 'h1', []);
    expect(await jobs.take('w1', 'h1', [])).toEqual({
      ...first,
      volume: bench.state.volumeNamed('v')?.record,
    });
    expect(await jobs.take('w1', 'h1', ['backup/1'])).toBeUndefined();
  });

  it('each show their own progress when one worker runs two', async () => {
    bench = new Bench('v', 'w');
    const jobs = bench.lead();
    bench.nowMs = HOUR;
    const orders = [await jobs.take('w1', 'h1', []), await jobs.take('w1', 'h1', ['backup/1'])];
    await jobs.renew(
      'w1',
      orders.map((order, files) => ({ ...(order as JobOrder), progress: { files, bytes: 0 } })),
    );
    const shown = orders.map((order) => jobs.ofVolume(order?.volume as never)?.running?.progress);
    expect(shown).toMatchObject([{ files: 0 }, { files: 1 }]);
  });

  it('are taken from a worker that falls silent, and only then', async () => {
    bench = new Bench('v');
    const jobs = bench.lead();
    bench.nowMs = HOUR;
    const order = (await jobs.take('w1', 'h1', [])) as JobOrder;
    const progress = { files: 1, bytes: 2, bytesExpected: 4 };
    for (let step = 0; step < 5; step++) {
      bench.clockMs += JOB_TIMES.claimMs;
      await bench.looked();
      expect(await jobs.renew('w1', [{ job: order.job, due: order.due, progress }])).toEqual([]);
    }
    const { record } = bench.state.volumeNamed('v') ?? {};
    expect(jobs.ofVolume(record as never)?.running).toMatchObject({ host: 'h1', progress });
    bench.clockMs += JOB_TIMES.claimMs + 1;
    await eventually('the end of the claim', () => bench.runs('v')?.claim === undefined);
    expect(bench.runs('v')).toMatchObject({ failures: 1, failure: /h1 fell silent/ });
    expect(await jobs.renew('w1', [order])).toEqual(['backup/1']);
    await expect(jobs.end('w1', order)).rejects.toMatchObject({ code: 'CONFLICT' });
    bench.nowMs += 10_000;
    expect(await jobs.take('w2', 'h2', [])).toMatchObject({ due: order.due });
  });

  it('stay with their workers when another leads, for as long as if they were just heard of', async () => {
    bench = new Bench('v');
    const before = bench.lead();
    bench.nowMs = HOUR;
    const order = (await before.take('w1', 'h1', [])) as JobOrder;
    bench.clockMs += JOB_TIMES.claimMs;
    const after = bench.lead();
    expect(before.repositories()).toEqual([]);
    await expect(before.renew('w1', [order])).rejects.toMatchObject({ code: 'NOT_LEADER' });
    await bench.looked();
    bench.clockMs += JOB_TIMES.claimMs;
    await bench.looked();
    expect(await after.renew('w1', [order])).toEqual([]);
    expect(await after.take('w2', 'h2', [])).toBeUndefined();
    await after.end('w1', order);
    expect(bench.runs('v')).toMatchObject({ done: 1, failures: 0 });
  });

  it.each([
    ['was deposed', Number.POSITIVE_INFINITY],
    ['was deposed, and leads again at its next look', 1],
  ])('are not taken from their workers by a leader that stood still and %s', async (_, times) => {
    bench = new Bench('v');
    let verdicts = 0;
    const jobs = bench.lead({ isDeposed: () => verdicts++ < times });
    bench.nowMs = HOUR;
    await jobs.take('w1', 'h1', []);
    bench.clockMs += JOB_TIMES.claimMs + 1;
    await bench.looked();
    await bench.looked();
    expect(bench.runs('v')).toMatchObject({ claim: { worker: 'w1' }, failures: 0 });
  });

  it('of a repository are alone in it when they prune, and say how they are', async () => {
    bench = new Bench('v');
    const jobs = bench.lead();
    const upkeep = { pruneSchedule: '0 * * * *', verifySchedule: '0 * * * *', verifyParts: 4 };
    bench.do({ op: 'set-upkeep', name: 'r', upkeep });
    bench.nowMs = HOUR;
    const backup = (await jobs.take('w1', 'h1', [])) as JobOrder;
    expect(backup.job.kind).toBe('backup');
    expect(await jobs.take('w2', 'h2', [])).toBeUndefined();
    await jobs.end('w1', backup, { failure: 'the store is full' });
    const prune = (await jobs.take('w2', 'h2', [])) as JobOrder;
    expect(prune).toMatchObject({ job: { kind: 'prune' }, volumes: [{ name: 'v' }] });
    bench.nowMs += HOUR_MS / 2;
    expect(await jobs.take('w1', 'h1', [])).toBeUndefined();
    await jobs.end('w2', prune);
    expect(await jobs.take('w2', 'h2', [])).toMatchObject({ job: { kind: 'backup' } });
    expect(jobs.repositories()).toMatchObject([
      { name: 'r', prune: { failures: 0, doneAt: expect.any(String) }, verify: { failures: 0 } },
    ]);
    expect(bench.runs('v')).toMatchObject({ failures: 1, failure: 'the store is full' });
  });

  it('of volumes that are incomplete wait, without a failure, and hold nobody up', async () => {
    bench = new Bench('v', 'w');
    const jobs = bench.lead();
    bench.nowMs = HOUR;
    bench.filling.add('v');
    const other = (await jobs.take('w1', 'h1', [])) as JobOrder;
    expect(named(other)).toBe('w');
    expect(await jobs.take('w2', 'h2', [])).toBeUndefined();
    const status = (): JobStatus | undefined =>
      jobs.ofVolume(bench.state.volumeNamed('v')?.record as never);
    expect(status()).toMatchObject({ waits: 'it is being filled', failures: 0 });
    bench.filling.delete('v');
    bench.clockMs += 5_000;
    const order = (await jobs.take('w2', 'h2', [])) as JobOrder;
    expect(named(order)).toBe('v');
    expect(status()).not.toHaveProperty('waits');
    // It was begun to be filled since.
    await jobs.end('w2', order, { failure: 'it is being filled', waits: true });
    expect(bench.runs('v')).toMatchObject({ failures: 0, done: 0 });
    expect(bench.runs('v')).not.toHaveProperty('claim');
    expect(await jobs.take('w3', 'h3', [])).toMatchObject({
      due: order.due,
      volume: { name: 'v' },
    });
  });
});

describe('the backups of a group', () => {
  let bench: Bench;
  afterEach(() => bench.close());
  const hour = new Date(HOUR).toISOString();
  const dues = (order: JobOrder | undefined) =>
    order?.group?.members.map(({ volume, due }) => [volume.name, due]);

  function shop(): BackupJobs {
    bench = new Bench('db', 'uploads', 'media');
    for (const name of ['db', 'uploads', 'media'])
      bench.do({ op: 'note-projects', name, projects: ['shop'] });
    bench.do({ op: 'set-policy', name: 'media', policy: { backupSchedule: '0 0 1 1 *' } });
    bench.nowMs = HOUR;
    return bench.lead();
  }

  it('go to one worker together, also those that are not due', async () => {
    const jobs = shop();
    const order = await jobs.take('w1', 'h1', []);
    expect(dues(order)).toEqual([
      ['db', hour],
      ['uploads', hour],
      ['media', undefined],
    ]);
    expect(await jobs.take('w2', 'h2', [])).toBeUndefined();
    expect(jobs.ofVolume(order?.group?.members[1]?.volume as never)?.running?.host).toBe('h1');
    expect(await bench.lead().take('w2', 'h2', [])).toBeUndefined();
  });

  it.each([
    { op: 'note-projects', name: 'cache', projects: ['shop'] },
    { op: 'set-policy', name: 'cache', policy: { group: 'shop' } },
  ] as const)(
    'are made at once when a volume joins by $op after its first backup',
    async (join) => {
      bench = new Bench('db', 'cache');
      bench.do({ op: 'note-projects', name: 'db', projects: ['shop'] });
      const counts = { files: 2, bytes: 1, bytesRead: 0, bytesSent: 0, tookMs: 0 };
      const backup = { id: 'ab'.repeat(32), at: hour, repository: '/r', ...counts };
      bench.do({ op: 'note-backup', volume: 2 as VolumeNumber, backup });
      const jobs = bench.lead();
      expect(await jobs.take('w1', 'h1', [])).toBeUndefined();
      bench.do(join);
      const order = await jobs.take('w1', 'h1', []);
      expect(order?.group?.members.map(({ volume }) => volume.name).sort()).toEqual([
        'cache',
        'db',
      ]);
    },
  );

  it('succeed or fail each by itself, and one that is tried again takes the others along', async () => {
    const jobs = shop();
    const order = (await jobs.take('w1', 'h1', [])) as JobOrder;
    const others = [{ volume: 2 as VolumeNumber, due: hour, failure: 'damaged' }];
    await jobs.end('w1', order, { others });
    expect(['db', 'uploads', 'media'].map((name) => bench.runs(name))).toMatchObject([
      { done: 1, failures: 0 },
      { done: 0, failure: 'damaged' },
      { done: 0, failures: 0 },
    ]);
    bench.nowMs += 60_000;
    const again = await jobs.take('w2', 'h2', []);
    expect(dues(again)).toEqual([
      ['db', undefined],
      ['uploads', hour],
      ['media', undefined],
    ]);
  });

  it('do not wait for a volume that is incomplete, or has left the group', async () => {
    const jobs = shop();
    bench.filling.add('media');
    bench.do({ op: 'set-policy', name: 'uploads', policy: { group: '' } });
    expect((await jobs.take('w1', 'h1', []))?.group).toMatchObject({
      members: [{ volume: { name: 'db' } }],
      incomplete: ['media'],
    });
    expect(await jobs.take('w2', 'h2', [])).not.toHaveProperty('group');
  });
});

function firstBackups(bench: Bench, usedBytes: () => number): FirstBackups {
  return new FirstBackups({
    registry: {
      isLeader: true,
      applied: () => bench.state,
      executeAsLeader: async (change) => bench.do(change) as never,
    },
    space: {
      withUsage: async (volumes) => volumes.map((one) => ({ ...one, usedBytes: usedBytes() })),
    },
    workers: new Workers(),
    now: () => bench.nowMs,
    clock: () => bench.nowMs,
  });
}

it('asks for no first backup while another volume of the group is being restored', async () => {
  const bench = new Bench('db', 'other');
  const restore = {
    source: { repository: 'r', volume: 'uploads', backup: 'latest' },
    withPolicy: false,
  };
  bench.do({ op: 'create-volume', name: 'uploads', policy: { group: 'shop' }, restore });
  bench.do({ op: 'set-policy', name: 'db', policy: { group: 'shop' } });
  const first = firstBackups(bench, () => 1_000);
  for (let look = 0; look < 4; look++, bench.nowMs += 10_000) await first.look();
  expect(bench.runs('db')).not.toHaveProperty('askedAt');
  expect(bench.runs('other')).toHaveProperty('askedAt');
});

it('asks for a first backup soon after a volume has data, until a backup has some', async () => {
  const bench = new Bench('v');
  let usedBytes = 0;
  const first = firstBackups(bench, () => usedBytes);
  /** Lets 40 seconds pass. If a backup is asked for, it is made with so many files, of which one is the root. */
  const isAsked = async (files: number): Promise<boolean> => {
    for (let look = 0; look < 4; look++, bench.nowMs += 10_000) await first.look();
    const { askedAt: due = '', due: done = '' } = bench.runs('v') ?? {};
    if (due <= done) return false;
    const run = { job: { kind: 'backup', volume: 1 as VolumeNumber }, due, worker: 'w' } as const;
    const counts = { files, bytes: usedBytes, bytesRead: 0, bytesSent: 0, tookMs: 0 };
    const backup = { id: 'ab'.repeat(32), at: due, repository: '/r', ...counts };
    bench.do({ op: 'begin-job', ...run, host: 'h' });
    bench.do({ op: 'note-backup', volume: run.job.volume, backup });
    bench.do({ op: 'end-job', ...run });
    return true;
  };
  expect(await isAsked(1)).toBe(false);
  // The file system of a block volume takes space before it has a file.
  usedBytes = 1_000;
  expect([await isAsked(1), await isAsked(1)]).toEqual([true, false]);
  usedBytes = 1_500;
  expect(await isAsked(1)).toBe(true);
  usedBytes = 2_000;
  expect(await isAsked(2)).toBe(true);
  usedBytes = 3_000;
  expect(await isAsked(3)).toBe(false);
});
