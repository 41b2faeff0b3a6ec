/**
 * Counts what the main workloads cost, since their time differs threefold between machines. Each bound is less than one above
 * what an operation costs, so one more request, commit or flush for each fails it. The rest is for work in the background.
 */
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type LocalCluster, startLocalCluster, until } from '../demo/local-cluster.ts';

const PAGE = Buffer.alloc(4096, 'p');
const MIB = Buffer.alloc(2 ** 20, 'm');

/** Of all hosts together. */
const COUNTERS = {
  /** The kernel's requests to the mounts. */
  requests: ['mountMetric', 'holdfast_mount_request_seconds_count'],
  /** Each is a call to the leader, and a round trip from there to a follower. */
  queries: ['metric', 'holdfast_raft_read_barrier_seconds_count'],
  commits: ['metric', 'holdfast_raft_propose_seconds_count'],
  logFlushes: ['metric', 'holdfast_wal_flush_seconds_count'],
  chunkCopies: ['metric', 'holdfast_chunks_stored'],
} as const;

type Costs = Record<keyof typeof COUNTERS, number>;

// Synchronous calls are fine here: the mounts are served by other processes.
describe('each operation costs no more than it did, when', () => {
  let cluster: LocalCluster;
  beforeAll(async () => {
    cluster = await startLocalCluster({ peers: 3 });
    await cluster.untilSettled();
  });
  afterAll(() => cluster?.close());

  async function counted(): Promise<Costs> {
    const sums = Object.entries(COUNTERS).map(async ([cost, [read, name]]) => {
      const ofPeers = await Promise.all(cluster.peers.map((peer) => peer[read](name)));
      return [cost, ofPeers.reduce((sum, count) => sum + count)];
    });
    return Object.fromEntries(await Promise.all(sums)) as Costs;
  }

  /**
   * Runs `act` so many times, and expects at most these costs for each. `eachSecond` is for work that a timer paces, of which a slow
   * machine does more for the same operations.
   */
  async function expectCosts(
    times: number,
    act: (turn: number) => void,
    most: Costs,
    eachSecond: Partial<Costs> = {},
  ) {
    const before = await counted();
    const startMs = performance.now();
    for (let turn = 0; turn < times; turn++) act(turn);
    await until('all is sent', async () => {
      return (await cluster.peer(0).mountMetric('holdfast_mount_unsent_changes')) === 0;
    });
    const after = await counted();
    const seconds = (performance.now() - startMs) / 1_000;
    for (const cost of Object.keys(most) as (keyof Costs)[]) {
      const spent = after[cost] - before[cost] - seconds * (eachSecond[cost] ?? 0);
      expect.soft(spent / times, cost).toBeLessThanOrEqual(most[cost]);
    }
  }

  /** Makes a volume of which the first host has the write delegation. */
  async function delegated(name: string): Promise<string> {
    const volume = await cluster.volume(name);
    const count = () => cluster.peer(0).mountMetric('holdfast_mount_delegated_volumes');
    const before = await count();
    await until(`${name} is delegated`, async () => {
      fs.writeFileSync(join(volume, 'first'), 'x');
      return (await count()) > before;
    });
    return volume;
  }

  it('one host makes small files, and reads them', async () => {
    const volume = await delegated('small');
    await expectCosts(1_000, (turn) => fs.writeFileSync(join(volume, `${turn}`), PAGE), {
      requests: 5.5,
      queries: 0.1,
      commits: 0.2,
      logFlushes: 0.5,
      chunkCopies: 0.5,
    });
    await expectCosts(1_000, (turn) => void fs.readFileSync(join(volume, `${turn}`)), {
      requests: 6.4,
      queries: 0.1,
      commits: 0.2,
      logFlushes: 0.5,
      chunkCopies: 0.1,
    });
  });

  it('one host writes a large file, and then syncs pages of it as a database does', async () => {
    const file = fs.openSync(join(await delegated('large'), 'file'), 'w');
    try {
      await expectCosts(64, () => void fs.writeSync(file, MIB), {
        // The kernel passes 256 pages at a time, and the buffer begins within one.
        requests: 2.5,
        queries: 0.5,
        commits: 0.9,
        logFlushes: 2.7,
        chunkCopies: 3.5,
      });
      const overwrite = (turn: number): void => {
        fs.writeSync(file, PAGE, 0, PAGE.length, ((turn * 7_919) % 16_384) * PAGE.length);
        fs.fdatasyncSync(file);
      };
      await expectCosts(1_000, overwrite, {
        requests: 2.5,
        queries: 0.1,
        commits: 0.3,
        logFlushes: 0.9,
        chunkCopies: 0.3,
      });
    } finally {
      fs.closeSync(file);
    }
  });

  it('an archive of files that are too large for the log is imported', async () => {
    const tree = fs.mkdtempSync(join(cluster.root, 'tree-'));
    const content = (file: number): Buffer => Buffer.alloc(48 * 1024, `file ${file}`);
    for (let file = 0; file < 500; file++) fs.writeFileSync(join(tree, `${file}`), content(file));
    execFileSync('tar', ['-cf', `${tree}.tar`, '-C', tree, '.']);
    const before = await counted();
    await cluster.peer(0).holdfast('volume', 'import', 'imported', `${tree}.tar`);
    const after = await counted();
    expect((after.chunkCopies - before.chunkCopies) / 500).toBeLessThanOrEqual(0.9);
    expect((after.commits - before.commits) / 500).toBeLessThanOrEqual(0.5);
    for (let file = 0; file < 500; file++) {
      const read = fs.readFileSync(join(cluster.peer(1).mountPath, 'imported', `${file}`));
      expect(read.equals(content(file)), `file ${file}`).toBe(true);
    }
  });

  it('one host hands files to another', async () => {
    const here = join(await cluster.volume('queue'), 'jobs');
    const there = join(cluster.peer(1).mountPath, 'queue', 'jobs');
    fs.mkdirSync(here);
    const handOver = (turn: number): void => {
      fs.writeFileSync(join(here, 'new'), `${turn}`);
      fs.renameSync(join(here, 'new'), join(here, 'job'));
      expect(fs.readFileSync(join(there, 'job'), 'utf8')).toBe(`${turn}`);
    };
    await until('the directory is no-cache', async () => {
      for (let turn = 0; turn < 10; turn++) handOver(turn);
      return (await cluster.peer(0).mountMetric('holdfast_mount_no_cache_answers_total')) > 100;
    });
    const most = {
      requests: 25,
      // Nine, and up to seven permission checks if their caller is not asleep in time.
      queries: 17,
      commits: 3.3,
      logFlushes: 9.9,
      chunkCopies: 0.1,
    };
    // Both hosts release the replaced files four times a second.
    await expectCosts(200, handOver, most, { commits: 8, logFlushes: 24 });
  });
});
