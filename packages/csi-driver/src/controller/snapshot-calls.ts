/** Answers the Controller's calls about snapshots. */

import type { KeyedQueue } from '@holdfast/attachment/keyed-queue';
import { codeOf, type VolumeRecord } from '@holdfast/protocol';
import { mapInParallel } from '@holdfast/runtime';
import { requireVolume } from '../find-volume.ts';
import {
  isCsiSnapshot,
  parseSnapshotId,
  parseVolumeId,
  snapshotIdOf,
  snapshotNameFor,
  volumeIdOf,
} from '../names.ts';
import type { CsiParameters, CsiSnapshot, ListRequest } from '../protocol/messages.ts';
import { CsiRefusal, requireFields } from '../protocol/status-codes.ts';
import type { ClusterVolumes, OwnedSnapshot } from './cluster-volumes.ts';
import { dropIfUnneeded, finishKeeping } from './delete-volume.ts';
import { pageOf } from './pages.ts';
import { ownParameters } from './wanted-volume.ts';

/** Volumes that are asked for their snapshots at the same time. */
const ASKED_AT_ONCE = 16;

/** The methods have the names of the calls, and the codes of the specification. */
export class SnapshotCalls {
  readonly #cluster: ClusterVolumes;
  readonly #queue: KeyedQueue;

  /** In `queue`, all calls for a volume run under its name. */
  constructor(cluster: ClusterVolumes, queue: KeyedQueue) {
    this.#cluster = cluster;
    this.#queue = queue;
  }

  async createSnapshot(request: {
    readonly sourceVolumeId: string;
    readonly name: string;
    readonly parameters: CsiParameters;
  }): Promise<{ snapshot: CsiSnapshot }> {
    const { sourceVolumeId } = request;
    requireFields({ name: request.name, source_volume_id: sourceVolumeId });
    const name = nameAskedFor(request);
    // The name is taken in the whole cluster, so calls with other volumes have to wait as well.
    const taken = await this.#queue.run(`@${name}`, () =>
      this.#queue.run(parseVolumeId(sourceVolumeId)?.name ?? '', () =>
        this.#take(sourceVolumeId, name),
      ),
    );
    return { snapshot: { ...describeSnapshot(taken), sourceVolumeId } };
  }

  async #take(volumeId: string, name: string): Promise<OwnedSnapshot> {
    const { volumes, snapshots } = this.#cluster.client;
    const owner = await this.#cluster.findOwner(parseVolumeId(volumeId));
    const known = owner && (await this.#cluster.snapshotOf(owner, name));
    if (known !== undefined) return known;
    const [other] = await this.named(name);
    if (other !== undefined) throw nameIsTaken(other);
    const volume = await requireVolume(volumes, volumeId);
    return { volume, snapshot: await snapshots.create(volume, name) };
  }

  /** The snapshots of a name, in the shards that have a leader: one that does not answer must not stop the snapshots of the others. */
  async named(name: string): Promise<OwnedSnapshot[]> {
    const { shards } = await this.#cluster.status();
    const led = new Set(shards.filter(({ leader }) => leader !== 0).map(({ shard }) => shard));
    const volumes = await this.#cluster.client.volumes.list();
    const all = await this.#snapshotsOf(volumes.filter(({ shard }) => led.has(shard)));
    return all.filter(({ snapshot }) => snapshot.name === name);
  }

  /** All that were made through CSI. */
  all(): Promise<CsiSnapshot[]> {
    return this.#listed('', '');
  }

  async deleteSnapshot({ snapshotId }: { readonly snapshotId: string }): Promise<object> {
    requireFields({ snapshot_id: snapshotId });
    const meant = parseSnapshotId(snapshotId);
    if (meant === undefined) return {};
    await this.#queue.run(meant.volume.name, async () => {
      const volume =
        (await this.#cluster.findOwner(meant.volume)) ??
        (await finishKeeping(this.#cluster, meant.volume));
      if (volume === undefined) return;
      await this.#cluster.removeSnapshot(volume, meant.name);
      await dropIfUnneeded(this.#cluster, volume);
    });
    return {};
  }

  /** By its id, any snapshot is found. Lists have only those that were made through CSI. */
  async listSnapshots(
    request: ListRequest & { readonly sourceVolumeId: string; readonly snapshotId: string },
  ): Promise<{ entries: { snapshot: CsiSnapshot }[]; nextToken: string }> {
    const all = await this.#listed(request.snapshotId, request.sourceVolumeId);
    const { page, nextToken } = pageOf(all, ({ snapshotId }) => snapshotId, request);
    return { entries: page.map((snapshot) => ({ snapshot })), nextToken };
  }

  async #listed(snapshotId: string, volumeId: string): Promise<CsiSnapshot[]> {
    const owner = await this.#cluster.findOwner(parseVolumeId(volumeId));
    if (volumeId !== '' && owner === undefined) return [];
    if (snapshotId === '') {
      const volumes = owner === undefined ? await this.#cluster.client.volumes.list() : [owner];
      return (await this.#snapshotsOf(volumes)).map(describeSnapshot);
    }
    const found = await this.#cluster.findSnapshot(snapshotId);
    if (found === undefined || (owner && owner.number !== found.volume.number)) return [];
    return [{ ...describeSnapshot(found), snapshotId }];
  }

  async #snapshotsOf(volumes: readonly VolumeRecord[]): Promise<OwnedSnapshot[]> {
    const usable = volumes.filter(({ isLost }) => !isLost);
    const lists = await mapInParallel(usable, ASKED_AT_ONCE, async (volume) => {
      const snapshots = await this.#cluster.client.snapshots
        .list(volume)
        .catch((error: unknown) => {
          // It was removed since it was listed.
          if (['NOT_FOUND', 'ENOENT', 'ESTALE'].includes(codeOf(error) ?? '')) return [];
          throw error;
        });
      return snapshots.filter(isCsiSnapshot).map((snapshot) => ({ volume, snapshot }));
    });
    return lists.flat();
  }
}

/** The name of the snapshots for a request. INVALID_ARGUMENT for a parameter. */
export function nameAskedFor(request: { name: string; parameters: CsiParameters }): string {
  const [parameter] = ownParameters(request.parameters)[0] ?? [];
  if (parameter !== undefined)
    throw new CsiRefusal('INVALID_ARGUMENT', `snapshots have no parameter '${parameter}'`);
  return snapshotNameFor(request.name);
}

/** The refusal of a request for the name that this snapshot has. */
export function nameIsTaken({ volume }: OwnedSnapshot): CsiRefusal {
  const message = `volume '${volume.name}' has a snapshot of that name already`;
  return new CsiRefusal('ALREADY_EXISTS', message);
}

/** As an answer has it. */
export function describeSnapshot({ volume, snapshot }: OwnedSnapshot): CsiSnapshot {
  const { name, timeNs, usedBytes } = snapshot;
  return {
    snapshotId: snapshotIdOf(volume, name),
    sourceVolumeId: volumeIdOf(volume),
    sizeBytes: volume.policy.quotaBytes || usedBytes,
    creationTime: {
      seconds: Number(timeNs / 1_000_000_000n),
      nanos: Number(timeNs % 1_000_000_000n),
    },
    readyToUse: true,
  };
}
