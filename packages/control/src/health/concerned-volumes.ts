/** Names the volumes that a reason concerns, when it is about a host, a shard or several volumes. */

import type { StatusReason } from '@holdfast/api/status/reason';
import { volumesText } from '@holdfast/api/status/reason';
import type { VolumeRecord } from '@holdfast/protocol';

/** What the status needs of a volume that is ready. */
export type KnownVolume = Pick<
  VolumeRecord,
  | 'name'
  | 'shard'
  | 'policy'
  | 'attachedTo'
  | 'lastBackup'
  | 'scheduleOrigins'
  | 'hooks'
  | 'projects'
  | 'kubernetesClaim'
  | 'groupFailures'
  | 'isStandby'
>;

/** Adds the volumes to a reason and its message. Without any, the reason stays as it is. */
export function concerning(
  reason: StatusReason,
  concerned: readonly Pick<KnownVolume, 'name'>[],
): StatusReason {
  if (concerned.length === 0) return reason;
  const volumes = concerned.map(({ name }) => name);
  return {
    ...reason,
    message: `${reason.message}; this concerns ${volumesText(volumes)}`,
    volumes,
  };
}

/** A reason about a shard gets the volumes of that shard. */
export function withShardVolumes(
  reason: StatusReason,
  volumes: readonly KnownVolume[],
): StatusReason {
  const { kind, name } = reason.subject ?? {};
  return concerning(
    reason,
    volumes.filter(({ shard }) => kind === 'shard' && name === String(shard)),
  );
}
