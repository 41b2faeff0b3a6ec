/** What the status says of groups that schedules do not take at one instant. */
import { type StatusReason, shortened, volumesText } from '@holdfast/api/status/reason';
import { SCHEDULE_KINDS, type ScheduleKind, type VolumeGroup } from '@holdfast/protocol';
import { scheduledGroups } from '../jobs/scheduled-groups.ts';
import type { KnownVolume } from './concerned-volumes.ts';

const code = 'group.apart';
const LEAVE = "'holdfast volume set VOLUME group=none' takes a volume out of its group";

/** One reason for each group and kind of schedule. */
export function groupsApart(known: readonly KnownVolume[]): readonly StatusReason[] {
  const reasons = SCHEDULE_KINDS.flatMap((kind) =>
    scheduledGroups(kind, known).flatMap(
      (group) => (kind === 'backup' && inSeveralRepositories(group)) || failedRun(kind, group),
    ),
  );
  return shortened(code, reasons);
}

function inSeveralRepositories({ name, volumes }: VolumeGroup<KnownVolume>): StatusReason | false {
  const byRepository = Map.groupBy(volumes, ({ policy }) => policy.backupRepository);
  const parts = [...byRepository].map(
    ([repository, some]) => `${volumesText(some.map((one) => one.name))} into '${repository}'`,
  );
  return (
    parts.length > 1 && {
      code,
      message: `group '${name}' is not backed up at one instant, because its backups go into different repositories (${parts.join('; ')})`,
      volumes: volumes.map((one) => one.name),
      fix: `give them one repository with 'holdfast backup schedule set'; or ${LEAVE}`,
    }
  );
}

function failedRun(kind: ScheduleKind, group: VolumeGroup<KnownVolume>): StatusReason | [] {
  const concerned = group.volumes.filter((one) => one.groupFailures?.[kind] !== undefined);
  const [first] = concerned;
  if (first === undefined) return [];
  const command = `holdfast backup schedule run ${first.name}`;
  const next = kind === 'backup' ? `then run '${command}'` : 'wait for the next run';
  return {
    code,
    message: `the last scheduled ${kind}s of group '${group.name}' do not show one instant: ${first.groupFailures?.[kind]?.failure}`,
    volumes: concerned.map(({ name }) => name),
    fix: `remove the cause, and ${next}; or ${LEAVE}`,
  };
}
