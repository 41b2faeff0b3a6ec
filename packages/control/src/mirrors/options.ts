/**
 * Which options a copy takes from its primary. Most follow with each round. Schedules and the archive come only when the copy
 * becomes writable: they depend on what this cluster has, and a stolen primary must not prune the standby's snapshots or backups.
 */
import {
  POLICY_KEYS,
  type PolicyKey,
  policyField,
  SCHEDULE_FIELDS,
  type VolumePolicy,
  type VolumeRecord,
  valueText,
} from '@holdfast/protocol';

type Options = Partial<VolumePolicy>;
type Copy = Pick<VolumeRecord, 'policy' | 'scheduleOrigins'>;

/** What this cluster has of that which options need. */
export interface ClusterMeans {
  readonly hasBucket: boolean;
  /** Their names. */
  readonly repositories: readonly string[];
}

const LATER: readonly PolicyKey[] = [
  ...SCHEDULE_FIELDS.snapshot,
  ...SCHEDULE_FIELDS.backup,
  'backupPeriodMs',
  'archiveAfterMs',
];
const FOLLOWING = POLICY_KEYS.filter((key) => !LATER.includes(key) && !policyField(key).fixed);

function picked(options: Options, keys: readonly PolicyKey[]): Options {
  const given = keys.filter((key) => options[key] !== undefined);
  return Object.fromEntries(given.map((key) => [key, options[key]]));
}

/** The values that remove those options. One that keeps an explicit choice cannot be removed. */
function removals(keys: readonly PolicyKey[]): Options {
  const removable = keys.filter((key) => !policyField(key).isChoiceKept);
  return Object.fromEntries(removable.map((key) => [key, policyField(key).absent]));
}

function differing(wanted: Options, policy: VolumePolicy): PolicyKey[] {
  const present = { ...removals(POLICY_KEYS), ...policy };
  return POLICY_KEYS.filter((key) => wanted[key] !== undefined && wanted[key] !== present[key]);
}

/** An option among those `asked` for a copy that only its primary may change. */
export function optionOfPrimary(asked: Options, policy: VolumePolicy): PolicyKey | undefined {
  return differing(asked, policy).find((key) => FOLLOWING.includes(key));
}

/** The change that makes a copy follow its primary's options. It is empty if the copy does. */
export function changeToFollow(primary: Options, policy: VolumePolicy): Options {
  const wanted = { ...removals(FOLLOWING), ...picked(primary, FOLLOWING) };
  // It may have grown here during a split-brain, and cannot shrink.
  if (policy.type === 'block')
    wanted.quotaBytes = Math.max(policy.quotaBytes, primary.quotaBytes ?? 0);
  const keys = differing(wanted, policy);
  // A new number of copies alone would choose another number of durable ones.
  return picked(wanted, keys.includes('replicas') ? [...keys, 'minReplicas'] : keys);
}

/** Those of a primary's options that wait until the copy becomes writable. */
export function laterOptions(primary: Options): Options {
  return picked(primary, LATER);
}

/** Those of them that this cluster cannot honour, each as half a sentence. */
export function unmetOptions(later: Options, means: ClusterMeans): string[] {
  const { archiveAfterMs, backupRepository } = later;
  const period = valueText('archiveAfterMs', archiveAfterMs);
  return [
    ...(archiveAfterMs && !means.hasBucket
      ? [`archive-after=${period}, since this cluster has no bucket`]
      : []),
    ...(backupRepository && !means.repositories.includes(backupRepository)
      ? [`its backup schedule, since this cluster has no repository '${backupRepository}'`]
      : []),
  ];
}

/**
 * The change for a copy that becomes writable. It never ends backups, and leaves `archive-after` unless the primary has chosen it:
 * the other cluster may only have lacked the means, and a volume that comes home is to have both again.
 */
export function changeToTakeOver(later: Options, copy: Copy, means: ClusterMeans): Options {
  const { archiveAfterMs, backupRepository = '' } = later;
  const hasDefault = copy.scheduleOrigins?.snapshot?.pattern !== undefined;
  // Each is taken whole or not at all, so that a volume goes on following a default which says the same.
  const parts: Options[] = [
    { ...(!hasDefault && { snapshotSchedule: '' }), ...picked(later, SCHEDULE_FIELDS.snapshot) },
    means.repositories.includes(backupRepository)
      ? { backupKeep: '', ...picked(later, SCHEDULE_FIELDS.backup) }
      : {},
    { backupPeriodMs: later.backupPeriodMs ?? 0 },
    archiveAfterMs && !means.hasBucket ? {} : picked(later, ['archiveAfterMs']),
  ];
  const changes = parts.filter((part) => differing(part, copy.policy).length > 0);
  return Object.assign({}, ...changes) as Options;
}
