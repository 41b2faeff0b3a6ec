/** Finds volumes that cannot be written because fewer peers are up than their `min-replicas`. */

import type { StatusReason } from '@holdfast/api/status/reason';
import { volumesText } from '@holdfast/api/status/reason';
import { hasEnoughPeers, type PeerRecord } from '@holdfast/protocol';
import type { StoredVolume } from '@holdfast/registry';

/** One reason for all such volumes, or none. */
export function tooFewPeers(
  volumes: Iterable<StoredVolume>,
  peers: readonly PeerRecord[],
): readonly StatusReason[] {
  const names = [...volumes].flatMap(({ record: { name, state, policy } }) =>
    state === 'ready' && !hasEnoughPeers(peers, policy.minReplicas) ? name : [],
  );
  if (names.length === 0) return [];
  return [
    {
      code: 'peers.too-few',
      message: `large writes fail in ${volumesText(names)}: fewer peers are up than min-replicas asks for`,
      volumes: names,
      command: 'holdfast what-if',
      fix: "start, replace or remove the peers that have failed, or lower the number with 'holdfast volume set'",
    },
  ];
}
