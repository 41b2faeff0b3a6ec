/** Judges how well a volume is covered by backups. */
import type { VolumeRecord } from '@holdfast/protocol';
import { Schedule } from './cron.ts';
import { periodOf } from './job-plan.ts';

/** Milliseconds for which a backup counts as recent if the volume has no schedule and no period: as with a daily schedule. */
const USUAL_PERIOD_MS = 2 * 86_400_000;

/** `off`: it has no recent backup, and somebody has said that it needs no schedule. */
export type BackupCover = 'recent' | 'old' | 'none' | 'off';

/** What the judgement needs of a volume. */
export type CoveredVolume = Pick<VolumeRecord, 'policy' | 'lastBackup' | 'scheduleOrigins'>;

/** Milliseconds for which a backup of a volume counts as recent. `nowMs`: since the epoch. */
export function backupPeriodOf(policy: VolumeRecord['policy'], nowMs: number): number {
  const { backupSchedule: times, backupPeriodMs: said } = policy;
  return said ?? (times === undefined ? USUAL_PERIOD_MS : periodOf(Schedule.parse(times), nowMs));
}

/** `nowMs`: since the epoch. */
export function backupCover(volume: CoveredVolume, nowMs: number): BackupCover {
  const { policy, lastBackup, scheduleOrigins } = volume;
  const { backupSchedule: times, backupPeriodMs: said } = policy;
  const periodMs = backupPeriodOf(policy, nowMs);
  if (lastBackup !== undefined && nowMs - Date.parse(lastBackup.at) <= periodMs) return 'recent';
  if (times === undefined && said === undefined && scheduleOrigins?.backup) return 'off';
  return lastBackup === undefined ? 'none' : 'old';
}
