/** Asks the host that uses a volume with `access=single` to leave it when another host wants it. */
import {
  HoldfastError,
  LIMITS,
  type SessionId,
  type UsedBy,
  type VolumeNumber,
} from '@holdfast/protocol';
import type { SessionCallbacks } from './callbacks.ts';

/** A refusal that names the host that uses a volume. */
export interface WantedVolume {
  readonly volume: VolumeNumber;
  /** DELEGATED, with {@link UsedBy} in its detail. */
  readonly refusal: HoldfastError;
  readonly waitMs: number;
  readonly signal: AbortSignal | undefined;
}

/**
 * Asks the host that uses a volume to leave it. Resolves when it has left, or its sessions have
 * ended. Throws EBUSY if it keeps using the volume, or if it does not reply within `waitMs` (then
 * `isSilent` is true in the detail). Also throws NOT_LEADER, and EINTR if the signal aborts.
 */
export async function waitUntilLeft(
  questions: Pick<SessionCallbacks, 'ask'>,
  { volume, refusal, waitMs, signal }: WantedVolume,
): Promise<void> {
  const { sessions, isAttached, usedBy } = refusal.detail as unknown as UsedBy;
  const late = AbortSignal.timeout(Math.ceil(waitMs));
  const until = signal === undefined ? late : AbortSignal.any([signal, late]);
  const about = { notice: 'volume-wanted', volume, isAttached } as const;
  const busy = (why: string, isSilent: boolean): HoldfastError =>
    new HoldfastError('EBUSY', `${refusal.message}, ${why}`, { detail: { usedBy, isSilent } });
  const leave = async (session: SessionId): Promise<void> => {
    if ((await questions.ask(session, about, until)).isUsed !== true) return;
    const what = isAttached
      ? "stop the containers that use it there, or run 'holdfast volume detach' there"
      : 'close the files that use it there';
    const why = `and one host at a time may use it (access=single): ${what}`;
    throw busy(why, false);
  };
  try {
    await Promise.all(sessions.map(leave));
  } catch (error) {
    if (!late.aborted || signal?.aborted === true) throw error;
    const [dead, restarting] = [LIMITS.sessionLeaseMs / 1000, LIMITS.sessionReturnMs / 1000];
    const when = `${dead} s after a host has died, or ${restarting} s after only its mount daemon has`;
    throw busy(
      `which does not answer; try again in a minute: the volume becomes free by itself ${when}`,
      true,
    );
  }
}
