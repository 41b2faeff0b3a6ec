/** Refuses chunks of writers whose cluster map is too old. */
import type { ChunkRules } from '@holdfast/chunk-store';
import {
  type ClusterMap,
  HoldfastError,
  hasWitness,
  isChunkId,
  lonePeer,
  type PeerNumber,
  partitionOf,
} from '@holdfast/protocol';

/**
 * What the chunk service must refuse so that repair's comparisons can be trusted. A writer whose
 * outdated map still lists this peer as a replica gets STALE_MAP. Otherwise the new replicas might
 * never learn of what it wrote here. With a witness, so does a writer whose outdated map may say that
 * one copy is enough.
 */
export function chunkRules(self: PeerNumber, map: () => ClusterMap | undefined): ChunkRules {
  return {
    epoch: () => map()?.epoch ?? 0,
    admit: ({ chunk, epoch }) => {
      const present = map();
      // Trust a writer whose map is newer than ours.
      if (present === undefined || !(epoch <= present.epoch) || !isChunkId(chunk)) return;
      const { peers } = present;
      if (epoch < present.epoch && hasWitness(peers) && lonePeer(peers)?.number !== self)
        throw new HoldfastError('STALE_MAP', `peer ${self} has a newer map than the writer`, {
          detail: { epoch: present.epoch },
        });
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
