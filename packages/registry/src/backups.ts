/** Notes the last good backup of each volume. The backups themselves are elsewhere. */
import {
  type LastBackup,
  type LastVerification,
  levelOf,
  type VolumeRecord,
} from '@holdfast/protocol';
import type { ChangeOf, RegistryResult } from './commands.ts';
import type { RegistryRecords } from './records.ts';
import { changed, done, refuse, unchanged } from './results.ts';

/** Characters of a repository's place. */
const PLACE_MAX = 1_024;
/** Further repositories whose last backup a volume remembers. Those that were used longest ago make room. */
export const OTHER_BACKUPS_MAX = 3;

/** See the change's own description; likewise below. */
export function noteBackup(
  records: RegistryRecords,
  { volume: number, backup }: ChangeOf<'note-backup'>,
): RegistryResult {
  const volume = records.volumes.get(number);
  if (volume === undefined) return refuse('NOT_FOUND', `there is no volume number ${number}`);
  const wrong = checkBackup(backup);
  if (wrong !== undefined) return refuse('BAD_REQUEST', wrong);
  const { lastVerification, ...rest } = volume.record;
  const { lastBackup } = rest;
  const isNewest = lastBackup === undefined || backup.at > lastBackup.at;
  const others = levelOf(records.cluster) < 4 ? [] : lastByPlace(rest, backup).slice(1);
  const withOthers = others.length === 0 ? {} : { otherBackups: others };
  if (!isNewest) {
    if (!others.includes(backup)) return unchanged({ volume: volume.record });
    const record = { ...volume.record, ...withOthers };
    records.putVolume({ ...volume, record });
    return done({ volume: record });
  }
  // A verification says nothing of what came after it; of another repository, nothing at all.
  const isSamePlace = lastBackup?.repository === backup.repository;
  const kept = isSamePlace && lastVerification !== undefined ? { lastVerification } : {};
  const { otherBackups: _, ...plain } = rest;
  const record = { ...plain, ...kept, ...withOthers, lastBackup: backup };
  records.putVolume({ ...volume, record });
  return done({ volume: record });
}

/** The newest backup in each repository, the newest first. Of two of one moment, the one that was known comes first. */
function lastByPlace(
  { lastBackup, otherBackups = [] }: Pick<VolumeRecord, 'lastBackup' | 'otherBackups'>,
  added: LastBackup,
): LastBackup[] {
  return [lastBackup ?? [], otherBackups, added]
    .flat()
    .sort((one, other) => Number(other.at > one.at) - Number(other.at < one.at))
    .filter((one, index, all) => index === all.findIndex((it) => it.repository === one.repository))
    .slice(0, 1 + OTHER_BACKUPS_MAX);
}

export function forgetBackup(
  records: RegistryRecords,
  { volume: number, backupId }: ChangeOf<'forget-backup'>,
): RegistryResult {
  const volume = records.volumes.get(number);
  if (volume === undefined) return unchanged();
  const { lastBackup, otherBackups = [], lastVerification, ...rest } = volume.record;
  const all = [lastBackup ?? [], otherBackups].flat();
  if (!all.some(({ id }) => id === backupId)) return unchanged();
  const [last, ...others] = all.filter(({ id }) => id !== backupId);
  const record = {
    ...rest,
    ...(last !== undefined && { lastBackup: last }),
    ...(others.length > 0 && { otherBackups: others }),
    ...(last === lastBackup && lastVerification !== undefined && { lastVerification }),
  };
  records.putVolume({ ...volume, record });
  return changed();
}

export function noteVerification(
  records: RegistryRecords,
  { repository, verification }: ChangeOf<'note-verification'>,
): RegistryResult {
  const wrong = checkVerification(verification);
  if (wrong !== undefined) return refuse('BAD_REQUEST', wrong);
  const there = [...records.volumes.values()].filter(
    ({ record }) =>
      record.lastBackup?.repository === repository &&
      (record.lastVerification?.at ?? '') < verification.at,
  );
  for (const volume of there)
    records.putVolume({ ...volume, record: { ...volume.record, lastVerification: verification } });
  const known = [...records.repositories.values()].filter(
    ({ repository: { place, lastVerification } }) =>
      place === repository && (lastVerification?.at ?? '') < verification.at,
  );
  for (const access of known)
    records.putRepository({
      ...access,
      repository: { ...access.repository, lastVerification: verification },
    });
  return there.length + known.length === 0 ? unchanged() : changed();
}

function checkBackup(backup: LastBackup): string | undefined {
  const { id, at, repository } = backup;
  if (!/^[0-9a-f]{64}$/.test(id)) return 'the id of a backup has 64 hexadecimal digits';
  if (repository.length === 0 || repository.length > PLACE_MAX)
    return `the place of a repository has 1 to ${PLACE_MAX} characters`;
  const counts = ['files', 'bytes', 'bytesRead', 'bytesSent', 'tookMs'] as const;
  const odd = counts.find((key) => !(Number.isSafeInteger(backup[key]) && backup[key] >= 0));
  return checkTime(at) ?? (odd === undefined ? undefined : `${odd} is a whole number, 0 or more`);
}

function checkVerification({ at, readShare, problems }: LastVerification): string | undefined {
  if (!(readShare >= 0 && readShare <= 1)) return 'readShare is a number from 0 to 1';
  if (!(Number.isSafeInteger(problems) && problems >= 0))
    return 'problems is a whole number, 0 or more';
  return checkTime(at);
}

/** Times are compared as texts. */
export function checkTime(text: string): string | undefined {
  const time = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$/;
  return time.test(text) ? undefined : 'a time is written as 2026-01-31T12:00:00.000Z';
}
