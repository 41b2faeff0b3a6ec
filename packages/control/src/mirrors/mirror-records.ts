/** Reads and changes the registry's records of mirrors, from any peer. */
import { isDeepStrictEqual } from 'node:util';
import { HoldfastError, type MirrorRecord, type VolumeRecord } from '@holdfast/protocol';
import type { Registry } from '@holdfast/shard/system/registry';
import type { VolumeLifecycle } from '../volumes/volumes.ts';

/** Tries of a change that others keep overtaking. */
const TRIES_MAX = 8;

/** All its methods throw outages. */
export class MirrorRecords {
  readonly #registry: Pick<Registry, 'view' | 'execute'>;
  readonly #volumes: Pick<VolumeLifecycle, 'tellAgain'>;

  constructor(
    registry: Pick<Registry, 'view' | 'execute'>,
    volumes: Pick<VolumeLifecycle, 'tellAgain'>,
  ) {
    this.#registry = registry;
    this.#volumes = volumes;
  }

  async all(): Promise<readonly MirrorRecord[]> {
    return (await this.#registry.view({ view: 'mirrors' })).mirrors;
  }

  async find(name: string): Promise<MirrorRecord | undefined> {
    return (await this.all()).find((mirror) => mirror.name === name);
  }

  /** Throws NOT_FOUND. */
  async get(name: string): Promise<MirrorRecord> {
    const mirror = await this.find(name);
    if (mirror !== undefined) return mirror;
    throw new HoldfastError('NOT_FOUND', `there is no mirror '${name}'; see 'holdfast mirror ls'`);
  }

  /** Stores a record in place of the one of its revision, which is 0 for a new one. Throws the registry's refusals. */
  async put(record: MirrorRecord): Promise<MirrorRecord> {
    const mirror = { ...record, revision: record.revision + 1 };
    await this.#registry.execute({ op: 'put-mirror', mirror });
    return mirror;
  }

  /** Applies a pure change to the newest record, and writes nothing if that changes nothing. Throws what it throws, and NOT_FOUND. */
  async change(
    name: string,
    how: (mirror: MirrorRecord, now: string) => MirrorRecord,
  ): Promise<MirrorRecord> {
    for (let tries = 1; ; tries++) {
      const before = await this.get(name);
      const after = how(before, new Date().toISOString());
      if (isDeepStrictEqual(after, before)) return before;
      try {
        return await this.put(after);
      } catch (error) {
        const isOvertaken = error instanceof HoldfastError && error.detail['stale'] === true;
        if (!isOvertaken || tries === TRIES_MAX) throw error;
      }
    }
  }

  /** The records of those of the volumes that exist. */
  async volumesNamed(names: readonly string[]): Promise<VolumeRecord[]> {
    const found = await Promise.all(
      names.map((name) => this.#registry.view({ view: 'volume', name })),
    );
    return found.flatMap(({ volume }) => (volume?.state === 'ready' ? [volume] : []));
  }

  /** Resolves when the shards enforce the role: read-only, or not. The leader would tell them too, but later. */
  async enforce({ volumes }: Pick<MirrorRecord, 'volumes'>): Promise<void> {
    for (const { number } of await this.volumesNamed(volumes))
      await this.#volumes.tellAgain(number);
  }
}
