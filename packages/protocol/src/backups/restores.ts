/** Parses and formats the sources of restores, and describes their state. */
import type { BackupSource, VolumeRecord, VolumeRestore } from '../cluster/cluster.ts';
import { HoldfastError } from '../errors/errors.ts';

/** The maximum lengths, in characters, of a source and of a failure message. */
export const BACKUP_SOURCE_MAX = 1_024;
export const RESTORE_TROUBLE_MAX = 512;

/** Parses REPOSITORY:VOLUME (its latest backup) or REPOSITORY:VOLUME@BACKUP. Throws BAD_REQUEST. */
export function parseBackupSource(text: string): BackupSource {
  const [, repository = '', volume = '', backup = 'latest'] =
    /^(.+):([a-zA-Z0-9][\w.-]*)(?:@([a-zA-Z0-9][\w.-]*))?$/.exec(text) ?? [];
  if (repository !== '' && text.length <= BACKUP_SOURCE_MAX) return { repository, volume, backup };
  throw new HoldfastError(
    'BAD_REQUEST',
    `'${text.slice(0, 80)}' names no backup: write REPOSITORY:VOLUME, or REPOSITORY:VOLUME@BACKUP with a snapshot's name or a backup's id`,
  );
}

/** The inverse of {@link parseBackupSource}. A local Docker volume is described in words. */
export function backupSourceText({ repository, volume, backup, host }: BackupSource): string {
  if (host !== undefined) return `the local Docker volume '${volume}' of ${host}`;
  return `${repository}:${volume}${backup === 'latest' ? '' : `@${backup}`}`;
}

/** A restore's progress in percent, rounded down; undefined while the total is unknown. */
export function restoredPercent({ progress }: VolumeRestore): number | undefined {
  const { bytes = 0, bytesExpected = 0 } = progress ?? {};
  if (bytesExpected === 0) return undefined;
  return Math.min(100, Math.floor((bytes * 100) / bytesExpected));
}

/** The state of a restore that is not done, for people. */
export function restoreText(restore: VolumeRestore): string {
  if (restore.state === 'failed') return 'restore failed';
  const percent = restoredPercent(restore);
  return percent === undefined ? 'restoring' : `restoring, ${percent} %`;
}

/** What a volume's mark of incompleteness means, and the ways out, for people. Undefined if it has none. */
export function whyMarked({ name, mark }: Pick<VolumeRecord, 'name' | 'mark'>): string | undefined {
  if (mark === undefined) return undefined;
  const accept = `'holdfast volume accept ${name}'`;
  if (mark.kept === undefined)
    return `volume '${name}' had no backup when the cluster was rebuilt, so its data is missing; restore it from elsewhere, or let it start empty with ${accept}`;
  return `a restore into volume '${name}' has not finished, so it is partly overwritten; if the restore has stopped, run it again, go back with 'holdfast snapshot rollback ${name}@${mark.kept}', or use the volume as it is with ${accept}`;
}

/** Stands for the restore of a group in the marks of its volumes. It stays in each until all are restored. */
export const GROUP_RESTORE = 'group';
