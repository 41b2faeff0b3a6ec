/** A real cluster with something to show: zones, disks of their own, volumes with a past, and programs at work. */
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { chmodSync, mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { LocalCluster } from '../demo/local-cluster.ts';
import { reportContainers } from './containers.ts';

const ZONES = ['rack-a', 'rack-b', 'rack-c'];
const DISKS = ['6G', '6G', '8G'];
/** The volumes that a service works with, one for each host. */
const BUSY = ['wiki', 'postgres', 'gitea'];
const BACKED_UP = ['--backup-repository=offsite', '--backup-schedule=@daily'];
/** By name: the MiB of its files, and its options. */
const VOLUMES: Readonly<Record<string, readonly [number, ...string[]]>> = {
  photos: [220, '--size=1G', '--snapshot-schedule=@hourly'],
  postgres: [72, '--size=256M', '--access=single', ...BACKED_UP],
  wiki: [14, '--size=100M', '--snapshot-schedule=@daily', ...BACKED_UP],
  gitea: [40, ...BACKED_UP],
  registry: [96, '--replicas=2'],
  grafana: [6, '--size=50M'],
  'old-blog': [24],
};

/** Runs `look` while the programs work, and cleans up. */
export async function withLivelyCluster(
  look: (cluster: LocalCluster) => Promise<void>,
): Promise<void> {
  const root = mkdtempSync('/var/tmp/holdfast-');
  chmodSync(root, 0o755);
  const cluster = new LocalCluster(root, { peers: ZONES.length, zones: ZONES, detached: true });
  const disks: string[] = [];
  const reports: (() => Promise<void>)[] = [];
  const stop = new AbortController();
  let working: Promise<unknown> = Promise.resolve();
  try {
    for (const [index, size] of DISKS.entries())
      disks.push(mountDisk(join(root, `h${index + 1}`), size));
    await cluster.grow(ZONES.length);
    await cluster.untilSettled();
    for (const peer of cluster.peers) peer.startDashboard();
    cluster.peer(0).startBackupWorker();
    await createVolumes(cluster);
    working = Promise.allSettled(
      BUSY.map((name, index) =>
        keepBusy(join(cluster.peer(index).mountPath, name), index, stop.signal),
      ),
    );
    for (const [index, volume] of BUSY.entries()) {
      const task = { volume, service: `office_${volume}`, name: `office_${volume}.1` };
      reports.push(await reportContainers(cluster.peer(index), [task]));
    }
    await makePast(cluster);
    await look(cluster);
  } finally {
    stop.abort();
    await Promise.allSettled([working, ...reports.map((end) => end())]);
    await cluster.stop();
    for (const disk of disks) execFileSync('umount', ['-l', disk]);
    await cluster.close();
  }
}

function mountDisk(host: string, size: string): string {
  const [disk, image] = [join(host, 'data'), join(host, 'disk')];
  mkdirSync(disk, { recursive: true });
  execFileSync('truncate', ['-s', size, image]);
  execFileSync('mkfs.ext4', ['-q', '-F', '-m', '0', image]);
  execFileSync('mount', ['-o', 'loop', image, disk]);
  return disk;
}

async function createVolumes(cluster: LocalCluster): Promise<void> {
  const password = join(cluster.root, 'password');
  writeFileSync(password, 'only for screenshots\n');
  const place = ['-r', join(cluster.root, 'offsite'), '--password-file', password];
  await cluster.peer(0).holdfast('backup', 'repo', 'add', 'offsite', '--init', ...place);
  for (const [name, [mebibytes, ...options]] of Object.entries(VOLUMES)) {
    const path = await cluster.volume(name, 0, ...options);
    await mkdir(join(path, 'data'));
    await writeFile(join(path, 'settings.yaml'), `name: ${name}\n`);
    for (let part = 0; part < mebibytes / 2; part++)
      await writeFile(join(path, 'data', `${part}.bin`), randomBytes(2 ** 21), { flush: true });
  }
}

async function makePast(cluster: LocalCluster): Promise<void> {
  const first = cluster.peer(0);
  for (const snapshot of ['photos@before-cleanup', 'wiki@before-upgrade'])
    await first.holdfast('snapshot', 'create', snapshot);
  for (let part = 0; part < 20; part++)
    await writeFile(join(first.mountPath, 'photos', 'data', `${part}.bin`), '');
  await first.holdfast('volume', 'rm', 'old-blog', '--force');
  for (const name of BUSY) await first.holdfast('backup', 'schedule', 'run', name);
  await first.holdfast('snapshot', 'create', 'wiki@release-2.4');
}

/** Writes and reads in waves, like a small service. */
async function keepBusy(volume: string, index: number, signal: AbortSignal): Promise<void> {
  const bytes = randomBytes(2 ** 17);
  for (let round = 0; !signal.aborted; round++) {
    await writeFile(join(volume, `cache-${round % 8}`), bytes, { flush: true });
    if (round % 4 === 0) await readFile(join(volume, 'data', `${round % 3}.bin`));
    await sleep(260 + 200 * Math.sin(performance.now() / 7_000 + index / 2));
  }
}
