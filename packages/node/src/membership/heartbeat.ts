/** This peer's heartbeats to the leader of the system shard, and the news it gets for them. */
import { isDeepStrictEqual } from 'node:util';
import {
  HoldfastError,
  IDLE_LEVEL,
  levelOf,
  mapQuestion,
  membersOf,
  type PeerNumber,
  SYSTEM_SHARD,
  updatedMap,
} from '@holdfast/protocol';
import { type HeartbeatRequest, type Peers, RPC } from '@holdfast/rpc';
import type { Log, Rounds, Workers } from '@holdfast/runtime';
import { BoundedWait, followLeader, SilentPeers } from '@holdfast/runtime';
import type { MapCache } from '@holdfast/shard/system/map-cache';
import type { Registry } from '@holdfast/shard/system/registry';

/** Milliseconds between heartbeats, at most a quarter of the silence that counts as death; and for one to be answered. */
const INTERVAL_MS_MAX = 1_000;
const ANSWER_MS_MAX = 2_000;
/** Milliseconds between heartbeats while Raft's messages stand in for them. */
const REST_MS = 15_000;
/** Heartbeats in a row that must fail before other peers are looked for. */
const FAILURES_BEFORE_SEARCH = 3;

/** Refused heartbeats for each line in the log. */
const REFUSALS_PER_LINE = 60;

/** What {@link HeartbeatSender} works with. */
export interface HeartbeatOptions {
  readonly self: PeerNumber;
  readonly registry: Pick<Registry, 'isLeader' | 'leader'>;
  readonly peers: { to(peer: PeerNumber): Pick<ReturnType<Peers['to']>, 'call'> };
  readonly map: Pick<MapCache, 'current' | 'offer'>;
  /** The term of the system shard, while this peer follows a leader there and has applied all that it was sent. */
  readonly followedTerm: () => number | undefined;
  readonly workers: Workers;
  readonly downAfterMs: number;
  readonly facts: () => HeartbeatRequest;
  /** A sign of this peer to itself, when it leads. */
  readonly heardHere: (sign: HeartbeatRequest) => Promise<void>;
  /** Nobody answers at the addresses known. */
  readonly search: () => Promise<void>;
  readonly log: Log;
}

/**
 * Sends a heartbeat every second until closed. A member of the system shard leaves most of them out: the leader hears its
 * answers in Raft, and it gets the map from the log.
 */
export class HeartbeatSender {
  readonly #options: HeartbeatOptions;
  readonly #rounds: Rounds;
  readonly #silent = new SilentPeers();
  /** The last heartbeat, if the leader of a term that this peer followed has answered it. */
  #told:
    | { readonly term: number; readonly facts: HeartbeatRequest; readonly atMs: number }
    | undefined;
  #failures = 0;
  #refusal: HoldfastError | undefined;
  /** Who answered the last sign. A peer that is no member of the system shard hears of no leader otherwise. */
  #answered: PeerNumber | 0 = 0;

  constructor(options: HeartbeatOptions) {
    this.#options = options;
    const intervalMs = Math.min(INTERVAL_MS_MAX, options.downAfterMs / 4);
    this.#rounds = options.workers.add('heartbeat', intervalMs, async (signal) => {
      if (intervalMs < INTERVAL_MS_MAX || this.#hasNews()) await this.#beat(intervalMs, signal);
      return intervalMs;
    });
  }

  /** Whether a leader has answered of late. */
  get isHeard(): boolean {
    return this.#failures === 0;
  }

  /** Why the others do not take this peer for one of them, as after `node rm`; not before several signs have failed. */
  get refusal(): HoldfastError | undefined {
    return this.#failures >= FAILURES_BEFORE_SEARCH ? this.#refusal : undefined;
  }

  start(): void {
    this.#rounds.start();
  }

  /** Whether a heartbeat would tell either side more than Raft does. */
  #hasNews(): boolean {
    const { self, map, facts, followedTerm } = this.#options;
    const told = this.#told;
    if (told === undefined || told.term !== followedTerm()) return true;
    if (levelOf(map.current) < IDLE_LEVEL || performance.now() - told.atMs >= REST_MS) return true;
    const isUp = map.current?.peers.some(({ number, state }) => number === self && state === 'up');
    return isUp !== true || !isDeepStrictEqual(told.facts, facts());
  }

  /** One heartbeat; within `intervalMs` it is tried again, also with other peers. */
  async #beat(intervalMs: number, signal: AbortSignal): Promise<void> {
    const { registry, map, self, followedTerm } = this.#options;
    const [term, facts] = [followedTerm(), this.#options.facts()];
    this.#told = undefined;
    let asked: PeerNumber | undefined;
    const members = this.#othersInTurn();
    const search = {
      leader: () => (registry.isLeader ? self : registry.leader || this.#answered),
      members: () => members,
      wait: new BoundedWait(intervalMs, signal),
    };
    // The only peer, before it leads: there is nobody to tell.
    if (members.length === 0 && search.leader() === 0) return;
    try {
      await followLeader(search, async (leader) => {
        asked = leader;
        try {
          await (leader === self ? this.#tellHere() : this.#tell(leader, signal));
          this.#silent.answered(leader);
        } catch (error) {
          this.#silent.failed(leader, error);
          throw error;
        }
      });
      this.#failures = 0;
      this.#refusal = undefined;
      this.#answered = asked ?? 0;
      if (term !== undefined) this.#told = { term, facts, atMs: performance.now() };
    } catch (error) {
      this.#answered = 0;
      if (signal.aborted) return;
      this.#failed(error, asked);
      this.#askAnyoneForMap(signal);
    }
    if (
      this.#failures >= FAILURES_BEFORE_SEARCH &&
      this.#failures % FAILURES_BEFORE_SEARCH === 0 &&
      map.current !== undefined
    ) {
      await this.#options
        .search()
        .catch((error: unknown) => this.#options.log.debug({ event: 'discovery.failed', error }));
    }
  }

  /** Others of the system shard, each time with another one first. Silent ones come last: each takes a sign's whole time. */
  #othersInTurn(): readonly PeerNumber[] {
    const { map, self } = this.#options;
    const others = membersOf(map.current, SYSTEM_SHARD).filter((member) => member !== self);
    const first = this.#failures % Math.max(1, others.length);
    return [...others.slice(first), ...others.slice(0, first)].sort(this.#silent.order());
  }

  async #tellHere(): Promise<void> {
    const { registry, heardHere, facts } = this.#options;
    // It led, or is about to: nobody was told.
    if (!registry.isLeader) throw new HoldfastError('NOT_LEADER');
    await heardHere(facts());
  }

  async #tell(leader: PeerNumber, signal: AbortSignal): Promise<void> {
    const { peers, map, facts } = this.#options;
    const client = peers.to(leader);
    const { epoch } = await client.call(RPC.heartbeat, facts(), {
      deadlineMs: ANSWER_MS_MAX,
    });
    if (epoch > (map.current?.epoch ?? 0)) await this.#fetchMap(leader, signal);
  }

  /** The leader may have joined while this peer was away. One peer for each failed sign, and not waited for: it may be silent. */
  #askAnyoneForMap(signal: AbortSignal): void {
    const { map, self, log } = this.#options;
    const others = map.current?.peers.filter(({ number }) => number !== self) ?? [];
    const next = others[this.#failures % others.length];
    if (next === undefined) return;
    this.#fetchMap(next.number, signal).catch((error: unknown) =>
      log.debug({ event: 'map.unfetched', error }),
    );
  }

  async #fetchMap(from: PeerNumber, signal: AbortSignal): Promise<void> {
    const { peers, map } = this.#options;
    const known = map.current;
    const answer = await peers
      .to(from)
      .call(RPC.map, mapQuestion(known), { deadlineMs: ANSWER_MS_MAX });
    const newer = updatedMap(known, answer);
    if (newer !== undefined && !signal.aborted) map.offer(newer);
  }

  #failed(error: unknown, leader: PeerNumber | undefined): void {
    this.#failures += 1;
    const isTooOld = error instanceof HoldfastError && error.code === 'OTHER_VERSION';
    const isRefused = isTooOld || (error instanceof HoldfastError && error.kind === 'refusal');
    if (isRefused && (isTooOld || error.code === 'FORBIDDEN')) this.#refusal = error;
    const fields = { event: 'heartbeat.failed', leader, failures: this.#failures, error };
    // A refusal will not change by itself: said at once, then once a minute.
    if (isRefused && this.#failures % REFUSALS_PER_LINE === 1) this.#options.log.error(fields);
    else if (this.#failures === FAILURES_BEFORE_SEARCH) this.#options.log.warn(fields);
    else this.#options.log.debug(fields);
  }

  close(): Promise<void> {
    return this.#rounds.stop();
  }
}
