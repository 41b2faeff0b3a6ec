/** What the status says of failed disks and damaged metadata. The advice depends on whether other peers are well. */

import { type PeerRecord, takesData } from '@holdfast/protocol';
import type { PeerCondition, ShardStatus } from './peer-answer.ts';
import { hostNamed, shardNumbered } from './subject.ts';
import type { StatusReason } from './volume-reasons.ts';

type Peer = PeerRecord & Partial<PeerCondition>;

/** Peers that take no chunks any more. */
export function failedDisks(peers: readonly Peer[]): StatusReason[] {
  const failed = peers.filter(({ diskFailure }) => diskFailure !== undefined);
  const canOthersTakeOver =
    failed.length === 1 && peers.some((peer) => takesData(peer) && peer !== failed[0]);
  return failed.map(({ number, name, diskFailure }) => ({
    code: 'disk.failed',
    message: `the disk of peer ${number} '${name}' failed: ${diskFailure}`,
    subject: hostNamed(name),
    fix: canOthersTakeOver
      ? `wait until its data is copied to other peers; then stop it, replace the disk, and run 'holdfast join' with an empty data directory on ${name}`
      : `keep this disk, which may have the only copies; remove the cause, and start Holdfast on ${name} again`,
  }));
}

/** Peers that have lost metadata. */
export function fetchedMetadata(peers: readonly Peer[]): StatusReason[] {
  return peers
    .filter(({ metadata }) => metadata !== undefined && metadata.fetching.length > 0)
    .map(({ number, name, metadata }) => ({
      code: 'metadata.fetching',
      message: `peer ${number} '${name}' found its metadata damaged and fetches that of ${metadata?.fetching.length} shards from others`,
      subject: hostNamed(name),
      fix: `nothing: it ends by itself while another member has it; when it happens again, replace the disk of ${name}`,
    }));
}

/** Shards of which every member waits for the metadata of another. */
export function lostMetadata(
  peers: readonly Peer[],
  shards: readonly ShardStatus[],
): StatusReason[] {
  const isLost = ({ shard, members }: ShardStatus): boolean =>
    members.length > 0 &&
    members.every((member) =>
      peers.find(({ number }) => number === member)?.metadata?.fetching.includes(shard),
    );
  return shards.filter(isLost).map(({ shard }) => ({
    code: 'shard.lost',
    message: `all members of shard ${shard} found their metadata damaged: its volumes cannot be used`,
    subject: shardNumbered(shard),
    fix: "keep 'state/*.damaged' in their data directories, which are the last copies; see shard.lost in docs/troubleshooting.md",
  }));
}
