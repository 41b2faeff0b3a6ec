/** Starts and ends the keeper, the process that keeps a mount and starts its daemon again. */
import { spawn, spawnSync } from 'node:child_process';
import { addAbortListener } from 'node:events';
import { closeSync, existsSync, fstatSync, mkdirSync, openSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { holderOf } from '@holdfast/fuse-mount/holder';
import { HoldfastError } from '@holdfast/protocol';
import { probeMount } from '../doctor/mount-check.ts';
import { removeSpareIdentity } from './mount-identity.ts';
import {
  daemonPid,
  keeperPid,
  type MountPoint,
  unmountArguments,
  volumesPath,
} from './mount-point.ts';
import { isMounted } from './mount-target.ts';

/** Milliseconds for a mount to appear. */
const START_MS_MAX = 30_000;
/** Milliseconds for it to go: more than the keeper gives open files (10 s) and then the daemon to send what is left (60 s). */
const END_MS_MAX = 80_000;
const POLL_MS = 50;

/**
 * Makes the directory below a mount immutable, unless it is mounted. A mount without this guard is better than none,
 * so a failure is only logged.
 */
export async function guardMount({ path }: MountPoint): Promise<void> {
  if (isMounted(path)) return;
  const { guardMountpoint } = await import('@holdfast/fuse-mount/mountpoint');
  try {
    guardMountpoint(path);
  } catch (error) {
    if (!(error instanceof HoldfastError)) throw error;
    const { createLog } = await import('@holdfast/runtime/create-log');
    createLog('info', 'mount').warn({ event: 'mountpoint.unguarded', error });
  }
}

/**
 * Replaces this process by the keeper, so that whoever supervises us supervises it. It adopts a mount that is held for an
 * upgrade. Throws as `takeDevice`.
 */
export async function becomeKeeper(mount: MountPoint, args: readonly string[]): Promise<never> {
  makeStateDirectory(mount);
  const holder = isMounted(mount.path) ? holderOf(mount.stateDirectory) : undefined;
  if (holder !== undefined) {
    const { takeDeviceAsInput } = await import('@holdfast/fuse-mount/take-device');
    takeDeviceAsInput(holder);
  }
  const environment = Object.entries(process.env).filter(([, value]) => value !== undefined);
  process.execve?.(
    '/bin/sh',
    ['sh', ...(holder === undefined ? args : args.toSpliced(1, 0, '--adopt'))],
    Object.fromEntries(environment) as Record<string, string>,
  );
  throw new HoldfastError(
    'INTERNAL',
    'this Node.js cannot replace a process; run without --foreground',
  );
}

/** Starts the keeper in the background; resolves when the mount is there. CONFLICT; DEADLINE, and then the keeper goes on. */
export async function startKeeper(mount: MountPoint, args: readonly string[]): Promise<void> {
  makeStateDirectory(mount);
  const log = openSync(join(mount.stateDirectory, 'log'), 'a');
  const keeper = spawn('/bin/sh', args, { detached: true, stdio: ['ignore', log, log] });
  keeper.unref();
  let status: number | null = null;
  keeper.on('exit', (code) => {
    status = code ?? 1;
  });
  await until(
    // A keeper notes its number when it has mounted. A mount before that is one that a killed keeper left.
    () => status !== null || (keeperPid(mount) === keeper.pid && isMounted(mount.path)),
    `${mount.path} does not appear; it still may: see ${join(mount.stateDirectory, 'log')}`,
    START_MS_MAX,
  );
  if (status !== null) {
    throw new HoldfastError(
      'CONFLICT',
      `mounting at ${mount.path} failed; see ${join(mount.stateDirectory, 'log')}`,
    );
  }
}

/**
 * Ends the keeper, which unmounts; or the daemon, or the dead mount, that a killed keeper left. NOT_FOUND when there is
 * none of these, CONFLICT during an upgrade, DEADLINE while the mount is in use, UNKNOWN_OUTCOME when the last changes could not be sent.
 */
export async function endKeeper(mount: MountPoint): Promise<void> {
  const holder = holderOf(mount.stateDirectory);
  if (holder !== undefined)
    throw new HoldfastError(
      'CONFLICT',
      `process ${holder.pid} holds ${mount.path} for an upgrade; wait until that is over`,
    );
  const pid = keeperPid(mount);
  const isSent = await (pid === undefined ? endWithoutKeeper(mount) : endByKeeper(mount, pid));
  if (!isSent) throw unsent(mount);
}

/**
 * Ends what a killed keeper has left, like {@link endKeeper}; does nothing when it left nothing, or a keeper lives.
 * Containers that still have a volume are cut off when `hurry` aborts.
 */
export async function endOrphanedMount(mount: MountPoint, hurry: AbortSignal): Promise<void> {
  if (keeperPid(mount) !== undefined) return;
  // The next keeper adopts it, and its daemon goes on as after any kill.
  if (holderOf(mount.stateDirectory) !== undefined) return killMountDaemon(mount);
  if (daemonPid(mount) === undefined && !(await isDead(mount.path))) return;
  const cutOff = addAbortListener(hurry, () => {
    const daemon = daemonPid(mount);
    try {
      if (daemon !== undefined) process.kill(daemon, 'SIGUSR2');
    } catch {
      // It has ended just now.
    }
  });
  try {
    if (!(await endWithoutKeeper(mount))) throw unsent(mount);
  } finally {
    cutOff[Symbol.dispose]();
  }
}

function unsent({ path }: MountPoint): HoldfastError {
  return new HoldfastError(
    'UNKNOWN_OUTCOME',
    `${path} is unmounted, but the cluster may not have got its last changes; check what programs wrote last without fsync`,
  );
}

/** Its keeper starts another one, which goes on with all open files and unsent changes. */
export function killMountDaemon(mount: MountPoint): void {
  const pid = daemonPid(mount);
  try {
    if (pid !== undefined) process.kill(pid, 'SIGKILL');
  } catch {
    // It has just ended.
  }
}

/** Resolves to whether all changes were sent; likewise below. */
async function endByKeeper(mount: MountPoint, pid: number): Promise<boolean> {
  process.kill(pid, 'SIGTERM');
  await untilUnmounted(mount, () => keeperPid(mount) === undefined);
  return !existsSync(join(mount.stateDirectory, 'unsent'));
}

async function endWithoutKeeper(mount: MountPoint): Promise<boolean> {
  const [daemon, args] = [daemonPid(mount), unmountArguments(mount)];
  if (args === undefined) return removeDeadMount(mount);
  removeSpareIdentity(mount);
  // Opened before the daemon writes to it: once that is gone, the next keeper may remove the file at any moment.
  const sent = openSync(sentFile(mount), 'a');
  try {
    const helper = spawn(process.execPath, args, { detached: true, stdio: 'ignore' });
    helper.unref();
    // The helper too: the daemon may be cut off before the unmount, and a late one would hit the next mount.
    const hasEnded = (): boolean => (helper.exitCode ?? helper.signalCode) !== null;
    await untilUnmounted(mount, () => hasEnded() && daemonPid(mount) !== daemon);
    return fstatSync(sent).size > 0;
  } finally {
    closeSync(sent);
  }
}

async function removeDeadMount(mount: MountPoint): Promise<boolean> {
  if (!(await isDead(mount.path)))
    throw new HoldfastError('NOT_FOUND', `nothing of Holdfast is mounted at ${mount.path}`);
  const isSent = (statSync(sentFile(mount), { throwIfNoEntry: false })?.size ?? 0) > 0;
  removeSpareIdentity(mount);
  const volumes = volumesPath(mount);
  if (await isDead(volumes)) unmountLazily(volumes);
  unmountLazily(mount.path);
  return isSent;
}

/** The mount itself is asked: its processes may live where this one does not see them, as in a container. */
async function isDead(path: string): Promise<boolean> {
  if (!isMounted(path)) return false;
  const answer = await probeMount(path);
  // ENOTCONN; or ECONNABORTED, when its last process ends during the question.
  return typeof answer === 'object' && /not connected|connection abort/i.test(answer.error);
}

function unmountLazily(path: string): void {
  const { status, stderr, error } = spawnSync('umount', ['-l', path], { encoding: 'utf8' });
  if (status === 0 || !isMounted(path)) return;
  const reason = error?.message ?? stderr.trim();
  throw new HoldfastError(
    'EPERM',
    `${path} is dead, and cannot be unmounted (${reason}); run it as root`,
  );
}

/** Not empty when a daemon has ended with all its changes sent. */
function sentFile({ stateDirectory }: MountPoint): string {
  return join(stateDirectory, 'sent');
}

function untilUnmounted(
  { path, stateDirectory }: MountPoint,
  hasEnded: () => boolean,
): Promise<void> {
  const otherwise = `${path} is not yet unmounted, since something uses it or its cluster does not answer; it goes on by itself. To end it now, and lose what was not synced: kill -9 $(cat ${stateDirectory}/daemon.pid)`;
  return until(hasEnded, otherwise, END_MS_MAX);
}

function makeStateDirectory({ stateDirectory }: MountPoint): void {
  mkdirSync(stateDirectory, { recursive: true, mode: 0o700 });
}

async function until(holds: () => boolean, otherwise: string, limitMs: number): Promise<void> {
  const deadline = performance.now() + limitMs;
  while (!holds()) {
    if (performance.now() > deadline)
      throw new HoldfastError('DEADLINE', `after ${limitMs / 1000} s, ${otherwise}`);
    await sleep(POLL_MS);
  }
}
