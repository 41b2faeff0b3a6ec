/**
 * Deletes removed volumes whose time is over, on the leader of the system shard. It never does so sooner: a full disk fails
 * writes, which an operator can mend, but nobody can bring a deleted volume back.
 */
import { HoldfastError, levelOf, type ShardId, type VolumeRecord } from '@holdfast/protocol';
import { REGISTRY_LIMITS, trashedVolumes } from '@holdfast/registry';
import type { Log, OnFailure, Rounds, Workers } from '@holdfast/runtime';
import type { QueryShard } from '@holdfast/shard/calls/shard-calls';
import type { Registry } from '@holdfast/shard/system/registry';
import type { Registry as MetricsRegistry } from 'prom-client';
import type { VolumeLifecycle } from '../volumes/volumes.ts';
import { registerTrashMetrics, type TrashStatus } from './trash-metrics.ts';
import { isSpaceLow, type PeerDataSpace } from './trash-space.ts';

/** Milliseconds between two looks at what is in the trash, and how much free space there is. */
const LOOK_MS = 5_000;
/** Share of all volumes that there can be above which those in the trash are in the way of new ones. */
const CROWDED_SHARE = 0.9;

/** What {@link TrashKeeper} works with. */
export interface TrashKeeperOptions {
  readonly registry: Pick<Registry, 'isLeader' | 'applied' | 'execute'>;
  readonly volumes: Pick<VolumeLifecycle, 'deleteTrashed'>;
  readonly queryShard: QueryShard;
  /** Of all peers that say it. */
  readonly spaces: () => Promise<readonly PeerDataSpace[]>;
  /** Milliseconds since the epoch. */
  readonly now: () => number;
  readonly metrics: MetricsRegistry;
  readonly log: Log;
  readonly workers: Workers;
  /** Milliseconds between looks; 5,000. */
  readonly lookMs?: number;
}

/** Runs on every peer; acts only where the system shard is led. */
export class TrashKeeper {
  readonly #options: TrashKeeperOptions;
  readonly #rounds: Rounds;
  #isShort = false;

  constructor(options: TrashKeeperOptions) {
    this.#options = options;
    this.#rounds = options.workers.add('trash', options.lookMs ?? LOOK_MS, this.#round.bind(this));
    registerTrashMetrics(options.metrics, () => this.status());
  }

  start(): void {
    this.#rounds.start();
  }

  /** Resolves when what is under way has ended. */
  async close(): Promise<void> {
    await this.#rounds.stop();
  }

  /** Undefined where the system shard is not led. */
  status(): TrashStatus | undefined {
    const { registry } = this.#options;
    if (!registry.isLeader) return undefined;
    const all = trashedVolumes(registry.applied().volumes);
    const oldest = this.#deletable().at(-1);
    return {
      volumes: all.length,
      bytes: all.reduce((sum, { trash }) => sum + (trash?.bytes ?? 0), 0),
      unmeasured: all.filter(({ trash }) => trash?.bytes === undefined).length,
      ...(oldest?.trash !== undefined && {
        oldest: { volume: oldest.name, until: oldest.trash.until },
      }),
      isSpaceLow: this.#isShort && all.length > 0,
    };
  }

  async #round(signal: AbortSignal, failed: OnFailure): Promise<number> {
    const { registry, lookMs = LOOK_MS } = this.#options;
    if (registry.isLeader) await this.#look(signal, failed);
    else this.#isShort = false;
    return lookMs;
  }

  async #look(signal: AbortSignal, failed: OnFailure): Promise<void> {
    const { registry, now } = this.#options;
    if (this.#trash().length === 0) {
      this.#isShort = false;
      return;
    }
    const nowText = new Date(now()).toISOString();
    await this.#measureAll(signal, failed);
    for (const volume of this.#deletable()) {
      if (signal.aborted || !registry.isLeader) return;
      if ((volume.trash?.until ?? '') <= nowText) await this.#delete(volume, failed);
    }
    await this.#warnIfShort();
  }

  /** Those removed last first. */
  #trash(): readonly VolumeRecord[] {
    return trashedVolumes(this.#options.registry.applied().volumes);
  }

  /** Below feature level 4, a volume stays as long as its clones do. */
  #deletable(): readonly VolumeRecord[] {
    const { volumes, cluster } = this.#options.registry.applied();
    if (levelOf(cluster) >= 4) return this.#trash();
    const bases = new Set([...volumes].map(({ record }) => record.from?.volume));
    return this.#trash().filter(({ number }) => !bases.has(number));
  }

  async #measureAll(signal: AbortSignal, failed: OnFailure): Promise<void> {
    const { registry, queryShard } = this.#options;
    /** They do not answer in this round: nobody waits for them again. */
    const silent = new Set<ShardId>();
    for (const { shard, number, trash } of this.#trash()) {
      if (signal.aborted) return;
      if (trash?.bytes !== undefined || silent.has(shard)) continue;
      try {
        const { bytes } = await queryShard(shard, number, { view: 'stored-bytes' });
        await registry.execute({ op: 'measure-trash', volume: number, bytes });
      } catch (error) {
        silent.add(shard);
        failed(error);
      }
    }
  }

  async #warnIfShort(): Promise<void> {
    const { registry, spaces, log } = this.#options;
    const isCrowded =
      [...registry.applied().volumes].length > REGISTRY_LIMITS.volumesMax * CROWDED_SHARE;
    const isShort = isSpaceLow(await spaces()) || isCrowded;
    const oldest = this.#trash().at(-1)?.name;
    const message = "space is short, and removed volumes keep theirs: see 'holdfast status'";
    if (isShort && !this.#isShort && oldest !== undefined)
      log.warn({ event: 'trash.space-low', oldest, message });
    this.#isShort = isShort;
  }

  async #delete({ name, number, trash }: VolumeRecord, failed: OnFailure): Promise<void> {
    const { volumes, log } = this.#options;
    // Since it was listed it may have been brought back and removed again: then its time has begun anew.
    const since = (trash?.revision ?? 0) + 1;
    try {
      if (await volumes.deleteTrashed(number, { isDue: true, since }))
        log.info({ event: 'trash.deleted', volume: name, number, removedAt: trash?.removedAt });
    } catch (error) {
      // Brought back, or cloned, in this moment.
      const isKept = error instanceof HoldfastError && ['NOT_FOUND', 'EBUSY'].includes(error.code);
      if (isKept) return;
      log.warn({ event: 'trash.undeleted', volume: name, error });
      failed(error);
    }
  }
}
