/**
 * Processor time that each process spends on one operation. It holds on a busy machine too, where wall time
 * does not, and tells which process to look at.
 */
import {
  closeSync,
  constants,
  fdatasyncSync,
  fsyncSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmdirSync,
  unlinkSync,
  writeSync,
} from 'node:fs';
import { join } from 'node:path';
import { setImmediate as turn } from 'node:timers/promises';
import type { LocalCluster } from '../demo/local-cluster.ts';

/** One operation: milliseconds of processor time by process, and how many were done in a second. */
export interface CpuCost {
  readonly operation: string;
  readonly perSecond: number;
  readonly ms: Readonly<Record<string, number>>;
  readonly total: number;
}

/** What an operation costs in warm processes. */
export interface CpuRow extends CpuCost {
  /** The total in processes that had just started. */
  readonly firstPassTotal: number;
}

const { O_CREAT, O_RDONLY, O_RDWR, O_WRONLY } = constants;
const MIB = Buffer.alloc(2 ** 20, 7);
const PAGE = Buffer.alloc(4096, 'y');
/** Passes after the first one. */
const WARM_PASSES = 3;
/** Operations between two turns in which the cluster's logs are read. */
const STEPS_PER_TURN = 50;
/** A change that makes an operation dearer by more than this is worth a look. */
const DEARER = 1.2;

/**
 * Milliseconds of processor time that the threads of a process have had; those of Node.js live as long as it does.
 * The scheduler counts nanoseconds (Documentation/scheduler/sched-stats.rst), /proc/PID/stat only hundredths of a second.
 */
function cpuMs(pid: number): number {
  const threads = `/proc/${pid}/task`;
  const nsOf = (thread: string): number =>
    Number.parseInt(readFileSync(join(threads, thread, 'schedstat'), 'latin1'), 10);
  return readdirSync(threads).reduce((sum, thread) => sum + nsOf(thread), 0) / 1e6;
}

/** The same of all peers and mount daemons together. */
export async function cpuOfAll({ peers }: LocalCluster): Promise<number> {
  const pids = await Promise.all(
    peers.map(async (peer) => [await peer.mountDaemonPid(), peer.nodePid ?? 0]),
  );
  return pids.flat().reduce((sum, pid) => sum + cpuMs(pid), 0);
}

/** Each operation with how often it is done, by its number. */
function operationsIn(
  directory: string,
  { small, large }: { readonly small: number; readonly large: number },
): [string, number, (i: number) => void][] {
  const create = (i: number): void => {
    const file = openSync(join(directory, `f${i}`), O_CREAT | O_WRONLY);
    writeSync(file, PAGE);
    closeSync(file);
  };
  return [
    ['create a file, write 4 KiB, close', 2000, create],
    ['rename', 2000, (i) => renameSync(join(directory, `f${i}`), join(directory, `g${i}`))],
    ['unlink', 2000, (i) => unlinkSync(join(directory, `g${i}`))],
    ['mkdir', 1000, (i) => mkdirSync(join(directory, `d${i}`))],
    ['rmdir', 1000, (i) => rmdirSync(join(directory, `d${i}`))],
    [
      'overwrite 4 KiB and fdatasync',
      1000,
      (i) => {
        writeSync(small, PAGE, 0, PAGE.length, ((i * 7919) % 256) * PAGE.length);
        fdatasyncSync(small);
      },
    ],
    ['write 1 MiB', 128, () => writeSync(large, MIB)],
    ['write 128 KiB', 1024, () => writeSync(large, MIB, 0, MIB.length / 8)],
  ];
}

/**
 * Measures all operations on a volume, several times. The first pass has Node.js compile what they use, and counts
 * only as a figure of its own.
 */
export async function measureCpu(cluster: LocalCluster, volume: string): Promise<CpuRow[]> {
  const peers = cluster.peers.map((peer) => [`peer ${peer.name}`, peer.nodePid ?? 0] as const);
  const processes = [['mount', await cluster.peer(0).mountDaemonPid()] as const, ...peers];
  const passes: CpuCost[][] = [];
  for (let pass = 0; pass <= WARM_PASSES; pass++) {
    console.error(pass === 0 ? 'bench: first pass' : `bench: warm pass ${pass} of ${WARM_PASSES}`);
    passes.push(await measurePass(join(volume, `pass-${pass}`), processes));
  }
  return rowsOf(passes);
}

/** All operations in a new directory, with an fsync at the end of each, so that what was left for later counts. */
async function measurePass(
  directory: string,
  processes: readonly (readonly [name: string, pid: number])[],
): Promise<CpuCost[]> {
  mkdirSync(directory);
  const folder = openSync(directory, O_RDONLY);
  const small = openSync(join(directory, 'small'), O_CREAT | O_RDWR);
  const large = openSync(join(directory, 'large'), O_CREAT | O_WRONLY);
  writeSync(small, MIB);
  fsyncSync(small);
  const costs: CpuCost[] = [];
  for (const [operation, count, step] of operationsIn(directory, { small, large })) {
    const before = processes.map(([, pid]) => cpuMs(pid));
    const beganAtMs = performance.now();
    for (let i = 0; i < count; i++) {
      step(i);
      if (i % STEPS_PER_TURN === 0) await turn();
    }
    fsyncSync(folder);
    const perSecond = Math.round((1000 * count) / (performance.now() - beganAtMs));
    const spent = processes.map(([name, pid], index) => {
      return [name, round((cpuMs(pid) - (before[index] ?? 0)) / count)] as const;
    });
    const total = round(spent.reduce((sum, [, ms]) => sum + ms, 0));
    costs.push({ operation, perSecond, ms: Object.fromEntries(spent), total });
  }
  for (const file of [folder, small, large]) closeSync(file);
  return costs;
}

/** Of each operation the warm pass whose total is the median, so that its parts add up, and the total of the first. */
export function rowsOf([first = [], ...warm]: readonly (readonly CpuCost[])[]): CpuRow[] {
  return first.flatMap(({ total: firstPassTotal }, index) => {
    const costs = warm.flatMap((pass) => pass[index] ?? []).sort((a, b) => a.total - b.total);
    const median = costs[Math.floor(costs.length / 2)];
    return median === undefined ? [] : { ...median, firstPassTotal };
  });
}

/** What became dearer since other figures were taken on the same machine. */
export function dearerThan(before: readonly CpuCost[], now: readonly CpuCost[]): string[] {
  return now.flatMap(({ operation, total }) => {
    const was = before.find((row) => row.operation === operation)?.total;
    if (was === undefined || total <= was * DEARER) return [];
    return `${operation}: ${total} ms of processor time, ${was} before`;
  });
}

function round(value: number): number {
  return Number(value.toFixed(3));
}
