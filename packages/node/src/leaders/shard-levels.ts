/** Brings the volume shards that this peer leads to the feature level that the registry has committed. */
import type { ShardHost } from '@holdfast/consensus';
import { codeOf, FEATURE_LEVEL, levelOf, ROOT_VOLUME, type ShardId } from '@holdfast/protocol';
import type { Log } from '@holdfast/runtime';
import { forEachOf, type OnFailure, type Rounds, type Workers } from '@holdfast/runtime';
import type { ShardCalls } from '@holdfast/shard/calls/shard-calls';
import type { MapCache } from '@holdfast/shard/system/map-cache';
import type { Registry } from '@holdfast/shard/system/registry';

/** Milliseconds between two checks for a shard that is below the level. */
const ROUND_MS = 1_000;
/** Volumes whose delegations are recalled at a time. */
const RECALLS_MAX = 32;

/** What {@link ShardLevels} works with. */
export interface ShardLevelsOptions {
  readonly raft: Pick<ShardHost, 'shards' | 'isLeader'>;
  readonly map: Pick<MapCache, 'current'>;
  readonly registry: Pick<Registry, 'view'>;
  readonly shardCalls: Pick<ShardCalls, 'run'>;
  /** See VolumeShards.levelOf. */
  readonly shardLevel: (shard: ShardId) => number | undefined;
  readonly log: Log;
  readonly workers: Workers;
}

/** Works until closed. Each step can be repeated, so the next leader finishes what another has begun. */
export class ShardLevels {
  readonly #options: ShardLevelsOptions;
  readonly #rounds: Rounds;

  constructor(options: ShardLevelsOptions) {
    this.#options = options;
    this.#rounds = options.workers.add(
      'shard-levels',
      ROUND_MS,
      (signal, failed) => this.raise(signal, failed).then(() => ROUND_MS),
      'local-shards',
    );
  }

  start(): void {
    this.#rounds.start();
  }

  /** Tries once for each shard. Never rejects: a failure is logged. */
  async raise(signal: AbortSignal, failed?: OnFailure): Promise<void> {
    const { raft, map, shardLevel, log } = this.#options;
    const level = levelOf(map.current);
    if (level > FEATURE_LEVEL) return;
    const due = raft
      .shards()
      .filter((shard) => raft.isLeader(shard) && (shardLevel(shard) ?? level) < level);
    const raising = due.map((shard) =>
      this.#raise(shard, level, signal).catch((error: unknown) => {
        log.warn({ event: 'level.unraised', shard, error });
        failed?.(error);
      }),
    );
    await Promise.all(raising);
  }

  async #raise(shard: ShardId, level: number, signal: AbortSignal): Promise<void> {
    const { registry, shardCalls, log } = this.#options;
    const whole = { shard, volume: ROOT_VOLUME };
    await shardCalls.run({ ...whole, operation: { op: 'prepare-level', level } }, signal);
    // No write delegation is granted any more, so volumes that are missing in this list have none.
    const { volumes } = await registry.view({ view: 'volumes' });
    const operation = { op: 'recall-delegations' } as const;
    await forEachOf(
      volumes.filter((volume) => volume.shard === shard && volume.state === 'ready'),
      RECALLS_MAX,
      async ({ number }) => {
        await shardCalls.run({ shard, volume: number, operation }, signal).catch(ignoreRemoved);
      },
      () => signal.aborted,
    );
    signal.throwIfAborted();
    await shardCalls.run({ ...whole, operation: { op: 'raise-level', level } }, signal);
    log.info({ event: 'level.raised', shard, featureLevel: level });
  }

  close(): Promise<void> {
    return this.#rounds.stop();
  }
}

function ignoreRemoved(error: unknown): void {
  if (codeOf(error) !== 'ENOENT') throw error;
}
