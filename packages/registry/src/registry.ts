/** The state machine of the system shard: who is in the cluster, what volumes there are, who holds what. */

import { layeredTable } from '@holdfast/placement';
import type {
  ClientRecord,
  ClusterMap,
  MirrorRecord,
  PeerNumber,
  RepositoryAccess,
  RepositoryRecord,
  ShardRecord,
  TokenRecord,
  VolumeNumber,
  VolumeRecord,
} from '@holdfast/protocol';
import { release } from './attachments.ts';
import { changeAuthority, refuseWhileReplacing } from './authority.ts';
import { askJob, beginJob, endJob, revokeClaim } from './backup-jobs.ts';
import { forgetBackup, noteBackup, noteVerification } from './backups.ts';
import { removeBucket, setBucket } from './bucket.ts';
import { refuseTakenName, registerClient, removeClient, revokeClients } from './clients.ts';
import {
  type ChangeOf,
  REGISTRY_LIMITS,
  type RegistryChange,
  type RegistryCommand,
  type RegistryResult,
} from './commands.ts';
import { noteDatabase } from './databases.ts';
import { removeDefaultSchedule, resetSchedule, setDefaultSchedule } from './default-schedules.ts';
import { activatePeer, drainPeer } from './drains.ts';
import { tableFor } from './erasure.ts';
import { noteHooks } from './hooks.ts';
import { markIncomplete, unmarkIncomplete } from './incomplete-marks.ts';
import { noteKubernetesClaim } from './kubernetes-claims.ts';
import { awaitLastKeepers } from './last-keeper.ts';
import { markIfStandby, putMirror, removeMirror } from './mirrors.ts';
import { moveTo } from './partition-moves.ts';
import * as peers from './peers.ts';
import { doubtPolicy, policyTold } from './policy-revisions.ts';
import { claimPopulate, releasePopulate } from './populating.ts';
import { noteGroupRun, noteProjects } from './projects.ts';
import {
  type ClusterRecord,
  type RecordChange,
  RegistryRecords,
  type StoredVolume,
} from './records.ts';
import { finishRecovery, loseVolume, recoverCluster } from './recovery.ts';
import { whyNotReplaced } from './replacements.ts';
import { noteLock, putRepository, removeRepository, setUpkeep } from './repositories.ts';
import { claimRestore, endRestore, noteRestore, noteRestored } from './restores.ts';
import { changed, done, refuse, unchanged } from './results.ts';
import { addShard, openShard } from './shard-growth.ts';
import { awaitSecondCopies, noteOutage } from './single-copies.ts';
import { changeTrash } from './trash.ts';
import { beginGroup, endGroup } from './unsettled-groups.ts';
import * as volumes from './volumes.ts';
import { setWebhook } from './webhook.ts';

/**
 * The registry. Equal commands in equal order give equal states on every replica. The caller owns
 * persistence: {@link takeChanges} after each batch of commands, {@link load} at start.
 */
export class RegistryState {
  readonly #records = new RegistryRecords();

  /** Undefined before init-cluster. */
  get cluster(): ClusterRecord | undefined {
    return this.#records.cluster;
  }

  /** The revision of the next command: how many were answered so far. */
  get revision(): number {
    return this.#records.cluster?.answered ?? 0;
  }

  /** The present map; the same object until the epoch changes. Undefined before init-cluster. */
  get map(): ClusterMap | undefined {
    return this.#records.map;
  }

  get shards(): Iterable<ShardRecord> {
    return this.#records.shards.values();
  }

  /** All volumes in order of their number, with how far a removal is. */
  get volumes(): Iterable<StoredVolume> {
    return this.#records.volumes.values();
  }

  /** Those in the trash are not counted. */
  get volumeCount(): number {
    return this.#records.volumes
      .values()
      .reduce((sum, { record }) => sum + (record.state === 'trashed' ? 0 : 1), 0);
  }

  volumeNamed(name: string): StoredVolume | undefined {
    return this.#records.volumeNamed(name);
  }

  volume(number: VolumeNumber): VolumeRecord | undefined {
    return this.#records.volumes.get(number)?.record;
  }

  get tokens(): Iterable<TokenRecord> {
    return this.#records.tokens.values();
  }

  token(id: string): TokenRecord | undefined {
    return this.#records.tokens.get(id);
  }

  /** A peer's public key, if it is on record. */
  peerKey(peer: PeerNumber): string | undefined {
    return this.#records.peers.get(peer)?.key;
  }

  client(name: string): ClientRecord | undefined {
    return this.#records.clients.get(name);
  }

  /** In order of their names. */
  get clients(): readonly ClientRecord[] {
    return [...this.#records.clients.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  /** Repositories known by name, in order of their names; without what opens them. */
  get repositories(): readonly RepositoryRecord[] {
    const all = [...this.#records.repositories.values()].map(({ repository }) => repository);
    return all.sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  /** A repository with what opens it: for administrators and peers only. */
  repositoryAccess(name: string): RepositoryAccess | undefined {
    return this.#records.repositories.get(name);
  }

  /** In order of their names, with their secrets: for administrators and peers only. */
  get mirrors(): readonly MirrorRecord[] {
    return [...this.#records.mirrors.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  /** Partitions whose bytes are still on their way to new replicas. */
  get movingPartitions(): number {
    return this.#records.partitions.filter((partition) => partition.previous !== undefined).length;
  }

  /** Whether a replica has reported that it holds all of a moving partition. */
  hasSynced(partition: number, peer: PeerNumber): boolean {
    const stored = this.#records.partitions[partition];
    return stored?.previous === undefined || stored.synced?.includes(peer) === true;
  }

  /** Applies one command; never throws, a refusal leaves the state as it was. */
  apply(command: RegistryCommand): RegistryResult {
    const known = this.#records.answerOf(command.id);
    if (known !== undefined) return known;
    if (command.v !== 1) {
      return refuse(
        'NEWER_FORMAT',
        `registry command of version ${String(command.v)}; upgrade this peer`,
      );
    }
    if (this.#records.cluster === undefined && command.change.op !== 'init-cluster') {
      return refuse('CONFLICT', 'the cluster is still being made; try again in a moment');
    }
    const result =
      refuseWhileReplacing(this.#records, command.change) ??
      this.#change(command.change, command.time);
    this.#records.keepAnswer(command.id, result);
    return result;
  }

  #change(change: RegistryChange, time: string): RegistryResult {
    const records = this.#records;
    switch (change.op) {
      case 'init-cluster':
        return this.#onPeers(() => peers.initCluster(records, change, time));
      case 'register-peer':
        // The restricted client would count as the peer's host from then on.
        if (records.clients.get(change.peer.name)?.volumes !== undefined)
          return refuseTakenName(change.peer.name);
        return this.#onPeers(() => peers.registerPeer(records, change));
      case 'set-peer-state':
        return this.#onPeers(() => peers.setPeerState(records, change));
      case 'update-peer':
        return this.#onPeers(() => peers.updatePeer(records, change));
      case 'drain-peer':
        return this.#onPeers(() => drainPeer(records, change));
      case 'activate-peer':
        return this.#onPeers(() => activatePeer(records, change));
      case 'remove-peer':
        return this.#onPeers(() => peers.removePeer(records, change));
      case 'note-certificate':
        return peers.noteCertificate(records, change);
      case 'set-shard-members':
      case 'add-shard':
      case 'open-shard':
        return this.#newEpoch(changeShards(records, change));
      case 'partitions-synced': {
        const { result, visible } = peers.partitionsSynced(records, change);
        if (!visible) return result;
        records.advanceEpoch();
        noteOutage(records);
        return result;
      }
      case 'create-volume':
        return this.#afterPolicy(volumes.createVolume(records, change, time));
      case 'cancel-create':
        return volumes.cancelCreate(records, change);
      case 'volume-ready':
        return markIfStandby(records, volumes.volumeReady(records, change));
      case 'begin-remove':
        return volumes.beginRemove(records, change);
      case 'volume-trashed':
      case 'measure-trash':
      case 'begin-rename':
      case 'restore-trash':
      case 'delete-trash':
        return changeTrash(records, change, time);
      case 'cancel-remove':
        return volumes.cancelRemove(records, change);
      case 'volume-destroyed':
        return volumes.volumeDestroyed(records, change);
      case 'finish-remove':
        return volumes.finishRemove(records, change);
      case 'attach':
        return volumes.attach(records, change);
      case 'detach':
        return volumes.detach(records, change);
      case 'release':
        return release(records, change);
      case 'set-policy':
        return this.#afterPolicy(volumes.setPolicy(records, change, time));
      case 'doubt-policy':
        return doubtPolicy(records, change);
      case 'policy-told':
        return policyTold(records, change);
      case 'note-snapshot-run':
        return volumes.noteSnapshotRun(records, change, time);
      default:
        return this.#changeAdmission(change, time);
    }
  }

  /** Changes of who is let in: tokens, certificates, and the feature level that builds must support. */
  #changeAdmission(change: RegistryChange, time: string): RegistryResult {
    const records = this.#records;
    switch (change.op) {
      case 'raise-level':
        return this.#newEpoch(peers.raiseLevel(records, change));
      case 'create-token':
        return this.#createToken(change.token, time);
      case 'revoke-token':
        return this.#revokeToken(change.id);
      case 'register-client':
        return registerClient(records, change, time);
      case 'remove-client':
        return this.#newEpoch(removeClient(records, change));
      case 'revoke-certificate':
        return this.#newEpoch(this.#revokeCertificate(change.serial));
      default:
        return (
          changeAuthority(records, change, time) ??
          this.#recover(change, time) ??
          changeRestores(records, change, time)
        );
    }
  }

  /** Undefined for a change that is no part of a recovery. */
  #recover(change: RegistryChange, time: string): RegistryResult | undefined {
    const records = this.#records;
    switch (change.op) {
      case 'recover-cluster':
        return this.#onPeers(() => recoverCluster(records, change, time));
      case 'lose-volume':
        return loseVolume(records, change);
      case 'finish-recovery':
        return this.#newEpoch(finishRecovery(records, change));
      default:
        return undefined;
    }
  }

  #newEpoch(result: RegistryResult): RegistryResult {
    if (result.ok && result.answer.changed) this.#records.advanceEpoch();
    return result;
  }

  /** Peers changed: so does the map, and when their shares of data did, the partition table. */
  #onPeers(operate: () => RegistryResult): RegistryResult {
    const before = this.#shares();
    const peersBefore = this.#records.map?.peers ?? [];
    const result = operate();
    if (!result.ok || !result.answer.changed) return result;
    this.#records.advanceEpoch();
    if (this.#shares() !== before) this.#placePartitions();
    awaitLastKeepers(this.#records);
    awaitSecondCopies(this.#records, peersBefore);
    noteOutage(this.#records);
    return result;
  }

  /** All that the table depends on. */
  #shares(): string {
    const peers = this.#records.map?.peers ?? [];
    return peers.map(({ number, weight, zone }) => `${number}/${weight}/${zone}`).join();
  }

  /** A volume that wants more replicas or parts than any before widens the table. */
  #afterPolicy(result: RegistryResult): RegistryResult {
    const policy = result.ok ? result.answer.volume?.policy : undefined;
    const wider = policy && tableFor(this.#records.present, policy);
    if (wider !== undefined) {
      this.#records.setCluster(wider);
      this.#records.advanceEpoch();
      this.#placePartitions();
    }
    return result;
  }

  #placePartitions(): void {
    const records = this.#records;
    const peers = records.map?.peers ?? [];
    // With no peer to hold anything, what there is stays where it was.
    if (peers.every((peer) => peer.weight === 0)) return;
    const present = records.partitions.map((partition) => partition.replicas);
    const { epoch, tableWidth, tableVersion: version = 1, parityMin } = records.present;
    const isAllBalanced = parityMin !== undefined;
    const wanted = layeredTable(peers, present, tableWidth, { version, isAllBalanced });
    moveTo(records, wanted, epoch, (peer) => records.peers.has(peer));
    records.forgetMap();
  }

  #createToken(token: Omit<TokenRecord, 'revoked' | 'createdAt'>, time: string): RegistryResult {
    const records = this.#records;
    if (records.tokens.has(token.id)) return refuse('EEXIST', `token ${token.id} exists`);
    const kept = token.replaces && whyNotReplaced(records, token.replaces);
    if (kept !== undefined) return refuse('CONFLICT', kept);
    if (records.tokens.size >= REGISTRY_LIMITS.tokensMax) {
      const dead = records.tokens.values().find((known) => isDead(known, time));
      if (dead === undefined) {
        return refuse(
          'CONFLICT',
          `a cluster has at most ${REGISTRY_LIMITS.tokensMax} tokens; revoke some`,
        );
      }
      records.deleteToken(dead.id);
    }
    const record: TokenRecord = { ...token, revoked: false, createdAt: time };
    records.putToken(record);
    return done({ token: record });
  }

  #revokeToken(id: string): RegistryResult {
    const token = this.#records.tokens.get(id);
    if (token === undefined) return refuse('NOT_FOUND', `there is no token ${id}`);
    if (token.revoked) return unchanged({ token });
    const revoked = { ...token, revoked: true };
    this.#records.putToken(revoked);
    if (token.volumes !== undefined) {
      revokeClients(this.#records, id);
      this.#records.advanceEpoch();
    }
    return done({ token: revoked });
  }

  #revokeCertificate(serial: string): RegistryResult {
    if (!/^[0-9a-f]{1,40}$/.test(serial)) {
      return refuse('BAD_REQUEST', 'a serial number has 1 to 40 lower-case hexadecimal digits');
    }
    if (this.#records.revoked.includes(serial)) return unchanged();
    const danger = peers.whyNotRevoked(this.#records, serial);
    if (danger !== undefined) return refuse('CONFLICT', danger);
    revokeClients(this.#records, serial);
    return changed();
  }

  /** The records changed since the last call. */
  takeChanges(): RecordChange[] {
    return this.#records.takeChanges();
  }

  /** Every record: a snapshot. */
  all(): RecordChange[] {
    return this.#records.all();
  }

  /** Takes one record from disk or from a snapshot, into a new state. */
  load(key: string, value: Uint8Array): void {
    this.#records.load(key, value);
  }
}

function changeShards(
  records: RegistryRecords,
  change: ChangeOf<'set-shard-members' | 'add-shard' | 'open-shard'>,
): RegistryResult {
  if (change.op === 'set-shard-members') return peers.setShardMembers(records, change);
  return change.op === 'add-shard' ? addShard(records, change) : openShard(records, change);
}

/** A restricted token is still needed when it has expired: revoking it cuts off its clients. */
function isDead({ revoked, volumes: grants, expiresAt }: TokenRecord, now: string): boolean {
  return revoked || (grants === undefined && expiresAt !== '' && expiresAt < now);
}

/** Changes of what is known of restores. Others are passed on. */
function changeRestores(
  records: RegistryRecords,
  change: RegistryChange,
  time: string,
): RegistryResult {
  switch (change.op) {
    case 'claim-restore':
      return claimRestore(records, change, time);
    case 'note-restore':
      return noteRestore(records, change);
    case 'end-restore':
      return endRestore(records, change, time);
    case 'note-restored':
      return noteRestored(records, change);
    case 'mark-incomplete':
      return markIncomplete(records, change);
    case 'unmark-incomplete':
      return unmarkIncomplete(records, change);
    default:
      return changeBackups(records, change, time);
  }
}

/** Changes of what is known of backups, of repositories, of work on them, and of who is told when that fails. */
function changeBackups(
  records: RegistryRecords,
  change: RegistryChange,
  time: string,
): RegistryResult {
  switch (change.op) {
    case 'note-backup':
      return noteBackup(records, change);
    case 'note-database':
      return noteDatabase(records, change);
    case 'claim-populate':
      return claimPopulate(records, change);
    case 'release-populate':
      return releasePopulate(records, change);
    case 'forget-backup':
      return forgetBackup(records, change);
    case 'note-verification':
      return noteVerification(records, change);
    case 'set-bucket':
      return setBucket(records, change);
    case 'remove-bucket':
      return removeBucket(records);
    case 'set-default-schedule':
      return setDefaultSchedule(records, change, time);
    case 'remove-default-schedule':
      return removeDefaultSchedule(records, change, time);
    case 'reset-schedule':
      return resetSchedule(records, change, time);
    case 'begin-group':
      return beginGroup(records, change);
    case 'end-group':
      return endGroup(records, change);
    case 'note-hooks':
      return noteHooks(records, change, time);
    case 'put-mirror':
      return putMirror(records, change);
    case 'remove-mirror':
      return removeMirror(records, change);
    case 'note-kubernetes-claim':
      return noteKubernetesClaim(records, change);
    case 'note-projects':
      return noteProjects(records, change, time);
    case 'note-group-run':
      return noteGroupRun(records, change, time);
    case 'set-webhook':
      return setWebhook(records, change);
    case 'note-lock':
      return noteLock(records, change);
    case 'put-repository':
      return putRepository(records, change, time);
    case 'set-upkeep':
      return setUpkeep(records, change, time);
    case 'begin-job':
      return beginJob(records, change, time);
    case 'end-job':
      return endJob(records, change, time);
    case 'revoke-claim':
      return revokeClaim(records, change, time);
    case 'ask-job':
      return askJob(records, change, time);
    case 'remove-repository':
      return removeRepository(records, change, time);
    default:
      // A replica stops before it gets here: see checkRegistryCommand.
      return refuse('ENOSYS', `unknown registry change '${(change as { op: string }).op}'`);
  }
}
