/** Finds the backups that have files which a volume has lost. */
import { type Repository, SnapshotContent } from '@holdfast/backup';
import type { ClusterClient } from '@holdfast/client';
import {
  type CheckedVolume,
  codeOf,
  type DamagedFile,
  describeFailure,
  type FileVersion,
} from '@holdfast/protocol';
import { timeText } from '../time-text.ts';
import { volumePath } from './backup-volume.ts';
import { askingCluster, backupsOf, type ListedBackup, listBackups } from './choose-backup.ts';
import { passwordsOf } from './password.ts';
import { openAt, openKnown, placeFromEnvironment, storeOptionsOf } from './repository-place.ts';

/** A file as a backup has it. */
export interface BackedUpFile extends FileVersion {
  /** The repository's name, or its place if the cluster has no name for it. */
  readonly repository: string;
  /** 64 hexadecimal digits. */
  readonly id: string;
  /** The point in time that the backup captures, ISO 8601. */
  readonly at: string;
}

/** What {@link findInBackups} found. */
export interface BackupFindings {
  readonly files: ReadonlyMap<DamagedFile, BackedUpFile>;
  /** Repositories that could not be searched, each with the reason. */
  readonly unsearched: readonly { readonly repository: string; readonly reason: string }[];
}

/**
 * Looks for each damaged file, by its path, in the backups of volumes of that name. It takes the
 * newest backup with the same version of the file, or else the newest with any. It searches the
 * repositories that the cluster knows, and that of each volume's last backup with the password in
 * the environment. Only listings are read, not the files' content. Throws outages of the registry.
 */
export async function findInBackups(
  client: ClusterClient,
  volumes: readonly CheckedVolume[],
): Promise<BackupFindings> {
  const openers = new Map<string, () => Promise<Repository | undefined>>();
  const cluster = await askingCluster(client);
  const known = await client.repositories.list();
  for (const { name } of known) {
    openers.set(name, async () => {
      const access = await client.repositories.access(name);
      return access && openKnown(access, {});
    });
  }
  for (const place of volumes.flatMap(({ lastBackup }) => lastBackup?.repository ?? []))
    if (!known.some((one) => one.place === place)) openers.set(place, () => openByPlace(place));
  const files = new Map<DamagedFile, BackedUpFile>();
  const unsearched: BackupFindings['unsearched'][number][] = [];
  for (const [name, open] of openers) {
    try {
      const repository = await open();
      if (repository === undefined) continue;
      const all = await listBackups(repository, { cluster });
      for (const volume of volumes)
        await search(
          { name, repository, backups: backupsOf(all, volume.name, cluster) },
          volume,
          files,
        );
    } catch (error) {
      const reason =
        codeOf(error) === 'BAD_CONFIG' && !known.some((one) => one.name === name)
          ? 'set HOLDFAST_BACKUP_PASSWORD, and the credentials of its store'
          : describeFailure(error);
      unsearched.push({ repository: name, reason });
    }
  }
  return { files, unsearched };
}

async function openByPlace(place: string): Promise<Repository> {
  const options = placeFromEnvironment(place);
  return openAt({ place, ...(await passwordsOf(options)), ...(await storeOptionsOf(options)) });
}

/** Whether two versions of a file have the same size and time, and so most likely the same bytes. */
function isSameVersion(one: FileVersion, other: FileVersion): boolean {
  return one.size === other.size && one.mtimeNs === other.mtimeNs;
}

async function search(
  {
    name,
    repository,
    backups,
  }: {
    readonly name: string;
    readonly repository: Repository;
    readonly backups: readonly ListedBackup[];
  },
  volume: CheckedVolume,
  found: Map<DamagedFile, BackedUpFile>,
): Promise<void> {
  let content: SnapshotContent | undefined;
  for (const backup of backups.toReversed()) {
    const at = timeText(backup.timeNs);
    const open = volume.damagedFiles.filter((file) => {
      if (file.isImage) return false;
      const best = found.get(file);
      if (best === undefined) return true;
      return !isSameVersion(best, file) && (at > best.at || backup.timeNs >= BigInt(file.mtimeNs));
    });
    if (open.length === 0) return;
    content = content?.of(backup) ?? (await SnapshotContent.open(repository, backup));
    const nodes = await content.findAll(
      open.map(
        ({ path }) =>
          `${backup.paths.length === 1 ? backup.paths[0] : volumePath(volume.name)}/${path}`,
      ),
    );
    for (const [index, file] of open.entries()) {
      const node = nodes[index];
      if (node?.kind !== 'file') continue;
      const version = { path: file.path, size: node.size, mtimeNs: String(node.mtimeNs) };
      const best = found.get(file);
      if (best === undefined || at > best.at || isSameVersion(version, file))
        found.set(file, { ...version, repository: name, id: backup.id, at });
    }
  }
}
