/** Lists the backups in the repositories that the cluster knows by name. */

import { listSnapshots } from '@holdfast/backup';
import type { ClusterClient } from '@holdfast/client';
import { HoldfastError, type RepositoryAccess } from '@holdfast/protocol';
import { volumePath } from '@holdfast/volume-jobs/backup/backup-volume';
import { backupHost } from '@holdfast/volume-jobs/backup/lineage';
import { openKnown } from '@holdfast/volume-jobs/backup/repository-place';

/** What opens a repository. Throws NOT_FOUND, and FORBIDDEN when it is kept to other hosts. */
export async function accessHere(client: ClusterClient, name: string): Promise<RepositoryAccess> {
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
  const repository = await openKnown(await accessHere(client, name), {});
  let damaged = 0;
  const all = await listSnapshots(repository, undefined, () => {
    damaged++;
  });
  const prefix = volumePath('');
  const ownHost = backupHost(client.cluster.identity.clusterId);
  const backups = all.flatMap(({ id, timeNs, hostname, paths: [path = ''] }) => {
    if (!path.startsWith(prefix)) return [];
    const at = new Date(Number(timeNs / 1_000_000n)).toISOString();
    return [{ id, at, volume: path.slice(prefix.length), isOwn: hostname === ownHost }];
  });
  return { backups, damaged };
}
