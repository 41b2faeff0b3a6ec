/** The trash: volumes that were removed, and can be brought back until their time is over. */

import {
  checkVolumeName,
  lastRemovedFirst,
  POLICY_FIELDS,
  type TrashRecord,
  type VolumeNumber,
  type VolumeRecord,
} from '@holdfast/protocol';
import type { RegistryResult } from './commands.ts';
import { withDefaults, withSchedulesKept } from './default-schedules.ts';
import { cameNow, refuseLateInTrash } from './late-changes.ts';
import type { RegistryRecords, StoredVolume } from './records.ts';
import { changed, done, refuse, unchanged } from './results.ts';
import type { TrashChange } from './trash-change.ts';
import { whyInUse } from './volume-uses.ts';
import { beginRemove } from './volumes.ts';

type Of<Op extends TrashChange['op']> = Extract<TrashChange, { op: Op }>;

const FORMER_NAMES_MAX = 8;

/** What is in the trash, those that were removed last first. */
export function trashedVolumes(volumes: Iterable<StoredVolume>): VolumeRecord[] {
  return [...volumes]
    .filter(({ record, removal }) => record.state === 'trashed' && removal === undefined)
    .map(({ record }) => record)
    .sort(lastRemovedFirst);
}

/** See {@link TrashChange}. */
export function changeTrash(
  records: RegistryRecords,
  change: TrashChange,
  time: string,
): RegistryResult {
  switch (change.op) {
    case 'begin-rename':
      return beginRename(records, change);
    case 'volume-trashed':
      return volumeTrashed(records, change, time);
    case 'measure-trash':
      return measureTrash(records, change);
    case 'restore-trash':
      return restoreTrash(records, change, time);
    case 'delete-trash':
      return deleteTrash(records, change, time);
  }
}

function beginRename(records: RegistryRecords, change: Of<'begin-rename'>): RegistryResult {
  const { to, staysInUse, ...asked } = change;
  const wrong = checkVolumeName(to);
  if (wrong !== undefined) return refuse('EINVAL', wrong);
  if (records.volumeNamed(to) !== undefined) return refuse('EEXIST', `there is a volume '${to}'`);
  const earlier = records.volumeNamed(asked.name)?.removal;
  if (earlier !== undefined && earlier.renamedTo !== to)
    return refuse('CONFLICT', `volume '${asked.name}' is being removed`);
  const begun = beginRemove(records, { ...asked, op: 'begin-remove', force: true });
  const volume = records.volumeNamed(asked.name);
  if (!begun.ok || earlier !== undefined || volume?.removal === undefined) return begun;
  // Without a time in the trash, the shard would be told to delete it.
  const removal = {
    ...volume.removal,
    keepMs: POLICY_FIELDS.trashMs.absent,
    renamedTo: to,
    ...(staysInUse === true && { staysInUse }),
  };
  records.putVolume({ ...volume, removal });
  return done({ volume: volume.record, removal });
}

function volumeTrashed(
  records: RegistryRecords,
  { volume: number, revision, snapshots, until }: Of<'volume-trashed'>,
  time: string,
): RegistryResult {
  const volume = records.volumes.get(number);
  if (volume?.removal?.revision !== revision || volume.record.state !== 'ready')
    return unchanged(volume && { volume: volume.record });
  const trash: TrashRecord = { removedAt: time, until, snapshots, revision };
  const record: VolumeRecord = { ...volume.record, state: 'trashed', trash };
  const { removal, ...rest } = volume;
  records.putVolume({ ...rest, record });
  const { renamedTo } = removal;
  if (renamedTo === undefined) return done({ volume: record });
  // It keeps its name if another volume has taken the new one meanwhile.
  const name = records.volumeNamed(renamedTo) === undefined ? renamedTo : record.name;
  const back =
    removal.staysInUse && name === renamedTo ? beforeRename(records, record, name) : record;
  return bringBack(
    records,
    { ...rest, record: back, cameRevision: records.present.answered },
    name,
    time,
  );
}

function beforeRename(records: RegistryRecords, record: VolumeRecord, to: string): VolumeRecord {
  const older = (record.formerNames ?? []).filter((one) => one !== to && one !== record.name);
  const formerNames = [...older, record.name].slice(-FORMER_NAMES_MAX);
  return { ...withSchedulesKept(records, record, to), formerNames };
}

function measureTrash(
  records: RegistryRecords,
  { volume: number, bytes }: Of<'measure-trash'>,
): RegistryResult {
  const volume = records.volumes.get(number);
  if (volume?.record.state !== 'trashed' || volume.record.trash === undefined) return unchanged();
  const trash = { ...volume.record.trash, bytes };
  records.putVolume({ ...volume, record: { ...volume.record, trash } });
  return changed();
}

function restoreTrash(
  records: RegistryRecords,
  change: Of<'restore-trash'>,
  time: string,
): RegistryResult {
  const { volume: number, name } = change;
  const volume = records.volumes.get(number);
  // Asked for before: the answer was lost.
  const isBack = volume?.record.name === name && volume.record.trash !== undefined;
  if (isBack && volume?.record.state === 'creating') return unchanged({ volume: volume.record });
  if (volume?.record.state !== 'trashed' || volume.removal !== undefined) return notInTrash(number);
  const late = refuseLateInTrash(volume, change);
  if (late !== undefined) return late;
  const wrong = checkVolumeName(name);
  if (wrong !== undefined) return refuse('EINVAL', wrong);
  if (records.volumeNamed(name) !== undefined)
    return refuse(
      'EEXIST',
      `there is a volume '${name}' now; bring the removed one back under another name`,
    );
  return bringBack(records, { ...volume, ...cameNow(records, change) }, name, time);
}

function bringBack(
  records: RegistryRecords,
  volume: StoredVolume,
  name: string,
  time: string,
): RegistryResult {
  const { trash } = volume.record;
  const revision = records.present.answered;
  const back: VolumeRecord = {
    ...volume.record,
    name,
    state: 'creating',
    ...(trash !== undefined && { trash: { ...trash, revision } }),
  };
  const record = withDefaults(records, back, time);
  records.putVolume({ ...volume, record });
  renameInClones(records, record);
  return done({ volume: record });
}

/** Clones say by name what they come from, and the old name may be another volume's now. */
function renameInClones(records: RegistryRecords, { number, name }: VolumeRecord): void {
  for (const clone of records.volumes.values().toArray()) {
    const { from } = clone.record;
    if (from?.volume !== number || from.volumeName === name) continue;
    records.putVolume({
      ...clone,
      record: { ...clone.record, from: { ...from, volumeName: name } },
    });
  }
}

function deleteTrash(
  records: RegistryRecords,
  change: Of<'delete-trash'>,
  time: string,
): RegistryResult {
  const { volume: number, isDue } = change;
  const volume = records.volumes.get(number);
  if (volume?.record.state !== 'trashed') return notInTrash(number);
  const { record, removal } = volume;
  if (removal !== undefined) return unchanged({ volume: record, removal });
  if (isDue && time < (record.trash?.until ?? '')) return unchanged({ volume: record });
  const refusal = refuseLateInTrash(volume, change) ?? whyInUse(records, record);
  if (refusal !== undefined) return refusal;
  const begun = { force: true, keepMs: 0, revision: records.present.answered };
  records.putVolume({ ...volume, removal: begun });
  return done({ volume: record, removal: begun });
}

function notInTrash(number: VolumeNumber): RegistryResult {
  return refuse(
    'NOT_FOUND',
    `volume number ${number} is not in the trash; see 'holdfast trash ls'`,
  );
}
