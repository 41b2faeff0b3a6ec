/** Decides what becomes of each volume of a lost cluster. No I/O. */
import { basename } from 'node:path';
import type { BackupSnapshot } from '@holdfast/backup';
import {
  SCHEDULE_FIELDS,
  SCHEDULE_KINDS,
  type VolumePolicy,
  type VolumeRecord,
} from '@holdfast/protocol';
import { readablePolicy } from '@holdfast/volume-options';
import { backupHost, volumeNumberOf } from '../backup/lineage.ts';
import { claimInName, notedClaim } from './claims.ts';
import type { SavedSettings } from './saved-settings.ts';

type SavedVolume = SavedSettings['volumes'][number] & Pick<PlannedVolume, 'isUnlisted'>;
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
 * `restore`: it is filled from `backup`, or that goes on. `create`: it has no backup, and is made empty. `done`: an earlier run has
 * done either. `taken`: another volume has its name, and stays as it is. `unreachable`: the repository of its schedule cannot be opened.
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
  /** Of a repository that the lost cluster had no name and no password for. */
  readonly otherPlace?: string;
  /** It is younger than the settings, so its options are those in its backup. */
  readonly isUnlisted?: true;
  /** NAMESPACE/NAME of the claim of Kubernetes that is to get it. */
  readonly claim?: string;
}

type PresentVolume = Pick<
  VolumeRecord,
  'name' | 'number' | 'restore' | 'restoredBackup' | 'kubernetesClaim'
>;

/** What the plan needs of the settings. `savedAt`: ISO 8601. */
type LostCluster = Pick<SavedSettings, 'clusterId' | 'volumes'> & { readonly savedAt: string };

/**
 * @param backups Of each repository that could be opened, by its name.
 * @param present The volumes that the new cluster has.
 */
export function planVolumes(
  lost: LostCluster,
  backups: ReadonlyMap<string, readonly Backup[]>,
  present: readonly PresentVolume[],
): PlannedVolume[] {
  const all = [...backups]
    .flatMap(([repository, some]) =>
      some.map((one) => ({ ...one, repository, volume: basename(one.paths[0] ?? '') })),
    )
    .sort((one, other) => Number(one.timeNs - other.timeNs));
  const ofCluster = all.filter(({ hostname }) => hostname === backupHost(lost.clusterId));
  // By number, since a name may have been another volume's before, and a volume may have had another name.
  const newest = new Map(ofCluster.map((one) => [volumeNumberOf(one), one]));
  const byId = new Map<string | undefined, FoundBackup>(all.map((one) => [one.id, one]));
  const existing = new Map(present.map((volume) => [volume.name, volume]));
  const volumes = allVolumes(lost, newest);
  const claims = claimsOf(volumes);
  const plans = volumes.map((volume): PlannedVolume => {
    const { name, number, continues, isUnlisted, otherPlace } = volume;
    const there = existing.get(name);
    // What an earlier run has begun with goes on, even if the old cluster still makes backups.
    const begun = byId.get(there?.restoredBackup ?? there?.restore?.source.backup);
    const isOwn = begun !== undefined && (begun.id === continues || isOf(begun, ofCluster, number));
    const found = isOwn ? begun : (newest.get(number) ?? byId.get(continues));
    const policy = policyOf(volume, found !== undefined);
    const planned = {
      name,
      policy,
      ...(found && { backup: found }),
      ...(isUnlisted && { isUnlisted }),
    };
    if (isOwn)
      return {
        ...planned,
        step: (there?.restore?.state ?? 'done') === 'done' ? 'done' : 'restore',
      };
    const { backupRepository: own } = volume.policy;
    if (own !== undefined && !backups.has(String(own)))
      return { name, policy, step: 'unreachable' };
    if (found === undefined && otherPlace !== undefined && !there)
      return { name, policy, otherPlace, step: 'elsewhere' };
    if (found === undefined) return { ...planned, step: there ? 'done' : 'create' };
    return { ...planned, step: there ? 'taken' : 'restore' };
  });
  return plans.map((plan) => withClaim(plan, claims.get(plan.name), present));
}

/** By the name of the volume. Of the volumes that a claim has had, and that a storage class has retained, it gets the last. */
function claimsOf(volumes: readonly SavedVolume[]): Map<string, string> {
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

/**
 * Only scheduled backups save the settings, so these lack a volume that was made and backed up by hand since. Of two volumes that had
 * one name, the later keeps it, and the earlier gets its number appended.
 */
function allVolumes(
  { volumes, savedAt }: LostCluster,
  newest: ReadonlyMap<number | undefined, FoundBackup>,
): SavedVolume[] {
  const savedNs = Temporal.Instant.from(savedAt).epochNanoseconds;
  const listed = new Set(volumes.map(({ number }) => number));
  const all: SavedVolume[] = [...volumes];
  for (const [number, { volume: name, timeNs }] of newest)
    if (number !== undefined && !listed.has(number) && timeNs > savedNs)
      all.push({ name, number, policy: {}, scheduleOrigins: {}, isUnlisted: true });
  const lastOfName = new Map(all.map((one) => [one.name, one]));
  return all.map((one) =>
    lastOfName.get(one.name) === one ? one : { ...one, name: `${one.name}-${one.number}` },
  );
}

function isOf({ id }: FoundBackup, backups: readonly Backup[], volume: number): boolean {
  return backups.some((one) => one.id === id && volumeNumberOf(one) === volume);
}

/** A schedule that came from a pattern comes from it again, and a restore brings the owner and mode of the root along. */
function policyOf(
  { policy, scheduleOrigins }: SavedVolume,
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
