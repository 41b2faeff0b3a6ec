/** Object Lock in the commands of repositories: `--lock-days` of `backup repo add`, and `backup repo revert`. */
import {
  probeObjectLock,
  type Repository,
  type RevertResult,
  revert,
  setObjectLock,
} from '@holdfast/backup';
import { countText, HoldfastError, LOCK_DAYS_MAX, ONLY_S3_LOCKS } from '@holdfast/protocol';
import { lockDaysOf, lockPeriodOf } from '@holdfast/volume-jobs/backup/lock-days';
import {
  explained,
  findPlace,
  openAt,
  type PlaceOptions,
  type RepositoryPlace,
  storeOf,
} from '@holdfast/volume-jobs/backup/repository-place';
import { connectToCluster } from '@holdfast/volume-jobs/this-host';
import { type Command, Option } from 'commander';
import { type CommandContext, contextOf } from '../context.ts';
import type { Output } from '../output.ts';
import { asOfOption, withPlace } from '../place-options.ts';
import { parseCount } from '../sizes.ts';
import { warningTo } from '../warnings.ts';
import { onObjects } from './backup-work.ts';

/** The option of `backup repo add`. */
export function lockDaysOption(): Option {
  return new Option(
    '--lock-days <days>',
    'put it under Object Lock of S3, so that nobody can destroy what it has held within so many days; a lock cannot be shortened; 0: renew no lock any more; without the option it stays as it is',
  ).argParser(parseCount('--lock-days', 0, LOCK_DAYS_MAX));
}

/** What `backup repo add` is asked for. */
interface AskedLock {
  readonly name: string;
  readonly at: RepositoryPlace;
  /** Undefined: as the repository says. */
  readonly days: number | undefined;
  readonly replace: boolean;
}

/** Throws what would make the command fail later, when locks are set that nobody can take back. */
export async function checkLockable(
  { admin, dataDirectory }: CommandContext,
  { name, at, days, replace }: AskedLock,
): Promise<void> {
  if (days === undefined) return;
  const { repositories } = await admin('GET /v1/repositories');
  if (!replace && repositories.some((one) => one.name === name))
    throw new HoldfastError(
      'EEXIST',
      `there is a repository '${name}' already; add --replace to change its lock`,
    );
  if (days === 0) return;
  if (!at.place.startsWith('s3:')) throw new HoldfastError('ENOTSUP', ONLY_S3_LOCKS);
  const client = await connectToCluster(dataDirectory);
  const { level } = client.cluster;
  await client.close();
  if (level < 4)
    throw new HoldfastError(
      'CONFLICT',
      "--lock-days needs feature level 4; run 'holdfast cluster upgrade --finish' first",
    );
  await probe(at, days);
}

async function probe(at: RepositoryPlace, days: number): Promise<void> {
  await probeObjectLock(storeOf(at), lockPeriodOf(days)).catch((error: unknown) => {
    throw explained(error, { repo: at.place });
  });
}

/** Locks all that the repository has, or ends its lock. `lockedUntil`: ISO 8601, if locks were set. */
export async function lockAsAsked(
  output: Output,
  repository: Repository,
  { at, days }: AskedLock,
): Promise<{ readonly lockDays: number; readonly lockedUntil?: string }> {
  const before = lockDaysOf(repository, at.place);
  // New credentials must be fit for the lock that it has.
  if (days === undefined && before > 0) await probe(at, before);
  if (days === undefined || (days === 0 && before === 0)) return { lockDays: before };
  const untilMs = await onObjects(output, 'lock', { repo: at.place }, (work) =>
    setObjectLock(repository, lockPeriodOf(days), work),
  );
  return { lockDays: days, ...(days > 0 && { lockedUntil: new Date(untilMs).toISOString() }) };
}

interface RevertCommandOptions extends PlaceOptions {
  readonly asOf: number;
  readonly yes?: boolean;
}

/** `holdfast backup repo revert` */
export function addRevert(repository: Command): void {
  const when =
    'a time before the attack, such as 2026-01-31T12:00; in UTC unless it says otherwise';
  withPlace(repository.command('revert'))
    .description(
      'make a repository under Object Lock again what it was at a time, also for plain restic; a revert to a later time undoes that; it changes nothing without --yes',
    )
    .addOption(asOfOption(when).makeOptionMandatory())
    .option('--yes', 'revert it; a backup or prune that runs there fails')
    .action(async (options: RevertCommandOptions, command: Command) => {
      const { dataDirectory, output } = contextOf(command);
      const { asOf: atMs, yes: isReverted = false } = options;
      const { warn } = warningTo(output);
      const at = await findPlace(options, dataDirectory);
      const then = await openAt(at, { warn, asOfMs: atMs });
      const past = { repository: then, store: storeOf(at, warn), atMs };
      const result = await onObjects(output, 'revert', { repo: at.place }, (work) =>
        revert(past, { ...work, dryRun: !isReverted }),
      );
      const backups = (await then.ids('snapshots')).length;
      const facts = { asOf: new Date(atMs).toISOString(), backups, ...result, isReverted };
      output.result(facts, () => revertLines(facts));
    });
}

function revertLines(
  facts: RevertResult & {
    readonly asOf: string;
    readonly backups: number;
    readonly isReverted: boolean;
  },
): string[] {
  const { asOf, backups, objectsBack, objectsHidden, backupsHidden, isReverted } = facts;
  return [
    `the repository ${isReverted ? 'is' : 'would be'} as it was at ${asOf}, with ${countText(backups, 'backup')}`,
    `${countText(objectsBack, 'object')} back, and ${objectsHidden} hidden, with ${countText(backupsHidden, 'later backup')}`,
    ...(isReverted ? [] : ['Nothing was changed. To go on, run the same command with --yes.']),
  ];
}
