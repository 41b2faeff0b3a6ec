/** Gives up locks whose release was among changes that are lost. */
import { forEachOf } from '@holdfast/waiting';
import type { LoggedStep } from './log-records.ts';
import { releasesFor } from './net-effect.ts';
import { isOutage, leaveRefusal } from './outcomes.ts';
import type { VolumeChangesOptions } from './volume-changes-options.ts';

/** Releases that are under way at a time. */
const RELEASING_MAX = 16;

/**
 * Nobody would give them up a second time, and the session may go on for months. All open files of the volume are void by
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
