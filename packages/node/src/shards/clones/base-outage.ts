/** Looks at snapshots in other shards, of which clones lie in this one. */
import type { LookAtBase } from '@holdfast/metadata';
import { HoldfastError } from '@holdfast/protocol';

const nobody: LookAtBase = async () => {
  throw new HoldfastError('NO_QUORUM', 'this peer reaches no other shards');
};

/** Who leads another shard, or does not, is of no use to callers of this one: only that it does not answer. */
export function toldAsOutage(look: LookAtBase = nobody): LookAtBase {
  return async (origin, wanted) => {
    try {
      return await look(origin, wanted);
    } catch (cause) {
      if (!(cause instanceof HoldfastError)) throw cause;
      // Of a look it does not matter what became of it.
      if (cause.kind !== 'outage' && cause.code !== 'UNKNOWN_OUTCOME') throw cause;
      const { shard } = origin;
      const message = `shard ${shard}, which has the snapshot that this clone shows, does not answer`;
      throw new HoldfastError('NO_QUORUM', message, { cause, detail: { shard } });
    }
  };
}
