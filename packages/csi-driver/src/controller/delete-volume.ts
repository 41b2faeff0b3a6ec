/**
 * Deletes volumes. People delete a claim and then restore it from a snapshot, so a volume that has snapshots of CSI only gets
 * another name. It goes to the trash with the last of them.
 */
import type { VolumeRecord } from '@holdfast/protocol';
import { findVolume } from '../find-volume.ts';
import { isCsiSnapshot, isKept, keptNameOf, type VolumeId } from '../names.ts';
import type { ClusterVolumes } from './cluster-volumes.ts';

/** A volume that nobody can change needs no more snapshots or backups, and these would push the useful ones out. */
const NO_SCHEDULES = { snapshotSchedule: '', backupSchedule: '', backupPeriodMs: 0 };

/** Success when there is no such volume. Throws CONFLICT while a host that is up uses it, and outages. */
export async function deleteVolume(cluster: ClusterVolumes, id: VolumeId): Promise<void> {
  const volume = await findVolume(cluster.client.volumes, id);
  if (volume === undefined) return finishKeeping(cluster, id);
  await cluster.releaseDeadHosts(volume);
  const isNeeded = !volume.isLost && (await hasCsiSnapshots(cluster, volume));
  await cluster.trash(volume);
  if (isNeeded) await keep(cluster, volume);
}

/** Moves a kept volume to the trash if its last snapshot of CSI is gone. Does nothing to others. */
export async function dropIfUnneeded(cluster: ClusterVolumes, volume: VolumeRecord): Promise<void> {
  if (isKept(volume) && !(await hasCsiSnapshots(cluster, volume))) await cluster.trash(volume);
}

/** An earlier call may have ended between the two steps of renaming. Which snapshots a volume has is not seen in the trash. */
async function finishKeeping(cluster: ClusterVolumes, id: VolumeId): Promise<void> {
  const trash = await cluster.client.volumes.trash();
  const volume = trash.find(({ name, number }) => name === id.name && number === id.number);
  if (volume === undefined || volume.isLost || volume.trash?.snapshots === 0) return;
  await dropIfUnneeded(cluster, await keep(cluster, volume));
}

async function keep(cluster: ClusterVolumes, trashed: VolumeRecord): Promise<VolumeRecord> {
  const kept = await cluster.untrash(trashed, keptNameOf(trashed));
  await cluster.update(kept, NO_SCHEDULES);
  return kept;
}

async function hasCsiSnapshots(cluster: ClusterVolumes, volume: VolumeRecord): Promise<boolean> {
  return (await cluster.client.snapshots.list(volume)).some(isCsiSnapshot);
}
