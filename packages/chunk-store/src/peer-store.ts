/** What the chunk service and repair need of a peer's chunks. */
import type { CopyCheck } from './copy-check.ts';
import type { ChunkStore } from './store.ts';
import type { Tiering } from './tiers/tiering.ts';
import type { WantedCopies } from './wanted-copies.ts';

type SharedMembers =
  | 'write'
  | 'writeStub'
  | 'writePart'
  | 'entry'
  | 'read'
  | 'delete'
  | 'undelete'
  | 'release'
  | 'list'
  | 'place'
  | 'length'
  | 'isFreed'
  | 'digests'
  | 'damaged'
  | 'failure'
  | 'space'
  | 'grantReservation';

/** The chunks of a peer: on one disk (ChunkStore, which describes the members), or on several (DiskSet). */
export interface PeerStore extends Pick<ChunkStore, SharedMembers> {
  /** Whether a disk is out, which may have copies that are not listed now. */
  readonly hasDiskOut?: boolean;
  /** Absent where nothing moves. */
  readonly tiering?: Pick<Tiering, 'used'>;
  readonly check: Pick<CopyCheck, 'of'>;
  readonly wantedCopies: Pick<WantedCopies, 'set' | 'verified'>;
}
