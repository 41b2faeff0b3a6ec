/** Decides what becomes of each volume of a lost cluster. No I/O. */
import { basename } from 'node:path';
import type { BackupSnapshot } from '@holdfast/backup';
import {
  groupsAmong,
  SCHEDULE_FIELDS,
  SCHEDULE_KINDS,
  type VolumePolicy,
  type VolumeRecord,
} from '@holdfast/protocol';
import { readablePolicy } from '@holdfast/volume-options';
import { backupHost, volumeNumberOf } from '../backup/lineage.ts';
import { volumeInTags } from '../backup/project-tags.ts';
import { chooseBackups, type RebuiltApplication } from './applications.ts';
import { claimInName, notedClaim } from './claims.ts';
import type { LostVolume } from './lost-volumes.ts';
import type { SavedSettings } from './saved-settings.ts';

type Backup = Pick<BackupSnapshot, 'id' | 'hostname' | 'tags' | 'timeNs' | 'paths'>;

/** A backup, and the name of the repository that has it. */
export interface FoundBackup {
  readonly repository: string;
  /** The name that the volume had then. */
  readonly volume: string;
  readonly id: string;
  readonly timeNs: bigint;
}

/**
 * `restore`: it is filled from `backup`, or that goes on. `create`: it has no backup, and is made empty and marked. `done`: an earlier run has
 * done either. `taken`: another volume has its name, and stays as it is. `unreachable`: the repository of its schedule, or of its only backups, cannot be opened.
 * `claimed`: its claim of Kubernetes came too early, and has another volume. `elsewhere`: its only backup is at `otherPlace`.
 */
export type RebuildStep =
  'restore' | 'create' | 'done' | 'taken' | 'claimed' | 'unreachable' | 'elsewhere';

/** One volume of the plan. */
export interface PlannedVolume {
  readonly name: string;
  readonly step: RebuildStep;
  /** To be asked for when it is made. */
  readonly policy: Partial<VolumePolicy>;
  readonly backup?: FoundBackup;
  /** Its newest backup, if that is passed over. */
  readonly newer?: FoundBackup;
  /** Of a repository that the lost cluster had no name and no password for. */
  readonly otherPlace?: string;
  /** NAMESPACE/NAME of the claim of Kubernetes that is to get it. */
  readonly claim?: string;
}

type PresentVolume = Pick<
  VolumeRecord,
  'name' | 'number' | 'restore' | 'restoredBackup' | 'kubernetesClaim'
>;

/** What becomes of the volumes. */
export interface VolumesPlan {
  readonly volumes: readonly PlannedVolume[];
  readonly applications: readonly RebuiltApplication[];
}

/**
 * @param backups Of each repository that could be opened, by its name.
 * @param present The volumes that the new cluster has.
 * @param choice See {@link chooseBackups}.
 */
export function planVolumes(
  { clusterId, volumes }: Pick<SavedSettings, 'clusterId' | 'volumes'>,
  backups: ReadonlyMap<string, readonly Backup[]>,
  present: readonly PresentVolume[],
  choice = { isNewest: false },
): VolumesPlan {
  const all = [...backups]
    .flatMap(([repository, some]) =>
      some.map((one) => ({ ...one, repository, volume: basename(one.paths[0] ?? '') })),
    )
    .sort((one, other) => Number(one.timeNs - other.timeNs));
  const ofCluster = all.filter(({ hostname }) => hostname === backupHost(clusterId));
  // By number, since a name may have been another volume's before, and a volume may have had another name.
  const byNumber = Map.groupBy(ofCluster, volumeNumberOf);
  const byId = new Map<string | undefined, (typeof all)[number]>(all.map((one) => [one.id, one]));
  const existing = new Map(present.map((volume) => [volume.name, volume]));
  const candidates = volumes.map((volume) => {
    const { name, number, continues } = volume;
    const there = existing.get(name);
    const origin = byId.get(continues);
    const own = byNumber.get(number) ?? (origin === undefined ? [] : [origin]);
    // What an earlier run has begun with goes on, even if the old cluster still makes backups.
    const last = byId.get(there?.restoredBackup ?? there?.restore?.source.backup);
    const begun = last === origin || own.some(({ id }) => id === last?.id) ? last : undefined;
    // Restored beside its original, whose backup it is. It must not take the original's application back to that day.
    const isCopy = !byNumber.has(number) && origin?.volume !== name;
    return { volume, there, name, backups: own, begun, isCopy };
  });
  const members = candidates.filter((one) => one.backups.length > 0 && !one.isCopy);
  const { chosen, applications } = chooseBackups(withGroups(members), choice);
  const claims = claimsOf(volumes);
  const plans = candidates.map(({ volume, there, name, backups: own, begun }): PlannedVolume => {
    const found = chosen.get(name) ?? own.at(-1);
    const policy = policyOf(volume, found !== undefined);
    const newer = own.slice(-1).find(({ timeNs }) => timeNs > (found?.timeNs ?? 0n));
    const planned = { name, policy, ...(found && { backup: found }), ...(newer && { newer }) };
    if (begun !== undefined)
      return {
        ...planned,
        step: (there?.restore?.state ?? 'done') === 'done' ? 'done' : 'restore',
      };
    const { backupRepository } = volume.policy;
    if (backupRepository !== undefined && !backups.has(String(backupRepository)))
      return { name, policy, step: 'unreachable' };
    const { otherPlace, lastRepository } = volume;
    if (found === undefined && lastRepository !== undefined && !backups.has(lastRepository))
      return { name, policy, step: 'unreachable' };
    if (found === undefined && otherPlace !== undefined && !there)
      return { name, policy, otherPlace, step: 'elsewhere' };
    if (found === undefined) return { ...planned, step: there ? 'done' : 'create' };
    return { ...planned, step: there ? 'taken' : 'restore' };
  });
  const claimed = plans.map((plan) => withClaim(plan, claims.get(plan.name), present));
  return { volumes: claimed, applications };
}

/** A volume's projects are in its newest backup, and its options in the settings. */
function withGroups<T extends { readonly volume: LostVolume; readonly backups: readonly Backup[] }>(
  candidates: readonly T[],
): (T & { group: string; isScheduled: boolean })[] {
  const known = candidates.map((candidate) => {
    const { volume, backups } = candidate;
    const { projects } = volumeInTags(backups.at(-1) ?? { tags: [] });
    const claim = volume.claim ?? claimInName(volume.name);
    const kubernetes = claim !== undefined && { kubernetesClaim: { name: claim } };
    return {
      candidate,
      name: volume.name,
      projects,
      ...kubernetes,
      policy: readablePolicy(volume.policy),
    };
  });
  const groups = new Map(
    groupsAmong(known).flatMap(({ name, volumes }) => volumes.map((one) => [one, name] as const)),
  );
  return known.map((one) => ({
    ...one.candidate,
    group: groups.get(one) ?? '',
    isScheduled: one.policy.backupSchedule !== undefined,
  }));
}

/** By the name of the volume. Of the volumes that a claim has had, and that a storage class has retained, it gets the last. */
function claimsOf(volumes: readonly LostVolume[]): Map<string, string> {
  const last = new Map<string, string>();
  for (const { name, claim = claimInName(name) } of volumes.toSorted((a, b) => a.number - b.number))
    if (claim !== undefined) last.set(claim, name);
  return new Map(Array.from(last, ([claim, name]) => [name, claim]));
}

function withClaim(
  plan: PlannedVolume,
  claim: string | undefined,
  present: readonly PresentVolume[],
): PlannedVolume {
  if (claim === undefined || ['taken', 'unreachable', 'elsewhere'].includes(plan.step)) return plan;
  const holders = present.filter((one) => notedClaim(one) === claim).map(({ name }) => name);
  if (holders.length === 0 || holders.includes(plan.name)) return { ...plan, claim };
  // Without a backup, the claim's new volume is as good.
  return plan.backup === undefined
    ? { ...plan, step: 'done' }
    : { ...plan, claim, step: 'claimed' };
}

/** A schedule that came from a pattern comes from it again, and a restore brings the owner and mode of the root along. */
function policyOf(
  { policy, scheduleOrigins }: LostVolume,
  isRestored: boolean,
): Partial<VolumePolicy> {
  const left = new Set<string>(isRestored ? ['uid', 'gid', 'mode'] : []);
  const optedOut: Record<string, string> = {};
  for (const kind of SCHEDULE_KINDS) {
    const { pattern, isOptedOut } = scheduleOrigins[kind] ?? {};
    if (pattern !== undefined) for (const field of SCHEDULE_FIELDS[kind]) left.add(field);
    if (isOptedOut) optedOut[SCHEDULE_FIELDS[kind][0]] = '';
  }
  const kept = Object.entries(policy).filter(([field]) => !left.has(field));
  return { ...readablePolicy(Object.fromEntries(kept)), ...optedOut };
}
