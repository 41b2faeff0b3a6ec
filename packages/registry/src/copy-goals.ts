/** How many copies data should have after somebody has changed the number of its volume. */
import {
  CloneFamilies,
  type CopyGoal,
  parentOf,
  type VolumeNumber,
  type VolumeRecord,
} from '@holdfast/protocol';
import type { RegistryRecords, StoredVolume } from './records.ts';

/**
 * The goals of all volumes whose number was changed. A clone inherits data from the volume that it comes from, so that
 * volume gets the highest number among its own and those of its clones.
 */
export function copyGoals(volumes: Iterable<StoredVolume>): readonly CopyGoal[] {
  const records = [...volumes].map(({ record }) => record);
  const families = new CloneFamilies(records);
  const mostOf = (some: readonly VolumeRecord[]): number =>
    some.reduce((most, { policy }) => Math.max(most, policy.replicas), 0);
  return records.flatMap((record) => {
    const { number, name, shard, state, copiesRevision: revision } = record;
    if (revision === undefined || state === 'creating' || state === 'removing') return [];
    const copies = mostOf([record, ...families.descendantsOf(number)]);
    const sharedCopies = mostOf(families.familyOf(record));
    return [
      {
        volume: number,
        name,
        shard,
        copies,
        revision,
        ...(sharedCopies > copies && { sharedCopies }),
      },
    ];
  });
}

/**
 * Notes that the data of a volume needs another number of copies, and that of the volumes that it comes from. To be called
 * after a volume was made (`before` is 0), or after its policy was changed, which asked for `before` copies until then.
 */
export function noteCopies(records: RegistryRecords, record: VolumeRecord, before: number): void {
  const { number, policy } = record;
  if (before === policy.replicas) return;
  const revision = records.present.answered;
  const highest = Math.max(before, policy.replicas);
  if (before > 0) mark(records, number, revision);
  for (let at = parentOf(record); at !== undefined;) {
    const origin = records.volumes.get(at)?.record;
    if (origin !== undefined && highest > origin.policy.replicas) mark(records, at, revision);
    at = origin && parentOf(origin);
  }
}

function mark(records: RegistryRecords, number: VolumeNumber, copiesRevision: number): void {
  const volume = records.volumes.get(number);
  if (volume !== undefined)
    records.putVolume({ ...volume, record: { ...volume.record, copiesRevision } });
}
