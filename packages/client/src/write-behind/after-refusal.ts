/** What the shard has to hear when it has refused a batch, and the session goes on. */
import { forEachOf } from '@holdfast/waiting';
import type { LoggedStep } from './log-records.ts';
import { releasesFor } from './net-effect.ts';
import { isOutage, leaveRefusal } from './outcomes.ts';
import type { VolumeChangesOptions } from './volume-changes-options.ts';

/** Releases that are under way at a time. */
const RELEASING_MAX = 16;

/** Programs may still know the inode numbers of lost changes, as their working directory: nothing else must get them. */
export async function giveUpLostNumbers({
  session,
  address,
}: Pick<VolumeChangesOptions, 'session' | 'address'>): Promise<void> {
  const operation = { op: 'return-delegation', isLost: true } as const;
  await session.execute(address, operation, session.internalContext()).catch(leaveRefusal);
}

/**
 * Gives up locks whose release was among the lost steps: nobody would do so a second time. All open files of the volume are void by
 * now, so no owner counts on a lock any more. It stops at an outage.
 */
export async function releaseLostLocks(
  steps: readonly LoggedStep[],
  { session, address }: Pick<VolumeChangesOptions, 'session' | 'address'>,
): Promise<void> {
  let isCutOff = false;
  await forEachOf(
    releasesFor(steps),
    RELEASING_MAX,
    async (release) => {
      try {
        await session.execute(address, release, session.internalContext());
      } catch (error) {
        leaveRefusal(error);
        isCutOff ||= isOutage(error);
      }
    },
    () => isCutOff,
  );
}
