/**
 * Fixed workloads on a directory and, in turn, on a plain directory of the same disk, so that every
 * figure is also a ratio of one run: `pnpm bench [--dir D] [--plain P] [--quick] [--only a,b]`.
 * `pnpm bench --cpu [--beside TREE]` measures processor time for each operation and process instead, and
 * fails when one is a fifth dearer than with the code of another working copy.
 * `pnpm bench --against cephfs,ext4 [--rounds N]` measures other file systems beside Holdfast.
 * JSON on standard output (a table in Markdown with --against and --growth), progress on standard error.
 */

import { chmodSync, existsSync, mkdtempSync, rmSync } from 'node:fs';
import { cpus, release, totalmem } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import type { Figure } from '@holdfast/host/bench/figures';
import { startLocalCluster } from '../demo/local-cluster.ts';
import { compareSystems, SYSTEMS } from './against/main.ts';
import { measureFragmented } from './block-volume.ts';
import { withCluster } from './cluster.ts';
import { DEARER, measureCpu, ratiosOf, rowsOf } from './cpu.ts';
import { erasureTable } from './erasure.ts';
import { CURVES } from './growth.ts';
import { type Build, measureIdle, THIS_BUILD } from './idle.ts';
import { inotifyTable } from './inotify.ts';
import { simulate } from './many-peers/measure.ts';
import { measureMemory } from './memory.ts';
import { MOVED_TYPES, moveTable, type VolumeType } from './move-in.ts';
import { chosen, WrongUsage } from './names.ts';
import { SCALES } from './scale.ts';
import { measureSecondHost } from './second-host.ts';
import { measureShards } from './shards.ts';
import { measureTasks } from './tasks.ts';
import { WORKLOADS, type Workload, workloadsFor } from './workloads.ts';

interface Row {
  readonly figure: string;
  readonly unit: string;
  readonly holdfast: number;
  readonly plain: number;
  /** How many times as good as the plain directory: above 1 is better, whatever the unit. */
  readonly ratio: number;
}

const { values: options } = parseArgs({
  options: {
    dir: { type: 'string' },
    plain: { type: 'string', default: '/var/tmp' },
    quick: { type: 'boolean', default: false },
    only: { type: 'string' },
    cpu: { type: 'boolean', default: false },
    tasks: { type: 'boolean', default: false },
    shards: { type: 'boolean', default: false },
    simulate: { type: 'boolean', default: false },
    growth: { type: 'boolean', default: false },
    memory: { type: 'boolean', default: false },
    idle: { type: 'boolean', default: false },
    fragmented: { type: 'boolean', default: false },
    'move-in': { type: 'boolean', default: false },
    erasure: { type: 'boolean', default: false },
    inotify: { type: 'boolean', default: false },
    files: { type: 'string', default: '100000' },
    beside: { type: 'string' },
    against: { type: 'string' },
    link: { type: 'string' },
    rounds: { type: 'string', default: '5' },
    help: { type: 'boolean', default: false },
  },
});

if (options.help) {
  console.log('pnpm bench [--dir DIRECTORY] [--plain DIRECTORY] [--quick] [--only NAME,...]');
  console.log(
    `Without --dir a three-peer cluster is started for the run. Names: ${Object.keys(WORKLOADS).join(', ')}`,
  );
  console.log(
    'pnpm bench --cpu [--beside WORKING-COPY]: processor time for each operation and process',
  );
  console.log(
    'pnpm bench --tasks: tasks on three hosts, each in a directory of its own; a host that comes second',
  );
  console.log(
    'pnpm bench --memory [--quick]: memory of a whole host under load, and a minute later; HOLDFAST_MEMORY applies',
  );
  console.log(
    'pnpm bench --idle [--beside WORKING-COPY] [--quick]: processor time, wake-ups and writes of an idle host, with 1 and 500 volumes',
  );
  console.log(
    'pnpm bench --shards [--quick]: idle processor time and the work of leaders, with 3 and 9 peers',
  );
  console.log(
    'pnpm bench --simulate: the registry, the map and the status with 25, 50 and 100 simulated peers',
  );
  console.log(
    'pnpm bench --fragmented [--quick]: a block volume of which 10 GiB are overwritten at random; needs fio and 45 GiB',
  );
  console.log(
    'pnpm bench --move-in [--files N] [--only file,block]: the stop of a shop that leaves GlusterFS with N uploads, beside that of rsync',
  );
  console.log('pnpm bench --erasure [--quick]: cold data as parts, beside copies');
  console.log('pnpm bench --inotify: what a watcher on another host costs a writer, and its delay');
  console.log(
    `pnpm bench --growth [--files N] [--only NAME,...]: how costs grow. Names: ${Object.keys(CURVES).join(', ')}`,
  );
  console.log(
    `pnpm bench --against SYSTEM,... [--beside WORKING-COPY] [--rounds N] [--link MBIT] [--quick] [--only NAME,...]: beside ${Object.keys(SYSTEMS).join(', ')}`,
  );
} else {
  try {
    if (options.tasks) await mainTasks();
    else if (options.memory) console.log(await measureMemory(options.quick));
    else if (options.idle) await mainIdle();
    else if (options.shards) await mainShards();
    else if (options.simulate) await mainSimulate();
    else if (options.fragmented) console.log(await measureFragmented(options.quick));
    else if (options['move-in']) await mainMoveIn();
    else if (options.inotify) console.log(await withCluster(3, inotifyTable));
    else if (options.erasure) console.log(await erasureTable(options.quick ? 256 : 1_024));
    else if (options.growth) await mainGrowth();
    else await (options.cpu ? mainCpu() : options.against === undefined ? main() : mainAgainst());
  } catch (error) {
    if (!(error instanceof WrongUsage)) throw error;
    console.error(error.message);
    process.exitCode = 2;
  }
}

async function mainMoveIn(): Promise<void> {
  const uploads = Number(options.files);
  if (!Number.isInteger(uploads) || uploads < 1)
    throw new WrongUsage(`--files must be 1 or more, not '${options.files}'`);
  const types = chosen('type', options.only, MOVED_TYPES).map(([type]) => type as VolumeType);
  console.log(await moveTable(uploads, types));
}

async function mainAgainst(): Promise<void> {
  const rounds = Number(options.rounds);
  if (!Number.isInteger(rounds) || rounds < 1)
    throw new WrongUsage(`--rounds must be 1 or more, not '${options.rounds}'`);
  const systems = chosen('system', options.against, SYSTEMS).map(([, system]) => system);
  const megabits = options.link === undefined ? undefined : Number(options.link);
  if (megabits !== undefined && (!Number.isInteger(megabits) || megabits < 1))
    throw new WrongUsage(`--link must be a whole number of Mbit/s, not '${options.link}'`);
  const unlimited = systems.find(({ remotePorts }) => remotePorts === undefined);
  if (megabits !== undefined && unlimited !== undefined)
    throw new WrongUsage(`--link cannot limit ${unlimited.title}; leave it out of --against`);
  if (megabits !== undefined && options.beside !== undefined)
    throw new WrongUsage('--link cannot limit another working copy; leave out --beside');
  await compareSystems({
    beside: options.beside === undefined ? undefined : await buildIn(options.beside),
    systems,
    megabits,
    workloads: workloadsFor(options.only),
    scale: SCALES[options.quick ? 'quick' : 'full'],
    rounds,
  });
}

async function mainGrowth(): Promise<void> {
  const files = Number(options.files);
  if (!Number.isInteger(files) || files < 1000)
    throw new WrongUsage(`--files must be 1000 or more, not '${options.files}'`);
  for (const [name, curve] of chosen('curve', options.only, CURVES))
    console.log(`${name}\n\n${await curve(files)}\n`);
}

async function mainIdle(): Promise<void> {
  const others = options.beside === undefined ? [] : [await buildIn(options.beside)];
  const idleMs = options.quick ? 30_000 : 180_000;
  console.log(await measureIdle({ builds: [THIS_BUILD, ...others], volumes: [1, 500], idleMs }));
}

async function mainShards(): Promise<void> {
  const rows = [];
  for (const peers of [3, 9]) {
    rows.push(await measureShards(peers, options.quick ? 20_000 : 90_000));
    console.error(JSON.stringify(rows.at(-1)));
  }
  console.log(JSON.stringify({ machine: machine(), rows }, null, 2));
}

async function mainSimulate(): Promise<void> {
  const rows = [];
  for (const peers of [25, 50, 100]) rows.push((await simulate(peers, 100 * peers)).figures);
  const rounded = (_: string, value: unknown) => (typeof value === 'number' ? round(value) : value);
  console.log(JSON.stringify({ machine: machine(), rows }, rounded, 2));
}

async function mainTasks(): Promise<void> {
  const figures = await withCluster(3, async (cluster) => ({
    rows: await measureTasks(cluster, 'bench'),
    secondHost: await measureSecondHost(cluster, 'second'),
  }));
  console.log(JSON.stringify({ machine: machine(), ...figures }, null, 2));
}

async function mainCpu(): Promise<void> {
  const other = options.beside === undefined ? undefined : await buildIn(options.beside);
  const [passes = [], beside] = await withCluster(3, (cluster) =>
    other === undefined
      ? measureCpu([cluster])
      : withCluster(3, (second) => measureCpu([cluster, second]), other.startLocalCluster),
  );
  const rows = rowsOf(passes);
  for (const { operation, total, ms, perSecond, firstPassTotal } of rows) {
    const parts = Object.entries(ms).map(([name, part]) => `${name} ${part}`);
    const warm = `${total} ms (${parts.join(', ')}), ${perSecond}/s`;
    console.error(`  ${operation}: ${warm}; first pass ${firstPassTotal} ms`);
  }
  const ratios = beside && ratiosOf(passes, beside);
  console.log(JSON.stringify({ machine: machine(), rows, ratios }, null, 2));
  for (const [operation, ratio] of Object.entries(ratios ?? {})) {
    console.error(`${ratio > DEARER ? 'dearer:' : ' '} ${operation}: ${ratio} times the other's`);
    if (ratio > DEARER) process.exitCode = 1;
  }
}

/** What starts the programs of another working copy. */
async function buildIn(tree: string): Promise<Build> {
  const path = resolve(tree, 'test/demo/local-cluster.ts');
  if (!existsSync(path) || !existsSync(join(tree, 'node_modules')))
    throw new WrongUsage(
      `--beside needs a working copy in which 'npm run setup' has run, not '${tree}'`,
    );
  const hosts = resolve(tree, 'test/cluster/host-process.ts');
  return { ...(await import(path)), ...(await import(hosts)) } as Build;
}

async function main(): Promise<void> {
  const workloads = workloadsFor(options.only);
  const cluster =
    options.dir === undefined
      ? await startLocalCluster({ peers: 3, discovery: true, report: console.error })
      : undefined;
  try {
    const target = resolve(options.dir ?? (await cluster?.volume('bench')) ?? '');
    const rows = await compare(workloads, target, resolve(options.plain));
    console.log(
      JSON.stringify(
        { machine: machine(), scale: options.quick ? 'quick' : 'full', rows },
        null,
        2,
      ),
    );
  } finally {
    await cluster?.close();
  }
}

async function compare(
  workloads: readonly (readonly [string, Workload])[],
  target: string,
  plainRoot: string,
): Promise<Row[]> {
  const held = mkdtempSync(join(target, 'bench-'));
  const plain = mkdtempSync(join(plainRoot, 'holdfast-bench-plain-'));
  const scale = SCALES[options.quick ? 'quick' : 'full'];
  const rows: Row[] = [];
  try {
    for (const directory of [held, plain]) chmodSync(directory, 0o755); // PostgreSQL is another user
    for (const [name, workload] of workloads) {
      console.error(`bench: ${name}`);
      const reference = await workload(plain, scale);
      const measured = await workload(held, scale);
      rows.push(...joined(measured, reference));
    }
  } finally {
    rmSync(held, { recursive: true, force: true });
    rmSync(plain, { recursive: true, force: true });
  }
  return rows;
}

function joined(measured: Record<string, Figure>, reference: Record<string, Figure>): Row[] {
  return Object.entries(measured).map(([figure, held]) => {
    const plain = reference[figure]?.value ?? Number.NaN;
    const ratio = held.better === 'more' ? held.value / plain : plain / held.value;
    const row = {
      figure,
      unit: held.unit,
      holdfast: round(held.value),
      plain: round(plain),
      ratio: round(ratio),
    };
    console.error(
      `  ${figure}: ${row.holdfast} ${row.unit} (plain ${row.plain}, ratio ${row.ratio})`,
    );
    return row;
  });
}

function round(value: number): number {
  return Number(value.toPrecision(3));
}

function machine(): Record<string, unknown> {
  return {
    cpu: cpus()[0]?.model,
    cores: cpus().length,
    memoryGiB: Math.round(totalmem() / 2 ** 30),
    kernel: release(),
    node: process.version,
  };
}
