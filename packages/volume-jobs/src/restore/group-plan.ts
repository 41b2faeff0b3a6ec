/** Decides how each volume of a group is restored, and finds what is in the way before any of them changes. */
import type { BackupSnapshot, Repository, RestoreCounts } from '@holdfast/backup';
import type { ClusterClient } from '@holdfast/client';
import { checkVolumeName, HoldfastError, type VolumeRecord } from '@holdfast/protocol';
import { lookInto, type RestoreRequest, type WorkReport } from '../backup/backup-volume.ts';
import { continuedBackup } from '../backup/lineage.ts';
import { requireMount } from '../block/image-files.ts';
import { hasContent, presentOf, stageIn } from '../snapshot-hold.ts';
import { previewRestore } from './preview.ts';
import { refuseHarm } from './refuse-harm.ts';

/** One volume of a group's restore. */
export interface MemberRestore {
  /** The volume that gets the backup. */
  readonly to: string;
  readonly request: RestoreRequest;
  /** `fill`: it is new or empty. `over`: what it has is replaced. `done`: an earlier attempt has restored it, and it is unchanged. */
  readonly way: 'fill' | 'over' | 'done';
}

/** What is asked of all volumes. */
export interface GroupRestore {
  /** By the names of their volumes. */
  readonly members: ReadonlyMap<string, BackupSnapshot>;
  /** The name of each target, with `*` for the name in the backup. */
  readonly to: string;
  readonly request: Omit<RestoreRequest, 'snapshot'>;
  /** Also while hosts use a file volume. */
  readonly force: boolean;
  /** See PlannedRestore. */
  readonly needed: Readonly<Record<string, string>>;
  readonly dataDirectory: string;
}

/** Changes nothing. Throws BAD_REQUEST for a target's name, CONFLICT, and CORRUPT for a backup that cannot be opened. */
export async function planGroupRestore(
  client: ClusterClient,
  repository: Repository,
  asked: GroupRestore,
  report: WorkReport<RestoreCounts>,
): Promise<MemberRestore[]> {
  const { needed, dataDirectory, force } = asked;
  const plan: MemberRestore[] = [];
  for (const [name, snapshot] of asked.members) {
    const to = asked.to.replace('*', () => name);
    const wrong = checkVolumeName(to);
    if (wrong !== undefined) throw new HoldfastError('BAD_REQUEST', wrong);
    const request = { ...asked.request, snapshot };
    const { record: then } = await lookInto(repository, request, report.signal);
    const volume = await client.volumes.get(to);
    if ((volume ?? then)?.policy.type === 'block') requireMount({ name: to }, request);
    if (volume !== undefined) refuseUnfit(volume, force);
    const target = { where: 'volume', volume: to, names: [] } as const;
    if (volume === undefined || (await isToBeFilled(client, volume))) {
      plan.push({ to, request, way: 'fill' });
    } else if (request.overwrite !== undefined) {
      await refuseHarm(repository, { request, target, needed, dataDirectory }, report.signal);
      plan.push({ to, request, way: 'over' });
    } else {
      const exact = { ...request, overwrite: 'if-changed', isExact: true } as const;
      const changes =
        continuedBackup(volume) === snapshot.id
          ? await previewRestore(repository, { request: exact, target, dataDirectory }, report)
          : undefined;
      if (changes?.files !== 0 || changes.removed > 0) throw notEmpty(to);
      plan.push({ to, request, way: 'done' });
    }
  }
  return plan;
}

/** A stage is what an interrupted attempt has left. */
async function isToBeFilled(client: ClusterClient, volume: VolumeRecord): Promise<boolean> {
  const [fileSystem, root] = [client.fileSystem(), presentOf(volume)];
  return (await stageIn(fileSystem, root)) !== undefined || !(await hasContent(fileSystem, root));
}

function refuseUnfit({ name, attachedTo, policy, restore }: VolumeRecord, force: boolean): void {
  if (restore !== undefined && restore.state !== 'done')
    throw new HoldfastError(
      'CONFLICT',
      `volume '${name}' is being made from another backup; wait for that, or remove the volume`,
    );
  const isBlock = policy.type === 'block';
  if (attachedTo.length > 0 && (isBlock || !force))
    throw new HoldfastError(
      'CONFLICT',
      `volume '${name}' is in use on ${attachedTo.join(', ')}; stop what uses it first${isBlock ? '' : ', or force it (--force)'}`,
      { detail: { attachedTo } },
    );
}

function notEmpty(name: string): HoldfastError {
  return new HoldfastError(
    'CONFLICT',
    `volume '${name}' is not empty; replace what the volumes have with --overwrite --delete, or restore beside them with --to '*-restored'`,
  );
}
