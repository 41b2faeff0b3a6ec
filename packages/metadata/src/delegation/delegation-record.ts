/** The part of a volume's record that describes subtree delegations. */
import type { InodeNumber } from '@holdfast/protocol';

/** One session's subtree delegations in a volume: delegated-directories.ts. */
export interface DelegatedDirectories {
  /** The session's ordinal. The entry is stale once the session has ended. */
  readonly holder: number;
  readonly directories: readonly InodeNumber[];
  /** The inode and content numbers that the session may allocate locally: [next, end). */
  readonly next: number;
  readonly end: number;
  /** Absent when the volume has no quota. */
  readonly share?: QuotaGrant;
}

/**
 * A quota grant: what a session may still add to a volume without asking. A field is absent if that
 * quota has no limit.
 */
export interface QuotaGrant {
  readonly bytes?: number;
  readonly inodes?: number;
}
