/** What the status says of the hooks of containers. */
import { type StatusReason, shortened } from '@holdfast/api/status/reason';
import { volumeNamed } from '@holdfast/api/status/subject';
import type { KnownVolume } from './concerned-volumes.ts';

/** Volumes at whose last scheduled snapshot a hook has failed. Without a schedule, no later run would end the warning. */
export function failedHooks(known: readonly KnownVolume[]): readonly StatusReason[] {
  const code = 'hook.failed' as const;
  const reasons = known.flatMap(({ name, policy, hooks }) => {
    const isScheduled = (policy.snapshotSchedule ?? policy.backupSchedule) !== undefined;
    if (hooks?.failure === undefined || !isScheduled) return [];
    return {
      code,
      message: `a hook of volume '${name}' failed at ${hooks.failedAt}: ${hooks.failure}`,
      subject: volumeNamed(name),
      fix: "see that the container works, and what the hook printed in Holdfast's log on its host; the next scheduled run whose hooks succeed ends this warning",
    };
  });
  return shortened(code, reasons);
}
