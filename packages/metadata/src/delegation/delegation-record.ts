/** What a volume's record tells of directories that sessions hold. */
import type { InodeNumber } from '@holdfast/protocol';

/** The directories of a volume that one session changes without telling at once: delegated-directories.ts. */
export interface DelegatedDirectories {
  /** Ordinal of the session; void once it has ended. */
  readonly holder: number;
  readonly directories: readonly InodeNumber[];
  /** Numbers for inodes and contents that the session may give by itself: [next, end). */
  readonly next: number;
  readonly end: number;
  /** Absent when the volume has no quota. */
  readonly share?: QuotaShare;
}

/** What a session may still add to a volume without asking; each is absent when it has no bound. */
export interface QuotaShare {
  readonly bytes?: number;
  readonly inodes?: number;
}
