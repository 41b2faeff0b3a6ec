/**
 * Does the regular work of the system shard's leader: notes silent peers, adds shards and chooses their members, finishes
 * volumes.
 */

import type { ShardHost } from '@holdfast/consensus';
import type { Liveness } from '@holdfast/control/health/liveness';
import type { VolumeLifecycle } from '@holdfast/control/volumes/volumes';
import { type ClusterMap, HoldfastError, levelOf, SYSTEM_SHARD } from '@holdfast/protocol';
import { nextShardChange } from '@holdfast/registry';
import type { Log, Rounds, Workers } from '@holdfast/runtime';
import type { MapCache } from '@holdfast/shard/system/map-cache';
import type { Registry } from '@holdfast/shard/system/registry';
import { type AddedShardParts, openAddedShard } from './leaders/added-shard.ts';
import type { Leadership } from './leaders/leadership.ts';
import type { ShardGroups } from './leaders/shard-groups.ts';

/** Milliseconds between rounds while something happens, and while nothing does. */
const ROUND_MS = 500;
const REST_MS = 10_000;
/** Milliseconds between looks at who leads what, and at unfinished volumes. A rest may end a second early. */
const SPREAD_MS = 9_000;
const VOLUMES_MS = 5_000;

/** What {@link Controller} works with. */
export interface ControllerOptions extends AddedShardParts {
  readonly registry: Registry;
  readonly raft: Pick<ShardHost, 'status'>;
  readonly map: Pick<MapCache, 'current'>;
  readonly liveness: Liveness;
  readonly groups: ShardGroups;
  readonly leadership: Leadership;
  readonly volumes: VolumeLifecycle;
  readonly log: Log;
  readonly workers: Workers;
}

/** Runs on every peer; decides only where the system shard is led. */
export class Controller {
  readonly #options: ControllerOptions;
  readonly #rounds: Rounds;
  /** Finishes volumes. No round waits for it: a shard without a majority answers after 30 s. */
  #finishing: Promise<void> | undefined;
  /** Opens an added shard, likewise. */
  #opening: Promise<void> | undefined;
  /** The last map whose shards needed no change. */
  #settled: ClusterMap | undefined;
  /** The term in which this peer led in the last round. Another may have led between two rounds. */
  #ledTerm: number | undefined;
  #spreadAtMs = performance.now();
  #finishedAtMs = performance.now();

  constructor(options: ControllerOptions) {
    this.#options = options;
    // No backoff: each round also judges the peers.
    this.#rounds = options.workers
      .add('controller', ROUND_MS, async (_, failed) => {
        const restMs = await this.#round().catch(failed);
        return Math.max(ROUND_MS, restMs ?? 0);
      })
      .wakeOn(options.workers.activity('local-shards').onChange, ROUND_MS)
      .wakeOn((wake) => options.leadership.reach.onChange(wake));
  }

  start(): void {
    this.#rounds.start();
  }

  /** Lost leadership or quorum: the next round, or the next leader, does it again. */
  #note(error: unknown): void {
    const isPassing = error instanceof HoldfastError && error.kind !== 'bug';
    this.#options.log[isPassing ? 'debug' : 'error']({ event: 'controller.round.failed', error });
  }

  /** Resolves to the milliseconds for which nothing is due, unless a shard or the map changes. */
  async #round(): Promise<number> {
    const { registry, raft, groups, leadership, liveness } = this.#options;
    await groups.reconcile();
    // Not waited for: one of them may be silent.
    void leadership.askFollowers(performance.now());
    await leadership.leaveUnreachablePeer();
    await leadership.leaveFullDisk();
    if (performance.now() - this.#spreadAtMs >= SPREAD_MS) {
      this.#spreadAtMs = performance.now();
      await leadership.spread();
    }
    const { isLeader } = registry;
    const term = isLeader ? raft.status(SYSTEM_SHARD)?.term : undefined;
    if (isLeader && term !== this.#ledTerm) {
      liveness.begin();
      this.#options.log.info({ event: 'controller.leading' });
    }
    this.#ledTerm = term;
    const { map } = this.#options;
    if (isLeader) await this.#decide();
    else liveness.watch(map.current?.peers ?? []);
    if (!groups.isSettled || !leadership.isCalm || this.#opening !== undefined) return 0;
    if (!isLeader) return Math.min(REST_MS, this.#spreadAtMs + REST_MS - performance.now());
    if (map.current !== this.#settled) return 0;
    return Math.min(VOLUMES_MS, liveness.msUntilVerdict(map.current?.peers ?? []));
  }

  async #decide(): Promise<void> {
    const { registry, liveness, volumes } = this.#options;
    const { map } = registry.applied();
    if (map === undefined) return;
    for (const change of liveness.verdicts(map.peers)) {
      await registry.executeAsLeader(change);
      this.#options.log.warn({ event: 'peer.judged', ...change });
    }
    await this.#changeShards(map.shards.length);
    const added = map.shards.find(({ isOpening }) => isOpening);
    if (added !== undefined)
      this.#opening ??= openAddedShard(this.#options, added.shard, levelOf(map))
        .catch((error: unknown) => this.#note(error))
        .finally(() => {
          this.#opening = undefined;
        });
    if (performance.now() - this.#finishedAtMs < VOLUMES_MS) return;
    this.#finishedAtMs = performance.now();
    this.#finishing ??= volumes
      .rollForward(registry.applied().volumes)
      .catch((error: unknown) => this.#note(error))
      .finally(() => {
        this.#finishing = undefined;
      });
  }

  /** A round makes at most as many changes as there are shards, so that peers are judged in between. */
  async #changeShards(count: number): Promise<void> {
    const { registry, log } = this.#options;
    for (let made = 0; made < count; made++) {
      const { map } = registry.applied();
      if (map === undefined || map === this.#settled) return;
      const change = nextShardChange(map);
      if (change === undefined) {
        this.#settled = map;
        return;
      }
      await registry.executeAsLeader(change);
      const { shard, members } = change;
      const from = map.shards.find((record) => record.shard === shard)?.members ?? [];
      log.info({ event: 'shard.wanted', shard, from, to: members });
    }
  }

  async close(): Promise<void> {
    await this.#rounds.stop();
    await this.#finishing;
    await this.#opening;
  }
}
