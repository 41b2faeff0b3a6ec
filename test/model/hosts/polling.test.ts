import { describe, expect, it } from 'vitest';
import { type PathHost, withTwoHosts } from './path-host.ts';
import { pause } from './virtual-time.ts';

const SETTLING_MS = 8_000;
const COUNTED_MS = 3_000;

/** Makes what a worker does again and again. */
type Worker = (host: PathHost) => Promise<(index: number) => Promise<unknown>>;

const makesFiles: Worker = async (host) => (index) => host.make(`/job/${index}`);
const writesLog: Worker = async (host) => {
  const [log, how] = [await host.node('/job/log'), { append: true, killPrivileges: false }];
  return () => host.call((context) => host.files.write(log, 0, Buffer.from('line'), how, context));
};

/** One host works in `/job`, and the other looks at `polled` once a second, as `tail -f` does. `isReading`: it also keeps reading `/code`. */
async function costOf(worker: Worker, { isReading = false, polled = '/job/log' } = {}) {
  const cost = { commits: 0, uncachedReads: 0 };
  await withTwoHosts(async (a, b, shard) => {
    await a.make('/job', 'directory');
    for (const path of ['/job/log', '/code']) await a.make(path);
    const step = await worker(a);
    const read = async (): Promise<void> => {
      if (isReading && (await b.stat('/code')).validMs === 0) cost.uncachedReads += 1;
    };
    let steps = 0;
    const run = (ms: number) => {
      const endMs = performance.now() + ms;
      const every = async (pauseMs: number, act: () => Promise<unknown>): Promise<void> => {
        while (performance.now() < endMs) await Promise.all([act(), pause(pauseMs)]);
      };
      return Promise.all([
        every(2, () => step(steps++)),
        every(1_000, () => b.stat(polled)),
        every(10, read),
      ]);
    };
    await run(SETTLING_MS);
    const before = { commits: shard.commits, steps };
    cost.uncachedReads = 0;
    await run(COUNTED_MS);
    cost.commits = (shard.commits - before.commits) / (steps - before.steps);
  });
  return cost;
}

describe('beside a host that polls', () => {
  it('new files are sent in batches', async () => {
    expect((await costOf(makesFiles)).commits).toBeLessThan(0.25);
  });

  it('a worker is left alone when the looks are elsewhere', async () => {
    expect((await costOf(writesLog, { polled: '/code' })).commits).toBeLessThan(0.02);
  });

  it('a log is sent in batches, and the rest of the volume is nearly always cached', async () => {
    const { commits, uncachedReads } = await costOf(writesLog, { isReading: true });
    expect(commits).toBeLessThan(0.25);
    expect(uncachedReads).toBeLessThan(COUNTED_MS / 100);
  });
});
