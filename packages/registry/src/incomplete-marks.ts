/** Sets and clears the marks of volumes whose files cannot be trusted: see IncompleteMark. */
import { GROUP_RESTORE, type IncompleteMark, type VolumeRecord } from '@holdfast/protocol';
import type { ChangeOf, RegistryResult } from './commands.ts';
import type { RegistryRecords } from './records.ts';
import { done, refuse, unchanged } from './results.ts';

/** Different unfinished restores that a mark tells apart. */
const RESTORES_MAX = 32;
/** Stands for further ones. No restore has this digest, so only the whole mark can go. */
const OTHERS = '';

/** See the change's own description; likewise below. */
export function markIncomplete(
  records: RegistryRecords,
  { volume, restore, kept }: ChangeOf<'mark-incomplete'>,
): RegistryResult {
  return changeMark(records, volume, (mark = { restores: [] }) => {
    if (mark.restores.includes(restore)) return mark;
    const added = mark.restores.length < RESTORES_MAX ? restore : OTHERS;
    return { kept, ...mark, restores: [...new Set([...mark.restores, added])] };
  });
}

export function unmarkIncomplete(
  records: RegistryRecords,
  { volume, restore }: ChangeOf<'unmark-incomplete'>,
): RegistryResult {
  return changeMark(records, volume, (mark) => {
    if (mark === undefined || restore === undefined) return undefined;
    const restores = mark.restores.filter((one) => one !== restore);
    if (restores.length > 0) return { ...mark, restores };
    return mark.hasNoBackup && { hasNoBackup: true, restores };
  });
}

/** The record of a volume that has got all of a backup. Only the other volumes of its group may still be missing. */
export function withWholeBackup(record: VolumeRecord): VolumeRecord {
  const { hasNoBackup: _, restores = [], ...rest } = record.mark ?? {};
  const isWaiting = restores.includes(GROUP_RESTORE);
  return withMark(record, isWaiting ? { ...rest, restores: [GROUP_RESTORE] } : undefined);
}

function changeMark(
  records: RegistryRecords,
  number: VolumeRecord['number'],
  change: (mark: IncompleteMark | undefined) => IncompleteMark | undefined,
): RegistryResult {
  const volume = records.volumes.get(number);
  if (volume === undefined) return refuse('NOT_FOUND', `there is no volume number ${number}`);
  const mark = change(volume.record.mark);
  if (mark === volume.record.mark) return unchanged({ volume: volume.record });
  const record = withMark(volume.record, mark);
  records.putVolume({ ...volume, record });
  return done({ volume: record });
}

function withMark(
  { mark: _, ...record }: VolumeRecord,
  mark: IncompleteMark | undefined,
): VolumeRecord {
  return mark === undefined ? record : { ...record, mark };
}
