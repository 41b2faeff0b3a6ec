/** Completes and checks a volume's policy: the rules that concern several options. */
import {
  bytesText,
  DEFAULT_POLICY,
  IMAGE_BYTES_MAX,
  IMAGE_BYTES_MIN,
  POLICY_FIELDS,
  POLICY_KEYS,
  type PolicyKey,
  policyField,
  type VolumePolicy,
  whyWrong,
} from '@holdfast/protocol';

type Asked = Partial<VolumePolicy>;

/**
 * The whole policy made of what was asked for and `base`, or a sentence saying what is wrong. Fewer
 * durable copies than a majority of `replicas` must be asked for in so many words.
 */
export function completePolicy(
  asked: Asked,
  base: VolumePolicy = DEFAULT_POLICY,
): VolumePolicy | string {
  for (const key of POLICY_KEYS) {
    const wrong = asked[key] === undefined ? undefined : whyWrong(key, asked[key]);
    if (wrong !== undefined) return wrong;
  }
  const minReplicas = durableCopies(asked, base);
  if (typeof minReplicas === 'string') return minReplicas;
  const snapshots = completeSnapshots(asked, base);
  if (typeof snapshots === 'string') return snapshots;
  const backups = completeBackups(asked, base);
  if (typeof backups === 'string') return backups;
  const implied = asked.type === 'block' && ({ access: 'single' } as const);
  const chosen = { ...base, ...implied, ...asked };
  const { erasure = 0, replicas } = chosen;
  // New data has copies, and must not be less safe than cold data.
  if (erasure >= replicas)
    return `erasure=${erasure} needs replicas=${erasure + 1} or more, since data has copies until it is cold`;
  const policy: VolumePolicy = { ...chosen, minReplicas, ...snapshots, ...backups };
  return Object.fromEntries(
    POLICY_KEYS.filter((key) => isStored(key, policy[key])).map((key) => [key, policy[key]]),
  ) as unknown as VolumePolicy;
}

/**
 * Why the type of a volume does not allow its policy, as a sentence; undefined when it does. `image` is the policy under which
 * the volume's image was made, if it may have one already. `level` is the cluster's feature level.
 */
export function whyTypeRefuses(
  policy: VolumePolicy,
  image: VolumePolicy | undefined,
  level: number,
): string | undefined {
  if (policy.type !== 'block') return undefined;
  if (policy.quotaBytes < IMAGE_BYTES_MIN)
    return `a block volume needs a size of at least ${bytesText(IMAGE_BYTES_MIN)}, such as 20G; only what is written takes space`;
  if (image?.type === 'block' && policy.quotaBytes < image.quotaBytes)
    return `a block volume can grow, but not shrink below its ${bytesText(image.quotaBytes)}; bring its files into a smaller one`;
  // One that is larger from before the limit keeps its size.
  const mostBytes = Math.max(IMAGE_BYTES_MAX, image?.type === 'block' ? image.quotaBytes : 0);
  if (level >= 3 && policy.quotaBytes > mostBytes)
    return `a block volume has a size of at most ${bytesText(IMAGE_BYTES_MAX)}; a volume with type=file can be larger`;
  if (policy.access !== 'single')
    return 'a block volume is for one host at a time; a volume that hosts share has type=file';
  if (policy.quotaInodes > 0)
    return 'a block volume takes no limit of inodes: it has one for each of its blocks';
  return undefined;
}

function isStored(key: PolicyKey, value: number | string | undefined): boolean {
  const { absent, isChoiceKept } = policyField(key);
  return value !== undefined && (value !== absent || isChoiceKept === true);
}

function durableCopies(asked: Asked, base: VolumePolicy): number | string {
  const replicas = asked.replicas ?? base.replicas;
  const majorityOf = (copies: number): number => Math.floor(copies / 2) + 1;
  // Who has asked for more than a majority does not get less by changing the number of copies.
  const least =
    base.minReplicas > majorityOf(base.replicas) ? Math.min(base.minReplicas, replicas) : 0;
  const kept =
    replicas === base.replicas ? base.minReplicas : Math.max(least, majorityOf(replicas));
  const wanted = asked.minReplicas ?? kept;
  if (wanted <= replicas) return wanted;
  return `min-replicas is a whole number from 1 to ${replicas}, the number of replicas, not ${wanted}`;
}

type SnapshotPolicy = Pick<VolumePolicy, 'snapshotSchedule' | 'snapshotKeep'>;
const NO_SNAPSHOTS: SnapshotPolicy = { snapshotSchedule: '', snapshotKeep: '' };

/** '' as a schedule takes it away. What the texts mean is checked where they are given. */
function completeSnapshots(asked: Asked, base: VolumePolicy): SnapshotPolicy | string {
  const schedule = asked.snapshotSchedule ?? base.snapshotSchedule ?? '';
  if (schedule === '' && (asked.snapshotKeep ?? '') !== '')
    return 'a rule of what to keep goes together with a snapshot schedule; give that too';
  if (schedule === '') return NO_SNAPSHOTS;
  const { withSchedule } = POLICY_FIELDS.snapshotKeep;
  const keep = asked.snapshotKeep ?? base.snapshotKeep ?? withSchedule;
  if (keep === '')
    return 'a snapshot schedule keeps something; give a rule such as hourly=24,daily=7';
  return { snapshotSchedule: schedule, snapshotKeep: keep };
}

type BackupPolicy = Pick<VolumePolicy, 'backupSchedule' | 'backupRepository' | 'backupKeep'>;
const NO_BACKUPS: BackupPolicy = { backupSchedule: '', backupRepository: '', backupKeep: '' };

/** '' as a schedule or a repository takes both away, as a rule keeps all. */
function completeBackups(asked: Asked, base: VolumePolicy): BackupPolicy | string {
  const isOff = asked.backupSchedule === '' || asked.backupRepository === '';
  const others = [asked.backupSchedule, asked.backupRepository, asked.backupKeep];
  if (isOff && others.some(Boolean))
    return 'a backup schedule is set or taken away, not both at once';
  if (isOff) return NO_BACKUPS;
  const repository = asked.backupRepository ?? base.backupRepository ?? '';
  const { withSchedule } = POLICY_FIELDS.backupSchedule;
  const schedule = asked.backupSchedule ?? base.backupSchedule ?? (repository && withSchedule);
  const keep = asked.backupKeep ?? base.backupKeep ?? '';
  if (repository === '' && schedule + keep === '') return NO_BACKUPS;
  if (repository === '')
    return 'backups by schedule go into a repository that the cluster knows by name; give that too';
  return { backupSchedule: schedule, backupRepository: repository, backupKeep: keep };
}

/** What a clone has unless something else is asked for: no schedule of snapshots, no backups. */
export function inheritedPolicy(parent: VolumePolicy): VolumePolicy {
  return picked(parent, (key) => policyField(key).isOwn !== true);
}

/**
 * What a volume that exists is compared with when it is made again without some fields. Fields that a policy need
 * not have are as they are: schedules, for example, are changed in a volume's life.
 */
export function basisOfComparison(present: VolumePolicy): VolumePolicy {
  return { ...DEFAULT_POLICY, ...picked(present, (key) => policyField(key).default === undefined) };
}

function picked(policy: VolumePolicy, isPicked: (key: PolicyKey) => boolean): VolumePolicy {
  const keys = (Object.keys(policy) as PolicyKey[]).filter(isPicked);
  return Object.fromEntries(keys.map((key) => [key, policy[key]])) as unknown as VolumePolicy;
}
