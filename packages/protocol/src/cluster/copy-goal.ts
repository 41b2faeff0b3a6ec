import type { ShardId, VolumeNumber } from '../ids.ts';

/** How many copies all data of a volume should have, including data from before the number was changed. */
export interface CopyGoal {
  readonly volume: VolumeNumber;
  readonly name: string;
  readonly shard: ShardId;
  readonly copies: number;
  /** For chunks that any volume of its family may show, if that is more. */
  readonly sharedCopies?: number;
  /** A revision that changes whenever somebody changes the number. */
  readonly revision: number;
}

/** What a peer still has to do for a {@link CopyGoal}. */
export interface CopyProgress extends Pick<CopyGoal, 'volume' | 'copies' | 'revision'> {
  /** Bytes that the peer should have but lacks. */
  readonly missingBytes: number;
  /** Bytes that the peer has but no longer needs. */
  readonly surplusBytes: number;
  /** The peer counted while writers may still have used the old number, and will count again. */
  readonly isEarly?: boolean;
}
