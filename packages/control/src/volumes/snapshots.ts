/** Makes, lists and removes snapshots by the names of volume and snapshot, from any peer. */

import { randomInt } from 'node:crypto';
import {
  askAnew,
  backupSnapshotKind,
  canBeKept,
  codeOf,
  describeFailure,
  HoldfastError,
  IMAGE_BYTES_MIN,
  IMAGE_NAME,
  imageBytesOf,
  type LockRequest,
  lockedByteOf,
  type MeantVolume,
  nameAndNumber,
  type Operation,
  ownSnapshotPrefix,
  ROOT_INODE,
  replacedText,
  SNAPSHOT_HOLDS_AT,
  type Snapshot,
  type ViewAnswers,
  type VolumeNumber,
  type VolumeOrigin,
  type VolumeRecord,
} from '@holdfast/protocol';
import {
  safetySnapshotName,
  scheduledName,
  scheduledTime,
  snapshotNameAt,
} from '@holdfast/schedule';
import type { QueryShard, RunInShard } from '@holdfast/shard/calls/shard-calls';
import type { Registry } from '@holdfast/shard/system/registry';
import type { WhileFrozen } from './freezes.ts';
import { incompleteError, incompletenessOf, showsIncomplete } from './incomplete.ts';

/** Snapshots asked for at once. */
const PAGE = 1_024;
/** Snapshots that are measured side by side, and milliseconds after which the rest is left to the next call. */
const MEASURED_AT_ONCE = 4;
const MEASURE_MS = 2_000;

/** What {@link VolumeSnapshots} works with. */
export interface VolumeSnapshotsOptions {
  readonly registry: Pick<Registry, 'view'>;
  readonly run: RunInShard;
  readonly look: QueryShard;
  readonly whileFrozen: WhileFrozen;
  /** The feature level in force. */
  readonly level: () => number;
}

/** How a snapshot is taken. */
export interface SnapshotRequest {
  /** Its time, nanoseconds since the epoch; tells one request from another. */
  readonly timeNs?: bigint | undefined;
  /** Of one that was received: what it was sent as. */
  readonly origin?: string | undefined;
  /** Who asks is filling the volume, and knows what it shows. */
  readonly byFiller?: boolean | undefined;
  /** The volume's generation before the caller's first try; else it is read now. What was done since is not undone. */
  readonly since?: number | undefined;
}

/** A snapshot and what removing it would give back, in bytes. */
export type MeasuredSnapshot = Snapshot & ViewAnswers['snapshot-space'];

/** Makes, lists and removes snapshots. */
export class VolumeSnapshots {
  readonly #options: VolumeSnapshotsOptions;

  constructor(options: VolumeSnapshotsOptions) {
    this.#options = options;
  }

  /** What a caller sends with each try of a change: the volume that it means, and its generation now. NOT_FOUND. */
  async since(volume: MeantVolume): Promise<{ number: VolumeNumber; since: number }> {
    const record = await this.volume(volume);
    return { number: record.number, since: await this.#generation(record) };
  }

  async #generation({ shard, number }: VolumeRecord): Promise<number> {
    return (await this.#options.look(shard, number, { view: 'generation' })).generation;
  }

  /**
   * Pins a volume as it is at one moment between call and answer: all that was acknowledged to anyone
   * before the call is in it. `name`: its time by default. `timeNs` tells one request from another:
   * again with the same one is success, else a name that is taken is EEXIST. `origin` is kept with it.
   * Throws NOT_FOUND, EINVAL (also for the names that schedules give), ENAMETOOLONG, ENOSPC, or an outage;
   * CONFLICT while the volume is incomplete, but for who fills it, and when it may be late.
   */
  async create(
    volume: MeantVolume,
    name?: string,
    { timeNs = nowNs(), origin, byFiller = false, since: given }: SnapshotRequest = {},
  ): Promise<Snapshot> {
    if (name !== undefined) refuseScheduledName(name);
    const record = await this.volume(volume);
    const since = given ?? (await this.#generation(record));
    const wanted = name ?? snapshotNameAt(timeNs);
    if (!byFiller) await this.refuseIncomplete(record);
    try {
      const came = origin === undefined ? {} : { origin };
      const asked = { name: wanted, ...came, since, unlessRestoring: !byFiller };
      const taken = await this.#take(record, { op: 'create-snapshot', ...asked }, timeNs);
      if (!byFiller) await this.#dropIncomplete(record, taken);
      return taken;
    } catch (error) {
      throw inDoubt(error, 'the snapshot may still be taken', {
        volume: record.name,
        shown: wanted,
      });
    }
  }

  /** Why a volume is incomplete, and what to do; undefined when it is not. Throws an outage. */
  async whyIncomplete(record: VolumeRecord): Promise<string | undefined> {
    return (await incompletenessOf(this.#options.look, record))?.message;
  }

  /** As {@link whyIncomplete}. Throws NOT_FOUND, too. */
  async whyIncompleteByName(name: string): Promise<string | undefined> {
    return this.whyIncomplete(await this.volume(name));
  }

  /** Throws CONFLICT while a volume is incomplete, or an outage. */
  async refuseIncomplete(record: VolumeRecord): Promise<void> {
    const found = await incompletenessOf(this.#options.look, record);
    if (found !== undefined) throw incompleteError(found);
  }

  /** What is being filled since it was looked at: a snapshot that shows it goes again. */
  async #dropIncomplete(record: VolumeRecord, { name, generation }: Snapshot): Promise<void> {
    const { look, run } = this.#options;
    // Only by what it shows: another try may have answered long ago, and the volume may be filled by now.
    if (!(await showsIncomplete(look, record, generation))) return;
    const operation = { op: 'remove-snapshot', name, generation } as const;
    await run(record.shard, record.number, operation);
    await this.refuseIncomplete(record);
    const message = `something was filling volume '${record.name}' at this moment; try again`;
    throw incompleteError({ message, isUnderWay: true });
  }

  async #pin(
    record: VolumeRecord,
    operation: Extract<Operation, { op: 'create-snapshot' }>,
    timeNs: bigint,
  ): Promise<Snapshot | undefined> {
    const { run, whileFrozen } = this.#options;
    const take = () => run(record.shard, record.number, operation, timeNs);
    // A freeze may outlast a caller's try. Its next one must learn of the snapshot without waiting for another.
    const isTaken = record.policy.type === 'block' && (await this.find(record, operation.name));
    return (await (isTaken ? take() : whileFrozen(record, take))).snapshot;
  }

  async #take(
    record: VolumeRecord,
    operation: Extract<Operation, { op: 'create-snapshot' }>,
    timeNs: bigint,
  ): Promise<Snapshot> {
    const [volume, wanted] = [record.name, operation.name];
    try {
      const snapshot = await this.#pin(record, operation, timeNs);
      if (snapshot !== undefined) return snapshot;
      throw new HoldfastError('INTERNAL', 'the shard answered without a snapshot');
    } catch (error) {
      if (!(error instanceof HoldfastError) || error.code !== 'EEXIST') throw error;
      const existing = await this.find(record, wanted);
      // An earlier try took effect, but its answer was lost.
      if (existing?.timeNs === timeNs) return existing;
      throw snapshotExists(volume, wanted, error);
    }
  }

  /**
   * The snapshot of a schedule that is due then, in milliseconds; true when it is or was there, false when the
   * schedule is not that of `record` any more. ENOSPC, CONFLICT while the volume is incomplete, or an outage.
   */
  createScheduled(record: VolumeRecord, dueMs: number): Promise<boolean> {
    // Nobody waits for it, but the registry tells each try whether it is still wanted.
    return askAnew(() => this.#takeScheduled(record, dueMs));
  }

  async #takeScheduled(record: VolumeRecord, dueMs: number): Promise<boolean> {
    const name = scheduledName(dueMs);
    const since = await this.#generation(record);
    // In this order: another leader that has done the run has noted it by now, or takes its snapshot from `since` on.
    const present = await this.volume(record);
    const { snapshotRuns } = present;
    if (snapshotRuns?.since !== record.snapshotRuns?.since) return false;
    if (snapshotRuns?.due !== undefined && Date.parse(snapshotRuns.due) >= dueMs) return true;
    await this.refuseIncomplete(record);
    const operation = { op: 'create-snapshot', name, since, unlessRestoring: true } as const;
    let made: Snapshot | undefined;
    try {
      made = await this.#pin(present, operation, nowNs());
    } catch (error) {
      // Nobody else gives this name: an earlier try, or another leader, has made it.
      if (!(error instanceof HoldfastError) || error.code !== 'EEXIST') throw error;
      made = await this.find(record, name);
    }
    if (made !== undefined) await this.#dropIncomplete(record, made);
    return true;
  }

  /** All snapshots of a volume, oldest first. NOT_FOUND. */
  async list(volume: MeantVolume): Promise<readonly Snapshot[]> {
    return this.#list(await this.volume(volume));
  }

  /** One snapshot with what removing it would give back; costs the versions that died after it. NOT_FOUND. */
  async measure(volume: MeantVolume, name: string): Promise<MeasuredSnapshot> {
    const record = await this.volume(volume);
    return this.#measure(record, await this.#get(record, name));
  }

  /**
   * The snapshots after a generation, oldest first, as {@link measure} gives them: as many as that takes some seconds for.
   * `left`: how many come after these. NOT_FOUND.
   */
  async measureAfter(
    volume: string,
    after: number,
  ): Promise<{ snapshots: MeasuredSnapshot[]; left: number }> {
    const record = await this.volume(volume);
    const waiting = (await this.#list(record)).filter(({ generation }) => generation > after);
    const snapshots: MeasuredSnapshot[] = [];
    const endMs = performance.now() + MEASURE_MS;
    while (waiting.length > 0 && performance.now() < endMs) {
      const some = waiting.splice(0, MEASURED_AT_ONCE).map((one) => this.#measure(record, one));
      for (const outcome of await Promise.allSettled(some)) {
        if (outcome.status === 'fulfilled') snapshots.push(outcome.value);
        // ESTALE: it was removed since it was listed.
        else if (codeOf(outcome.reason) !== 'ESTALE') throw outcome.reason;
      }
    }
    return { snapshots, left: waiting.length };
  }

  async #measure(record: VolumeRecord, snapshot: Snapshot): Promise<MeasuredSnapshot> {
    const view = { view: 'snapshot-space', at: snapshot.generation } as const;
    const space = await this.#options.look(record.shard, record.number, view);
    return { ...snapshot, ...space };
  }

  /**
   * Gives a snapshot up; the space that nothing else shows comes back behind that.
   * Answers what it was. NOT_FOUND, also for one that was taken `since`; ENOENT when the volume is removed meanwhile.
   */
  async remove(volume: MeantVolume, meant: MeantSnapshot, since?: number): Promise<Snapshot> {
    const record = await this.volume(volume);
    const snapshot = await this.#get(record, meant);
    refuseYounger(record, snapshot, since);
    await this.#remove(record, snapshot);
    return snapshot;
  }

  /** As {@link remove}, but success when that snapshot is gone already. */
  async removeListed(volume: MeantVolume, snapshot: ListedSnapshot): Promise<void> {
    await this.#remove(await this.volume(volume), snapshot);
  }

  async #remove(
    record: VolumeRecord,
    { name, generation }: ListedSnapshot,
    how: { readonly unlessKept?: boolean } = {},
  ): Promise<void> {
    try {
      const operation = { op: 'remove-snapshot', name, generation, ...how } as const;
      await this.#options.run(record.shard, record.number, operation);
    } catch (error) {
      if (!(error instanceof HoldfastError) || error.code !== 'ENOENT') throw error;
      // An earlier try, or someone else, has removed it. Or it is in the trash with its volume.
      if ((await this.find(record, name))?.generation === generation) throw error;
    }
  }

  /**
   * Shows a volume as a snapshot of it again; answers the snapshot that keeps what it was until now.
   * Files that are open in it are stale then. `timeNs` and `since` as with create. Throws NOT_FOUND, CONFLICT when it is late, while
   * hosts have the volume attached and it is not forced, while somebody fills it, or when the snapshot is of
   * an incomplete volume; ENOSPC, or an outage.
   */
  async rollBack(
    volume: MeantVolume,
    name: string,
    {
      force,
      timeNs = nowNs(),
      byFiller = false,
      since: given,
    }: Omit<SnapshotRequest, 'origin'> & { readonly force: boolean },
  ): Promise<Snapshot> {
    const record = await this.volume(volume);
    const since = given ?? (await this.#generation(record));
    const keep = safetySnapshotName('rollback', { timeNs, level: this.#options.level() });
    const done = await this.find(record, keep);
    if (done?.timeNs === timeNs) return done; // by an earlier try, whose answer was lost
    const { generation } = await this.checkRollback(record, name, { force, byFiller, since });
    const operation = { op: 'rollback-volume', snapshot: name, generation, keep, since } as const;
    const { snapshot } = await this.#options
      .run(record.shard, record.number, operation, timeNs)
      .catch((error: unknown) => {
        throw inDoubt(error, 'the volume may still be rolled back', {
          volume: record.name,
          shown: keep,
        });
      });
    if (snapshot !== undefined) return snapshot;
    throw new HoldfastError('INTERNAL', 'the shard answered without a snapshot');
  }

  /** The snapshot to which a volume may be rolled back now. Throws as {@link rollBack}. */
  async checkRollback(
    record: VolumeRecord,
    name: string,
    {
      force,
      byFiller,
      since,
    }: Pick<SnapshotRequest, 'byFiller' | 'since'> & { readonly force: boolean },
  ): Promise<Snapshot> {
    if (record.isStandby === true && !byFiller)
      throw new HoldfastError(
        'CONFLICT',
        `volume '${record.name}' is a mirror's read-only copy; clone the snapshot, or roll the volume back on the primary`,
      );
    const snapshot = await this.#getWhole(record, name);
    refuseYounger(record, snapshot, since);
    const found = byFiller ? undefined : await incompletenessOf(this.#options.look, record);
    // Of what was killed in the middle it is the way out.
    if (found?.isUnderWay === true) throw incompleteError(found);
    // Asked again: the looks may have waited for a holder, while containers started.
    const { attachedTo } = await this.volume(record);
    if (attachedTo.length > 0 && record.policy.type === 'block') {
      const message = `block volume '${record.name}' is in use on ${attachedTo.join(', ')}, and a mounted file system cannot be rolled back, not even by force; stop its containers first, or run 'holdfast volume detach ${record.name}' there`;
      throw new HoldfastError('CONFLICT', message, { detail: { attachedTo } });
    }
    if (attachedTo.length > 0 && !force) {
      throw new HoldfastError(
        'CONFLICT',
        `volume '${record.name}' is in use on ${attachedTo.join(', ')}; stop what uses it first, or force it (--force): files that are open then fail with ESTALE`,
        { detail: { attachedTo } },
      );
    }
    return snapshot;
  }

  /**
   * Whether someone reads the snapshot and wants it to stay: told by a lock on the volume's root, at
   * the byte {@link SNAPSHOT_HOLDS_AT} and its generation. NOT_FOUND.
   */
  async isHeld(volume: MeantVolume, meant: MeantSnapshot): Promise<boolean> {
    const record = await this.volume(volume);
    const { generation } = await this.#get(record, meant);
    return this.#isLocked(record, SNAPSHOT_HOLDS_AT + generation);
  }

  /** Whether anybody works with a snapshot now, be it the backup or export that has taken it. Throws outages. */
  isInUse(record: VolumeRecord, { name, generation }: ListedSnapshot): Promise<boolean> {
    const isOfBackup = backupSnapshotKind(name) !== undefined;
    return this.#isLocked(record, isOfBackup ? lockedByteOf(name) : SNAPSHOT_HOLDS_AT + generation);
  }

  /** As {@link removeListed}, but it stays if a user has kept it meanwhile. Resolves to whether it is gone. */
  async expire(record: VolumeRecord, snapshot: ListedSnapshot): Promise<boolean> {
    try {
      await this.#remove(record, snapshot, this.#options.level() < 4 ? {} : { unlessKept: true });
      return true;
    } catch (error) {
      if (codeOf(error) !== 'CONFLICT') throw error;
      return false;
    }
  }

  /**
   * Has a snapshot stay that Holdfast would remove, or remind of. A user's own stays anyway. Throws NOT_FOUND, and CONFLICT below
   * feature level 4 and for a snapshot that goes with the work that it is for.
   */
  async keep(volume: MeantVolume, name: string): Promise<Snapshot> {
    const record = await this.volume(volume);
    const snapshot = await this.#get(record, name);
    if (!canBeKept(name)) {
      if (ownSnapshotPrefix(name) === undefined && scheduledTime(name) === undefined)
        return snapshot;
      throw new HoldfastError(
        'CONFLICT',
        `snapshot '${name}' goes with the schedule or job that has taken it; to keep its files, clone it: 'holdfast volume create NAME --from ${record.name}@${name}'`,
      );
    }
    if (this.#options.level() < 4)
      throw new HoldfastError(
        'CONFLICT',
        "no snapshot expires below feature level 4, and keeping one needs that; upgrade all hosts, and run 'holdfast cluster upgrade --finish'",
      );
    const operation = { op: 'keep-snapshot', name, generation: snapshot.generation } as const;
    await this.#options
      .run(record.shard, record.number, operation)
      .catch(async (error: unknown) => {
        // It has expired at this moment.
        if (codeOf(error) === 'ENOENT') await this.#get(record, name);
        throw error;
      });
    return { ...snapshot, isKept: true };
  }

  async #isLocked(record: VolumeRecord, start: number): Promise<boolean> {
    const wanted = { family: 'posix', type: 'write', start, end: start + 1, owner: '0', pid: 0 };
    const lock = wanted as LockRequest;
    const view = { view: 'test-lock', ino: ROOT_INODE, lock } as const;
    return (await this.#options.look(record.shard, record.number, view)).conflict !== undefined;
  }

  /** A snapshot as what a clone begins with. NOT_FOUND, CONFLICT when the volume was incomplete then. */
  async origin(volume: string, name: string): Promise<VolumeOrigin> {
    const record = await this.volume(volume);
    const { generation } = await this.#getWhole(record, name);
    return { volume: record.number, volumeName: record.name, snapshot: name, generation };
  }

  /**
   * For a clone that is to be smaller than its block volume is now: `wantedBytes` if that holds the snapshot's image, and else a size that
   * does. Undefined for all other clones. NOT_FOUND, ESTALE.
   */
  async sizeForClone(
    { volume, volumeName, generation }: VolumeOrigin,
    wantedBytes: number,
  ): Promise<number | undefined> {
    const { shard, policy } = await this.volume({ name: volumeName, number: volume });
    if (
      policy.type !== 'block' ||
      wantedBytes >= policy.quotaBytes ||
      wantedBytes < IMAGE_BYTES_MIN
    )
      return undefined;
    const view = { view: 'lookup', parent: ROOT_INODE, name: IMAGE_NAME, at: generation } as const;
    const image = await this.#options.look(shard, volume, view).catch((error: unknown) => {
      if (codeOf(error) !== 'ENOENT') throw error;
    });
    const imageBytes = image?.attributes.size ?? 0;
    return imageBytesOf(wantedBytes) >= imageBytes
      ? wantedBytes
      : Math.min(imageBytes, policy.quotaBytes);
  }

  /** The record of a volume that can be used. NOT_FOUND, CONFLICT while it is being made. */
  async volume(meant: MeantVolume): Promise<VolumeRecord> {
    const { name, number } = nameAndNumber(meant);
    const { volume } = await this.#options.registry.view({ view: 'volume', name });
    if (number !== undefined && volume?.number !== number) {
      // It may have come out of the trash under another name.
      const { volumes } = await this.#options.registry.view({ view: 'volumes' });
      const renamed = volumes.find((one) => one.number === number);
      if (renamed?.state === 'ready') return renamed;
      if (volume !== undefined) throw new HoldfastError('NOT_FOUND', replacedText(name));
    }
    if (volume?.state === 'ready') return volume;
    if (volume?.state === 'creating')
      throw new HoldfastError('CONFLICT', `volume '${name}' is still being made; try again`);
    throw new HoldfastError('NOT_FOUND', `there is no volume '${name}'`);
  }

  async #get(volume: VolumeRecord, meant: MeantSnapshot): Promise<Snapshot> {
    if (typeof meant !== 'string') return meant;
    const found = await this.find(volume, meant);
    if (found !== undefined) return found;
    throw new HoldfastError(
      'NOT_FOUND',
      `volume '${volume.name}' has no snapshot '${meant}'; see 'holdfast snapshot ls ${volume.name}'`,
      { detail: { volume: volume.name, snapshot: meant } },
    );
  }

  async #getWhole(volume: VolumeRecord, name: string): Promise<Snapshot> {
    const found = await this.#get(volume, name);
    if (!(await showsIncomplete(this.#options.look, volume, found.generation))) return found;
    throw new HoldfastError(
      'CONFLICT',
      `volume '${volume.name}' was being filled when snapshot '${name}' was taken: it is incomplete; choose another one, and remove this one`,
    );
  }

  /** A volume's snapshot of this name, if it has one. */
  async find(volume: VolumeRecord, name: string): Promise<Snapshot | undefined> {
    return (await this.#list(volume)).find((snapshot) => snapshot.name === name);
  }

  async #list({ shard, number }: VolumeRecord): Promise<readonly Snapshot[]> {
    const all: Snapshot[] = [];
    for (;;) {
      const after = all.at(-1)?.generation ?? 0;
      const view = { view: 'snapshots', after, count: PAGE } as const;
      const { snapshots, end } = await this.#options.look(shard, number, view);
      all.push(...snapshots);
      if (end || snapshots.length === 0) return all;
    }
  }
}

/** By its name, for which all are listed; or as it was listed before. */
type MeantSnapshot = string | Snapshot;

/** What tells a snapshot from all others that its volume had or will have. */
type ListedSnapshot = Pick<Snapshot, 'name' | 'generation'>;

/** Throws EINVAL for the names that schedules give. */
export function refuseScheduledName(name: string): void {
  if (scheduledTime(name) === undefined) return;
  throw new HoldfastError(
    'EINVAL',
    `snapshots named like '${name}' are made, and removed, by snapshot schedules: choose another name`,
  );
}

/** EEXIST. */
export function snapshotExists(volume: string, snapshot: string, cause?: unknown): HoldfastError {
  return new HoldfastError(
    'EEXIST',
    `volume '${volume}' has a snapshot '${snapshot}' already: choose another name, or remove it first`,
    { cause, detail: { volume, snapshot } },
  );
}

/** Who asked for a snapshot by its name did not mean one that got that name later. */
function refuseYounger(
  volume: VolumeRecord,
  { name, generation }: ListedSnapshot,
  since: number | undefined,
): void {
  if (since === undefined || generation < since) return;
  throw new HoldfastError(
    'NOT_FOUND',
    `snapshot '${name}' of volume '${volume.name}' was taken after this was asked for`,
  );
}

/**
 * An outage after the shard was asked must not read as if nothing had happened. `shown`: the snapshot that is there if it
 * did. The code stays, by which clients ask again; other errors stay as they are.
 */
function inDoubt(
  cause: unknown,
  what: string,
  { volume, shown }: { readonly volume: string; readonly shown: string },
): unknown {
  if (!(cause instanceof HoldfastError) || cause.kind !== 'outage') return cause;
  const message = `the outcome is unknown, and ${what} (then 'holdfast snapshot ls ${volume}' shows '${shown}'): ${describeFailure(cause)}`;
  return new HoldfastError(cause.code, message, { cause, detail: cause.detail });
}

/** Nanoseconds since the epoch, of which the clock does not tell the last six digits: they are drawn. */
export function nowNs(): bigint {
  return BigInt(Date.now()) * 1_000_000n + BigInt(randomInt(1_000_000));
}
