/** Works with the repositories that the cluster knows by name, as the commands of `holdfast backup` do. */
import type { ClusterClient } from '@holdfast/client';
import {
  type BackupSource,
  codeOf,
  HoldfastError,
  type RepositoryAccess,
} from '@holdfast/protocol';
import { noteBackup } from '@holdfast/volume-jobs/backup/backup-reports';
import {
  backupVolume,
  lookInto,
  volumePath,
  type WorkReport,
} from '@holdfast/volume-jobs/backup/backup-volume';
import {
  askingCluster,
  chooseSource,
  listBackups as listNamed,
  presentPaths,
} from '@holdfast/volume-jobs/backup/choose-backup';
import { backupHost } from '@holdfast/volume-jobs/backup/lineage';
import { lockDaysOf } from '@holdfast/volume-jobs/backup/lock-days';
import { openOrInit } from '@holdfast/volume-jobs/backup/new-repository';
import {
  checkLasting,
  openKnown,
  placeFromEnvironment,
  type RepositoryPlace,
  storeOptionsOf,
} from '@holdfast/volume-jobs/backup/repository-place';

/** What opens a repository. Throws NOT_FOUND, and FORBIDDEN when it is kept to other hosts. */
async function accessHere(client: ClusterClient, name: string): Promise<RepositoryAccess> {
  const access = await client.repositories.access(name);
  if (access === undefined)
    throw new HoldfastError('NOT_FOUND', `the cluster knows no repository '${name}'`);
  const { hosts } = access.repository;
  if (hosts.length === 0 || hosts.includes(client.cluster.identity.name)) return access;
  throw new HoldfastError(
    'FORBIDDEN',
    `only ${hosts.join(', ')} may use repository '${name}'; open the dashboard there`,
  );
}

/** The backups of volumes, oldest first, and how many cannot be read. Throws like {@link accessHere}, and the store's errors. */
export async function listBackups(client: ClusterClient, name: string) {
  const access = await accessHere(client, name);
  const repository = await openKnown(access, {}).catch((cause: unknown) => {
    if (codeOf(cause) !== 'NOT_FOUND') throw cause;
    throw new HoldfastError(
      'NOT_FOUND',
      `repository '${name}' is not found at its place; see whether its disk is mounted, or its bucket is still there`,
      { cause },
    );
  });
  let damaged = 0;
  const onDamaged = (): void => {
    damaged++;
  };
  const all = await listNamed(repository, { cluster: await askingCluster(client), onDamaged });
  const prefix = volumePath('');
  const ownHost = backupHost(client.cluster.identity.clusterId);
  const backups = all.flatMap((backup) => {
    const [{ id, timeNs, hostname }, [path = '']] = [backup, presentPaths(backup)];
    if (!path.startsWith(prefix)) return [];
    const at = new Date(Number(timeNs / 1_000_000n)).toISOString();
    return [{ id, at, volume: path.slice(prefix.length), isOwn: hostname === ownHost }];
  });
  return { backups, damaged };
}

/** The type and size limit that a volume had when it was backed up. Throws like {@link accessHere}, and NOT_FOUND for a forgotten backup. */
export async function describeBackup(
  client: ClusterClient,
  source: BackupSource,
  signal: AbortSignal,
) {
  const repository = await openKnown(await accessHere(client, source.repository), { signal });
  const snapshot = await chooseSource(
    repository,
    source,
    await askingCluster(client, signal),
    () => {},
  ).catch((cause: unknown) => {
    if (codeOf(cause) !== 'NOT_FOUND') throw cause;
    const message = `repository '${source.repository}' no longer has this backup; choose another one`;
    throw new HoldfastError('NOT_FOUND', message, { cause });
  });
  const { record } = await lookInto(
    repository,
    { snapshot, isExact: false, lockWaitMs: 0 },
    signal,
  );
  return { type: record?.policy.type ?? 'file', quotaBytes: record?.policy.quotaBytes ?? 0 };
}

/** Backs a volume up as it is now, and tells the cluster. Resolves with the backup's id. Throws like {@link accessHere}. */
export async function backUp(
  client: ClusterClient,
  { volume, repository: name }: { readonly volume: string; readonly repository: string },
  report: WorkReport<unknown>,
): Promise<string> {
  const access = await accessHere(client, name);
  const repository = await openKnown(access, { signal: report.signal, isForBackup: true });
  const startedMs = performance.now();
  const request = { volume, tags: [], isForced: false, lockWaitMs: 0 };
  const result = await backupVolume(client, repository, request, report);
  const tookMs = performance.now() - startedMs;
  await noteBackup(client, access.repository.place, { result, tookMs });
  return result.snapshot.id;
}

/** The id and the Object Lock of the repository at a place, which is made if `mayMake`. Throws BAD_REQUEST, NOT_FOUND, EACCES, UNREACHABLE. */
export async function repositoryAt(
  at: RepositoryPlace,
  mayMake: boolean,
  signal: AbortSignal,
): Promise<{ readonly id: string; readonly lockDays?: number }> {
  await checkLasting(at.place);
  const ofHost = await storeOptionsOf(placeFromEnvironment(at.place));
  const { id, repository } = await openOrInit({ ...ofHost, ...at }, mayMake, { signal });
  const lockDays = lockDaysOf(repository, at.place);
  return { id, ...(lockDays > 0 && { lockDays }) };
}
