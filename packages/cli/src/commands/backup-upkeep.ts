import {
  listLocks,
  type PruneResult,
  prune,
  type Repository,
  removeLocks,
  verify,
} from '@holdfast/backup';
import type { ClusterClient } from '@holdfast/client';
import { isMember } from '@holdfast/data-directory/names';
import { stopReason } from '@holdfast/host/stop-signal';
import { bytesText, countText, HoldfastError } from '@holdfast/protocol';
import {
  noteGone,
  noteVerification,
  verificationOf,
} from '@holdfast/volume-jobs/backup/backup-reports';
import { openPlace, type PlaceOptions } from '@holdfast/volume-jobs/backup/repository-place';
import { connectToCluster } from '@holdfast/volume-jobs/this-host';
import type { Command } from 'commander';
import { contextOf } from '../context.ts';
import { asOfOption, withPlace } from '../place-options.ts';
import { parseCount } from '../sizes.ts';
import { untold, warningTo } from '../warnings.ts';
import { lockWait, working } from './backup-work.ts';

/** Problems that are shown to people; --json has all. */
const PROBLEMS_SHOWN = 20;

interface VerifyCommandOptions extends PlaceOptions {
  readonly readData?: boolean;
  readonly readDataSubset?: { readonly n: number; readonly m: number };
}

function parseSubset(text: string): { n: number; m: number } {
  const [, n, m] = (/^(\d{1,4})\/(\d{1,4})$/.exec(text) ?? []).map(Number);
  if (n === undefined || m === undefined || m < 1 || n < 1 || n > m)
    throw new HoldfastError('BAD_REQUEST', `--read-data-subset is n/m, such as 1/7, not '${text}'`);
  return { n, m };
}

/** `holdfast backup verify` */
export function addVerify(backup: Command): void {
  withPlace(backup.command('verify'))
    .description(
      'check that every backup is complete; with --read-data, also that every byte is right',
    )
    .option('--read-data', 'fetch, decrypt and check everything')
    .option('--read-data-subset <n/m>', 'the n-th of m parts: m runs read everything', parseSubset)
    .addOption(asOfOption())
    .action(async (options: VerifyCommandOptions, command: Command) => {
      const { dataDirectory, output } = contextOf(command);
      const { repository, place } = await openPlace(options, dataDirectory, warningTo(output));
      const result = await working(output, 'verify', options, (report) =>
        verify(repository, {
          readData: options.readData === true ? 'all' : (options.readDataSubset ?? 'none'),
          lockWaitMs: lockWait(options),
          signal: stopReason((signal) => `stopped by ${signal}`),
          onExpected: report.onExpected,
          onProgress: report.onDone,
        }),
      );
      const { snapshots, packs, packsRead, bytesRead, problems } = result;
      const read =
        packsRead === 0
          ? 'the contents of files were not read (--read-data reads them all)'
          : `${packsRead} of ${countText(packs, 'pack')} of data (${bytesText(bytesRead)}) read and checked for damage`;
      if (options.asOf === undefined)
        await tellCluster(command, async (client) => {
          await noteVerification(client, place, verificationOf(result, Date.now()));
          await noteGone(client, place, repository);
        });
      output.result(result, () => [
        ...problems.slice(0, PROBLEMS_SHOWN),
        `${countText(snapshots, 'backup')} checked for missing parts; ${read}; ${countText(problems.length, 'problem')}`,
      ]);
      if (problems.length > 0 && options.asOf !== undefined)
        throw new HoldfastError(
          'CORRUPT',
          `the repository had ${countText(problems.length, 'problem')} at that time; try an earlier one`,
        );
      if (problems.length > 0)
        throw new HoldfastError(
          'CORRUPT',
          `the repository is damaged: ${countText(problems.length, 'problem')}; 'holdfast backup repo repair${packsRead > 0 ? ' --read-data' : ''}' takes out what is lost, and the next backups then send again what the volumes still hold`,
        );
    });
}

/** Tells the cluster, on a host that belongs to one: a repository can be worked on anywhere. A failure is only a warning. */
export async function tellCluster(
  command: Command,
  tell: (client: ClusterClient) => Promise<void>,
): Promise<void> {
  const { dataDirectory, output } = contextOf(command);
  if (!isMember(dataDirectory)) return;
  await connectToCluster(dataDirectory)
    .then((client) => tell(client).finally(() => client.close()))
    .catch(untold(output));
}

interface PruneCommandOptions extends PlaceOptions {
  readonly maxUnused?: number;
  readonly dryRun?: boolean;
}

/** Gives back the space of what no backup needs. */
export async function pruneRepository(
  repository: Repository,
  options: PruneCommandOptions,
): Promise<PruneResult> {
  const { maxUnused, dryRun = false, retryLock } = options;
  return prune(repository, {
    ...(maxUnused === undefined ? {} : { maxUnused: maxUnused / 100 }),
    dryRun,
    lockWaitMs: retryLock * 1_000,
    signal: stopReason((signal) => `stopped by ${signal}`),
  });
}

/** Words for when the space of a prune comes back, if not at once. */
export function whenFreed({ lockPeriodMs, store }: Repository): string {
  return lockPeriodMs > 0 && store.versions !== undefined ? ' when their locks have ended' : '';
}

/** `holdfast backup prune` */
export function addPrune(backup: Command): void {
  withPlace(backup.command('prune'))
    .description('free the space that no backup needs any more')
    .option(
      '--max-unused <percent>',
      'how much of a pack may stay unused, 5 by default',
      parseCount('--max-unused', 0, 100),
    )
    .option('-n, --dry-run', 'only say what would be freed')
    .action(async (options: PruneCommandOptions, command: Command) => {
      const { dataDirectory, output } = contextOf(command);
      const { repository } = await openPlace(options, dataDirectory, warningTo(output));
      const result = await pruneRepository(repository, options);
      const { packsRemoved, packsRewritten, bytesFreed, bytesUnused } = result;
      const how = options.dryRun === true ? 'would be given back' : 'given back';
      output.result(result, () => [
        `${bytesText(bytesFreed)} ${how}${whenFreed(repository)}: ${countText(packsRemoved, 'pack')} removed, ${packsRewritten} rewritten; ${bytesText(bytesUnused)} stay unused`,
      ]);
    });
}

/** `holdfast backup unlock` */
export function addUnlock(backup: Command): void {
  withPlace(backup.command('unlock'))
    .description('remove locks of processes that are dead, or silent for 30 minutes')
    .option('--all', 'remove every lock; a backup or prune that still runs then fails')
    .action(async (options: PlaceOptions & { readonly all?: boolean }, command: Command) => {
      const { dataDirectory, output } = contextOf(command);
      const { repository } = await openPlace(options, dataDirectory, warningTo(output));
      const removed = await removeLocks(repository, { all: options.all === true });
      const left = (await listLocks(repository)).length;
      output.result({ removed: removed.length, left }, () => [
        `${removed.length} locks removed, ${left} left`,
      ]);
    });
}
