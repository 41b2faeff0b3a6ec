// @module-tag long
import { describe, expect, it } from 'vitest';
import { type PathHost, withTwoHosts } from './path-host.ts';
import { pause } from './virtual-time.ts';

const STEP_MS = 10;
const SETTLING_STEPS = 1_000;
const COUNTED_STEPS = 200;

/** What a task does again and again; `own` is its name. */
type Step = (host: PathHost, own: string, index: number) => Promise<void>;

/** What a step costs after two tasks have had time to find their places. `paths` are made first, with each task's name for `*`. */
async function costOf(paths: readonly string[], step: Step, settlingSteps = SETTLING_STEPS) {
  const cost = { commits: 0, returns: 0 };
  await withTwoHosts(async (a, b, shard) => {
    const all = paths.flatMap((path) => ['a', 'b'].map((own) => path.replace('*', own)));
    for (const path of new Set(all)) await a.make(path, path.includes('.') ? 'file' : 'directory');
    const work = (first: number, count: number) =>
      Promise.all(
        Object.entries({ a, b }).map(async ([own, host]) => {
          for (let index = first; index < first + count; index++) {
            await step(host, own, index);
            await pause(STEP_MS);
          }
        }),
      );
    await work(0, settlingSteps);
    const [commits, returns] = [shard.commits, a.returns + b.returns];
    await work(settlingSteps, COUNTED_STEPS);
    cost.commits = (shard.commits - commits) / (2 * COUNTED_STEPS);
    cost.returns = (a.returns + b.returns - returns) / (2 * COUNTED_STEPS);
  });
  return cost;
}

const underLock =
  (path: string): Step =>
  async (host, own, index) => {
    await host.flock(path.replace('*', own), 'write');
    await host.make(`/${own}/${index}`);
    await host.flock(path.replace('*', own), 'unlock');
  };

describe('tasks on two hosts', () => {
  it.each<[string, string[], Step]>([
    [
      'moves files from one directory of its own into another',
      ['/tmp', '/tmp/*', '/done', '/done/*'],
      async (host, own, index) => {
        await host.make(`/tmp/${own}/new`);
        await host.move(`/tmp/${own}/new`, `/done/${own}/${index}`);
      },
    ],
    [
      'writes two logs in turn, beside those of the other',
      ['/*.0', '/*.1'],
      (host, own, index) => host.write(`/${own}.${index % 2}`, 'line'),
    ],
    ['locks a file of its own beside its directory', ['/*', '/*.lock'], underLock('/*.lock')],
    [
      'makes a file above its directory now and then',
      ['/*'],
      (host, own, index) => host.make(`/${own}${index % 50 === 0 ? '-' : '/'}${index}`),
    ],
    [
      'has worked in more directories than it can hold',
      Array.from({ length: 26 }, (_, day) => `/*${day}`),
      (host, own, index) => host.make(`/${own}${Math.min(25, Math.floor(index / 20))}/${index}`),
    ],
  ])('send their changes in batches when each %s', async (_, paths, step) => {
    expect((await costOf(paths, step)).commits).toBeLessThan(0.2);
  });

  it.each<[string, Step]>([
    [
      'moves a result out of its directory',
      async (host, own, index) => {
        await host.make(`/${own}/${index}`);
        if (index % 40 === 0) await host.move(`/${own}/${index}`, `/${own}.out`);
      },
    ],
    [
      'renames its directory and begins a new one',
      async (host, own, index) => {
        await host.make(`/${own}/${index}`);
        if (index % 40 !== 0) return;
        await host.move(`/${own}`, `/${own}-${index}`);
        await host.make(`/${own}`, 'directory');
      },
    ],
    [
      'makes, uses and renames a second directory',
      async (host, own, index) => {
        await host.make(`/${own}/${index}`);
        if (index % 40 !== 0) return;
        await host.make(`/${own}-new`, 'directory');
        await host.make(`/${own}-new/file`);
        await host.move(`/${own}-new`, `/${own}-${index}`);
      },
    ],
  ])('go on in batches when one now and then %s', async (_, ofA) => {
    const step: Step = (host, own, index) =>
      own === 'a' ? ofA(host, own, index) : host.make(`/${own}/${index}`);
    expect((await costOf(['/*'], step)).commits).toBeLessThan(0.2);
  });

  it('give up no directory that is in use for another', async () => {
    const paths = Array.from({ length: 18 }, (_, task) => `/*${task}`);
    const step: Step = (host, own, index) => host.make(`/${own}${index % 18}/${index}`);
    // Renewing the first grant's inode numbers looks like a return, so that has to be over.
    expect((await costOf(paths, step, 1.5 * SETTLING_STEPS)).returns).toBe(0);
  });

  it('give up the directories of finished tasks for many new ones side by side', async () => {
    const paths = Array.from({ length: 26 }, (_, task) => `/*${task}`);
    const step: Step = async (host, own, index) => {
      const task = index < 200 ? index % 16 : 16 + (index % 10);
      await host.make(`/${own}${task}/${index}`);
      await host.write(`/${own}${task}/${index}`, 'line');
    };
    expect((await costOf(paths, step)).commits).toBeLessThan(0.2);
  });

  /** Both begin in directories of their own. Then one goes on in `above`, and the other does `ofB`. */
  const movingUp = (above: string, ofB: (host: PathHost) => Promise<unknown>) =>
    costOf(['/jobs', '/jobs/*'], async (host, own, index) => {
      if (index < 100) await host.make(`/jobs/${own}/${index}`);
      else await (own === 'a' ? host.make(`${above}/${index}`) : ofB(host));
    });

  it.each(['/jobs', ''])(
    'leave "%s/" to the other when one has finished below it',
    async (above) => {
      expect((await movingUp(above, async () => {})).commits).toBeLessThan(0.2);
    },
  );

  it('keep a directory that is still read, though the other works above it', async () => {
    let wasLost = false;
    await movingUp('', async (host) => {
      await host.stat('/jobs/b/0');
      wasLost ||= host.mount.volumes.holdings.delegatedVolumes === 0;
    });
    expect(wasLost).toBe(false);
  });

  it('stop asking for a file that both lock', async () => {
    expect((await costOf(['/*', '/all.lock'], underLock('/all.lock'))).returns).toBe(0);
  });
});
