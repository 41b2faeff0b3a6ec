/**
 * Makes small changes durable for `fsync` in intent logs on a majority of the shard's voters, with
 * one write and one flush on each. The shard gets the changes later, in batches.
 */
import { type IntentSink, intentFrame } from '@holdfast/intent-log/stream';
import {
  codeOf,
  HoldfastError,
  type Intent,
  type IntentLogId,
  type PeerNumber,
  ROOT_VOLUME,
  type ShardId,
  type VolumeNumber,
} from '@holdfast/protocol';
import { SlowSyncs } from '@holdfast/runtime/slow-syncs';
import type { Session } from '../session/session.ts';
import { leaveRefusal } from '../write-back/outcomes.ts';
import { SlowVoters } from './slow-voters.ts';

/** What {@link IntentLog} works with. */
export interface IntentLogOptions {
  readonly shard: ShardId;
  readonly session: Pick<
    Session,
    'execute' | 'idWith' | 'internalContext' | 'lastApplied' | 'requests'
  >;
  /** Begins a log on a peer. Throws the peer's errors, and outages. */
  readonly open: (peer: PeerNumber, id: IntentLogId) => Promise<IntentSink>;
  /** The shard's voters, best first. Empty if they are not known. */
  readonly voters: () => readonly PeerNumber[];
  /** Resolves when the shard has all of this session's changes. Throws outages. */
  readonly settle: () => Promise<void>;
  /** Starts to send a volume's changes, which keep the peers from freeing the later entries of other volumes. */
  readonly hurry: (volume: VolumeNumber) => void;
  /** An entry has taken much longer than usual. */
  readonly onSlow?: (() => void) | undefined;
  /** Returns an epoch that none of the session's logs has had. */
  readonly newEpoch: () => number;
}

/** Milliseconds of backoff after a failure. */
const RETRY_MS = 1_000;
/** Limit on the bytes of a log. Above it, `fsync` goes to the shard. Peers accept one entry more. */
const LOG_BYTES_MAX = 5.5 * 2 ** 20;
/** Limit on volumes with changes that only the logs have. Each takes one of the session's request numbers. */
const UNSETTLED_BATCHES_MAX = 32;

/** An entry that the shard may not have. */
interface Unsettled extends Pick<Intent, 'volume' | 'sequence'> {
  /** Bytes of all entries before it. */
  readonly bytesBefore: number;
}

/** The log that is in use. */
interface OpenLog {
  readonly id: IntentLogId;
  readonly peers: readonly PeerNumber[];
  /** One for each peer, the farthest first: the peer of this host takes the processor from us as soon as it is written to. */
  readonly sinks: readonly (readonly [PeerNumber, IntentSink])[];
  /** Position of the next entry. */
  next: number;
  readonly unsettled: Map<number, Unsettled>;
  /** The volumes that have unsettled entries, each with the position of its first. */
  readonly volumes: Map<VolumeNumber, number>;
  /** Bytes of all entries so far. */
  bytes: number;
}

/**
 * The session's intent logs for one shard. While they cannot be written, `fsync` goes to the shard,
 * and new logs are opened in the background.
 */
export class IntentLog {
  readonly #options: IntentLogOptions;
  #open: OpenLog | undefined;
  /** The log before it, which the peers keep until they hear that the shard has all of it. */
  #retired: OpenLog | undefined;
  #isClosed = false;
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
  readonly #syncs = new SlowSyncs();
  readonly #slow = new SlowVoters(() => performance.now());

  constructor(options: IntentLogOptions) {
    this.#options = options;
  }

  /** Whether an entry can be added now. If no valid log is open, this starts to open one. */
  get isReady(): boolean {
    if (this.#open !== undefined) {
      if (this.#isValid(this.#open)) return this.#hasSpace(this.#open);
      this.#retire();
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
    this.#retire();
    this.#prepare();
  }

  #retire(): void {
    this.#retired = this.#open ?? this.#retired;
    this.#open = undefined;
  }

  #prepare(): void {
    if (this.#isClosed || this.#opening !== undefined || performance.now() < this.#retryAtMs)
      return;
    this.#opening = this.#begin().finally(() => {
      this.#opening = undefined;
    });
  }

  #isValid({ id, peers, sinks }: OpenLog): boolean {
    const { session, shard } = this.#options;
    if (!sinks.every(([, sink]) => sink.isOpen)) return false;
    return this.#isMajority(peers) && id.session === session.idWith(shard);
  }

  /** Whether all of the peers are still voters, and are a majority of the voters. */
  #isMajority(peers: readonly PeerNumber[]): boolean {
    const voters = this.#options.voters();
    return peers.length > voters.length / 2 && peers.every((peer) => voters.includes(peer));
  }

  #hasSpace(log: OpenLog): boolean {
    return keptBytes(log) < LOG_BYTES_MAX && log.volumes.size < UNSETTLED_BATCHES_MAX;
  }

  /** Peers free a log from its front, so the oldest entry has to settle before the log is full. */
  #makeSpace(log: OpenLog): void {
    const isFilling =
      keptBytes(log) > LOG_BYTES_MAX / 2 || log.volumes.size > UNSETTLED_BATCHES_MAX / 2;
    const oldest = isFilling ? log.unsettled.get(settledBelow(log)) : undefined;
    if (oldest !== undefined) this.#options.hurry(oldest.volume);
  }

  async #begin(): Promise<void> {
    const { shard, session, voters, settle } = this.#options;
    this.#retryAtMs = performance.now() + RETRY_MS;
    if (session.requests(shard).some((request) => this.#beforeFailure.has(request))) return;
    const peers = this.#slow.choose(voters());
    if (peers.length === 0) return;
    let opening: Promise<readonly [PeerNumber, IntentSink]>[] = [];
    try {
      // Flush what the earlier logs contain, because the shard will no longer replay them.
      await settle();
      this.#closeRetired();
      const epoch = this.#epochFor(peers);
      const id = { shard, session: session.idWith(shard), epoch };
      opening = peers.toReversed().map((peer) => this.#openOn(peer, id));
      const sinks = await Promise.all(opening);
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
      const entries = { next: 1, unsettled: new Map(), volumes: new Map(), bytes: 0 };
      this.#open = { id, peers, sinks, ...entries };
      if (this.#isClosed) this.close();
    } catch (error) {
      for (const one of opening) one.then(([, sink]) => sink.close(), leaveRefusal);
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

  #closeRetired(): void {
    for (const [, sink] of this.#retired?.sinks ?? []) sink.close();
    this.#retired = undefined;
  }

  async #openOn(peer: PeerNumber, id: IntentLogId): Promise<readonly [PeerNumber, IntentSink]> {
    try {
      return [peer, await this.#options.open(peer, id)];
    } catch (error) {
      // The peer has restarted since an earlier try, or a leader has read the log.
      if (codeOf(error) === 'CONFLICT') this.#begun = undefined;
      return this.#failed(peer, error);
    }
  }

  /** Tells SlowVoters how an append has ended, and resolves with its answer. */
  #took(peer: PeerNumber, append: Promise<void>, startMs: number): Promise<boolean> {
    return append.then(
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
    if (!areSame(peers, this.#slow.choose(this.#options.voters(), peers))) this.#retire();
  }

  /**
   * Returns true if the entry is durable. Otherwise the change is only safe once the shard has it.
   * Entries must be appended in the order of their changes.
   */
  async append(intent: Intent): Promise<boolean> {
    const log = this.#open;
    if (log === undefined) return false;
    const { volume, sequence, steps, nextInode } = intent;
    const index = log.next;
    const command = this.#options.session.lastApplied({ shard: log.id.shard, volume });
    const entry = log.volumes.getOrInsert(volume, index);
    const follows = command === undefined ? { entry } : { entry, command };
    const position = { index, settled: settledBelow(log) };
    const frame = intentFrame(position, { volume, sequence, steps, nextInode, follows });
    log.next += 1;
    log.unsettled.set(index, { volume, sequence, bytesBefore: log.bytes });
    log.bytes += frame.length;
    const startMs = performance.now();
    try {
      const appends = log.sinks.map(([peer, sink]) =>
        this.#took(peer, sink.append(frame), startMs),
      );
      const endsRound = await Promise.all(appends);
      if (this.#syncs.took(performance.now() - startMs)) this.#options.onSlow?.();
      if (log !== this.#open) return false;
      this.#makeSpace(log);
      if (endsRound.includes(true)) this.#leaveSlowPeers(log);
      return true;
    } catch (error) {
      if (!(error instanceof HoldfastError)) throw error;
      if (log === this.#open) this.#pause();
      return false;
    }
  }

  #pause(): void {
    this.#retire();
    this.#retryAtMs = performance.now() + RETRY_MS;
  }

  /** Stops using the logs, because changes are discarded. The peers keep all entries, which a replay may need. */
  end(): void {
    this.#pause();
    this.#closeRetired();
  }

  /** Closes the sockets, and leaves the logs as they are. */
  close(): void {
    this.#isClosed = true;
    this.end();
  }

  /** The shard has applied a batch, so the logs need not keep it. */
  settled({ volume, sequence }: Pick<Intent, 'volume' | 'sequence'>): void {
    const log = this.#open ?? this.#retired;
    if (log === undefined || log.unsettled.size === 0) return;
    if (log.id.session !== this.#options.session.idWith(log.id.shard)) return;
    log.volumes.delete(volume);
    for (const [index, one] of log.unsettled) {
      if (one.volume !== volume) continue;
      if (one.sequence > sequence) log.volumes.getOrInsert(volume, index);
      else log.unsettled.delete(index);
    }
    if (log.unsettled.size > 0) return;
    // Otherwise the peers would keep it until the next entry, which may never come.
    for (const [, sink] of log.sinks) sink.settle(log.next);
  }
}

function areSame(peers: readonly PeerNumber[], others: readonly PeerNumber[]): boolean {
  return peers.length === others.length && peers.every((peer) => others.includes(peer));
}

/** The shard has all entries below this position. */
function settledBelow({ volumes, next }: OpenLog): number {
  return Math.min(next, ...volumes.values());
}

/** Bytes that the peers have to keep: all from the oldest unsettled entry on. */
function keptBytes(log: OpenLog): number {
  return log.bytes - (log.unsettled.get(settledBelow(log))?.bytesBefore ?? log.bytes);
}
