/** Writes a chunk to its replicas, and returns when enough of them have flushed it. */
import { randomBytes } from 'node:crypto';
import { blockChecksums } from '@holdfast/durable/checksummed-blocks';
import {
  CHUNK_NUMBERS_MAX,
  type ChunkId,
  type ClusterMap,
  codeOf,
  type DiskClass,
  HoldfastError,
  hasEnoughPeers,
  LIMITS,
  lonePeer,
  makeChunkId,
  PARTITION_COUNT,
  type PartitionId,
  type PeerNumber,
  partitionOf,
  placementOf,
  takesData,
} from '@holdfast/protocol';
import { BoundedWait, BulkGate } from '@holdfast/runtime';
import type { ChunkCluster } from './cluster.ts';
import { type CopyCalls, Forwarding } from './forwarding.ts';
import { Locality } from './locality.ts';
import { OverduePeers } from './overdue-peers.ts';
import { areZonesEnough, type WriteQuorum, writeQuorum } from './write-quorum.ts';

/** Partitions looked at to find one whose replicas are all up. */
const PARTITION_TRIES = 32;
/** More for each peer, to find one that has this host among them. */
const TRIES_PER_PEER = 8;
/** Spreads consecutive chunks over the partitions (odd, so that every partition has its turn). */
const PARTITION_STRIDE = 7_919;

/** Bytes from which a chunk is throttled for synced writes. A smaller one is likely to be part of one. */
const BULK_BYTES_MIN = 512 * 1024;

/** A writer that tells programs of bytes before they are stored. Peers that say they have much free space set some aside for it. */
export interface ReservationHolder {
  /** 1 … 32 characters: the same for a process that goes on with its promises, and for nobody else. */
  readonly holder: string;
  /** Bytes that programs were told of, and that may still need space in chunks. */
  readonly owedBytes: () => number;
}

/** How many copies of a chunk are wanted, and how many must be durable before a write is answered. */
export interface CopyPolicy {
  readonly replicas: number;
  readonly minReplicas: number;
  /** The bytes are durable elsewhere, and will be dropped there. See `rewritePolicy`. */
  readonly isRewrite?: boolean;
  /** The disks that are to have them. */
  readonly class?: DiskClass | 'auto';
}

/** For bytes that may have two copies already. They must not end up with one, whatever a new write of the volume may do. */
export function rewritePolicy(policy: CopyPolicy): CopyPolicy {
  const minReplicas = Math.max(policy.minReplicas, Math.min(2, policy.replicas));
  return { ...policy, minReplicas, isRewrite: true };
}

/** A chunk's bytes, and their `blockChecksums`. */
interface CheckedBytes {
  readonly body: Uint8Array;
  readonly checksums: readonly number[];
}

/** What a peer says when it has flushed a chunk. `second` is its time, in seconds since the epoch. */
interface StoredAnswer {
  readonly hasAmpleSpace?: boolean;
  readonly second?: number;
  /** Synced writes to that peer are slow at present. */
  readonly isYielding?: boolean;
  /** How much of its space is taken, from 0 to 1. Since feature level 4. */
  readonly usedPart?: number;
}

/** Options of {@link ChunkWriter.store}. */
export interface StoringOptions {
  /** `blockChecksums` of the bytes, when they are known. */
  readonly checksums?: readonly number[];
  /** Under which id the bytes are wanted: see {@link ChunkWriter.newChunk}. */
  readonly chunk?: ChunkId;
  /** Programs were told of the bytes: they may take all the space that is set aside for the {@link ReservationHolder}. */
  readonly usesReservation?: boolean;
  /** The bytes are those of small writes, whose programs soon have to wait for them. They pass bulk transfers. */
  readonly isUrgent?: boolean;
  readonly signal?: AbortSignal | undefined;
  /**
   * Called when all peers have answered that they have the bytes, which may be after the end of the call: the
   * memory may be used again. Never called when anything failed, since a connection may still be sending them.
   */
  readonly onTaken?: (() => void) | undefined;
}

/** Where a new chunk goes. */
interface Place extends WriteQuorum {
  readonly chunk: ChunkId;
  readonly peers: readonly PeerNumber[];
  /** Copies that the chunk is to have once all is well. */
  readonly copies: number;
  readonly class: CopyPolicy['class'];
}

/** A partition for a new chunk, with its replicas and those of them that are up. More `worth` is better, and then more `fit`. */
interface Candidate {
  readonly partition: number;
  readonly row: readonly PeerNumber[];
  readonly up: readonly PeerNumber[];
  readonly worth: number;
  readonly fit: number;
}

/** Stores chunks on all their replicas at once; enough durable copies make a write. */
export class ChunkWriter {
  /** Large chunks go through it. Tell it of slow syncs on this host. */
  readonly bulk = new BulkGate();
  readonly #cluster: ChunkCluster;
  readonly #nowMs: () => number;
  readonly #reservationHolder: ReservationHolder | undefined;
  readonly #writer: string;
  #counter: number;
  /** The second in which chunks are made, as their ids say. */
  #madeAt = 0;
  #partition = randomBytes(2).readUInt16LE() % PARTITION_COUNT;
  #unfinishedBytes = 0;
  /** Peers that said with their last copy that they have much free space, and when. */
  readonly #ampleAtMs = new Map<PeerNumber, number>();
  /** Peers whose last copy failed: they were full, or away. */
  readonly #failing = new Set<PeerNumber>();
  readonly #overdue = new OverduePeers(() => this.#nowMs());
  readonly #locality = new Locality();
  readonly #forwarding = new Forwarding();
  /** The most durable copies that a chunk has needed. */
  #neededMax = 1;
  #waiting: (() => void)[] = [];

  /** `nowMs`: milliseconds since the epoch. Only a mount has a `reservationHolder`: peers set space aside for it, and its own gets a copy. */
  constructor(
    cluster: ChunkCluster,
    nowMs = (): number => Date.now(),
    reservationHolder?: ReservationHolder,
  ) {
    this.#reservationHolder = reservationHolder;
    this.#cluster = cluster;
    this.#nowMs = nowMs;
    this.#writer = cluster.restriction?.writer ?? randomBytes(6).toString('hex');
    // All processes of a restricted client have one writer. Their random first counters and partitions keep their ids apart.
    this.#counter = cluster.restriction === undefined ? 0 : randomBytes(4).readUInt32LE();
  }

  /**
   * Resolves when the bytes (1 … LIMITS.chunkBytesMax) are flushed on `minReplicas` peers; copies to
   * the others go on in the background, and what they miss is made good by repair. The buffer may be
   * reused at once. Throws ENOSPC as soon as too few peers have space, NO_REPLICA when the bounded wait
   * is over, EINTR by the signal, CONFLICT for a rewrite as soon as one peer writes alone.
   */
  async write(
    bytes: Uint8Array,
    policy: CopyPolicy,
    signal?: AbortSignal,
  ): Promise<{ chunk: ChunkId; chunkLength: number }> {
    // Before anything is waited for: the caller may use its buffer again as soon as it has the promise.
    const own = Uint8Array.prototype.slice.call(bytes);
    return { chunk: await this.store(own, policy, { signal }), chunkLength: own.length };
  }

  /**
   * As {@link write}, of bytes that must not change until `onTaken`; resolves with the id under which they are.
   * That is `chunk`, when it is given, unless its peers are down, overdue or full.
   */
  async store(
    bytes: Uint8Array,
    policy: CopyPolicy,
    { chunk, usesReservation = false, isUrgent, signal, onTaken, checksums }: StoringOptions = {},
  ): Promise<ChunkId> {
    await this.#cluster.ready(signal);
    const isBulk = isUrgent !== true && bytes.length >= BULK_BYTES_MIN;
    const checked = { body: bytes, checksums: checksums ?? blockChecksums(bytes) };
    const wait = new BoundedWait(this.#cluster.operationWaitMs, signal);
    const full = new Set<PeerNumber>();
    let noSpace: HoldfastError | undefined;
    let hasFailed = false;
    for (let wanted = chunk; ; wanted = undefined) {
      const { map } = this.#cluster;
      if (policy.isRewrite === true && lonePeer(map.peers, policy.minReplicas) !== undefined)
        throw new HoldfastError('CONFLICT', 'these bytes would have one copy while a host is down');
      const isLastResort = usesReservation && noSpace !== undefined;
      const isAfterOutage = hasFailed && noSpace === undefined;
      const place =
        wanted === undefined
          ? this.#place(map, policy, full, { isLastResort, isAfterOutage })
          : this.#placeOfWanted(map, policy, wanted);
      if (noSpace !== undefined && place.peers.some((peer) => full.has(peer))) throw noSpace;
      const taken = hasFailed ? undefined : onTaken;
      const send = async (): Promise<void> => {
        while (this.#lacksSpace(bytes.length))
          await new Promise<void>((go) => this.#waiting.push(go));
        await this.#send(place, { checked, usesReservation }, full, taken);
      };
      try {
        await (isBulk ? this.bulk.run(send) : send());
        return place.chunk;
      } catch (error) {
        hasFailed = true;
        if (!(error instanceof HoldfastError)) throw error;
        if (error.code === 'ENOSPC') {
          // Others may have space, at once; each try finds one more that is full.
          noSpace = error;
          wait.check(error);
          continue;
        }
        if (error.kind === 'refusal') throw error;
        wait.check(error);
        await this.#cluster.refresh();
        await wait.pause(error);
      }
    }
  }

  /** An id for a chunk that is stored later. Throws UNREACHABLE before a map is known. */
  newChunk(policy: CopyPolicy): ChunkId {
    return this.#place(this.#cluster.map, policy, new Set()).chunk;
  }

  /** Whether the next chunk may be refused: too few peers said a moment ago that they have much free space. */
  get isShort(): boolean {
    return this.#amplePeers() < this.#neededMax;
  }

  /** Whether enough peers had much free space when they stored something a moment ago: a chunk may be stored later. */
  hasAmpleSpace(policy: CopyPolicy): boolean {
    return this.#amplePeers() >= policy.minReplicas && this.mayPromise(policy);
  }

  /**
   * False when the loss of one more peer would keep such chunks from being stored, while those of the usual two copies go on.
   * Promised ones would then take the space of all volumes, and keep their own from other hosts.
   * Also false when too few are up already.
   */
  mayPromise({ minReplicas }: CopyPolicy): boolean {
    if (minReplicas <= 2) return hasEnoughPeers(this.#cluster.map.peers, minReplicas);
    return this.#cluster.map.peers.filter(takesData).length > minReplicas;
  }

  /** False when a chunk would have to wait for a peer that has failed. */
  hasPeersFor({ minReplicas, isRewrite }: CopyPolicy): boolean {
    const { peers } = this.#cluster.map;
    if (isRewrite === true && lonePeer(peers, minReplicas) !== undefined) return false;
    return hasEnoughPeers(peers, minReplicas);
  }

  /** Only those that said so count: one that is full stores nothing, and so says nothing. */
  #amplePeers(): number {
    // Before the first copy there may be no map to look at.
    if (this.#ampleAtMs.size === 0) return 0;
    const nowMs = this.#nowMs();
    const { peers } = this.#cluster.map;
    const ample = peers.filter(({ state, number }) => {
      const agoMs = nowMs - (this.#ampleAtMs.get(number) ?? Number.NEGATIVE_INFINITY);
      return state === 'up' && agoMs >= 0 && agoMs <= LIMITS.spaceKnownMs;
    });
    const keepers = peers.filter(
      (peer) => takesData(peer) || (peer.state === 'down' && !peer.isWitness),
    );
    return areZonesEnough(ample, keepers) ? ample.length : Math.min(1, ample.length);
  }

  /** The id may have been chosen before a peer was found overdue. */
  #placeOfWanted(map: ClusterMap, policy: CopyPolicy, wanted: ChunkId): Place {
    const isPrompt = ({ peers, needed }: Place): boolean => this.#promptAmong(peers) >= needed;
    const place = placeOf(map, policy, wanted);
    if (isPrompt(place)) return place;
    const other = this.#place(map, policy, new Set());
    return isPrompt(other) ? other : place;
  }

  #promptAmong(peers: readonly PeerNumber[]): number {
    return peers.filter((peer) => !this.#overdue.isAvoided(peer)).length;
  }

  /**
   * A new chunk in the next partition whose replicas are all up, in time and have space, if there is one nearby. Among
   * those, Locality decides. `isLastResort`:
   * all partitions are searched for one with enough such replicas, since only a few peers may have set space aside.
   * `isAfterOutage`: replicas that are down are asked too. The map says whom the system shard's leader reaches, not this host.
   */
  #place(
    map: ClusterMap,
    { replicas, minReplicas, class: diskClass }: CopyPolicy,
    full: ReadonlySet<PeerNumber>,
    { isLastResort = false, isAfterOutage = false } = {},
  ): Place {
    const up = new Set(
      map.peers
        .filter(({ state, number }) => state === 'up' && !full.has(number))
        .map(({ number }) => number),
    );
    // A volume with one copy would depend on one disk, for its speed and for all of its data.
    const own = replicas > 1 ? this.#reservationHolder && this.#cluster.identity.number : undefined;
    const rating = this.#locality.rating(up, own, this.#nowMs());
    let best: Candidate | undefined;
    const nearby = PARTITION_TRIES + (own === undefined ? 0 : TRIES_PER_PEER * up.size);
    const triesMax = isLastResort && up.size >= minReplicas ? PARTITION_COUNT : nearby;
    for (let i = 0; i < triesMax; i++) {
      this.#partition = (this.#partition + PARTITION_STRIDE) % PARTITION_COUNT;
      const row = placementOf(map, this.#partition as PartitionId).replicas.slice(0, replicas);
      const alive = row.filter((peer) => up.has(peer));
      // Enough that are up come first, then many that are in time.
      const worth =
        alive.length < row.length && !writeQuorum(map, minReplicas, row).isEnough(alive)
          ? alive.length - replicas
          : this.#promptAmong(alive);
      const fit = rating.of(alive);
      if (best === undefined || (worth - best.worth || fit - best.fit) > 0)
        best = { partition: this.#partition, row, up: alive, worth, fit };
      if (best.worth === best.row.length && best.fit === rating.best) break;
      if (i >= nearby && best.up.length >= minReplicas && best.worth >= 0) break;
    }
    if (best === undefined || best.row.length === 0) {
      throw new HoldfastError('NO_REPLICA', 'the cluster map places no replica for new chunks');
    }
    const quorum = writeQuorum(map, minReplicas, best.row);
    return {
      chunk: this.#newChunk(best.partition as PartitionId),
      // A peer that is down would only be waited for; repair gives it its copy when it is back.
      peers: quorum.isEnough(best.up) && !isAfterOutage ? best.up : best.row,
      ...quorum,
      copies: replicas,
      class: diskClass,
    };
  }

  /** Never goes back, nor below what was fenced. */
  #newChunk(partition: PartitionId): ChunkId {
    this.#madeAt = Math.max(this.#madeAt, Math.floor(this.#nowMs() / 1000));
    const chunk = makeChunkId(partition, this.#writer, this.#counter++, this.#madeAt);
    if (this.#counter > CHUNK_NUMBERS_MAX) {
      this.#counter = 0;
      this.#madeAt += 1;
    }
    return chunk;
  }

  /**
   * A chunk of this writer was refused, since those made before a second are not to be named any more:
   * those that are made from now on are of that second, or later. 0: it was not that.
   */
  fenced(before: number): void {
    this.#madeAt = Math.max(this.#madeAt, before);
  }

  /** `full`: gets the peers that have no space. */
  async #send(
    place: Place,
    {
      checked,
      usesReservation,
    }: { readonly checked: CheckedBytes; readonly usesReservation: boolean },
    full: Set<PeerNumber>,
    onTaken: (() => void) | undefined,
  ): Promise<void> {
    const { chunk, needed, isEnough } = place;
    const bytes = checked.body;
    if (place.peers.length < needed)
      throw new HoldfastError(
        'NO_REPLICA',
        `${needed} copies are needed, and too few peers take data; start or replace the others, or lower min-replicas`,
      );
    const peers = this.#overdue.toSendTo(place.peers, isEnough, this.#failing);
    // Copies of a refused chunk keep their space for a day. So when it depends on failing peers, these are asked first.
    const sound = peers.filter((peer) => !this.#failing.has(peer));
    const later = isEnough(sound) ? [] : sound;
    const mayGoOn = Promise.withResolvers<boolean>();
    this.#neededMax = Math.max(this.#neededMax, needed);
    this.#unfinishedBytes += bytes.length;
    const pin = place.class !== undefined && place.class !== 'auto' && { class: place.class };
    const asked = { chunk, copies: place.copies, ...pin, ...this.#claim(usesReservation) };
    const copyTo = this.#plan(asked, checked, peers);
    const durable: PeerNumber[] = [];
    let left = peers;
    const failures: unknown[] = [];
    await new Promise<void>((resolve, reject) => {
      const copies = peers.map(async (peer) => {
        if (later.includes(peer) && !(await mayGoOn.promise)) return;
        const copy = this.#overdue.copyBegan(peer, bytes.length);
        try {
          await copyTo(peer);
          this.#overdue.copyEnded(copy, 'stored');
          this.#failing.delete(peer);
          durable.push(peer);
          if (isEnough(durable)) resolve();
          if (isEnough([...durable, ...later])) mayGoOn.resolve(true);
        } catch (error) {
          this.#ampleAtMs.delete(peer);
          this.#overdue.copyEnded(copy, codeOf(error) === 'DEADLINE' ? 'overdue' : 'failed');
          this.#failing.add(peer);
          if (codeOf(error) === 'ENOSPC') full.add(peer);
          if (codeOf(error) === 'STALE_MAP') void this.#cluster.refresh();
          failures.push(error);
          left = left.filter((other) => other !== peer);
          if (isEnough(left)) return;
          mayGoOn.resolve(false);
          reject(tooFew(chunk, { durable: durable.length, needed }, failures));
        }
      });
      void Promise.all(copies).then(() => {
        this.#finished(bytes.length);
        if (failures.length === 0) onTaken?.();
      });
    });
  }

  /** A chunk that is not promised may use the share too, or a disk would seem full early. It leaves space for what is owed. */
  #claim(usesReservation: boolean): { claim?: { holder: string; keepBytes: number } } {
    if (this.#reservationHolder === undefined) return {};
    const { holder, owedBytes } = this.#reservationHolder;
    // Peers know a promised chunk by the 0.
    return { claim: { holder, keepBytes: usesReservation ? 0 : Math.max(1, owedBytes()) } };
  }

  /** Returns the function that makes the copy on each of the peers. */
  #plan(
    asked: { readonly chunk: ChunkId; readonly copies: number },
    checked: CheckedBytes,
    peers: readonly PeerNumber[],
  ): (peer: PeerNumber) => Promise<void> {
    const { identity, restriction } = this.#cluster;
    const calls: CopyCalls = {
      send: async (peer, forward) => {
        const header = { ...asked, epoch: this.#cluster.map.epoch, ...(forward && { forward }) };
        this.#stored(peer, await this.#call(peer, 'chunk.write', header, checked));
      },
      forwarded: async (peer, through) => {
        const header = { chunk: asked.chunk, to: peer };
        this.#stored(peer, await this.#call(through, 'chunk.forwarded', header));
      },
    };
    const areSound = peers.every((peer) => !this.#failing.has(peer));
    const mayForward = areSound && restriction === undefined;
    const remote = peers.filter((peer) => peer !== identity.number);
    const how = { bytes: checked.body.length, mayForward };
    const copyRemote = this.#forwarding.plan(remote, how, calls);
    return (peer) => (peer === identity.number ? calls.send(peer) : copyRemote(peer));
  }

  async #call(
    peer: PeerNumber,
    method: string,
    header: object,
    checked?: CheckedBytes,
  ): Promise<StoredAnswer> {
    const connection = this.#cluster.connections.to(peer, 'bulk');
    if (connection === undefined)
      throw new HoldfastError('UNREACHABLE', `the address of peer ${peer} is not known`);
    const options = { ...checked, deadlineMs: LIMITS.chunkWriteMs };
    return (await connection.call<StoredAnswer>(method, header, options)).header;
  }

  #stored(
    peer: PeerNumber,
    { hasAmpleSpace, second = 0, isYielding, usedPart }: StoredAnswer,
  ): void {
    if (usedPart !== undefined) this.#locality.told(peer, usedPart, this.#nowMs());
    if (isYielding === true) this.bulk.slowed();
    // A promised chunk cannot be written again if a shard finds it too old. So a clock that is behind is overridden by the peers'.
    if (this.#reservationHolder !== undefined && second > 0 && second < CHUNK_NUMBERS_MAX)
      this.fenced(Math.floor(second));
    if (hasAmpleSpace === true) this.#ampleAtMs.set(peer, this.#nowMs());
    else this.#ampleAtMs.delete(peer);
  }

  #lacksSpace(bytes: number): boolean {
    return this.#unfinishedBytes > 0 && this.#unfinishedBytes + bytes > LIMITS.unfinishedBytesMax;
  }

  #finished(bytes: number): void {
    this.#unfinishedBytes -= bytes;
    for (const wake of this.#waiting.splice(0)) wake();
  }
}

/** Where a chunk of this id goes. */
function placeOf(map: ClusterMap, policy: CopyPolicy, chunk: ChunkId): Place {
  const { replicas, minReplicas } = policy;
  const row = placementOf(map, partitionOf(chunk)).replicas.slice(0, replicas);
  const up = row.filter((peer) => map.peers.some((n) => n.number === peer && n.state === 'up'));
  const quorum = writeQuorum(map, minReplicas, row);
  return {
    chunk,
    peers: quorum.isEnough(up) ? up : row,
    ...quorum,
    copies: replicas,
    class: policy.class,
  };
}

/** The failure of a write: a refusal that none of the peers will take back, else an outage. */
function tooFew(
  chunk: ChunkId,
  { durable, needed }: { durable: number; needed: number },
  failures: readonly unknown[],
): HoldfastError {
  const cause = failures[0];
  const final = failures.find(
    (failure): failure is HoldfastError =>
      failure instanceof HoldfastError &&
      failure.kind === 'refusal' &&
      failure.code !== 'CHUNK_FREED',
  );
  const text = cause instanceof Error ? cause.message : String(cause);
  return new HoldfastError(
    final?.code ?? 'NO_REPLICA',
    `chunk ${chunk}: ${durable} of ${needed} needed copies are durable${durable < needed ? '' : ', all in one zone'} (${text})`,
    { cause },
  );
}
