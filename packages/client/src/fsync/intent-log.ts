/**
 * Makes small changes durable for `fsync` in intent logs on a majority of the shard's voters, with
 * one write and one flush on each. The shard gets the changes later, in batches.
 */
import {
  encode,
  HoldfastError,
  type Intent,
  type IntentLogId,
  type PeerNumber,
  ROOT_VOLUME,
  type ShardId,
  type VolumeNumber,
} from '@holdfast/protocol';
import type { Session } from '../session/session.ts';
import { SlowVoters } from './slow-voters.ts';

/** Calls a peer. Throws the peer's errors, and outages. */
export type IntentCall = (peer: PeerNumber, method: string, header: object) => Promise<unknown>;

/** What {@link IntentLog} works with. */
export interface IntentLogOptions {
  readonly shard: ShardId;
  readonly session: Pick<
    Session,
    'execute' | 'idWith' | 'internalContext' | 'lastApplied' | 'requests'
  >;
  readonly call: IntentCall;
  /** The shard's voters, best first. Empty if they are not known. */
  readonly voters: () => readonly PeerNumber[];
  /** Resolves when the shard has all of this session's changes. Throws outages. */
  readonly settle: () => Promise<void>;
  /** Returns an epoch that none of the session's logs has had. */
  readonly newEpoch: () => number;
}

/** Milliseconds of backoff after a failure. */
const RETRY_MS = 1_000;
/**
 * Limit on bytes that only the logs have. Above it, `fsync` goes to the shard. Peers accept
 * somewhat more.
 */
const UNSETTLED_BYTES_MAX = 2 * 2 ** 20;
/** Limit on volumes with such changes. Each takes one of the session's request numbers. */
const UNSETTLED_BATCHES_MAX = 32;

/** An entry that the shard may not have. */
interface Unsettled extends Pick<Intent, 'volume' | 'sequence'> {
  readonly bytes: number;
}

/** The log that is in use. */
interface OpenLog {
  readonly id: IntentLogId;
  readonly peers: readonly PeerNumber[];
  /** Position of the next entry. */
  next: number;
  readonly unsettled: Map<number, Unsettled>;
  /** The volumes that have unsettled entries. */
  readonly volumes: Set<VolumeNumber>;
  bytes: number;
}

/**
 * The session's intent logs for one shard. While they cannot be written, `fsync` goes to the shard,
 * and new logs are opened in the background.
 */
export class IntentLog {
  readonly #options: IntentLogOptions;
  #open: OpenLog | undefined;
  #opening: Promise<void> | undefined;
  #retryAtMs = 0;
  /** The epoch of an unfinished attempt to open logs, and its peers if the shard may know them. */
  #begun: { readonly epoch: number; readonly toldPeers?: readonly PeerNumber[] } | undefined;
  /**
   * Requests that were in flight when registering the logs failed. While any of them still is, the
   * shard would accept a late copy of that command, and forget newer logs with their synced
   * changes.
   */
  #beforeFailure: ReadonlySet<number> = new Set();
  readonly #slow = new SlowVoters(() => performance.now());

  constructor(options: IntentLogOptions) {
    this.#options = options;
  }

  /** Whether an entry can be added now. If no valid log is open, this starts to open one. */
  get isReady(): boolean {
    if (this.#open !== undefined) {
      if (this.#isValid(this.#open)) return this.#hasSpace(this.#open);
      this.#open = undefined;
    }
    this.#prepare();
    return false;
  }

  /**
   * Opens new logs if the registered ones, on `peers`, are no longer on a majority of the voters.
   * Otherwise the shard might reach none of them when this host dies, and could not hand its
   * volumes to another host.
   */
  followVoters(peers: readonly PeerNumber[]): void {
    if (this.#isMajority(this.#open?.peers ?? peers)) return;
    this.#open = undefined;
    this.#prepare();
  }

  #prepare(): void {
    if (this.#opening !== undefined || performance.now() < this.#retryAtMs) return;
    this.#opening = this.#begin().finally(() => {
      this.#opening = undefined;
    });
  }

  #isValid({ id, peers }: OpenLog): boolean {
    const { session, shard } = this.#options;
    return this.#isMajority(peers) && id.session === session.idWith(shard);
  }

  /** Whether all of the peers are still voters, and are a majority of the voters. */
  #isMajority(peers: readonly PeerNumber[]): boolean {
    const voters = this.#options.voters();
    return peers.length > voters.length / 2 && peers.every((peer) => voters.includes(peer));
  }

  #hasSpace({ bytes, volumes }: OpenLog): boolean {
    return bytes < UNSETTLED_BYTES_MAX && volumes.size < UNSETTLED_BATCHES_MAX;
  }

  async #begin(): Promise<void> {
    const { shard, session, voters, settle } = this.#options;
    this.#retryAtMs = performance.now() + RETRY_MS;
    if (session.requests(shard).some((request) => this.#beforeFailure.has(request))) return;
    const peers = this.#slow.choose(voters());
    if (peers.length === 0) return;
    try {
      // Flush what the earlier logs contain, because the shard will no longer replay them.
      await settle();
      const epoch = this.#epochFor(peers);
      const id = { shard, session: session.idWith(shard), epoch };
      await Promise.all(peers.map((peer) => this.#beginOn(peer, id)));
      this.#begun = { epoch, toldPeers: peers };
      const operation = { op: 'keep-intents', peers, epoch } as const;
      const address = { shard, volume: ROOT_VOLUME };
      await session
        .execute(address, operation, session.internalContext())
        .catch((error: unknown) => {
          this.#beforeFailure = new Set(session.requests(shard));
          throw error;
        });
      this.#begun = undefined;
      this.#retryAtMs = 0;
      this.#open = { id, peers, next: 1, unsettled: new Map(), volumes: new Set(), bytes: 0 };
    } catch (error) {
      if (!(error instanceof HoldfastError)) throw error;
    }
  }

  /**
   * Retries share an epoch, so that peers do not collect empty logs. But for the shard an epoch
   * stands for one set of peers: a leader that has read the log on one of them relies on nothing
   * more being acknowledged in that epoch.
   */
  #epochFor(peers: readonly PeerNumber[]): number {
    if (this.#begun === undefined || !areSame(this.#begun.toldPeers ?? peers, peers))
      this.#begun = { epoch: this.#options.newEpoch() };
    return this.#begun.epoch;
  }

  #beginOn(peer: PeerNumber, id: IntentLogId): Promise<unknown> {
    return this.#options
      .call(peer, 'intents.begin', id)
      .catch((error: unknown) => this.#failed(peer, error));
  }

  #appendOn(peer: PeerNumber, header: object): Promise<boolean> {
    const startMs = performance.now();
    return this.#options.call(peer, 'intents.append', header).then(
      () => this.#slow.took(peer, performance.now() - startMs),
      (error: unknown) => this.#failed(peer, error),
    );
  }

  #failed(peer: PeerNumber, error: unknown): never {
    this.#slow.failed(peer);
    throw error;
  }

  /** Closes the logs if faster peers are available. The next `fsync` opens new ones. */
  #leaveSlowPeers({ peers }: OpenLog): void {
    if (!areSame(peers, this.#slow.choose(this.#options.voters(), peers))) this.#open = undefined;
  }

  /**
   * Returns true if the entry is durable. Otherwise the change is only safe once the shard has it.
   * Entries must be appended in the order of their changes.
   */
  async append(intent: Intent): Promise<boolean> {
    const log = this.#open;
    if (log === undefined) return false;
    const { volume, sequence } = intent;
    const index = log.next;
    const command = this.#options.session.lastApplied({ shard: log.id.shard, volume });
    const entry = log.unsettled.entries().find(([, one]) => one.volume === volume)?.[0] ?? index;
    const follows = { entry, ...(command !== undefined && { command }) };
    const bytes = encode({ ...intent, follows } satisfies Intent);
    log.next += 1;
    log.unsettled.set(index, { volume, sequence, bytes: bytes.length });
    log.volumes.add(volume);
    log.bytes += bytes.length;
    const header = { ...log.id, index, settled: settledBelow(log), intent: bytes };
    try {
      const endsRound = await Promise.all(log.peers.map((peer) => this.#appendOn(peer, header)));
      if (log !== this.#open) return false;
      if (endsRound.includes(true)) this.#leaveSlowPeers(log);
      return true;
    } catch (error) {
      if (!(error instanceof HoldfastError)) throw error;
      if (log === this.#open) this.end();
      return false;
    }
  }

  /** Stops using the logs, because one could not be written or their changes are discarded. */
  end(): void {
    this.#open = undefined;
    this.#retryAtMs = performance.now() + RETRY_MS;
  }

  /** The shard has applied a batch, so the logs need not keep it. */
  settled({ volume, sequence }: Pick<Intent, 'volume' | 'sequence'>): void {
    const log = this.#open;
    if (log === undefined || log.unsettled.size === 0) return;
    log.volumes.delete(volume);
    for (const [index, one] of log.unsettled) {
      if (one.volume !== volume) continue;
      if (one.sequence > sequence) log.volumes.add(volume);
      else {
        log.unsettled.delete(index);
        log.bytes -= one.bytes;
      }
    }
    if (log.unsettled.size > 0) return;
    // Otherwise the peers would keep it until the next entry, which may never come.
    const header = { ...log.id, settled: log.next };
    for (const peer of log.peers)
      this.#options.call(peer, 'intents.settle', header).catch(() => {});
  }
}

function areSame(peers: readonly PeerNumber[], others: readonly PeerNumber[]): boolean {
  return peers.length === others.length && peers.every((peer) => others.includes(peer));
}

/** The shard has all entries below this position. */
function settledBelow({ unsettled, next }: OpenLog): number {
  for (const index of unsettled.keys()) return index;
  return next;
}
