/** Cleans up in the shard after it has refused a batch while the session goes on. */
import { codeOf, type Operation } from '@holdfast/protocol';
import { forEachOf } from '@holdfast/runtime';
import type { ChangeGate } from '../change-gate.ts';
import { releasesFor } from '../coalesce/locks.ts';
import type { LoggedStep } from '../journal/log-records.ts';
import { isOutage, leaveRefusal } from '../outcomes.ts';
import { sendAll } from './send-all.ts';
import type { VolumeSenderOptions } from './volume-sender.ts';

/** Limit on concurrent releases. */
const RELEASING_MAX = 16;

/**
 * Programs may still use the inode numbers of lost changes, for example as their working directory,
 * so the numbers must not be reused.
 */
const GIVE_UP_NUMBERS = { op: 'return-delegation', isLost: true } as const;

/**
 * Notifies the shard in the background, and retries after an outage. Later changes wait at the
 * gate. Releases the locks that the lost `steps` were about, since nobody would repeat a lost
 * unlock. All open files of the volume are stale by now, so no owner relies on a lock any more.
 */
export function tellAfterRefusal(
  steps: readonly LoggedStep[],
  gate: ChangeGate,
  { session, address }: Pick<VolumeSenderOptions, 'session' | 'address'>,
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
  // Send this at once, because a recall may be about to hand the volume to another host.
  let firstTry: Promise<void> | undefined = tell(GIVE_UP_NUMBERS);
  firstTry.catch(() => {}); // it is waited for below
  const send = async (): Promise<void> => {
    const begun = firstTry;
    firstTry = undefined;
    await begun;
    await forEachOf([...untold], RELEASING_MAX, tell, () => false);
  };
  // Run exclusively, or it could end a lock that the owner takes again, or the next write
  // delegation.
  void gate.exclusively(() =>
    sendAll({ isLeft: () => untold.size > 0, send, onLongOutage: (error) => gate.turnAway(error) }),
  );
}
