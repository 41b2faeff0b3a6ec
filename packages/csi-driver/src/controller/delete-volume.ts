/**
 * Deletes volumes. People delete a claim and then restore it from a snapshot, so a volume that has snapshots of CSI only gets
 * another name. It goes to the trash with the last of them.
 */
import {
  codeOf,
  keptNameOf,
  POLICY_FIELDS,
  type VolumePolicy,
  type VolumeRecord,
} from '@holdfast/protocol';
import { isKept } from '@holdfast/volume-jobs/rebuild/claims';
import { findVolume } from '../find-volume.ts';
import { isCsiSnapshot, type VolumeId } from '../names.ts';
import type { ClusterVolumes } from './cluster-volumes.ts';
import { TRASH_MS_MIN } from './wanted-volume.ts';

/** A volume that nobody can change needs no more snapshots or backups, and these would push the useful ones out. */
const NO_SCHEDULES = { snapshotSchedule: '', backupSchedule: '', backupPeriodMs: 0 };

/** Milliseconds in the trash, at least, where a cluster of an earlier level has no other way to the new name. An outage there must not cost the snapshots. */
const RENAMING_MS = POLICY_FIELDS.trashMs.absent;

/** Success when there is no such volume. Throws CONFLICT while a host that is up uses it, and outages. */
export async function deleteVolume(cluster: ClusterVolumes, id: VolumeId): Promise<void> {
  const volume = await findVolume(cluster.client.volumes, id);
  if (volume === undefined) return keep(cluster, id, {});
  await cluster.releaseDeadHosts(volume);
  if (volume.isLost || !(await hasCsiSnapshots(cluster, volume))) return cluster.trash(volume);
  if (!(await cluster.rename(volume, keptNameOf(volume)))) await cluster.trash(volume, RENAMING_MS);
  const { trashMs = RENAMING_MS } = volume.policy;
  await keep(cluster, volume, { trashMs: Math.max(trashMs, TRASH_MS_MIN) });
}

async function keep(
  cluster: ClusterVolumes,
  id: VolumeId,
  policy: Partial<VolumePolicy>,
): Promise<void> {
  const kept = await finishKeeping(cluster, id);
  if (kept === undefined) return;
  await cluster.update(kept, { ...NO_SCHEDULES, ...policy });
  // The driver of another node may have deleted the last snapshot meanwhile.
  await dropIfUnneeded(cluster, kept);
}

/** Moves a kept volume to the trash if its last snapshot of CSI is gone. Does nothing to others. */
export async function dropIfUnneeded(cluster: ClusterVolumes, volume: VolumeRecord): Promise<void> {
  if (isKept(volume) && !(await hasCsiSnapshots(cluster, volume))) await cluster.trash(volume);
}

/**
 * Resolves to the kept volume of a deleted one, or to undefined when there is none. A call that was interrupted, or that runs on
 * another node, may have brought it only part of the way. Which snapshots a volume has is not seen in the trash.
 */
export async function finishKeeping(
  cluster: ClusterVolumes,
  { name, number }: VolumeId,
): Promise<VolumeRecord | undefined> {
  if (number === undefined) return undefined;
  const { volumes } = cluster.client;
  const trashed = (await volumes.trash()).find((volume) => volume.number === number);
  if (trashed && (trashed.name !== name || trashed.isLost || trashed.trash?.snapshots === 0))
    return undefined;
  const kept = { name: keptNameOf({ name, number }), number };
  // Also for one that is not listed: while it comes back, it is in no list.
  return cluster.untrash(kept, kept.name).catch((error: unknown) => {
    if (codeOf(error) !== 'NOT_FOUND') throw error;
    return findVolume(volumes, kept);
  });
}

async function hasCsiSnapshots(cluster: ClusterVolumes, volume: VolumeRecord): Promise<boolean> {
  return (await cluster.client.snapshots.list(volume)).some(isCsiSnapshot);
}
