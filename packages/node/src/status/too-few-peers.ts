/** Finds volumes that cannot be written because fewer peers are up than their `min-replicas`. */
import { countText, hasEnoughPeers, type PeerRecord } from '@holdfast/protocol';
import type { StoredVolume } from '@holdfast/registry';
import type { StatusReason } from './volume-reasons.ts';

/** Volumes that the message names. */
const VOLUMES_SHOWN = 8;

/** One reason for all such volumes, or none. */
export function tooFewPeers(
  volumes: Iterable<StoredVolume>,
  peers: readonly PeerRecord[],
): readonly StatusReason[] {
  const names = [...volumes].flatMap(({ record: { name, state, policy } }) =>
    state === 'ready' && !hasEnoughPeers(peers, policy.minReplicas) ? `'${name}'` : [],
  );
  if (names.length === 0) return [];
  const shown =
    names.slice(0, VOLUMES_SHOWN).join(', ') + (names.length > VOLUMES_SHOWN ? ', …' : '');
  return [
    {
      code: 'peers.too-few',
      message: `large writes fail in ${countText(names.length, 'volume')} (${shown}): fewer peers are up than min-replicas asks for`,
      command: 'holdfast what-if',
      fix: "start, replace or remove the peers that have failed, or lower the number with 'holdfast volume set'",
    },
  ];
}
