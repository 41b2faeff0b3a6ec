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
export interface CpuRow {
  readonly operation: string;
  readonly perSecond: number;
  readonly ms: Readonly<Record<string, number>>;
  readonly total: number;
}

const { O_CREAT, O_RDONLY, O_RDWR, O_WRONLY } = constants;
const MIB = Buffer.alloc(2 ** 20, 7);
const PAGE = Buffer.alloc(4096, 'y');
/** Units of proc_pid_stat(5): sysconf(_SC_CLK_TCK) is 100 on Linux. */
const MS_PER_TICK = 10;
/** Operations between two turns in which the cluster's logs are read. */
const STEPS_PER_TURN = 50;
/** A change that makes an operation dearer by more than this is worth a look. */
const DEARER = 1.2;

/** Milliseconds of processor time that a process has had. */
function cpuMs(pid: number): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'latin1').split(') ').at(-1)?.split(' ') ?? [];
  return (Number(fields[11]) + Number(fields[12])) * MS_PER_TICK;
}

/** The same of all peers and mount daemons together. */
export async function cpuOfAll({ peers }: LocalCluster): Promise<number> {
  const pids = await Promise.all(
    peers.map(async (peer) => [await peer.mountDaemonPid(), peer.nodePid ?? 0]),
  );
  return pids.flat().reduce((sum, pid) => sum + cpuMs(pid), 0);
}

/** Each operation with how often it is done, by its number. */
function operationsIn(directory: string): [string, number, (i: number) => void][] {
  const small = openSync(join(directory, 'small'), O_CREAT | O_RDWR);
  writeSync(small, MIB);
  const large = openSync(join(directory, 'large'), O_CREAT | O_WRONLY);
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
  ];
}

/** Measures all operations on a volume, with an fsync at the end of each, so that what was left for later counts. */
export async function measureCpu(
  cluster: LocalCluster,
  volume: string,
  report: (row: CpuRow) => void,
): Promise<CpuRow[]> {
  const processes = cluster.peers.map((peer) => [`peer ${peer.name}`, peer.nodePid ?? 0] as const);
  const all = [['mount', await cluster.peer(0).mountDaemonPid()] as const, ...processes];
  const rows: CpuRow[] = [];
  const folder = openSync(volume, O_RDONLY);
  for (const [operation, count, step] of operationsIn(volume)) {
    const before = all.map(([, pid]) => cpuMs(pid));
    const beganAtMs = performance.now();
    for (let i = 0; i < count; i++) {
      step(i);
      if (i % STEPS_PER_TURN === 0) await turn();
    }
    fsyncSync(folder);
    const seconds = (performance.now() - beganAtMs) / 1000;
    const spent = all.map(([name, pid], index) => {
      return [name, round((cpuMs(pid) - (before[index] ?? 0)) / count)] as const;
    });
    const total = round(spent.reduce((sum, [, ms]) => sum + ms, 0));
    const row = {
      operation,
      perSecond: Math.round(count / seconds),
      ms: Object.fromEntries(spent),
      total,
    };
    rows.push(row);
    report(row);
  }
  closeSync(folder);
  return rows;
}

/** What became dearer since other figures were taken on the same machine. */
export function dearerThan(before: readonly CpuRow[], now: readonly CpuRow[]): string[] {
  return now.flatMap(({ operation, total }) => {
    const was = before.find((row) => row.operation === operation)?.total;
    if (was === undefined || total <= was * DEARER) return [];
    return `${operation}: ${total} ms of processor time, ${was} before`;
  });
}

function round(value: number): number {
  return Number(value.toFixed(2));
}
