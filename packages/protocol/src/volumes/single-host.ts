/** Which hosts use a volume: any number of them, or, with access 'single', one at a time. */
import type { SessionId } from '../ids.ts';
import type { VolumePolicy } from './volume-policy.ts';

/** Whether several hosts may use a volume at the same time, or one at a time. */
export type VolumeAccess = NonNullable<VolumePolicy['access']>;

/** Operations on who may use a volume, and who does. All but 'leave-volume' and 'use-alone' are internal. */
export type UseOperation =
  /**
   * `attached`: the hosts that have the volume mounted for containers now; others are detached. It is not for many
   * hosts as long as a session uses it alone: DELEGATED, with {@link UsedBy} in its detail. `turn`: as with 'set-quota'.
   * `keptBy`: the host that goes on using the volume if this makes it 'single'; by default the first of `attached`.
   */
  | {
      readonly op: 'set-access';
      readonly access: VolumeAccess;
      readonly attached: readonly string[];
      readonly keptBy?: string;
      readonly turn?: number;
    }
  /**
   * A host is about to mount the volume for containers. DELEGATED, with {@link UsedBy} in its detail, while
   * another host uses a volume with access 'single'. Without effect when a 'detach-volume' of that host and of a later
   * `turn` is noted.
   */
  | { readonly op: 'attach-volume'; readonly host: string; readonly turn?: number }
  /**
   * A host has no container left that has the volume mounted, as the registry said in that `turn`. Without effect after
   * a 'set-access' of a later turn, which has told who is attached: the host may be again. `isNoted`: the turn is kept
   * either way. Entries of older logs lack that, and must lead to the same state as they did.
   */
  | {
      readonly op: 'detach-volume';
      readonly host: string;
      readonly turn?: number;
      readonly isNoted?: boolean;
    }
  /**
   * Before a look at a volume with access 'single': the session's host uses it from now on, until
   * 'leave-volume' or the end of its sessions. Refused as 'attach-volume' is. Changes do this by themselves.
   */
  | { readonly op: 'enter-volume'; readonly of: SessionId }
  /**
   * The sender uses the volume no more, and gives its delegation back. `isUsed` in the answer: containers of its
   * host have the volume mounted, so that the host goes on using it.
   */
  | { readonly op: 'leave-volume' }
  /**
   * The sender wants to be the only one that changes the volume, until it leaves it or has ended: its kernel may read
   * files from its own pages then. `isAlone` in the answer: it is. Commands of other sessions, of the same host too,
   * are refused as 'attach-volume' is. Only with access 'single', and not beside other sessions that use the volume.
   */
  | { readonly op: 'use-alone' };

/** In the detail of DELEGATED: another host uses a volume with access 'single', or another session uses it alone. */
export interface UsedBy {
  readonly usedBy: string;
  /** It has the volume mounted for containers. */
  readonly isAttached: boolean;
  /** Its sessions that use the volume. */
  readonly sessions: readonly SessionId[];
}
