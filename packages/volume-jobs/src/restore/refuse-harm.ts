/** Refuses a restore that would destroy more than the old content of its target. */
import { dirname, join, resolve } from 'node:path';
import { type Repository, SnapshotContent } from '@holdfast/backup';
import { isWithin, ownMounts } from '@holdfast/file-tree';
import { HoldfastError, type MountEntry, nameBytes, nameText } from '@holdfast/protocol';
import { lookInto, type RestoreRequest } from '../backup/backup-volume.ts';
import {
  CLUSTER_ADDRESS,
  type FileLocation,
  locationOf,
  namesPassed,
  wayDown,
} from '../locations.ts';
import type { RestoreTarget } from './restore-over.ts';

/** A restore that is about to begin. */
export interface PlannedRestore {
  readonly request: RestoreRequest;
  readonly target: RestoreTarget;
  /** Paths of this host that must stay as they are, by what they are. */
  readonly needed: Readonly<Record<string, string>>;
  /** Of this host. It is needed too, and so is every directory in it. */
  readonly dataDirectory: string;
}

/** CONFLICT when a restore would remove, overwrite or make its directory in what is needed, or remove files in another mount. */
export async function refuseHarm(
  repository: Repository,
  { request, target, needed, dataDirectory }: PlannedRestore,
  signal: AbortSignal,
): Promise<void> {
  const { overwrite = 'never', isExact } = request;
  const mounts = await ownMounts();
  if (target.where === 'host') await refuseNewInside(resolve(target.directory), needed, mounts);
  if (overwrite === 'never' && !isExact) return;
  const to =
    target.where === 'host'
      ? await locationOf(resolve(target.directory), mounts)
      : { address: join(CLUSTER_ADDRESS, target.volume, ...target.names.map(nameText)) };
  if (to === undefined) return;
  if (isExact) refuseOtherMounts(to, mounts);
  const all = { ...needed, "Holdfast's data directory": dataDirectory };
  for (const [what, path] of Object.entries(all)) {
    const location = await locationOf(path, mounts);
    if (location === undefined) continue;
    const way = wayDown(to, location);
    const isInside = isWithin(to.address, location.address);
    if (way === '' || (isInside && (isExact || path === dataDirectory)))
      refuse(`the restore would change ${what} ${path}; restore to a place outside of it`);
    const passed = await namesPassed(path, to, mounts);
    if (isExact && (way !== undefined || passed.length > 0))
      refuse(
        `--delete would remove ${what} ${path}; move it out of the place that is restored to, or leave out --delete`,
      );
    const links = passed.filter(({ isLink }) => isLink).map((link) => link.way);
    for (const at of [way, ...links])
      if (at !== undefined && (await isWritten(repository, request, at, signal)))
        refuse(
          `the restore would overwrite ${what} ${path}; move it away, or leave it out with --exclude '/${at}'`,
        );
  }
}

function refuse(why: string): never {
  throw new HoldfastError('CONFLICT', why);
}

/** A directory that does not exist yet lies where the nearest one above it does. */
async function refuseNewInside(
  directory: string,
  needed: PlannedRestore['needed'],
  mounts: readonly MountEntry[],
): Promise<void> {
  if (directory === '/' || (await locationOf(directory, mounts)) !== undefined) return;
  const parent = await locationOf(dirname(directory), mounts);
  if (parent === undefined) return refuseNewInside(dirname(directory), needed, mounts);
  for (const [what, path] of Object.entries(needed)) {
    const location = await locationOf(path, mounts);
    if (location !== undefined && isWithin(parent.address, location.address))
      refuse(
        `the restore would make a directory in ${what} ${path}; restore to a place outside of it`,
      );
  }
}

function refuseOtherMounts({ path, address }: FileLocation, mounts: readonly MountEntry[]): void {
  if (path === undefined) return;
  if (address === CLUSTER_ADDRESS)
    refuse(`--delete would empty all volumes in ${path}; name one of them with --to`);
  for (const { mountPoint } of mounts)
    if (mountPoint !== path && isWithin(mountPoint, path))
      refuse(
        `--delete would reach into what is mounted at ${mountPoint}; unmount it, leave out --delete, or restore single directories with --path`,
      );
}

/** Whether the restore has something to put at a path below its target. */
async function isWritten(
  repository: Repository,
  request: RestoreRequest,
  way: string,
  signal: AbortSignal,
): Promise<boolean> {
  const bytes = nameBytes(way);
  if (request.filter?.judge(bytes.split('/')) === 'none') return false;
  const { path } = await lookInto(repository, request, signal);
  const content = await SnapshotContent.open(repository, request.snapshot, signal);
  const top = await content.find(path);
  const isThatFile = top?.kind !== 'directory' && (request.entryName ?? top?.name) === bytes;
  const node = isThatFile ? top : await content.find(`${path}/${way}`);
  if (node === undefined) return false;
  return content.isMeant(node, bytes.split('/'), { filter: request.filter, signal });
}
