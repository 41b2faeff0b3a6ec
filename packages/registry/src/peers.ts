/** Operations of the registry on peers, shards and the partition table. */

import { BALANCED_WIDTH } from '@holdfast/placement';
import {
  isDead,
  levelOf,
  type PeerNumber,
  type PeerRecord,
  type PeerState,
  type ShardId,
  SYSTEM_SHARD,
} from '@holdfast/protocol';
import { detachEverywhere } from './attachments.ts';
import { type ChangeOf, type PeerFacts, REGISTRY_LIMITS, type RegistryResult } from './commands.ts';
import { whyNeeded } from './drains.ts';
import { lastKeeperOf, putPeerState } from './last-keeper.ts';
import { checkFacts } from './names.ts';
import { markSynced } from './partition-moves.ts';
import type { RegistryRecords, StoredPeer } from './records.ts';
import { whyNotReplaced } from './replacements.ts';
import { changed, done, refuse, unchanged } from './results.ts';

/** Certificates remembered per peer: renewals happen every few months. */
const SERIALS_KEPT = 16;

/** See the change's own description; likewise all below. `time` is the command's, ISO 8601. */
export function initCluster(
  records: RegistryRecords,
  change: ChangeOf<'init-cluster'>,
  time: string,
): RegistryResult {
  if (records.cluster !== undefined) return initAgain(records, change);
  const wrong = checkFacts(change.peer);
  if (wrong !== undefined) return refuse('BAD_REQUEST', wrong);
  const shards = change.volumeShards;
  if (!Number.isInteger(shards) || shards < 1 || shards > REGISTRY_LIMITS.volumeShardsMax) {
    return refuse(
      'BAD_REQUEST',
      `a cluster has 1 to ${REGISTRY_LIMITS.volumeShardsMax} volume shards`,
    );
  }
  records.cluster = {
    clusterId: change.clusterId,
    name: change.name,
    createdAt: time,
    epoch: 0 as never,
    nextPeer: 1 as PeerNumber,
    nextVolume: 1 as never,
    tableWidth: BALANCED_WIDTH,
    ...(change.tableVersion !== undefined && { tableVersion: change.tableVersion }),
    ...(change.level !== undefined && { level: change.level }),
    answered: 0,
  };
  const record = addPeer(records, change.peer, change.serial, 'up');
  for (let shard = SYSTEM_SHARD; shard <= shards; shard = (shard + 1) as ShardId) {
    records.putShard({ shard, members: [record.number] });
  }
  return done({ peer: record });
}

function initAgain(records: RegistryRecords, change: ChangeOf<'init-cluster'>): RegistryResult {
  if (records.present.clusterId !== change.clusterId) {
    return refuse('WRONG_CLUSTER', `this shard belongs to cluster ${records.present.clusterId}`);
  }
  const first = records.peers.get(1 as PeerNumber)?.record;
  return unchanged(first === undefined ? {} : { peer: first });
}

export function raiseLevel(
  records: RegistryRecords,
  change: ChangeOf<'raise-level'>,
): RegistryResult {
  if (change.level <= levelOf(records.cluster)) return unchanged();
  const unasked = records.peers
    .values()
    .find(({ record }) => !change.peers.includes(record.number));
  if (unasked !== undefined)
    return refuse('CONFLICT', `peer '${unasked.record.name}' has joined meanwhile; try again`);
  records.setCluster({ level: change.level });
  return changed();
}

export function registerPeer(
  records: RegistryRecords,
  change: ChangeOf<'register-peer'>,
): RegistryResult {
  const result = admitPeer(records, change);
  const admitted = result.ok && result.answer.peer && records.peers.get(result.answer.peer.number);
  if (admitted && change.key !== undefined) records.putPeer({ ...admitted, key: change.key });
  return result;
}

function admitPeer(records: RegistryRecords, change: ChangeOf<'register-peer'>): RegistryResult {
  const { peer, serial, replaces } = change;
  const wrong = checkFacts(peer);
  if (wrong !== undefined) return refuse('BAD_REQUEST', wrong);
  const same = records.peers
    .values()
    .find((known) => known.record.incarnation === peer.incarnation);
  // Incarnations are no secret. A token for one host repeats only its own join, until that peer has started.
  if (same !== undefined && replaces !== undefined && same.replaces !== replaces.peer)
    return refuse('CONFLICT', `peer '${same.record.name}' has joined already`);
  if (same !== undefined) return registerAgain(records, same, peer, serial);
  const kept = replaces && whyNotReplaced(records, replaces);
  if (kept !== undefined) return refuse('CONFLICT', kept);
  const namesake = records.peerNamed(peer.name);
  const taken = namesake && whyNameIsTaken(namesake.record);
  if (namesake !== undefined && taken !== undefined)
    return refuse('CONFLICT', taken, { peer: namesake.record.number });
  if (replaces !== undefined) {
    if (namesake !== undefined && namesake.record.number !== replaces.peer)
      return refuse('CONFLICT', `another peer has the name '${peer.name}': choose one with --name`);
    const replaced = records.peers.get(replaces.peer);
    if (replaced !== undefined) forgetPeer(records, replaced);
    const record = addPeer(records, peer, serial, 'out');
    records.putPeer({ record, serials: [serial], replaces: replaces.peer });
    return done({ peer: record });
  }
  if (namesake === undefined && records.peers.size >= REGISTRY_LIMITS.peersMax) {
    return refuse('CONFLICT', `a cluster has at most ${REGISTRY_LIMITS.peersMax} peers`);
  }
  if (namesake !== undefined && lastKeeperOf(records, namesake.record.number).length > 0) {
    return refuse(
      'CONFLICT',
      `the old disk of '${peer.name}' may have the only copy of some data: mount it and start that peer; if it is lost, run 'holdfast node rm --force ${peer.name}' on another host and join again`,
    );
  }
  if (namesake !== undefined) dropPeer(records, namesake);
  // Its first heartbeat makes it up; until then nothing may depend on it.
  return done({ peer: addPeer(records, peer, serial, 'out') });
}

/** Why no host may join under the name of a peer; undefined when that peer is away. */
export function whyNameIsTaken(
  peer: Pick<PeerRecord, 'number' | 'name' | 'state'>,
): string | undefined {
  if (peer.state !== 'up' && peer.state !== 'draining') return undefined;
  return `peer ${peer.number} is up under the name '${peer.name}'; if that was this host until now, try again in some seconds, else choose another with --name`;
}

/** A join that was cut short is repeated: the number stays, addresses and certificate are new. */
function registerAgain(
  records: RegistryRecords,
  known: StoredPeer,
  facts: PeerFacts,
  serial: string,
): RegistryResult {
  if (known.record.name !== facts.name) {
    const { name } = known.record;
    return refuse(
      'CONFLICT',
      `an earlier try has made this data directory peer '${name}': join with --name ${name}, or run 'holdfast node rm ${name}' on another host and join again`,
    );
  }
  const { number, state, isDrained } = known.record;
  const record: PeerRecord = { ...facts, number, state, ...(isDrained && { isDrained }) };
  records.putPeer({ ...known, record, serials: withSerial(known.serials, serial) });
  return done({ peer: record });
}

function addPeer(
  records: RegistryRecords,
  facts: PeerFacts,
  serial: string,
  state: PeerState,
): PeerRecord {
  const number = records.present.nextPeer;
  const record: PeerRecord = { ...facts, number, state };
  records.setCluster({ nextPeer: (number + 1) as PeerNumber });
  records.putPeer({ record, serials: [serial] });
  return record;
}

function dropPeer(records: RegistryRecords, peer: StoredPeer): void {
  records.revoke(peer.serials);
  records.deletePeer(peer.record.number);
}

/** Its host is gone, too. */
function forgetPeer(records: RegistryRecords, peer: StoredPeer): void {
  dropPeer(records, peer);
  detachEverywhere(records, peer.record.name);
}

function withSerial(serials: readonly string[], serial: string): readonly string[] {
  return serials.includes(serial) ? serials : [...serials, serial].slice(-SERIALS_KEPT);
}

export function noteCertificate(
  records: RegistryRecords,
  change: ChangeOf<'note-certificate'>,
): RegistryResult {
  const peer = records.peers.get(change.peer);
  if (peer === undefined) return noPeer(change.peer);
  if (peer.serials.includes(change.serial)) return unchanged();
  records.putPeer({ ...peer, serials: withSerial(peer.serials, change.serial) });
  return changed();
}

/** Why a certificate must stay: a shard would have no majority without its peer, and nothing takes a revocation back. */
export function whyNotRevoked(records: RegistryRecords, serial: string): string | undefined {
  const holder = records.peers.values().find(({ serials }) => serials.at(-1) === serial)?.record;
  if (holder === undefined) return undefined;
  const canVote = (member: PeerNumber): boolean => {
    const newest = records.peers.get(member)?.serials.at(-1) ?? serial;
    return newest !== serial && !records.revoked.includes(newest) && !isDead(records.map, member);
  };
  for (const { shard, members } of records.shards.values())
    if (members.includes(holder.number) && 2 * members.filter(canVote).length <= members.length)
      return `this is the certificate of peer '${holder.name}', without which shard ${shard} has no majority: add or start other peers first`;
  return undefined;
}

export function setPeerState(
  records: RegistryRecords,
  change: ChangeOf<'set-peer-state'>,
): RegistryResult {
  const peer = records.peers.get(change.peer);
  if (peer === undefined) return noPeer(change.peer);
  const { state, isDrained } = peer.record;
  // Whoever heard of it did not know yet that it is to stay empty.
  const wanted = change.state === 'up' && isDrained === true ? 'draining' : change.state;
  if (state === wanted || change.from?.includes(state) === false)
    return unchanged({ peer: peer.record });
  const record: PeerRecord = { ...peer.record, state: wanted };
  const { replaces: _, ...started } = peer;
  putPeerState(records, started, record);
  return done({ peer: record });
}

export function updatePeer(
  records: RegistryRecords,
  change: ChangeOf<'update-peer'>,
): RegistryResult {
  const peer = records.peers.get(change.peer);
  if (peer === undefined) return noPeer(change.peer);
  if (peer.record.incarnation !== change.incarnation) {
    return refuse(
      'CONFLICT',
      `peer ${change.peer} has another data directory now; join the cluster again`,
    );
  }
  const record: PeerRecord = { ...peer.record, ...change.changes };
  const wrong = checkFacts(record);
  if (wrong !== undefined) return refuse('BAD_REQUEST', wrong);
  const keys = Object.keys(change.changes) as (keyof PeerRecord)[];
  if (keys.every((key) => record[key] === peer.record[key]))
    return unchanged({ peer: peer.record });
  records.putPeer({ ...peer, record });
  return done({ peer: record });
}

export function removePeer(
  records: RegistryRecords,
  change: ChangeOf<'remove-peer'>,
): RegistryResult {
  const peer = records.peers.get(change.peer);
  if (peer === undefined) return noPeer(change.peer);
  if (records.peers.size === 1) {
    return refuse('CONFLICT', 'the last peer of a cluster cannot be removed');
  }
  const others = [...records.peers.values()].filter((other) => other !== peer);
  if (others.every(({ record }) => record.isWitness === true))
    return refuse(
      'CONFLICT',
      'the last peer that keeps data cannot be removed: a witness keeps none',
    );
  if (peer.record.state === 'up' && !change.force) {
    return refuse(
      'CONFLICT',
      `peer ${change.peer} is up; empty it first ('holdfast node drain'), or stop it`,
    );
  }
  const danger = change.force ? undefined : whyNeeded(records, peer.record);
  if (danger !== undefined) return refuse('CONFLICT', danger);
  forgetPeer(records, peer);
  return changed();
}

export function setShardMembers(
  records: RegistryRecords,
  change: ChangeOf<'set-shard-members'>,
): RegistryResult {
  const present = records.shards.get(change.shard);
  if (present === undefined) return refuse('NOT_FOUND', `there is no shard ${change.shard}`);
  const members = [...new Set(change.members)];
  if (members.length === 0) return refuse('BAD_REQUEST', 'a shard has at least one member');
  const stranger = members.find((member) => !records.peers.has(member));
  if (stranger !== undefined) return noPeer(stranger);
  const same =
    members.length === present.members.length &&
    members.every((member, index) => member === present.members[index]);
  if (same) return unchanged();
  records.putShard({ ...present, members });
  return changed();
}

/** `visible` tells whether any placement that peers see changed. */
export function partitionsSynced(
  records: RegistryRecords,
  change: ChangeOf<'partitions-synced'>,
): { readonly result: RegistryResult; readonly visible: boolean } {
  if (!records.peers.has(change.peer)) return { result: noPeer(change.peer), visible: false };
  let visible = false;
  for (const index of change.partitions) {
    if (markSynced(records, change.peer, change.epoch, index)) visible = true;
  }
  return { result: visible ? changed() : unchanged(), visible };
}

function noPeer(peer: PeerNumber): RegistryResult {
  return refuse('NOT_FOUND', `there is no peer ${peer}`, { peer });
}
