/** Finds the volume that an id means. */
import type { Volumes } from '@holdfast/client';
import type { VolumeRecord } from '@holdfast/protocol';
import { parseVolumeId, type VolumeId } from './names.ts';
import { CsiRefusal } from './protocol/status-codes.ts';

/** Undefined when it is gone, also if another volume has its name now. Throws outages. */
export async function findVolume(
  volumes: Pick<Volumes, 'get'>,
  id: VolumeId | undefined,
): Promise<VolumeRecord | undefined> {
  if (id === undefined) return undefined;
  const volume = await volumes.get(id.name);
  return id.number === undefined || volume?.number === id.number ? volume : undefined;
}

/** As {@link findVolume}, and NOT_FOUND when there is none. */
export async function requireVolume(
  volumes: Pick<Volumes, 'get'>,
  id: string,
): Promise<VolumeRecord> {
  const volume = await findVolume(volumes, parseVolumeId(id));
  if (volume !== undefined) return volume;
  throw new CsiRefusal('NOT_FOUND', `there is no volume '${id}'; see 'holdfast trash ls'`);
}
