/** The names that volumes and snapshots get in Holdfast, and the ids by which an orchestrator knows them. */
import { createHash } from 'node:crypto';
import {
  CSI_SNAPSHOTS,
  checkVolumeName,
  type VolumeNumber,
  type VolumeRecord,
} from '@holdfast/protocol';
import { isKept } from '@holdfast/volume-jobs/rebuild/claims';
import type { CsiParameters } from './protocol/messages.ts';

/** Characters of a name. The id of a snapshot has two names, and at most 128 bytes. */
const NAME_MAX = 56;
/** Hexadecimal digits that stand for what was cut out of a name. */
const DIGEST_DIGITS = 12;

/** The snapshots that an orchestrator has asked for begin with this. No others keep a deleted volume. */
const SNAPSHOT_PREFIX = CSI_SNAPSHOTS.asked;

/** What an id says. A volume that was not made through CSI may be given by its name alone. */
export interface VolumeId {
  readonly name: string;
  readonly number?: VolumeNumber;
}

/** NAME:NUMBER. The number is never used again, whereas the name may come back as another volume. */
export function volumeIdOf(volume: Pick<VolumeRecord, 'name' | 'number'>): string {
  const name = isKept(volume) ? volume.name.slice(0, volume.name.lastIndexOf('.')) : volume.name;
  return `${name}:${volume.number}`;
}

/** Undefined when no volume can have this id. */
export function parseVolumeId(id: string): VolumeId | undefined {
  const [, name = '', number] = /^([^:]*)(?::([1-9]\d{0,9}))?$/.exec(id) ?? [];
  if (checkVolumeName(name) !== undefined) return undefined;
  return number === undefined ? { name } : { name, number: Number(number) as VolumeNumber };
}

/** VOLUME-ID@SNAPSHOT. */
export function snapshotIdOf(volume: Pick<VolumeRecord, 'name' | 'number'>, name: string): string {
  return `${volumeIdOf(volume)}@${name}`;
}

/** Undefined when no snapshot can have this id. */
export function parseSnapshotId(id: string): { volume: VolumeId; name: string } | undefined {
  const [, volumeId = '', name = ''] = /^([^@]*)@([^@]+)$/.exec(id) ?? [];
  const volume = parseVolumeId(volumeId);
  return volume && { volume, name };
}

/**
 * The name of the volume for a CreateVolume. Kubernetes asks for pvc-UUID, which tells people nothing, so the volume of a
 * claim is called NAMESPACE.CLAIM-UUID, with the first eight digits of that.
 */
export function volumeNameFor(asked: string, parameters: CsiParameters): string {
  const claim = claimIn(parameters);
  const digits = /^pvc-([0-9a-f]{8})-/.exec(asked)?.[1];
  const name = claim && digits ? `${claim.replace('/', '.')}-${digits}` : asked;
  return fitted(name);
}

/** NAMESPACE/NAME of the claim for which Kubernetes asks; undefined for other callers. */
export function claimIn(parameters: CsiParameters): string | undefined {
  const namespace = parameters['csi.storage.k8s.io/pvc/namespace'];
  const name = parameters['csi.storage.k8s.io/pvc/name'];
  return namespace && name ? `${namespace}/${name}` : undefined;
}

/** The name of the snapshot for a CreateSnapshot. */
export function snapshotNameFor(asked: string): string {
  return `${SNAPSHOT_PREFIX}${fitted(asked)}`;
}

/** Whether {@link snapshotNameFor} gives such names. */
export function isCsiSnapshot({ name }: { readonly name: string }): boolean {
  return name.startsWith(SNAPSHOT_PREFIX);
}

/** The snapshot that is taken of a volume to make the volume of this name from it, and removed after that. */
export function temporarySnapshotFor(name: string): string {
  return `${CSI_SNAPSHOTS.temporary}${digestOf(name)}`;
}

/** A short text that stands for a longer one in a name. */
export function digestOf(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, DIGEST_DIGITS);
}

/** The name itself if it can be one. The specification allows 128 bytes of nearly any text. */
function fitted(name: string): string {
  return name.length <= NAME_MAX && checkVolumeName(name) === undefined ? name : shortened(name);
}

function shortened(name: string): string {
  const head = name.replaceAll(/[^\w.-]/g, '_').replace(/^[_.-]*/, '');
  return `${head.slice(0, NAME_MAX - DIGEST_DIGITS - 1) || 'csi'}-${digestOf(name)}`;
}
