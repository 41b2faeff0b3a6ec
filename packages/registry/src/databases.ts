/** Keeps which database is on a volume, so that every host can warn of it. */
import { DATABASES } from '@holdfast/protocol';
import type { ChangeOf, RegistryResult } from './commands.ts';
import type { RegistryRecords } from './records.ts';
import { changed, refuse, unchanged } from './results.ts';

/** See the change's own description. */
export function noteDatabase(
  records: RegistryRecords,
  { name, database }: ChangeOf<'note-database'>,
): RegistryResult {
  if (!DATABASES.includes(database))
    return refuse('BAD_REQUEST', `a database is one of: ${DATABASES.join(', ')}`);
  const volume = records.volumeNamed(name);
  if (volume === undefined) return refuse('NOT_FOUND', `there is no volume '${name}'`);
  if (volume.record.database === database) return unchanged();
  records.putVolume({ ...volume, record: { ...volume.record, database } });
  return changed();
}
