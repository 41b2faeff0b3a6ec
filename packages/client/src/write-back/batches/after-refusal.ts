/** What the shard has to hear when it has refused a batch, and the session goes on. */
import { codeOf, type Operation } from '@holdfast/protocol';
import { forEachOf } from '@holdfast/waiting';
import type { ChangeGate } from '../change-gate.ts';
import { releasesFor } from '../coalesce/locks.ts';
import type { LoggedStep } from '../journal/log-records.ts';
import { isOutage, leaveRefusal } from '../outcomes.ts';
import type { VolumeChangesOptions } from '../volume-changes-options.ts';
import { sendAll } from './send-all.ts';

/** Releases that are under way at a time. */
const RELEASING_MAX = 16;

/** Programs may still know the inode numbers of lost changes, as their working directory: nothing else must get them. */
const GIVE_UP_NUMBERS = { op: 'return-delegation', isLost: true } as const;

/**
 * Tells the shard in the background, also after an outage; later changes wait at the gate. `steps` are those that were lost.
 * It gives up locks whose release was among them: nobody would do so a second time. All open files of the volume are void by
 * now, so no owner counts on a lock any more.
 */
export function tellAfterRefusal(
  steps: readonly LoggedStep[],
  gate: ChangeGate,
  { session, address }: Pick<VolumeChangesOptions, 'session' | 'address'>,
): void {
  const untold = new Set<Operation>([GIVE_UP_NUMBERS, ...releasesFor(steps)]);
  const tell = async (operation: Operation): Promise<void> => {
    try {
      await session.execute(address, operation, session.internalContext());
    } catch (error) {
      if (isOutage(error) && codeOf(error) !== 'SHUTTING_DOWN') throw error;
      leaveRefusal(error);
    }
    untold.delete(operation);
  };
  // At once: a recall may be about to hand the volume on.
  let firstTry: Promise<void> | undefined = tell(GIVE_UP_NUMBERS);
  firstTry.catch(() => {}); // it is waited for below
  const send = async (): Promise<void> => {
    const begun = firstTry;
    firstTry = undefined;
    await begun;
    await forEachOf([...untold], RELEASING_MAX, tell, () => false);
  };
  // Alone, or it could end a lock that the same owner takes anew, or the next hold.
  void gate.alone(() =>
    sendAll({ isLeft: () => untold.size > 0, send, onLongOutage: (error) => gate.turnAway(error) }),
  );
}
