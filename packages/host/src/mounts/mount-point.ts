/** A mount on this host: where its state is, who keeps it, and with which arguments it is started. */
import { createHash } from 'node:crypto';
import { accessSync, constants, existsSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { loadIdentity } from '@holdfast/client/identity';
import { keeperCommand, unmountCommand } from '@holdfast/fuse-mount/keeper';
import { HoldfastError } from '@holdfast/protocol';
import { requireMember } from '../data-directory.ts';
import { LAUNCHER } from '../launcher.ts';
import {
  canonicalPath,
  isMounted,
  mountedHere,
  mountsDirectory,
  prepareMountTarget,
  runtimeDirectory,
} from './mount-target.ts';

const DAEMON = fileURLToPath(import.meta.resolve('@holdfast/fuse-mount/daemon'));

/** One mount of the namespace on this host. */
export interface MountPoint {
  readonly path: string;
  /** Where keeper and daemon leave what their successors need. */
  readonly stateDirectory: string;
}

/** Longest readable name of a state directory, in characters; NAME_MAX is 255. */
const READABLE_NAME_MAX = 200;

/**
 * The mount at a path, with the links to it followed; its state lives in memory, like the mount itself.
 * Throws BAD_REQUEST for an empty path.
 */
export function mountPoint(path: string): MountPoint {
  const canonical = canonicalPath(path);
  return { path: canonical, stateDirectory: join(mountsDirectory(), stateName(canonical)) };
}

/** Has a {@link volumesPath} for each mount that serves Docker. Only root can enter it. */
export function volumesDirectory(): string {
  return join(runtimeDirectory(), 'volumes');
}

/** Where Docker finds the volumes that a mount shows. */
export function volumesPath(mount: MountPoint): string {
  return join(volumesDirectory(), stateName(mount.path));
}

/** The `--volumes` of a mount whose keeper or daemon lives; undefined without either. */
export function volumesPathOf(mount: MountPoint): string | undefined {
  const words = (processIn(mount, 'keeper.pid') ?? processIn(mount, 'daemon.pid'))?.words;
  return words?.find((_, at) => words[at - 1] === '--volumes');
}

/** A file name for a path: no two paths share one. */
export function stateName(path: string): string {
  const name = path
    .slice(1)
    .replaceAll(/[^A-Za-z0-9./-]/gu, (character) =>
      Buffer.from(character)
        .toString('hex')
        .toUpperCase()
        .replaceAll(/../g, (byte) => `%${byte}`),
    )
    .replaceAll('/', '_');
  if (name.length <= READABLE_NAME_MAX) return name;
  const digest = createHash('sha256').update(path).digest('hex').slice(0, 32);
  return `${name.slice(0, READABLE_NAME_MAX - digest.length)}~${digest}`;
}

/** The keeper's command line. */
export function keeperArguments(
  mount: MountPoint,
  options: {
    dataDirectory: string;
    users: string;
    volumes?: string;
    waitMs?: number;
    metrics?: string;
  },
): string[] {
  const { waitMs, metrics } = options;
  const volumes = options.volumes === undefined ? [] : ['--volumes', options.volumes];
  return [
    ...keeperCommand(mount.path, mount.stateDirectory, options.volumes),
    process.execPath,
    // See bin/holdfast.
    '--disable-sigusr1',
    '--retain-maps-for-n-gc=100000',
    // V8 keeps as much old space free as it has young space, so with more it goes through the whole heap more often.
    '--max-semi-space-size=8',
    '--disable-warning=ExperimentalWarning',
    DAEMON,
    '--mountpoint',
    mount.path,
    ...volumes,
    '--users',
    options.users,
    '--state',
    mount.stateDirectory,
    '--data',
    resolve(options.dataDirectory),
    '--renew-by',
    LAUNCHER,
    ...(waitMs === undefined ? [] : ['--wait', String(waitMs)]),
    ...(metrics === undefined ? [] : ['--metrics', metrics]),
  ];
}

/** Throws one clear sentence when this process cannot mount there, or could not show anything. */
export async function checkCanMount(mount: MountPoint, dataDirectory: string): Promise<void> {
  if (process.getuid?.() !== 0)
    throw new HoldfastError('EPERM', 'mounting needs root; run it with sudo');
  try {
    accessSync('/dev/fuse', constants.R_OK | constants.W_OK);
  } catch (cause) {
    const message =
      "/dev/fuse is missing or closed; run 'modprobe fuse', or give the container --device /dev/fuse --cap-add SYS_ADMIN";
    throw new HoldfastError('ENOTSUP', message, { cause });
  }
  await requireMember(dataDirectory);
  await loadIdentity(dataDirectory);
  if (keeperPid(mount) !== undefined && isMounted(mount.path)) {
    throw new HoldfastError(
      'CONFLICT',
      `${mount.path} is mounted already; 'holdfast umount ${mount.path}' ends it`,
    );
  }
  prepareMountTarget(mount.path, dataDirectory);
}

/** The process that keeps the mount, if it lives. */
export function keeperPid(mount: Pick<MountPoint, 'stateDirectory'>): number | undefined {
  return processIn(mount, 'keeper.pid')?.pid;
}

/** The mounts that were made with this data directory, and whose keeper or daemon lives. */
export function mountsOf(dataDirectory: string): MountPoint[] {
  const mounted = mountedHere();
  const wanted = canonicalPath(dataDirectory, mounted);
  return [...new Set(mounted.map(({ path }) => path))]
    .filter((path) => isMounted(path, mounted))
    .map(mountPoint)
    .filter((mount) => {
      const words = (processIn(mount, 'keeper.pid') ?? processIn(mount, 'daemon.pid'))?.words;
      const used = words?.find((_, at) => words[at - 1] === '--data');
      return used !== undefined && canonicalPath(used, mounted) === wanted;
    });
}

/** The one of {@link mountsOf} on which volumes are attached: that which serves containers, if there are several. */
export function mainMountOf(dataDirectory: string): MountPoint | undefined {
  const mounts = mountsOf(dataDirectory);
  return mounts.find((one) => volumesPathOf(one) !== undefined) ?? mounts[0];
}

/** The mount's daemon, if it lives. It does when only its keeper was killed. */
export function daemonPid(mount: Pick<MountPoint, 'stateDirectory'>): number | undefined {
  return processIn(mount, 'daemon.pid')?.pid;
}

/** The arguments of Node.js to unmount what the daemon serves; undefined when no daemon lives. */
export function unmountArguments(mount: MountPoint): string[] | undefined {
  const pid = daemonPid(mount);
  if (pid === undefined) return undefined;
  return unmountCommand(mount.path, mount.stateDirectory, { pid, volumes: volumesPathOf(mount) });
}

/** The process whose number is in a file of the mount's state, with its command line, if it lives. */
function processIn(
  mount: Pick<MountPoint, 'stateDirectory'>,
  file: string,
): { pid: number; words: string[] } | undefined {
  const path = join(mount.stateDirectory, file);
  if (!existsSync(path)) return undefined;
  const pid = Number(readFileSync(path, 'utf8').trim());
  try {
    // A process that was killed leaves its number behind, and another one may have it now.
    const words = readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0');
    return words.includes(mount.stateDirectory) ? { pid, words } : undefined;
  } catch {
    return undefined;
  }
}
