/** How fast the tasks of a service are that share a volume, each in a directory of its own on one of three hosts. */
import { mkdirSync } from 'node:fs';
import { rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { LocalCluster } from '../demo/local-cluster.ts';
import { cpuOfAll } from './cpu.ts';

/** Files of all tasks in a second, and milliseconds of processor time of all processes for each. */
interface TasksRow {
  readonly tasks: number;
  readonly perSecond: number;
  readonly slowestPerSecond: number;
  readonly cpuMs: number;
}

const PAGE = Buffer.alloc(4096, 'y');
/** Milliseconds until each task has its directory to itself, and for which files are counted. */
const SETTLE_MS = 12_000;
const MEASURE_MS = 12_000;

/** One task alone, then four at once. */
export async function measureTasks(
  cluster: LocalCluster,
  name: string,
): Promise<readonly TasksRow[]> {
  await cluster.volume(name);
  return [await measure(cluster, name, 1), await measure(cluster, name, 4)];
}

async function measure(cluster: LocalCluster, name: string, tasks: number): Promise<TasksRow> {
  const counts = Array.from({ length: tasks }, () => 0);
  const state = { isOver: false };
  const work = Promise.all(
    counts.map(async (_, task) => {
      const host = task % cluster.peers.length;
      const directory = join(cluster.peer(host).mountPath, name, `${tasks}-tasks`, `${task}`);
      mkdirSync(directory, { recursive: true });
      for (let file = 0; !state.isOver; file += 1) {
        const path = join(directory, `f${file}`);
        await writeFile(`${path}.new`, PAGE);
        await rename(`${path}.new`, path);
        counts[task] = (counts[task] ?? 0) + 1;
      }
    }),
  );
  await new Promise((resolve) => setTimeout(resolve, SETTLE_MS));
  const [before, beforeMs, beganAtMs] = [[...counts], await cpuOfAll(cluster), performance.now()];
  await new Promise((resolve) => setTimeout(resolve, MEASURE_MS));
  const seconds = (performance.now() - beganAtMs) / 1000;
  const made = counts.map((count, task) => count - (before[task] ?? 0));
  const all = made.reduce((sum, count) => sum + count, 0);
  const spent = (await cpuOfAll(cluster)) - beforeMs;
  state.isOver = true;
  await work;
  return {
    tasks,
    perSecond: Math.round(all / seconds),
    slowestPerSecond: Math.round(Math.min(...made) / seconds),
    cpuMs: Number((spent / all).toFixed(2)),
  };
}
