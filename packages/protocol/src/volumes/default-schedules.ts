/** Schedules that hold for all volumes whose name fits a pattern, present and future. Since feature level 3. */
import { fitsPattern } from './name-patterns.ts';
import type { VolumePolicy } from './volume-policy.ts';

/** What a schedule makes. */
export const SCHEDULE_KINDS = ['backup', 'snapshot'] as const;

/** See {@link SCHEDULE_KINDS}. */
export type ScheduleKind = (typeof SCHEDULE_KINDS)[number];

/** The fields of a policy that make up each kind of schedule, that of its times first. */
export const SCHEDULE_FIELDS = {
  backup: ['backupSchedule', 'backupRepository', 'backupKeep'],
  snapshot: ['snapshotSchedule', 'snapshotKeep'],
} as const;

/** The fields of one kind of schedule, or of both. */
export type SchedulePolicy = Pick<VolumePolicy, (typeof SCHEDULE_FIELDS)[ScheduleKind][number]>;

/** The schedule of the volumes that have none of their own, and have not opted out. */
export interface DefaultSchedule {
  readonly kind: ScheduleKind;
  /** A volume's name, in which `*` stands for any characters or none. */
  readonly pattern: string;
  /** Empty if these volumes are to have no such schedule. */
  readonly policy: SchedulePolicy;
}

/** Why a volume has its schedule, or none. */
export interface ScheduleOrigin {
  /** It follows the default schedule of this pattern. */
  readonly pattern?: string;
  /** Somebody has said that it has none. */
  readonly isOptedOut?: true;
}

/** Of the defaults that fit a name, the one whose pattern has the most other characters than `*`, and then the one set last. */
export function defaultScheduleOf(
  all: readonly DefaultSchedule[],
  kind: ScheduleKind,
  name: string,
): DefaultSchedule | undefined {
  const exactness = ({ pattern }: DefaultSchedule): number => pattern.replaceAll('*', '').length;
  return all
    .filter((one) => one.kind === kind && fitsPattern(one.pattern.split('*'), name))
    .sort((one, other) => exactness(one) - exactness(other))
    .at(-1);
}
