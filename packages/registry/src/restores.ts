/** Volumes that are filled from backups: who does it, and how far it is. */
import {
  BACKUP_SOURCE_MAX,
  type BackupSource,
  backupSourceText,
  checkVolumeName,
  RESTORE_TROUBLE_MAX,
  type RestoreProgress,
  restoreText,
  type VolumeRecord,
  type VolumeRestore,
} from '@holdfast/protocol';
import type { ChangeOf, RegistryResult } from './commands.ts';
import { withWholeBackup } from './incomplete-marks.ts';
import { checkHostName } from './names.ts';
import type { RegistryRecords, StoredVolume } from './records.ts';
import { done, refuse } from './results.ts';

type Asked = NonNullable<ChangeOf<'create-volume'>['restore']>;

/** What a volume that is to be filled begins with. `time`: ISO 8601. */
export function beginRestore(
  { source, withPolicy }: Asked,
  asked: VolumeRestore['asked'],
  time: string,
): VolumeRestore {
  return { source, state: 'restoring', since: time, withPolicy, asked };
}

/** What is wrong with the wish to fill a volume; undefined when nothing is. */
export function refuseSource(
  records: RegistryRecords,
  { restore, from, policy }: ChangeOf<'create-volume'>,
): RegistryResult | undefined {
  if (restore === undefined) return undefined;
  const { source } = restore;
  if (from !== undefined)
    return refuse('BAD_REQUEST', 'a volume is a clone or made from a backup, not both');
  const isLocal = source.host !== undefined;
  const isOdd =
    checkVolumeName(source.volume) !== undefined ||
    (isLocal ? checkHostName(source.host) : checkVolumeName(source.backup)) !== undefined ||
    (isLocal && (source.repository !== '' || source.backup !== '')) ||
    backupSourceText(source).length > BACKUP_SOURCE_MAX;
  const fixed = (['uid', 'gid', 'mode'] as const).filter((key) => policy[key] !== undefined);
  if (fixed.length > 0)
    return refuse(
      'BAD_REQUEST',
      `the root of the volume gets the owner and mode that it has where it comes from: leave out ${fixed.join(', ')}, and use chown and chmod on it`,
    );
  if (isOdd)
    return refuse('BAD_REQUEST', 'a backup is named REPOSITORY:VOLUME or REPOSITORY:VOLUME@BACKUP');
  if (isLocal || records.repositories.has(source.repository)) return undefined;
  return refuse(
    'NOT_FOUND',
    `the cluster knows no repository '${source.repository}'; see 'holdfast backup repo add'`,
  );
}

/** Whether two volumes are made from the same, or neither from any. */
export function sameSource(a: BackupSource | undefined, b: BackupSource | undefined): boolean {
  return (
    a?.repository === b?.repository &&
    a?.volume === b?.volume &&
    a?.backup === b?.backup &&
    a?.host === b?.host
  );
}

/** The record of a volume whose restore failed and is asked for again. */
export function restoreAgain(record: VolumeRecord, time: string): VolumeRecord | undefined {
  const { restore } = record;
  if (restore?.state !== 'failed') return undefined;
  const { trouble: _trouble, ...rest } = restore;
  return { ...record, restore: { ...rest, state: 'restoring', since: time } };
}

/** Why nobody may attach or clone a volume that is not filled yet; undefined when they may. */
export function whyIncomplete({ name, restore }: VolumeRecord): string | undefined {
  if (restore === undefined || restore.state === 'done') return undefined;
  const why = restore.trouble === undefined ? '' : ` (${restore.trouble})`;
  return `volume '${name}' is not complete: ${restoreText(restore)} from ${backupSourceText(restore.source)}${why}`;
}

/** See the change's own description; likewise below. `time` is the command's, ISO 8601. */
export function claimRestore(
  records: RegistryRecords,
  { volume: number, by, host, until }: ChangeOf<'claim-restore'>,
  time: string,
): RegistryResult {
  const volume = records.volumes.get(number);
  if (volume === undefined) return refuse('NOT_FOUND', `there is no volume number ${number}`);
  const { restore, name, state } = volume.record;
  if (restore?.state !== 'restoring' || state !== 'ready' || volume.removal !== undefined)
    return refuse('CONFLICT', `volume '${name}' is not being restored`);
  const wrong = checkHostName(host);
  if (wrong !== undefined) return refuse('BAD_REQUEST', wrong);
  const { claim } = restore;
  if (claim !== undefined && claim.by !== by && claim.until > time)
    return refuse('CONFLICT', `volume '${name}' is being restored by ${claim.host}`, { ...claim });
  return put(records, volume, { ...restore, claim: { by, host, until } });
}

export function noteRestore(
  records: RegistryRecords,
  change: ChangeOf<'note-restore'>,
): RegistryResult {
  const held = heldBy(records, change);
  if ('refusal' in held) return held.refusal;
  const { volume, restore, claim } = held;
  const { until, backupId, sourceStamp, progress, isComplete, trouble } = change;
  const wrong = checkNote(change);
  if (wrong !== undefined) return refuse('BAD_REQUEST', wrong);
  const { trouble: before, ...rest } = restore;
  const told = trouble ?? before ?? '';
  return put(records, volume, {
    ...rest,
    claim: { ...claim, until },
    ...(backupId !== undefined && { backupId }),
    ...(sourceStamp !== undefined && { sourceStamp }),
    ...(progress !== undefined && { progress }),
    ...(isComplete !== undefined && { isComplete }),
    ...(told !== '' && { trouble: told.slice(0, RESTORE_TROUBLE_MAX) }),
  });
}

export function endRestore(
  records: RegistryRecords,
  change: ChangeOf<'end-restore'>,
  time: string,
): RegistryResult {
  const held = heldBy(records, change);
  if ('refusal' in held) return held.refusal;
  const { volume, restore } = held;
  const { outcome, trouble } = change;
  const { claim: _claim, trouble: before, ...rest } = restore;
  const told = outcome === 'done' ? undefined : (trouble ?? before);
  const since = outcome === 'left' ? restore.since : time;
  return put(records, volume, {
    ...rest,
    state: outcome === 'left' ? 'restoring' : outcome,
    since,
    ...(told !== undefined && { trouble: told.slice(0, RESTORE_TROUBLE_MAX) }),
  });
}

export function noteRestored(
  records: RegistryRecords,
  { volume: number, backupId }: ChangeOf<'note-restored'>,
): RegistryResult {
  const volume = records.volumes.get(number);
  if (volume === undefined) return refuse('NOT_FOUND', `there is no volume number ${number}`);
  const wrong = checkNote({ backupId });
  if (wrong !== undefined) return refuse('BAD_REQUEST', wrong);
  const record = { ...withWholeBackup(volume.record), restoredBackup: backupId };
  records.putVolume({ ...volume, record });
  return done({ volume: record });
}

function put(
  records: RegistryRecords,
  volume: StoredVolume,
  restore: VolumeRestore,
): RegistryResult {
  const record = { ...volume.record, restore };
  records.putVolume({ ...volume, record });
  return done({ volume: record });
}

type Held =
  | { readonly refusal: RegistryResult }
  | {
      readonly volume: StoredVolume;
      readonly restore: VolumeRestore;
      readonly claim: NonNullable<VolumeRestore['claim']>;
    };

/** An expired claim that nobody else took is still its owner's. */
function heldBy(
  records: RegistryRecords,
  { volume: number, by }: { readonly volume: VolumeRecord['number']; readonly by: string },
): Held {
  const volume = records.volumes.get(number);
  const restore = volume?.record.restore;
  if (volume === undefined || volume.removal !== undefined)
    return { refusal: refuse('NOT_FOUND', `volume number ${number} is gone, or being removed`) };
  const claim = restore?.claim;
  if (restore === undefined || claim === undefined || claim.by !== by)
    return {
      refusal: refuse('CONFLICT', `another process restores volume '${volume.record.name}'`),
    };
  return { volume, restore, claim };
}

function checkNote({
  backupId,
  sourceStamp,
  progress,
}: Partial<ChangeOf<'note-restore'>>): string | undefined {
  const isHash = (text: string | undefined): boolean =>
    text === undefined || /^[0-9a-f]{64}$/.test(text);
  if (!isHash(sourceStamp)) return 'the stamp of a local volume has 64 hexadecimal digits';
  if (!isHash(backupId)) return 'the id of a backup has 64 hexadecimal digits';
  const isCount = (value: number | undefined): boolean =>
    value === undefined || (Number.isSafeInteger(value) && value >= 0);
  const counts: (keyof RestoreProgress)[] = ['files', 'bytes', 'filesExpected', 'bytesExpected'];
  const odd = counts.find((key) => !isCount(progress?.[key]));
  return odd === undefined ? undefined : `${odd} is a whole number, 0 or more`;
}
