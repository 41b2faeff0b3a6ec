/** Asks whether a volume is incomplete, which only the volume itself shows. */
import type { ClusterStatus } from '@holdfast/node';
import { describeFailure, type VolumeRecord } from '@holdfast/protocol';
import type { CommandContext } from './context.ts';

/** Whether a volume is whole. If it is, both fields are absent. */
export interface Completeness {
  /** Why it is not, and what to do. */
  readonly incomplete?: string;
  /** Why nobody could tell. */
  readonly unchecked?: string;
}

/** Never throws: the other facts of a volume are wanted most when something is wrong with it. */
export function completenessOf(
  admin: CommandContext['admin'],
  volume: string,
): Promise<Completeness> {
  const path = `/v1/volumes/${encodeURIComponent(volume)}/completeness`;
  return admin<Completeness>('GET', path).catch((error: unknown) => ({
    unchecked: describeFailure(error),
  }));
}

/** Marks those that the status knows to be left incomplete: one request, however many there are. Never throws. */
export async function withCompleteness(
  admin: CommandContext['admin'],
  volumes: readonly VolumeRecord[],
): Promise<(VolumeRecord & Completeness)[]> {
  const status = await admin<Partial<ClusterStatus>>('GET', '/v1/status').catch(() => undefined);
  const left = new Map(status?.leftVolumes?.map(({ volume, why }) => [volume, why]));
  return volumes.map((volume) => {
    const incomplete = left.get(volume.name);
    return incomplete === undefined ? volume : { ...volume, incomplete };
  });
}
