/** Makes and removes volumes, which takes steps in the system shard and in the volume's own shard. */

import {
  type BackupSource,
  codeOf,
  type Database,
  databaseAdvice,
  describeFailure,
  HoldfastError,
  isRefusal,
  type MeantVolume,
  nameAndNumber,
  type Operation,
  type OperationAnswer,
  parseWholeSnapshotName,
  type RemovedVolume,
  type ShardId,
  type VolumeNumber,
  type VolumeOrigin,
  type VolumePolicy,
  type VolumeRecord,
} from '@holdfast/protocol';
import type { AttachAttempt, RegistryAnswer, Removal, StoredVolume } from '@holdfast/registry';
import type { RunInShard } from '@holdfast/shard/calls/shard-calls';
import type { Registry } from '@holdfast/shard/system/registry';
import { writtenPolicy } from '@holdfast/volume-options';
import type { VolumeSnapshots } from './snapshots.ts';

/** How a shard says that it does not have a volume. */
const GONE: ReadonlySet<string> = new Set(['ENOENT', 'ESTALE']);

/** What {@link VolumeLifecycle} works with. */
export interface VolumeLifecycleParts {
  readonly registry: Pick<Registry, 'execute' | 'view'>;
  readonly run: RunInShard;
  readonly snapshots: Pick<VolumeSnapshots, 'origin' | 'sizeForClone'>;
}

/** When a change was asked for. */
export interface AskedSince {
  /** The registry's revision before the caller's first try; else it is read now. What has come or gone since stays so. */
  readonly since?: number | undefined;
}

/** What a new volume begins with. */
export interface VolumeBeginning extends AskedSince {
  /** VOLUME@SNAPSHOT, to be a clone of. */
  readonly from?: string | undefined;
  /** A backup, that it is filled from behind this. */
  readonly restore?: { readonly source: BackupSource; readonly withPolicy: boolean } | undefined;
  /** See the registry's change. */
  readonly rebuilt?: { readonly numberAbove: number; readonly hasBackup: boolean } | undefined;
  /** Its shard; chosen by the number of volumes when absent. */
  readonly shard?: number | undefined;
  /** The id of the token that it counts for, when a restricted client asks. */
  readonly token?: string | undefined;
}

/**
 * Each step is idempotent, and the registry knows which was last: whoever leads the system shard can
 * go on after another leader fell over in the middle.
 */
export class VolumeLifecycle {
  readonly #registry: Pick<Registry, 'execute' | 'view'>;
  readonly #run: RunInShard;
  readonly #snapshots: Pick<VolumeSnapshots, 'origin' | 'sizeForClone'>;

  constructor(parts: VolumeLifecycleParts) {
    this.#registry = parts.registry;
    this.#run = parts.run;
    this.#snapshots = parts.snapshots;
  }

  /**
   * Makes a volume; it is ready when this resolves, but for the content of one that is filled from a
   * backup. Success when it exists with the same policy and beginning, and in the shard that is asked
   * for, else CONFLICT; BAD_REQUEST.
   */
  async create(
    name: string,
    policy: Partial<VolumePolicy>,
    { from, restore, rebuilt, shard, token, ...when }: VolumeBeginning = {},
  ): Promise<VolumeRecord> {
    const since = await this.#since(when);
    const asked = writtenPolicy(policy);
    const origin =
      from === undefined ? undefined : await this.#origin(name, from, asked.quotaBytes);
    const made = recordOf(
      await this.#registry.execute({
        op: 'create-volume',
        name,
        policy: asked,
        since,
        ...origin,
        ...(restore !== undefined && { restore }),
        ...(rebuilt !== undefined && { rebuilt }),
        ...(shard !== undefined && { shard: shard as ShardId }),
        ...(token !== undefined && { token }),
      }),
    );
    return made.state === 'creating' ? this.#finishCreate(made) : made;
  }

  async #since({ since }: AskedSince): Promise<number> {
    return since ?? (await this.#registry.view({ view: 'revision' })).revision;
  }

  async #origin(
    name: string,
    from: string,
    wantedBytes: number | undefined,
  ): Promise<{ from: Omit<VolumeOrigin, 'volumeName'>; snapshotBytes?: number }> {
    const { volume, name: snapshot } = parseWholeSnapshotName(from);
    const { volume: existing } = await this.#registry.view({ view: 'volume', name });
    const known = existing?.from;
    // Made before: the snapshot may have lost its name since.
    const isKnown = known?.volumeName === volume && known.snapshot === snapshot;
    const found = isKnown ? known : await this.#snapshots.origin(volume, snapshot);
    const { volumeName: _, shard: _shard, ancestor: _ancestor, ...origin } = found;
    const snapshotBytes =
      isKnown || wantedBytes === undefined
        ? undefined
        : await this.#snapshots.sizeForClone(found, wantedBytes);
    return { from: origin, ...(snapshotBytes !== undefined && { snapshotBytes }) };
  }

  async #finishCreate(volume: VolumeRecord): Promise<VolumeRecord> {
    const { name, number, shard, trash } = volume;
    if (trash !== undefined) {
      await this.#run(shard, number, { op: 'untrash-volume', name, revision: trash.revision });
      return this.#ready(volume);
    }
    try {
      await this.#begin(volume);
    } catch (error) {
      const isRefused = error instanceof HoldfastError && error.kind === 'refusal';
      if (isRefused && volume.from === undefined && error.code === 'ENOSPC')
        throw unfinished(`the making of volume '${name}' is not finished`, error);
      if (!isRefused || volume.from === undefined) throw error;
      const { volume: left } = await this.#registry.execute({
        op: 'cancel-create',
        volume: volume.number,
      });
      if (left?.state === 'ready') return left; // someone else has finished it
      if (left?.state === 'removing') await this.#finishRemove(left);
      throw error;
    }
    if (volume.policy.access === 'single') await this.#setAccess(volume, 0);
    return this.#ready(volume);
  }

  async #ready({ number, name, trash }: VolumeRecord): Promise<VolumeRecord> {
    const change = { op: 'volume-ready', volume: number, revision: trash?.revision ?? 0 } as const;
    const ready = recordOf(await this.#registry.execute(change));
    if (ready.state !== 'ready')
      throw new HoldfastError('CONFLICT', `volume '${name}' is being removed`);
    // A mirror's copy must be read-only before anything is in it.
    if (ready.isStandby !== undefined) await this.tellAgain(number);
    return ready;
  }

  /** Makes the volume in its shard. A clone of a snapshot in another one holds that first. */
  async #begin(volume: VolumeRecord): Promise<void> {
    const { number, name, from } = volume;
    if (from?.shard === undefined) {
      await this.#run(volume.shard, number, firstOperation(volume));
      return;
    }
    const { shard, volume: base, snapshot, generation } = from;
    const hold = { op: 'hold-snapshot', snapshot, generation, by: number } as const;
    const { held } = await this.#run(shard, base, hold);
    if (held === undefined) throw new HoldfastError('INTERNAL', 'the shard holds nothing');
    const { quotaBytes, quotaInodes } = quotasOf(volume);
    await this.#run(volume.shard, number, {
      op: 'clone-remote',
      name,
      shard,
      from: base,
      generation,
      held,
      quotaBytes,
      quotaInodes,
    });
  }

  /**
   * Removes a volume; when this resolves its names fail on every host. It is in the trash then. With `forGood`, or
   * when its policy wants no trash, its space is given back behind that. Throws NOT_FOUND, CONFLICT while a host uses
   * it, ENOTEMPTY without `force`. `request` tells one request from another: again with the same one goes on with that
   * removal, whatever has the name by now.
   */
  async remove(
    meant: MeantVolume,
    force: boolean,
    {
      forGood = false,
      request,
      ...when
    }: AskedSince & {
      readonly forGood?: boolean | undefined;
      readonly request?: string | undefined;
    } = {},
  ): Promise<RemovedVolume> {
    const since = await this.#since(when);
    const change = { op: 'begin-remove', ...nameAndNumber(meant), force, forGood, since } as const;
    // Whoever asks chooses it, and must not get the answer of another kind of command.
    const id = request === undefined ? undefined : `remove-${request}`;
    const { volume, removal } = await this.#registry.execute(change, id);
    return this.#remove(volume, removal);
  }

  /**
   * Gives a volume another name. If this is interrupted, the leader of the system shard ends it. Throws as {@link remove}, EEXIST,
   * and a refusal below feature level 3.
   */
  async rename(
    name: string,
    to: string,
    { staysInUse = false, ...when }: AskedSince & { readonly staysInUse?: boolean } = {},
  ): Promise<VolumeRecord> {
    const how = { since: await this.#since(when), ...(staysInUse && { staysInUse }) };
    const { volume, removal } = await this.#registry.execute({
      op: 'begin-rename',
      name,
      to,
      ...how,
    });
    await this.#remove(volume, removal);
    const { volume: now } = await this.#registry.view({ view: 'volume', name: to });
    if (now !== undefined && now.number === volume?.number) return now;
    throw new HoldfastError(
      'CONFLICT',
      `the name '${to}' was given or taken away at the same moment; see 'holdfast volume ls'`,
    );
  }

  #remove(volume: VolumeRecord | undefined, removal: Removal | undefined): Promise<RemovedVolume> {
    if (volume === undefined || removal === undefined)
      throw new HoldfastError('INTERNAL', 'the registry answered without a removal');
    return removal.keepMs > 0 ? this.#moveToTrash(volume, removal) : this.#destroy(volume, removal);
  }

  async #moveToTrash(
    volume: VolumeRecord,
    { force, revision, keepMs, renamedTo }: Removal,
  ): Promise<RemovedVolume> {
    const operation = { op: 'trash-volume', force, revision } as const;
    const answer = await this.#orCancel(
      volume,
      operation,
      renamedTo === undefined ? 'removal' : 'renaming',
    );
    if (answer === undefined) return this.#forget(volume, 0);
    const { snapshots = 0 } = answer;
    const until = new Date(Date.now() + keepMs).toISOString();
    const kept = { revision, snapshots, until };
    const change = { op: 'volume-trashed', volume: volume.number, ...kept } as const;
    const { volume: now } = await this.#registry.execute(change);
    if (renamedTo !== undefined && now?.state === 'creating') await this.#finishCreate(now);
    return { snapshots, until };
  }

  /**
   * Brings a volume back from the trash, under its name or another one. NOT_FOUND when it is not there, EEXIST when
   * there is another volume of the name.
   */
  async restore(volume: VolumeNumber, name: string, when: AskedSince = {}): Promise<VolumeRecord> {
    const change = { op: 'restore-trash', volume, name, since: await this.#since(when) } as const;
    const { volume: back } = await this.#registry.execute(change);
    if (back === undefined) throw new HoldfastError('INTERNAL', 'the registry answered nothing');
    return back.state === 'creating' ? this.#finishCreate(back) : back;
  }

  /**
   * Deletes a volume of the trash for good; with `isDue` only if its time is over. False: it is not. NOT_FOUND.
   */
  async deleteTrashed(
    number: VolumeNumber,
    { isDue = false, ...when }: AskedSince & { readonly isDue?: boolean } = {},
  ): Promise<boolean> {
    const since = await this.#since(when);
    const change = { op: 'delete-trash', volume: number, isDue, since } as const;
    const { volume, removal } = await this.#registry.execute(change);
    if (removal !== undefined) await this.#remove(volume, removal);
    return removal !== undefined;
  }

  /**
   * Does the shard's part of a removal. When it refuses, the volume is as it was before. Undefined: it has no such
   * volume, since an earlier try whose answer was lost has dropped it.
   */
  async #orCancel(
    { shard, number, name }: VolumeRecord,
    operation: Extract<Operation, { op: 'trash-volume' | 'destroy-volume' }>,
    work = 'removal',
  ): Promise<OperationAnswer | undefined> {
    try {
      return await this.#run(shard, number, operation);
    } catch (error) {
      if (!(error instanceof HoldfastError)) throw error;
      if (GONE.has(error.code)) return undefined;
      // ENOSPC is of the leader's log, not of the shard: another try may take effect, or may have.
      if (error.kind !== 'refusal' || error.code === 'ENOSPC')
        throw unfinished(`the ${work} of volume '${name}' is not finished`, error);
      const { revision } = operation;
      await this.#registry.execute({
        op: 'cancel-remove',
        volume: number,
        ...(revision !== undefined && { revision }),
      });
      throw error;
    }
  }

  async #destroy(volume: VolumeRecord, { force, revision }: Removal): Promise<RemovedVolume> {
    const operation = { op: 'destroy-volume', force, revision } as const;
    const answer = await this.#orCancel(volume, operation);
    return this.#forget(volume, answer?.snapshots ?? 0);
  }

  /** The shard does not have the volume any more. */
  async #forget(volume: VolumeRecord, snapshots: number): Promise<RemovedVolume> {
    await this.#registry.execute({ op: 'volume-destroyed', volume: volume.number });
    await this.#finishRemove(volume);
    return { snapshots };
  }

  /** The shard gives the space back by itself, and the number is never used again: the registry may forget it. */
  async #finishRemove(volume: VolumeRecord): Promise<void> {
    // A clone whose making was given up may be there all the same, and would hold its snapshot.
    if (volume.from !== undefined) await this.#destroyAnyway(volume);
    if (!(await this.#release(volume))) return;
    await this.#registry.execute({ op: 'finish-remove', volume: volume.number });
  }

  /**
   * Shuts a clone out of its own shard for ever: a try to make it may still be under way. One elsewhere than its snapshot
   * releases that then. False: its own clones need the snapshot a little longer, and the leader of the system shard tries again.
   */
  async #release({ shard, number, from }: VolumeRecord): Promise<boolean> {
    if (from === undefined) return true;
    const release = { op: 'release-snapshot', generation: from.generation, by: number } as const;
    try {
      await this.#run(shard, number, release);
    } catch (error) {
      if (codeOf(error) === 'EBUSY') return false;
      throw error;
    }
    if (from.shard !== undefined) await this.#run(from.shard, from.volume, release);
    return true;
  }

  async #destroyAnyway({ shard, number }: VolumeRecord): Promise<void> {
    try {
      await this.#run(shard, number, { op: 'destroy-volume', force: true });
    } catch (error) {
      if (!(error instanceof HoldfastError) || error.code !== 'ENOENT') throw error;
    }
  }

  /**
   * Changes a volume's policy; quota holds from now on, replicas for what is written from now on. When the registry has
   * the change and the shard cannot be told, the error says so, and the leader of the system shard tells it later.
   * Without `when` it never counts as late.
   */
  async update(
    meant: MeantVolume,
    policy: Partial<VolumePolicy>,
    when?: AskedSince,
  ): Promise<VolumeRecord> {
    const asked = when === undefined ? {} : { since: await this.#since(when) };
    const change = {
      op: 'set-policy',
      ...nameAndNumber(meant),
      policy: writtenPolicy(policy),
      ...asked,
    } as const;
    const { name } = change;
    // First, since the shard may refuse it: whoever uses the volume alone has files open there.
    const opened =
      change.policy.access === 'many' ? await this.#openToMany(meant, asked) : undefined;
    const changed = await this.#registry.execute(change).catch(async (error: unknown) => {
      if (opened !== undefined) await this.tellAgain(opened);
      throw error;
    });
    try {
      await this.#tell(changed);
    } catch (cause) {
      if (!(cause instanceof HoldfastError)) throw cause;
      throw unfinished(`the options of volume '${name}' are changed, but not yet in force`, cause);
    }
    return recordOf(changed);
  }

  /**
   * The files of a database were recognized in the volume; see the registry's change. If the volume gets access 'single', that is
   * in force when this resolves. NOT_FOUND.
   */
  async noteDatabase(name: string, database: Database, runsOn?: string): Promise<VolumeRecord> {
    const where = runsOn === undefined ? {} : { runsOn };
    const answer = await this.#registry.execute({ op: 'note-database', name, database, ...where });
    if (answer.revision !== undefined) await this.#tell(answer);
    return recordOf(answer);
  }

  /**
   * Answers the volume's number when it was for one host at a time. EBUSY, with the name of the host, while
   * files are open in it.
   */
  async #openToMany(
    meant: MeantVolume,
    asked: { readonly since?: number },
  ): Promise<VolumeNumber | undefined> {
    const { name, number: wanted } = nameAndNumber(meant);
    const { volume } = await this.#registry.view({ view: 'volume', name });
    // The registry refuses it for a block volume.
    if (volume?.policy.access !== 'single' || volume.policy.type === 'block') return undefined;
    const { shard, number, attachedTo: attached } = volume;
    if (wanted !== undefined && wanted !== number) return undefined;
    const { revision = 0 } = await this.#registry.execute({
      op: 'doubt-policy',
      volume: number,
      ...asked,
    });
    await this.#run(shard, number, { op: 'set-access', access: 'many', attached, revision });
    return number;
  }

  /** Tells the shard the quota and access that the registry has answered. */
  async #tell(answer: RegistryAnswer): Promise<void> {
    const { revision = 0 } = answer;
    const volume = recordOf(answer);
    const { name, shard, number } = volume;
    const { quotaBytes, quotaInodes } = quotasOf(volume);
    await this.#run(shard, number, { op: 'set-quota', quotaBytes, quotaInodes, revision });
    // That may have waited for a holder, while containers ended.
    const { volume: now } = await this.#registry.view({ view: 'volume', name });
    const { attachedTo } = now?.number === number ? now : volume;
    await this.#setAccess({ ...volume, attachedTo }, revision);
    await this.#registry.execute({ op: 'policy-told', volume: number, revision });
  }

  /** Tells the shard what the registry says of a volume, in a new revision, which shuts out whatever is still on its way there. */
  async tellAgain(volume: VolumeNumber): Promise<void> {
    await this.#tell(await this.#registry.execute({ op: 'doubt-policy', volume }));
  }

  /** Tells the shard how many hosts may use the volume, as the registry said in that revision. */
  async #setAccess(
    { shard, number, policy, attachedTo: attached, databaseHost, isStandby }: VolumeRecord,
    revision: number,
  ): Promise<void> {
    const { access = 'many' } = policy;
    const kept = databaseHost === undefined ? {} : { keptBy: databaseHost };
    const told = { access, attached, ...kept, ...(isStandby !== undefined && { isStandby }) };
    await this.#run(shard, number, { op: 'set-access', ...told, revision });
  }

  /**
   * A host is about to mount a volume for containers; gives the number of this use. CONFLICT; EBUSY, with the
   * host's name, while another one uses a volume with access 'single'. For `attempt` see the registry's change.
   */
  async attach(name: string, host: string, attempt?: AttachAttempt): Promise<number | undefined> {
    const change = { op: 'attach', name, host, ...(attempt !== undefined && { attempt }) } as const;
    const answer = await this.#registry.execute(change);
    const { use } = answer;
    const revision = use ?? 0;
    const volume = recordOf(answer);
    if (volume.policy.access !== 'single') return use;
    try {
      // Whoever changed the policy may have died before the shard knew.
      await this.#setAccess(volume, revision);
      await this.#run(volume.shard, volume.number, { op: 'attach-volume', host, revision });
    } catch (error) {
      if (isRefusal(error)) await this.detach(name, host, use);
      throw withDatabaseAdvice(error, volume);
    }
    return use;
  }

  /** A host has no container left that has the volume mounted; see the registry's change. */
  async detach(name: string, host: string, use: number | undefined): Promise<VolumeRecord> {
    const change = { op: 'detach', name, host, ...(use !== undefined && { use }) } as const;
    return this.#detached(await this.#registry.execute(change), host);
  }

  /** Forgets that a host, which is gone for good, uses the volume; see the registry's change. */
  async release(
    name: string,
    host: string,
    force: boolean,
    when: AskedSince = {},
  ): Promise<VolumeRecord> {
    const change = { op: 'release', name, host, force, since: await this.#since(when) } as const;
    return this.#detached(await this.#registry.execute(change), host);
  }

  async #detached(answer: RegistryAnswer, host: string): Promise<VolumeRecord> {
    const { revision } = answer;
    const volume = recordOf(answer);
    const { shard, number, policy, attachedTo } = volume;
    if (policy.access === 'single' && !attachedTo.includes(host))
      await this.#run(shard, number, {
        op: 'detach-volume',
        host,
        ...(revision !== undefined && { revision, isNoted: true }),
      });
    return volume;
  }

  /**
   * Takes the next step of every volume that is in the middle of something; for the leader of the system shard. Throws the
   * first error at the end: a shard that does not answer is in nobody's way but its own volumes'.
   */
  async rollForward(volumes: Iterable<StoredVolume>): Promise<void> {
    const failures: unknown[] = [];
    const silent = new Set<string>();
    // Copied: the registry's own collection changes while we await.
    for (const volume of Array.from(volumes)) {
      const { shard, from, state } = volume.record;
      // A clone that comes or goes also needs the shard of its snapshot, which the volumes beside it do not.
      const shards = [shard, state === 'ready' ? undefined : from?.shard].join();
      if (silent.has(shards)) continue;
      try {
        await this.#stepForward(volume);
      } catch (error) {
        failures.push(error);
        // A shard that has no space for a new volume still removes others.
        if (!isRefusal(error)) silent.add(shards);
      }
    }
    if (failures.length > 0) throw failures[0];
  }

  async #stepForward({ record, removal, doubtRevision }: StoredVolume): Promise<void> {
    if (record.state === 'creating') await this.#finishCreate(record);
    else if (record.state === 'removing') await this.#finishRemove(record);
    else if (removal !== undefined) await this.#remove(record, removal).catch(passRefusal);
    else if (record.state === 'ready' && doubtRevision !== undefined)
      await this.tellAgain(record.number).catch(passRefusal);
  }
}

/** The error of a step that the leader of the system shard will take later: it must not read as if nothing had happened. */
function unfinished(what: string, cause: HoldfastError): HoldfastError {
  const message = `${what} (that goes on by itself): ${describeFailure(cause)}`;
  return new HoldfastError(cause.code, message, { cause, detail: cause.detail });
}

/** Nobody has asked for one host at a time, so a host that is refused is told why, and how to change it. */
function withDatabaseAdvice(error: unknown, { name, database }: VolumeRecord): unknown {
  if (!(error instanceof HoldfastError) || error.detail['usedBy'] === undefined) return error;
  if (database === undefined) return error;
  const message = `${error.message}. Its ${databaseAdvice(name, database, true)}`;
  return new HoldfastError(error.code, message, { cause: error, detail: error.detail });
}

/** Whoever asked is gone, and nobody is there to hear of a refusal. Throws all else. */
function passRefusal(error: unknown): void {
  if (!isRefusal(error)) throw error;
}

/**
 * What the shard enforces. The size of a block volume limits its image, which a refused write would turn read-only. A mirror's
 * copy takes whatever its primary holds, which may be more than a lowered quota, and more still while a round is applied.
 */
function quotasOf({ policy: { type, quotaBytes, quotaInodes }, isStandby }: VolumeRecord) {
  if (isStandby === true) return { quotaBytes: 0, quotaInodes: 0 };
  return { quotaBytes: type === 'block' ? 0 : quotaBytes, quotaInodes };
}

/** What makes the volume in its shard. */
function firstOperation(record: VolumeRecord): Operation {
  const { name, policy, from } = record;
  const { mode, uid, gid } = policy;
  const { quotaBytes, quotaInodes } = quotasOf(record);
  if (from === undefined)
    return { op: 'init-volume', name, mode, uid, gid, quotaBytes, quotaInodes };
  const { volume, snapshot, generation } = from;
  return { op: 'clone-volume', name, from: volume, snapshot, generation, quotaBytes, quotaInodes };
}

function recordOf(answer: RegistryAnswer): VolumeRecord {
  if (answer.volume === undefined)
    throw new HoldfastError('INTERNAL', 'the registry answered without a volume');
  return answer.volume;
}
