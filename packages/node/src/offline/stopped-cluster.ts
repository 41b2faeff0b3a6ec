/** Reads volumes from the data directories of stopped peers, without a cluster. */
import { mkdtemp, realpath, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { StoppedStore, type StoppedStoreOptions } from '@holdfast/chunk-store';
import { ShareCollector } from '@holdfast/chunks';
import { shardLogs } from '@holdfast/consensus';
import { unlockDirectory } from '@holdfast/encryption';
import {
  BaseMemory,
  type PartialClonesParts,
  type VolumeOfShard,
  viewWithBase,
  volumesOfShard,
} from '@holdfast/metadata';
import {
  type ChunkId,
  describeFailure,
  HoldfastError,
  INTERNAL_SESSION,
  type ShardId,
  SYSTEM_SHARD,
  type View,
  type ViewAnswers,
} from '@holdfast/protocol';
import { type RebuiltShard, ShardReader } from './shard-reader.ts';
import { StoppedBucket } from './stopped-bucket.ts';
import { isAddedDisk, StoppedDirectory, stoppedDisk } from './stopped-directory.ts';
import { replaySyncedWrites } from './synced-writes.ts';

/** A volume that the directories have. */
export interface StoppedVolume extends VolumeOfShard {
  readonly shard: ShardId;
  /** Of the directories that have its metadata. */
  readonly incarnation: number;
  /** Only directories from before a recovery have it: it was lost then, or has been deleted since. */
  readonly isFromBeforeRecovery: boolean;
  /** Why its metadata may be incomplete, for people. */
  readonly damage: string | undefined;
}

/** Where the reading reports to, and what stops it. */
export interface StoppedClusterOptions {
  /** Called with each step of long work, for people. */
  readonly onProgress: (step: string) => void;
  readonly signal: AbortSignal;
}

type ShardPlace = Pick<StoppedVolume, 'incarnation' | 'shard'>;

interface OpenShard extends RebuiltShard {
  readonly base: PartialClonesParts;
}

/**
 * What some stopped peers have together. It changes nothing in their directories, and works on a
 * copy of their metadata in the directory for temporary files. The shards know their volumes' names,
 * so the registry is not needed.
 */
export class StoppedCluster {
  readonly #directories: readonly StoppedDirectory[];
  /** Added disks that were named by themselves: they are mounted elsewhere now, or their data directory is lost. */
  readonly #disks: readonly string[];
  #chunksOfDisks: Promise<StoppedStore> | undefined;
  readonly #bucket: StoppedBucket;
  readonly #scratch: string;
  readonly #options: StoppedClusterOptions;
  /** By incarnation, the newest first. Logs of different incarnations cannot be compared, but all directories give chunks. */
  readonly #readers: ReadonlyMap<number, ShardReader>;
  /** By incarnation and shard. */
  readonly #shards = new Map<string, Promise<OpenShard | undefined>>();

  private constructor(
    directories: readonly StoppedDirectory[],
    disks: readonly string[],
    scratch: string,
    options: StoppedClusterOptions,
  ) {
    this.#directories = directories;
    this.#disks = disks;
    const byAge = directories.toSorted((a, b) => (b.map?.epoch ?? 0) - (a.map?.epoch ?? 0));
    this.#bucket = new StoppedBucket(
      byAge.map(({ path }) => path),
      options.signal,
    );
    this.#scratch = scratch;
    this.#options = options;
    const incarnations = [...new Set(directories.map(incarnationOf))].sort((a, b) => b - a);
    this.#readers = new Map(
      incarnations.map((one) => [one, new ShardReader(this.#of(one), scratch, options.signal)]),
    );
  }

  #of(incarnation: number): StoppedDirectory[] {
    return this.#directories.filter((directory) => incarnationOf(directory) === incarnation);
  }

  /** `paths`: data directories, and added disks. Throws as StoppedDirectory.open, and CONFLICT for directories of different clusters. */
  static async open(
    paths: readonly string[],
    options: StoppedClusterOptions,
  ): Promise<StoppedCluster> {
    const directories: StoppedDirectory[] = [];
    try {
      const real = await Promise.all(paths.map((path) => realpath(path).catch(() => path)));
      const disks = real.filter(isAddedDisk);
      for (const disk of disks) await unlockDirectory(stoppedDisk(disk).directory);
      for (const path of new Set(real).difference(new Set(disks)))
        directories.push(await StoppedDirectory.open(path));
      refuseMixed(directories);
      const scratch = await mkdtemp(join(tmpdir(), 'holdfast-offline-'));
      return new StoppedCluster(directories, disks, scratch, options);
    } catch (error) {
      for (const directory of directories) await directory.close();
      throw error;
    }
  }

  /**
   * All volumes by name, those in the trash too, and why others may be missing. Each is from the newest incarnation
   * that has it. Throws NEWER_FORMAT, ENOSPC.
   */
  async volumes(): Promise<{ volumes: StoppedVolume[]; problems: string[] }> {
    const [newest = 0, ...earlier] = this.#readers.keys();
    const { volumes, problems } = await this.#volumesOf(newest, false);
    for (const incarnation of earlier) {
      const known = new Set(volumes.map(({ number }) => number));
      const old = await this.#volumesOf(incarnation, true);
      volumes.push(...old.volumes.filter(({ number }) => !known.has(number)));
    }
    const listed = this.#directories.flatMap(({ addedDisks }) => addedDisks);
    const absent = listed.filter((path) => !isAddedDisk(path));
    if (absent.length > this.#disks.filter((path) => !listed.includes(path)).length)
      problems.push(
        `data may be missing, because no disk is mounted at ${absent.join(', ')}; name each where it is now, like a data directory`,
      );
    volumes.sort((a, b) => a.name.localeCompare(b.name) || b.number - a.number);
    return { volumes, problems: [...new Set(problems)] };
  }

  async #volumesOf(
    incarnation: number,
    isFromBeforeRecovery: boolean,
  ): Promise<{ volumes: StoppedVolume[]; problems: string[] }> {
    const volumes: StoppedVolume[] = [];
    const problems: string[] = [];
    for (const shard of this.#volumeShards()) {
      const open = await this.#shard({ incarnation, shard });
      if (open === undefined) {
        problems.push(
          `the volumes of shard ${shard} are missing: its metadata is in no given directory, or cannot be read`,
        );
        continue;
      }
      const { machine, damage } = open;
      if (damage !== undefined) problems.push(damage);
      const source = { shard, incarnation, isFromBeforeRecovery, damage };
      for await (const volume of volumesOfShard(machine.state)) {
        if (!(volume instanceof HoldfastError)) volumes.push({ ...volume, ...source });
        else problems.push(`volumes of shard ${shard} may be missing: ${describeFailure(volume)}`);
      }
    }
    if (this.#volumeShards().length === 0) problems.push('no given directory has any metadata');
    return { volumes, problems };
  }

  #volumeShards(): ShardId[] {
    const known = this.#directories.flatMap(({ log, map }) => [
      ...shardLogs(log).map(([shard]) => shard),
      ...(map?.shards.map(({ shard }) => shard) ?? []),
    ]);
    return [...new Set(known)].filter((shard) => shard !== SYSTEM_SHARD).sort((a, b) => a - b);
  }

  #shard({ incarnation, shard }: ShardPlace): Promise<OpenShard | undefined> {
    const open = async (): Promise<OpenShard | undefined> => {
      this.#options.onProgress(`reading the metadata of shard ${shard}`);
      const rebuilt = await this.#readers.get(incarnation)?.rebuild(shard);
      if (rebuilt === undefined) return undefined;
      const look: PartialClonesParts['look'] = (origin, wanted) =>
        this.query({ incarnation, shard: origin.shard, number: origin.volume }, wanted);
      return { ...rebuilt, base: { state: rebuilt.machine.state, memory: new BaseMemory(), look } };
    };
    const key = `${incarnation}/${shard}`;
    return this.#shards.getOrInsertComputed(key, () => open());
  }

  async #shardOrFail(place: ShardPlace): Promise<OpenShard> {
    const open = await this.#shard(place);
    if (open !== undefined) return open;
    throw new HoldfastError(
      'CORRUPT',
      `no given directory has the metadata of shard ${place.shard}`,
    );
  }

  /** Adds what was synced to a volume but is only in intent logs. Returns what may be missing, for people. */
  async replaySyncedWrites(volume: StoppedVolume): Promise<string[]> {
    const open = await this.#shardOrFail(volume);
    const directories = this.#of(volume.incarnation);
    return replaySyncedWrites({ ...open, directories }, volume.number).catch((error: unknown) => [
      `the last synced writes may be missing: ${describeFailure(error)}`,
    ]);
  }

  /** Queries a volume, also one in the trash. Throws the query's refusals, and CORRUPT. */
  async query<V extends View>(
    { number: volume, ...place }: ShardPlace & Pick<StoppedVolume, 'number'>,
    view: V,
  ): Promise<ViewAnswers[V['view']]> {
    const { base } = await this.#shardOrFail(place);
    return viewWithBase(base, { session: INTERNAL_SESSION, volume, view });
  }

  /** Verified bytes of a chunk, from the first directory that has all of them, from the parts of several, or from the bucket; else undefined. */
  async readChunk(chunk: ChunkId, offset: number, length: number): Promise<Uint8Array | undefined> {
    for await (const store of this.#stores()) {
      const bytes = await store.read(chunk, offset, length);
      if (bytes !== undefined) return bytes;
    }
    const collector = new ShareCollector({ offset, length });
    for await (const store of this.#stores())
      for await (const share of store.stripes(chunk, { offset, length })) {
        const bytes = collector.add(share);
        if (bytes !== undefined) return bytes;
      }
    const bytes = (await this.#bucket.read(chunk))?.subarray(offset, offset + length);
    return bytes?.length === length ? bytes : undefined;
  }

  /** Each is searched when it is first needed. */
  async *#stores(): AsyncGenerator<StoppedStore> {
    const { onProgress, signal } = this.#options;
    const searching = (what: string): StoppedStoreOptions => ({
      signal,
      onProgress: (done, all) => onProgress(`searching ${what}: ${done} of ${all} segments`),
    });
    for (const directory of this.#directories) yield directory.chunks(searching(directory.path));
    this.#chunksOfDisks ??= StoppedStore.open(
      this.#disks.map(stoppedDisk),
      searching('the other disks'),
    );
    yield this.#chunksOfDisks;
  }

  /** Why archived data may be missing from what was read. */
  get bucketFailure(): string | undefined {
    return this.#bucket.failure;
  }

  /** Removes the copy of the metadata, and lets the peers start again. */
  async close(): Promise<void> {
    for (const reader of this.#readers.values()) await reader.close();
    await rm(this.#scratch, { recursive: true, force: true });
    for (const directory of this.#directories) await directory.close();
  }
}

function incarnationOf({ map }: StoppedDirectory): number {
  return map?.recovery?.incarnation ?? 0;
}

function refuseMixed(directories: readonly StoppedDirectory[]): void {
  const [first, ...others] = directories.filter(({ map }) => map !== undefined);
  const other = others.find(({ map }) => map?.clusterId !== first?.map?.clusterId);
  if (other === undefined) return;
  throw new HoldfastError(
    'CONFLICT',
    `${first?.path} and ${other.path} belong to different clusters; name the directories of one`,
  );
}
