/** Peers that an administrator has emptied, before they are stopped for long or leave for good. */
import {
  countText,
  hasWitness,
  holdingsOf,
  isEmpty,
  notEmptyText,
  type PeerRecord,
  takesData,
  type VolumeRecord,
} from '@holdfast/protocol';
import type { ChangeOf, RegistryResult } from './commands.ts';
import { isGivenUp, lastKeeperOf, putPeerState } from './last-keeper.ts';
import type { RegistryRecords } from './records.ts';
import { done, refuse, unchanged } from './results.ts';

/** Peers that keep copies and metadata, below which the loss of one more could stop the cluster. */
const KEEPERS_MIN = 3;
/** The same where a witness is the third. */
const KEEPERS_WITH_WITNESS = 2;

function mayHaveData(records: RegistryRecords, peer: PeerRecord): boolean {
  if (peer.isWitness === true) return false;
  return isGivenUp(peer) || holdingsOf(peer.number, records.partitions, []).partitions > 0;
}

/** What would be lost with a peer, as a sentence; undefined: nothing that others do not have. */
export function whyNeeded(records: RegistryRecords, peer: PeerRecord): string | undefined {
  const { number, name, state } = peer;
  const held = holdingsOf(number, records.partitions, records.shards.values());
  if (state === 'draining' && !isEmpty(held)) return notEmptyText(name, held);
  if (!mayHaveData(records, peer)) return undefined;
  const away = [...records.peers.values()]
    .map(({ record }) => record)
    .filter((one) => one.number === number || one.state === 'down' || one.state === 'out')
    .filter((one) => mayHaveData(records, one));
  const thin = records.volumes.values().find(({ record }) => record.policy.replicas <= away.length);
  if (thin === undefined) return whyPartsNeeded(records, away) ?? whyLastKeeper(records, peer);
  const { replicas } = thin.record.policy;
  if (replicas === 1)
    return `${volumeText(thin.record)} has one copy only, and '${name}' may have a part of it; start that peer and empty it ('holdfast node drain'), or force it (--force)`;
  const names = away.map((one) => `'${one.name}'`).join(', ');
  return `${volumeText(thin.record)} has ${replicas} copies, and all copies of a part of it may be on ${names}, which are away: start one of them first, or force it (--force)`;
}

function whyPartsNeeded(records: RegistryRecords, away: readonly PeerRecord[]): string | undefined {
  const thin = records.volumes
    .values()
    .find(({ record: { policy } }) => policy.erasure && policy.erasure < away.length);
  if (thin === undefined) return undefined;
  const names = away.map((one) => `'${one.name}'`).join(', ');
  return `the cold data of ${volumeText(thin.record)} survives the loss of ${countText(thin.record.policy.erasure ?? 0, 'host')}, and ${names} are away: start one of them first, or force it (--force)`;
}

function whyLastKeeper(records: RegistryRecords, { number, name }: PeerRecord): string | undefined {
  const counts = lastKeeperOf(records, number);
  const volume = records.volumes
    .values()
    .find(({ record }) => counts.includes(record.policy.replicas));
  if (volume === undefined) return undefined;
  return `'${name}' went away before other peers had fetched its data, and may have the only copy of a part of ${volumeText(volume.record)}: start it and wait until 'holdfast status' says ok, or force it (--force)`;
}

/** One that was removed is not in the list of volumes, so this says where it is. */
function volumeText({ name, state }: VolumeRecord): string {
  return `volume '${name}'${state === 'trashed' ? ' in the trash' : ''}`;
}

/** See the change's own description; likewise below. */
export function drainPeer(
  records: RegistryRecords,
  { peer: number, force }: ChangeOf<'drain-peer'>,
): RegistryResult {
  const peer = records.peers.get(number);
  if (peer === undefined) return refuse('NOT_FOUND', `there is no peer ${number}`);
  const { record } = peer;
  if (record.isDrained === true) return unchanged({ peer: record });
  const danger = whyDangerous(records, record, force);
  if (danger !== undefined) return refuse('CONFLICT', danger);
  // One that is down has its data copied at once. Its drain ends only when it is back, or removed.
  const state = record.state === 'up' || record.state === 'draining' ? 'draining' : 'out';
  const drained: PeerRecord = { ...record, state, isDrained: true };
  records.putPeer({ ...peer, record: drained });
  return done({ peer: drained });
}

function whyDangerous(
  records: RegistryRecords,
  peer: PeerRecord,
  force: boolean,
): string | undefined {
  const { number, name } = peer;
  const others = [...records.peers.values()]
    .map(({ record }) => record)
    .filter((other) => other.number !== number && other.isDrained !== true);
  const keepers = others.filter(takesData);
  if (keepers.length === 0) return `no other peer is up to take the data of '${name}'`;
  if (force) return undefined;
  // It would count as empty at once, though nobody has fetched anything from it.
  const needed = isGivenUp(peer) ? whyNeeded(records, peer) : undefined;
  if (needed !== undefined) return needed;
  const down = others.filter(({ state }) => state === 'down').map((other) => `'${other.name}'`);
  if (down.length > 0)
    return `${down.join(', ')} is down, and '${name}' may have the only other copies of its data: start it first, or force it (--force)`;
  const [widest] = [...records.volumes.values()]
    .filter(({ record }) => record.state !== 'removing')
    .map(({ record }) => ({ volume: volumeText(record), replicas: record.policy.replicas }))
    .sort((a, b) => b.replicas - a.replicas);
  const hasThird = hasWitness(others.filter(({ state }) => state === 'up'));
  // No copy leaves with a witness. And who has one has settled for two copies instead of the usual three.
  const replicas = peer.isWitness === true ? 0 : (widest?.replicas ?? 0);
  const wanted =
    hasThird && replicas <= KEEPERS_MIN ? KEEPERS_WITH_WITNESS : Math.max(KEEPERS_MIN, replicas);
  if (keepers.length >= wanted) return undefined;
  const why =
    widest !== undefined && replicas > keepers.length
      ? `${widest.volume} is to have ${widest.replicas} copies`
      : 'the loss of one more could stop the cluster';
  return `without '${name}' only ${keepers.length} of at least ${wanted} peers would keep data, and ${why}: add a peer first, or force it (--force)`;
}

export function activatePeer(
  records: RegistryRecords,
  { peer: number }: ChangeOf<'activate-peer'>,
): RegistryResult {
  const peer = records.peers.get(number);
  if (peer === undefined) return refuse('NOT_FOUND', `there is no peer ${number}`);
  if (peer.record.isDrained !== true) return unchanged({ peer: peer.record });
  const { isDrained: _, ...rest } = peer.record;
  // One that is out comes up with its next heartbeat; one whose disk failed says so again.
  const record: PeerRecord = { ...rest, state: rest.state === 'draining' ? 'up' : rest.state };
  putPeerState(records, peer, record);
  return done({ peer: record });
}
