/** How records say that chunks belong to another shard. */
import type { ChunkLoan, ShardId, VolumeNumber } from '@holdfast/protocol';
import type { Field } from './record-type.ts';

/** A loan is stored as [shard, by]. */
export const LOAN_FIELD: Field<ChunkLoan | undefined> = {
  short: 'ln',
  pack: (loan) => loan && [loan.shard, loan.by],
  unpack: ([shard, by]: [ShardId, VolumeNumber]) => ({ shard, by }),
};
