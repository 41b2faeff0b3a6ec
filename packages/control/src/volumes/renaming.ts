/** Renames a volume for a user, unless something else knows it by its name. */
import {
  HoldfastError,
  keptNameOf,
  levelOf,
  type MirrorRecord,
  type VolumeRecord,
} from '@holdfast/protocol';
import type { MapCache } from '@holdfast/shard/system/map-cache';
import type { Registry } from '@holdfast/shard/system/registry';
import type { VolumeSnapshots } from './snapshots.ts';
import type { AskedSince, VolumeLifecycle } from './volumes.ts';

/** What {@link renameVolume} works with. */
export interface RenamingParts {
  readonly registry: Pick<Registry, 'view'>;
  readonly map: Pick<MapCache, 'current'>;
  readonly volumes: Pick<VolumeLifecycle, 'rename'>;
  readonly snapshots: Pick<VolumeSnapshots, 'refuseIncomplete'>;
}

/** `force`: although it was bound to a claim of Kubernetes. */
interface RenameRequest extends AskedSince {
  readonly from: string;
  readonly to: string;
  readonly force: boolean;
}

/** Success if it was renamed so already. Throws as {@link VolumeLifecycle.rename}, and CONFLICT with the way out. */
export async function renameVolume(
  { registry, map, volumes, snapshots }: RenamingParts,
  { from, to, force, since }: RenameRequest,
): Promise<VolumeRecord> {
  const { volume } = await registry.view({ view: 'volume', name: from });
  if (volume === undefined) {
    const { volume: renamed } = await registry.view({ view: 'volume', name: to });
    if (renamed?.formerNames?.at(-1) === from) return renamed;
    throw new HoldfastError('NOT_FOUND', `there is no volume '${from}'`);
  }
  // This is how the CSI driver deletes a volume that has snapshots.
  if (to === keptNameOf(volume)) return volumes.rename(from, to, { since });
  if (levelOf(map.current) < 4)
    throw new HoldfastError(
      'CONFLICT',
      "renaming needs feature level 4; upgrade all hosts, and run 'holdfast cluster upgrade --finish'",
    );
  const { mirrors } = await registry.view({ view: 'mirrors' });
  const why = whyMirrored(mirrors, from, to) ?? (force ? undefined : whyClaimed(volume));
  if (why !== undefined) throw new HoldfastError('CONFLICT', why);
  // What fills it, or is to finish that, finds it by its name. One that an interrupted rename has left does not answer.
  if (volume.state === 'ready')
    await snapshots.refuseIncomplete(volume).catch((error: unknown) => {
      if (!(error instanceof HoldfastError) || error.code !== 'ENOENT') throw error;
    });
  return volumes.rename(from, to, { since, staysInUse: true });
}

/** The registry refuses for a standby's copy, unless the mirror cannot go on with it. */
function whyMirrored(
  mirrors: readonly Pick<MirrorRecord, 'name' | 'role' | 'volumes'>[],
  from: string,
  to: string,
): string | undefined {
  const sending = mirrors.find(({ role, volumes }) => role !== 'standby' && volumes.includes(from));
  if (sending !== undefined)
    return `mirror '${sending.name}' knows volume '${from}' by its name on both clusters; leave it out with 'holdfast mirror create --replace', rename it, and add it again`;
  const expecting = mirrors.find(({ volumes }) => volumes.includes(to));
  return (
    expecting &&
    `the name '${to}' belongs to mirror '${expecting.name}'; choose another, or first leave it out with 'holdfast mirror create --replace' on the primary`
  );
}

function whyClaimed({ name, kubernetesClaim: claim }: VolumeRecord): string | undefined {
  if (claim?.boundAs === undefined) return undefined;
  return `PersistentVolume '${claim.boundAs}' of claim ${claim.name} knows volume '${name}' by its name; once that is deleted and the volume retained, force it (--force)`;
}
