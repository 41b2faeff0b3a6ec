import { countText, HoldfastError, type JobRuns, type VolumeRecord } from '@holdfast/protocol';
import { dueJob, jobProgress, Schedule } from '@holdfast/schedule';
import type { Command } from 'commander';
import { contextOf } from '../context.ts';
import {
  addScheduleCommands,
  hooksText,
  PATTERN_HELP,
  type ScheduleCommands,
  setSchedule,
} from '../volume-schedules.ts';
import { addKeepOptions, type KeepOptions, keepText } from './backup-keep.ts';
import { backupText } from './backup-period.ts';

const WHO_RUNS = "a host whose backup worker runs has to take it ('holdfast node ls' lists them)";

interface SetOptions extends KeepOptions {
  readonly repo?: string;
  readonly keepAll?: boolean;
}

const BACKUPS: ScheduleCommands = {
  kind: 'backup',
  show: 'show the backup schedule of a volume, what runs, what was last and what is next',
  remove: 'stop scheduled backups; one that is running is given up, and earlier ones stay',
  shownOf,
  lineOf: backupText,
  linesOf: backupScheduleLines,
};

/** `holdfast backup schedule …` */
export function addBackupSchedule(backup: Command): void {
  const schedule = backup
    .command('schedule')
    .description('let the cluster back volumes up, on any host, and remove old backups');
  addSet(schedule);
  schedule
    .command('run <volume>')
    .description('start a scheduled backup now; follow it with show')
    .action(async (name: string, _options: unknown, command: Command) => {
      const { admin, output } = contextOf(command);
      await admin('POST /v1/volumes/{name}/backup', { name });
      output.result({ volume: name, asked: true }, () => [`a backup of ${name} is due now`]);
    });
  addScheduleCommands(schedule, BACKUPS);
}

function addSet(schedule: Command): void {
  const set = schedule
    .command('set <volume> <cron>')
    .description(
      "back a volume up, or all that fit a pattern such as '*', at these times: cron's five fields in UTC, such as '30 2 * * *', or @hourly, @daily, @weekly, @monthly",
    )
    .option(
      '--repo <name>',
      "a repository that the cluster knows (as before; for a pattern, else its only one); see 'backup repo add'",
    );
  addKeepOptions(set)
    .option('--keep-all', 'keep all backups (the default)')
    .addHelpText('after', PATTERN_HELP)
    .action(async (name: string, cron: string, options: SetOptions, command: Command) => {
      if (options.keepAll === true && keepText(options) !== undefined)
        throw new HoldfastError('BAD_REQUEST', 'give either --keep-all or a rule');
      const keep = options.keepAll === true ? '' : keepText(options);
      const wanted = { schedule: cron, repository: options.repo, keep };
      await setSchedule(contextOf(command), BACKUPS, name, wanted);
    });
}

function shownOf({ name, policy, backupRuns, lastBackup, hooks }: VolumeRecord): object {
  const { backupSchedule: schedule = '', backupRepository: repository = '', backupKeep } = policy;
  return {
    volume: name,
    schedule,
    repository,
    keep: backupKeep ?? '',
    ...backupRuns,
    lastBackup,
    hooks,
  };
}

/** What a schedule of jobs has done and does, a line each. */
export function runLines(text: string, runs: JobRuns, nowMs: number): string[] {
  const { claim, doneAt, done, failures, failedAt = '-', failure = '-' } = runs;
  const schedule = Schedule.parse(text);
  const nextMs = schedule.next(nowMs);
  const dueMs = claim === undefined ? dueJob(schedule, jobProgress(runs), nowMs) : undefined;
  return [
    `schedule:    ${text} (UTC), since ${runs.since}`,
    `last done:   ${doneAt ?? 'never'} (${countText(done, 'run')})`,
    ...(dueMs === undefined
      ? []
      : [`waiting:     the run of ${new Date(dueMs).toISOString()}; ${WHO_RUNS}`]),
    ...(claim === undefined ? [] : [`running:     on ${claim.host} since ${claim.since}`]),
    ...(failures === 0 ? [] : [`failed:      ${failures} times, last ${failedAt}: ${failure}`]),
    `next due:    ${nextMs === undefined ? 'never' : new Date(nextMs).toISOString()}`,
  ];
}

/** What `holdfast backup schedule show` prints; `nowMs` since the epoch. */
function backupScheduleLines(volume: VolumeRecord, nowMs: number): string[] {
  const { backupSchedule, backupRepository, backupKeep } = volume.policy;
  if (backupSchedule === undefined || volume.backupRuns === undefined)
    return [`${volume.name} has no backup schedule`];
  return [
    ...runLines(backupSchedule, volume.backupRuns, nowMs),
    `repository:  ${backupRepository}`,
    `keeps:       ${backupKeep ?? 'all'}`,
    ...hooksText(volume).map((text) => `hooks:       ${text}`),
    `backups:     ${backupText(volume)}`,
  ];
}
