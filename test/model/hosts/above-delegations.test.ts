import { describe, expect, it } from 'vitest';
import { type PathHost, withTwoHosts } from './path-host.ts';
import { pause } from './virtual-time.ts';

const SETTLING_MS = 12_000;
const COUNTED_MS = 3_000;

let files = 0;

/** For some time a host makes files in the directories of its tasks, while `beside` is done four times a second. */
async function work(
  host: PathHost,
  ms: number,
  beside: () => Promise<unknown>,
  tasks = ['/jobs/a'],
): Promise<void> {
  const endMs = performance.now() + ms;
  const every = async (pauseMs: number, act: () => Promise<unknown>): Promise<void> => {
    while (performance.now() < endMs) await Promise.all([act(), pause(pauseMs)]);
  };
  const jobs = await host.node('/jobs');
  const step = async (): Promise<void> => {
    // As the kernel does, to check the permissions on the way.
    await host.call((context) => host.files.getAttributes(jobs, context));
    for (const task of tasks) await host.make(`${task}/${files++}`);
  };
  await Promise.all([every(4 * tasks.length, step), every(250, beside)]);
}

async function settle(host: PathHost, beside: () => Promise<unknown>): Promise<void> {
  for (const path of ['/jobs', '/jobs/a']) await host.make(path, 'directory');
  await work(host, SETTLING_MS, beside);
}

async function jobsOn(host: PathHost, leavesDelegations = true) {
  const node = await host.node('/jobs');
  const page = await host.call((by) =>
    host.files.readDirectory(node, 0, 9, { ...by, leavesDelegations }),
  );
  return page.entries;
}

describe('the directory above a hold', () => {
  it('is listed without ending the hold, and a lookup then tells the present', () =>
    withTwoHosts(async (a, b) => {
      await settle(a, () => jobsOn(b));
      const { returns } = a;
      await work(a, COUNTED_MS, () => jobsOn(b));
      expect(await jobsOn(b)).toMatchObject([{ name: 'a', isDelegated: true, validMs: 0 }]);
      expect(a.returns).toBe(returns);
      await a.make('/jobs/a/last', 'directory');
      expect((await b.stat('/jobs/a')).attributes.nlink).toBe(3);
    }));

  it('is listed with present attributes for a caller that needs them', () =>
    withTwoHosts(async (a, b) => {
      await settle(a, () => jobsOn(b));
      await a.make('/jobs/a/last', 'directory');
      expect(await jobsOn(b, false)).toMatchObject([{ attributes: { nlink: 3 } }]);
    }));

  it('shows the present of each entry to `ls -l`, although the holder works on', () =>
    withTwoHosts(async (a, b) => {
      const tasks = ['/jobs/a', '/jobs/b', '/jobs/c'];
      for (const path of ['/jobs', ...tasks]) await a.make(path, 'directory');
      await work(a, SETTLING_MS, () => jobsOn(b), tasks);
      for (const task of tasks) await a.make(`${task}/sub`, 'directory');
      const working = work(a, COUNTED_MS, () => b.stat('/jobs'), tasks);
      expect(await jobsOn(b)).toMatchObject(tasks.map(() => ({ isDelegated: true })));
      for (const task of tasks) expect((await b.stat(task)).attributes.nlink).toBe(3);
      await working;
    }));

  it('may be changed all the time, and the holder still caches the rest', () =>
    withTwoHosts(async (a, b) => {
      const change = () => b.make(`/jobs/${files++}`);
      await settle(a, change);
      await work(a, COUNTED_MS, async () => {
        await change();
        expect((await a.stat('/')).validMs).toBeGreaterThan(0);
      });
    }));
});
