/**
 * Default schedules are copied into the policies of the volumes that follow them, so whoever runs schedules reads only a
 * volume's own record. The record notes where each of its schedules comes from.
 */
import {
  type DefaultSchedule,
  defaultScheduleOf,
  LIMITS,
  levelOf,
  SCHEDULE_FIELDS,
  SCHEDULE_KINDS,
  type ScheduleKind,
  type ScheduleOrigin,
  type SchedulePolicy,
  type VolumePolicy,
  type VolumeRecord,
} from '@holdfast/protocol';
import { type ChangeOf, REGISTRY_LIMITS, type RegistryResult } from './commands.ts';
import { completePolicy } from './policy.ts';
import type { RegistryRecords } from './records.ts';
import { unknownRepository } from './repositories.ts';
import { changed, done, refuse } from './results.ts';
import { withPolicy } from './schedule-runs.ts';

const PATTERN = /^[a-zA-Z0-9*][a-zA-Z0-9_.*-]*$/;

/** See the change's own description; likewise below. `time` is the command's, ISO 8601. */
export function setDefaultSchedule(
  records: RegistryRecords,
  { kind, pattern, policy: asked }: ChangeOf<'set-default-schedule'>,
  time: string,
): RegistryResult {
  if (
    !PATTERN.test(pattern) ||
    !pattern.includes('*') ||
    pattern.length > LIMITS.volumeNameBytesMax
  )
    return refuse(
      'BAD_REQUEST',
      "a pattern is a volume's name in which * stands for any characters, such as '*' or 'shop-*'",
    );
  const { before, others } = apart(records, kind, pattern);
  if (others.length >= REGISTRY_LIMITS.defaultSchedulesMax)
    return refuse('CONFLICT', `a cluster has at most ${others.length} default schedules`);
  const whole = completePolicy(fieldsOf(kind, asked), completed(before?.policy ?? {}));
  if (typeof whole === 'string') return refuse('BAD_REQUEST', whole);
  const refusal = unknownRepository(records, whole);
  if (refusal !== undefined) return refusal;
  const schedule = { kind, pattern, policy: fieldsOf(kind, whole) };
  return replaceDefaults(records, [...others, schedule], time);
}

export function removeDefaultSchedule(
  records: RegistryRecords,
  { kind, pattern }: ChangeOf<'remove-default-schedule'>,
  time: string,
): RegistryResult {
  const { before, others } = apart(records, kind, pattern);
  if (before !== undefined) return replaceDefaults(records, others, time);
  return refuse(
    'NOT_FOUND',
    `no ${kind} schedule has that pattern; see 'holdfast ${kind} schedule ls'`,
  );
}

export function resetSchedule(
  records: RegistryRecords,
  { name, kind }: ChangeOf<'reset-schedule'>,
  time: string,
): RegistryResult {
  const volume = records.volumeNamed(name);
  if (volume === undefined) return refuse('NOT_FOUND', `there is no volume '${name}'`);
  const record = withFirstBackup(
    records,
    volume.record,
    following(records, volume.record, kind, time),
    time,
  );
  records.putVolume({ ...volume, record });
  return done({ volume: record });
}

function apart(records: RegistryRecords, kind: ScheduleKind, pattern: string) {
  const all = records.present.defaultSchedules ?? [];
  const before = all.find((one) => one.kind === kind && one.pattern === pattern);
  return { before, others: all.filter((one) => one !== before) };
}

function replaceDefaults(
  records: RegistryRecords,
  defaultSchedules: readonly DefaultSchedule[],
  time: string,
): RegistryResult {
  records.setCluster({ defaultSchedules });
  for (const volume of records.volumes.values().toArray()) {
    const record = withDefaults(records, volume.record, time);
    if (record !== volume.record)
      records.putVolume({
        ...volume,
        record: withFirstBackup(records, volume.record, record, time),
      });
  }
  return changed();
}

/** A volume that has files, and no backup in the repository of its schedule, does not wait for the first time of its schedule. */
function withFirstBackup(
  records: RegistryRecords,
  before: VolumeRecord,
  record: VolumeRecord,
  time: string,
): VolumeRecord {
  const { backupRuns, lastBackup, policy } = record;
  const place = records.repositories.get(policy.backupRepository ?? '')?.repository.place;
  const isNew =
    before.backupRuns === undefined || before.policy.backupRepository !== policy.backupRepository;
  const isFirst = isNew && lastBackup?.repository !== place;
  return backupRuns && isFirst
    ? { ...record, backupRuns: { ...backupRuns, askedAt: time } }
    : record;
}

/** The record with the defaults that fit its name now. It is the same object if nothing changes. */
export function withDefaults(
  records: RegistryRecords,
  record: VolumeRecord,
  time: string,
): VolumeRecord {
  return SCHEDULE_KINDS.reduce((one, kind) => {
    const origin = one.scheduleOrigins?.[kind];
    const isUndecided = origin === undefined && one.policy[SCHEDULE_FIELDS[kind][0]] === undefined;
    return isUndecided || origin?.pattern !== undefined ? following(records, one, kind, time) : one;
  }, record);
}

/**
 * The record of a volume that is about to get another name. A schedule from a pattern becomes its own, unless that name has the same by
 * default. Else its backups would end, or a rule that it never had would forget them.
 */
export function withSchedulesKept(
  records: RegistryRecords,
  record: VolumeRecord,
  name: string,
): VolumeRecord {
  return SCHEDULE_KINDS.reduce((one, kind) => {
    const wanted = defaultScheduleOf(records.present.defaultSchedules ?? [], kind, name)?.policy;
    const isSame = SCHEDULE_FIELDS[kind].every((key) => one.policy[key] === wanted?.[key]);
    return isSame || one.scheduleOrigins?.[kind]?.pattern === undefined
      ? one
      : withOrigin(one, kind, undefined);
  }, record);
}

function following(
  records: RegistryRecords,
  record: VolumeRecord,
  kind: ScheduleKind,
  time: string,
): VolumeRecord {
  const found = defaultScheduleOf(records.present.defaultSchedules ?? [], kind, record.name);
  const wanted = found?.policy ?? {};
  const origin = record.scheduleOrigins?.[kind];
  const isSame = SCHEDULE_FIELDS[kind].every((key) => record.policy[key] === wanted[key]);
  if (isSame && origin?.pattern === found?.pattern && !origin?.isOptedOut) return record;
  const followed = withPolicy(record, completed(wanted, without(kind, record.policy)), time);
  return withOrigin(followed, kind, found && { pattern: found.pattern });
}

function without(kind: ScheduleKind, policy: VolumePolicy): VolumePolicy {
  return completed({ [SCHEDULE_FIELDS[kind][0]]: '' }, policy);
}

/**
 * What the options that are `asked` for a new volume are laid over, so that one which only names other times keeps the default's
 * repository. One that names a repository takes nothing from the default: it would lose backups to a rule that it never gave.
 */
export function baseOfNew(
  records: RegistryRecords,
  { name, policy: asked }: ChangeOf<'create-volume'>,
  inherited: VolumePolicy | undefined,
): VolumePolicy {
  const all = records.cluster?.defaultSchedules ?? [];
  const found = SCHEDULE_KINDS.map((kind) => defaultScheduleOf(all, kind, name)?.policy);
  const base = completed(Object.assign({}, ...found), inherited);
  return asked.backupRepository ? without('backup', base) : base;
}

/** The same for a change of a volume's options. */
export function baseOfChange(record: VolumeRecord, asked: Partial<VolumePolicy>): VolumePolicy {
  const isLeaving = asked.backupRepository && record.scheduleOrigins?.backup?.pattern;
  return isLeaving ? without('backup', record.policy) : record.policy;
}

/** A volume stops following the default of each kind of schedule that somebody has `asked` something of. */
export function withChoices(
  records: RegistryRecords,
  record: VolumeRecord,
  asked: Partial<VolumePolicy>,
): VolumeRecord {
  if (levelOf(records.cluster) < 3) return record;
  return SCHEDULE_KINDS.reduce((one, kind) => {
    const [times, ...others] = SCHEDULE_FIELDS[kind];
    const hasSchedule = one.policy[times] !== undefined;
    if (
      !hasSchedule &&
      (asked[times] === '' || (kind === 'backup' && asked.backupRepository === ''))
    )
      return withOrigin(one, kind, { isOptedOut: true });
    const isChosen = hasSchedule && [times, ...others].some((key) => asked[key] !== undefined);
    return isChosen ? withOrigin(one, kind, undefined) : one;
  }, record);
}

/** The record of a new volume, whose policy was made by {@link baseOfNew} and what was `asked`. */
export function withFirstOrigins(
  records: RegistryRecords,
  record: VolumeRecord,
  asked: Partial<VolumePolicy>,
): VolumeRecord {
  const all = records.present.defaultSchedules ?? [];
  const followed = SCHEDULE_KINDS.reduce((one, kind) => {
    const found = defaultScheduleOf(all, kind, record.name);
    return withOrigin(one, kind, found && { pattern: found.pattern });
  }, record);
  return withChoices(records, followed, asked);
}

function withOrigin(
  record: VolumeRecord,
  kind: ScheduleKind,
  origin: ScheduleOrigin | undefined,
): VolumeRecord {
  const { scheduleOrigins: { [kind]: before, ...other } = {}, ...rest } = record;
  if (before?.pattern === origin?.pattern && before?.isOptedOut === origin?.isOptedOut)
    return record;
  const scheduleOrigins = { ...other, ...(origin && { [kind]: origin }) };
  return Object.keys(scheduleOrigins).length === 0 ? rest : { ...rest, scheduleOrigins };
}

function fieldsOf(kind: ScheduleKind, policy: Partial<VolumePolicy>): SchedulePolicy {
  const given = SCHEDULE_FIELDS[kind].filter((key) => policy[key] !== undefined);
  return Object.fromEntries(given.map((key) => [key, policy[key]]));
}

/** For schedules that were checked when they were set. */
function completed(schedules: SchedulePolicy, base?: VolumePolicy): VolumePolicy {
  const policy = completePolicy(schedules, base);
  if (typeof policy === 'string') throw new RangeError(`a stored schedule is wrong: ${policy}`);
  return policy;
}
