/** Refuses chunks of writers whose cluster map is too old. */
import type { ChunkRules } from '@holdfast/chunk-store';
import {
  type ClusterMap,
  HoldfastError,
  isChunkId,
  type PeerNumber,
  partitionOf,
} from '@holdfast/protocol';

/**
 * What the chunk service must refuse so that repair's comparisons can be trusted. A writer with an
 * older map than ours that still takes this peer for a replica is told so: what it wrote here, the
 * new replicas might never learn of.
 */
export function chunkRules(self: PeerNumber, map: () => ClusterMap | undefined): ChunkRules {
  return {
    epoch: () => map()?.epoch ?? 0,
    admit: ({ chunk, epoch }) => {
      const present = map();
      // A writer that knows a newer map knows better.
      if (present === undefined || !(epoch <= present.epoch) || !isChunkId(chunk)) return;
      const replicas = present.partitions[partitionOf(chunk)]?.replicas;
      if (replicas === undefined || replicas.includes(self)) return;
      throw new HoldfastError(
        'STALE_MAP',
        `peer ${self} does not keep partition ${partitionOf(chunk)} any more`,
        { detail: { epoch: present.epoch } },
      );
    },
    givenUp: () => {},
  };
}
