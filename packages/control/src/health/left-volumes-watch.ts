/** Knows for the status which volumes were left incomplete: only a volume itself shows that, and there may be thousands. */
import type { ShardHost } from '@holdfast/consensus';
import { codeOf, ROOT_INODE, SYSTEM_SHARD, type VolumeRecord } from '@holdfast/protocol';
import { type OnFailure, type Rounds, type Workers, withDeadline } from '@holdfast/runtime';
import type { QueryShard } from '@holdfast/shard/calls/shard-calls';
import type { Registry } from '@holdfast/shard/system/registry';
import { type Incompleteness, incompletenessOf } from '../volumes/incomplete.ts';

/** A volume whose import, restore or receive has ended before it was done. */
export interface LeftVolume {
  readonly volume: string;
  /** For people: what happened, and what to do. */
  readonly why: string;
  /** It waits for the last pass of a move, so nothing is wrong. */
  readonly isMove?: true;
}

/** What {@link LeftVolumesWatch} works with. */
export interface LeftVolumesWatchParts {
  readonly registry: Pick<Registry, 'view' | 'applied'>;
  readonly raft: Pick<ShardHost, 'shards' | 'isLeader'>;
  /** See VolumeShards.queryStale. */
  readonly queryStale: QueryShard;
  readonly queryShard: QueryShard;
  readonly workers: Workers;
}

/** Milliseconds between searches, at least. */
const REST_MS = 10_000;
/** The rest is so many times as long as the stale reads took: a peer with many volumes has other work. */
const REST_FACTOR = 100;
/** Milliseconds for a look. It would wait for the lease of a host that holds the volume and is silent. */
const LOOK_MS = 5_000;

/** Each peer searches the shards that it leads. It disturbs the hosts of a volume only if that seems to be left. */
export class LeftVolumesWatch {
  readonly #parts: LeftVolumesWatchParts;
  readonly #rounds: Rounds;
  #searchedAtMs = Number.NEGATIVE_INFINITY;
  #found: readonly VolumeRecord[] = [];

  constructor(parts: LeftVolumesWatchParts) {
    this.#parts = parts;
    this.#rounds = parts.workers.add(
      'incomplete-volumes',
      REST_MS,
      this.search.bind(this),
      'all-shards',
    );
  }

  start(): void {
    this.#rounds.start();
  }

  /** Up to `countMax` of the volumes that the registry has marked or the last search found, if they are still incomplete. Does not reject. */
  async status(countMax = Number.POSITIVE_INFINITY): Promise<readonly LeftVolume[]> {
    const marked = (this.#appliedVolumes() ?? []).filter(
      ({ mark, state, shard }) => mark && state === 'ready' && this.#parts.raft.isLeader(shard),
    );
    const told = [...marked, ...this.#found].slice(0, countMax).map(async (record) => {
      // The advice is to remove it: by now it may be whole, or its name another volume's.
      const left = await whyLeft(this.#parts.queryStale, record);
      if (left === undefined) return [];
      await this.#checkName(record);
      return [
        { volume: record.name, why: left.message, ...(left.isMove && { isMove: true as const }) },
      ];
    });
    return (await Promise.allSettled(told)).flatMap((one) =>
      one.status === 'fulfilled' ? one.value : [],
    );
  }

  /** Answers the milliseconds until the next search. Does not reject. */
  async search(signal: AbortSignal, failed: OnFailure): Promise<number> {
    const { queryStale, queryShard } = this.#parts;
    if (this.#searchedAtMs >= this.#rounds.unchangedSinceMs) return REST_MS;
    this.#searchedAtMs = performance.now();
    const found: VolumeRecord[] = [];
    let readMs = 0;
    const unchecked = (error: unknown): undefined => {
      // A volume may have been removed since it was listed.
      if (codeOf(error) !== 'ENOENT' && codeOf(error) !== 'ESTALE') failed(error);
    };
    for (const record of (await this.#volumes().catch(unchecked)) ?? []) {
      if (signal.aborted) break;
      const beganMs = performance.now();
      const seemsLeft = (await whyLeft(queryStale, record).catch(unchecked)) !== undefined;
      readMs += performance.now() - beganMs;
      // A host may not have told yet that it has taken the lock, or removed the mark.
      if (seemsLeft && (await whyLeft(queryShard, record).catch(unchecked)) !== undefined)
        found.push(record);
    }
    this.#found = found;
    return Math.max(REST_MS, readMs * REST_FACTOR);
  }

  /** Ends after the question that is under way. */
  async close(): Promise<void> {
    await this.#rounds.stop();
  }

  /** Undefined on a peer that is no member of the system shard. */
  #appliedVolumes(): VolumeRecord[] | undefined {
    try {
      return Array.from(this.#parts.registry.applied().volumes, ({ record }) => record);
    } catch (error) {
      if (codeOf(error) !== 'NOT_LEADER') throw error;
      return undefined;
    }
  }

  async #volumes(): Promise<readonly VolumeRecord[]> {
    const { registry, raft } = this.#parts;
    const led = raft.shards().filter((shard) => shard !== SYSTEM_SHARD && raft.isLeader(shard));
    if (led.length === 0) return [];
    const all = await withDeadline('the list of volumes', LOOK_MS, () =>
      registry.view({ view: 'volumes' }),
    );
    const knowsMarks = this.#appliedVolumes() !== undefined;
    // The status already tells of restores and marks that the registry knows.
    return all.volumes.filter(
      ({ shard, state, restore, mark }) =>
        led.includes(shard) &&
        (mark === undefined || !knowsMarks) &&
        state === 'ready' &&
        (restore?.state ?? 'done') === 'done',
    );
  }

  /** Throws if the volume is gone, or has another name. */
  async #checkName({ shard, number, name }: VolumeRecord): Promise<void> {
    const view = { view: 'attributes', ino: ROOT_INODE, volumeName: name } as const;
    await withDeadline(`volume '${name}'`, LOOK_MS, () =>
      this.#parts.queryStale(shard, number, view),
    );
  }
}

async function whyLeft(
  query: QueryShard,
  record: VolumeRecord,
): Promise<Incompleteness | undefined> {
  const found = await withDeadline(`volume '${record.name}'`, LOOK_MS, () =>
    incompletenessOf(query, record),
  );
  return found?.isUnderWay === false || found?.isMove ? found : undefined;
}
