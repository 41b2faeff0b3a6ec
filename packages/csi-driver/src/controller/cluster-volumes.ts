/** The steps of the Controller that need more than one call to the cluster, or rights that only the admin API gives. */
import type { Admin } from '@holdfast/api/client';
import type { ShownStatus } from '@holdfast/api/shapes/status';
import type { ClusterClient } from '@holdfast/client';
import {
  keptNameOf,
  levelOf,
  type Snapshot,
  type VolumePolicy,
  type VolumeRecord,
} from '@holdfast/protocol';
import { findVolume, requireVolume } from '../find-volume.ts';
import { parseSnapshotId, type VolumeId } from '../names.ts';
import { TRASH_MS_MIN } from './wanted-volume.ts';

/** A snapshot with the volume that has it. */
export interface OwnedSnapshot {
  readonly volume: VolumeRecord;
  readonly snapshot: Snapshot;
}

/** All methods can be repeated, and throw outages. */
export class ClusterVolumes {
  readonly client: ClusterClient;
  readonly #admin: Admin;

  constructor(client: ClusterClient, admin: Admin) {
    this.client = client;
    this.#admin = admin;
  }

  status(): Promise<ShownStatus> {
    return this.#admin('GET /v1/status');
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
    const since = await this.#whileStill(volume);
    await this.#admin('PATCH /v1/volumes/{name}', { name: volume.name, policy, since });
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
      const request = { name: volume.name, host, since, force: true };
      await this.#admin('DELETE /v1/volumes/{name}/attachments/{host}', request);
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
    const since = await this.#whileStill(volume);
    await this.#admin('POST /v1/volumes/{volume}/rename', { volume: volume.name, name, since });
    return true;
  }

  async #allowTrash(volume: VolumeRecord, leastMs: number): Promise<void> {
    const { trashMs = leastMs } = volume.policy;
    if (trashMs < leastMs) await this.update(volume, { trashMs: leastMs });
  }

  /** Brings a volume back from the trash under a name. */
  async untrash({ number }: Pick<VolumeRecord, 'number'>, name: string): Promise<VolumeRecord> {
    const request = { number, name, since: await this.#revision() };
    return (await this.#admin('POST /v1/trash/{number}/restore', request)).volume;
  }

  /** The `since` by which a call that has only the name cannot change another volume. NOT_FOUND. */
  async #whileStill({ name, number }: VolumeRecord): Promise<number> {
    const since = await this.#revision();
    await requireVolume(this.client.volumes, `${name}:${number}`);
    return since;
  }

  /** See docs/decisions/0028-late-changes.md. */
  async #revision(): Promise<number> {
    return (await this.#admin('GET /v1/turn')).turn;
  }
}
