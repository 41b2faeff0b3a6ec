/** Notes damaged copies for repair, whoever finds them: a read, the scrub, compaction. */
import type { ChunkId } from '@holdfast/protocol';
import type { ChunkIndex, ChunkPlace } from './chunk-index.ts';
import { CHUNK_STORE_LIMITS } from './limits.ts';
import type { ChunkMetrics } from './metrics.ts';
import type { ChunkStoreOptions } from './store-options.ts';

/** A record could not be read. False when that is no damage: it was moved, replaced or deleted meanwhile. */
export type NoteDamage = (chunk: ChunkId, place: ChunkPlace) => boolean;

interface Parts {
  readonly index: ChunkIndex;
  readonly damaged: Set<ChunkId>;
  readonly options: Pick<ChunkStoreOptions, 'onDamage'>;
}

/** See {@link NoteDamage}. */
export function damageNoter({ index, damaged, options }: Parts, metrics: ChunkMetrics): NoteDamage {
  return (chunk, { segment, offset }) => {
    const now = index.get(chunk);
    if (now?.segment !== segment || now.offset !== offset) return false;
    if (!damaged.has(chunk) && damaged.size < CHUNK_STORE_LIMITS.damagedMax) {
      damaged.add(chunk);
      options.onDamage?.({ chunk, segment, offset });
    }
    metrics.corruptBlocks.inc();
    return true;
  };
}
