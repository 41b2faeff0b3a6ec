/** Tells a peer's workers of the changes that they wait for. */
import type { ShardHost } from '@holdfast/consensus';
import { type ShardId, SYSTEM_SHARD } from '@holdfast/protocol';
import type { Activity, Workers } from '@holdfast/runtime';
import type { MapCache } from '@holdfast/shard/system/map-cache';

/** A peer hears of a shard's changes only as a member that has a leader. Every topic includes the map. */
export function followActivity(
  workers: Workers,
  raft: Pick<ShardHost, 'onChange' | 'leaderOf' | 'mayLead'>,
  map: Pick<MapCache, 'current' | 'onChange'>,
): void {
  const activity = (concerns: (shard: ShardId) => boolean, isWatched: () => boolean): Activity => ({
    isWatched,
    onChange(listener) {
      const stops = [
        raft.onChange((shard) => concerns(shard) && listener()),
        map.onChange(listener),
      ];
      return () => {
        for (const stop of stops) stop();
      };
    },
  });
  const follows = (shard: ShardId): boolean => raft.leaderOf(shard) !== 0 && raft.mayLead(shard);
  const always = (): boolean => true;
  workers.follow({
    registry: activity(
      (shard) => shard === SYSTEM_SHARD,
      () => follows(SYSTEM_SHARD),
    ),
    'local-shards': activity(always, always),
    'all-shards': activity(
      always,
      () => map.current?.shards.every(({ shard }) => follows(shard)) === true,
    ),
  });
}
