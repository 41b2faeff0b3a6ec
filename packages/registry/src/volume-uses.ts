/** What the removal of a volume means for its clones. */
import { levelOf, parentOf, type VolumeNumber, type VolumeRecord } from '@holdfast/protocol';
import type { RegistryResult } from './commands.ts';
import type { RegistryRecords } from './records.ts';
import { refuse } from './results.ts';

/** Clones that a refusal names. */
const CLONES_SHOWN = 8;

/** Keeps the clones of a volume that is deleted in its family. They also take over the change of its number of copies. */
export function leaveClones(records: RegistryRecords, gone: VolumeRecord): void {
  if (levelOf(records.cluster) < 4) return;
  const ancestor = parentOf(gone) ?? gone.number;
  for (const clone of records.volumes.values().toArray()) {
    const { from, copiesRevision = gone.copiesRevision } = clone.record;
    if (from === undefined || parentOf(clone.record) !== gone.number) continue;
    const changed = { from: { ...from, ancestor }, ...(copiesRevision && { copiesRevision }) };
    records.putVolume({ ...clone, record: { ...clone.record, ...changed } });
  }
}

/** Why a volume cannot be deleted for good: below feature level 4, EBUSY while it has clones. */
export function whyInUse(
  records: RegistryRecords,
  { number, name }: VolumeRecord,
): RegistryResult | undefined {
  const clones = levelOf(records.cluster) < 4 ? clonesOf(records, number) : [];
  if (clones.length === 0) return undefined;
  const shown = clones.slice(0, CLONES_SHOWN).join(', ');
  const more = clones.length > CLONES_SHOWN ? ` and ${clones.length - CLONES_SHOWN} more` : '';
  return refuse(
    'EBUSY',
    `volume '${name}' has clones that show its data: remove them first (${shown}${more}), or run 'holdfast cluster upgrade --finish'`,
    { clones: clones.slice(0, CLONES_SHOWN) },
  );
}

/** Names of the volumes that were cloned from one and exist. */
function clonesOf(records: RegistryRecords, volume: VolumeNumber): string[] {
  return records.volumes
    .values()
    .filter(({ record: { from, state } }) => {
      // One elsewhere has released its snapshot when the registry has forgotten it.
      return from?.volume === volume && (state !== 'removing' || from.shard !== undefined);
    })
    .map(({ record }) => (record.state === 'trashed' ? `${record.name} in the trash` : record.name))
    .toArray();
}
