/** Judges the health of a volume by the status of the cluster. */
import type { ShownStatus } from '@holdfast/api/shapes/status';
import { countText, type VolumeRecord } from '@holdfast/protocol';
import type { VolumeCondition } from '../protocol/messages.ts';

/** What is read of the cluster's status. */
interface StatusFacts {
  readonly nodes: readonly Pick<ShownStatus['nodes'][number], 'name' | 'state' | 'isWitness'>[];
  readonly shards: readonly { readonly shard: number; readonly leader: number }[];
}

/** A volume is abnormal when it cannot be read or written, or when its new data gets fewer copies than it should. */
export function conditionOf(volume: VolumeRecord, status: StatusFacts): VolumeCondition {
  const trouble = troubleOf(volume, status);
  return trouble === undefined
    ? { abnormal: false, message: 'the volume is available' }
    : { abnormal: true, message: `${trouble}; 'holdfast status' says more` };
}

function troubleOf(volume: VolumeRecord, { shards, nodes }: StatusFacts): string | undefined {
  if (volume.isLost) return 'the volume is lost with the hosts that had its metadata';
  if (shards.some(({ shard, leader }) => shard === volume.shard && leader === 0))
    return "no majority of the peers that have the volume's metadata answers";
  const members = nodes.filter(({ state, isWitness }) => state !== 'out' && !isWitness);
  const up = members.filter(({ state }) => state !== 'down').length;
  const copies = Math.min(volume.policy.replicas, members.length);
  return up < copies
    ? `the volume should have ${copies} copies, and has ${countText(up, 'peer')} for them`
    : undefined;
}
