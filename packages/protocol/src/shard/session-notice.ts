import type { InodeNumber, VolumeNumber } from '../ids.ts';

/** What a shard's leader tells a session without being asked. */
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
   * Give the volume's delegation back: flush, drop caches, then return-delegation. With a directory: only the right to
   * change that without telling.
   */
  | {
      readonly notice: 'recall';
      readonly volume: VolumeNumber;
      readonly directory?: InodeNumber | undefined;
    }
  /** Another session could hold a directory above this one. Give it back unless it is in use; nobody waits for that. */
  | {
      readonly notice: 'recall-if-idle';
      readonly volume: VolumeNumber;
      readonly directory: InodeNumber;
    }
  /** Another session could hold the volume. As 'recall' of its delegation, unless that is in use; nobody waits for that. */
  | { readonly notice: 'recall-cache-if-idle'; readonly volume: VolumeNumber }
  /**
   * Someone wants a lock that the session holds: once the locks of all files that were closed before have
   * been given up, and the volume's changes have been sent, answer with meta.answer and the question's number. Asked
   * again until then.
   */
  | {
      readonly notice: 'confirm-locks';
      readonly volume: VolumeNumber;
      readonly ino: InodeNumber;
      readonly question: string;
    }
  /**
   * Another host wants a volume with access 'single': leave it ('leave-volume'), unless programs have files open
   * there or `isAttached`, which says that containers have it mounted. Then answer as above, with `isUsed`. Asked
   * again until then.
   */
  | {
      readonly notice: 'volume-wanted';
      readonly volume: VolumeNumber;
      readonly isAttached: boolean;
      readonly question: string;
    }
  /** The session was fenced. */
  | { readonly notice: 'expired' };
