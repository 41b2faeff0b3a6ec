/** Finds the backups that a user means. */

import {
  type BackupSnapshot,
  findSnapshot,
  listSnapshots,
  type ReportDamaged,
  type Repository,
} from '@holdfast/backup';
import type { ClusterClient } from '@holdfast/client';
import { type BackupSource, codeOf, HoldfastError } from '@holdfast/protocol';
import { loadSettings } from '../rebuild/saved-settings.ts';
import { snapshotTag, volumePath } from './backup-volume.ts';
import { type NamedBackup, newestOf, withoutDrills } from './lineage.ts';
import { type AskingCluster, type NameSources, withPresentNames } from './present-names.ts';

/** A backup, with its volume's present name. */
export type ListedBackup = BackupSnapshot & NamedBackup;

/** Who wants to know. */
interface Asking {
  readonly cluster?: AskingCluster | undefined;
  /** Told of each backup that is skipped because its file is damaged. It may have been the latest. */
  readonly onDamaged?: ReportDamaged;
}

/** A client's cluster as it is now. Throws outages. */
export async function askingCluster(
  client: ClusterClient,
  signal?: AbortSignal,
): Promise<AskingCluster> {
  return {
    clusterId: client.cluster.identity.clusterId,
    volumes: await client.volumes.list(signal),
  };
}

/** Reads the names that clusters have saved in a repository. Throws the store's errors. */
export async function nameSources(
  repository: Repository,
  cluster: AskingCluster | undefined,
): Promise<NameSources> {
  // Settings that cannot be read must not stand between anybody and a backup.
  const saved = await loadSettings(repository, () => {}).catch((error: unknown) => {
    if (codeOf(error) !== 'NEWER_FORMAT') throw error;
    return [];
  });
  return { cluster, saved };
}

/** All backups, oldest first. Throws the store's errors. */
export async function listBackups(
  repository: Repository,
  { cluster, onDamaged = () => {} }: Asking,
): Promise<ListedBackup[]> {
  const all = await listSnapshots(repository, undefined, onDamaged);
  return withPresentNames(all, await nameSources(repository, cluster));
}

/** The paths that a backup would have if it were made now. */
export function presentPaths({ paths, presentName }: ListedBackup): readonly string[] {
  return presentName === undefined ? paths : [volumePath(presentName)];
}

/**
 * The backups of the volume of this name. If it has none, and is not there or only now being made from a backup, then those that
 * were made under this name.
 */
export function backupsOf(
  all: readonly ListedBackup[],
  name: string,
  cluster: AskingCluster | undefined,
): ListedBackup[] {
  const path = volumePath(name);
  const own = all.filter((one) => presentPaths(one).includes(path));
  const isTaken = cluster?.volumes.some(
    (one) => one.name === name && (one.restore?.state ?? 'done') === 'done',
  );
  return own.length > 0 || isTaken ? own : all.filter(({ paths }) => paths.includes(path));
}

/** A backup by its id, or the latest of a volume. NOT_FOUND. BAD_REQUEST when it is not clear of which volume or cluster. */
export async function chooseBackup(
  repository: Repository,
  id: string,
  { volume, cluster, onDamaged }: Asking & { readonly volume?: string | undefined } = {},
): Promise<ListedBackup> {
  const isLatest = id === 'latest';
  const all = await listBackups(repository, {
    cluster,
    ...(isLatest && onDamaged && { onDamaged }),
  });
  const found = isLatest ? latestOf(all, volume, cluster) : await byId(repository, all, id, volume);
  if (found !== undefined) return found;
  const of = volume === undefined ? '' : ` of volume '${volume}'`;
  const renamed = all.findLast(
    (one) => one.presentName && one.paths.includes(volumePath(volume ?? '')),
  );
  const hint = renamed
    ? `the volume that was backed up under this name is '${renamed.presentName}' now`
    : "see 'holdfast backup ls'";
  throw new HoldfastError('NOT_FOUND', `the repository has no backup ${id}${of}; ${hint}`);
}

/** The backup that a source names: an id, the latest, or the latest of a snapshot by its name. Throws as {@link chooseBackup}. */
export async function chooseSource(
  repository: Repository,
  { volume, backup }: Pick<BackupSource, 'volume' | 'backup'>,
  cluster: AskingCluster,
  onDamaged: ReportDamaged,
): Promise<ListedBackup> {
  const all = withoutDrills(
    await listBackups(repository, { cluster, onDamaged }),
    cluster.clusterId,
  );
  const named = backupsOf(all, volume, cluster).filter(({ tags }) =>
    tags.includes(snapshotTag(backup)),
  );
  return (
    newestOf(named, cluster.clusterId) ?? chooseBackup(repository, backup, { volume, cluster })
  );
}

/** An id says enough, so the volume may be given by its name of then, too. */
async function byId(
  repository: Repository,
  all: readonly ListedBackup[],
  id: string,
  volume: string | undefined,
): Promise<ListedBackup | undefined> {
  const read = await findSnapshot(repository, id).catch((error: unknown) => {
    if (codeOf(error) !== 'NOT_FOUND') throw error;
    return undefined;
  });
  const found = read && (all.find((one) => one.id === read.id) ?? read);
  if (found === undefined || volume === undefined) return found;
  return [...found.paths, ...presentPaths(found)].includes(volumePath(volume)) ? found : undefined;
}

function latestOf(
  all: readonly ListedBackup[],
  volume: string | undefined,
  cluster: AskingCluster | undefined,
): ListedBackup | undefined {
  const paths = new Set(all.map((backup) => presentPaths(backup).join(', ')));
  if (volume === undefined && paths.size > 1)
    throw new HoldfastError(
      'BAD_REQUEST',
      `the repository has backups of ${[...paths].sort().join(' and ')}; say which with --volume, or give an id`,
    );
  const offered = withoutDrills(all, cluster?.clusterId);
  return newestOf(
    volume === undefined ? offered : backupsOf(offered, volume, cluster),
    cluster?.clusterId,
  );
}
