/** Lets a busy holder finish its turn at a directory that other hosts are waiting to write into. */
import { DELEGATION_TUNING as TUNING } from '@holdfast/protocol';

/** Quiet looks in a row that end a turn. One may come right after this process was busy, before it has read the next request. */
const QUIET_LOOKS = 2;

/** What a holder is doing. */
interface HolderWork {
  /** Counts its changes. */
  readonly changes: number;
  /** Whether it waits for records. */
  readonly isFetching: boolean;
}

/** Resolves when programs have made a pause, and after `turnMs` at the latest. */
export async function finishTurn(activity: () => HolderWork): Promise<void> {
  const endMs = performance.now() + TUNING.turnMs;
  let before = activity();
  for (let quiet = 0; quiet < QUIET_LOOKS && performance.now() < endMs;) {
    await new Promise((resolve) => setTimeout(resolve, TUNING.turnIdleMs / QUIET_LOOKS).unref());
    const now = activity();
    const isBusy = now.changes > before.changes || now.isFetching || before.isFetching;
    quiet = isBusy ? 0 : quiet + 1;
    before = now;
  }
}
