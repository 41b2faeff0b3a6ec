import { describe, expect, it, vi } from 'vitest';
import { type PathHost, withTwoHosts } from './path-host.ts';
import { pause } from './virtual-time.ts';

const SETTLING_MS = 12_000;
const COUNTED_MS = 3_000;
/** More than are left to peeks. */
const TASKS = Array.from('abcdefghi', (name) => `/jobs/${name}`);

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

async function jobsOn(host: PathHost, leavesHolds = true) {
  const node = await host.node('/jobs');
  const page = await host.call((by) =>
    host.files.readDirectory(node, 0, 9, { ...by, leavesHolds }),
  );
  return page.entries;
}

describe('the directory above a hold', () => {
  it('is listed without ending the hold, and a lookup then tells the present', () =>
    withTwoHosts(async (a, b) => {
      await settle(a, () => jobsOn(b));
      const { returns } = a;
      await work(a, COUNTED_MS, () => jobsOn(b));
      expect(await jobsOn(b)).toMatchObject([{ name: 'a', isHeld: true, validMs: 0 }]);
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

  it('has all its holds recalled together when a second listed one is looked up', () =>
    withTwoHosts(async (a, b) => {
      for (const path of ['/jobs', ...TASKS]) await a.make(path, 'directory');
      const held = async () => (await jobsOn(b)).filter(({ isHeld }) => isHeld).length;
      await work(a, SETTLING_MS, held, TASKS);
      expect(await held()).toBe(9);
      await b.stat('/jobs/c');
      expect(await held()).toBe(9);
      await work(a, COUNTED_MS, held, TASKS);
      expect(await held()).toBe(9);
      await b.stat('/jobs/c');
      await b.stat('/jobs/b');
      expect(await held()).toBe(0);
    }));

  it('has a few holds recalled together too, but only while the host gets no peeks', () =>
    withTwoHosts(async (a, b) => {
      const tasks = TASKS.slice(0, 3);
      for (const path of ['/jobs', ...tasks]) await a.make(path, 'directory');
      await work(a, SETTLING_MS, () => jobsOn(b), tasks);
      for (let look = 0; look < 30; look++) await b.stat('/jobs/a');
      const held = async () => (await jobsOn(b)).filter(({ isHeld }) => isHeld).length;
      for (const left of [0, 3]) {
        // These changes keep the other host from holding all of /jobs.
        await work(a, 7_000, () => b.make(`/jobs/${files++}`), tasks);
        expect(await held()).toBe(3);
        for (const task of ['/jobs/a', '/jobs/b']) await b.stat(task);
        expect(await held()).toBe(left);
      }
    }));

  it('has them recalled together as soon as the holder refuses a peek', () =>
    withTwoHosts(async (a, b) => {
      const tasks = TASKS.slice(0, 3);
      for (const path of ['/jobs', ...tasks]) await a.make(path, 'directory');
      await work(a, SETTLING_MS, () => jobsOn(b), tasks);
      const working = work(a, COUNTED_MS, () => b.stat('/jobs'), tasks);
      expect(await jobsOn(b)).toMatchObject(tasks.map(() => ({ isHeld: true })));
      vi.spyOn(a.mount.writeBehind, 'allowPeek').mockResolvedValue(false);
      // The answers are slow, so the first task goes on before they are here.
      const { writeBehind } = b.mount;
      const view = writeBehind.view.bind(writeBehind);
      writeBehind.view = (...how) => view(...how).then((one) => pause(100).then(() => one));
      await b.stat('/jobs/a');
      for (const { validMs } of await jobsOn(b)) expect(validMs).toBeGreaterThan(0);
      await working;
    }));

  it('stays cached while `ls -l` goes through it, although the holder works on', () =>
    withTwoHosts(async (a, b) => {
      for (const path of ['/jobs', ...TASKS]) await a.make(path, 'directory');
      await work(a, SETTLING_MS, () => jobsOn(b), TASKS);
      for (const nlink of [3, 4]) {
        await a.make(`/jobs/c/sub${nlink}`, 'directory');
        const working = work(a, COUNTED_MS, () => b.stat('/jobs'), TASKS);
        expect(await jobsOn(b)).toMatchObject(TASKS.map(() => ({ isHeld: true })));
        const { recalls } = b;
        for (const task of TASKS) await b.stat(task).then(() => pause(12));
        expect((await b.stat('/jobs/c')).attributes.nlink).toBe(nlink);
        expect(b.recalls).toBe(recalls);
        await working;
      }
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
