/** Gives access 'single' to a volume in which a database was recognized, unless somebody has chosen its access. */
import { DATABASES, type VolumeRecord } from '@holdfast/protocol';
import type { ChangeOf, RegistryResult } from './commands.ts';
import { checkHostName } from './names.ts';
import type { RegistryRecords } from './records.ts';
import { done, refuse, unchanged } from './results.ts';

/** See the change's own description. */
export function noteDatabase(
  records: RegistryRecords,
  { name, database, runsOn }: ChangeOf<'note-database'>,
): RegistryResult {
  if (!DATABASES.includes(database))
    return refuse('BAD_REQUEST', `a database is one of: ${DATABASES.join(', ')}`);
  const wrong = runsOn === undefined ? undefined : checkHostName(runsOn);
  if (wrong !== undefined) return refuse('BAD_REQUEST', wrong);
  const volume = records.volumeNamed(name);
  if (volume === undefined) return refuse('NOT_FOUND', `there is no volume '${name}'`);
  const { policy, attachedTo } = volume.record;
  if (policy.access !== undefined) return unchanged({ volume: volume.record });
  // The files may be a mere copy, which is no reason to take the volume away from running containers.
  if (runsOn === undefined && attachedTo.length > 1) {
    if (volume.record.database === database) return unchanged({ volume: volume.record });
    const record = { ...volume.record, database };
    records.putVolume({ ...volume, record });
    return done({ volume: record });
  }
  const databaseHost = runsOn ?? attachedTo[0];
  const record: VolumeRecord = {
    ...volume.record,
    policy: { ...policy, access: 'single' },
    database,
    ...(databaseHost !== undefined && { databaseHost }),
  };
  const revision = records.present.answered;
  records.putVolume({ ...volume, record, doubtRevision: revision });
  return done({ volume: record, revision });
}
