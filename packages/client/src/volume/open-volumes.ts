/** The volumes that a client uses, with the session and the caches that they share. */
import {
  BESIDE_DELEGATION,
  HoldfastError,
  type InodeNumber,
  LIMITS,
  type NodeReference,
  type Operation,
  type OperationAnswer,
  type RequestContext,
  ROOT_INODE,
  type SessionId,
  type SessionNotice,
  type ShardId,
  type View,
  type ViewAnswers,
  type VolumeNumber,
  type VolumeRecord,
  type WhyStale,
} from '@holdfast/protocol';
import { keepTrying } from '@holdfast/runtime';
import type { Volumes } from '../admin/volumes.ts';
import { DetailCache } from '../cache/detail-cache.ts';
import { WINDOW_BYTES } from '../cache/extent-cache.ts';
import { Invalidations } from '../cache/invalidations.ts';
import { LiveListings } from '../cache/live-listings.ts';
import { MetadataCaches } from '../cache/metadata-caches.ts';
import { contentsChangedBy } from '../cache/write-set.ts';
import type { Restriction } from '../cluster/restriction.ts';
import { addressOf, FileData, type FileDataOptions } from '../file-system/file-data.ts';
import { FilesInUse } from '../file-system/files-in-use.ts';
import { Session, type SessionOptions, type VolumeAddress } from '../session/session.ts';
import { isOutage, leaveRefusal } from '../write-back/outcomes.ts';
import { WriteBack, type WriteBackOptions } from '../write-back/write-back.ts';
import { OpenVolume, type OpenVolumeOptions } from './open-volume.ts';

/** What {@link OpenVolumes} works with. */
export interface OpenVolumesOptions {
  readonly session: Pick<
    SessionOptions,
    'cluster' | 'journal' | 'host' | 'boot' | 'isUpgrading' | 'nowNs'
  >;
  readonly writeBack: Omit<WriteBackOptions, 'session' | 'onLost' | 'beforeOthersRead' | 'nowNs'>;
  readonly chunks: Pick<
    FileDataOptions,
    'sink' | 'source' | 'cacheBytes' | 'usesWriteBack' | 'sparesLog'
  >;
  /** Absent for a host that may use all volumes. */
  readonly restriction?: Restriction | undefined;
  /** The volumes' records in the registry. */
  readonly records: Volumes;
  /** Whether this host must keep a volume with access 'single', although no file is open there. */
  readonly isInUse?: ((volume: VolumeNumber) => boolean) | undefined;
  /** Called with the reason when a shard has refused acknowledged changes. */
  readonly onChangesLost?: ((volume: VolumeNumber, reason: unknown) => void) | undefined;
  /** Called when another host has changed a volume without recalling this one's read delegation. */
  readonly onChanged?: ((volume: VolumeNumber) => void) | undefined;
  /** Called with the volumes of a shard that has ended the session. */
  readonly onSessionEnded?: (volumes: readonly VolumeNumber[]) => void;
}

/** A notice as it arrives on a connection. */
export interface NoticeHeader {
  readonly shard: ShardId;
  readonly session: SessionId;
  readonly notice: SessionNotice;
}

/** A client's write delegations, unsent changes and counters, for monitoring. */
export interface DelegationStatus {
  /** Volumes with a write delegation of the whole or of a subtree. */
  readonly delegatedVolumes: number;
  /** Subtree delegations, of directories and of files. */
  readonly delegatedDirectories: number;
  /** Changes that were acknowledged to programs but not yet sent to the shards. */
  readonly unsentChanges: number;
  /** Bytes of those changes, and of contents that are not stored yet. */
  readonly dirtyBytes: number;
  readonly recalls: number;
  /** Answers about inodes in no-cache subtrees. */
  readonly noCacheAnswers: number;
}

/** Opens each volume at its first use, and passes on to it what the shards tell the session. */
export class OpenVolumes {
  readonly session: Session;
  readonly writeBack: WriteBack;
  readonly data: FileData;
  readonly inUse: FilesInUse;
  readonly invalidations: Invalidations;
  readonly records: Volumes;
  readonly #options: OpenVolumesOptions;
  readonly #shared: OpenVolumeOptions;
  readonly #open = new Map<VolumeNumber, OpenVolume>();
  /** Volumes in which an earlier process has left files open. */
  readonly #reopened = new Set<VolumeNumber>();
  #recalls = 0;
  #isCachingStopped = false;
  #isClosed = false;

  constructor(options: OpenVolumesOptions) {
    this.#options = options;
    const { records } = options;
    this.records = records;
    this.session = this.#makeSession();
    const known = ({ volume, ino }: NodeReference) => this.get(volume)?.metadata.known(ino);
    this.data = new FileData({
      ...options.chunks,
      session: this,
      isCached: ({ volume, ino }) => this.get(volume)?.metadata.isCached(ino) === true,
      cachedAttributes: known,
      isDelegated: ({ volume, ino }) => this.get(volume)?.delegation.covers(ino) === true,
      refresh: async (volume) => this.get(volume)?.changes.transitions.refresh(),
    });
    this.invalidations = new Invalidations({ data: this.data, volumes: records });
    this.inUse = new FilesInUse({
      release: (volume, inos) => this.#releaseOrphans(volume, inos),
      isContended: (volume) => this.get(volume)?.delegation.hasNoCache === true,
      prune: (nodes) => this.invalidations.prune(nodes),
      nowMs: () => performance.now(),
    });
    this.writeBack = new WriteBack({
      ...options.writeBack,
      session: this.session,
      beforeOthersRead: (volume) => this.invalidations.tell({ what: 'delegation-ends', volume }),
      onLost: (volume, reason) => {
        options.onChangesLost?.(volume, reason);
        void this.#makeStale(volume, 'session-ended');
      },
      nowNs: options.session.nowNs,
    });
    const { session, writeBack, invalidations, inUse } = this;
    const caches = {
      metadata: new MetadataCaches(),
      details: new DetailCache(known),
      listings: new LiveListings(),
    };
    this.#shared = { session, writeBack, invalidations, inUse, records, caches };
    // Send an earlier process's unsent changes first.
    for (const address of options.writeBack.log.volumes) this.at(address);
  }

  #makeSession(): Session {
    return new Session({
      ...this.#options.session,
      volumesOf: (shard) => this.records.numbersIn(shard),
      onNotice: (shard, notice) => this.#noticed(shard, notice),
      onTickets: (tickets) => this.#options.restriction?.take(tickets),
      onExecuted: (request, answer) => this.writeBack.executed(request, answer),
      onIntentPeers: (shard, peers) => this.writeBack.intentsAreOn(shard, peers),
      onEnded: async (volumes) => {
        this.#options.onSessionEnded?.(volumes);
        await Promise.all(volumes.map((volume) => this.#makeStale(volume, 'session-ended')));
      },
      onRolledBack: (volume) => this.#makeStale(volume, 'rollback'),
      onTaken: (volume) => this.#taken(volume),
    });
  }

  /** A volume that this process has opened. */
  get(volume: VolumeNumber): OpenVolume | undefined {
    return this.#open.get(volume);
  }

  /** Opens a volume, if it is not open yet. */
  at(address: VolumeAddress): OpenVolume {
    let open = this.#open.get(address.volume);
    if (open === undefined) {
      open = new OpenVolume(address, this.#shared);
      if (this.#isCachingStopped) open.delegation.stopCaching();
      this.#open.set(address.volume, open);
    }
    return open;
  }

  /** Opens the volume of a record, if it is not open yet. */
  of(record: VolumeRecord): OpenVolume {
    return this.#open.get(record.number) ?? this.at(addressOf(record));
  }

  /** The record of a node's volume. Throws ESTALE if it is gone. */
  recordOf({ volume }: NodeReference, context: RequestContext): Promise<VolumeRecord> {
    const known = this.records.knownByNumber(volume);
    // `context.signal` is allocated on first use, so avoid it on the fast path.
    return known ? Promise.resolve(known) : this.records.byNumber(volume, context.signal);
  }

  /** Like {@link of}, for a request whose answer could be cached. It gets a read delegation. */
  use(record: VolumeRecord): OpenVolume {
    const open = this.of(record);
    if (!this.writeBack.hasRepeats) open.used();
    return open;
  }

  /** As Session.view, but the answer includes this host's unsent changes. */
  view<V extends View>(
    address: VolumeAddress,
    view: V,
    signal?: AbortSignal,
  ): Promise<ViewAnswers[V['view']]> {
    const answer = this.at(address).changes.view(view, signal);
    if (this.#options.restriction === undefined || view.view !== 'extents') return answer;
    return answer.then(async (found) => {
      await this.#fetchTickets(address, view, found as ViewAnswers['extents'], signal);
      return found;
    });
  }

  /** Extents that were found under a write delegation come without tickets. The shard has their chunks at the same offsets. */
  async #fetchTickets(
    address: VolumeAddress,
    wanted: Extract<View, { view: 'extents' }>,
    { extents }: ViewAnswers['extents'],
    signal: AbortSignal | undefined,
  ): Promise<void> {
    if (this.#options.restriction?.covers(extents) !== false) return;
    // The next reads are likely to need those that follow.
    const length = Math.max(wanted.length, WINDOW_BYTES);
    await this.session.view(address, { ...wanted, length }, signal);
  }

  /** Throws EROFS if this host may only read the volume. */
  checkWritable({ name }: VolumeRecord): void {
    this.#options.restriction?.checkWritable(name);
  }

  /**
   * Applies an operation in a node's volume. Throws its refusals, outages, and ROLLED_BACK or
   * SESSION_EXPIRED if the files of that generation have become stale.
   */
  async change(
    node: NodeReference,
    operation: Operation,
    context: RequestContext,
    generation: number = this.session.generation,
  ): Promise<OperationAnswer> {
    const { op } = operation;
    this.inUse.changing(node.volume, op);
    const mayBeInTrash = op === 'release-locks' && !this.records.knownByNumber(node.volume);
    const record = await (mayBeInTrash
      ? this.records.evenInTrash(node.volume)
      : this.recordOf(node, context));
    // Writers on other hosts would have to recall a delegation that these have no use for.
    const volume = BESIDE_DELEGATION.has(op) ? this.of(record) : this.use(record);
    const ino = contentsChangedBy(operation);
    const act = (): Promise<OperationAnswer> =>
      volume.withSpace(context, (index) =>
        volume.execute(operation, context, { generation, index }),
      );
    return ino === undefined ? act() : this.data.changing({ volume: node.volume, ino }, act);
  }

  /** The shard announces unreleased orphans again, so a failure here only delays their release. */
  async #releaseOrphans(volume: VolumeNumber, inos: readonly InodeNumber[]): Promise<void> {
    const [node, context] = [{ volume, ino: ROOT_INODE }, this.session.internalContext()];
    await this.change(node, { op: 'release-orphans', inos }, context).catch(leaveRefusal);
  }

  /**
   * A file of the volume is still open from an earlier process. Starts heartbeats even if its
   * program is idle. Otherwise the shard would end the session, with its locks and open files.
   */
  reopened(volume: VolumeNumber, { isAlone }: { readonly isAlone: boolean }): void {
    const isKnown = this.#reopened.has(volume);
    if (isKnown && !isAlone) return;
    this.#reopened.add(volume);
    const { generation } = this.session;
    const resume = async (): Promise<void> => {
      const open = this.of(await this.records.byNumber(volume));
      if (isAlone && !this.session.isStale(generation, open.address))
        open.delegation.inheritAlone();
      // Any query starts the session's heartbeats, and this one causes no recall.
      if (!isKnown) await open.changes.view({ view: 'space' });
    };
    const retryOutage = (error: unknown): void => {
      if (isOutage(error)) throw error;
      leaveRefusal(error);
    };
    void keepTrying(
      () => resume().catch(retryOutage),
      () => this.#isClosed,
    );
  }

  /** Handles a notice that came on a connection, and replies if it has a question. */
  notice(header: NoticeHeader): void {
    this.session.notice(header);
    const { shard, session, notice } = header;
    if (!('question' in notice)) return;
    const reply = async (): Promise<void> => {
      const used =
        notice.notice === 'open-for-writing'
          ? { inos: await this.#openForWriting(notice) }
          : { isUsed: await this.#isStillUsed(shard, notice) };
      const answer = { shard, session, question: notice.question, ...used };
      await this.#options.session.cluster.callLeader(shard, 'meta.answer', answer);
    };
    // After an outage the shard asks again.
    reply().catch(leaveRefusal);
  }

  /** What was written to the closed files is sent first, so that a watcher hears of their last write before their close. */
  async #openForWriting({
    volume,
    inos,
  }: Extract<SessionNotice, { notice: 'open-for-writing' }>): Promise<InodeNumber[]> {
    const open = inos.filter((ino) => this.inUse.isOpenForWriting({ volume, ino }));
    if (open.length < inos.length) await this.get(volume)?.changes.sync();
    return open;
  }

  async #isStillUsed(
    shard: ShardId,
    notice: Extract<SessionNotice, { notice: 'volume-wanted' | 'confirm-locks' }>,
  ): Promise<boolean> {
    const { volume } = notice;
    if (notice.notice === 'volume-wanted') {
      if (notice.isAttached || this.#options.isInUse?.(volume) === true) return true;
      return this.at({ shard, volume }).leaving.leave();
    }
    await this.invalidations.lockWanted({ volume, ino: notice.ino });
    await this.get(volume)?.changes.sync();
    return false;
  }

  #noticed(shard: ShardId, notice: SessionNotice): void {
    if (notice.notice === 'orphans')
      this.inUse.orphaned(notice.volume, notice.inos, { directories: notice.directories ?? [] });
    if (notice.notice === 'changed') this.#options.onChanged?.(notice.volume);
    if (notice.notice === 'watched') this.get(notice.volume)?.changes.watched();
    if (notice.notice !== 'recall' && notice.notice !== 'recall-if-idle') return;
    // The delegation may stem from an earlier process.
    const open = this.at({ shard, volume: notice.volume });
    if (notice.notice === 'recall-if-idle' && !open.delegation.isIdle) return;
    this.#recalls += 1;
    open.recalled(notice.notice === 'recall' ? notice : {});
  }

  /** Another host has had a volume with access 'single' to itself. */
  #taken(volume: VolumeNumber): void {
    const changes = this.get(volume)?.changes;
    // Unlike a rollback or the end of a session, a takeover leaves the locks in the shard,
    // including those whose release is unsent.
    if (changes?.hasUnsent === true)
      changes.refused(new HoldfastError('ROLLED_BACK', 'the volume was given to another host'));
    // Do not wait for the kernel, which may be waiting for this refusal.
    if (this.inUse.openIn(volume).size > 0) this.#makeStale(volume, 'taken').catch(() => {});
  }

  /** Makes a volume's open files stale, and drops all that is cached of it. See {@link WhyStale}. */
  async #makeStale(volume: VolumeNumber, why: WhyStale): Promise<void> {
    if (why !== 'taken') this.inUse.forgetOrphans(volume);
    // Do this before any wait: from now on no earlier handle may be used.
    void this.invalidations.tell({ what: 'handles', volume, why });
    // The kernel may cache an earlier process's answers about a volume that this one has not opened.
    await (this.get(volume)?.discard() ??
      this.invalidations.forgetWithin(volume, LIMITS.sessionTrustMs));
  }

  get holdings(): DelegationStatus {
    const all = [...this.#open.values()];
    const sum = (count: (open: OpenVolume) => number): number =>
      all.reduce((total, open) => total + count(open), 0);
    return {
      delegatedVolumes: sum(({ delegation }) => (delegation.local === undefined ? 0 : 1)),
      delegatedDirectories: sum(({ delegation }) => delegation.directories.size),
      unsentChanges: sum(({ changes }) => changes.unsentCount),
      dirtyBytes: this.writeBack.dirtyBytes,
      recalls: this.#recalls,
      noCacheAnswers: sum(({ metadata }) => metadata.noCacheAnswers),
    };
  }

  /** Reports the pending access times now, and resolves when that has succeeded or failed. */
  async tellAccesses(): Promise<void> {
    await Promise.all(this.#open.values().map(({ accessTimes }) => accessTimes.flush()));
  }

  /** Has the kernel drop all that it caches under delegations. Later answers may not be cached. */
  async stopCaching(): Promise<void> {
    this.#isCachingStopped = true;
    const cached = [...this.#open].filter(([, { delegation }]) => delegation.stopCaching());
    await Promise.all(cached.map(([volume]) => this.invalidations.forget(volume)));
  }

  /** See OpenVolume.release. A mount must {@link stopCaching} first. */
  async release(): Promise<void> {
    await Promise.all(this.#open.values().map((open) => open.release()));
  }

  /**
   * Sends what is left, and ends the session. If something stays unsent, the session lives on, or
   * the shards would not replay the intent logs.
   */
  async close(): Promise<void> {
    this.#isClosed = true;
    if (await this.writeBack.close()) await this.session.close();
    else this.session.abandon();
  }

  /** Drops what can be fetched again. Delegations stay. */
  emptyCaches(): void {
    this.#shared.caches.metadata.empty();
    this.writeBack.emptyCaches();
    this.data.emptyCache();
  }

  /** Stops without sending. The journal's next process goes on with the session. */
  abandon(): void {
    this.#isClosed = true;
    this.writeBack.abandon();
    this.session.abandon();
  }
}
