/** Answers the GroupController's calls. The snapshots of a group have the same name, which is also the group's id. */
import type { KeyedQueue } from '@holdfast/attachment/keyed-queue';
import { isOneInstant } from '@holdfast/protocol';
import { requireVolume } from '../find-volume.ts';
import { parseSnapshotId, parseVolumeId } from '../names.ts';
import type { CsiGroupSnapshot, CsiParameters, CsiSnapshot } from '../protocol/messages.ts';
import { CsiRefusal, requireFields } from '../protocol/status-codes.ts';
import type { ClusterVolumes, OwnedSnapshot } from './cluster-volumes.ts';
import {
  describeSnapshot,
  nameAskedFor,
  nameIsTaken,
  type SnapshotCalls,
} from './snapshot-calls.ts';

interface OfGroup {
  readonly groupSnapshotId: string;
  /** Empty when the caller does not know them. */
  readonly snapshotIds: readonly string[];
}

/** The methods have the names of the calls, and the codes of the specification. */
export class GroupCalls {
  readonly #cluster: ClusterVolumes;
  readonly #snapshots: SnapshotCalls;
  readonly #queue: KeyedQueue;

  /** `queue` is that of `snapshots`. */
  constructor(cluster: ClusterVolumes, snapshots: SnapshotCalls, queue: KeyedQueue) {
    this.#cluster = cluster;
    this.#snapshots = snapshots;
    this.#queue = queue;
  }

  async createVolumeGroupSnapshot(request: {
    readonly name: string;
    readonly sourceVolumeIds: readonly string[];
    readonly parameters: CsiParameters;
  }): Promise<{ groupSnapshot: CsiGroupSnapshot }> {
    const { sourceVolumeIds: ids } = request;
    requireFields({ name: request.name, source_volume_ids: ids });
    const name = nameAskedFor(request);
    const taken = await this.#queue.run(`@${name}`, () => this.#take(ids, name));
    // The snapshot controller finds each claim by the id that it has sent, which may be a bare name.
    const snapshots = taken.map((one, at) => ({
      ...describeSnapshot(one),
      sourceVolumeId: ids[at] ?? '',
    }));
    return { groupSnapshot: groupOf(name, snapshots) };
  }

  /** In the order of the ids. */
  async #take(volumeIds: readonly string[], name: string): Promise<OwnedSnapshot[]> {
    const { volumes, snapshots } = this.#cluster.client;
    const named = await this.#snapshots.named(name);
    const owners = await Promise.all(
      volumeIds.map((id) => this.#cluster.findOwner(parseVolumeId(id))),
    );
    const known = owners.flatMap(
      (owner) => named.find(({ volume }) => volume.number === owner?.number) ?? [],
    );
    const other = named.find((one) => !known.includes(one));
    if (other !== undefined) throw nameIsTaken(other);
    if (known.length === volumeIds.length && isOneInstant(known.map(({ snapshot }) => snapshot)))
      return known;
    // The cluster first clears away what an interrupted try has left.
    const members = await Promise.all(volumeIds.map((id) => requireVolume(volumes, id)));
    const taken = await snapshots.createGroup(members, name);
    return members.flatMap((volume, at) => (taken[at] ? { volume, snapshot: taken[at] } : []));
  }

  async deleteVolumeGroupSnapshot(request: OfGroup): Promise<object> {
    for (const snapshotId of await this.#idsOf(request))
      await this.#snapshots.deleteSnapshot({ snapshotId });
    return {};
  }

  async getVolumeGroupSnapshot(request: OfGroup): Promise<{ groupSnapshot: CsiGroupSnapshot }> {
    const { groupSnapshotId: name } = request;
    const ids = await this.#idsOf(request);
    const all = await Promise.all(ids.map((id) => this.#cluster.findSnapshot(id)));
    const found = all.filter((one) => one !== undefined);
    if (found.length < ids.length || !isOneInstant(found.map(({ snapshot }) => snapshot)))
      throw new CsiRefusal('NOT_FOUND', `there is no whole group '${name}'`);
    const snapshots = found.map((one, at) => ({
      ...describeSnapshot(one),
      snapshotId: ids[at] ?? '',
    }));
    return { groupSnapshot: groupOf(name, snapshots) };
  }

  async #idsOf({ groupSnapshotId, snapshotIds }: OfGroup): Promise<readonly string[]> {
    requireFields({ group_snapshot_id: groupSnapshotId });
    const isMember = (id: string): boolean => parseSnapshotId(id)?.name === groupSnapshotId;
    const stranger = snapshotIds.find((id) => !isMember(id));
    if (stranger !== undefined)
      throw new CsiRefusal(
        'INVALID_ARGUMENT',
        `'${stranger}' is not of group '${groupSnapshotId}'`,
      );
    if (snapshotIds.length > 0) return snapshotIds;
    return (await this.#snapshots.all()).map(({ snapshotId }) => snapshotId).filter(isMember);
  }
}

function groupOf(groupSnapshotId: string, members: readonly CsiSnapshot[]): CsiGroupSnapshot {
  const snapshots = members.map((one) => ({ ...one, groupSnapshotId }));
  return { groupSnapshotId, snapshots, creationTime: members[0]?.creationTime, readyToUse: true };
}
