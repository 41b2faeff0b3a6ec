/** Empties the trash, on the leader of the system shard: when a volume's time is over, or space is short. */
import { HoldfastError, type ShardId, type VolumeRecord } from '@holdfast/protocol';
import { REGISTRY_LIMITS, trashedVolumes } from '@holdfast/registry';
import { Rounds } from '@holdfast/waiting';
import type { Registry as MetricsRegistry } from 'prom-client';
import type { QueryShard } from '../leaders/shard-calls.ts';
import type { Registry } from '../membership/registry.ts';
import type { Log } from '../process/log.ts';
import type { VolumeLifecycle } from '../volumes/volumes.ts';
import { TrashMetrics, type TrashStatus } from './trash-metrics.ts';
import {
  type EarlyDeletion,
  isSpaceLow,
  KEPT_MS_MIN,
  nextToFreeSpace,
  type PeerDataSpace,
  returnMs,
} from './trash-space.ts';

/** Milliseconds between two looks at what is in the trash, and how much free space there is. */
const LOOK_MS = 5_000;
/** Milliseconds from the warning to the first deletion, at least. Short, because programs may lack space meanwhile. */
const WARNED_MS_MIN = 60_000;
/** Share of all volumes that there can be above which the oldest in the trash make way for new ones. */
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
  /** Milliseconds between looks; 5,000. */
  readonly lookMs?: number;
}

/** Runs on every peer; acts only where the system shard is led. */
export class TrashKeeper {
  readonly #options: TrashKeeperOptions;
  readonly #rounds = new Rounds((signal) => this.#round(signal));
  readonly #metrics: TrashMetrics;
  /** Deletions for the sake of space, of which the space may still be coming back. */
  #early: readonly (EarlyDeletion & { readonly atMs: number })[] = [];
  /** Since when this peer warns that space is short, in milliseconds since the epoch. */
  #warnedAtMs: number | undefined;

  constructor(options: TrashKeeperOptions) {
    this.#options = options;
    this.#metrics = new TrashMetrics(options.metrics, () => this.status());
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
    const oldest = all.at(-1);
    return {
      volumes: all.length,
      bytes: all.reduce((sum, { trash }) => sum + (trash?.bytes ?? 0), 0),
      unmeasured: all.filter(({ trash }) => trash?.bytes === undefined).length,
      ...(oldest?.trash !== undefined && {
        oldest: { volume: oldest.name, until: oldest.trash.until },
      }),
      isSpaceLow: this.#warnedAtMs !== undefined && all.length > 0,
    };
  }

  async #round(signal: AbortSignal): Promise<number> {
    const { registry, log, lookMs = LOOK_MS } = this.#options;
    try {
      if (registry.isLeader) await this.#look(signal);
      else {
        this.#early = [];
        this.#warnedAtMs = undefined;
      }
    } catch (error) {
      // Lost leadership or quorum: the next round, or the next leader, does it.
      log.debug({ event: 'trash.round.failed', error });
    }
    return lookMs;
  }

  async #look(signal: AbortSignal): Promise<void> {
    const { registry, now } = this.#options;
    if (this.#trash().length === 0) {
      this.#warnedAtMs = undefined;
      return;
    }
    const nowText = new Date(now()).toISOString();
    await this.#measureAll(signal);
    for (const volume of this.#deletable()) {
      if (signal.aborted || !registry.isLeader) return;
      if ((volume.trash?.until ?? '') <= nowText) await this.#delete(volume, { isDue: true });
    }
    await this.#makeSpace(this.#deletable());
  }

  /** Those removed last first. */
  #trash(): readonly VolumeRecord[] {
    return trashedVolumes(this.#options.registry.applied().volumes);
  }

  /** Without those whose data clones show: they stay as long as the clones do. */
  #deletable(): readonly VolumeRecord[] {
    const { volumes } = this.#options.registry.applied();
    const bases = new Set([...volumes].map(({ record }) => record.from?.volume));
    return this.#trash().filter(({ number }) => !bases.has(number));
  }

  async #measureAll(signal: AbortSignal): Promise<void> {
    const { registry, queryShard, log } = this.#options;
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
        log.debug({ event: 'trash.unmeasured', volume: number, error });
      }
    }
  }

  async #makeSpace(trash: readonly VolumeRecord[]): Promise<void> {
    const { registry, spaces, now } = this.#options;
    const known = await spaces();
    this.#early = this.#early.filter(({ atMs, bytes }) => Math.abs(now() - atMs) < returnMs(bytes));
    const all = [...registry.applied().volumes].map(({ record }) => record);
    const surplus = Math.ceil(all.length - REGISTRY_LIMITS.volumesMax * CROWDED_SHARE);
    this.#warnIf(surplus > 0 || isSpaceLow(known));
    if (Math.abs(now() - (this.#warnedAtMs ?? now())) < WARNED_MS_MIN) return;
    const hasHadItsTime = (volume: VolumeRecord): boolean =>
      Math.abs(now() - Date.parse(volume.trash?.removedAt ?? '')) >= KEPT_MS_MIN;
    let left = trash.filter(hasHadItsTime);
    for (const volume of surplus > 0 ? left.splice(-surplus) : []) await this.#deleteEarly(volume);
    for (;;) {
      const next = nextToFreeSpace(left, known, this.#early, all);
      if (next === undefined || !registry.isLeader) return;
      await this.#deleteEarly(next);
      // The volume that it comes from may be the oldest now: the next round sees that.
      if (this.#deletable().some(({ number }) => number === next.from?.volume)) return;
      left = left.filter((volume) => volume !== next);
    }
  }

  #warnIf(isShort: boolean): void {
    const { log, now } = this.#options;
    if (!isShort) this.#warnedAtMs = undefined;
    else if (this.#warnedAtMs === undefined) {
      this.#warnedAtMs = now();
      const message =
        "removed volumes may soon be deleted before their time: see 'holdfast status'";
      log.warn({ event: 'trash.space-low', oldest: this.#trash().at(-1)?.name, message });
    }
  }

  async #deleteEarly(volume: VolumeRecord): Promise<void> {
    const { policy, trash } = volume;
    if (!(await this.#delete(volume, { isDue: false }))) return;
    const deletion = { bytes: trash?.bytes ?? 0, replicas: policy.replicas };
    this.#early = [...this.#early, { ...deletion, atMs: this.#options.now() }];
    this.#metrics.early.inc();
  }

  async #delete(volume: VolumeRecord, { isDue }: { readonly isDue: boolean }): Promise<boolean> {
    const { volumes, log } = this.#options;
    const { name, number, trash } = volume;
    // Since it was listed it may have been brought back and removed again: then its time has begun anew.
    const since = (trash?.revision ?? 0) + 1;
    try {
      if (!(await volumes.deleteTrashed(number, { isDue, since }))) return false;
      const fields = { volume: name, number, removedAt: trash?.removedAt };
      if (isDue) log.info({ event: 'trash.deleted', ...fields });
      else log.warn({ event: 'trash.deleted-early', ...fields, reason: 'space is short' });
      return true;
    } catch (error) {
      // Brought back, or cloned, in this moment.
      const isKept = error instanceof HoldfastError && ['NOT_FOUND', 'EBUSY'].includes(error.code);
      if (!isKept) log.warn({ event: 'trash.undeleted', volume: name, error });
      return false;
    }
  }
}
