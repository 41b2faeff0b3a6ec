/** Unmounts a mount, with its block volumes and the mount for containers. */
import { spawn } from 'node:child_process';
import { closeSync, constants, openSync } from 'node:fs';
import { holdsDevice } from '../restart/holder.ts';
import {
  isKilled,
  isMounted,
  isOurs,
  KeeperError,
  type KeptMount,
  mounts,
  pidIn,
  say,
  umount,
} from './kept-mount.ts';

/** Milliseconds that files still open at the end may keep the mount, out of sight, before it is cut off. */
const LINGER_MS = 10_000;
/** Milliseconds that the daemon then has to send what is left: more than it waits for a quorum by default. */
const SENDING_MS = 60_000;
const POLL_MS = 50;

/** Unmounts the mount for containers. Those that have a volume keep it: theirs is a mount of its own. */
export function hideVolumes({ volumes }: KeptMount): void {
  if (volumes === undefined) return;
  while (isMounted(volumes) && umount('-l', volumes) === undefined);
}

/**
 * Unmounts while no daemon runs. The keeper must have closed the device, or the kernel would wait for an answer to its last
 * request. `daemon` is the last one, which may linger. Throws a KeeperError.
 */
export function unmountUnserved(mount: KeptMount, daemon: number | undefined): void {
  const { mountpoint } = mount;
  // A daemon that cannot end keeps the connection alive: -f ends both, also when the mount is busy and stays.
  if (daemon !== undefined && isKilled(daemon) && isMounted(mountpoint))
    umount('-f', '-c', mountpoint);
  hideVolumes(mount);
  const refusal = isMounted(mountpoint) ? umount('-l', mountpoint) : undefined;
  if (refusal !== undefined && isMounted(mountpoint))
    throw new KeeperError('mount.failed', `cannot unmount ${mountpoint}: ${refusal}`);
}

/**
 * Unmounts while the daemon runs, which then ends by itself. One that open files keep alive is cut off, and killed in the end.
 * `keeper` is undefined when that was killed.
 */
export async function unmountServed(
  mount: KeptMount,
  daemon: number,
  keeper: number | undefined,
): Promise<void> {
  const { mountpoint } = mount;
  // The keeper has unmounted by itself meanwhile, and the next mount may be there.
  if (keeper !== undefined && !holdsDevice(keeper) && !holdsDevice(daemon)) return;
  await unmountImages(mountpoint);
  hideVolumes(mount);
  // -c: without a look at the file system first, which would wait for the cluster.
  const isBusy =
    isMounted(mountpoint) && umount('-c', mountpoint) !== undefined && isMounted(mountpoint);
  if (isBusy) {
    await say('warn', 'mount.busy', `files are open below ${mountpoint}: unmounting it from sight`);
    umount('-l', mountpoint);
  }
  // A daemon that was starting may have shown them again.
  hideVolumes(mount);
  if (!isBusy || (await endWithin([daemon, keeper], LINGER_MS))) return;
  // A daemon that ended just before the unmount has a successor.
  const last = (holdsDevice(keeper) ? pidIn(mount, 'daemon.pid') : undefined) ?? daemon;
  // Without the daemon and the keeper the connection ends, and with it the last open file.
  signal(last, 'SIGUSR2');
  if (!(await endWithin([last, keeper], SENDING_MS))) signal(last, 'SIGKILL');
}

/**
 * Unmounts the block volumes, whose files show below the mountpoint. Their images keep this file system until all is written.
 * Containers that have one keep it. The last unmount waits for the cluster, so only its beginning is waited for.
 */
async function unmountImages(mountpoint: string): Promise<void> {
  const shown = mounts().filter(
    ({ source, path, type }) =>
      !isOurs(type) && source.startsWith('/dev/loop') && path.startsWith(`${mountpoint}/`),
  );
  for (const device of new Set(shown.map(({ source }) => source))) {
    const paths = (): string[] =>
      mounts()
        .filter(({ source }) => source === device)
        .map(({ path }) => path);
    const [first] = paths();
    if (first !== undefined) thaw(first);
    for (const path of paths().toReversed()) {
      const unmount = begin(['umount', '-l', path]);
      while (!unmount.hasEnded() && paths().includes(path)) await sleep(POLL_MS);
    }
  }
}

/**
 * A driver that has ended during a snapshot leaves its image frozen, and after the unmount nobody could thaw it. This may wait
 * for the cluster, so it goes on in the background, with a descriptor of the image's root.
 */
function thaw(directory: string): void {
  let root: number;
  try {
    root = openSync(directory, constants.O_DIRECTORY);
  } catch {
    return; // it has just been unmounted, or has failed
  }
  begin(['fsfreeze', '--unfreeze', '/proc/self/fd/3'], root);
  closeSync(root);
}

/** Starts a program that may outlive this one, with `descriptor` as its descriptor 3. Its failure is not reported. */
function begin(
  [program = '', ...args]: readonly string[],
  descriptor?: number,
): { hasEnded(): boolean } {
  const child = spawn(program, args, {
    stdio: ['ignore', 'ignore', 'ignore', descriptor ?? 'ignore'],
    env: { ...process.env, PATH: `${process.env['PATH']}:/usr/sbin:/sbin` },
  });
  child.on('error', () => {}).unref();
  return {
    hasEnded: () => child.pid === undefined || child.exitCode !== null || child.signalCode !== null,
  };
}

/** Whether all these processes let go of the device within so many milliseconds. */
async function endWithin(pids: readonly (number | undefined)[], ms: number): Promise<boolean> {
  for (let leftMs = ms; pids.some((pid) => holdsDevice(pid)); leftMs -= POLL_MS) {
    if (leftMs <= 0) return false;
    await sleep(POLL_MS);
  }
  return true;
}

function signal(pid: number, name: NodeJS.Signals): void {
  try {
    process.kill(pid, name);
  } catch {
    // It has just ended.
  }
}

function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
