/** The steps of the Controller that need more than one call to the cluster, or rights that only the admin API gives. */
import type { ClusterClient } from '@holdfast/client';
import {
  levelOf,
  type PeerRecord,
  type RunningBuild,
  type Snapshot,
  type VolumePolicy,
  type VolumeRecord,
} from '@holdfast/protocol';
import { findVolume, requireVolume } from '../find-volume.ts';
import { keptNameOf, parseSnapshotId, type VolumeId } from '../names.ts';
import { TRASH_MS_MIN } from './wanted-volume.ts';

/** Calls the admin API of a peer. */
export type CallAdmin = <T>(method: string, path: string, body?: unknown) => Promise<T>;

/** What the Controller reads of the cluster's status. */
export interface StatusFacts {
  readonly nodes: readonly Pick<PeerRecord, 'name' | 'state' | 'isWitness'>[];
  readonly shards: readonly { readonly shard: number; readonly leader: number }[];
  readonly builds: readonly Pick<RunningBuild, 'host'>[];
  /** Volumes whose filling was killed. */
  readonly leftVolumes: readonly { readonly volume: string }[];
}

/** A snapshot with the volume that has it. */
export interface OwnedSnapshot {
  readonly volume: VolumeRecord;
  readonly snapshot: Snapshot;
}

/** All methods can be repeated, and throw outages. */
export class ClusterVolumes {
  readonly client: ClusterClient;
  readonly #admin: CallAdmin;

  constructor(client: ClusterClient, admin: CallAdmin) {
    this.client = client;
    this.#admin = admin;
  }

  status(): Promise<StatusFacts> {
    return this.#admin('GET', '/v1/status');
  }

  /** Whether somebody fills the volume now. */
  async isBeingFilled({ name }: VolumeRecord): Promise<boolean> {
    const path = `/v1/volumes/${name}/completeness`;
    if ((await this.#admin<{ incomplete?: string }>('GET', path)).incomplete === undefined)
      return false;
    return (await this.status()).leftVolumes.every(({ volume }) => volume !== name);
  }

  /** The volume of an id, also if it was deleted and is kept for its snapshots. */
  async findOwner(id: VolumeId | undefined): Promise<VolumeRecord | undefined> {
    const volume = await findVolume(this.client.volumes, id);
    if (volume !== undefined || id?.number === undefined) return volume;
    const { name, number } = id;
    return findVolume(this.client.volumes, { name: keptNameOf({ name, number }), number });
  }

  /** Undefined when there is none of that id. */
  async findSnapshot(id: string): Promise<OwnedSnapshot | undefined> {
    const meant = parseSnapshotId(id);
    const volume = await this.findOwner(meant?.volume);
    return meant && volume && this.snapshotOf(volume, meant.name);
  }

  /** Undefined when the volume has none of that name. */
  async snapshotOf(volume: VolumeRecord, name: string): Promise<OwnedSnapshot | undefined> {
    const snapshot = (await this.client.snapshots.list(volume)).find((one) => one.name === name);
    return snapshot && { volume, snapshot };
  }

  /** Success when it is gone already. */
  async removeSnapshot(volume: VolumeRecord, name: string): Promise<void> {
    if (await this.snapshotOf(volume, name)) await this.client.snapshots.remove(volume, name);
  }

  /** Changes the policy. NOT_FOUND. */
  async update(volume: VolumeRecord, policy: Partial<VolumePolicy>): Promise<void> {
    await this.#admin('PATCH', `/v1/volumes/${volume.name}${await this.#whileStill(volume)}`, {
      policy,
    });
  }

  /** Forgets the uses of hosts that are down. A host without a peer is down when none of its processes is connected. */
  async releaseDeadHosts(volume: VolumeRecord): Promise<void> {
    if (volume.attachedTo.length === 0) return;
    // Before the status: a host that comes back and attaches the volume anew is not released.
    const since = await this.#whileStill(volume);
    const { nodes, builds } = await this.status();
    for (const host of volume.attachedTo) {
      const isPeerUp = nodes.some(({ name, state }) => name === host && state === 'up');
      if (isPeerUp || builds.some((build) => build.host === host)) continue;
      const path = `/v1/volumes/${volume.name}/attachments/${host}${since}&force=true`;
      await this.#admin('DELETE', path);
    }
  }

  /** Moves the volume to the trash, for at least `leastMs`, which is at most the default. CONFLICT while a host uses it. */
  async trash(volume: VolumeRecord, leastMs: number = TRASH_MS_MIN): Promise<void> {
    await this.#allowTrash(volume, leastMs);
    await this.client.volumes.remove(volume, { force: true });
  }

  /** In one step, which the cluster ends by itself if this is interrupted. False, and nothing is done, below feature level 3. */
  async rename(volume: VolumeRecord, name: string): Promise<boolean> {
    if (levelOf(this.client.cluster.map) < 3) return false;
    await this.#allowTrash(volume, TRASH_MS_MIN);
    const path = `/v1/volumes/${volume.name}/rename${await this.#whileStill(volume)}`;
    await this.#admin('POST', path, { name });
    return true;
  }

  async #allowTrash(volume: VolumeRecord, leastMs: number): Promise<void> {
    const { trashMs = leastMs } = volume.policy;
    if (trashMs < leastMs) await this.update(volume, { trashMs: leastMs });
  }

  /** Brings a volume back from the trash under a name. */
  async untrash({ number }: Pick<VolumeRecord, 'number'>, name: string): Promise<VolumeRecord> {
    const path = `/v1/trash/${number}/restore${await this.#now()}`;
    return (await this.#admin<{ volume: VolumeRecord }>('POST', path, { name })).volume;
  }

  /** The query by which a call that has only the name cannot change another volume. NOT_FOUND. */
  async #whileStill({ name, number }: VolumeRecord): Promise<string> {
    const since = await this.#now();
    await requireVolume(this.client.volumes, `${name}:${number}`);
    return since;
  }

  /** See docs/decisions/0028-late-changes.md. */
  async #now(): Promise<string> {
    return `?since=${(await this.#admin<{ turn: number }>('GET', '/v1/turn')).turn}`;
  }
}
