/** Tells what volumes use and what takes the disks. It works without a quorum, and recalls no delegation. */
import type { DiskSet } from '@holdfast/chunk-store';
import type { ErasureWork } from '@holdfast/cold-tier/erasure/erasure-work';
import type { AskHistory } from '@holdfast/history/questions';
import type { VolumeUsage } from '@holdfast/metadata';
import {
  estimatedSpace,
  HoldfastError,
  type ImageSpace,
  isDead,
  type PeerNumber,
  type RepositoryRecord,
  type ShardId,
  SYSTEM_SHARD,
  type VolumeNumber,
  type VolumeRecord,
} from '@holdfast/protocol';
import { RPC, type RpcServer } from '@holdfast/rpc';
import { Semaphore, sharingRuns, withDeadline } from '@holdfast/runtime';
import type { Registry } from '@holdfast/shard/system/registry';
import { nothing } from '@holdfast/wire/shape';
import { breakDown, type SpaceBreakdown } from './breakdown.ts';
import { type HostDisk, hostDisk } from './host-disk.ts';
import { ReplicaFigures, type ReplicaFiguresParts } from './replica-figures.ts';
import { type AskVolume, isUnchangedSince } from './unchanged.ts';
import { VolumeTiers, type VolumeTiersParts } from './volume-tiers.ts';

declare module '@holdfast/rpc' {
  interface RpcAnswers {
    disk: HostDisk;
  }
}

/** A volume with its usage as of the last write-back. That is absent if no replica of its shard answers. */
export type UsedVolume = VolumeRecord & Partial<VolumeUsage> & { readonly fileSystem?: ImageSpace };

/** The volumes that are not in the trash. */
export interface VolumeListing {
  readonly volumes: readonly VolumeRecord[];
  /** False if no quorum of the system shard has confirmed the list: it is what one replica knows. */
  readonly isCurrent: boolean;
}

/** What {@link SpaceSurvey} works with. */
export interface SpaceSurveyParts extends ReplicaFiguresParts, VolumeTiersParts {
  readonly registry: Pick<Registry, 'view'>;
  readonly rpc: RpcServer;
  readonly askHistory: AskHistory;
  readonly config: { readonly dataDirectory: string };
}

/** Milliseconds for a quorum to confirm the list of volumes: enough for an election. */
const CONFIRM_MS = 3_000;
/** Milliseconds for a peer to look at its disk. */
const DISK_MS = 5_000;
/** Milliseconds for a peer that keeps the history. */
const HISTORY_MS = 2_000;
/** Milliseconds for finding the volumes that are unchanged, and how many of a shard its leader is asked about at a time. */
const UNCHANGED_MS = 5_000;
const CONFIRMS_MAX = 16;

/** Runs on every peer. It must be made before the peer's RPC server listens. */
export class SpaceSurvey {
  readonly tiers: VolumeTiers;
  readonly #parts: SpaceSurveyParts;
  readonly #replicas: ReplicaFigures;
  readonly #diskHere: () => Promise<HostDisk>;

  constructor(
    parts: SpaceSurveyParts,
    {
      store,
      erasure,
    }: { readonly store: DiskSet; readonly erasure: Pick<ErasureWork, 'progress'> },
  ) {
    this.#parts = parts;
    this.#replicas = new ReplicaFigures(parts);
    this.#diskHere = sharingRuns(async () => ({
      ...(await hostDisk(store, parts.config.dataDirectory)),
      conversion: erasure.progress,
    }));
    this.tiers = new VolumeTiers(parts, store.tiering);
    this.#replicas.serve(parts.rpc);
    parts.rpc.handle(RPC.disk, ['node'], nothing, this.#diskHere);
  }

  /** Throws NO_QUORUM if no replica of the system shard answers, and FORBIDDEN if the cluster refuses this peer. */
  async list(): Promise<VolumeListing> {
    try {
      const { volumes } = await withDeadline('the list of volumes', CONFIRM_MS, () =>
        this.#parts.registry.view({ view: 'volumes' }),
      );
      return { volumes, isCurrent: true };
    } catch (error) {
      if (!(error instanceof HoldfastError) || error.code !== 'DEADLINE') throw error;
      const volumes = (await this.knownVolumes()).filter(({ state }) => state !== 'trashed');
      return { volumes, isCurrent: false };
    }
  }

  /** All volumes that the best replica of the system shard knows, also those in the trash. Throws NO_QUORUM if none answers. */
  knownVolumes(): Promise<readonly VolumeRecord[]> {
    return this.#ofRegistry('records');
  }

  /** The repositories that it knows by name, likewise. */
  knownRepositories(): Promise<readonly RepositoryRecord[]> {
    return this.#ofRegistry('repositories');
  }

  async #ofRegistry<About extends 'records' | 'repositories'>(about: About) {
    const answer = await this.#replicas.ask(about, SYSTEM_SHARD);
    if (answer !== undefined) return answer.figures;
    throw new HoldfastError(
      'NO_QUORUM',
      "no member of the system shard answers, so the volumes are not known; 'holdfast status' shows which peers to start",
    );
  }

  /**
   * Those of the volumes that are surely as at their snapshot of a moment. Only where a replica sees no change is the leader
   * asked, which has mounts write back. So this one call does recall delegations, but leaves busy volumes alone.
   */
  async unchanged(
    asked: readonly { readonly volume: VolumeRecord; readonly sinceMs: number }[],
  ): Promise<Set<VolumeNumber>> {
    const unchanged = new Set<VolumeNumber>();
    const ofShard = async (shard: ShardId, all: typeof asked, late: AbortSignal): Promise<void> => {
      const numbers = all.map(({ volume }) => volume.number);
      const sinceMs = all.map((one) => one.sinceMs);
      const answer = await this.#replicas.ask('unchanged', shard, numbers, { sinceMs });
      const seems = new Map(answer?.isLeader ? answer.figures : []);
      const turns = new Semaphore(CONFIRMS_MAX);
      const confirm = async ({ volume: { number }, sinceMs }: (typeof all)[number]) => {
        const ask: AskVolume = (view) => this.#parts.queryShard(shard, number, view);
        if (await turns.run(() => isUnchangedSince(ask, sinceMs), { signal: late }))
          unchanged.add(number);
      };
      await Promise.allSettled(all.filter(({ volume }) => seems.get(volume.number)).map(confirm));
    };
    const byShard = Map.groupBy(asked, ({ volume }) => volume.shard);
    await withDeadline('the changes', UNCHANGED_MS, (late) =>
      Promise.all(Array.from(byShard, ([shard, all]) => ofShard(shard, all, late))),
    ).catch(() => {}); // the others count as changed
    return new Set(unchanged);
  }

  /** Adds their usage, with one call for each shard. */
  async withUsage(volumes: readonly VolumeRecord[]): Promise<UsedVolume[]> {
    const [answers, spaces] = await Promise.all([
      this.#askShards('usage', volumes),
      this.#imageSpaces(volumes),
    ]);
    const usage = new Map(answers.flatMap((answer) => answer?.figures ?? []));
    return volumes.map((volume) => {
      const used = usage.get(volume.number);
      if (used === undefined || volume.policy.type !== 'block') return { ...volume, ...used };
      const { totalBytes, freeBytes } =
        spaces.get(volume.name)?.find(({ host }) => volume.attachedTo.includes(host)) ??
        estimatedSpace(volume.policy.quotaBytes, used.usedBytes);
      return { ...volume, ...used, fileSystem: { totalBytes, freeBytes } };
    });
  }

  /** What hosts have reported of the block volumes that are attached, by name. Nothing if nobody says in time. */
  async #imageSpaces(volumes: readonly VolumeRecord[]) {
    const isAny = volumes.some((one) => one.policy.type === 'block' && one.attachedTo.length > 0);
    const ask = () => this.#parts.askHistory({ ask: 'spaces' });
    const all = isAny ? await withDeadline('the history', HISTORY_MS, ask).catch(() => []) : [];
    return Map.groupBy(all, ({ volume }) => volume);
  }

  /** What no peer could tell is left out, or unexplained. */
  async breakdown(): Promise<SpaceBreakdown> {
    const map = this.#parts.map.current;
    const volumes = await this.knownVolumes().catch(() => []);
    // A shard whose last volume is gone may still have freed chunks.
    const shards = (map?.shards ?? []).flatMap(({ shard }) =>
      shard === SYSTEM_SHARD ? [] : shard,
    );
    const answers = await this.#askShards('chunks', volumes, shards);
    const counts = answers.flatMap((one) => one?.figures ?? []);
    const hosts = await Promise.all(
      (map?.peers ?? []).map(async (peer) => ({ ...peer, disk: await this.#diskOf(peer.number) })),
    );
    const [countedAt] = counts.map((count) => count.countedAt).sort();
    const contents = new Map(counts.flatMap((count) => count.volumes));
    const freed = new Map(counts.flatMap((count) => count.freed));
    return {
      ...breakDown({ hosts, volumes, contents, freed, partitions: map?.partitions ?? [] }),
      ...(countedAt !== undefined && { countedAt }),
    };
  }

  #askShards<About extends 'usage' | 'chunks'>(
    about: About,
    volumes: readonly VolumeRecord[],
    shards: readonly ShardId[] = [],
  ) {
    const byShard = Map.groupBy(volumes, ({ shard }) => shard);
    const asked = Array.from(new Set([...byShard.keys(), ...shards]), (shard) =>
      this.#replicas.ask(
        about,
        shard,
        byShard.get(shard)?.map(({ number }) => number),
      ),
    );
    return Promise.all(asked);
  }

  async #diskOf(peer: PeerNumber): Promise<HostDisk | undefined> {
    const { self, map, peers } = this.#parts;
    if (peer !== self && isDead(map.current, peer)) return undefined;
    try {
      if (peer === self) return await withDeadline('the disk', DISK_MS, this.#diskHere);
      return await peers.to(peer).call(RPC.disk, {}, { deadlineMs: DISK_MS });
    } catch {
      return undefined; // it is shown as a host that does not answer
    }
  }
}
