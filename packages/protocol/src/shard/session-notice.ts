import type { InodeNumber, VolumeNumber } from '../ids.ts';

/** A notification from a shard's leader to a session. */
export type SessionNotice =
  /** These inodes have lost their last name; answer with release-orphans once none is open here. */
  | {
      readonly notice: 'orphans';
      readonly volume: VolumeNumber;
      readonly inos: readonly InodeNumber[];
      /** Those of them that are directories; absent: none. */
      readonly directories?: readonly InodeNumber[];
    }
  /**
   * Recalls the volume's delegation: flush, drop caches, then send return-delegation. With
   * `directory`, it recalls only that subtree delegation.
   */
  | {
      readonly notice: 'recall';
      readonly volume: VolumeNumber;
      readonly directory?: InodeNumber | undefined;
      /** The others wait for their turn at that directory, so a busy holder may finish its own first. */
      readonly isTurn?: boolean;
    }
  /**
   * Another session could get the volume's write delegation. Treat this as a 'recall' unless the
   * delegation is in use. Nobody waits for it.
   */
  | { readonly notice: 'recall-if-idle'; readonly volume: VolumeNumber }
  /**
   * Someone wants a lock that the session holds. Release the locks of all files closed so far,
   * write back the volume's changes, then reply with meta.answer and `question`. The leader repeats
   * the notice until then.
   */
  | {
      readonly notice: 'confirm-locks';
      readonly volume: VolumeNumber;
      readonly ino: InodeNumber;
      readonly question: string;
    }
  /**
   * Another host wants a volume with access 'single'. Send 'leave-volume', unless programs have
   * files open in it or containers have it mounted (`isAttached`). Then reply as above, with
   * `isUsed`. The leader repeats the notice until then.
   */
  | {
      readonly notice: 'volume-wanted';
      readonly volume: VolumeNumber;
      readonly isAttached: boolean;
      readonly question: string;
    }
  /** Which of these files are open for writing? Reply as above, with `inos`. Since feature level 4, as the next two. */
  | {
      readonly notice: 'open-for-writing';
      readonly volume: VolumeNumber;
      readonly inos: readonly InodeNumber[];
      readonly question: string;
    }
  /** Another session has changed the volume, in a place for which this one's read delegation need not be recalled. */
  | { readonly notice: 'changed'; readonly volume: VolumeNumber }
  /** Another session waits for the volume's changes, so even synced ones are to be sent soon. It holds for WATCHED_MS. */
  | { readonly notice: 'watched'; readonly volume: VolumeNumber }
  /** The session has expired. */
  | { readonly notice: 'expired' };
