/** Which hosts use a volume: any number of them, or, with access 'single', one at a time. */
import type { SessionId } from '../ids.ts';
import type { VolumePolicy } from './volume-policy.ts';

/** Whether several hosts may use a volume at the same time, or one at a time. */
export type VolumeAccess = NonNullable<VolumePolicy['access']>;

/**
 * Operations that control and track which hosts use a volume. All but 'leave-volume' and
 * 'use-alone' are internal.
 */
export type UseOperation =
  /**
   * Sets the access. `attached` lists the hosts that now have the volume mounted for containers;
   * all others are detached. A change to 'many' is refused while a session uses the volume alone:
   * DELEGATED, with {@link UsedBy} in its detail. `revision` is as in 'set-quota'. `keptBy` is the host
   * that keeps the volume if this makes it 'single', by default the first of `attached`.
   */
  | {
      readonly op: 'set-access';
      readonly access: VolumeAccess;
      readonly attached: readonly string[];
      readonly keptBy?: string;
      /** Whether only a receive may change the volume. Absent: as it is. Since feature level 3. */
      readonly isStandby?: boolean;
      readonly revision?: number;
    }
  /**
   * A host is about to mount the volume for containers. Refused with DELEGATED, with {@link UsedBy}
   * in its detail, while another host uses a volume with access 'single'. Has no effect if a
   * 'detach-volume' of that host with a later revision (`revision`) is recorded.
   */
  | { readonly op: 'attach-volume'; readonly host: string; readonly revision?: number }
  /**
   * As of the registry's revision `revision`, no container of the host has the volume mounted. Has no
   * effect after a 'set-access' of a later revision, whose list of attached hosts is newer. With
   * `isNoted`, the revision is recorded either way. Entries of older logs lack that flag, and must
   * still produce the state that they did.
   */
  | {
      readonly op: 'detach-volume';
      readonly host: string;
      readonly revision?: number;
      readonly isNoted?: boolean;
    }
  /**
   * Precedes a query of a volume with access 'single'. The session's host becomes the volume's user
   * until 'leave-volume' or the end of its sessions. Refused like 'attach-volume'. Changes enter
   * the volume implicitly.
   */
  | { readonly op: 'enter-volume'; readonly of: SessionId }
  /**
   * The sender stops using the volume and returns its delegation. `isUsed` in the reply means that
   * its host remains the user, because containers there have the volume mounted.
   */
  | { readonly op: 'leave-volume' }
  /**
   * The sender asks to be the volume's only writer until it leaves or ends, so that its kernel may
   * serve reads from the page cache. `isAlone` in the reply means that this was granted. Commands
   * of other sessions, even on the same host, are then refused like 'attach-volume'. Granted only
   * with access 'single', and only if no other session uses the volume.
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
