/** Operations of the registry for a recovery from a lost majority. */
import type { Epoch, PeerNumber, PeerRecord, VolumeNumber } from '@holdfast/protocol';
import { detachEverywhere } from './attachments.ts';
import type { RegistryResult } from './commands.ts';
import type { RegistryRecords } from './records.ts';
import type { RecoveryChange } from './recovery-change.ts';
import { changed, refuse, unchanged } from './results.ts';

type Of<Name extends RecoveryChange['op']> = Extract<RecoveryChange, { op: Name }>;

/**
 * How far the counters jump. The lost hosts may have gone on counting, and mounts, shards and
 * backups may remember what they gave out.
 */
const SKIPPED = { epochs: 1_000_000, revisions: 1_000_000_000, volumes: 20_000 } as const;

/** See the change's own description; likewise all below. `time` is the command's, ISO 8601. */
export function recoverCluster(
  records: RegistryRecords,
  { cluster, peers, shards }: Of<'recover-cluster'>,
  time: string,
): RegistryResult {
  const { recovery, epoch, answered, nextPeer, nextVolume } = records.present;
  if (cluster.incarnation <= (recovery?.incarnation ?? 0)) return unchanged();
  for (const { record, serials } of records.peers.values()) {
    if (cluster.survivors.includes(record.number)) continue;
    records.revoke(serials);
    records.deletePeer(record.number);
    // A survivor may have joined under that name, in entries that this replica never got.
    if (!peers.some((peer) => peer.record.name === record.name))
      detachEverywhere(records, record.name);
  }
  for (const { record, serial } of peers) keepSurvivor(records, record, serial);
  for (const known of records.shards.values()) {
    // It was added so late that no survivor has heard of it, so it begins anew.
    if (known.founders !== undefined && !shards.some(({ shard }) => shard === known.shard))
      records.putShard({
        ...known,
        members: cluster.survivors.slice(0, 1),
        founders: cluster.survivors.slice(0, 1),
      });
  }
  for (const shard of shards) {
    const known = records.shards.get(shard.shard);
    const isOpening = known === undefined || known.isOpening === true;
    records.putShard({ ...shard, ...(isOpening && { isOpening }) });
  }
  records.setCluster({
    recovery: { ...cluster, at: time, isFinished: false },
    epoch: (epoch + SKIPPED.epochs) as Epoch,
    answered: answered + SKIPPED.revisions,
    nextPeer: Math.max(nextPeer, cluster.firstPeer) as PeerNumber,
    nextVolume: (nextVolume + SKIPPED.volumes) as VolumeNumber,
  });
  return changed();
}

/** Every survivor holds data from now on, even one that was being emptied. */
function keepSurvivor(records: RegistryRecords, seen: PeerRecord, serial: string): void {
  const known = records.peers.get(seen.number);
  // A map shows no weight for a peer that is empty. Its next heartbeat brings the true one.
  const { isDrained: _, ...record } = known?.record ?? { ...seen, weight: seen.weight || 1 };
  const serials = [...new Set([...(known?.serials ?? []), serial])];
  records.putPeer({ ...known, record: { ...record, state: 'up' }, serials });
}

export function loseVolume(records: RegistryRecords, change: Of<'lose-volume'>): RegistryResult {
  const stored = records.volumes.get(change.volume);
  if (stored?.record.state !== 'ready' || stored.removal !== undefined) return unchanged();
  records.putVolume({ ...stored, record: { ...stored.record, isLost: true } });
  return changed();
}

export function finishRecovery(
  records: RegistryRecords,
  { incarnation }: Of<'finish-recovery'>,
): RegistryResult {
  const { recovery } = records.present;
  if (recovery?.incarnation !== incarnation)
    return refuse('CONFLICT', "the cluster was recovered again; run 'holdfast cluster recover'");
  if (recovery.isFinished) return unchanged();
  records.setCluster({ recovery: { ...recovery, isFinished: true } });
  return changed();
}
