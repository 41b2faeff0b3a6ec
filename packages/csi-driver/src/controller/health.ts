/** Judges the health of a volume by the status of the cluster. */
import type { ShownStatus } from '@holdfast/api/shapes/status';
import { countText, type VolumeRecord } from '@holdfast/protocol';
import type { VolumeHealthEntry } from '../protocol/messages.ts';

/** What is read of the cluster's status. */
interface StatusFacts {
  readonly nodes: readonly Pick<ShownStatus['nodes'][number], 'name' | 'state' | 'isWitness'>[];
  readonly shards: readonly { readonly shard: number; readonly leader: number }[];
}

/** Undefined unless the volume cannot be read or written, or its new data gets fewer copies than it should. */
export function troubleOf(
  volume: VolumeRecord,
  { shards, nodes }: StatusFacts,
): VolumeHealthEntry | undefined {
  if (volume.isLost)
    return entry(
      'DATA_LOSS',
      'MetadataLost',
      'the volume is lost with the hosts that had its metadata',
    );
  if (shards.some(({ shard, leader }) => shard === volume.shard && leader === 0))
    return entry(
      'INACCESSIBLE',
      'NoQuorum',
      "no majority of the peers that have the volume's metadata answers",
    );
  const members = nodes.filter(({ state, isWitness }) => state !== 'out' && !isWitness);
  const up = members.filter(({ state }) => state !== 'down').length;
  const copies = Math.min(volume.policy.replicas, members.length);
  if (up >= copies) return undefined;
  const lack = `the volume should have ${copies} copies, and has ${countText(up, 'peer')} for them`;
  return entry('DEGRADED', 'FewCopies', lack);
}

function entry(
  status: VolumeHealthEntry['status'],
  reason: string,
  text: string,
): VolumeHealthEntry {
  return { status, reason, message: `${text}; 'holdfast status' says more` };
}
