export * from './backup-age.ts';
export { Schedule } from './cron.ts';
export {
  chooseJob,
  dueJob,
  dueSince,
  type JobChoice,
  type JobProgress,
  jobProgress,
  periodOf,
  retryPauseMs,
} from './job-plan.ts';
export {
  applyRetention,
  type RetentionDecision,
  type RetentionPolicy,
  type TimedSnapshot,
} from './retention.ts';
export { type KeepRule, parseBackupKeep, parseKeep } from './retention-text.ts';
export {
  expiryOf,
  SAFETY_SNAPSHOT_MS,
  safetySnapshotName,
  safetyTermsOf,
  snapshotNameAt,
} from './safety-snapshots.ts';
export {
  dueRun,
  isLate,
  type PresentSnapshot,
  planRun,
  type RunPlan,
  type ScheduleProgress,
  scheduledName,
  scheduledTime,
  unkeptAmong,
} from './snapshot-plan.ts';
export { type AskForHooks, withHooks } from './with-hooks.ts';
