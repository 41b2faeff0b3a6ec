/** Keeps which Mount may populate an empty volume from a container's image, so that all others can wait for it. */
import type { ChangeOf, RegistryResult } from './commands.ts';
import { checkHostName } from './names.ts';
import type { RegistryRecords } from './records.ts';
import { changed, done, refuse, unchanged } from './results.ts';

/** See the change's own description; likewise below. */
export function claimPopulate(
  records: RegistryRecords,
  { name, host, token }: ChangeOf<'claim-populate'>,
): RegistryResult {
  const wrong = checkHostName(host);
  if (wrong !== undefined) return refuse('BAD_REQUEST', wrong);
  const volume = records.volumeNamed(name);
  if (volume === undefined) return refuse('NOT_FOUND', `there is no volume '${name}'`);
  const claim = volume.record.populating;
  if (claim !== undefined && claim.token !== token) return unchanged({ volume: volume.record });
  const populating = { host, token, heartbeats: (claim?.heartbeats ?? 0) + 1 };
  const record = { ...volume.record, populating };
  records.putVolume({ ...volume, record });
  return done({ volume: record });
}

export function releasePopulate(
  records: RegistryRecords,
  { name, token }: ChangeOf<'release-populate'>,
): RegistryResult {
  const volume = records.volumeNamed(name);
  if (volume?.record.populating?.token !== token) return unchanged();
  const { populating: _, ...record } = volume.record;
  records.putVolume({ ...volume, record });
  return changed();
}
