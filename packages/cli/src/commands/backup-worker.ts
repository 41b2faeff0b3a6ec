import { setPriority } from 'node:os';
import { ClusterClient } from '@holdfast/client';
import { requireMember } from '@holdfast/host/data-directory';
import { endSoon, stopReason } from '@holdfast/host/stop-signal';
import { MEMBERSHIP } from '@holdfast/node/mirror-membership';
import { Workers } from '@holdfast/runtime';
import type { Command } from 'commander';
import { contextOf } from '../context.ts';
import { runsForLong } from '../memory.ts';
import { parseCount } from '../sizes.ts';

/** How far programs of the host go before this one (nice(1)). */
const NICE = 10;
const JOBS_MAX = 8;

/** `holdfast backup worker` */
export function addWorker(backup: Command): void {
  backup
    .command('worker')
    .description(
      "make scheduled backups and keep mirrors going on this host, in the foreground; 'holdfast run' starts it",
    )
    .option('--jobs <count>', 'runs at once', parseCount('--jobs', 1, JOBS_MAX), 1)
    .action(async ({ jobs: jobsMax }: { jobs: number }, command: Command) => {
      const { dataDirectory } = contextOf(command);
      await requireMember(dataDirectory);
      const signal = stopReason((name) => `stopped by ${name}`);
      setPriority(NICE); // before it loads its modules: the peer starts at the same time
      const [{ createLog }, { BackupWorker }, { keepMirrors }, { keepSettings }] =
        await Promise.all([
          import('@holdfast/runtime/create-log'),
          import('@holdfast/volume-jobs/worker/worker'),
          import('@holdfast/volume-jobs/mirror/mirror-worker'),
          import('@holdfast/volume-jobs/rebuild/settings-keeper'),
        ]);
      await runsForLong();
      const log = createLog('info', 'backup-worker');
      const client = await ClusterClient.create({ dataDirectory, part: 'backup-worker' });
      client.watchCertificate({
        renew: async (addresses) => {
          const { renewClient } = await import('@holdfast/node/renewal');
          await renewClient(dataDirectory, addresses, Date.now());
        },
        report: (event, fields) => log.warn({ event, ...fields }),
      });
      const report = (event: string, fields: Readonly<Record<string, unknown>>): void =>
        log.info({ event, ...fields });
      const ended = new AbortController();
      const untilEnded = AbortSignal.any([signal, ended.signal]);
      const workers = new Workers(log);
      const saving = keepSettings(client, { log, workers }, untilEnded);
      const mirroring = keepMirrors({
        client,
        dataDirectory,
        workers,
        report,
        membership: MEMBERSHIP,
        signal: untilEnded,
      });
      try {
        await new BackupWorker({ client, dataDirectory, jobsMax, report, signal, workers }).run();
      } finally {
        ended.abort();
        await Promise.all([mirroring, saving]);
        await client.close();
      }
      endSoon();
    });
}
