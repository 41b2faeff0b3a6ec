/** Refuses a restore that would destroy more than the old content of its target. */
import { lstat, realpath } from 'node:fs/promises';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { type Repository, SnapshotContent } from '@holdfast/backup';
import { HoldfastError, type MountEntry, nameText } from '@holdfast/protocol';
import { isWithin, ownMounts } from '@holdfast/tree';
import { lookInto, type RestoreRequest } from '../backup/backup-volume.ts';
import type { RestoreTarget } from './restore-over.ts';

/** The type of our mounts. Each has its own device number, but they show the same volumes. */
const CLUSTER = 'fuse.holdfast';

/** Where something is. */
interface Spot {
  /** Without symbolic links; none for a volume, which needs no mount. */
  readonly path?: string;
  /** FILE-SYSTEM/PATH: the same through whichever mount it is reached. */
  readonly address: string;
}

/** A restore that is about to begin. */
export interface PlannedRestore {
  readonly request: RestoreRequest;
  readonly target: RestoreTarget;
  /** Paths of this host that must stay as they are, by what they are. */
  readonly needed: Readonly<Record<string, string>>;
}

/** CONFLICT when a restore would remove or overwrite what is needed, or remove files in another mount. */
export async function refuseHarm(
  repository: Repository,
  { request, target, needed }: PlannedRestore,
  signal: AbortSignal,
): Promise<void> {
  const { overwrite = 'never', isExact } = request;
  if (overwrite === 'never' && !isExact) return;
  const mounts = await ownMounts();
  const to =
    target.where === 'host'
      ? await spotOf(resolve(target.directory), mounts)
      : { address: join(CLUSTER, target.volume, ...target.names.map(nameText)) };
  if (to === undefined) return;
  if (isExact) refuseOtherMounts(to, mounts);
  for (const [what, path] of Object.entries(needed)) {
    const spot = await spotOf(path, mounts);
    if (spot === undefined) continue;
    const way = wayDown(to, spot);
    if (way === '' || (isExact && isWithin(to.address, spot.address)))
      refuse(`the restore would change ${what} ${path}; restore to a place outside of it`);
    if (isExact && (way !== undefined || (await leadsThrough(path, to, mounts))))
      refuse(
        `--delete would remove ${what} ${path}; move it out of the place that is restored to, or leave out --delete`,
      );
    for (const at of [way, ...(await linksOnTheWay(path, to, mounts))])
      if (at !== undefined && (await isWritten(repository, request, at, signal)))
        refuse(
          `the restore would overwrite ${what} ${path}; move it away, or leave it out with --exclude '/${at}'`,
        );
  }
}

/** Whether a path of this host is lost when a directory is removed. */
export async function isLostWith(path: string, directory: string): Promise<boolean> {
  const mounts = await ownMounts();
  const [spot, removed] = [await spotOf(path, mounts), await spotOf(directory, mounts)];
  if (spot === undefined || removed === undefined) return false;
  return wayDown(removed, spot) !== undefined || leadsThrough(path, removed, mounts);
}

function refuse(why: string): never {
  throw new HoldfastError('CONFLICT', why);
}

function refuseOtherMounts({ path, address }: Spot, mounts: readonly MountEntry[]): void {
  if (path === undefined) return;
  if (address === CLUSTER)
    refuse(`--delete would empty all volumes in ${path}; name one of them with --to`);
  for (const { mountPoint } of mounts)
    if (mountPoint !== path && isWithin(mountPoint, path))
      refuse(
        `--delete would reach into what is mounted at ${mountPoint}; unmount it, leave out --delete, or restore single directories with --path`,
      );
}

/** `undefined` for what cannot be reached by a name, such as a pipe. */
async function spotOf(given: string, mounts: readonly MountEntry[]): Promise<Spot | undefined> {
  const path = await realpath(given).catch(() => undefined);
  if (path === undefined) return undefined;
  const mount = mounts
    .filter(({ mountPoint }) => isWithin(path, mountPoint))
    .sort((a, b) => a.mountPoint.length - b.mountPoint.length)
    .at(-1);
  if (mount === undefined) return { path, address: path }; // in a chroot
  const system = mount.type === CLUSTER ? CLUSTER : mount.device;
  return { path, address: join(system, mount.root, relative(mount.mountPoint, path), '.') };
}

/** The path from a directory to what lies in it; '' to itself, `undefined` to anything else. */
function wayDown(from: Spot, to: Spot): string | undefined {
  if (isWithin(to.address, from.address)) return relative(from.address, to.address);
  if (from.path === undefined || to.path === undefined) return undefined;
  return isWithin(to.path, from.path) ? relative(from.path, to.path) : undefined;
}

/** Whether a path passes through a directory, though a symbolic link may lead out again. */
async function leadsThrough(
  path: string,
  directory: Spot,
  mounts: readonly MountEntry[],
): Promise<boolean> {
  for (let at = dirname(resolve(path)); at !== '/'; at = dirname(at)) {
    const spot = await spotOf(at, mounts);
    if (spot !== undefined && wayDown(directory, spot) !== undefined) return true;
  }
  return false;
}

/** The symbolic links in a path that lie below a directory, as paths from there. */
async function linksOnTheWay(
  path: string,
  directory: Spot,
  mounts: readonly MountEntry[],
): Promise<string[]> {
  const links: string[] = [];
  for (let at = resolve(path); at !== '/'; at = dirname(at)) {
    if (!(await lstat(at).catch(() => undefined))?.isSymbolicLink()) continue;
    const parent = await spotOf(dirname(at), mounts);
    const way = parent && wayDown(directory, parent);
    if (way !== undefined) links.push(join(way, basename(at)));
  }
  return links;
}

/** Whether the restore has something to put at a path below its target. */
async function isWritten(
  repository: Repository,
  request: RestoreRequest,
  way: string,
  signal: AbortSignal,
): Promise<boolean> {
  const bytes = Buffer.from(way).toString('latin1');
  if (request.filter?.judge(bytes.split('/')) === 'none') return false;
  const { path } = await lookInto(repository, request, signal);
  const content = await SnapshotContent.open(repository, request.snapshot, signal);
  const top = await content.find(path);
  const isThatFile = top?.kind !== 'directory' && top?.name === bytes;
  const node = isThatFile ? top : await content.find(`${path}/${way}`);
  if (node === undefined) return false;
  return content.isMeant(node, bytes.split('/'), { filter: request.filter, signal });
}
