/** Opens and closes the state of the shards on this peer's disk. */
import { join } from 'node:path';
import { type StateMachine, shardLogs, type Wal } from '@holdfast/consensus';
import { DATA_NAMES } from '@holdfast/data-directory/names';
import { type ShardId, SYSTEM_SHARD } from '@holdfast/protocol';
import type { StateGuard } from '@holdfast/shard/integrity/state-guard';
import type { MapCache } from '@holdfast/shard/system/map-cache';
import { SystemShard } from '@holdfast/shard/system/system-shard';
import type { VolumeShards } from '@holdfast/shard/volume-shards';
import type { ShardParts } from './shard-groups.ts';

/** What {@link SystemReplica} works with. */
export interface SystemReplicaParts {
  readonly dataDirectory: string;
  readonly stateGuard: StateGuard;
  readonly map: MapCache;
  readonly wal: Wal;
}

/** Owns this peer's replica of the system shard, which comes and goes with its membership. */
export class SystemReplica {
  readonly #parts: SystemReplicaParts;
  #shard: SystemShard | undefined;

  constructor(parts: SystemReplicaParts) {
    this.#parts = parts;
  }

  /** Undefined unless this peer is a member, or has been one. */
  get current(): SystemShard | undefined {
    return this.#shard;
  }

  async open(): Promise<StateMachine> {
    const { dataDirectory, stateGuard, map, wal } = this.#parts;
    const system = await SystemShard.open(join(dataDirectory, DATA_NAMES.state, 'system'), {
      onDamage: (problem) => stateGuard.mended(problem),
      isOnlyCopy: () => !stateGuard.isElsewhere(),
      logBegin: new Map(logBeginsOf(wal)).get(SYSTEM_SHARD) ?? 0,
    });
    const offer = (): void => {
      if (system.state.map !== undefined) map.offer(system.state.map);
    };
    system.onApplied(offer);
    offer();
    this.#shard = system;
    return system;
  }

  async close(): Promise<void> {
    await this.#shard?.close();
    this.#shard = undefined;
  }
}

/** Both kinds of shards, for whoever opens them by number. */
export function peerShards(system: SystemReplica, volumes: VolumeShards): ShardParts {
  return {
    open: async (shard) => (shard === SYSTEM_SHARD ? system.open() : volumes.openShard(shard)),
    close: async (shard) => (shard === SYSTEM_SHARD ? system.close() : volumes.closeShard(shard)),
  };
}

/** For each shard the last entry that its log no longer has. */
export function logBeginsOf(wal: Wal): (readonly [ShardId, number])[] {
  return shardLogs(wal).map(([shard, log]) => [shard, log.firstIndex() - 1]);
}
