// @module-tag long
import { DELEGATION_TUNING, LIMITS, type PeerNumber } from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { type PathHost, withTwoHosts } from './path-host.ts';
import type { TestShard } from './shard.ts';
import { pause } from './virtual-time.ts';

/** On each host: more than it gets subtrees on trial. */
const TASKS = 20;
const STEP_MS = 200;
const SETTLING_STEPS = 25;

type Step = (host: PathHost, own: string, index: number) => Promise<void>;
/** Has all tasks do so many steps, and tells the commits for one step of one task. */
type Work = (steps: number) => Promise<number>;

const makesFiles: Step = (host, own, index) =>
  index === 0 ? host.make(own, 'directory') : host.make(`${own}/${index}`);
const writesLog: Step = (host, own, index) =>
  index === 0 ? host.make(own) : host.write(own, 'line');

function withTasks(
  step: Step,
  play: (work: Work, shard: TestShard, a: PathHost) => Promise<void>,
): Promise<void> {
  return withTwoHosts(async (a, b, shard) => {
    await a.make('/jobs', 'directory');
    const tasks = Object.entries({ a, b }).flatMap(([name, host]) =>
      Array.from({ length: TASKS }, (_, task) => ({ host, own: `/jobs/${name}${task}`, done: 0 })),
    );
    const work: Work = async (steps) => {
      const { commits } = shard;
      await Promise.all(
        tasks.map(async (task, number) => {
          await pause((number % TASKS) * (STEP_MS / TASKS));
          for (let left = steps; left > 0; left--)
            await Promise.all([step(task.host, task.own, task.done++), pause(STEP_MS)]);
        }),
      );
      return (shard.commits - commits) / (steps * tasks.length);
    };
    await play(work, shard, a);
  });
}

describe('many tasks on each host', () => {
  it.each([
    ['a directory', makesFiles],
    ['a log beside those of the others', writesLog],
  ])('send their changes in batches when each has %s', (_, step) =>
    withTasks(step, async (work) => {
      await work(SETTLING_STEPS);
      expect(await work(5)).toBeLessThan(0.1);
    }),
  );

  it('return their directories together, and get them again', () =>
    withTasks(makesFiles, async (work, shard, a) => {
      await work(SETTLING_STEPS);
      const [{ returns }, { commits }] = [a, shard];
      await shard.recallAll();
      expect(a.returns - returns).toBeLessThan(4);
      expect(shard.commits - commits).toBeLessThan(TASKS);
      await work(2);
      expect(await work(5)).toBeLessThan(0.1);
    }));

  it('lose all their directories by one replay when their mount daemon does not come back', () =>
    withTasks(makesFiles, async (work, shard, a) => {
      await work(SETTLING_STEPS);
      for (let round = 0; round < 10; round++) {
        await a.write('/jobs/a0/1', 'synced');
        const node = await a.node('/jobs/a0/1');
        await a.call((context) => a.files.sync(node, { dataOnly: false }, context));
      }
      const { leases } = shard.service(1 as PeerNumber);
      const { sessionId } = a.mount;
      a.mount.wire.cut();
      const channel = { notify() {} };
      await leases.heard(sessionId, channel, { hasSuccessor: true });
      leases.left(channel, { isHostAlive: true });
      await shard.recallAll();
      expect(shard.intents.reads).toBe(1);
      a.mount.wire.mend();
    }));

  it('get their directories in a tree that has become no-cache, which is then cached again', () =>
    withTasks(makesFiles, async (work, shard, a) => {
      await shard.run({ op: 'stop-caching', ino: (await a.node('/jobs')).ino, isTree: true });
      await work(3 * SETTLING_STEPS);
      expect(await work(5)).toBeLessThan(0.1);
      expect((await a.stat('/jobs')).attributes.isNoCache).toBeUndefined();
    }));
});

it('delegates a new directory to a host whose finished tasks have left it the most subtrees', () =>
  withTwoHosts(async (a, b) => {
    const { delegation } = a.mount.volume;
    const own = Array.from({ length: LIMITS.delegatedDirectoriesMax }, (_, task) => `/${task}`);
    for (const path of [...own, '/later']) await b.make(path, 'directory');
    // The other host keeps using the root, so that the volume is never delegated as a whole.
    let made = 0;
    const round = async (directories: readonly string[]): Promise<void> => {
      await b.make(`/b${made++}`);
      await Promise.all([...directories.map((one) => a.make(`${one}/${made}`)), pause(STEP_MS)]);
    };
    while (delegation.directories.size < own.length) await round(own);
    await pause(2 * DELEGATION_TUNING.windowMs);
    for (let step = 0; step < SETTLING_STEPS; step++) await round(['/later']);
    expect(delegation.covers((await a.node('/later')).ino)).toBe(true);
  }));
