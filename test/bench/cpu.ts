/**
 * Processor time that each process spends on one operation. It depends less on other work than wall time does, and tells
 * which process to look at.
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

/** What each operation cost in each pass, the first one included. */
type Passes = readonly (readonly CpuCost[])[];

const { O_CREAT, O_RDONLY, O_RDWR, O_WRONLY } = constants;
const MIB = Buffer.alloc(2 ** 20, 7);
const PAGE = Buffer.alloc(4096, 'y');
/** Passes after the first one; and the same where a ratio of a fifth has to stand out from chance. */
const WARM_PASSES = 3;
const COMPARED_PASSES = 9;
/** Operations between two turns in which the cluster's logs are read. */
const STEPS_PER_TURN = 50;
/** Parts of an operation that clusters do in turn: a virtual machine's speed changes from second to second. */
const PARTS = 8;
/** A change that makes an operation dearer by more than this is worth a look. */
export const DEARER = 1.2;

/**
 * Milliseconds of processor time that the threads of a process have had; those of Node.js live as long as it does.
 * The scheduler counts nanoseconds (Documentation/scheduler/sched-stats.rst), /proc/PID/stat only hundredths of a second.
 */
export function cpuMs(pid: number): number {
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

/** Its name, how often it is done (a multiple of PARTS), and what does it, by its number. */
type Operation = readonly [name: string, count: number, step: (i: number) => void];

function operationsIn(
  directory: string,
  { small, large }: { readonly small: number; readonly large: number },
): Operation[] {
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

/** A volume, and the processes that work for it. */
interface Subject {
  readonly directory: string;
  readonly processes: readonly (readonly [name: string, pid: number])[];
}

/**
 * Measures all operations on a volume of each cluster, several times; resolves with the passes of each. The first pass has
 * Node.js compile what they use, and counts only as a figure of its own. Several clusters take turns, and each pays for
 * lying idle in between: only their ratios count then.
 */
export async function measureCpu(clusters: readonly LocalCluster[]): Promise<Passes[]> {
  const subjects = await Promise.all(clusters.map(subjectOf));
  const passes: CpuCost[][][] = [];
  const warm = clusters.length === 1 ? WARM_PASSES : COMPARED_PASSES;
  for (let pass = 0; pass <= warm; pass++) {
    console.error(pass === 0 ? 'bench: first pass' : `bench: warm pass ${pass} of ${warm}`);
    passes.push(await measurePass(subjects.map((subject) => new Pass(subject, `pass-${pass}`))));
  }
  return subjects.map((_, index) => passes.map((costs) => costs[index] ?? []));
}

async function subjectOf(cluster: LocalCluster): Promise<Subject> {
  const directory = await cluster.volume('bench');
  const peers = cluster.peers.map((peer) => [`peer ${peer.name}`, peer.nodePid ?? 0] as const);
  return { directory, processes: [['mount', await cluster.peer(0).mountDaemonPid()], ...peers] };
}

async function measurePass(passes: readonly Pass[]): Promise<CpuCost[][]> {
  const parts = passes.length === 1 ? 1 : PARTS;
  while (passes.some((pass) => !pass.isOver)) {
    for (const pass of passes) pass.begin();
    for (let part = 0; part < parts; part++) for (const pass of passes) await pass.run(part, parts);
    for (const pass of passes) pass.end();
  }
  return passes.map((pass) => pass.close());
}

/** All operations in a new directory, one after the other. */
class Pass {
  readonly #processes: Subject['processes'];
  readonly #files: { readonly folder: number; readonly small: number; readonly large: number };
  readonly #operations: readonly Operation[];
  readonly #costs: CpuCost[] = [];
  #beforeMs: number[] = [];
  #wallMs = 0;

  constructor({ directory: volume, processes }: Subject, name: string) {
    const directory = join(volume, name);
    mkdirSync(directory);
    this.#processes = processes;
    this.#files = {
      folder: openSync(directory, O_RDONLY),
      small: openSync(join(directory, 'small'), O_CREAT | O_RDWR),
      large: openSync(join(directory, 'large'), O_CREAT | O_WRONLY),
    };
    writeSync(this.#files.small, MIB);
    fsyncSync(this.#files.small);
    this.#operations = operationsIn(directory, this.#files);
  }

  get isOver(): boolean {
    return this.#costs.length === this.#operations.length;
  }

  get #operation(): Operation {
    return this.#operations[this.#costs.length] as Operation;
  }

  /** Begins to count for the next operation. */
  begin(): void {
    this.#beforeMs = this.#processes.map(([, pid]) => cpuMs(pid));
    this.#wallMs = 0;
  }

  /** One of so many parts of the operation, with an fsync at its end, so that what was left for later counts. */
  async run(part: number, parts: number): Promise<void> {
    const [, count, step] = this.#operation;
    const beganAtMs = performance.now();
    for (let i = (part * count) / parts; i < ((part + 1) * count) / parts; i++) {
      step(i);
      if (i % STEPS_PER_TURN === 0) await turn();
    }
    fsyncSync(this.#files.folder);
    this.#wallMs += performance.now() - beganAtMs;
  }

  /** All parts of the operation are done. */
  end(): void {
    const [operation, count] = this.#operation;
    const perSecond = Math.round((1000 * count) / this.#wallMs);
    const spent = this.#processes.map(([name, pid], index) => {
      return [name, round((cpuMs(pid) - (this.#beforeMs[index] ?? 0)) / count)] as const;
    });
    const total = round(spent.reduce((sum, [, ms]) => sum + ms, 0));
    this.#costs.push({ operation, perSecond, ms: Object.fromEntries(spent), total });
  }

  close(): CpuCost[] {
    for (const file of Object.values(this.#files)) closeSync(file);
    return this.#costs;
  }
}

/** Of each operation the warm pass whose total is the median, so that its parts add up, and the total of the first. */
export function rowsOf([first = [], ...warm]: Passes): CpuRow[] {
  return first.flatMap(({ total: firstPassTotal }, index) => {
    const costs = warm.flatMap((pass) => pass[index] ?? []).sort((a, b) => a.total - b.total);
    const median = costs[Math.floor(costs.length / 2)];
    return median === undefined ? [] : { ...median, firstPassTotal };
  });
}

/** By operation: the median of what each warm pass cost, divided by what the other cluster's cost at the same time. */
export function ratiosOf(
  [first = [], ...warm]: Passes,
  [, ...others]: Passes,
): Record<string, number> {
  const ratios = first.map(({ operation }, index) => {
    const totalIn = (costs: readonly CpuCost[] = []): number => costs[index]?.total ?? Number.NaN;
    const all = warm.map((costs, pass) => totalIn(costs) / totalIn(others[pass]));
    const median = all.sort((a, b) => a - b)[Math.floor(all.length / 2)];
    return [operation, round(median ?? Number.NaN)] as const;
  });
  return Object.fromEntries(ratios);
}

function round(value: number): number {
  return Number(value.toFixed(3));
}
