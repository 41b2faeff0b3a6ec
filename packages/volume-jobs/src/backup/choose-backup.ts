/** Finds the backup that a user means. */

import {
  type BackupSnapshot,
  findSnapshot,
  listSnapshots,
  type ReportDamaged,
  type Repository,
} from '@holdfast/backup';
import { type BackupSource, codeOf, HoldfastError } from '@holdfast/protocol';
import { snapshotTag, volumePath } from './backup-volume.ts';
import { newestOf, withoutDrills } from './lineage.ts';

/** Whose backup is wanted, and the cluster that asks, if any. */
interface BackupAsked {
  readonly volume?: string | undefined;
  readonly clusterId?: string | undefined;
  /** Told of each backup that is skipped because its file is damaged. It may have been the latest. */
  readonly onDamaged?: ReportDamaged;
}

/** A backup by its id, or the latest of a volume. NOT_FOUND. BAD_REQUEST when it is not clear of which volume or cluster. */
export async function chooseBackup(
  repository: Repository,
  id: string,
  { volume, clusterId, onDamaged = () => {} }: BackupAsked = {},
): Promise<BackupSnapshot> {
  const filter = volume === undefined ? {} : { path: volumePath(volume) };
  const found = await (id === 'latest'
    ? latestOf(repository, filter.path, clusterId, onDamaged)
    : findSnapshot(repository, id, filter).catch((error: unknown) => {
        if (codeOf(error) !== 'NOT_FOUND') throw error;
        return undefined;
      }));
  if (found !== undefined) return found;
  const of = volume === undefined ? '' : ` of volume '${volume}'`;
  throw new HoldfastError(
    'NOT_FOUND',
    `the repository has no backup ${id}${of}; see 'holdfast backup ls'`,
  );
}

/** The backup that a source names: an id, the latest, or the latest of a snapshot by its name. Throws as {@link chooseBackup}. */
export async function chooseSource(
  repository: Repository,
  { volume, backup }: Pick<BackupSource, 'volume' | 'backup'>,
  clusterId: string,
  onDamaged: ReportDamaged,
): Promise<BackupSnapshot> {
  const all = await listSnapshots(repository, undefined, onDamaged);
  const named = withoutDrills(all, clusterId).filter(
    ({ paths, tags }) => paths.includes(volumePath(volume)) && tags.includes(snapshotTag(backup)),
  );
  return newestOf(named, clusterId) ?? chooseBackup(repository, backup, { volume, clusterId });
}

async function latestOf(
  repository: Repository,
  path: string | undefined,
  clusterId: string | undefined,
  onDamaged: ReportDamaged,
): Promise<BackupSnapshot | undefined> {
  const all = await listSnapshots(repository, undefined, onDamaged);
  const paths = new Set(all.map((backup) => backup.paths.join(', ')));
  if (path === undefined && paths.size > 1)
    throw new HoldfastError(
      'BAD_REQUEST',
      `the repository has backups of ${[...paths].sort().join(' and ')}; say which with --volume, or give an id`,
    );
  return newestOf(
    withoutDrills(all, clusterId).filter(
      (backup) => path === undefined || backup.paths.includes(path),
    ),
    clusterId,
  );
}
