/** Brings the options `class`, `erasure` and `archive-after` of each volume to this peer's copies. A chunk does not know its volume, so the shards are asked. */
import type { DiskSet, TierPolicy } from '@holdfast/chunk-store';
import {
  CloneFamilies,
  type VolumeNumber,
  type VolumeRecord,
  volumesWithTrash,
} from '@holdfast/protocol';
import type { OnFailure, Rounds, Workers } from '@holdfast/runtime';
import type { QueryShard } from '@holdfast/shard/calls/shard-calls';
import { chunksOfVolume } from '@holdfast/shard/calls/volume-chunks';
import type { Registry } from '@holdfast/shard/system/registry';

/** What {@link TierPolicies} works with. */
export interface TierPoliciesParts {
  readonly registry: Pick<Registry, 'view'>;
  readonly queryShard: QueryShard;
  readonly tiering: Pick<DiskSet['tiering'], 'isTiered' | 'setPolicy'>;
  /** Whether the cluster has a bucket, or has ever had parts. */
  readonly hasColdTier: () => boolean;
  /** Called when a volume's new policy has reached all its chunks here. */
  readonly onApplied: () => void;
  readonly workers: Workers;
}

/** Milliseconds between two looks at the volumes. */
const LOOK_MS = 5_000;
/** Milliseconds between two walks through a volume whose policy is old. */
const AGAIN_MS_MAX = 600_000;
/** The rest after a walk is at least so many times as long as it took: shards have clients. */
const REST_FACTOR = 10;

interface Walk {
  /** As JSON. */
  readonly policy: string;
  readonly firstMs: number;
  readonly nextMs: number;
}

/** What a volume asks for its own chunks, which its clones may inherit, and for those that any of its family may hold. */
export interface VolumeTierPolicy {
  readonly own: Required<TierPolicy>;
  readonly shared: Required<TierPolicy>;
}

/** Of all volumes that may show a chunk, the fastest class wins, the most parity or else copies, and the latest archiving. Those in the trash ask only for their number of copies. */
export function tierPoliciesOf(
  volumes: readonly VolumeRecord[],
): Map<VolumeRecord, VolumeTierPolicy> {
  const families = new CloneFamilies(volumes);
  const policies = new Map<VolumeRecord, VolumeTierPolicy>();
  for (const volume of volumes) {
    const heirs = [volume, ...families.descendantsOf(volume.number)];
    if (!heirs.some(isAsking)) continue;
    const family = families.familyOf(volume);
    policies.set(volume, { own: agreedBy(heirs, volume), shared: agreedBy(family, volume) });
  }
  return policies;
}

function isAsking({ state }: VolumeRecord): boolean {
  return state !== 'trashed';
}

function agreedBy(all: readonly VolumeRecord[], holder: VolumeRecord): Required<TierPolicy> {
  const volumes = all.filter(isAsking);
  const classes = volumes.map(({ policy }) => policy.class);
  const slowest = classes.every((one) => one === 'hdd') ? 'hdd' : undefined;
  const periods = volumes.map(({ policy }) => policy.archiveAfterMs ?? 0);
  const latest = periods.includes(0) ? 0 : Math.max(...periods);
  const archiveAfterMs =
    holder.state === 'trashed' ? latest : holder.policy.archiveAfterMs && latest;
  return {
    class: classes.includes('ssd') ? 'ssd' : slowest,
    archiveAfterMs,
    ...agreedErasure(all, holder),
  };
}

/** The most copies are at least as safe as the most parity, since each volume has more copies than parity parts. */
function agreedErasure(
  volumes: readonly VolumeRecord[],
  holder: VolumeRecord,
): Required<Pick<TierPolicy, 'erasure' | 'replicas'>> {
  if ([holder, ...volumes].every(({ policy }) => policy.erasure === undefined))
    return { erasure: undefined, replicas: undefined };
  const parities = volumes.filter(isAsking).map(({ policy }) => policy.erasure ?? 0);
  // Nothing would add copies when a volume comes back from the trash.
  const replicas = Math.max(...volumes.map(({ policy }) => policy.replicas));
  return { erasure: parities.includes(0) ? 0 : Math.max(...parities), replicas };
}

/**
 * Walks through each volume once, and when its policy changes. One that has a policy is walked again and again: writers
 * name the class, but repair does not. Nothing is recorded, and a peer with one class of disks and no other tier does nothing.
 */
export class TierPolicies {
  readonly #parts: TierPoliciesParts;
  readonly #rounds: Rounds;
  #walks = new Map<VolumeNumber, Walk>();

  constructor(parts: TierPoliciesParts) {
    this.#parts = parts;
    this.#rounds = parts.workers.add('tier-policies', LOOK_MS, this.#round.bind(this), 'registry');
  }

  start(): void {
    this.#rounds.start();
  }

  /** Ends after the page under way. */
  close(): Promise<void> {
    return this.#rounds.stop();
  }

  async #round(signal: AbortSignal, failed: OnFailure): Promise<number> {
    const { tiering, hasColdTier } = this.#parts;
    if (tiering.isTiered || hasColdTier()) await this.#walkAll(signal, failed);
    else this.#walks.clear();
    return LOOK_MS;
  }

  async #walkAll(signal: AbortSignal, failed: OnFailure): Promise<void> {
    const volumes = await volumesWithTrash((view) => this.#parts.registry.view({ view }));
    const numbers = new Set(volumes.map(({ number }) => number));
    this.#walks = new Map([...this.#walks].filter(([number]) => numbers.has(number)));
    for (const [volume, policy] of tierPoliciesOf(volumes)) {
      if (signal.aborted) return;
      if (volume.state === 'ready' || volume.state === 'trashed')
        await this.#walk(volume, policy, signal).catch(failed);
    }
  }

  async #walk(
    volume: VolumeRecord,
    { own, shared }: VolumeTierPolicy,
    signal: AbortSignal,
  ): Promise<void> {
    const { queryShard, tiering } = this.#parts;
    const [beganMs, text] = [performance.now(), JSON.stringify([own, shared])];
    const last = this.#walks.get(volume.number);
    if (last?.policy === text && beganMs < last.nextMs) return;
    for await (const chunks of chunksOfVolume(queryShard, volume, signal))
      for (const [isShared, some] of Map.groupBy(chunks, (one) => one.isShared))
        await tiering.setPolicy(
          some.map(({ chunk }) => chunk),
          isShared ? shared : own,
        );
    if (last?.policy !== text) this.#parts.onApplied();
    const nowMs = performance.now();
    const firstMs = last?.policy === text ? last.firstMs : beganMs;
    const restMs = Math.max(
      Math.min(nowMs - firstMs, AGAIN_MS_MAX),
      REST_FACTOR * (nowMs - beganMs),
    );
    // Writers go on with an old class for a while, so the end of a policy is also walked more than once.
    const isSettled = text === '[{},{}]' && (last === undefined || nowMs - firstMs > AGAIN_MS_MAX);
    const nextMs = isSettled ? Number.POSITIVE_INFINITY : nowMs + restMs;
    this.#walks.set(volume.number, { policy: text, firstMs, nextMs });
  }
}
