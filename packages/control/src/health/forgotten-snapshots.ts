/** Reminds of snapshots that Holdfast has taken, and that only a user will remove. */
import { type StatusReason, shortened } from '@holdfast/api/status/reason';
import { canBeKept, countText } from '@holdfast/protocol';
import type { ForgottenSnapshots } from '../jobs/snapshot-expiry.ts';

/** One reminder for each volume. */
export function forgottenSnapshots(all: readonly ForgottenSnapshots[]): readonly StatusReason[] {
  const code = 'snapshot.forgotten';
  return shortened(
    code,
    all.map(({ volume, oldest, count }): StatusReason => {
      const keep = canBeKept(oldest)
        ? `, or keep it with 'holdfast snapshot keep ${volume}@${oldest}'`
        : '';
      return {
        code,
        subject: { kind: 'volume', name: volume },
        message: `volume '${volume}' has ${countText(count, 'snapshot')} that Holdfast took over a week ago and will not remove; the oldest is '${oldest}'`,
        command: `holdfast snapshot ls ${volume}`,
        fix: `remove it with 'holdfast snapshot rm ${volume}@${oldest}'${keep}`,
      };
    }),
  );
}
