/** Parts of a volume that no host caches, because several keep changing them (docs/decisions/0016-uncached-parts.md). */
import type { InodeNumber } from '../ids.ts';

/** A file; or a directory and what it has besides directories; or, with `isTree`, a directory and all below it. */
export interface NoCacheSubtree {
  readonly ino: InodeNumber;
  readonly isTree?: boolean;
}

/** Internal, by the leader. */
export type UncachedOperation =
  /**
   * From now on, answers about the part say `isUncached`, and changes within such parts recall no delegations. DELEGATED
   * until all delegations are back, and what is held in the part. Without effect when the volume has
   * LIMITS.uncachedPartsMax already, is for one host at a time, or is a clone that is still being copied.
   */
  | ({ readonly op: 'stop-caching' } & NoCacheSubtree)
  /** The part may be cached again. Nobody has to be told. */
  | { readonly op: 'resume-caching'; readonly ino: InodeNumber };
