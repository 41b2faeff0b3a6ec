/** How many copies data should have after somebody has changed the number of its volume. */
import type { CopyGoal, VolumeNumber, VolumeRecord } from '@holdfast/protocol';
import type { RegistryRecords, StoredVolume } from './records.ts';

/**
 * The goals of all volumes whose number was changed. A clone shares data with the volume that it comes from, so that
 * volume gets the highest number among its own and those of its clones.
 */
export function copyGoals(volumes: Iterable<StoredVolume>): readonly CopyGoal[] {
  const records = [...volumes].map(({ record }) => record);
  const clones = new Map<VolumeNumber, VolumeRecord[]>();
  for (const record of records) {
    if (record.from === undefined) continue;
    clones.set(record.from.volume, [...(clones.get(record.from.volume) ?? []), record]);
  }
  const copiesOf = ({ number, policy }: VolumeRecord): number =>
    Math.max(policy.replicas, ...(clones.get(number) ?? []).map(copiesOf));
  return records.flatMap((record) => {
    const { number, name, shard, state, copiesRevision } = record;
    if (copiesRevision === undefined || state === 'creating' || state === 'removing') return [];
    return [{ volume: number, name, shard, copies: copiesOf(record), revision: copiesRevision }];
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
  for (let at = record.from?.volume; at !== undefined;) {
    const origin = records.volumes.get(at)?.record;
    if (origin !== undefined && highest > origin.policy.replicas) mark(records, at, revision);
    at = origin?.from?.volume;
  }
}

function mark(records: RegistryRecords, number: VolumeNumber, copiesRevision: number): void {
  const volume = records.volumes.get(number);
  if (volume !== undefined)
    records.putVolume({ ...volume, record: { ...volume.record, copiesRevision } });
}
