/** Knows for the status which volumes were left incomplete: only a volume itself shows that, and there may be thousands. */
import type { ShardHost } from '@holdfast/consensus';
import { ROOT_INODE, SYSTEM_SHARD, type VolumeRecord } from '@holdfast/protocol';
import type { Log } from '@holdfast/runtime';
import { Rounds, withDeadline } from '@holdfast/runtime';
import type { QueryShard } from '@holdfast/shard/calls/shard-calls';
import type { Registry } from '@holdfast/shard/system/registry';
import { incompletenessOf } from '../volumes/incomplete.ts';

/** A volume whose import, restore or receive has ended before it was done. */
export interface LeftVolume {
  readonly volume: string;
  /** For people: what happened, and what to do. */
  readonly why: string;
}

/** What {@link LeftVolumesWatch} works with. */
export interface LeftVolumesWatchParts {
  readonly registry: Pick<Registry, 'view'>;
  readonly host: Pick<ShardHost, 'shards' | 'isLeader'>;
  /** See VolumeShards.queryStale. */
  readonly queryStale: QueryShard;
  readonly queryShard: QueryShard;
  readonly log: Pick<Log, 'debug'>;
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
  readonly #rounds = new Rounds((signal) => this.search(signal));
  #found: readonly VolumeRecord[] = [];

  constructor(parts: LeftVolumesWatchParts) {
    this.#parts = parts;
  }

  start(): void {
    this.#rounds.start();
  }

  /** Up to `countMax` of the volumes that the last search found, if they are still incomplete. Does not reject. */
  async status(countMax = Number.POSITIVE_INFINITY): Promise<readonly LeftVolume[]> {
    const told = this.#found.slice(0, countMax).map(async (record) => {
      // The advice is to remove it: by now it may be whole, or its name another volume's.
      const why = await this.#whyLeft(this.#parts.queryStale, record);
      const isStillLeft = why !== undefined && (await this.#hasItsName(record));
      return isStillLeft ? [{ volume: record.name, why }] : [];
    });
    return (await Promise.all(told)).flat();
  }

  /** Answers the milliseconds until the next search. Does not reject. */
  async search(signal: AbortSignal): Promise<number> {
    const { queryStale, queryShard } = this.#parts;
    const found: VolumeRecord[] = [];
    let readMs = 0;
    for (const record of await this.#volumes()) {
      if (signal.aborted) break;
      const beganMs = performance.now();
      const seemsLeft = (await this.#whyLeft(queryStale, record)) !== undefined;
      readMs += performance.now() - beganMs;
      // A host may not have told yet that it has taken the lock, or removed the mark.
      if (seemsLeft && (await this.#whyLeft(queryShard, record)) !== undefined) found.push(record);
    }
    this.#found = found;
    return Math.max(REST_MS, readMs * REST_FACTOR);
  }

  /** Ends after the question that is under way. */
  async close(): Promise<void> {
    await this.#rounds.stop();
  }

  async #volumes(): Promise<readonly VolumeRecord[]> {
    const { registry, host } = this.#parts;
    const led = host.shards().filter((shard) => shard !== SYSTEM_SHARD && host.isLeader(shard));
    if (led.length === 0) return [];
    const all = await this.#tried('the list of volumes', () => registry.view({ view: 'volumes' }));
    // The status already tells of restores that the registry knows.
    return (all?.volumes ?? []).filter(
      ({ shard, state, restore }) =>
        led.includes(shard) && state === 'ready' && (restore?.state ?? 'done') === 'done',
    );
  }

  async #whyLeft(look: QueryShard, record: VolumeRecord): Promise<string | undefined> {
    const found = await this.#tried(`volume '${record.name}'`, () =>
      incompletenessOf(look, record),
    );
    return found?.isUnderWay === false ? found.message : undefined;
  }

  async #hasItsName({ shard, number, name }: VolumeRecord): Promise<boolean> {
    const view = { view: 'attributes', ino: ROOT_INODE, volumeName: name } as const;
    const root = await this.#tried(`volume '${name}'`, () =>
      this.#parts.queryStale(shard, number, view),
    );
    return root !== undefined;
  }

  /** Undefined when nobody can tell now: the next search asks again. */
  #tried<T>(what: string, ask: () => Promise<T>): Promise<T | undefined> {
    return withDeadline(what, LOOK_MS, ask).catch((error: unknown) => {
      this.#parts.log.debug({ event: 'completeness.unchecked', what, error });
      return undefined;
    });
  }
}
