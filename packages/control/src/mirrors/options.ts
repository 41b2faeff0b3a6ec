/**
 * Which options a copy takes from its primary. Most follow with each round. Schedules and the archive come only when the copy
 * becomes writable: they depend on what this cluster has.
 * A stolen primary must not prune the standby's snapshots or backups, and it can cause a promotion. So it never changes a schedule.
 */
import {
  POLICY_FIELDS,
  POLICY_KEYS,
  type PolicyKey,
  policyField,
  SCHEDULE_FIELDS,
  type ScheduleKind,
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
/** Whether to use erasure coding depends on a cluster's hosts, so each side chooses for itself. */
const FOLLOWING = POLICY_KEYS.filter(
  (key) => !LATER.includes(key) && !policyField(key).fixed && key !== 'erasure',
);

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
  // The standby's snapshots go with the copy, which an operator may be told to remove.
  wanted.trashMs = Math.max(wanted.trashMs ?? 0, POLICY_FIELDS.trashMs.absent);
  const keys = differing(wanted, policy);
  // A new number of copies alone would choose another number of durable ones.
  return picked(wanted, keys.includes('replicas') ? [...keys, 'minReplicas'] : keys);
}

/** Those of a primary's options that wait until the copy becomes writable. */
export function laterOptions(primary: Options): Options {
  return picked(primary, [...LATER, 'trashMs']);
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
 * The change for a copy that becomes writable. It gets a schedule only if it has none and has not opted out. It keeps `archive-after`
 * unless the primary has chosen it: the other cluster may only have lacked the means, and a volume that comes home is to have it again.
 */
export function changeToTakeOver(later: Options, copy: Copy, means: ClusterMeans): Options {
  const { archiveAfterMs, backupRepository = '' } = later;
  const isOpen = (kind: ScheduleKind): boolean =>
    !copy.policy[SCHEDULE_FIELDS[kind][0]] && copy.scheduleOrigins?.[kind]?.isOptedOut !== true;
  const parts: Options[] = [
    isOpen('snapshot') ? picked(later, SCHEDULE_FIELDS.snapshot) : {},
    isOpen('backup') && means.repositories.includes(backupRepository)
      ? { backupKeep: '', ...picked(later, SCHEDULE_FIELDS.backup) }
      : {},
    picked(later, ['trashMs']),
    { backupPeriodMs: later.backupPeriodMs ?? 0 },
    archiveAfterMs && !means.hasBucket ? {} : picked(later, ['archiveAfterMs']),
  ];
  const changes = parts.filter((part) => differing(part, copy.policy).length > 0);
  return Object.assign({}, ...changes) as Options;
}
