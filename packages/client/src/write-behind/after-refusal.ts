/** What the shard has to hear when it has refused a batch, and the session goes on. */
import { forEachOf } from '@holdfast/waiting';
import type { ChangeGate } from './change-gate.ts';
import type { LoggedStep } from './log-records.ts';
import { releasesFor } from './net-locks.ts';
import { isOutage, leaveRefusal } from './outcomes.ts';
import type { VolumeChangesOptions } from './volume-changes-options.ts';

/** Releases that are under way at a time. */
const RELEASING_MAX = 16;

/** Tells the shard in the background; later changes wait at the gate. `steps` are those that were lost. */
export function tellAfterRefusal(
  steps: readonly LoggedStep[],
  gate: ChangeGate,
  options: Pick<VolumeChangesOptions, 'session' | 'address'>,
): void {
  // At once: a recall may be about to hand the volume on.
  const numbers = giveUpLostNumbers(options);
  // Alone, or it could end a lock that the same owner takes anew.
  void gate.alone(() => Promise.all([numbers, releaseLostLocks(steps, options)]));
}

/** Programs may still know the inode numbers of lost changes, as their working directory: nothing else must get them. */
async function giveUpLostNumbers({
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
async function releaseLostLocks(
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
