/** `pnpm bench --against`: Holdfast and other file systems on this machine, measured in turn. */
import { mkdirSync } from 'node:fs';
import { cpus, loadavg, release, totalmem } from 'node:os';
import { join } from 'node:path';
import { type Figure, timed } from '@holdfast/host/bench/figures';
import { stopReason } from '@holdfast/host/stop-signal';
import { installPrograms } from '../../../scripts/debian-packages.mjs';
import { command } from '../../applications/processes.ts';
import { startLocalCluster } from '../../demo/local-cluster.ts';
import { attachBlockVolume } from '../block-volume.ts';
import type { Scale } from '../scale.ts';
import type { Workload } from '../workloads.ts';
import { bindfs } from './bindfs.ts';
import { cephfs } from './cephfs.ts';
import { ext4 } from './ext4.ts';
import { glusterfs } from './glusterfs.ts';
import { moosefs } from './moosefs.ts';
import { MeasuredPlace, type System } from './place.ts';
import { RoundsTime } from './rounds-time.ts';
import { markdownTable } from './table.ts';

/** In the order of the columns. */
export const SYSTEMS: Readonly<Record<string, System>> = {
  glusterfs,
  cephfs,
  moosefs,
  bindfs,
  ext4,
};

/** What workloads need of Debian's packages, each with a program that it brings. */
const PROGRAMS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  dbench: { dbench: 'dbench' },
  postgresql: { postgresql: '/usr/lib/postgresql/*/bin/initdb' },
};

/** What is compared, and how often. */
interface Comparison {
  readonly systems: readonly System[];
  readonly workloads: readonly (readonly [string, Workload])[];
  readonly scale: Scale;
  readonly rounds: number;
}

/** One system that is measured; without a directory it did not start. */
interface Contender {
  readonly title: string;
  readonly directory: string | undefined;
  readonly figures: Record<string, Figure[]>;
  readonly time: RoundsTime;
}

/** Ends what was started, in turn. */
type Endings = (() => Promise<void>)[];

/** Starts all systems, measures them in turn, ends them, and prints a table in Markdown. */
export async function compareSystems(comparison: Comparison): Promise<void> {
  const { systems, workloads, rounds } = comparison;
  const stop = stopReason((signal) => `stopped by ${signal}; nothing is left behind`);
  stop.addEventListener('abort', () => console.error('bench: stopping and cleaning up'));
  const scale = {
    ...comparison.scale,
    partMsMax: comparison.scale.comparedPartMsMax,
    signal: stop,
  };
  const load = loadavg()[0]?.toFixed(1);
  const endings: Endings = [];
  try {
    for (const [title] of workloads) install({ title, packages: PROGRAMS[title] ?? {} });
    const contenders = await startAll(comparison, stop, endings);
    for (let round = 1; round <= rounds; round++) {
      for (const [name, workload] of workloads) {
        console.error(`bench: ${name}, round ${round} of ${rounds}`);
        for (const contender of contenders) {
          if (!contender.time.allows(name)) continue;
          const ms = await timed(() => measure(contender, `round-${round}`, workload, scale));
          contender.time.spent(name, ms);
          console.error(`  ${contender.title} took ${(ms / 1000).toFixed(1)} s`);
        }
      }
    }
    console.log(
      `${conditions(rounds)}, load ${load} before.\n\n${markdownTable(contenders, rounds)}\n`,
    );
    if (rounds > 1)
      console.log('In square brackets: the rounds of a system that had time for fewer.');
    for (const { remark } of systems) if (remark !== undefined) console.log(remark);
  } catch (error) {
    if (!stop.aborted) throw error;
    process.exitCode = 1;
  } finally {
    for (const end of endings.reverse())
      await end().catch((error: unknown) => console.error(`bench: ${messageOf(error)}`));
    if (stop.aborted) console.error(`bench: ${messageOf(stop.reason)}`);
  }
}

/** Starts Holdfast and the others, one after the other. */
async function startAll(
  { systems, scale }: Comparison,
  stop: AbortSignal,
  endings: Endings,
): Promise<Contender[]> {
  // Before anything runs, since this process does nothing else while apt works.
  const installed = systems.filter(install);
  stop.throwIfAborted();
  const cluster = await startLocalCluster({
    peers: 3,
    discovery: true,
    detached: true, // or a workload would wait for peers that Ctrl-C has ended
    report: console.error,
  });
  endings.push(() => cluster.close());
  await cluster.untilSettled();
  const own = {
    'Holdfast, file': await cluster.volume('bench'),
    'Holdfast, block': await attachBlockVolume(cluster.peer(0), 'block'),
  };
  endings.push(async () => void (await cluster.peer(0).holdfast('volume', 'detach', 'block')));
  const contenders: Contender[] = Object.entries(own).map(([title, directory]) => {
    return { title, directory, figures: {}, time: new RoundsTime(Number.POSITIVE_INFINITY) };
  });
  for (const system of systems) {
    stop.throwIfAborted();
    const directory = installed.includes(system) ? await start(system, stop, endings) : undefined;
    const time = new RoundsTime(scale.roundsMsMax);
    contenders.push({ title: system.title, directory, figures: {}, time });
  }
  return contenders;
}

/** Whether its packages are there, now at least. */
function install({ title, packages }: Pick<System, 'title' | 'packages'>): boolean {
  try {
    installPrograms(packages, {
      why: `to measure ${title}`,
      say: console.error,
      refuse: (sentence) => {
        throw new Error(sentence);
      },
    });
    return true;
  } catch (error) {
    console.error(`bench: no figures of ${title}, it cannot be installed: ${messageOf(error)}`);
    return false;
  }
}

/** Resolves with a directory on the system, or without one when it does not start. */
async function start(
  system: System,
  stop: AbortSignal,
  endings: Endings,
): Promise<string | undefined> {
  const place = new MeasuredPlace(stop);
  endings.push(() => place.close());
  try {
    await place.connect();
    const directory = await system.start(place);
    console.error(`${system.title} runs: ${directory}`);
    return directory;
  } catch (error) {
    stop.throwIfAborted();
    console.error(`bench: no column for ${system.title}, it did not start: ${messageOf(error)}`);
    console.error(place.lastWords());
    await place.close();
    return undefined;
  }
}

/** Runs a workload; one that fails leaves its cell empty. */
async function measure(
  { title, directory, figures }: Contender,
  round: string,
  workload: Workload,
  scale: Scale,
): Promise<void> {
  if (directory === undefined) return;
  try {
    // What the one before has left to write must not slow this one.
    await command('sync', []);
    const path = join(directory, round);
    mkdirSync(path, { recursive: true });
    for (const [name, figure] of Object.entries(await workload(path, scale))) {
      figures[name] = [...(figures[name] ?? []), figure];
      console.error(`  ${title}, ${name}: ${figure.value.toPrecision(3)} ${figure.unit}`);
    }
  } catch (error) {
    scale.signal?.throwIfAborted();
    console.error(`bench: ${title} failed: ${messageOf(error)}`);
  }
}

function conditions(rounds: number): string {
  const day = new Date().toISOString().slice(0, 10);
  const memory = Math.round(totalmem() / 2 ** 30);
  const machine = `${cpus().length} cores, ${memory} GiB of memory, Linux ${release()}`;
  return `Measured on ${day}: ${machine}; median of ${rounds} rounds`;
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
