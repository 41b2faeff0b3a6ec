/** Makes a volume by copying a snapshot, where it cannot be a clone. */
import type { ClusterClient } from '@holdfast/client';
import { copyTree, VolumeSource } from '@holdfast/file-tree';
import {
  CSI_SNAPSHOTS,
  POLICY_KEYS,
  policyField,
  type VolumePolicy,
  type VolumeRecord,
} from '@holdfast/protocol';
import type { Log } from '@holdfast/runtime';
import { fillVolume } from '@holdfast/volume-jobs/fill-volume';
import { withSnapshot } from '@holdfast/volume-jobs/snapshot-hold';
import { digestOf, unfinishedNameOf } from '../names.ts';
import type { ClusterVolumes, OwnedSnapshot } from './cluster-volumes.ts';
import { TRASH_MS_MIN } from './wanted-volume.ts';

/** What a copy works with. */
export interface CopyingParts {
  readonly cluster: ClusterVolumes;
  /** Makes another client. A copy has a session of its own, whose end leaves the volume free for any host. */
  readonly connect: () => Promise<ClusterClient>;
  /** Aborts when the driver stops. */
  readonly stopping: AbortSignal;
  readonly log: Log;
}

/** A volume that is to be a copy. */
export interface WantedCopy {
  readonly name: string;
  readonly policy: Partial<VolumePolicy>;
  readonly from: OwnedSnapshot;
  /** The id of the snapshot or volume that the caller has named. */
  readonly sourceId: string;
}

const COPY_MARK = CSI_SNAPSHOTS.copyMark;

/** The snapshot by which a copy remembers its source, for a repeated call. It is taken while the volume is empty. */
export function copyMarkOf(sourceId: string): string {
  return `${COPY_MARK}${digestOf(sourceId)}`;
}

/**
 * The volume gets its name when it is complete. A call that was interrupted is made good by the next one, which starts again.
 * Throws ENOSPC, EDQUOT, EINTR, outages, and as {@link removeUnfinished}.
 */
export async function copyVolume(parts: CopyingParts, wanted: WantedCopy): Promise<VolumeRecord> {
  const { cluster, log } = parts;
  const { volumes, snapshots } = cluster.client;
  const { name, from, sourceId } = wanted;
  log.info({ event: 'csi.copying', volume: name, from: sourceId, bytes: from.snapshot.usedBytes });
  const unfinishedName = unfinishedNameOf(name);
  const left = await volumes.get(unfinishedName);
  if (left !== undefined) await removeUnfinished(cluster, left);
  const policy = { ...inheritedFrom(from.volume.policy), ...wanted.policy };
  if (policy.trashMs === 0) policy.trashMs = TRASH_MS_MIN;
  const unfinished = await volumes.create(unfinishedName, policy);
  try {
    await snapshots.create(unfinished, copyMarkOf(sourceId));
    await fill(parts, unfinishedName, from);
  } catch (error) {
    // The caller may give up for good. If this fails too, abandoned-copies.ts does it later.
    await removeUnfinished(cluster, unfinished).catch(() => {});
    throw error;
  }
  await cluster.trash(unfinished);
  return cluster.untrash(unfinished, name);
}

/** Deletes an unfinished copy for good. Its name alone is no proof: ENOTEMPTY for a volume that has files and no copy's mark. */
export async function removeUnfinished(
  { client }: ClusterVolumes,
  volume: VolumeRecord,
): Promise<void> {
  const force = (await client.snapshots.list(volume)).some(({ name }) =>
    name.startsWith(COPY_MARK),
  );
  await client.volumes.remove(volume, { force, forGood: true });
}

/** What a clone would inherit. The number of durable copies follows from that of all, which may be another one. */
function inheritedFrom(policy: VolumePolicy): Partial<VolumePolicy> {
  const keys = POLICY_KEYS.filter(
    (key) => policyField(key).isOwn !== true && key !== 'minReplicas' && key in policy,
  );
  return Object.fromEntries(keys.map((key) => [key, policy[key]]));
}

async function fill(parts: CopyingParts, name: string, from: OwnedSnapshot): Promise<void> {
  const { stopping: signal, log } = parts;
  const onWarning = (path: string, message: string): void =>
    log.warn({ event: 'csi.copy-warning', volume: name, path, message });
  const client = await parts.connect();
  try {
    await withSnapshot(client, { volume: from.volume, name: from.snapshot.name }, ({ root }) => {
      const source = new VolumeSource(client.fileSystem(), root, { signal, isSnapshot: true });
      const request = { name, policy: {}, isAsStored: true };
      return fillVolume(client, request, { signal, onWarning }, (sink) =>
        copyTree(sink, { source, signal }),
      );
    });
  } finally {
    await client.close();
  }
}
