/** `pnpm bench --idle`: processor time, wake-ups and written bytes of each process of a host that nobody uses. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { HoldfastError } from '@holdfast/protocol';
import { mapInParallel } from '@holdfast/runtime';
import { spawnHost } from '../cluster/host-process.ts';
import { callAdmin } from '../demo/call-api.ts';
import { type LocalCluster, startLocalCluster, until } from '../demo/local-cluster.ts';
import { withCluster } from './cluster.ts';
import { PART_NAMES, partsBelow } from './host-parts.ts';

const DAY_MS = 86_400_000;
const CREATED_AT_ONCE = 8;
/** The row of the two peers that run without the other parts; it has their mean. */
const OTHER_PEERS = 'each other peer';

/** What starts the programs of one working copy. */
export interface Build {
  readonly startLocalCluster: typeof startLocalCluster;
  readonly spawnHost: typeof spawnHost;
}

/** This working copy. */
export const THIS_BUILD: Build = { startLocalCluster, spawnHost };

/** What {@link measureIdle} does. */
export interface IdleOptions {
  /** This one, and perhaps another that runs at the same time. */
  readonly builds: readonly Build[];
  readonly volumes: readonly number[];
  /** Milliseconds of rest after the last write, and again of measuring. */
  readonly idleMs: number;
}

interface IdleHost {
  readonly cluster: LocalCluster;
  /** Of `holdfast run`. */
  readonly pid: number;
}

/** Counters of the kernel, proc(5). */
interface Usage {
  readonly processorMs: number;
  readonly wakeUps: number;
  readonly writtenBytes: number;
}

/** Returns a table in Markdown for each number of volumes. */
export function measureIdle({ builds, volumes, idleMs }: IdleOptions): Promise<string> {
  return withHosts(builds, async (hosts) => {
    const tables: string[] = [];
    let made = 0;
    for (const count of volumes) {
      console.error(`idle: ${count} volumes`);
      await Promise.all(hosts.map(({ cluster }) => addVolumes(cluster, made, count)));
      made = count;
      await sleep(idleMs);
      const [before, beganMs] = [hosts.map(usageByRow), performance.now()];
      await sleep(idleMs);
      const used = hosts.map((host, at) => since(before[at], usageByRow(host)));
      tables.push(tableOf(count, used, performance.now() - beganMs));
    }
    return tables.join('\n\n');
  });
}

/** Starts three peers of each build. The first of them is a whole host, with a repository so that its backup worker runs. */
function withHosts<T>(
  [build, ...others]: readonly Build[],
  measure: (hosts: readonly IdleHost[]) => Promise<T>,
): Promise<T> {
  if (build === undefined) return measure([]);
  const withHost = async (cluster: LocalCluster): Promise<T> => {
    const peer = cluster.peer(0);
    const password = join(cluster.root, 'password');
    writeFileSync(password, 'of a benchmark', { mode: 0o600 });
    const place = ['--repo', join(cluster.root, 'repository'), '--password-file', password];
    await peer.holdfast('backup', 'repo', 'add', 'idle', ...place, '--init', '--on', 'all');
    await peer.stopMount();
    const log = join(cluster.root, 'run.log');
    const { run, stopped } = await build.spawnHost(peer, { log }, '--ui-bind=127.0.0.1');
    const pid = Number(run.pid);
    try {
      await until('all parts of the host', () =>
        PART_NAMES.every((name) => partsBelow(pid).some(({ part }) => part === name)),
      );
      await until('its peer', () => peer.isReady());
      await cluster.untilSettled();
      return await withHosts(others, (hosts) => measure([{ cluster, pid }, ...hosts]));
    } finally {
      run.kill('SIGTERM');
      await stopped;
    }
  };
  return withCluster(3, withHost, build.startLocalCluster);
}

/** Each gets a file, so that it has a chunk to look after. */
async function addVolumes(cluster: LocalCluster, from: number, to: number): Promise<void> {
  const peer = cluster.peer(1);
  const names = Array.from({ length: to - from }, (_, at) => `volume-${from + at}`);
  await mapInParallel(names, CREATED_AT_ONCE, async (name) => {
    // An election on a busy machine is no reason to begin anew.
    await until(`volume ${name}`, () =>
      callAdmin(peer, 'POST', '/v1/volumes', { name }).then(
        () => true,
        (error: unknown) => {
          if (error instanceof HoldfastError && error.kind === 'outage') return false;
          throw error;
        },
      ),
    );
    await writeFile(join(peer.mountPath, name, 'file'), Buffer.alloc(2 ** 16, name), {
      flush: true,
    });
  });
}

function usageByRow({ cluster, pid }: IdleHost): ReadonlyMap<string, Usage> {
  const parts = partsBelow(pid).flatMap((one) => {
    try {
      return { ...one, usage: usageOf(one.pid) };
    } catch {
      return []; // it has just ended, and counts for its parent
    }
  });
  const ofPart = (name: string): Usage =>
    sum(parts.filter(({ part }) => part === name).map(({ usage }) => usage));
  const others = cluster.peers.slice(1).map(({ nodePid }) => usageOf(Number(nodePid)));
  return new Map([
    ...PART_NAMES.map((name) => [name, ofPart(name)] as const),
    ['whole host', sum(parts.map(({ usage }) => usage))],
    [OTHER_PEERS, sum(others, 1 / others.length)],
  ]);
}

/** A wake-up is a thread that had gone to sleep. One that was only preempted does not count, so load changes little. */
function usageOf(pid: number): Usage {
  const field = (path: string, pattern: RegExp): number =>
    Number(pattern.exec(readFileSync(`/proc/${pid}/${path}`, 'utf8'))?.[1]);
  const threads = readdirSync(`/proc/${pid}/task`).map((thread) => ({
    processorMs: field(`task/${thread}/schedstat`, /^(\d+)/) / 1e6,
    wakeUps: field(`task/${thread}/status`, /^voluntary_ctxt_switches:\s*(\d+)/m),
    writtenBytes: field(`task/${thread}/io`, /^write_bytes: (\d+)/m),
  }));
  // Fields 16 and 17, in hundredths of a second: the children that have ended, such as the keeper's `sleep`.
  const ended = field('stat', /\) (?:\S+ ){13}(\d+)/) + field('stat', /\) (?:\S+ ){14}(\d+)/);
  return sum([...threads, { processorMs: 10 * ended, wakeUps: 0, writtenBytes: 0 }]);
}

function sum(all: readonly Usage[], factor = 1): Usage {
  const of = (name: keyof Usage): number => factor * all.reduce((n, one) => n + one[name], 0);
  return {
    processorMs: of('processorMs'),
    wakeUps: of('wakeUps'),
    writtenBytes: of('writtenBytes'),
  };
}

function since(
  before: ReadonlyMap<string, Usage> | undefined,
  after: ReadonlyMap<string, Usage>,
): ReadonlyMap<string, Usage> {
  const less = (row: string): Usage => sum([before?.get(row) ?? sum([])], -1);
  return new Map([...after].map(([row, usage]) => [row, sum([usage, less(row)])]));
}

function tableOf(
  volumes: number,
  [own, beside]: readonly ReadonlyMap<string, Usage>[],
  tookMs: number,
): string {
  const figures = ({ processorMs, wakeUps, writtenBytes }: Usage): string[] => [
    ((100 * processorMs) / tookMs).toFixed(2),
    ((1000 * wakeUps) / tookMs).toFixed(1),
    ((writtenBytes / 2 ** 20) * (DAY_MS / tookMs)).toFixed(0),
  ];
  const units = ['% of a core', 'wake-ups a second', 'MiB written a day'];
  const columns = beside
    ? [...units, ...units.map((unit) => `beside: ${unit}`), 'ratio of processor time']
    : units;
  const rows = [...(own ?? [])].map(([row, usage]) => {
    const other = beside?.get(row);
    const ratio = other && (usage.processorMs / other.processorMs).toFixed(2);
    return [row, ...figures(usage), ...(other ? [...figures(other), ratio] : [])];
  });
  const head = [`${volumes} ${volumes === 1 ? 'volume' : 'volumes'}`, ...columns];
  return [head, ['---', ...columns.map(() => '--:')], ...rows]
    .map((cells) => `| ${cells.join(' | ')} |`)
    .join('\n');
}
