/** Removes the snapshots that Holdfast has taken by itself, by the rules of expiry-rules.ts. */
import {
  backupSnapshotKind,
  codeOf,
  isRefusal,
  levelOf,
  type MeantVolume,
  type RemovedRepository,
  type ShardId,
  type VolumeRecord,
} from '@holdfast/protocol';
import type { RegistryState } from '@holdfast/registry';
import {
  forEachOf,
  type Log,
  type OnFailure,
  type Rounds,
  type Workers,
  withDeadline,
} from '@holdfast/runtime';
import { safetyTermsOf } from '@holdfast/schedule';
import type { Registry } from '@holdfast/shard/system/registry';
import type { VolumeSnapshots } from '../volumes/snapshots.ts';
import {
  expiredAmong,
  isForgotten,
  type ListedVolume,
  surplusAmong,
  takenMsOf,
  type VolumeSnapshot,
  whyBaseGoes,
} from './expiry-rules.ts';

/** Milliseconds between two looks whether a search is due, and between two searches without a cause. */
const LOOK_MS = 60_000;
const ROUTINE_MS = 3_600_000;
/** Milliseconds for which a backup's snapshot must have been unnoted, and unused, before it goes. */
const UNNOTED_MS = 1_800_000;
/** Milliseconds for which a call waits for the removals that it has caused, which then go on behind it. */
const TIDYING_MS = 10_000;
const VOLUMES_AT_ONCE = 8;

/** What {@link SnapshotExpiry} works with. */
export interface SnapshotExpiryParts {
  readonly registry: Pick<Registry, 'isLeader' | 'applied' | 'view'>;
  readonly snapshots: Pick<VolumeSnapshots, 'list' | 'volume' | 'isInUse' | 'expire'>;
  /** Milliseconds since the epoch. */
  readonly now: () => number;
  readonly log: Pick<Log, 'info' | 'warn'>;
  readonly workers: Workers;
}

/** Snapshots of a volume of which the status reminds: see {@link isForgotten}. */
export interface ForgottenSnapshots {
  readonly volume: string;
  readonly oldest: string;
  readonly count: number;
}

/** The snapshots of all volumes that answer. */
interface Listing {
  readonly volumes: readonly ListedVolume[];
  readonly hasAll: boolean;
}

/**
 * The leader of the system shard searches all volumes, and goes by their state alone. So whatever a call leaves undone, because its peer
 * dies or a shard does not answer, is done later. Calls do their part at once, on any peer.
 */
export class SnapshotExpiry {
  readonly #parts: SnapshotExpiryParts;
  readonly #rounds: Rounds;
  /** The last search that has left nothing undone. `removals`: of repositories, as a text. */
  #last: { readonly atMs: number; readonly nextMs: number; readonly removals: string } | undefined;
  /** Since when snapshots of backups have been unnoted, by volume and generation. */
  #unnotedSince = new Map<string, number>();
  /** What the last search has found. */
  #forgotten: readonly VolumeSnapshot[] = [];

  constructor(parts: SnapshotExpiryParts) {
    this.#parts = parts;
    this.#rounds = parts.workers.add('snapshot-expiry', LOOK_MS, async (signal, failed) => {
      await this.look(signal, failed);
      return LOOK_MS;
    });
  }

  start(): void {
    this.#rounds.start();
  }

  close(): Promise<void> {
    return this.#rounds.stop();
  }

  /** As of a minute ago at most. None where the system shard is not led. */
  status(): ForgottenSnapshots[] {
    const { registry } = this.#parts;
    if (!registry.isLeader) return [];
    return [...Map.groupBy(this.#forgotten, ({ record }) => record.number)].flatMap(
      ([number, all]) => {
        const record = registry.applied().volume(number);
        const oldest = all[0]?.snapshot.name ?? '';
        return record?.state === 'ready' ? { volume: record.name, oldest, count: all.length } : [];
      },
    );
  }

  /** One round of the leader: a search, if one is due. */
  async look(signal: AbortSignal, failed: OnFailure): Promise<void> {
    const { registry, now } = this.#parts;
    if (!registry.isLeader) {
      this.#last = undefined;
      this.#unnotedSince.clear();
      return;
    }
    const { cluster } = registry.applied();
    const [nowMs, removed] = [now(), cluster?.removedRepositories ?? []];
    const removals = JSON.stringify(removed);
    const last = this.#last;
    // A clock that was put back must not put the search off.
    if (last?.removals === removals && last.atMs <= nowMs && nowMs < last.nextMs)
      return this.#checkForgotten(signal, failed);
    let isDone = true;
    const undone = (error: unknown): void => {
      isDone = false;
      failed(error);
    };
    const listing = await this.#list(await this.#ready(), signal, undone);
    await this.#expire(listing, undone);
    const isInUse = await this.#dropBases(listing, removed, levelOf(cluster) >= 4, undone);
    this.#noteForgotten(listing, registry.applied());
    const nextMs = Math.min(
      nowMs + ROUTINE_MS,
      ...expiriesIn(listing).filter((atMs) => atMs > nowMs),
    );
    this.#last = isDone && !isInUse ? { atMs: nowMs, nextMs, removals } : undefined;
  }

  /** After these volumes have got a safety snapshot: removes those that make room for it. Never throws. */
  thin(meant: readonly MeantVolume[]): Promise<void> {
    return this.#forCall(async (signal, failed) => {
      const records = await Promise.all(meant.map((one) => this.#parts.snapshots.volume(one)));
      const { volumes } = await this.#list(records, signal, failed);
      const surplus = volumes.flatMap(({ snapshots }) => surplusAmong(snapshots));
      if (surplus.length === 0) return;
      // Nothing says which other volumes were in an earlier group.
      const needsAll = meant.length > 1 && surplus.some((one) => safetyTermsOf(one)?.isOfGroup);
      const listing = needsAll
        ? await this.#list(await this.#ready(), signal, failed)
        : { volumes, hasAll: false };
      await this.#expire(listing, failed);
    });
  }

  /** Removes the snapshots of backups into a repository that was just removed. Never throws. */
  dropRepository(id: string): Promise<void> {
    const removed = [{ id, removedAt: new Date(this.#parts.now()).toISOString() }];
    return this.#forCall(async (signal, failed) => {
      const { volumes } = await this.#list(await this.#ready(), signal, failed);
      for (const one of snapshotsIn(volumes))
        if (whyBaseGoes(one, removed) === 'removed') await this.#removeUnused([one]).catch(failed);
    });
  }

  /** Removes the snapshot of a backup that is gone from its repository. `at`: the backup's time, ISO 8601. Never throws. */
  dropBackup(record: VolumeRecord, at: string): Promise<void> {
    return this.#forCall(async () => {
      for (const snapshot of await this.#parts.snapshots.list(record))
        if (backupSnapshotKind(snapshot.name) === 'base' && takenMsOf(snapshot) === Date.parse(at))
          await this.#removeUnused([{ record, snapshot }]);
    });
  }

  /** The call has done what it was asked for, whatever happens here. */
  async #forCall(work: (signal: AbortSignal, failed: OnFailure) => Promise<void>): Promise<void> {
    const failed = (error: unknown): void =>
      this.#parts.log.warn({ event: 'snapshot.unexpired', error });
    await withDeadline('the expiry of snapshots', TIDYING_MS, (signal) =>
      work(signal, failed),
    ).catch(failed);
  }

  async #ready(): Promise<VolumeRecord[]> {
    const { volumes } = await this.#parts.registry.view({ view: 'volumes' });
    return volumes.filter(({ state, isLost }) => state === 'ready' && isLost !== true);
  }

  async #list(
    records: readonly VolumeRecord[],
    signal: AbortSignal,
    failed: OnFailure,
  ): Promise<Listing> {
    const volumes: ListedVolume[] = [];
    /** Nobody waits for them again. */
    const silent = new Set<ShardId>();
    const list = async (record: VolumeRecord): Promise<void> => {
      if (silent.has(record.shard)) return;
      try {
        volumes.push({ record, snapshots: await this.#parts.snapshots.list(record) });
      } catch (error) {
        // It was removed meanwhile.
        if (codeOf(error) === 'NOT_FOUND' || codeOf(error) === 'ENOENT') return;
        if (!isRefusal(error)) silent.add(record.shard);
        failed(error);
      }
    };
    await forEachOf(records, VOLUMES_AT_ONCE, list, () => signal.aborted);
    return { volumes, hasAll: volumes.length === records.length };
  }

  async #expire({ volumes, hasAll }: Listing, failed: OnFailure): Promise<void> {
    // The marks are read after the snapshots, so that one which names a listed snapshot is not missed.
    const marked = hasAll ? await this.#ready() : volumes.map(({ record }) => record);
    const needed = new Set(marked.flatMap(({ mark }) => mark?.kept ?? []));
    for (const group of expiredAmong(volumes, { nowMs: this.#parts.now(), hasAll, needed }))
      await this.#removeUnused(group).catch(failed);
  }

  /** Resolves to whether one of a removed repository is still in use. */
  async #dropBases(
    { volumes }: Listing,
    removed: readonly RemovedRepository[],
    notesAll: boolean,
    failed: OnFailure,
  ): Promise<boolean> {
    const { snapshots, now } = this.#parts;
    const unnotedSince = new Map<string, number>();
    let isInUse = false;
    for (const one of snapshotsIn(volumes)) {
      const why = whyBaseGoes(one, removed);
      // Below feature level 4, a volume notes its backups in one repository only.
      if (why === undefined || (why === 'unnoted' && !notesAll)) continue;
      const key = `${one.record.number}/${one.snapshot.generation}`;
      const sinceMs = this.#unnotedSince.get(key) ?? now();
      try {
        if (await snapshots.isInUse(one.record, one.snapshot)) isInUse ||= why === 'removed';
        else if (why === 'unnoted' && now() - sinceMs < UNNOTED_MS) unnotedSince.set(key, sinceMs);
        else await this.#remove(one);
      } catch (error) {
        failed(error);
      }
    }
    this.#unnotedSince = unnotedSince;
    return isInUse;
  }

  async #removeUnused(group: readonly VolumeSnapshot[]): Promise<void> {
    for (const { record, snapshot } of group)
      if (await this.#parts.snapshots.isInUse(record, snapshot)) return;
    for (const one of group) await this.#remove(one);
  }

  async #remove({ record, snapshot }: VolumeSnapshot): Promise<void> {
    const { snapshots, log } = this.#parts;
    if (await snapshots.expire(record, snapshot))
      log.info({ event: 'snapshot.expired', volume: record.name, snapshot: snapshot.name });
  }

  #noteForgotten({ volumes }: Listing, state: RegistryState): void {
    const mirrored = new Set(state.mirrors.flatMap((mirror) => mirror.volumes));
    const nowMs = this.#parts.now();
    this.#forgotten = snapshotsIn(volumes).filter(({ record, snapshot }) =>
      isForgotten(snapshot, { nowMs, isMirrored: mirrored.has(record.name) }),
    );
  }

  /** A reminder must end soon after the user has acted on it. */
  async #checkForgotten(signal: AbortSignal, failed: OnFailure): Promise<void> {
    if (this.#forgotten.length === 0) return;
    const records = [...new Set(this.#forgotten.map(({ record }) => record))];
    this.#noteForgotten(await this.#list(records, signal, failed), this.#parts.registry.applied());
  }
}

function snapshotsIn(volumes: readonly ListedVolume[]): VolumeSnapshot[] {
  return volumes.flatMap(({ record, snapshots }) =>
    snapshots.map((snapshot) => ({ record, snapshot })),
  );
}

/** The milliseconds since the epoch at which safety snapshots expire. */
function expiriesIn({ volumes }: Listing): number[] {
  return volumes.flatMap(({ snapshots }) =>
    snapshots.flatMap((one) => safetyTermsOf(one)?.expiresMs ?? []),
  );
}
