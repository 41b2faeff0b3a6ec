/** What the commands for the schedules of backups and of snapshots share. */
import type { Admin, AdminAnswer, AdminRequest } from '@holdfast/api/client';
import {
  askAnew,
  countText,
  groupsAmong,
  SCHEDULE_FIELDS,
  type ScheduleKind,
  type VolumePolicy,
  type VolumeRecord,
} from '@holdfast/protocol';
import { Schedule } from '@holdfast/schedule';
import type { Command } from 'commander';
import { type CommandContext, contextOf } from './context.ts';
import { table } from './output.ts';
import { sinceRevision } from './since.ts';

/** Changes a volume's policy; answers what it is then. NOT_FOUND, BAD_REQUEST. */
export async function changePolicy(
  admin: Admin,
  name: string,
  policy: Partial<VolumePolicy>,
): Promise<VolumeRecord> {
  const { volume } = await askAnew(async () =>
    admin('PATCH /v1/volumes/{name}', { name, policy, since: await sinceRevision(admin) }),
  );
  return volume;
}

/** How the commands speak of one kind of schedule. */
export interface ScheduleCommands {
  readonly kind: ScheduleKind;
  /** What `show` and `rm` say of themselves. */
  readonly show: string;
  readonly remove: string;
  /** For programs. */
  readonly shownOf: (volume: VolumeRecord) => object;
  /** For people, in one line. */
  readonly lineOf: (volume: VolumeRecord) => string;
  /** For people, in full. `nowMs`: since the epoch. */
  readonly linesOf: (volume: VolumeRecord, nowMs: number) => string[];
}

/** Said in the help of `set`. */
export const PATTERN_HELP = `
<volume> may be a pattern in quotes, such as '*' or 'shop-*'. That sets the default of all volumes that fit it, present and
future. The most specific pattern wins, and 'none' in place of <cron> exempts its volumes. A volume's own schedule takes precedence.`;

type ShownDefault = AdminAnswer<'GET /v1/default-schedules'>['defaults'][number];
type Wanted = Omit<AdminRequest<'POST /v1/default-schedules'>, 'kind' | 'pattern'>;

/** Does `set`, for a volume or a pattern. */
export async function setSchedule(
  { admin, output }: CommandContext,
  commands: ScheduleCommands,
  name: string,
  { schedule: cron, repository, keep }: Wanted,
): Promise<void> {
  const { kind } = commands;
  // '' would mean none, as an unset variable of a script is.
  const schedule = cron === 'none' ? '' : Schedule.parse(cron).text;
  if (name.includes('*')) {
    const request = { kind, pattern: name, schedule, repository, keep };
    const { default: made } = await admin('POST /v1/default-schedules', request);
    output.result(made, () => [defaultText(made)]);
    return;
  }
  const volume = await changePolicy(admin, name, {
    [`${kind}Schedule`]: schedule,
    ...(repository !== undefined && { backupRepository: repository }),
    ...(keep !== undefined && { [`${kind}Keep`]: keep }),
  });
  output.result(shown(commands, volume), () => [`${name}: ${commands.lineOf(volume)}`]);
}

function defaultText({ kind, pattern, schedule, repository, keep, volumes }: ShownDefault): string {
  const into = repository === undefined ? '' : ` into '${repository}'`;
  const what =
    schedule === undefined
      ? `no scheduled ${kind}s`
      : `${kind}s at '${schedule}' UTC${into}, keeps ${keep ?? 'all'}`;
  return `'${pattern}': ${what}; this holds for ${countText(volumes, 'volume')} now, and for new ones`;
}

function shown({ kind, shownOf }: ScheduleCommands, volume: VolumeRecord): object {
  return { ...shownOf(volume), ...volume.scheduleOrigins?.[kind] };
}

/** Adds `ls`, `show`, `rm` and `reset`. */
export function addScheduleCommands(schedule: Command, commands: ScheduleCommands): void {
  const { kind } = commands;
  addList(schedule, kind);
  schedule
    .command('show <volume>')
    .description(commands.show)
    .action(async (name: string, _options: unknown, command: Command) => {
      const { admin, output } = contextOf(command);
      const { volume } = await admin('GET /v1/volumes/{name}', { name });
      output.result(shown(commands, volume), () => [
        ...commands.linesOf(volume, Date.now()),
        ...groupsAmong([volume]).map((group) => `group:       ${group.name}`),
        ...originLines(kind, volume),
      ]);
    });
  schedule
    .command('rm <volume>')
    .description(`${commands.remove}; a volume then follows no default, and a pattern is removed`)
    .action(async (name: string, _options: unknown, command: Command) => {
      const { admin, output } = contextOf(command);
      if (name.includes('*')) {
        await admin('DELETE /v1/default-schedules/{kind}/{pattern}', { kind, pattern: name });
        output.result({ removed: name }, () => [
          `the pattern '${name}' is removed; its volumes now have the times and the rule of the next pattern that fits, if any: see 'holdfast ${kind} schedule ls'`,
        ]);
        return;
      }
      const volume = await changePolicy(admin, name, { [SCHEDULE_FIELDS[kind][0]]: '' });
      output.result(shown(commands, volume), () => [`${name} has no ${kind} schedule any more`]);
    });
  schedule
    .command('reset <volume>')
    .description('have a volume follow the default schedule again, in place of its own or of none')
    .action(async (name: string, _options: unknown, command: Command) => {
      const { admin, output } = contextOf(command);
      const { volume } = await admin('POST /v1/volumes/{name}/reset-schedule', { name, kind });
      output.result(shown(commands, volume), () => [
        `${name}: ${commands.lineOf(volume)}`,
        ...originLines(kind, volume),
      ]);
    });
}

function originLines(kind: ScheduleKind, { name, scheduleOrigins }: VolumeRecord): string[] {
  const { pattern, isOptedOut } = scheduleOrigins?.[kind] ?? {};
  if (pattern !== undefined) return [`it follows the default of '${pattern}'`];
  return isOptedOut
    ? [`it has opted out; 'holdfast ${kind} schedule reset ${name}' ends that`]
    : [];
}

function addList(schedule: Command, kind: ScheduleKind): void {
  schedule
    .command('ls')
    .description('list the default schedules, and the volumes that follow none of them')
    .action(async (_options: unknown, command: Command) => {
      const { admin, output } = contextOf(command);
      const [all, { volumes }] = await Promise.all([
        admin('GET /v1/default-schedules'),
        admin('GET /v1/volumes'),
      ]);
      const defaults = all.defaults.filter((one) => one.kind === kind);
      const others = volumes
        .filter(({ scheduleOrigins }) => scheduleOrigins?.[kind]?.pattern === undefined)
        .map(({ name, policy, scheduleOrigins }) => ({
          volume: name,
          schedule: policy[`${kind}Schedule`],
          repository: kind === 'backup' ? policy.backupRepository : undefined,
          keep: policy[`${kind}Keep`],
          isOptedOut: scheduleOrigins?.[kind]?.isOptedOut,
        }));
      const cells = (one: Partial<Pick<Wanted, 'repository' | 'keep'>>, times?: string) =>
        times === undefined
          ? ['none', '-', ...(kind === 'backup' ? ['-'] : [])]
          : [times, one.keep ?? 'all', ...(kind === 'backup' ? [one.repository ?? '-'] : [])];
      output.result({ defaults, volumes: others }, () =>
        table(
          ['VOLUMES', 'SCHEDULE (UTC)', 'KEEPS', ...(kind === 'backup' ? ['REPOSITORY'] : [])],
          [
            ...defaults.map((one) => [
              `${one.pattern} (${one.volumes})`,
              ...cells(one, one.schedule),
            ]),
            ...others.map((one) => [
              one.isOptedOut ? `${one.volume} (opted out)` : one.volume,
              ...cells(one, one.schedule),
            ]),
          ],
        ),
      );
    });
}

/** What the hooks of a volume's containers did at its last scheduled snapshot; nothing if there were none. */
export function hooksText({ hooks }: VolumeRecord): string[] {
  if (hooks === undefined) return [];
  const { hosts, failure, failedAt } = hooks;
  return [
    failure === undefined ? `ran on ${hosts.join(', ')}` : `FAILED at ${failedAt}: ${failure}`,
  ];
}
