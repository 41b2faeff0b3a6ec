/** How much memory one whole host of three takes: at rest, under load, and a minute later. */
import { randomBytes, randomInt } from 'node:crypto';
import { readFileSync, statfsSync } from 'node:fs';
import * as fs from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { spawnHost } from '../cluster/host-process.ts';
import { until } from '../demo/local-cluster.ts';
import { withCluster } from './cluster.ts';
import { PART_NAMES, partsBelow } from './host-parts.ts';

const MIB = 2 ** 20;
const LOAD_MS = { quick: 30_000, full: 120_000 };
const REST_MS = 60_000;
const SAMPLE_MS = 500;
/** Larger than all caches together. */
const FILE_MIB = 1_024;

const COLUMNS = [...PART_NAMES, 'journals', 'program'];

/** MiB by column. */
type Sample = ReadonlyMap<string, number>;

/** Returns a table in Markdown, in MiB. */
export function measureMemory(isQuick: boolean): Promise<string> {
  return withCluster(3, async (cluster) => {
    const peer = cluster.peer(0);
    await cluster.volume('load');
    await peer.stopMount();
    const { run, stopped, mountPath } = await spawnHost(peer, {
      log: join(cluster.root, 'run.log'),
    });
    const pid = Number(run.pid);
    try {
      await until('the mount', () =>
        readFileSync(`/proc/${pid}/mounts`, 'utf8').includes(mountPath),
      );
      await cluster.untilSettled();
      const samples = [sampleOf(pid)];
      const sampling = setInterval(() => samples.push(sampleOf(pid)), SAMPLE_MS);
      const directory = join(`/proc/${pid}/root`, mountPath, 'load');
      await load(directory, LOAD_MS[isQuick ? 'quick' : 'full']).finally(() =>
        clearInterval(sampling),
      );
      await sleep(REST_MS);
      return tableOf({
        'after the start': samples[0],
        'most under load': samples.toSorted((a, b) => totalOf(b) - totalOf(a))[0],
        'a minute later': sampleOf(pid),
      });
    } finally {
      run.kill('SIGTERM');
      await stopped;
    }
  });
}

/** Writes and reads a large file in order and at random, and makes and reads small files, all at once. */
async function load(directory: string, loadMs: number): Promise<void> {
  const bytes = randomBytes(MIB);
  await using large = await fs.open(join(directory, 'large'), 'w+');
  for (let at = 0; at < FILE_MIB; at++) await large.write(bytes, 0, MIB, at * MIB);
  const anywhere = (): number => randomInt((FILE_MIB * MIB) / 8192) * 8192;
  const into = Buffer.alloc(MIB);
  const endMs = performance.now() + loadMs;
  const steps: Record<string, (count: number) => Promise<unknown>> = {
    'writes of 1 MiB': (count) => large.write(bytes, 0, MIB, (count % FILE_MIB) * MIB),
    'reads of 1 MiB': (count) => large.read(into, 0, MIB, (count % FILE_MIB) * MIB),
    'random writes': () => large.write(bytes, 0, 8192, anywhere()),
    'random reads': () => large.read(into, 0, 8192, anywhere()),
    'small files': async (count) => {
      await fs.writeFile(join(directory, `${count}`), bytes.subarray(0, 4096));
      await fs.readFile(join(directory, `${randomInt(count + 1)}`));
    },
  };
  const repeat = async ([name, step]: [string, (typeof steps)[string]]): Promise<void> => {
    let count = 0;
    while (performance.now() < endMs) await step(count++);
    console.error(`  ${name}: ${count}`);
  };
  await Promise.all(Object.entries(steps).map(repeat));
  await large.sync();
}

/** What each process has to itself, the journals on tmpfs, and once the files that they all map: Node.js and its libraries. */
function sampleOf(root: number): Sample {
  const sample = new Map([['journals', journalsOf(root)]]);
  for (const { part, pid } of partsBelow(root)) {
    const status = statusOf(pid);
    const mib = (field: string): number =>
      Number(status.match(`${field}:\\s*(\\d+)`)?.[1] ?? 0) / 1024;
    sample.set(part, (sample.get(part) ?? 0) + mib('RssAnon'));
    if (part === 'supervisor') sample.set('program', mib('RssFile'));
  }
  return sample;
}

function statusOf(pid: number): string {
  try {
    return readFileSync(`/proc/${pid}/status`, 'utf8');
  } catch {
    return ''; // it has ended meanwhile
  }
}

function journalsOf(pid: number): number {
  const mounts = readFileSync(`/proc/${pid}/mounts`, 'utf8').split('\n');
  // The namespace has copies of the journals of other hosts. Its own were mounted last.
  const path = mounts.findLast((line) => /^holdfast \S+ tmpfs/.test(line))?.split(' ')[1];
  if (path === undefined) return 0;
  const { blocks, bfree, bsize } = statfsSync(`/proc/${pid}/root${path}`);
  return ((blocks - bfree) * bsize) / MIB;
}

function totalOf(sample: Sample | undefined): number {
  return [...(sample?.values() ?? [])].reduce((sum, mib) => sum + mib, 0);
}

function tableOf(rows: Record<string, Sample | undefined>): string {
  const lines = Object.entries(rows).map(([name, sample]) => {
    const figures = [totalOf(sample), ...COLUMNS.map((column) => sample?.get(column) ?? 0)];
    return `| ${name} | ${figures.map(Math.round).join(' | ')} |`;
  });
  const rule = `|---|${'--:|'.repeat(COLUMNS.length + 1)}`;
  return [`| MiB | host | ${COLUMNS.join(' | ')} |`, rule, ...lines].join('\n');
}
