/** Tells the cluster of each backup, so that it can warn when the last good one is too old. */
import {
  type BackupSnapshot,
  listSnapshots,
  type Repository,
  type VerifyResult,
} from '@holdfast/backup';
import type { ClusterClient } from '@holdfast/client';
import { type LastVerification, levelOf, type VolumeNumber } from '@holdfast/protocol';
import { timeText } from '../time-text.ts';
import { heldIn, type VolumeBackup } from './backup-volume.ts';
import { backupHost, volumeNumberOf } from './lineage.ts';

/** Milliseconds that telling the cluster may take: the work is done, and done well. */
const TELL_MS_MAX = 20_000;

/** Where a repository lies, as the cluster remembers it: without credentials. */
function placeName(place: string): string {
  return place.replace(/\/\/[^/@]*@/, '//');
}

/**
 * Entries and bytes of a whole backup: what the volume held, inodes of all kinds and bytes without holes. A backup's own counts
 * would leave out the directories that it did not have to look at.
 */
export function totalsOf({ counts, usedBytes, usedInodes, snapshot }: VolumeBackup): {
  readonly files: number;
  readonly unchangedFiles: number;
  readonly bytes: number;
} {
  const read = counts.files - counts.unchangedFiles;
  const unchangedFiles = snapshot.parent === undefined ? 0 : Math.max(0, usedInodes - read);
  return { files: usedInodes, unchangedFiles, bytes: usedBytes };
}

/** Has the cluster remember a backup that is complete. Throws an outage; NOT_FOUND when the volume is gone. */
export async function noteBackup(
  client: ClusterClient,
  place: string,
  { result, tookMs }: { result: VolumeBackup; tookMs: number },
): Promise<void> {
  const { volume, snapshot, counts, written } = result;
  const { files, bytes } = totalsOf(result);
  const backup = {
    id: snapshot.id,
    at: timeText(snapshot.timeNs),
    repository: placeName(place),
    files,
    bytes,
    bytesRead: counts.bytesRead,
    bytesSent: written.packedBytes,
    tookMs: Math.round(tookMs),
  };
  await client.call('registry.backup-note', { volume, backup }, AbortSignal.timeout(TELL_MS_MAX));
}

/** Has the cluster remember a backup that was found complete: who made it died before it could tell. */
export async function noteFound(
  client: ClusterClient,
  place: string,
  found: {
    readonly volume: VolumeNumber;
    readonly snapshot: BackupSnapshot;
    readonly files: number;
    readonly bytes: number;
  },
): Promise<void> {
  const { volume, snapshot, files, bytes } = found;
  const { id, timeNs } = snapshot;
  const unknown = { bytesRead: 0, bytesSent: 0, tookMs: 0 };
  const backup = {
    id,
    at: timeText(timeNs),
    repository: placeName(place),
    files,
    bytes,
    ...unknown,
  };
  await client.call('registry.backup-note', { volume, backup }, AbortSignal.timeout(TELL_MS_MAX));
}

/**
 * Where a volume's last backup is gone from the repository, has the cluster remember the one before it, or none. Otherwise the status
 * would call the volume backed up. It does nothing below feature level 3. Throws an outage, and the store's errors.
 */
export async function noteGone(
  client: ClusterClient,
  place: string,
  repository: Repository,
): Promise<void> {
  const told = () => AbortSignal.timeout(TELL_MS_MAX);
  // In this order, so that a backup which ends meanwhile is not taken for gone.
  const volumes = await client.volumes.list(told());
  if (levelOf(client.cluster.map) < 3) return;
  const host = backupHost(client.cluster.map.clusterId);
  const all = await listSnapshots(repository, undefined, () => {});
  const ofVolume = Map.groupBy(
    all.filter(({ hostname }) => hostname === host),
    volumeNumberOf,
  );
  const ids = new Set(all.map(({ id }) => id));
  for (const { number: volume, lastBackup, otherBackups = [] } of volumes) {
    const last = [lastBackup, ...otherBackups].find((one) => one?.repository === placeName(place));
    if (last === undefined || ids.has(last.id)) continue;
    await client.call('registry.backup-forget', { volume, backupId: last.id }, told());
    const snapshot = ofVolume.get(volume)?.at(-1);
    if (snapshot === undefined) continue;
    const held = await heldIn(repository, snapshot, told());
    await noteFound(client, place, { volume, snapshot, ...held });
  }
}

/** Has the cluster remember what a verification found. Throws an outage. */
export async function noteVerification(
  client: ClusterClient,
  place: string,
  verification: LastVerification,
): Promise<void> {
  const signal = AbortSignal.timeout(TELL_MS_MAX);
  await client.call(
    'registry.verification-note',
    { repository: placeName(place), verification },
    signal,
  );
}

/** A verification as the cluster remembers it. `nowMs`: milliseconds since the epoch. */
export function verificationOf(
  { packs, packsRead, problems }: VerifyResult,
  nowMs: number,
): LastVerification {
  const readShare = packs === 0 ? 1 : Math.min(1, packsRead / packs);
  return { at: new Date(nowMs).toISOString(), readShare, problems: problems.length };
}
