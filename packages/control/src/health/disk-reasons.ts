/** What the status says of failed disks and damaged metadata. The advice depends on whether other peers are well. */

import type { StatusReason } from '@holdfast/api/status/reason';
import { hostNamed, shardNumbered } from '@holdfast/api/status/subject';
import {
  bytesText,
  countText,
  type DiskReport,
  isDiskOut,
  type PeerRecord,
  takesData,
} from '@holdfast/protocol';
import type { PeerCondition, ShardStatus } from './peer-answer.ts';

type Peer = PeerRecord & Partial<PeerCondition>;

/** Peers that take no chunks any more. */
export function failedDisks(peers: readonly Peer[]): StatusReason[] {
  const failed = peers.filter(({ diskFailure }) => diskFailure !== undefined);
  const canOthersTakeOver =
    failed.length === 1 && peers.some((peer) => takesData(peer) && peer !== failed[0]);
  return failed.map(({ number, name, diskFailure, disks = [] }) => ({
    code: 'disk.failed',
    message: `the disk of peer ${number} '${name}' failed: ${diskFailure}`,
    subject: hostNamed(name),
    fix: disks.some((disk, at) => at > 0 && isDiskOut(disk))
      ? `bring that disk back, or add another with 'holdfast disk add' on ${name}; until then other peers take its data`
      : canOthersTakeOver
        ? `wait until its data is copied to other peers; then stop it, replace the disk, and run 'holdfast join' with an empty data directory on ${name}`
        : `keep this disk, which may have the only copies; remove the cause, and start Holdfast on ${name} again`,
  }));
}

/** The share of a disk below which its free space is worth a word. */
const FREE_SHARE_MIN = 0.02;

/** The single disks of a peer that has several. {@link failedDisks} tells when that of its data directory has failed. */
export function troubledDisks({ number, name, disks = [] }: Peer): StatusReason[] {
  if (disks.length < 2) return [];
  return disks.flatMap((disk, at) => {
    const trouble = at === 0 && isDiskOut(disk) ? undefined : troubleOf(disk, name);
    if (trouble === undefined) return [];
    const message = `the disk ${disk.path} of peer ${number} '${name}' ${trouble.message}`;
    return [{ ...trouble, message, subject: hostNamed(name) }];
  });
}

function troubleOf(disk: DiskReport, host: string): StatusReason | undefined {
  const { path, state, problem, freeBytes, totalBytes } = disk;
  const forget = `if it is gone for good, run 'holdfast disk drain ${path} --force' on ${host}`;
  switch (state) {
    case 'missing':
      return {
        code: 'disk.missing',
        message: `is missing: ${problem}`,
        fix: `mount it, and it is used again by itself; ${forget}`,
      };
    case 'hanging':
      return {
        code: 'disk.hanging',
        message: `hangs: ${problem}`,
        fix: `see the kernel's log on ${host}; it is used again when it answers; ${forget}`,
      };
    case 'failed':
      return {
        code: 'disk.failed',
        message: `failed: ${problem}`,
        fix: `remove the cause, and run 'holdfast disk add ${path} --class ${disk.class}' on ${host}; ${forget}`,
      };
    case 'draining':
      if (problem === undefined) return undefined;
      return {
        code: 'disk.stuck',
        message: `cannot be emptied: ${problem}`,
        fix: `make space on the other disks of ${host}, or give up what is left with 'holdfast disk drain ${path} --force' there`,
      };
    default:
      if (state !== 'up' || freeBytes >= totalBytes * FREE_SHARE_MIN) return undefined;
      return {
        code: 'disk.full',
        message: `is full: ${bytesText(freeBytes)} left`,
        fix: `new data goes to the other disks of ${host}; remove files, or add a disk with 'holdfast disk add'`,
      };
  }
}

/** One reason for all peers that cannot use the bucket, or else one for objects that are not deleted. */
export function failingBucket(peers: readonly Peer[]): StatusReason[] {
  const failing = peers.filter(({ bucketFailure }) => bucketFailure !== undefined);
  if (failing.length === 0) return unclaimedBucket(peers);
  return [
    {
      code: 'bucket.failing',
      message: `on ${failing.map(({ name }) => name).join(', ')}, ${failing[0]?.bucketFailure}`,
      fix: "bring the store back, or give new credentials with 'holdfast bucket set'; until then, reads of archived data may fail, and all else goes on",
    },
  ];
}

function unclaimedBucket(peers: readonly Peer[]): StatusReason[] {
  const objects = Math.max(0, ...peers.map(({ unclaimedObjects = 0 }) => unclaimedObjects));
  if (objects === 0) return [];
  return [
    {
      code: 'bucket.unclaimed',
      message: `the bucket keeps ${countText(objects, 'unused object')}, which a copy of this cluster or the other side of a recovery may need; a cluster whose hosts were all off cannot tell whether it is the copy`,
      fix: "if this is the one cluster that you keep, run 'holdfast bucket claim'; in a drill, do nothing",
    },
  ];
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
