/** What a watcher on one host costs the writer on another, and how soon it hears of a change. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { percentile } from '@holdfast/host/bench/figures';
import type { LocalCluster } from '../demo/local-cluster.ts';

const PAGE = Buffer.alloc(4096, 'y');
const ROUNDS = 3;
const MEASURE_MS = 3_000;
/** Milliseconds in which the watcher's start, which recalls the writer, is forgotten. */
const SETTLE_MS = 9_000;

/** Each makes the change of a number in a directory. */
const WRITERS: Readonly<Record<string, (directory: string, count: number) => void>> = {
  'new files': (directory, count) => fs.writeFileSync(join(directory, `f${count}`), PAGE),
  appends: (directory) => fs.appendFileSync(join(directory, 'log'), 'one line of a log\n'),
  'synced replacements': (directory) => {
    fs.writeFileSync(join(directory, 'new'), PAGE, { flush: true });
    fs.renameSync(join(directory, 'new'), join(directory, 'state'));
  },
};

/** A table in Markdown. The cluster has two hosts at least, and inotifywait(1) must be installed. */
export async function inotifyTable(cluster: LocalCluster): Promise<string> {
  const [plain, watched] = [await cluster.volume('plain'), await cluster.volume('watched')];
  const seen = join(cluster.peer(1).mountPath, 'watched');
  const watcher = spawn('inotifywait', ['-m', '-e', 'close_write', '--format', '%f', seen]);
  const lines = createInterface(watcher.stdout);
  let marks = 0;
  /** Milliseconds from writing a file until the watcher has heard of its close. */
  const delayMs = async (): Promise<number> => {
    const name = `mark${++marks}`;
    const beganMs = performance.now();
    fs.writeFileSync(join(watched, name), PAGE, { flush: true });
    const heard = Promise.withResolvers<void>();
    lines.removeAllListeners('line').on('line', (line) => line === name && heard.resolve());
    await heard.promise;
    return Math.round(performance.now() - beganMs);
  };
  try {
    await once(watcher.stderr, 'data');
    await sleep(SETTLE_MS);
    const rows = ['| writer | alone, 1/s | watched, 1/s | ratio | last event after, ms |'];
    rows.push('|---|---|---|---|---|');
    const delays = [await delayMs(), await delayMs(), await delayMs()];
    for (const [name, write] of Object.entries(WRITERS)) {
      const [alone, beside, late]: [number[], number[], number[]] = [[], [], []];
      for (let round = 0; round < ROUNDS; round++) {
        alone.push(rateOf((count) => write(plain, round * 1e6 + count)));
        beside.push(rateOf((count) => write(watched, round * 1e6 + count)));
        late.push(await delayMs());
      }
      const [a, b] = [median(alone), median(beside)];
      rows.push(`| ${name} | ${a} | ${b} | ${(b / a).toFixed(2)} | ${median(late)} |`);
    }
    return [...rows, `| one file | | | | ${median(delays)} |`].join('\n');
  } finally {
    watcher.kill();
  }
}

function rateOf(change: (count: number) => void): number {
  const beganMs = performance.now();
  let count = 0;
  while (performance.now() - beganMs < MEASURE_MS) change(count++);
  return Math.round((1000 * count) / (performance.now() - beganMs));
}

function median(values: readonly number[]): number {
  return percentile(values, 0.5);
}
