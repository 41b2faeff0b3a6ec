/** Connects the mover of small writes with the cluster's chunks. */

import { ChunkReader, ChunkWriter, rewritePolicy } from '@holdfast/chunks';
import { volumesWithTrash } from '@holdfast/protocol';
import type { Log } from '@holdfast/runtime';
import { InlineMetrics } from '@holdfast/shard/inline/metrics';
import type { InlineDestination } from '@holdfast/shard/inline/options';
import { VolumePolicies } from '@holdfast/shard/inline/policies';
import type { Registry } from '@holdfast/shard/system/registry';
import type { Registry as MetricsRegistry } from 'prom-client';
import { PeerCluster, type PeerClusterOptions } from './peer-cluster.ts';
import type { Teardown } from './teardown.ts';

/** What {@link openInlineDestination} works with. */
export interface InlineParts {
  readonly peers: PeerClusterOptions;
  readonly registry: Pick<Registry, 'view'>;
  readonly metrics: MetricsRegistry;
  readonly log: Log;
  readonly teardown: Teardown;
}

/** Where the shards of a peer move small writes to: chunks on the peers of the cluster. */
export function openInlineDestination(parts: InlineParts): InlineDestination {
  const { peers, registry, metrics, log, teardown } = parts;
  const cluster = new PeerCluster(peers);
  teardown.add('inline chunks', () => cluster.close());
  const policies = new VolumePolicies({
    list: () => volumesWithTrash((view) => registry.view({ view })),
    nowMs: () => performance.now(),
  });
  const writer = new ChunkWriter(cluster);
  const reader = new ChunkReader(cluster);
  return {
    chunks: {
      write: (bytes, policy, ...rest) => writer.write(bytes, rewritePolicy(policy), ...rest),
      fenced: (before) => writer.fenced(before),
      read: (...asked) => reader.read(...asked),
    },
    policyOf: async (volume) => {
      const policy = await policies.of(volume);
      await cluster.ready();
      return policy && writer.hasPeersFor(rewritePolicy(policy)) ? policy : undefined;
    },
    metrics: new InlineMetrics(metrics),
    onError: (shard, error) => log.warn({ event: 'inline.move.failed', shard, error }),
  };
}
