/** `pnpm bench --growth`: what an operation costs as files, volumes, processes and peers become more, and a file larger. */

import fs from 'node:fs';
import { join } from 'node:path';
import { type Figure, latency, operationsPerSecond, timed } from '@holdfast/host/bench/figures';
import { repeat } from '@holdfast/host/bench/repeat';
import type { Figures } from '@holdfast/host/bench/workloads';
import { command } from '../applications/processes.ts';
import type { LocalCluster } from '../demo/local-cluster.ts';
import { type Cell, type Column, markdownTable } from './against/table.ts';
import { byAge } from './age.ts';
import { withCluster } from './cluster.ts';
import { cpuOfAll } from './cpu.ts';
import { measureLargeFile } from './large-file.ts';
import { createAtOnce, syncDirectory } from './many-files.ts';
import { byVolumeSize } from './unchanged.ts';

const PAGE = Buffer.alloc(4096, 'y');
/** Operations that are measured at one point of a curve, and that warm a new cluster up. */
const OPERATIONS = 2_000;

/** The points of a curve: a title, and what was measured there. */
type Points = AsyncIterable<readonly [string, Readonly<Record<string, Cell>>]>;

/** Each measures a curve, with up to so many files. */
export const CURVES: Readonly<Record<string, (filesMax: number) => Promise<string>>> = {
  directory: (filesMax) =>
    withCluster(3, (cluster) => tableOf(byFiles(cluster, filesMax, filesMax))),
  volume: (filesMax) => withCluster(3, (cluster) => tableOf(byFiles(cluster, filesMax, 100))),
  age: (files) => withCluster(3, (cluster) => tableOf(byAge(cluster, files))),
  processes: () => withCluster(3, (cluster) => tableOf(byProcesses(cluster))),
  peers: () => tableOf(byPeers()),
  'file-size': () => withCluster(3, (cluster) => tableOf(byFileSize(cluster))),
  'unchanged-file': (filesMax) =>
    withCluster(3, (cluster) => tableOf(byVolumeSize(cluster, 'file', filesMax))),
  'unchanged-block': (filesMax) =>
    withCluster(3, (cluster) => tableOf(byVolumeSize(cluster, 'block', filesMax))),
};

async function tableOf(points: Points): Promise<string> {
  const columns: Column[] = [];
  for await (const [title, measured] of points) {
    const all = Object.entries(measured);
    for (const [name, { value, unit }] of all)
      console.error(`  ${title}, ${name}: ${value.toPrecision(3)} ${unit}`);
    columns.push({ title, figures: Object.fromEntries(all.map(([name, one]) => [name, [one]])) });
  }
  return markdownTable(columns);
}

/** Processor time of all peers and mounts for each of `count` operations. */
async function costOf(
  cluster: LocalCluster,
  count: number,
  work: () => Promise<unknown>,
): Promise<Figure> {
  const beforeMs = await cpuOfAll(cluster);
  await work();
  return latency(((await cpuOfAll(cluster)) - beforeMs) / count);
}

async function* byFiles(cluster: LocalCluster, filesMax: number, perDirectory: number): Points {
  await createAtOnce(await cluster.volume('warm'), 1, OPERATIONS);
  for (let files = 1_000; files <= filesMax; files *= 10) {
    const name = `files-${files}`;
    const here = await cluster.volume(name);
    const there = join(cluster.peer(1).mountPath, name);
    const list = (path: string) => () => command('sh', ['-c', 'ls -lR "$0" >/dev/null', path]);
    const create = async (): Promise<void> => {
      await repeat(files, {}, (i) => {
        const directory = join(here, `d${Math.floor(i / perDirectory)}`);
        if (i % perDirectory === 0) fs.mkdirSync(directory);
        fs.writeFileSync(join(directory, `f${i}`), '');
      });
      syncDirectory(here);
    };
    const figures = {
      'create, processor time per file': await costOf(cluster, files, create),
      '`du`, the same': await costOf(cluster, files, () => command('du', ['-s', here])),
      '`ls -l`, the same': await costOf(cluster, files, list(here)),
      'a change by another host waits': latency(
        await timed(() => fs.promises.mkdir(join(there, 'new'))),
      ),
      '`ls -l` on that host, processor time per file': await costOf(cluster, files, list(there)),
    };
    yield [`${files.toLocaleString('en')} files`, figures];
  }
}

async function* byProcesses(cluster: LocalCluster): Points {
  await createAtOnce(await cluster.volume('warm'), 1, 2 * OPERATIONS);
  for (const processes of [1, 2, 4, 8, 16]) {
    const name = `processes-${processes}`;
    const volume = await cluster.volume(name);
    let [createMs, recallMs] = [0, 0];
    const cost = await costOf(cluster, 2 * OPERATIONS, async () => {
      createMs = await createAtOnce(volume, processes, 2 * OPERATIONS);
      recallMs = await timed(() => fs.promises.mkdir(join(cluster.peer(1).mountPath, name, 'new')));
    });
    const figures = {
      'create 4 KiB files': operationsPerSecond(2 * OPERATIONS, createMs),
      'processor time per file': cost,
      'a change by another host then waits': latency(recallMs),
    };
    yield [processes === 1 ? '1 process' : String(processes), figures];
  }
}

/** Takes some 20 GiB of the disk. */
async function* byFileSize(cluster: LocalCluster): Points {
  for (const mebibytes of [256, 1024, 4096]) {
    const name = `size-${mebibytes}`;
    const path = join(await cluster.volume(name), 'file');
    const snapshot = () => cluster.peer(0).holdfast('snapshot', 'create', name);
    yield [
      `${mebibytes.toLocaleString('en')} MiB`,
      await measureLargeFile(path, mebibytes, snapshot),
    ];
  }
}

async function* byPeers(): Points {
  for (const peers of [1, 3, 5, 7])
    yield [peers === 1 ? '1 peer' : String(peers), await withCluster(peers, syncedWrites)];
}

async function syncedWrites(cluster: LocalCluster): Promise<Figures> {
  const file = fs.openSync(join(await cluster.volume('bench'), 'file'), 'w');
  const write = () =>
    repeat(OPERATIONS, {}, (i) => {
      fs.writeSync(file, PAGE, 0, PAGE.length, (i % 256) * PAGE.length);
      fs.fdatasyncSync(file);
    });
  try {
    await write();
    return {
      'write 4 KiB and fdatasync, processor time': await costOf(cluster, OPERATIONS, write),
    };
  } finally {
    fs.closeSync(file);
  }
}
