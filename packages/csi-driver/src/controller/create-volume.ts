/** Answers CreateVolume: makes an empty volume, or one with the content of a snapshot or of another volume. */
import { bytesText, type VolumePolicy, type VolumeRecord, valueText } from '@holdfast/protocol';
import { requireVolume } from '../find-volume.ts';
import { parseSnapshotId, parseVolumeId, temporarySnapshotFor, type VolumeId } from '../names.ts';
import type { CapacityRange, ContentSource, CreateVolumeRequest } from '../protocol/messages.ts';
import { CsiRefusal } from '../protocol/status-codes.ts';
import type { ClusterVolumes, OwnedSnapshot } from './cluster-volumes.ts';
import { differenceOf, fitsRange, wantedPolicy } from './wanted-volume.ts';

/** The snapshot that a new volume begins with. */
interface Beginning {
  /** As the caller gave it. */
  readonly id: string;
  readonly volume: VolumeId;
  readonly snapshot: string;
  /** The caller has named a volume, so the snapshot is taken for this call and removed after it. */
  readonly isTemporary: boolean;
}

/**
 * Success when the volume exists and fits the request; else ALREADY_EXISTS. Throws NOT_FOUND for the source, OUT_OF_RANGE when
 * that does not fit in, what {@link wantedPolicy} throws, and outages.
 */
export async function createVolume(
  cluster: ClusterVolumes,
  name: string,
  request: CreateVolumeRequest,
): Promise<VolumeRecord> {
  const asked = wantedPolicy(request);
  const source = request.volumeContentSource;
  const beginning = source === null ? undefined : beginningOf(source, name);
  const policy = beginning === undefined ? asked : withoutRoot(asked);
  let volume = await cluster.client.volumes.get(name);
  if (volume !== undefined) refuseOther(volume, { request, policy, beginning });
  else if (beginning === undefined) volume = await cluster.client.volumes.create(name, policy);
  else {
    const from = await snapshotFor(cluster, beginning);
    try {
      const sized = withRoom({ policy, from, sourceId: beginning.id }, request.capacityRange);
      const snapshot = `${from.volume.name}@${from.snapshot.name}`;
      volume = await cluster.client.volumes.clone(name, snapshot, sized);
    } catch (error) {
      // The caller may give up for good. If this fails too, so has the cluster, and the caller tries again.
      await removeTemporary(cluster, beginning).catch(() => {});
      throw error;
    }
  }
  if (beginning !== undefined) await removeTemporary(cluster, beginning);
  return volume;
}

function beginningOf({ snapshot, volume }: ContentSource, name: string): Beginning {
  const id = snapshot?.snapshotId ?? volume?.volumeId ?? '';
  if (id === '') throw new CsiRefusal('INVALID_ARGUMENT', 'the content source names nothing');
  const isTemporary = snapshot === undefined;
  const meant = isTemporary
    ? { volume: parseVolumeId(id), name: temporarySnapshotFor(name) }
    : parseSnapshotId(id);
  if (meant?.volume === undefined) throw noSource(id);
  return { id, volume: meant.volume, snapshot: meant.name, isTemporary };
}

function noSource(id: string): CsiRefusal {
  return new CsiRefusal('NOT_FOUND', `there is no '${id}' to make the volume from`);
}

/** The root of a clone has the owner and mode of its source, whatever the storage class says. */
function withoutRoot({ uid: _u, gid: _g, mode: _m, ...rest }: Partial<VolumePolicy>) {
  return rest;
}

async function snapshotFor(cluster: ClusterVolumes, beginning: Beginning): Promise<OwnedSnapshot> {
  const { id, snapshot: name } = beginning;
  if (!beginning.isTemporary) {
    const found = await cluster.findSnapshot(id);
    if (found === undefined) throw noSource(id);
    return found;
  }
  const volume = await requireVolume(cluster.client.volumes, id);
  // An interrupted call may have left one, which lacks what was written since.
  await cluster.removeSnapshot(volume, name);
  return { volume, snapshot: await cluster.client.snapshots.create(volume, name) };
}

async function removeTemporary(cluster: ClusterVolumes, beginning: Beginning): Promise<void> {
  const volume = beginning.isTemporary ? await cluster.findOwner(beginning.volume) : undefined;
  if (volume !== undefined) await cluster.removeSnapshot(volume, beginning.snapshot);
}

/** A volume that is to be a clone. */
interface WantedClone {
  readonly policy: Partial<VolumePolicy>;
  readonly from: OwnedSnapshot;
  /** The id of the snapshot or volume that the caller has named. */
  readonly sourceId: string;
}

/** An image cannot shrink, and its size at the snapshot is not known. So a block volume is as large as its source is now. */
function withRoom(
  { policy, from, sourceId }: WantedClone,
  range: CapacityRange | null,
): Partial<VolumePolicy> {
  const { type = 'file', quotaBytes: ofSource } = from.volume.policy;
  if ((policy.type ?? 'file') !== type)
    throw new CsiRefusal(
      'INVALID_ARGUMENT',
      `'${sourceId}' is of a ${type} volume: choose a storage class with type=${type}`,
    );
  const isBlock = type === 'block';
  const least = isBlock ? ofSource : from.snapshot.usedBytes;
  if (policy.quotaBytes === undefined || policy.quotaBytes >= least) return policy;
  if (isBlock && fitsRange(least, range)) return { ...policy, quotaBytes: least };
  throw new CsiRefusal('OUT_OF_RANGE', `'${sourceId}' needs a volume of ${bytesText(least)}`);
}

function refuseOther(
  volume: VolumeRecord,
  wanted: {
    readonly request: CreateVolumeRequest;
    readonly policy: Partial<VolumePolicy>;
    readonly beginning: Beginning | undefined;
  },
): void {
  const { quotaBytes } = volume.policy;
  let difference = differenceOf(wanted.policy, volume.policy);
  if (!fitsRange(quotaBytes, wanted.request.capacityRange))
    difference = `size is ${valueText('quotaBytes', quotaBytes)}`;
  if (!beganWith(volume, wanted.beginning)) difference = 'source is another one';
  if (difference === undefined) return;
  throw new CsiRefusal('ALREADY_EXISTS', `volume '${volume.name}' exists, and its ${difference}`);
}

function beganWith({ from }: VolumeRecord, beginning: Beginning | undefined): boolean {
  if (beginning === undefined || from === undefined)
    return beginning === undefined && from === undefined;
  const { name, number } = beginning.volume;
  const isSameVolume = number === undefined ? from.volumeName === name : from.volume === number;
  return isSameVolume && from.snapshot === beginning.snapshot;
}
