import type { VolumeRecord } from '@holdfast/protocol';
import { Schedule } from '@holdfast/schedule';
import type { Command } from 'commander';
import { contextOf } from '../context.ts';
import {
  addScheduleCommands,
  hooksText,
  PATTERN_HELP,
  type ScheduleCommands,
  setSchedule,
} from '../volume-schedules.ts';

const SNAPSHOTS: ScheduleCommands = {
  kind: 'snapshot',
  show: 'show the schedule of a volume, what it made last and when it is next due',
  remove: 'stop scheduled snapshots; those that were made stay',
  shownOf,
  lineOf: scheduleText,
  linesOf,
};

/** `holdfast snapshot schedule …` */
export function addSchedule(snapshot: Command): void {
  const schedule = snapshot
    .command('schedule')
    .description('make snapshots of a volume by a schedule, and remove old ones by a rule');
  schedule
    .command('set <volume> <cron>')
    .description(
      "make snapshots of a volume, or of all that fit a pattern such as '*', at these times: cron's five fields in UTC, such as '0 * * * *', or @hourly, @daily, @weekly, @monthly",
    )
    .option(
      '--keep <rule>',
      'which of them to keep, such as hourly=24,daily=7 (default: the rule it has; for a new schedule hourly=24,daily=7,weekly=4,monthly=12)',
    )
    .addHelpText('after', PATTERN_HELP)
    .action((name: string, cron: string, { keep }: { keep?: string }, command: Command) =>
      setSchedule(contextOf(command), SNAPSHOTS, name, { schedule: cron, keep }),
    );
  addScheduleCommands(schedule, SNAPSHOTS);
}

function shownOf({ name, policy, snapshotRuns, hooks }: VolumeRecord): object {
  const { snapshotSchedule: schedule = '', snapshotKeep: keep = '' } = policy;
  return { volume: name, schedule, keep, ...snapshotRuns, hooks };
}

/** A volume's schedule in one line. */
export function scheduleText({ policy, snapshotRuns }: VolumeRecord): string {
  const { snapshotSchedule: schedule, snapshotKeep: keep } = policy;
  if (schedule === undefined) return 'no scheduled snapshots';
  const last = snapshotRuns?.made === undefined ? 'none yet' : `last @${snapshotRuns.made}`;
  return `snapshots at '${schedule}' UTC, keeps ${keep ?? 'all'}; ${last}`;
}

/** What `holdfast snapshot schedule show` prints; `nowMs` since the epoch. */
export function linesOf(volume: VolumeRecord, nowMs: number): string[] {
  const { snapshotSchedule, snapshotKeep } = volume.policy;
  if (snapshotSchedule === undefined) return [`${volume.name} has no snapshot schedule`];
  const { made, madeAt, since = '' } = volume.snapshotRuns ?? {};
  const nextMs = Schedule.parse(snapshotSchedule).next(nowMs);
  return [
    `schedule:  ${snapshotSchedule} (UTC), since ${since}`,
    `keeps:     ${snapshotKeep ?? 'all'}`,
    `last:      ${made === undefined ? 'none yet' : `@${made}, made at ${madeAt ?? '-'}`}`,
    ...hooksText(volume).map((text) => `hooks:     ${text}`),
    `next due:  ${nextMs === undefined ? 'never' : new Date(nextMs).toISOString()}`,
  ];
}
