import { listLocks, listSnapshots } from '@holdfast/backup';
import { loadIdentity } from '@holdfast/client';
import {
  bytesText,
  countText,
  HoldfastError,
  type JobRuns,
  RENEWAL_SCHEDULE,
  type RepositoryRecord,
} from '@holdfast/protocol';
import { initAt, openOrInit } from '@holdfast/volume-jobs/backup/new-repository';
import { newPassword, passwordsOf } from '@holdfast/volume-jobs/backup/password';
import {
  checkLasting,
  explained,
  findPlace,
  openPlace,
  type PlaceOptions,
  placeOf,
  type RepositoryPlace,
  storeOptionsOf,
} from '@holdfast/volume-jobs/backup/repository-place';
import { timeText } from '@holdfast/volume-jobs/time-text';
import type { Command } from 'commander';
import { contextOf } from '../context.ts';
import { credentialsIn } from '../credentials-file.ts';
import { table } from '../output.ts';
import { withPlace } from '../place-options.ts';
import { parseCount } from '../sizes.ts';
import { suggestIfTaken } from '../taken-name.ts';
import { Warnings, warningTo } from '../warnings.ts';
import { addRevert, checkLockable, lockAsAsked, lockDaysOption } from './backup-object-lock.ts';
import { addRepair } from './backup-repair.ts';
import { runLines } from './backup-schedule.ts';
import { damaged } from './backup-work.ts';

/** `holdfast backup repo …` */
export function addRepository(backup: Command): void {
  const repository = backup
    .command('repo')
    .description('make, check and repair repositories, and tell the cluster about them');
  addInit(repository);
  addCheck(repository);
  addPassword(repository);
  addRepair(repository);
  addRevert(repository);
  addAdd(repository);
  addKnown(repository);
  addUpkeep(repository);
}

/** Where the options say, whatever the cluster knows: for what is to be known. */
async function givenPlace(options: PlaceOptions): Promise<RepositoryPlace> {
  const place = placeOf(options.repo);
  await checkLasting(place);
  return { place, ...(await passwordsOf(options)), ...(await storeOptionsOf(options)) };
}

function addInit(repository: Command): void {
  withPlace(repository.command('init'))
    .description('make an empty repository; keep its password safe: nothing can be read without it')
    .action(async (options: PlaceOptions, command: Command) => {
      const { dataDirectory, output } = contextOf(command);
      const at = await findPlace(options, dataDirectory, { mayBeNew: true });
      await checkLasting(at.place);
      const { config } = await initAt(at);
      const facts = { repo: options.repo, id: config.id, version: config.version };
      output.result(facts, () => [`repository ${config.id.slice(0, 8)} is made at ${at.place}`]);
    });
}

function addCheck(repository: Command): void {
  withPlace(repository.command('check'))
    .description('check that the repository can be reached and opened, and show its locks')
    .action(async (options: PlaceOptions, command: Command) => {
      const { dataDirectory, output } = contextOf(command);
      const { repository } = await openPlace(options, dataDirectory, warningTo(output));
      const locks = (await listLocks(repository)).map(({ timeNs, ...lock }) => ({
        ...lock,
        since: timeText(timeNs),
      }));
      const warnings = new Warnings(output);
      const backups = (await listSnapshots(repository, undefined, damaged(warnings))).length;
      warnings.end();
      const { id, version } = repository.config;
      output.result({ id, version, backups, locks }, () => [
        `repository ${id.slice(0, 8)}, version ${version}, is fine to use: ${countText(backups, 'backup')}`,
        ...locks.map((lock) =>
          !lock.isReadable
            ? `locked, but nobody can say by whom: locks/${lock.id} is damaged`
            : `${lock.isStale ? 'stale lock' : 'locked'}${lock.exclusive ? ' exclusively' : ''} by process ${lock.pid} of ${lock.username} on ${lock.hostname}, last confirmed at ${lock.since}`,
        ),
      ]);
    });
}

function addPassword(repository: Command): void {
  withPlace(repository.command('add-password <file>'))
    .description('have the password in this file open the repository too, also with plain restic')
    .action(async (file: string, options: PlaceOptions, command: Command) => {
      const { dataDirectory, output } = contextOf(command);
      const password = newPassword(await passwordsOf({ passwordFile: file }));
      const { repository, place } = await openPlace(options, dataDirectory, {});
      const key = await repository.addKey(password).catch((error: unknown) => {
        throw explained(error, { repo: place }, { isOpen: true });
      });
      output.result({ key }, () => [`'restic --password-file ${file}' opens the repository now`]);
    });
}

interface AddOptions extends PlaceOptions {
  readonly credentialsFile?: string;
  readonly on?: string;
  readonly allSecrets?: boolean;
  readonly lockDays?: number;
  readonly init?: boolean;
  readonly replace?: boolean;
}

function addAdd(repository: Command): void {
  withPlace(repository.command('add <name>'))
    .description(
      'tell the cluster about a repository and give it a name: on peers, --repo NAME then needs no password, and volumes can be backed up into it by schedule',
    )
    .option(
      '--credentials-file <file>',
      'file with lines such as AWS_SECRET_ACCESS_KEY=…, which the cluster keeps; without it, each host uses its own credentials',
    )
    .option(
      '--on <hosts>',
      "names of the peers that may run its schedules, or 'all'; the default is 'all', and for a directory this host",
    )
    .option(
      '--all-secrets',
      "also save the secrets of the other repositories, the bucket and the webhook there, so that 'cluster restore' needs only this one's password",
    )
    .addOption(lockDaysOption())
    .option('--init', 'make the repository if there is none')
    .option('--replace', 'replace the repository that has this name')
    .action(async (name: string, options: AddOptions, command: Command) => {
      const { admin, dataDirectory, output } = contextOf(command);
      const credentials = await credentialsIn(options.credentialsFile);
      const at = { ...(await givenPlace(options)), credentials };
      const asked = { name, at, days: options.lockDays, replace: options.replace === true };
      await checkLockable(contextOf(command), asked);
      const opened = await openOrInit(at, options.init === true, warningTo(output));
      const { lockDays, lockedUntil } = await lockAsAsked(output, opened.repository, asked);
      const { ca, flaw: _flaw, earlier: _earlier, ...rest } = at;
      // The authorities that this host trusts by its environment are its own matter.
      const isNamed = ['s3Ca', 'azureCa'].some(
        (name) => command.getOptionValueSource(name) === 'cli',
      );
      const { repository: known } = await admin('POST /v1/repositories', {
        ...rest,
        ...(isNamed && ca !== undefined && { ca }),
        name,
        id: opened.id,
        hosts: await hostsOf(options, dataDirectory),
        password: opened.password,
        ...(lockDays > 0 && { lockDays }),
        ...(options.allSecrets === true && { holdsAllSecrets: true }),
        replace: options.replace === true,
      }).catch(suggestIfTaken('--replace'));
      output.result({ ...known, ...(lockedUntil && { lockedUntil }) }, () => [
        `repository '${name}' is known: ${known.place}`,
        ...(lockedUntil
          ? [
              `its backups are locked until ${lockedUntil}, and the cluster keeps them locked ${countText(lockDays, 'day')} ahead`,
            ]
          : []),
        ...(options.lockDays === 0 ? ['its locks are not renewed, and will run out'] : []),
      ]);
    });
}

/** A directory is taken for this host's alone; what has an address, for everyone's. */
async function hostsOf({ on, repo }: AddOptions, dataDirectory: string): Promise<string[]> {
  if (on === 'all') return [];
  if (on !== undefined) return on.split(',').map((host) => host.trim());
  const isDirectory = placeOf(repo).startsWith('/') || repo.startsWith('local:');
  return isDirectory ? [(await loadIdentity(dataDirectory)).name] : [];
}

function addKnown(repository: Command): void {
  repository
    .command('ls')
    .description('list the repositories that the cluster knows by name')
    .action(async (_options: unknown, command: Command) => {
      const { admin, output } = contextOf(command);
      const { repositories } = await admin('GET /v1/repositories');
      output.result(repositories, () => table(['NAME', 'PLACE', 'ON'], repositories.map(row)));
    });
  repository
    .command('inspect <name>')
    .description(
      'show what the cluster knows of a repository, without its password and credentials',
    )
    .action(async (name: string, _options: unknown, command: Command) => {
      const { admin, output } = contextOf(command);
      const { repository: known } = await admin('GET /v1/repositories/{name}', { name });
      output.result(known, () => describe(known));
    });
  repository
    .command('rm <name>')
    .description(
      'remove a repository and its password from the cluster, and the snapshots that its next backups would build on; the backups in it stay',
    )
    .action(async (name: string, _options: unknown, command: Command) => {
      const { admin, output } = contextOf(command);
      await admin('DELETE /v1/repositories/{name}', { name });
      output.result({ removed: name }, () => [`repository '${name}' is forgotten`]);
    });
}

interface UpkeepOptions {
  readonly prune?: string;
  readonly verify?: string;
  readonly verifyParts?: number;
}

function addUpkeep(repository: Command): void {
  const off = (text: string): string => (text === 'none' ? '' : text);
  repository
    .command('schedule <name>')
    .description(
      "let the cluster prune and verify a repository at these times (cron's five fields in UTC, or @daily, @weekly …); without options, show it",
    )
    .option('--prune <cron>', "when the space of forgotten backups is freed, or 'none'", off)
    .option('--verify <cron>', "when it is verified, or 'none'", off)
    .option(
      '--verify-parts <count>',
      'split the data into this many parts, and read another one at each verification; 0, the default: read none',
      parseCount('--verify-parts', 0, 9_999),
    )
    .action(async (name: string, options: UpkeepOptions, command: Command) => {
      const { admin, output } = contextOf(command);
      const { prune, verify, verifyParts } = options;
      const upkeep = {
        ...(prune !== undefined && { pruneSchedule: prune }),
        ...(verify !== undefined && { verifySchedule: verify }),
        ...(verifyParts !== undefined && { verifyParts }),
      };
      const { repository: known } = await (Object.keys(upkeep).length === 0
        ? admin('GET /v1/repositories/{name}', { name })
        : admin('PATCH /v1/repositories/{name}', { name, ...upkeep }));
      output.result(known, () => upkeepLines(known, Date.now()));
    });
  repository
    .command('run <name> <prune|verify|renew>')
    .description('start a scheduled run now; renew is the daily renewal of its Object Lock')
    .action(async (name: string, kind: string, _options: unknown, command: Command) => {
      const { admin, output } = contextOf(command);
      if (kind !== 'prune' && kind !== 'verify' && kind !== 'renew')
        throw new HoldfastError('BAD_REQUEST', `say prune, verify or renew, not '${kind}'`);
      await admin('POST /v1/repositories/{name}/{kind}', { name, kind });
      output.result({ name, kind, asked: true }, () => [`${kind} of '${name}' is due now`]);
    });
}

function upkeepLines(known: RepositoryRecord, nowMs: number): string[] {
  const { pruneSchedule, pruneRuns, verifySchedule, verifyRuns, verifyParts } = known;
  const found = known.lastVerification;
  const lines = (what: string, text: string | undefined, runs: JobRuns | undefined): string[] =>
    text === undefined || runs === undefined
      ? [`${what}: never by the cluster`]
      : [`${what}:`, ...runLines(text, runs, nowMs).map((line) => `  ${line}`)];
  return [
    ...lines('prune', pruneSchedule, pruneRuns),
    ...lines('verify', verifySchedule, verifyRuns),
    ...(verifyParts === 0 ? [] : [`  reads:       one of ${verifyParts} parts in turn`]),
    ...(found === undefined
      ? []
      : [`  found:       ${countText(found.problems, 'problem')}, ${found.at}`]),
  ];
}

function lockLines(
  { lockDays, lockedUntil, renewRuns }: RepositoryRecord,
  nowMs: number,
): string[] {
  if (lockDays === undefined || renewRuns === undefined) return ['object lock:  none'];
  return [
    `object lock:  ${countText(lockDays, 'day')}${lockedUntil ? `, safe until ${lockedUntil}` : ''}`,
    'renew:',
    ...runLines(RENEWAL_SCHEDULE, renewRuns, nowMs).map((line) => `  ${line}`),
  ];
}

function hostsText(hosts: readonly string[]): string {
  return hosts.length === 0 ? 'all hosts' : hosts.join(', ');
}

function row({ name, place, hosts }: RepositoryRecord): string[] {
  return [name, place, hostsText(hosts)];
}

function describe(known: RepositoryRecord): string[] {
  const { credentialNames, sendBytesPerSecond, fetchBytesPerSecond } = known;
  const rate = (bytes = 0): string => (bytes === 0 ? 'no limit' : `${bytesText(bytes)}/s`);
  return [
    `name:         ${known.name}`,
    `place:        ${known.place}`,
    `id:           ${known.id}`,
    `works on:     ${hostsText(known.hosts)}`,
    `credentials:  ${credentialNames.length === 0 ? 'those of each host' : credentialNames.join(', ')}`,
    `secrets:      ${known.holdsAllSecrets ? 'it holds all of the cluster' : 'it holds only its own'}`,
    `bandwidth:    ${rate(sendBytesPerSecond)} up, ${rate(fetchBytesPerSecond)} down`,
    `known since:  ${known.createdAt}`,
    ...lockLines(known, Date.now()),
    ...upkeepLines(known, Date.now()),
  ];
}
