/** Gets a volume shard that was added to a running cluster ready for its first volume. */
import { ROOT_VOLUME, type ShardId } from '@holdfast/protocol';
import type { Log } from '@holdfast/runtime';
import type { QueryShard, RunInShard } from '@holdfast/shard/calls/shard-calls';
import type { Registry } from '@holdfast/shard/system/registry';

/** Every search for orphans raises the GC watermark of this shard, however old its map is. */
const FIRST_VOLUME_SHARD = 1 as ShardId;

/** What {@link openAddedShard} works with. */
export interface AddedShardParts {
  readonly registry: Pick<Registry, 'executeAsLeader'>;
  readonly runInShard: RunInShard;
  readonly queryShard: QueryShard;
  readonly log: Log;
}

/**
 * Gives the shard the cluster's feature level, and the GC watermark: peers may already be deleting the chunks below that
 * (packages/repair/README.md). Each step can be repeated. Throws NOT_LEADER, and outages.
 */
export async function openAddedShard(
  parts: AddedShardParts,
  shard: ShardId,
  level: number,
): Promise<void> {
  const { registry, runInShard, queryShard, log } = parts;
  const view = { view: 'known-chunks', chunks: [] } as const;
  const { gcWatermark } = await queryShard(FIRST_VOLUME_SHARD, ROOT_VOLUME, view);
  await runInShard(shard, ROOT_VOLUME, { op: 'raise-gc-watermark', before: gcWatermark });
  await runInShard(shard, ROOT_VOLUME, { op: 'prepare-level', level });
  await runInShard(shard, ROOT_VOLUME, { op: 'raise-level', level });
  await registry.executeAsLeader({ op: 'open-shard', shard });
  log.info({ event: 'shard.added', shard });
}
