/** Checks volumes against their chunks while they are in use: the work of `holdfast fsck`. */
import {
  type CheckedChunks,
  type CheckedVolume,
  type ChunkId,
  CloneFamilies,
  type ClusterMap,
  codeOf,
  type FsckProgress,
  type FsckRequest,
  HoldfastError,
  LIMITS,
  ROOT_VOLUME,
  type ShardId,
  type ViewAnswers,
  type VolumeNumber,
  type VolumeRecord,
  volumesWithTrash,
} from '@holdfast/protocol';
import type { AbsentDataParts } from '../peer-removal/absent-data.ts';
import {
  ChunkChecker,
  type ChunkFindings,
  type IsObjectLost,
  noFindings,
  type SizedChunk,
} from './chunk-checker.ts';
import { damagedFiles, type VolumeDamage } from './damaged-files.ts';
import type { QueryVersion } from './paths.ts';

/** Bytes of chunks that a peer is asked to read or fetch in one call, and to look up in one. */
const BATCH_BYTES = { read: 32 * 2 ** 20, lookedUp: 512 * 2 ** 20 };

/** What {@link fsck} works with. */
export interface FsckParts extends AbsentDataParts {
  /** Absent where nothing is archived. */
  readonly isObjectLost?: IsObjectLost;
}

/** Where a check reports to, and what stops it. */
export interface FsckObserver {
  readonly onProgress: (progress: FsckProgress) => void;
  readonly signal: AbortSignal;
}

/**
 * Checks that every chunk of a volume and its snapshots has all its copies, repairs those that are
 * missing or damaged, and names the files of which bytes are lost. It yields each volume's result,
 * by name. Chunks that are written after it has passed their place in the order are not checked.
 * A volume whose shard does not answer gets a `failure`. Throws NOT_FOUND, outages of the registry,
 * and the signal's reason.
 */
export async function* fsck(
  parts: FsckParts,
  request: FsckRequest,
  observer: FsckObserver,
): AsyncGenerator<CheckedVolume> {
  const all = [...(await allVolumes(parts)).values()];
  const wanted = chosen(all, request.volume);
  const families = new CloneFamilies(all);
  const run = new FsckRun(parts, request, observer, { families, wanted });
  for (const volume of wanted) {
    const checked = await run.check(volume);
    if (checked !== undefined) yield checked;
  }
}

async function allVolumes({ registry }: FsckParts): Promise<Map<VolumeNumber, VolumeRecord>> {
  const all = await volumesWithTrash((view) => registry.view({ view }));
  return new Map(all.map((volume) => [volume.number, volume]));
}

function hasContent(volume: VolumeRecord | undefined): boolean {
  return volume !== undefined && volume.state !== 'creating' && volume.state !== 'removing';
}

/** A name means a volume in the trash only if no other has it. */
function chosen(all: readonly VolumeRecord[], name: string | undefined): VolumeRecord[] {
  const volumes = all.filter(hasContent).sort((a, b) => a.name.localeCompare(b.name));
  if (name === undefined) return volumes;
  const named = volumes.filter((volume) => volume.name === name);
  if (named.length === 0)
    throw new HoldfastError('NOT_FOUND', `there is no volume '${name}'; see 'holdfast volume ls'`);
  const present = named.filter(({ state }) => state !== 'trashed');
  return present.length > 0 ? present : named;
}

interface Scope {
  readonly families: CloneFamilies;
  readonly wanted: readonly VolumeRecord[];
}

class FsckRun {
  readonly #parts: FsckParts;
  readonly #observer: FsckObserver;
  readonly #scope: Scope;
  readonly #checker: ChunkChecker;
  readonly #batchBytes: number;
  /** By volume. Clones need those of their origins. */
  readonly #findings = new Map<VolumeNumber, ChunkFindings>();
  /** Shards that did not answer. Each of their volumes would wait for them again. */
  readonly #outages = new Map<ShardId, HoldfastError>();

  constructor(parts: FsckParts, { readData }: FsckRequest, observer: FsckObserver, scope: Scope) {
    this.#parts = parts;
    this.#observer = observer;
    this.#scope = scope;
    this.#batchBytes = readData ? BATCH_BYTES.read : BATCH_BYTES.lookedUp;
    const map = (): ClusterMap => {
      const current = parts.map();
      if (current !== undefined) return current;
      throw new HoldfastError('NO_QUORUM', 'this peer has no map of the cluster yet');
    };
    this.#checker = new ChunkChecker({
      map,
      call: parts.call,
      isObjectLost: parts.isObjectLost,
      readData,
      signal: observer.signal,
    });
  }

  /** Undefined for a volume that was deleted meanwhile. */
  async check(volume: VolumeRecord): Promise<CheckedVolume | undefined> {
    const { name, state, lastBackup } = volume;
    const lineage = this.#scope.families.lineageOf(volume).filter(hasContent);
    const result = (damage: VolumeDamage = { damagedFiles: [] }): CheckedVolume => ({
      name,
      isTrashed: state === 'trashed',
      ...this.#totals(volume, lineage),
      ...damage,
      ...(lastBackup !== undefined && { lastBackup }),
    });
    if (volume.isLost) return { ...result(), isLost: true };
    try {
      return result(await this.#damagedFiles(volume, lineage));
    } catch (error) {
      this.#observer.signal.throwIfAborted();
      if (!(error instanceof HoldfastError)) throw error;
      if (error.code !== 'ENOENT') return { ...result(), failure: error.message };
      if (!hasContent((await allVolumes(this.#parts)).get(volume.number))) return undefined;
      return { ...result(), failure: `shard ${volume.shard} has no metadata of it` };
    }
  }

  /** An origin's chunks count for the clone, unless the origin has a result of its own. */
  #totals(
    volume: VolumeRecord,
    lineage: readonly VolumeRecord[],
  ): CheckedChunks & Pick<CheckedVolume, 'silentPeers' | 'bucketFailure'> {
    const { counts, silentPeers } = noFindings();
    for (const one of lineage) {
      const found = this.#findings.get(one.number) ?? noFindings();
      for (const peer of found.silentPeers) silentPeers.add(peer);
      if (one !== volume && this.#scope.wanted.includes(one)) continue;
      for (const key of Object.keys(counts) as (keyof CheckedChunks)[])
        counts[key] += found.counts[key];
    }
    const [bucketFailure] = lineage.flatMap(
      ({ number }) => this.#findings.get(number)?.bucketFailure ?? [],
    );
    return {
      ...counts,
      silentPeers: [...silentPeers].sort(),
      ...(bucketFailure && { bucketFailure }),
    };
  }

  async #damagedFiles(
    volume: VolumeRecord,
    lineage: readonly VolumeRecord[],
  ): Promise<VolumeDamage> {
    const { wanted } = this.#scope;
    const place = { volume: volume.name, position: wanted.indexOf(volume) + 1 };
    const done = { bytes: 0, bytesExpected: 0 };
    const tell = (isNamingFiles = false): void =>
      this.#observer.onProgress({ ...place, volumes: wanted.length, ...done, isNamingFiles });
    const unchecked = lineage.filter(({ number }) => !this.#findings.has(number));
    for (const one of unchecked)
      for await (const chunks of this.#batches(one)) done.bytesExpected += bytesOf(chunks);
    tell();
    for (const one of unchecked) {
      await this.#checkChunks(one, (bytes) => {
        done.bytes += bytes;
        done.bytesExpected = Math.max(done.bytes, done.bytesExpected);
        tell();
      });
    }
    const lost = new Map(
      lineage.flatMap(({ number }) => [...(this.#findings.get(number)?.lost ?? [])]),
    );
    if (lost.size === 0) return { damagedFiles: [] };
    tell(true);
    const origins = lineage.slice(1).map((one) => this.#queryOf(one));
    return damagedFiles(this.#queryOf(volume), origins, lost, {
      isBlock: volume.policy.type === 'block',
    });
  }

  async #checkChunks(volume: VolumeRecord, onChecked: (bytes: number) => void): Promise<void> {
    const findings = noFindings();
    const query = this.#queryOf({ shard: volume.shard, number: ROOT_VOLUME });
    const inUse = async (chunks: readonly ChunkId[]): Promise<readonly ChunkId[]> =>
      (await query({ view: 'known-chunks', chunks })).inUse;
    for await (const chunks of this.#batches(volume)) {
      await this.#checker.check({ chunks, replicas: volume.policy.replicas, inUse }, findings);
      onChecked(bytesOf(chunks));
    }
    this.#findings.set(volume.number, findings);
  }

  async *#batches(volume: VolumeRecord): AsyncGenerator<SizedChunk[]> {
    const query = this.#queryOf(volume);
    const count = LIMITS.knownChunksMax;
    let batch: SizedChunk[] = [];
    let bytes = 0;
    for (let after: ChunkId | '' | undefined = ''; after !== undefined;) {
      const page: ViewAnswers['chunks'] = await query({ view: 'chunks', after, count });
      for (const chunk of page.chunks) {
        bytes += chunk.length;
        if (batch.push(chunk) < count && bytes < this.#batchBytes) continue;
        yield batch;
        [batch, bytes] = [[], 0];
      }
      after = page.next;
    }
    if (batch.length > 0) yield batch;
  }

  #queryOf({ shard, number }: Pick<VolumeRecord, 'shard' | 'number'>): QueryVersion {
    return async (view) => {
      this.#observer.signal.throwIfAborted();
      const outage = this.#outages.get(shard);
      if (outage !== undefined) throw outage;
      return this.#parts.queryShard(shard, number, view).catch((cause: unknown) => {
        if (!SHARD_OUTAGES.has(codeOf(cause) ?? '')) throw cause;
        const error = new HoldfastError('NO_QUORUM', `shard ${shard} has no leader that answers`, {
          cause,
        });
        // Other queries may also have waited for a host that holds this one volume.
        if (view.view === 'chunks') this.#outages.set(shard, error);
        throw error;
      });
    };
  }
}

const SHARD_OUTAGES: ReadonlySet<string> = new Set(['NO_QUORUM', 'NOT_LEADER', 'UNREACHABLE']);

function bytesOf(chunks: readonly SizedChunk[]): number {
  return chunks.reduce((sum, { length }) => sum + length, 0);
}
