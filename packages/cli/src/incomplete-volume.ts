/** Asks whether a volume is incomplete, which only the volume itself shows. */

import type { Admin } from '@holdfast/api/client';
import type { ShownVolume } from '@holdfast/api/shapes/volume';
import { describeFailure } from '@holdfast/protocol';

/** Whether a volume is whole. If it is, both fields are absent. */
export interface Completeness {
  /** Why it is not, and what to do. */
  readonly incomplete?: string;
  /** Why nobody could tell. */
  readonly unchecked?: string;
}

/** Never throws: the other facts of a volume are wanted most when something is wrong with it. */
export function completenessOf(admin: Admin, volume: string): Promise<Completeness> {
  return admin('GET /v1/volumes/{name}/completeness', { name: volume }).catch((error: unknown) => ({
    unchecked: describeFailure(error),
  }));
}

/** Marks those that the status knows to be left incomplete: one request, however many there are. Never throws. */
export async function withCompleteness(
  admin: Admin,
  volumes: readonly ShownVolume[],
): Promise<(ShownVolume & Completeness)[]> {
  const status = await admin('GET /v1/status').catch(() => undefined);
  const left = new Map(status?.leftVolumes.map(({ volume, why }) => [volume, why]));
  return volumes.map((volume) => {
    const incomplete = left.get(volume.name);
    return incomplete === undefined ? volume : { ...volume, incomplete };
  });
}
