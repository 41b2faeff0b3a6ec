/**
 * Watches over the metadata on this peer's disk: reports damage, knows whether other peers have a
 * copy, and scrubs all of it periodically.
 */
import type { ShardHost } from '@holdfast/consensus';
import {
  type ClusterMap,
  HoldfastError,
  membersOf,
  type PeerNumber,
  type ShardId,
} from '@holdfast/protocol';
import type { Log, Rounds, Workers } from '@holdfast/runtime';
import { pause } from '@holdfast/runtime';
import { Counter, Gauge, type Registry } from 'prom-client';

/** How often and how fast metadata is scrubbed while nothing is wrong. */
const STATE_CHECK_LIMITS = {
  /** Milliseconds between two complete scrubs. */
  periodMs: 6 * 3_600_000,
  /** Bytes that are read in a second. */
  bytesPerSecond: 8 * 2 ** 20,
} as const;

/** The condition of a peer's metadata, as it reports it. */
export interface MetadataCondition {
  /** Shards whose state is being fetched from other peers. */
  readonly fetching: readonly ShardId[];
}

/** What {@link StateGuard} works with. */
export interface StateGuardOptions {
  readonly self: PeerNumber;
  readonly raft: Pick<ShardHost, 'status' | 'stateless'>;
  readonly map: () => ClusterMap | undefined;
  readonly metrics: Registry;
  readonly log: Log;
}

/** Reads a shard's whole state from disk. Awaits `rest` at intervals, with the bytes read since. */
export type Inspection = (rest: (bytes: number) => Promise<void>) => Promise<unknown>;

/** One for each peer. */
export class StateGuard {
  readonly #options: StateGuardOptions;
  readonly #damages: Counter;
  readonly #checkedAt: Gauge;
  #checks: Rounds | undefined;

  constructor(options: StateGuardOptions) {
    this.#options = options;
    const { metrics } = options;
    const registers = [metrics];
    this.#damages = new Counter({
      name: 'holdfast_metadata_damages_total',
      help: 'Times that metadata on the disk of this peer was found damaged',
      registers,
    });
    this.#checkedAt = new Gauge({
      name: 'holdfast_metadata_checked_timestamp_seconds',
      help: 'When all metadata on the disk of this peer was last looked through, in seconds since 1970',
      registers,
    });
    const fetching: Gauge = new Gauge({
      name: 'holdfast_metadata_fetching_shards',
      help: 'Shards whose metadata this peer has lost and is fetching from others',
      registers,
      collect: () => fetching.set(this.condition().fetching.length),
    });
  }

  /** See LevelStoreOptions.onDamage. */
  damaged(problem: string): void {
    this.#damages.inc();
    const next = this.isElsewhere() ? 'fetching it from others' : 'using the second copy';
    this.#options.log.error({ event: 'metadata.damaged', problem, next });
  }

  /** Reports damage that is repaired in place, or by the shard's other members. */
  mended(problem: string): void {
    this.#damages.inc();
    this.#options.log.error({ event: 'metadata.damaged', problem, next: 'replacing it' });
  }

  /** Whether other peers have a replica of every shard that is here. */
  isElsewhere(): boolean {
    const { self, raft, map } = this.#options;
    const here = (map()?.shards ?? []).filter(
      ({ shard, members }) => members.includes(self) || raft.status(shard) !== undefined,
    );
    // Prefer the actual voters: the map lists a group's new members before they have the state.
    return (
      here.length > 0 &&
      here.every(({ shard, members }) =>
        (raft.status(shard)?.membership.voters ?? members).some((voter) => voter !== self),
      )
    );
  }

  /** For status and readiness. A former member needs no state, and gets none until it is a member again. */
  condition(): MetadataCondition {
    const { self, raft, map } = this.#options;
    return { fetching: raft.stateless().filter((shard) => membersOf(map(), shard).includes(self)) };
  }

  /** Scrubs everything once in each period, until closed. */
  start(workers: Workers, inspections: () => Iterable<Inspection>): void {
    const { periodMs } = STATE_CHECK_LIMITS;
    this.#checks = workers.add('metadata-scrub', periodMs, async (signal, failed) => {
      await this.#check(inspections(), signal).catch((error: unknown) => {
        const isStopped = error instanceof HoldfastError && error.code === 'SHUTTING_DOWN';
        if (!isStopped) this.#options.log.warn({ event: 'metadata.unchecked', error });
        failed(error);
      });
      return periodMs;
    });
    this.#checks.start(periodMs);
  }

  async #check(inspections: Iterable<Inspection>, signal: AbortSignal): Promise<void> {
    const rest = (bytes: number): Promise<void> =>
      pause((bytes / STATE_CHECK_LIMITS.bytesPerSecond) * 1000, signal);
    for (const inspect of inspections) if (!signal.aborted) await inspect(rest);
    if (!signal.aborted) this.#checkedAt.setToCurrentTime();
  }

  async close(): Promise<void> {
    await this.#checks?.stop();
  }
}
