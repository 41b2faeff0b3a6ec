/** The entry to the library: connects to a cluster and offers its volumes, snapshots, repositories and file system. */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  ChunkReader,
  ChunkWriter,
  memoryForSegment,
  ReadReports,
  SegmentCache,
} from '@holdfast/chunks';
import { type IntentSink, openIntentLog } from '@holdfast/intent-log/stream';
import { budgeted } from '@holdfast/memory/budget';
import { emptyWhenIdle } from '@holdfast/memory/idle';
import {
  type ClusterMap,
  type FileSystem,
  HoldfastError,
  type IntentLogId,
  membersOf,
  type PeerNumber,
  type ShardId,
  type SharedMemoryUse,
  SYSTEM_SHARD,
  takesData,
  type ViewAnswers,
  type VolumeNumber,
  type WatchView,
} from '@holdfast/protocol';
import { keepTrying } from '@holdfast/runtime';
import { HookCalls } from './admin/hooks.ts';
import { type CallRegistry, registryCaller } from './admin/registry-calls.ts';
import { Repositories } from './admin/repositories.ts';
import { Snapshots } from './admin/snapshots.ts';
import { Volumes } from './admin/volumes.ts';
import { CertificateWatch } from './cluster/certificate-watch.ts';
import { Cluster } from './cluster/cluster.ts';
import type { ClientIdentity } from './cluster/identity.ts';
import { missingPeers } from './cluster/missing-peers.ts';
import { SavedMap } from './cluster/saved-map.ts';
import { loadIdentityKeepingSpare, loadIdentityOrSpare } from './cluster/spare-identity.ts';
import { ClusterFileSystem } from './file-system/cluster-file-system.ts';
import { addressOf } from './file-system/file-data.ts';
import type { ListAccess } from './file-system/volume-list.ts';
import { spaceOfPeers } from './free-space/statfs.ts';
import { FileJournal, MemoryJournal } from './session/request-journal.ts';
import { SessionEnds } from './session/session-ends.ts';
import { SnapshotNumbers } from './snapshots/snapshot-numbers.ts';
import { withSnapshots } from './snapshots/with-snapshots.ts';
import { type DelegationStatus, type NoticeHeader, OpenVolumes } from './volume/open-volumes.ts';
import { wallClockNs } from './wall-clock.ts';
import { DirtyChunks } from './write-back/data/dirty-chunks.ts';
import { ChangeLog } from './write-back/journal/change-log.ts';

/** Milliseconds for which an answer about free space is good enough for statfs. */
const SPACE_VALID_MS = 5_000;

/** Options of {@link ClusterClient.connect}. */
export interface ClusterClientOptions {
  /** Directory written by `holdfast init` or `join`; or give `identity`. */
  readonly dataDirectory?: string;
  readonly identity?: ClientIdentity;
  /** See ClusterOptions.part. */
  readonly part?: string;
  /** More addresses (host:port) to try first. */
  readonly addresses?: readonly string[];
  /** Milliseconds that an operation waits for a quorum; 0: for ever. Default 30,000. */
  readonly operationWaitMs?: number;
  /**
   * Directory (best on tmpfs) for what a successor process needs to serve the same nodes: the
   * journal of requests in flight, the numbers of snapshots and a copy of the identity. Without it,
   * this state is kept in memory.
   */
  readonly journalDirectory?: string;
  /**
   * Bytes of the chunk cache, not counting prefetched ones. The default is a part of the host's
   * memory. A program that reads everything once needs little.
   */
  readonly cacheBytes?: number;
  /** Name under which the session is known; the name that the cluster has for this host by default. */
  readonly host?: string;
  /** Whether this host is being upgraded now. Shards then wait longer for the journal's next process. */
  readonly isUpgrading?: () => boolean;
  /** See OpenVolumesOptions.isInUse. */
  readonly isInUse?: (volume: VolumeNumber) => boolean;
  /** Who may enter the list of volumes where the kernel checks it. Default: everybody. */
  readonly listAccess?: ListAccess;
  /** See OpenVolumesOptions.onChanged. */
  readonly onChanged?: (volume: VolumeNumber) => void;
  /** Called with the reason when a shard has refused acknowledged changes. */
  readonly onChangesLost?: (volume: VolumeNumber, reason: unknown) => void;
  /**
   * Called with the place where an earlier process's unsent changes are damaged. They are lost, and
   * open files become stale.
   */
  readonly onChangesDamaged?: (where: string) => void;
  /**
   * Called when a program is refused a shared memory file that another host uses, at most once a
   * minute for each file.
   */
  readonly onSharedMemoryRefused?: (volume: string, use: SharedMemoryUse) => void;
}

/** Options of {@link ClusterClient.watchCertificate}. */
export interface CertificateOptions {
  /**
   * Gets a new certificate into the data directory by way of peers at these addresses (host:port of
   * gRPC). Called only on a host that is a client: a peer renews that of its own host.
   */
  readonly renew: (addresses: readonly string[]) => Promise<void>;
  readonly report: (event: string, fields: Readonly<Record<string, unknown>>) => void;
}

/** Bytes of chunks that are kept in memory. */
const CACHE_BYTES = budgeted(96 * 2 ** 20);

/** Below feature level 3, peers keep no intent logs, and each `fsync` is a commit. */
async function openLogOn(cluster: Cluster, peer: PeerNumber, id: IntentLogId): Promise<IntentSink> {
  if (cluster.level < 3) throw new HoldfastError('ENOSYS', 'intent logs need feature level 3');
  const client = cluster.connections.to(peer, 'intents');
  if (client === undefined) throw new HoldfastError('UNREACHABLE');
  return openIntentLog(client, id);
}

/** The owner of the space reservations. The next process with this journal inherits them. */
function holderOf(host: string, journalDirectory: string): string {
  return createHash('sha256').update(`${host}\0${journalDirectory}`).digest('hex').slice(0, 16);
}

/** The part of a client that has a session. */
interface Files {
  readonly volumes: OpenVolumes;
  readonly fileSystem: FileSystem;
  readonly snapshotNumbers: SnapshotNumbers;
}

/** A program's connection to a cluster. */
export class ClusterClient {
  readonly cluster: Cluster;
  /** Any method of the table of calls. The objects below add a cache, or the steps that make a change safe to repeat. */
  readonly call: CallRegistry;
  readonly volumes: Volumes;
  readonly snapshots: Snapshots;
  readonly repositories: Repositories;
  readonly hooks: HookCalls;
  readonly #reads: ReadReports;
  readonly #options: ClusterClientOptions;
  /** The voters of each shard, kept until the map changes: each `fsync` asks for them. */
  readonly #voters = new Map<ShardId, { map: ClusterMap; peers: readonly PeerNumber[] }>();
  readonly #sessionEnds = new SessionEnds();
  /** Made at the first use of a volume's files. */
  #files: Files | undefined;
  #stopEmptying: (() => void) | undefined;
  #certificate: CertificateWatch | undefined;

  private constructor(cluster: Cluster, options: ClusterClientOptions) {
    this.cluster = cluster;
    this.#reads = new ReadReports(cluster);
    this.call = registryCaller(cluster);
    this.volumes = new Volumes(cluster);
    this.repositories = new Repositories(cluster);
    this.hooks = new HookCalls(this.call);
    this.snapshots = new Snapshots({
      cluster,
      volumes: this.volumes,
      view: (volume, view, signal) =>
        this.#opened.volumes.session.view(addressOf(volume), view, signal),
    });
    this.#options = options;
  }

  /** Connects; resolves once a peer has answered. Throws NOT_FOUND without an identity, UNREACHABLE when no peer answers in time. */
  static async connect(options: ClusterClientOptions): Promise<ClusterClient> {
    const client = await ClusterClient.create(options);
    await client.cluster.ready();
    return client;
  }

  /** Like {@link connect} but does not wait for any peer: operations will. */
  static async create(options: ClusterClientOptions): Promise<ClusterClient> {
    const loaded =
      options.identity ??
      (await loadIdentityOrSpare(requireDirectory(options), options.journalDirectory));
    const addresses = [...new Set([...(options.addresses ?? []), ...loaded.addresses])];
    const { dataDirectory } = options;
    const hasNoPeer = dataDirectory !== undefined && loaded.number === undefined;
    const saved = hasNoPeer ? new SavedMap(dataDirectory, loaded) : undefined;
    let client: ClusterClient | undefined;
    const cluster = new Cluster({
      identity: { ...loaded, addresses },
      part: options.part,
      onDoubt: () => {
        if (client !== undefined && dataDirectory !== undefined) client.#watch().hurry();
      },
      ...(saved && { saveMap: (map) => saved.offer(map) }),
      ...(options.operationWaitMs === undefined
        ? {}
        : { operationWaitMs: options.operationWaitMs }),
      onNotice: (method, header) => {
        if (client !== undefined && method === 'session.notice')
          client.#files?.volumes.notice(header as NoticeHeader);
      },
    });
    client = new ClusterClient(cluster, options);
    return client;
  }

  /**
   * For long-running processes: keeps the certificate valid until {@link close} or {@link abandon}.
   */
  watchCertificate(options: CertificateOptions): void {
    this.#certificate?.close();
    this.#certificate = undefined;
    this.#watch(options).hurry();
  }

  /** Without options it only takes up what other processes have written: also a command may outlast an authority. */
  #watch({ renew, report = () => {} }: Partial<CertificateOptions> = {}): CertificateWatch {
    const { tls, identity } = this.cluster;
    const dataDirectory = requireDirectory(this.#options);
    const renewHere = async (): Promise<void> => {
      await this.cluster.ready();
      const up = this.cluster.map.peers.filter(({ state }) => state === 'up');
      await renew?.(up.map(({ grpcAddress }) => grpcAddress));
    };
    this.#certificate ??= new CertificateWatch({
      tls,
      authority: () => this.cluster.authority,
      read: async () =>
        (await loadIdentityKeepingSpare(dataDirectory, this.#options.journalDirectory)).tls,
      use: (fresh) => this.cluster.useCertificate(fresh),
      ...(identity.role === 'node' || renew === undefined ? {} : { renew: renewHere }),
      now: () => Date.now(),
      random: () => Math.random(),
      report,
    });
    return this.#certificate;
  }

  /** The namespace; made at the first call, with a session of its own. */
  fileSystem(): FileSystem {
    return this.#opened.fileSystem;
  }

  /**
   * Asks a volume's shard on behalf of a watcher. A peek shows this client's own changes, which are sent first. Throws ESTALE or
   * ENOENT if the volume is gone, and outages.
   */
  async watch<V extends WatchView>(volume: VolumeNumber, view: V): Promise<ViewAnswers[V['view']]> {
    const record = this.volumes.knownByNumber(volume) ?? (await this.volumes.byNumber(volume));
    const { volumes } = this.#opened;
    const source = view.view.startsWith('peek') ? volumes : volumes.session;
    return source.view(addressOf(record), view);
  }

  /**
   * Runs `work` with write-back for a volume, as a mount has it, and resolves when all its changes
   * are committed. After a failure they are missing from one point on (P2), provided that the work
   * has no call in flight when it ends. The work never continues after a rollback, or in another
   * session, which would not have its locks. Run one at a time for each volume. Throws the work's
   * errors, outages, ROLLED_BACK and SESSION_EXPIRED.
   */
  async inBulk<T>(volume: VolumeNumber, work: () => Promise<T>): Promise<T> {
    const record = this.volumes.knownByNumber(volume) ?? (await this.volumes.byNumber(volume));
    return this.#opened.volumes.of(record).changes.inBulk(work);
  }

  /**
   * Returns a signal that aborts with `signal`, or with SESSION_EXPIRED when this client's session
   * for the volume ends. Work under a lock needs it, or it would continue in the next session while
   * somebody else has the lock.
   */
  untilSessionEnds(volume: VolumeNumber, signal?: AbortSignal): AbortSignal {
    const end = this.#sessionEnds.signalOf(volume);
    return signal === undefined ? end : AbortSignal.any([signal, end]);
  }

  /**
   * Resumes an earlier process's sessions, so that the shards can recall its delegations. Otherwise
   * other hosts would wait for those while this process is idle. Call it once the open files are
   * known again. Waits out outages.
   */
  async resumeSessions(): Promise<void> {
    const isClosed = (): boolean => this.cluster.connections.isClosed;
    await keepTrying(() => this.cluster.ready(), isClosed);
    if (isClosed()) return;
    const shards = this.cluster.map.shards.filter(({ shard }) => shard !== SYSTEM_SHARD);
    await Promise.all(shards.map(async ({ shard }) => this.#files?.volumes.session.resume(shard)));
  }

  /** Sends a heartbeat to each shard now. Ignores outages. */
  async sendHeartbeats(): Promise<void> {
    await this.#files?.volumes.session.sendHeartbeats();
  }

  get #opened(): Files {
    this.#files ??= this.#openFiles();
    return this.#files;
  }

  #openFiles(): Files {
    const { cacheBytes = CACHE_BYTES, journalDirectory } = this.#options;
    const { volumes, contents } = this.#openVolumes(cacheBytes);
    const live = new ClusterFileSystem({
      volumes,
      clusterSpace: cachedFor(SPACE_VALID_MS, () => this.space()),
      close: () => this.close(),
      onSharedMemoryRefused: this.#options.onSharedMemoryRefused,
      listAccess: this.#options.listAccess,
    });
    const numbers = new SnapshotNumbers(journalDirectory && join(journalDirectory, 'snapshots'));
    const fileSystem = withSnapshots({
      live,
      session: volumes,
      volumes: this.volumes,
      numbers,
      sink: contents,
      source: contents,
      cacheBytes,
      nowMs: () => performance.now(),
    });
    return { volumes, fileSystem, snapshotNumbers: numbers };
  }

  #openVolumes(cacheBytes: number): { volumes: OpenVolumes; contents: DirtyChunks } {
    const { cluster, volumes: records } = this;
    const { journalDirectory, host = cluster.identity.name, isUpgrading } = this.#options;
    const journal = journalDirectory ? new FileJournal(journalDirectory) : new MemoryJournal();
    const log = new ChangeLog(journalDirectory, {
      sessionOf: (shard) => volumes.session.idWith(shard),
    });
    // Without a journal there are no dirty chunks, so short-lived clients reserve no space.
    const holder = journalDirectory && holderOf(cluster.identity.name, journalDirectory);
    const owedBytes = (): number => contents.dirtyBytes + log.unsentBytes;
    const reservations = holder ? { holder, owedBytes } : undefined;
    const writer = new ChunkWriter(cluster, () => Date.now(), reservations);
    const source = new SegmentCache(new ChunkReader(cluster, memoryForSegment), cacheBytes);
    this.#stopEmptying = emptyWhenIdle(() => {
      source.empty();
      volumes.emptyCaches();
    });
    const contents: DirtyChunks = new DirtyChunks({
      directory: journalDirectory && join(journalDirectory, 'dirty'),
      writer,
      source,
      // Only a mount has a journal. Backups and exports must not make data warm.
      onRead: journalDirectory === undefined ? undefined : (chunk) => this.#reads.note(chunk),
      isWriteBack: ({ number }) => volumes.get(number)?.delegation.isWritable === true,
      policyOf: (volume) => records.recentPolicy(volume) ?? records.policyOf(volume),
      notes: log.chunkNotes,
    });
    const boot = readFileSync('/proc/sys/kernel/random/boot_id', 'latin1').trim();
    const volumes: OpenVolumes = new OpenVolumes({
      records,
      restriction: cluster.restriction,
      session: { cluster, journal, host, boot, isUpgrading, nowNs: wallClockNs },
      writeBack: {
        log,
        contents,
        isForBulkOnly: journalDirectory === undefined,
        intents: {
          open: (peer, id) => openLogOn(cluster, peer, id),
          onSlow: () => writer.bulk.slowed(),
          votersOf: (shard) => this.#votersOf(shard),
        },
        mayPack: (volume) => {
          const policy = records.knownByNumber(volume)?.policy;
          return policy === undefined || writer.mayPromise(policy);
        },
        onDamage: this.#options.onChangesDamaged,
      },
      chunks: {
        sink: contents,
        source: contents,
        cacheBytes,
        sparesLog: ({ shard }) =>
          cluster.singleSince !== undefined && !volumes.session.hasAmpleSpace(shard),
        usesWriteBack: (volume, node) => {
          const policy = contents.usesWriteBack(volume) && records.recentPolicy(volume.number);
          return policy ? volumes.writeBack.mayGather(node, policy.minReplicas) : false;
        },
      },
      isInUse: this.#options.isInUse,
      onChanged: this.#options.onChanged,
      onChangesLost: this.#options.onChangesLost,
      onSessionEnded: (ended) => this.#sessionEnds.ended(ended),
    });
    return { volumes, contents };
  }

  /** The voters of a shard: this host's peer first, then those that are up. A witness may be slow or far away. */
  #votersOf(shard: ShardId): readonly PeerNumber[] {
    const { map, identity } = this.cluster;
    const known = this.#voters.get(shard);
    if (known?.map === map) return known.peers;
    const rank = (peer: PeerNumber): number => {
      if (peer === identity.number) return 0;
      const record = map.peers.find(({ number }) => number === peer);
      if (record?.state !== 'up') return 3;
      return record.isWitness === true ? 2 : 1;
    };
    const peers = membersOf(map, shard).toSorted((one, other) => rank(one) - rank(other));
    this.#voters.set(shard, { map, peers });
    return peers;
  }

  /** See {@link missingPeers}. */
  missingPeers(isPatient: boolean): Promise<string | undefined> {
    return missingPeers(this.cluster, isPatient).catch((error: unknown) => {
      void this.cluster.refresh(); // so that the next call has a map
      throw error;
    });
  }

  /** Bytes that files may use on the present peers when kept in three copies (or as many as there are peers). */
  async space(): Promise<{ totalBytes: number; freeBytes: number }> {
    await this.cluster.ready();
    const peers = this.cluster.map.peers.filter(takesData);
    const spaces = await Promise.allSettled(peers.map((peer) => this.#spaceOf(peer.number)));
    const known = spaces
      .filter((result) => result.status === 'fulfilled')
      .map((result) => result.value);
    return spaceOfPeers(known, peers.length);
  }

  async #spaceOf(peer: PeerNumber): Promise<Space> {
    const connection = this.cluster.connections.to(peer, 'meta');
    if (connection === undefined) throw new HoldfastError('UNREACHABLE');
    return (await connection.call<Space>('chunk.space', {}, { deadlineMs: 2_000 })).header;
  }

  /** This client's delegations and unsent changes, for monitoring. */
  get holdings(): DelegationStatus {
    return this.#opened.volumes.holdings;
  }

  /**
   * Whether a volume has changes that only this host has. Inside a listener for stale handles, it
   * says whether such changes are being lost.
   */
  hasUnsent(volume: VolumeNumber): boolean {
    return this.#files?.volumes.get(volume)?.changes.hasUnsent === true;
  }

  /**
   * Resolves when the cluster has applied all earlier changes to files. Throws outages, and
   * SESSION_EXPIRED if they are lost.
   */
  async sync(): Promise<void> {
    await this.#files?.volumes.writeBack.syncAll();
  }

  /** Has the kernel drop all that it caches under delegations. Later answers may not be cached. */
  async stopCaching(): Promise<void> {
    await this.#files?.volumes.stopCaching();
  }

  /** Flushes, and returns this host's write delegations. A mount must {@link stopCaching} first. */
  async release(): Promise<void> {
    await this.#files?.volumes.release();
  }

  /**
   * Reports the pending access times, and resolves when that has succeeded or failed. It waits for
   * hosts that cache those files.
   */
  async tellAccesses(): Promise<void> {
    await this.#files?.volumes.tellAccesses();
  }

  /** Ends the session and every connection. */
  async close(): Promise<void> {
    this.#certificate?.close();
    this.#reads.close();
    await this.#files?.volumes.close();
    this.#files?.snapshotNumbers.close();
    this.#stopEmptying?.();
    await this.cluster.close();
  }

  /** Closes the connections, but leaves the session to the journal's next process. */
  async abandon(): Promise<void> {
    this.#certificate?.close();
    this.#reads.close();
    this.#files?.volumes.abandon();
    this.#files?.snapshotNumbers.close();
    this.#stopEmptying?.();
    await this.cluster.close();
  }
}

interface Space {
  readonly totalBytes: number;
  readonly freeBytes: number;
}

function requireDirectory(options: ClusterClientOptions): string {
  if (options.dataDirectory !== undefined) return options.dataDirectory;
  throw new HoldfastError('BAD_REQUEST', 'give a data directory or an identity');
}

function cachedFor<T>(validMs: number, ask: () => Promise<T>): () => Promise<T> {
  let until = 0;
  let answer: Promise<T> | undefined;
  return () => {
    if (answer === undefined || performance.now() > until) {
      until = performance.now() + validMs;
      answer = ask().catch((error: unknown) => {
        answer = undefined;
        throw error;
      });
    }
    return answer;
  };
}
