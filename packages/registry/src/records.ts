/** The registry's records in memory, and which of them a command changed. */
import type { DefaultSchedule } from '@holdfast/protocol';
import {
  type BucketAccess,
  type ClientRecord,
  type ClusterAuthority,
  type ClusterMap,
  type ClusterRecovery,
  checkStoredLevel,
  decode,
  type Epoch,
  encode,
  levelOf,
  type MirrorRecord,
  newerFormat,
  type PartitionPlacement,
  type PeerNumber,
  type PeerRecord,
  type PolicyKey,
  type RemovedRepository,
  type RepositoryAccess,
  type ShardId,
  type ShardRecord,
  type TokenRecord,
  type UnsettledGroup,
  type VolumeNumber,
  type VolumeRecord,
} from '@holdfast/protocol';
import { REGISTRY_LIMITS, type RegistryResult } from './commands.ts';
import type { Removal } from './removal.ts';

/** The one record of the cluster as a whole. Counters only grow. */
export interface ClusterRecord {
  readonly clusterId: string;
  readonly name: string;
  /** ISO 8601. */
  readonly createdAt: string;
  readonly epoch: Epoch;
  readonly nextPeer: PeerNumber;
  readonly nextVolume: VolumeNumber;
  /** Replicas of each partition: as many as the volume that wants most, at least those by default. */
  readonly tableWidth: number;
  /** See TABLE_VERSION; absent: 1. */
  readonly tableVersion?: number;
  /** The feature level in force; absent: 1. */
  readonly level?: number;
  /** Commands answered so far; the answer of command i lies in slot i mod answersMax. */
  readonly answered: number;
  /** Absent if the cluster never had one. */
  readonly recovery?: ClusterRecovery;
  /** Absent if it was never replaced. Since feature level 3. */
  readonly authority?: ClusterAuthority;
  /** See ClusterMap.singleSince. Since feature level 4. */
  readonly singleSince?: Epoch;
  /** See ClusterMap.parityMin. Since feature level 4. */
  readonly parityMin?: number;
  /** The URL to which changes of health are posted. It is a secret. */
  readonly webhook?: string;
  /** Where cold chunks are archived. Its credentials are secrets. */
  readonly bucket?: BucketAccess;
  /** In the order in which they were set. Since feature level 3. */
  readonly defaultSchedules?: readonly DefaultSchedule[];
  /** Since feature level 3. */
  readonly unsettledGroups?: readonly UnsettledGroup[];
  /** The last few, for the snapshots of volumes that did not answer or were in the trash then. Since feature level 4. */
  readonly removedRepositories?: readonly RemovedRepository[];
}

/** Peers that are to hold nothing show a weight of 0; their own is kept for when they come back. */
function asSeen({ record }: StoredPeer): PeerRecord {
  const isEmpty =
    record.state === 'draining' || record.state === 'out' || record.isWitness === true;
  return isEmpty ? { ...record, weight: 0 } : record;
}

/** A peer and what only the registry needs to know of it. */
export interface StoredPeer {
  readonly record: PeerRecord;
  /** Serials of the certificates it was given, newest last. */
  readonly serials: readonly string[];
  /** Its public key: see AuthorityChange. Since feature level 3. */
  readonly key?: string;
  /** The peer whose place it took, until its first heartbeat: so long the token for that may repeat its join. */
  readonly replaces?: PeerNumber;
  /** Present, even if empty, when others gave it up without having all its data. See lastKeeperOf. */
  readonly lastKeeperOf?: readonly number[];
}

/** A volume and what only the registry needs to know of it. */
export interface StoredVolume {
  readonly record: VolumeRecord;
  /** For each host in `attachedTo`, the number of its last attach. */
  readonly uses?: readonly { readonly host: string; readonly use: number }[];
  /** The last try to attach of each of the hosts that tried last, the newest at the end. It outlives the use. */
  readonly attempts?: readonly {
    readonly host: string;
    readonly by: string;
    readonly count: number;
  }[];
  /** The revision in which it was made, or last brought back: late-changes.ts. */
  readonly cameRevision?: number;
  /** The revision in which each option was last set: late-changes.ts. */
  readonly setRevisions?: Readonly<Partial<Record<PolicyKey, number>>>;
  /** Present from begin-remove on. */
  readonly removal?: Removal;
  /** The revision since which its shard may hold it to another quota or access than its policy says: policy-revisions.ts. */
  readonly doubtRevision?: number;
  /** The id of the restricted token whose client has made it. Since feature level 3. */
  readonly token?: string;
}

/** A token, and what its clients have used up. */
export interface StoredToken extends TokenRecord {
  /** Of a restricted one: volumes that its clients have ever made. Since feature level 3. */
  readonly volumesMade?: number;
}

/** A partition's replicas, and which of them have fetched what they are to hold. */
export interface StoredPartition extends PartitionPlacement {
  /** Epoch in which `replicas` last changed. */
  readonly movedAt: Epoch;
  /** Replicas that have everything; only while `previous` is there. */
  readonly synced?: readonly PeerNumber[];
  /** The replicas when it was last in its place, also those that were removed since; only while `previous` is there. */
  readonly settledOn?: readonly PeerNumber[];
}

/** One record as kept on disk; `value` undefined means it is gone. */
export interface RecordChange {
  readonly key: string;
  readonly value: Uint8Array | undefined;
}

interface StoredAnswer {
  readonly id: string;
  readonly slot: number;
  readonly result: RegistryResult;
}

/** Partitions in one record on disk, so that a change of a few does not write all. */
const PARTITIONS_PER_RECORD = 256;

/** All records of the registry. Only the operations beside this file change them. */
export class RegistryRecords {
  cluster: ClusterRecord | undefined;
  partitions: StoredPartition[] = [];
  revoked: readonly string[] = [];
  readonly #peers = new Map<PeerNumber, StoredPeer>();
  readonly #shards = new Map<ShardId, ShardRecord>();
  readonly #volumes = new Map<VolumeNumber, StoredVolume>();
  readonly #volumeByName = new Map<string, VolumeNumber>();
  readonly #tokens = new Map<string, StoredToken>();
  readonly #clients = new Map<string, ClientRecord>();
  readonly #repositories = new Map<string, RepositoryAccess>();
  readonly #mirrors = new Map<string, MirrorRecord>();
  readonly #answers = new Map<string, StoredAnswer>();
  readonly #answerIds: (string | undefined)[] = [];
  readonly #dirty = new Set<string>();
  #map: ClusterMap | undefined;

  get peers(): ReadonlyMap<PeerNumber, StoredPeer> {
    return this.#peers;
  }

  get shards(): ReadonlyMap<ShardId, ShardRecord> {
    return this.#shards;
  }

  get volumes(): ReadonlyMap<VolumeNumber, StoredVolume> {
    return this.#volumes;
  }

  get tokens(): ReadonlyMap<string, StoredToken> {
    return this.#tokens;
  }

  get clients(): ReadonlyMap<string, ClientRecord> {
    return this.#clients;
  }

  get repositories(): ReadonlyMap<string, RepositoryAccess> {
    return this.#repositories;
  }

  get mirrors(): ReadonlyMap<string, MirrorRecord> {
    return this.#mirrors;
  }

  /** The cluster record. Callers check `cluster` first: throws when init-cluster was not applied. */
  get present(): ClusterRecord {
    if (this.cluster === undefined) throw new RangeError('the cluster has no first entry yet');
    return this.cluster;
  }

  volumeNamed(name: string): StoredVolume | undefined {
    const number = this.#volumeByName.get(name);
    return number === undefined ? undefined : this.#volumes.get(number);
  }

  peerNamed(name: string): StoredPeer | undefined {
    return this.#peers.values().find((peer) => peer.record.name === name);
  }

  setCluster(changes: Partial<ClusterRecord>): void {
    this.cluster = { ...this.present, ...changes };
    this.#dirty.add('cluster');
  }

  putPeer(peer: StoredPeer): void {
    this.#peers.set(peer.record.number, peer);
    this.#dirty.add(`peer/${peer.record.number}`);
  }

  deletePeer(number: PeerNumber): void {
    this.#peers.delete(number);
    this.#dirty.add(`peer/${number}`);
  }

  putShard(shard: ShardRecord): void {
    this.#shards.set(shard.shard, shard);
    this.#dirty.add(`shard/${shard.shard}`);
  }

  putVolume(volume: StoredVolume): void {
    this.#placeVolume(volume);
    this.#dirty.add(`volume/${volume.record.number}`);
  }

  /** A volume that is in the trash, or gives its space back, has no name any more: another may have it. */
  #placeVolume(volume: StoredVolume): void {
    const { number, name, state } = volume.record;
    this.#volumes.set(number, volume);
    if (state === 'creating' || state === 'ready') this.#volumeByName.set(name, number);
    else if (this.#volumeByName.get(name) === number) this.#volumeByName.delete(name);
  }

  deleteVolume(volume: StoredVolume): void {
    this.#volumes.delete(volume.record.number);
    this.#dirty.add(`volume/${volume.record.number}`);
  }

  putToken(token: StoredToken): void {
    this.#tokens.set(token.id, token);
    this.#dirty.add(`token/${token.id}`);
  }

  deleteToken(id: string): void {
    this.#tokens.delete(id);
    this.#dirty.add(`token/${id}`);
  }

  putClient(client: ClientRecord): void {
    this.#clients.set(client.name, client);
    this.#dirty.add(`client/${client.name}`);
  }

  deleteClient(name: string): void {
    this.#clients.delete(name);
    this.#dirty.add(`client/${name}`);
  }

  putRepository(access: RepositoryAccess): void {
    const { name } = access.repository;
    this.#repositories.set(name, access);
    this.#dirty.add(`repository/${name}`);
  }

  deleteRepository(name: string): void {
    this.#repositories.delete(name);
    this.#dirty.add(`repository/${name}`);
  }

  putMirror(mirror: MirrorRecord): void {
    this.#mirrors.set(mirror.name, mirror);
    this.#dirty.add(`mirror/${mirror.name}`);
  }

  deleteMirror(name: string): void {
    this.#mirrors.delete(name);
    this.#dirty.add(`mirror/${name}`);
  }

  /** Adds serials to the list of revoked certificates; the oldest fall out beyond revokedMax. */
  revoke(serials: readonly string[]): void {
    const all = [...new Set([...this.revoked, ...serials])];
    this.revoked = all.slice(-REGISTRY_LIMITS.revokedMax);
    this.#dirty.add('revoked');
  }

  putPartition(index: number, partition: StoredPartition): void {
    this.partitions[index] = partition;
    this.#dirty.add(`partitions/${Math.floor(index / PARTITIONS_PER_RECORD)}`);
  }

  /** A map of the next epoch replaces the present one. */
  advanceEpoch(): void {
    this.setCluster({ epoch: (this.present.epoch + 1) as Epoch });
    this.forgetMap();
  }

  /** The map is made anew when next asked for: something of its epoch was still to change. */
  forgetMap(): void {
    this.#map = undefined;
  }

  /** The map as every peer of this epoch sees it; the same object until the epoch changes. */
  get map(): ClusterMap | undefined {
    if (this.cluster === undefined) return undefined;
    this.#map ??= {
      clusterId: this.cluster.clusterId,
      epoch: this.cluster.epoch,
      ...(this.cluster.level !== undefined && { level: this.cluster.level }),
      peers: [...this.#peers.values()].map(asSeen).sort((a, b) => a.number - b.number),
      shards: [...this.#shards.values()].sort((a, b) => a.shard - b.shard),
      partitions: this.partitions.map(({ replicas, previous }) =>
        previous === undefined ? { replicas } : { replicas, previous },
      ),
      revoked: this.revoked,
      ...(this.cluster.recovery && { recovery: this.cluster.recovery }),
      ...(this.cluster.authority && { authority: this.cluster.authority }),
      ...(this.cluster.singleSince !== undefined && { singleSince: this.cluster.singleSince }),
      ...(this.cluster.parityMin !== undefined && { parityMin: this.cluster.parityMin }),
    };
    return this.#map;
  }

  answerOf(id: string): RegistryResult | undefined {
    return this.#answers.get(id)?.result;
  }

  /** The results of all commands from this revision on; undefined when some are not kept any more. */
  answersSince(revision: number): RegistryResult[] | undefined {
    const results: RegistryResult[] = [];
    const { answered } = this.present;
    if (answered - revision > REGISTRY_LIMITS.answersMax) return undefined;
    for (let next = revision; next < answered; next++) {
      const result = this.answerOf(this.#answerIds[next % REGISTRY_LIMITS.answersMax] ?? '');
      if (result === undefined) return undefined;
      results.push(result);
    }
    return results;
  }

  keepAnswer(id: string, result: RegistryResult): void {
    if (this.cluster === undefined) return;
    const slot = this.cluster.answered % REGISTRY_LIMITS.answersMax;
    this.setCluster({ answered: this.cluster.answered + 1 });
    this.#placeAnswer({ id, slot, result });
    this.#dirty.add(`answer/${slot}`);
  }

  #placeAnswer(answer: StoredAnswer): void {
    const forgotten = this.#answerIds[answer.slot];
    if (forgotten !== undefined) this.#answers.delete(forgotten);
    this.#answerIds[answer.slot] = answer.id;
    this.#answers.set(answer.id, answer);
  }

  /** The records changed since the last call, as bytes for the disk; in a fixed order. */
  takeChanges(): RecordChange[] {
    const keys = [...this.#dirty].sort();
    this.#dirty.clear();
    return keys.map((key) => ({ key, value: this.#encoded(key) }));
  }

  /** Every record, for a snapshot. */
  all(): RecordChange[] {
    const keys = this.cluster === undefined ? [] : ['cluster', 'revoked'];
    for (const number of this.#peers.keys()) keys.push(`peer/${number}`);
    for (const shard of this.#shards.keys()) keys.push(`shard/${shard}`);
    for (const number of this.#volumes.keys()) keys.push(`volume/${number}`);
    for (const id of this.#tokens.keys()) keys.push(`token/${id}`);
    for (const name of this.#clients.keys()) keys.push(`client/${name}`);
    for (const name of this.#repositories.keys()) keys.push(`repository/${name}`);
    for (const name of this.#mirrors.keys()) keys.push(`mirror/${name}`);
    for (const slot of this.#answerIds.keys()) keys.push(`answer/${slot}`);
    const blocks = Math.ceil(this.partitions.length / PARTITIONS_PER_RECORD);
    for (let block = 0; block < blocks; block++) keys.push(`partitions/${block}`);
    return keys.map((key) => ({ key, value: this.#encoded(key) }));
  }

  #encoded(key: string): Uint8Array | undefined {
    const value = this.#valueOf(key);
    return value === undefined ? undefined : encode(value);
  }

  #valueOf(key: string): unknown {
    const [kind, id = ''] = splitKey(key);
    const number = Number(id);
    switch (kind) {
      case 'cluster':
        return this.cluster;
      case 'revoked':
        return this.revoked;
      case 'peer':
        return this.#peers.get(number as PeerNumber);
      case 'shard':
        return this.#shards.get(number as ShardId);
      case 'volume':
        return this.#volumes.get(number as VolumeNumber);
      case 'token':
        return this.#tokens.get(id);
      case 'client':
        return this.#clients.get(id);
      case 'repository':
        return this.#repositories.get(id);
      case 'mirror':
        return this.#mirrors.get(id);
      case 'answer':
        return this.#answers.get(this.#answerIds[number] ?? '');
      case 'partitions': {
        const from = number * PARTITIONS_PER_RECORD;
        return this.partitions.slice(from, from + PARTITIONS_PER_RECORD);
      }
      default:
        throw new RangeError(`no such record '${key}'`);
    }
  }

  /** Takes one record from disk or a snapshot. Throws NEWER_FORMAT for an unknown kind or feature level. */
  load(key: string, bytes: Uint8Array): void {
    const [kind, id = ''] = splitKey(key);
    switch (kind) {
      case 'cluster':
        this.cluster = decode<ClusterRecord>(bytes);
        checkStoredLevel('the registry', levelOf(this.cluster));
        break;
      case 'revoked':
        this.revoked = decode<string[]>(bytes);
        break;
      case 'peer': {
        const peer = decode<StoredPeer>(bytes);
        this.#peers.set(peer.record.number, peer);
        break;
      }
      case 'shard': {
        const shard = decode<ShardRecord>(bytes);
        this.#shards.set(shard.shard, shard);
        break;
      }
      case 'volume': {
        this.#placeVolume(decode<StoredVolume>(bytes));
        break;
      }
      case 'token': {
        const token = decode<StoredToken>(bytes);
        this.#tokens.set(token.id, token);
        break;
      }
      case 'client':
        this.#clients.set(id, decode<ClientRecord>(bytes));
        break;
      case 'repository':
        this.#repositories.set(id, decode<RepositoryAccess>(bytes));
        break;
      case 'mirror':
        this.#mirrors.set(id, decode<MirrorRecord>(bytes));
        break;
      case 'answer':
        this.#placeAnswer(decode<StoredAnswer>(bytes));
        break;
      case 'partitions': {
        const from = Number(id) * PARTITIONS_PER_RECORD;
        for (const [offset, partition] of decode<StoredPartition[]>(bytes).entries()) {
          this.partitions[from + offset] = partition;
        }
        break;
      }
      default:
        throw newerFormat(`the record '${key}' of the registry`);
    }
    this.#map = undefined;
  }
}

function splitKey(key: string): [string, string?] {
  const at = key.indexOf('/');
  return at < 0 ? [key] : [key.slice(0, at), key.slice(at + 1)];
}
