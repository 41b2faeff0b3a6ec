/** Checks of changes of the registry that a restricted client can ask for by two ways: the framed protocol and the admin API. */
import {
  BACKUP_SNAPSHOTS,
  type ClusterMap,
  HoldfastError,
  levelOf,
  parseWholeSnapshotName,
  tokenOfSerial,
  type VolumeRecord,
  type VolumeRight,
  type VolumeRights,
} from '@holdfast/protocol';
import type { VolumeBeginning } from '../../volumes/volumes.ts';

/** A new volume needs 'write', and the volume whose snapshot or backup it begins with needs 'read'. Throws FORBIDDEN. */
export function checkCreation(
  rights: VolumeRights,
  { name, from, restore }: VolumeBeginning & { readonly name: string },
): void {
  rights.check('write', name);
  if (from !== undefined) rights.check('read', parseWholeSnapshotName(from).volume);
  // With a host, the source is a local volume of the client's own Docker.
  if (restore !== undefined && restore.source.host === undefined)
    rights.check('read', restore.source.volume);
}

/** The id of the token for which a caller's new volumes count: only a restricted one, and only from feature level 3 on. */
export function chargedToken(
  { rights, serial }: { readonly rights?: VolumeRights | undefined; readonly serial?: string },
  map: ClusterMap | undefined,
): string | undefined {
  const isCounted = rights !== undefined && serial !== undefined && levelOf(map) >= 3;
  return isCounted ? tokenOfSerial(serial) : undefined;
}

/** The right that removing a snapshot needs. Backups and exports clear away the ones that they make for themselves. */
export function rightToRemove(snapshot: string): VolumeRight {
  return snapshot.startsWith(BACKUP_SNAPSHOTS) ? 'write' : 'manage';
}

/** Checks a right to a volume that a call names by number. Throws NOT_FOUND if the client may not see it, and FORBIDDEN. */
export function checkNumbered(
  rights: VolumeRights,
  right: VolumeRight,
  volume: Pick<VolumeRecord, 'name'> | undefined,
): void {
  if (volume === undefined || !rights.allows('read', volume.name))
    throw new HoldfastError('NOT_FOUND', 'there is no volume of that number');
  rights.check(right, volume.name);
}

/** Those of the volumes that the client may see. */
export function visible<T extends { readonly name: string }>(
  rights: VolumeRights,
  volumes: readonly T[],
): T[] {
  return volumes.filter(({ name }) => rights.allows('read', name));
}

/** Whether a refusal is that of removing a volume with clones. It names them, and they may be of others. */
export function namesClones({ detail }: { readonly detail?: object }): boolean {
  return detail !== undefined && 'clones' in detail;
}

/** What a restricted client is told in place of that. */
export const HAS_CLONES = 'the volume has clones that show its data: remove them first';
