/** Keeps the cluster map up to date, and finds the leader of each shard. */
import type { RegistryReply } from '@holdfast/api/client';
import { THIS_BUILD } from '@holdfast/durable/this-build';
import {
  authorityAdvice,
  type ClusterAuthority,
  type ClusterMap,
  HoldfastError,
  isDead,
  isRefusal,
  LIMITS,
  levelOf,
  mapQuestion,
  membersOf,
  type PeerNumber,
  type ShardId,
  SYSTEM_SHARD,
  updatedMap,
} from '@holdfast/protocol';
import {
  BoundedWait,
  followLeader,
  type LeaderSearch,
  type Rounds,
  SilentPeers,
  Workers,
} from '@holdfast/runtime';
import { Connections, type TlsMaterial, type WireClient } from '@holdfast/wire';
import type { ClientIdentity } from './identity.ts';
import { KnownLeaders, type LeaderNotice } from './known-leaders.ts';
import { OutageWait } from './outage-wait.ts';
import { Restriction } from './restriction.ts';

/** Milliseconds for one try, so that a silent peer costs a fraction of the bounded wait. */
const TRY_MS_MAX = 8_000;
/**
 * Milliseconds of a try to wait for a connection. It keeps connecting while the next peer is tried.
 */
const CONNECT_MS_MAX = 2_000;
/** Milliseconds after which the next peer is asked for the map too. */
const NEXT_MS = 1_000;
/** Milliseconds between two checks that a part of a host is connected. */
const STAY_CONNECTED_MS = 1_000;

/** Options of {@link Cluster}. */
export interface ClusterOptions {
  readonly identity: ClientIdentity;
  /**
   * The long-running part of a host that this process is, such as 'mount'. It stays connected to the voters of the system shard
   * even while idle, so that the cluster knows its build.
   */
  readonly part?: string | undefined;
  /** Milliseconds that an operation waits for a quorum; 0: for ever. Default 30,000 (P4). */
  readonly operationWaitMs?: number;
  readonly onNotice?: (method: string, header: unknown) => void;
  /** The certificate in use may be outdated: the map or a peer shows another authority. */
  readonly onDoubt?: () => void;
  /** Gets each newer map. Only `close` waits for it. Must not reject. */
  readonly saveMap?: (map: ClusterMap) => Promise<void>;
}

/** The reply to a call to a shard, and whether it was retried. */
export interface CallOutcome<T> {
  readonly header: T;
  /** An earlier try may have reached the shard. Only exactly-once numbering makes that safe. */
  readonly retried: boolean;
}

/** The cluster as a client sees it: a map, connections, and who leads which shard. */
export class Cluster {
  readonly identity: ClientIdentity;
  /** Undefined for a host that may use all volumes. */
  readonly restriction: Restriction | undefined;
  readonly connections: Connections;
  readonly #waitMs: number;
  #outage: OutageWait | undefined;
  #map: ClusterMap | undefined;
  #refreshing: Promise<void> | undefined;
  /** The refusal from the last refresh, if it was about our version. */
  #versionRefusal: HoldfastError | undefined;
  /** From the last refresh that failed: see authorityAdvice. */
  #advice = '';
  readonly #leaders: KnownLeaders;
  readonly #silent = new SilentPeers();
  readonly #saveMap: ClusterOptions['saveMap'];
  readonly #onDoubt: ClusterOptions['onDoubt'];
  #saving: Promise<void> | undefined;
  #tls: TlsMaterial;
  readonly #staying: Rounds;

  constructor(options: ClusterOptions) {
    this.identity = options.identity;
    this.restriction = Restriction.of(options.identity);
    this.#tls = options.identity.tls;
    this.#saveMap = options.saveMap;
    this.#onDoubt = options.onDoubt;
    this.#waitMs = options.operationWaitMs ?? LIMITS.operationWaitMs;
    this.connections = new Connections({
      tls: () => this.#tls,
      clusterId: options.identity.clusterId,
      connectTimeoutMs: CONNECT_MS_MAX,
      local: options.identity.local,
      greeting: { ...THIS_BUILD, part: options.part ?? 'command' },
      addressOf: (peer) => this.#map?.peers.find((record) => record.number === peer)?.wireAddress,
      onNotice: (method, header) => {
        if (method === 'map.epoch') this.#noticeEpoch((header as { epoch: number }).epoch);
        else if (method === 'shard.leader') this.#noticeLeader(header as LeaderNotice);
        else options.onNotice?.(method, header);
      },
    });
    this.#leaders = new KnownLeaders(this.connections);
    this.#staying = new Workers().add('connections', STAY_CONNECTED_MS, async () => {
      this.#stayConnected();
      return STAY_CONNECTED_MS;
    });
    if (options.part !== undefined) this.#staying.start(STAY_CONNECTED_MS);
  }

  #stayConnected(): void {
    const voters = membersOf(this.#map, SYSTEM_SHARD).filter((peer) => !isDead(this.#map, peer));
    const clients = voters.flatMap((peer) => this.connections.to(peer, 'meta') ?? []);
    if (!clients.some(({ state }) => state === 'open')) void this.refresh();
    // A voter that cannot be reached is tried again at the next check.
    for (const client of clients)
      if (client.state === 'idle') this.#refreshFrom(client).catch(() => {});
  }

  /** Milliseconds that an operation which begins now waits for a quorum; 0: for ever. */
  get operationWaitMs(): number {
    return this.#outage?.leftOf(this.#waitMs) ?? this.#waitMs;
  }

  /**
   * Makes the bounded wait count from the start of an outage instead of each call. This suits a
   * command that exits when a call fails.
   */
  shareWaits(): void {
    this.#outage ??= new OutageWait();
  }

  /** The newest map known. Throws UNREACHABLE before {@link ready} has resolved once. */
  get map(): ClusterMap {
    if (this.#map === undefined) throw this.#nobodyAnswers();
    return this.#map;
  }

  /** See ClusterMap.singleSince. */
  get singleSince(): number | undefined {
    return this.#map?.singleSince;
  }

  /** The feature level in force, or 1 while no map is known. */
  get level(): number {
    return levelOf(this.#map);
  }

  #nobodyAnswers(): HoldfastError {
    const tried = this.identity.addresses.join(', ') || 'none known';
    return new HoldfastError(
      'UNREACHABLE',
      `no peer of the cluster answers (tried: ${tried})${this.#advice}`,
    );
  }

  /** By the newest map known; undefined if the authority was never replaced. */
  get authority(): ClusterAuthority | undefined {
    return this.#map?.authority;
  }

  /** The certificate in use. */
  get tls(): TlsMaterial {
    return this.#tls;
  }

  /** Uses this certificate for future connections. Open ones stay, unless the authority has changed. */
  useCertificate(tls: TlsMaterial): void {
    this.#tls = tls;
    this.connections.review();
  }

  /**
   * Resolves once a map is known; tries every known address within the bounded wait. Throws UNREACHABLE, and
   * OTHER_VERSION at once: waiting would not help.
   */
  async ready(signal?: AbortSignal): Promise<void> {
    const wait = new BoundedWait(this.operationWaitMs, signal);
    while (this.#map === undefined) {
      await this.refresh();
      if (this.#map === undefined) {
        if (this.#versionRefusal !== undefined) throw this.#versionRefusal;
        await wait.pause(this.#nobodyAnswers());
      }
    }
  }

  /** Asks the peers in turn for a newer map until one answers; never throws. */
  refresh(): Promise<void> {
    this.#refreshing ??= this.#refreshFromAny().finally(() => {
      this.#refreshing = undefined;
    });
    return this.#refreshing;
  }

  /** The connections on which to ask for the map, best first. */
  *#sourcesOfMap(): Generator<WireClient | undefined> {
    const { connections, identity } = this;
    const known = this.#map?.peers.filter((peer) => peer.state === 'up') ?? [];
    const peers = known.map(({ number }) => number).sort(this.#silent.order());
    yield* [
      ...peers.map((peer) => connections.to(peer, 'meta')),
      ...identity.addresses.map((address) => connections.at(address, 'meta')),
    ];
    // All peers may have moved. This lane reaches the host's own peer at any address.
    const [own, address] = [identity.local?.peer.number, identity.addresses[0]];
    if (own !== undefined && address !== undefined)
      yield connections.to(own, 'intents') ?? connections.at(address, 'intents', own);
  }

  async #refreshFromAny(): Promise<void> {
    const asked: Promise<true>[] = [];
    for (const client of this.#sourcesOfMap()) {
      if (client === undefined) continue;
      const answer = this.#refreshFrom(client);
      asked.push(answer);
      // Keep waiting for a slow peer while asking the next, which may be no faster.
      if (await isSoon(Promise.any(asked), answer)) return;
    }
    await Promise.any(asked).catch(({ errors }: AggregateError) => {
      this.#versionRefusal = errors.find(isOtherVersion);
      this.#advice = errors.map(authorityAdvice).find(Boolean) ?? '';
      if (this.#advice !== '') this.#onDoubt?.();
    });
  }

  /** Resolves when the peer has sent its map, or replied that it has no newer one. */
  async #refreshFrom(client: WireClient): Promise<true> {
    const known = this.#map;
    const { header } = await client.call<RegistryReply<'registry.map'>>(
      'registry.map',
      mapQuestion(known),
      {
        deadlineMs: TRY_MS_MAX,
      },
    );
    const newer = updatedMap(known, header);
    if (newer !== undefined && newer.epoch > (this.#map?.epoch ?? 0)) {
      this.#map = newer;
      this.#saving = this.#saveMap?.(newer);
      if (newer.authority !== undefined && newer.authority.cert !== this.#tls.ca) this.#onDoubt?.();
    }
    return true;
  }

  #noticeLeader(notice: LeaderNotice): void {
    const isKnown = membersOf(this.#map, notice.shard).includes(notice.leader);
    if (isKnown && Number.isSafeInteger(notice.term)) this.#leaders.noticed(notice);
  }

  #noticeEpoch(epoch: number): void {
    if (epoch > (this.#map?.epoch ?? 0)) void this.refresh();
  }

  /**
   * Calls a method of the shard's leader, following hints and waiting out elections within the
   * bounded wait. Throws refusals at once, and outages when the wait is over. It is safe for reads
   * and for commands, which are exactly-once by (session, sequence). Throws UNREACHABLE or
   * SHUTTING_DOWN if {@link close} is called before or during the call. If `header` is a function,
   * it builds the header of each try. With `isLongPoll` the leader takes seconds on purpose, which
   * a short bounded wait must not count as an outage.
   */
  async callLeader<T>(
    shard: ShardId,
    method: string,
    header: unknown,
    signal?: AbortSignal,
    { isLongPoll = false } = {},
  ): Promise<CallOutcome<T>> {
    await this.ready(signal);
    const waitMs = this.#outage?.leftOf(this.#waitMs, shard) ?? this.#waitMs;
    const leastMs = isLongPoll && waitMs > 0 ? TRY_MS_MAX : 0;
    const wait = new BoundedWait(Math.max(waitMs, leastMs), signal);
    let retried = false;
    const silentLast = this.#silent.order();
    const search: LeaderSearch = {
      leader: () => {
        const known = this.#leaders.of(shard);
        return known !== 0 && isDead(this.#map, known) ? 0 : known;
      },
      members: () => whoMayLead(this.#map, shard, silentLast),
      wait,
      isPassing: ({ kind }) => kind === 'outage',
      onFailure: async (failure, { asked, isRoundOver }) => {
        // Our connections are closed, so no retry can succeed.
        if (this.connections.isClosed) throw failure;
        this.#leaders.failed(shard, asked);
        this.#outage?.failed(shard);
        if (!isUndone(failure)) retried = true;
        if (isRoundOver) await this.refresh();
      },
      atLast: (failure) => noQuorum(shard, failure),
    };
    return followLeader(search, async (peer) => {
      const client = this.connections.to(peer, 'meta');
      if (client === undefined)
        throw new HoldfastError('NO_QUORUM', `shard ${shard} has no known member`);
      const sent: unknown = typeof header === 'function' ? header() : header;
      try {
        const answer = await client.call<T>(method, sent, {
          deadlineMs: wait.remainingMs(TRY_MS_MAX),
          connectMs: CONNECT_MS_MAX,
          tag: shard,
          ...(signal !== undefined && { signal }),
        });
        this.#leaders.answered(shard, peer);
        this.#silent.answered(peer);
        this.#outage?.answered(shard);
        return { header: answer.header, retried };
      } catch (error) {
        this.#silent.failed(peer, error);
        if (isRefusal(error)) this.#outage?.answered(shard);
        // The caller's timeout may be shorter than one try. Its next call must skip a dead leader.
        if (hasTimedOut(signal)) {
          this.#leaders.failed(shard, peer);
          this.#outage?.failed(shard);
        }
        throw error;
      }
    });
  }

  async close(): Promise<void> {
    void this.#staying.stop(); // its rounds wait for nothing
    await this.connections.close();
    await this.#saving;
  }
}

/**
 * The peers to try. The map lists a shard's desired members. If all of those are dead, the shard
 * may still be with earlier ones.
 */
function whoMayLead(
  map: ClusterMap | undefined,
  shard: ShardId,
  order: (a: PeerNumber, b: PeerNumber) => number,
): readonly PeerNumber[] {
  const members = membersOf(map, shard, order);
  if (members.length === 0 || members.some((member) => !isDead(map, member))) return members;
  const living = map?.peers.map(({ number }) => number).filter((peer) => !isDead(map, peer));
  return [...(living ?? []), ...members];
}

/** Whether any peer replies within NEXT_MS and before the last one asked fails. */
async function isSoon(any: Promise<true>, last: Promise<true>): Promise<boolean> {
  let timer: NodeJS.Timeout | undefined;
  const later = new Promise<false>((resolve) => {
    timer = setTimeout(resolve, NEXT_MS, false);
  });
  const failed = last.then(
    () => true,
    () => false,
  );
  const isAnswered = await Promise.race([any.catch(() => false), failed, later]);
  clearTimeout(timer);
  return isAnswered;
}

function hasTimedOut(signal: AbortSignal | undefined): boolean {
  return signal?.reason instanceof DOMException && signal.reason.name === 'TimeoutError';
}

function isOtherVersion(error: unknown): error is HoldfastError {
  return error instanceof HoldfastError && error.code === 'OTHER_VERSION';
}

/** Whether a try is known to have had no effect. */
function isUndone({ code, detail }: HoldfastError): boolean {
  if (code === 'OVERLOADED') return true;
  return code === 'NOT_LEADER' && detail['isOutcomeUnknown'] !== true;
}

function noQuorum(shard: ShardId, cause: HoldfastError): HoldfastError {
  if (cause.code === 'NO_QUORUM' || cause.code === 'OVERLOADED') return cause;
  // A leader that waits for a recall stays silent for longer than a try lasts.
  const mayWait = cause.code === 'DEADLINE' || cause.code === 'DELEGATED';
  const or = mayWait ? ', or waits for another host to give a volume back' : '';
  const why = `has no leader that can be reached${or}`;
  return new HoldfastError('NO_QUORUM', `shard ${shard} ${why} (${cause.message})`, { cause });
}
