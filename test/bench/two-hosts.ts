/** Ways in which programs on two hosts share one volume. */
import { mkdir, readFile, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Figure, operationsPerSecond } from '@holdfast/host/bench/figures';
import type { Figures } from '@holdfast/host/bench/workloads';
import type { Scale } from './scale.ts';

const PAGE = Buffer.alloc(4096, 'y');
const SITE_FILES = 200;
/** Milliseconds between two uploads. */
const UPLOAD_PAUSE_MS = 500;

type Step = (turn: number) => Promise<unknown>;

/** One directory, as each of two hosts sees it. */
export type Shared = readonly [here: string, there: string];

/** Without a second host, there are no figures. */
export async function twoHosts(_own: string, scale: Scale, shared?: Shared): Promise<Figures> {
  if (shared === undefined) return {};
  const [here, there] = shared;
  for (const name of ['one', 'two', 'both', 'site/code', 'site/uploads', 'queue'])
    await mkdir(join(here, name), { recursive: true });
  for (let file = 0; file < SITE_FILES; file++)
    await writeFile(join(here, `site/code/${file}`), PAGE);
  const create =
    (root: string, prefix: string): Step =>
    (turn) =>
      writeFile(join(root, `${prefix}${turn}`), PAGE);
  const upload: Step = (turn) =>
    create(here, 'site/uploads/')(turn).then(() => sleep(UPLOAD_PAUSE_MS));
  const serve: Step = (turn) => readFile(join(there, `site/code/${turn % SITE_FILES}`));
  let staleCount = 0;
  const handOver: Step = async (turn) => {
    await writeFile(join(here, 'queue/new'), String(turn));
    await rename(join(here, 'queue/new'), join(here, 'queue/job'));
    const seen = await readFile(join(there, 'queue/job'), 'utf8').catch(() => undefined);
    if (seen !== String(turn)) staleCount += 1;
  };
  const figures = {
    'two hosts create files, a directory each': await rateOf(scale, [
      create(here, 'one/'),
      create(there, 'two/'),
    ]),
    'two hosts create files in one directory': await rateOf(scale, [
      create(here, 'both/a'),
      create(there, 'both/b'),
    ]),
    'a site is read while uploads arrive': (
      await Promise.all([rateOf(scale, [serve]), rateOf(scale, [upload])])
    )[0],
    'one host hands a file to another': await rateOf(scale, [handOver]),
  };
  if (staleCount > 0) console.error(`  ${there} showed an old file ${staleCount} times`);
  return figures;
}

/** Repeats each step for the time of a run, after half as long to warm up. Counts all together. */
async function rateOf({ runSeconds, signal }: Scale, steps: readonly Step[]): Promise<Figure> {
  const fromMs = performance.now() + runSeconds * 500;
  const untilMs = fromMs + runSeconds * 1000;
  let count = 0;
  await Promise.all(
    steps.map(async (step) => {
      for (let turn = 0; performance.now() < untilMs; turn++) {
        signal?.throwIfAborted();
        await step(turn);
        if (performance.now() > fromMs) count += 1;
      }
    }),
  );
  return operationsPerSecond(count, performance.now() - fromMs);
}
