/** Answers the calls about backups and their scheduled runs. */
import type { Registry } from '@holdfast/shard/system/registry';
import type { BackupJobs } from '../jobs/backup-jobs.ts';
import type { SnapshotExpiry } from '../jobs/snapshot-expiry.ts';
import { type HandlersOf, noSuchVolume, present } from './handlers.ts';

/** What {@link backupHandlers} works with. */
export interface BackupCallParts {
  readonly registry: Pick<Registry, 'view' | 'execute'>;
  readonly jobs: Pick<BackupJobs, 'take' | 'renew' | 'end'>;
  readonly expiry: Pick<SnapshotExpiry, 'dropBackup'>;
}

/** See BACKUP_CALLS. */
export function backupHandlers({ registry, jobs, expiry }: BackupCallParts): HandlersOf<'backups'> {
  return {
    run: async ({ name }) => {
      const { volume } = await registry.view({ view: 'volume', name });
      if (volume === undefined) throw noSuchVolume(name);
      await registry.execute({ op: 'ask-job', job: { kind: 'backup', volume: volume.number } });
      return {};
    },
    note: async ({ volume, backup }) => {
      await registry.execute({ op: 'note-backup', volume, backup: notAhead(backup) });
      return {};
    },
    forget: async ({ volume, backupId }) => {
      const { volumes } = await registry.view({ view: 'volumes' });
      await registry.execute({ op: 'forget-backup', volume, backupId });
      const record = volumes.find(({ number }) => number === volume);
      const gone = [record?.lastBackup, ...(record?.otherBackups ?? [])].find(
        (one) => one?.id === backupId,
      );
      if (record !== undefined && gone !== undefined) await expiry.dropBackup(record, gone.at);
      return {};
    },
    noteVerification: async ({ repository, verification: told }) => {
      await registry.execute({ op: 'note-verification', repository, verification: notAhead(told) });
      return {};
    },
    noteLock: async (told) => {
      await registry.execute({ op: 'note-lock', ...told });
      return {};
    },
    noteGroupRun: async (run) => {
      await registry.execute({ op: 'note-group-run', kind: 'backup', ...present(run) });
      return {};
    },
    takeRun: async ({ worker, host, running }) => {
      const order = await jobs.take(worker, host, running);
      return order === undefined ? {} : { order };
    },
    renewRuns: async ({ worker, reports }) => ({ lost: await jobs.renew(worker, reports) }),
    endRun: async ({ worker, job, due, ...why }) => {
      await jobs.end(worker, { job, due }, why);
      return {};
    },
  };
}

/** Its time is by the clock of who tells. One to come would shut out all later reports, and no backup would be overdue. */
function notAhead<Report extends { readonly at: string }>(report: Report): Report {
  const now = new Date();
  return Date.parse(report.at) > now.getTime() ? { ...report, at: now.toISOString() } : report;
}
