/** Which volumes a kind of schedule takes at one instant. Pure. */
import {
  type GroupVolume,
  groupsAmong,
  SCHEDULE_FIELDS,
  type ScheduleKind,
  type VolumeGroup,
  type VolumeRecord,
} from '@holdfast/protocol';

type ScheduledVolume = GroupVolume & Pick<VolumeRecord, 'policy' | 'isStandby'>;

/**
 * The groups that have several volumes with such a schedule. A standby's copies form groups of their own, since they show
 * an instant of the primary.
 */
export function scheduledGroups<T extends ScheduledVolume>(
  kind: ScheduleKind,
  volumes: readonly T[],
): VolumeGroup<T>[] {
  const scheduled = volumes.filter(({ policy }) => policy[SCHEDULE_FIELDS[kind][0]] !== undefined);
  return [...Map.groupBy(scheduled, ({ isStandby }) => isStandby === true).values()]
    .flatMap((some) => groupsAmong(some))
    .filter((group) => group.volumes.length > 1);
}

/** The same for backups, where volumes that go into different repositories are taken apart. */
export function backupGroups<T extends ScheduledVolume>(volumes: readonly T[]): VolumeGroup<T>[] {
  const byRepository = Map.groupBy(volumes, ({ policy }) => policy.backupRepository);
  return [...byRepository.values()].flatMap((some) => scheduledGroups('backup', some));
}
