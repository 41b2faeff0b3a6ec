/** `pnpm bench --against`: Holdfast and other file systems on this machine, measured in turn. */
import { mkdirSync } from 'node:fs';
import { cpus, loadavg, release, totalmem } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { percentile, timed } from '@holdfast/host/bench/figures';
import { stopReason } from '@holdfast/host/stop-signal';
import { installPrograms } from '../../../scripts/debian-packages.ts';
import { command } from '../../applications/processes.ts';
import type { Build } from '../idle.ts';
import type { Scale } from '../scale.ts';
import type { Workload } from '../workloads.ts';
import { bindfs } from './bindfs.ts';
import { cephfs } from './cephfs.ts';
import {
  BackgroundWork,
  machineUsage,
  nextSample,
  type Usage,
  untilIdle,
} from './deferred-work.ts';
import { ext4 } from './ext4.ts';
import { glusterfs } from './glusterfs.ts';
import { type Directories, type Endings, startHoldfast } from './holdfast.ts';
import { moosefs } from './moosefs.ts';
import { MeasuredPlace, type System } from './place.ts';
import { RoundsTime } from './rounds-time.ts';
import { type Cell, markdownTable } from './table.ts';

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
  steady: { postgresql: '/usr/lib/postgresql/*/bin/initdb' },
};

/** What is compared, and how often. */
interface Comparison {
  readonly systems: readonly System[];
  /** Another build of Holdfast, which gets columns of its own. */
  readonly beside: Build | undefined;
  readonly workloads: readonly (readonly [string, Workload])[];
  readonly scale: Scale;
  readonly rounds: number;
  /** Mbit/s of each host's link; undefined for the loopback. */
  readonly megabits: number | undefined;
}

/** One system that is measured; without directories it did not start. */
interface Contender {
  readonly title: string;
  readonly directories: Directories | undefined;
  readonly figures: Record<string, Cell[]>;
  readonly time: RoundsTime;
  /** Holdfast's two columns share one. */
  readonly background: BackgroundWork;
}

/** What all turns of a comparison have in common. */
interface Run {
  readonly contenders: readonly Contender[];
  readonly scale: Scale;
  /** What the machine uses in a second while all systems are idle. */
  readonly resting: Usage;
}

/** Samples of which the median is taken for that. */
const RESTING_SAMPLES = 5;
/** The pause before the idle cost is measured, and the time over which, as multiples of Scale.idleSeconds. */
const IDLE_AFTER_TIMES = 15;
const IDLE_FOR_TIMES = 10;
const IDLE = 'idle, all hosts together';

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
    const run = { contenders, scale, resting: await restingUsage(stop) };
    for (let round = 1; round <= rounds; round++) {
      for (const [name, workload] of workloads) {
        console.error(`bench: ${name}, round ${round} of ${rounds}`);
        for (const contender of contenders)
          await takeTurn(contender, { name, workload, round }, run);
      }
    }
    await measureIdle(run);
    console.log(
      `${conditions(comparison)}, load ${load} before.\n\n${markdownTable(contenders, rounds)}\n`,
    );
    console.log(backgroundLine(contenders));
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
  { systems, beside, scale, megabits }: Comparison,
  stop: AbortSignal,
  endings: Endings,
): Promise<Contender[]> {
  // Before anything runs, since this process does nothing else while apt works.
  const installed = systems.filter(install);
  stop.throwIfAborted();
  const columnsOf = async (name: string, build?: Build): Promise<Contender[]> => {
    const { directories, pids } = await startHoldfast(endings, megabits, build?.startLocalCluster);
    const background = new BackgroundWork(() => pids);
    return Object.entries(directories).map(([type, directories]) => {
      const time = new RoundsTime(Number.POSITIVE_INFINITY);
      return { title: `${name}, ${type}`, directories, figures: {}, time, background };
    });
  };
  const contenders = await columnsOf('Holdfast');
  if (beside !== undefined) contenders.push(...(await columnsOf('Other build', beside)));
  for (const system of systems) {
    stop.throwIfAborted();
    const place = new MeasuredPlace(stop);
    endings.push(() => place.close());
    contenders.push({
      title: system.title,
      directories: installed.includes(system)
        ? await start(system, place, megabits, stop)
        : undefined,
      figures: {},
      time: new RoundsTime(scale.roundsMsMax),
      background: new BackgroundWork(() => place.processes()),
    });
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

/** Resolves with undefined when the system does not start. */
async function start(
  system: System,
  place: MeasuredPlace,
  megabits: number | undefined,
  stop: AbortSignal,
): Promise<Directories | undefined> {
  try {
    await place.connect();
    const here = await system.start(place);
    const elsewhere = await system.mountAgain?.(place);
    if (megabits !== undefined)
      await place.limit((await system.remotePorts?.(place)) ?? [], megabits);
    console.error(`${system.title} runs: ${here}`);
    return { here, shared: elsewhere === undefined ? undefined : [here, elsewhere] };
  } catch (error) {
    stop.throwIfAborted();
    console.error(`bench: no column for ${system.title}, it did not start: ${messageOf(error)}`);
    console.error(place.lastWords());
    await place.close();
    return undefined;
  }
}

async function restingUsage(stop: AbortSignal): Promise<Usage> {
  await command('sync', []);
  const samples: Usage[] = [];
  while (samples.length < RESTING_SAMPLES) samples.push(await nextSample(stop));
  const median = (field: keyof Usage): number =>
    percentile(
      samples.map((sample) => sample[field]),
      0.5,
    );
  return { cpuMs: median('cpuMs'), writtenBytes: median('writtenBytes') };
}

/** Measures a workload, and then what the system has put off, which must not slow the next one. */
async function takeTurn(
  contender: Contender,
  {
    name,
    workload,
    round,
  }: { readonly name: string; readonly workload: Workload; readonly round: number },
  { contenders, scale, resting }: Run,
): Promise<void> {
  const { title, directories, time } = contender;
  if (directories === undefined || !time.allows(name)) return;
  const others = new Set(contenders.map(({ background }) => background));
  others.delete(contender.background);
  const counts = Array.from(others, (background) => background.count());
  const ofRound = (directory: string): string => join(directory, `round-${round}`);
  const here = ofRound(directories.here);
  const both = directories.shared;
  const shared = both && ([ofRound(both[0]), ofRound(both[1])] as const);
  const ms = await timed(() => measure(contender, { here, shared }, workload, scale));
  for (const end of counts) end();
  time.spent(name, ms);
  console.error(`  ${title} took ${(ms / 1000).toFixed(1)} s`);
  const sample = async (): Promise<Usage> => {
    const before = machineUsage();
    // What the kernel would write within half a minute counts too.
    await command('sync', []);
    return nextSample(scale.signal, before);
  };
  const { cpuMs, writtenBytes } = await untilIdle(sample, resting, scale.idleSeconds);
  note(contender, `after \`${name}\`, processor time`, { value: cpuMs, unit: 'ms' });
  note(contender, `after \`${name}\`, disk writes`, { value: writtenBytes / 2 ** 20, unit: 'MiB' });
}

/** Notes what all processes of each system take when nobody uses it, once they have given their memory back. */
async function measureIdle({ contenders, scale: { idleSeconds, signal } }: Run): Promise<void> {
  console.error('bench: idle');
  await sleep(IDLE_AFTER_TIMES * idleSeconds * 1000, undefined, { signal });
  const running = contenders.filter(({ directories }) => directories !== undefined);
  const works = running.map(({ background }) => background.fromZero());
  const counts = works.map((work) => work.count());
  await sleep(IDLE_FOR_TIMES * idleSeconds * 1000, undefined, { signal });
  for (const end of counts) end();
  for (const [at, contender] of running.entries())
    note(contender, IDLE, { value: works[at]?.percent ?? Number.NaN, unit: '% of a core' });
}

/** Runs a workload; one that fails leaves its cell empty. */
async function measure(
  contender: Contender,
  { here, shared }: Directories,
  workload: Workload,
  scale: Scale,
): Promise<void> {
  try {
    mkdirSync(here, { recursive: true });
    for (const [name, figure] of Object.entries(await workload(here, scale, shared)))
      note(contender, name, figure);
  } catch (error) {
    scale.signal?.throwIfAborted();
    console.error(`bench: ${contender.title} failed: ${messageOf(error)}`);
  }
}

function note({ title, figures }: Contender, name: string, figure: Cell): void {
  figures[name] = [...(figures[name] ?? []), figure];
  console.error(`  ${title}, ${name}: ${figure.value.toPrecision(3)} ${figure.unit}`);
}

function backgroundLine(contenders: readonly Contender[]): string {
  const parts = contenders
    .filter(({ directories, background }) => directories !== undefined && background.percent >= 0)
    .map(({ title, background }) => `${title}: ${background.percent.toFixed(1)}`);
  if (parts.length === 0) return '';
  return `Percent of a core that each took while other systems were measured. ${parts.join('; ')}.`;
}

function conditions({ rounds, megabits }: Comparison): string {
  const day = new Date().toISOString().slice(0, 10);
  const memory = Math.round(totalmem() / 2 ** 30);
  const links = megabits === undefined ? '' : `, links of ${megabits} Mbit/s`;
  const machine = `${cpus().length} cores, ${memory} GiB of memory, Linux ${release()}${links}`;
  return `Measured on ${day}: ${machine}; median of ${rounds} rounds`;
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
