import { describe, expect, it } from 'vitest';
import { type PathHost, withTwoHosts } from './path-host.ts';
import { pause } from './virtual-time.ts';

const DIRECTORIES = 64;

type Step = (host: PathHost, index: number) => Promise<unknown>;
type Past = (a: PathHost, b: PathHost) => Promise<unknown>;

/** Answers how many steps were made. */
async function repeat(host: PathHost, step: Step, forMs: number): Promise<number> {
  let steps = 0;
  for (const endMs = performance.now() + forMs; performance.now() < endMs; steps++) {
    await step(host, steps);
    await pause(20);
  }
  return steps;
}

let names = 0;
const makeIn = (host: PathHost, directory: string) => host.make(`${directory}/${++names}`);

const lock: Step = async (host) => {
  await host.flock('/lock', 'write');
  await host.flock('/lock', 'unlock');
};
const spread: Step = (host, index) => makeIn(host, `/${index % DIRECTORIES}`);
const replace: Step = async (host, index) => {
  await host.make(`/${index % DIRECTORIES}/new`);
  await host.move(`/${index % DIRECTORIES}/new`, `/${index % DIRECTORIES}/old`);
};
const look: Step = (host) => host.stat('/lock');

const hasRead: Past = (_, b) => repeat(b, look, 3_000);
const hasWorked: Past = (a, b) =>
  Promise.all([a, b].map((host, own) => repeat(host, () => makeIn(host, `/jobs/${own}`), 3_000)));
const hasShared: Past = async (a, b) => {
  const step: Step = (host) => makeIn(host, '/jobs').then(() => repeat(host, look, 100));
  await Promise.all([a, b].map((host) => repeat(host, step, 15_000)));
  expect((await a.stat('/jobs')).attributes.isNoCache).toBe(true);
};

async function prepare(host: PathHost): Promise<void> {
  for (const name of ['jobs', 'jobs/0', 'jobs/1', ...Array(DIRECTORIES).keys()])
    await host.make(`/${name}`, 'directory');
  for (let index = 0; index < DIRECTORIES; index++) await host.make(`/${index}/old`);
  await host.make('/lock');
}

describe('a host that is left alone', () => {
  it.each<[string, Step, Past]>([
    ['only locks, after another has read', lock, hasRead],
    ['works in many directories, after another has worked', spread, hasWorked],
    ['only locks, after both have changed one directory', lock, hasShared],
    ['replaces files, after another has worked', replace, hasWorked],
  ])('sends batches again when it %s', (_, step, past) =>
    withTwoHosts(async (a, b, shard) => {
      await prepare(a);
      await past(a, b);
      await pause(60_000);
      await repeat(a, step, 12_000);
      const before = shard.commits;
      const steps = await repeat(a, step, 3_000);
      expect(a.mount.volume.delegation.isWhole).toBe(true);
      // The other host still releases removed files, in a commit for each batch.
      expect((shard.commits - before) / steps).toBeLessThan(0.3);
    }),
  );

  it('holds the volume again when it only locks an open file, after another has written', () =>
    withTwoHosts(async (a, b) => {
      await prepare(a);
      const node = await a.node('/lock');
      await b.make('/other');
      await repeat(a, () => a.flock(node, 'write').then(() => a.flock(node, 'unlock')), 30_000);
      expect(a.mount.volume.delegation.isWhole).toBe(true);
    }));

  it('takes no cache from one that still reads it', () =>
    withTwoHosts(async (a, b) => {
      await prepare(a);
      await hasRead(a, b);
      const before = b.recalls;
      const seldom: Step = (host, index) => look(host, index).then(() => pause(5_000));
      await Promise.all([repeat(a, lock, 30_000), repeat(b, seldom, 30_000)]);
      expect(b.recalls).toBe(before);
    }));
});
