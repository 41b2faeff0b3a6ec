/**
 * No-cache subtrees: parts of a volume that no host caches, because several hosts keep changing
 * them (docs/decisions/0016-no-cache-subtrees.md).
 */
import type { InodeNumber } from '../ids.ts';

/**
 * A file, or a directory with its entries other than subdirectories. With `isTree`, a directory and
 * everything below it.
 */
export interface NoCacheSubtree {
  readonly ino: InodeNumber;
  readonly isTree?: boolean;
}

/** Internal operations, issued by the leader. */
export type NoCacheOperation =
  /**
   * From now on, replies about the subtree say `isNoCache`, and changes within such subtrees
   * recall no delegations. Refused with DELEGATED until all read delegations, and the write
   * delegations in the subtree, are returned. Has no effect if the volume already has
   * LIMITS.noCacheSubtreesMax, has access 'single', or is a clone that is still being copied.
   */
  | ({ readonly op: 'stop-caching' } & NoCacheSubtree)
  /** Allows caching in the subtree again. No session has to be notified. */
  | { readonly op: 'resume-caching'; readonly ino: InodeNumber };
