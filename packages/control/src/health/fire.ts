/** Works out what each volume would lose with all hosts of the cluster. No I/O. */

import type { ShownFire } from '@holdfast/api/shapes/forecast';
import type { MirrorStatus } from '@holdfast/api/shapes/mirror';
import { countText, type VolumeRecord } from '@holdfast/protocol';

type FireLoss = ShownFire['volumes'][number];
type RecoveryPoint = NonNullable<FireLoss['recoveryPoint']>;

/** What {@link fireLosses} needs of a volume. */
export type ExposedVolume = Pick<
  VolumeRecord,
  | 'name'
  | 'createdAt'
  | 'policy'
  | 'lastBackup'
  | 'lastVerification'
  | 'scheduleOrigins'
  | 'restore'
> & { readonly usedBytes?: number };

/** What lies outside the cluster. */
interface Outside {
  readonly repositories: readonly { readonly name: string; readonly place: string }[];
  readonly mirrors?: readonly Pick<MirrorStatus, 'name' | 'role' | 'volumes' | 'problem'>[];
}

/** The worst first: volumes without a copy outside, then the others by the age of theirs, and last those that need none. `now`: ISO 8601. */
export function fireLosses(
  volumes: readonly ExposedVolume[],
  outside: Outside,
  now: string,
): FireLoss[] {
  const mirrored = mirrorPoints(outside, now);
  const losses = volumes.map((volume): FireLoss => {
    const { name, usedBytes, policy, scheduleOrigins } = volume;
    const isOptedOut = policy.backupSchedule === undefined && scheduleOrigins?.backup !== undefined;
    const backup = backupPoint(volume, outside) ?? sourcePoint(volume);
    // An older copy is that of another volume, which had this name.
    const copy = [mirrored.get(name)].find(
      (one) => one !== undefined && one.at >= volume.createdAt,
    );
    const recoveryPoint =
      backup && !backup.doubt && backup.at > (copy?.at ?? '') ? backup : (copy ?? backup);
    return {
      name,
      isOptedOut,
      ...(usedBytes !== undefined && { usedBytes }),
      ...(recoveryPoint && { recoveryPoint }),
    };
  });
  const atOf = ({ recoveryPoint }: FireLoss): number => Date.parse(recoveryPoint?.at ?? '') || 0;
  return losses.sort(
    (one, other) =>
      Number(one.isOptedOut) - Number(other.isOptedOut) ||
      atOf(one) - atOf(other) ||
      (other.usedBytes ?? 0) - (one.usedBytes ?? 0),
  );
}

/** By the name of the volume. */
function mirrorPoints({ mirrors = [] }: Outside, now: string): Map<string, RecoveryPoint> {
  const points = new Map<string, RecoveryPoint>();
  for (const { name: where, role, volumes, problem } of mirrors)
    for (const { volume, syncedAt } of volumes) {
      if (syncedAt === undefined) continue;
      const point =
        role === 'standby'
          ? ({ at: now, kind: 'primary' } as const)
          : ({ at: syncedAt, kind: 'standby' } as const);
      points.set(volume, {
        ...point,
        where,
        ...(problem !== undefined && { doubt: "the mirror fails; 'holdfast mirror ls' says why" }),
      });
    }
  return points;
}

function backupPoint(volume: ExposedVolume, { repositories }: Outside): RecoveryPoint | undefined {
  if (volume.lastBackup === undefined) return undefined;
  const { at, repository: place } = volume.lastBackup;
  const where = repositories.find((one) => one.place === place)?.name ?? place;
  const doubt = doubtOf(place, volume);
  return { at, kind: 'backup', where, ...(doubt !== undefined && { doubt }) };
}

/** A restored volume can be restored again, so it loses only what was written since. */
function sourcePoint({ restore }: ExposedVolume): RecoveryPoint | undefined {
  if (restore?.backupId === undefined) return undefined;
  const doubt =
    'some volumes have only the backup that they were restored from, if that is still kept';
  return { at: restore.since, kind: 'backup', where: restore.source.repository, doubt };
}

function doubtOf(place: string, { lastVerification }: ExposedVolume): string | undefined {
  if (lastVerification?.problems)
    return `the last verification of the repository found ${countText(lastVerification.problems, 'problem')}`;
  return /^(local:)?\//.test(place)
    ? 'the repository is a directory, which survives only if it is mounted from another site'
    : undefined;
}
