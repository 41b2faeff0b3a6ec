/** This peer's heartbeats to the leader of the system shard, and the news it gets for them. */
import {
  HoldfastError,
  mapQuestion,
  membersOf,
  type PeerNumber,
  SYSTEM_SHARD,
  updatedMap,
} from '@holdfast/protocol';
import {
  type HeartbeatAnswer,
  type HeartbeatRequest,
  type MapAnswer,
  type Peers,
  RPC,
} from '@holdfast/rpc';
import type { Log } from '@holdfast/runtime';
import { BoundedWait, followLeader, pause, SilentPeers } from '@holdfast/runtime';
import type { MapCache } from '@holdfast/shard/system/map-cache';
import type { Registry } from '@holdfast/shard/system/registry';

/** Milliseconds between heartbeats, at most a quarter of the silence that counts as death; and for one to be answered. */
const INTERVAL_MS_MAX = 1_000;
const ANSWER_MS_MAX = 2_000;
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
  readonly downAfterMs: number;
  readonly facts: () => HeartbeatRequest;
  /** A sign of this peer to itself, when it leads. */
  readonly heardHere: (sign: HeartbeatRequest) => Promise<void>;
  /** Nobody answers at the addresses known. */
  readonly search: () => Promise<void>;
  readonly log: Log;
}

/** Sends a heartbeat every second until closed. */
export class HeartbeatSender {
  readonly #options: HeartbeatOptions;
  readonly #stop = new AbortController();
  readonly #silent = new SilentPeers();
  #running: Promise<void> | undefined;
  #failures = 0;
  #refusal: HoldfastError | undefined;
  /** Who answered the last sign. A peer that is no member of the system shard hears of no leader otherwise. */
  #answered: PeerNumber | 0 = 0;

  constructor(options: HeartbeatOptions) {
    this.#options = options;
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
    this.#running = this.#run();
  }

  async #run(): Promise<void> {
    const { signal } = this.#stop;
    const intervalMs = Math.min(INTERVAL_MS_MAX, this.#options.downAfterMs / 4);
    while (!signal.aborted) {
      await this.#beat(intervalMs);
      await pause(intervalMs, signal);
    }
  }

  /** One heartbeat; within `intervalMs` it is tried again, also with other peers. */
  async #beat(intervalMs: number): Promise<void> {
    const { registry, map, self } = this.#options;
    let asked: PeerNumber | undefined;
    const members = this.#othersInTurn();
    const search = {
      leader: () => (registry.isLeader ? self : registry.leader || this.#answered),
      members: () => members,
      wait: new BoundedWait(intervalMs, this.#stop.signal),
    };
    // The only peer, before it leads: there is nobody to tell.
    if (members.length === 0 && search.leader() === 0) return;
    try {
      await followLeader(search, async (leader) => {
        asked = leader;
        try {
          await (leader === self ? this.#tellHere() : this.#tell(leader));
          this.#silent.answered(leader);
        } catch (error) {
          this.#silent.failed(leader, error);
          throw error;
        }
      });
      this.#failures = 0;
      this.#refusal = undefined;
      this.#answered = asked ?? 0;
    } catch (error) {
      this.#answered = 0;
      if (this.#stop.signal.aborted) return;
      this.#failed(error, asked);
      this.#askAnyoneForMap();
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

  async #tell(leader: PeerNumber): Promise<void> {
    const { peers, map, facts } = this.#options;
    const client = peers.to(leader);
    const { epoch } = await client.call<HeartbeatAnswer>(RPC.heartbeat, facts(), {
      deadlineMs: ANSWER_MS_MAX,
    });
    if (epoch > (map.current?.epoch ?? 0)) await this.#fetchMap(leader);
  }

  /** The leader may have joined while this peer was away. One peer for each failed sign, and not waited for: it may be silent. */
  #askAnyoneForMap(): void {
    const { map, self, log } = this.#options;
    const others = map.current?.peers.filter(({ number }) => number !== self) ?? [];
    const next = others[this.#failures % others.length];
    if (next === undefined) return;
    this.#fetchMap(next.number).catch((error: unknown) =>
      log.debug({ event: 'map.unfetched', error }),
    );
  }

  async #fetchMap(from: PeerNumber): Promise<void> {
    const { peers, map } = this.#options;
    const known = map.current;
    const answer = await peers
      .to(from)
      .call<MapAnswer>(RPC.map, mapQuestion(known), { deadlineMs: ANSWER_MS_MAX });
    const newer = updatedMap(known, answer);
    if (newer !== undefined && !this.#stop.signal.aborted) map.offer(newer);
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

  async close(): Promise<void> {
    this.#stop.abort();
    await this.#running;
  }
}
