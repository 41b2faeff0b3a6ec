/** Queries of snapshots in other shards that have clones in this one. */
import type { QueryBase } from '@holdfast/metadata';
import { HoldfastError } from '@holdfast/protocol';

const nobody: QueryBase = async () => {
  throw new HoldfastError('NO_QUORUM', 'this peer reaches no other shards');
};

/**
 * Reports every outage of the other shard as NO_QUORUM. Its leader hints would be of no use to this
 * shard's callers.
 */
export function toldAsOutage(look: QueryBase = nobody): QueryBase {
  return async (origin, wanted) => {
    try {
      return await look(origin, wanted);
    } catch (cause) {
      if (!(cause instanceof HoldfastError)) throw cause;
      // A query changes nothing, so an unknown outcome is just an outage.
      if (cause.kind !== 'outage' && cause.code !== 'UNKNOWN_OUTCOME') throw cause;
      const { shard } = origin;
      const message = `shard ${shard}, which has the snapshot that this clone shows, does not answer`;
      throw new HoldfastError('NO_QUORUM', message, { cause, detail: { shard } });
    }
  };
}
