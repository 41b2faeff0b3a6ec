/** Chooses the options of a volume that is made from a backup. */
import type { ClusterClient } from '@holdfast/client';
import { POLICY_KEYS, policyField, type VolumePolicy, valueText } from '@holdfast/protocol';
import type { VolumeInBackup } from '../volume-record.ts';

/** What comes along with a backup. */
export interface PolicyOfThen {
  readonly policy: Partial<VolumePolicy>;
  /** What does not, and what to do about it. */
  readonly left?: string;
}

/**
 * The policy of then but for what is asked for now. As many durable copies as go with the copies that are
 * asked for; a schedule of backups when the cluster knows a repository of the name that they went into. Never
 * `archive-after` or `erasure`: a new cluster has no bucket and few hosts yet, and a restore must not fail for that. Under
 * another `name` it is a copy, which does not join the group.
 */
export async function policyOfThen(
  { repositories }: Pick<ClusterClient, 'repositories'>,
  { record, name }: { readonly record: VolumeInBackup | undefined; readonly name: string },
  asked: Partial<VolumePolicy>,
): Promise<PolicyOfThen> {
  const {
    archiveAfterMs: _archive,
    erasure: _erasure,
    group,
    ...kept
  } = forType(record?.policy ?? {}, asked);
  const then = record?.name === name && group !== undefined ? { ...kept, group } : kept;
  const { minReplicas: _, ...rest } = then;
  const policy = without(asked.replicas === undefined ? then : rest, asked);
  const { backupSchedule: _schedule, backupRepository, backupKeep: _keep, ...others } = policy;
  const into = asked.backupRepository ?? backupRepository;
  if (into === undefined || asked.backupSchedule === '' || into === '') return { policy: others };
  const isKnown = (await repositories.list()).some((known) => known.name === into);
  if (isKnown || asked.backupRepository !== undefined) return { policy };
  return {
    policy: others,
    left: `its backups at '${then.backupSchedule}' into '${into}': this cluster knows no repository of that name; see 'holdfast backup repo add', then 'holdfast backup schedule set'`,
  };
}

/** A policy without what the type that is asked for does not allow. */
function forType(
  policy: Partial<VolumePolicy>,
  asked: Partial<VolumePolicy>,
): Partial<VolumePolicy> {
  const { access: _access, quotaInodes: _inodes, ...others } = policy;
  return asked.type === 'block' ? others : policy;
}

/** A policy without what another one says. */
function without(
  policy: Partial<VolumePolicy>,
  other: Partial<VolumePolicy>,
): Partial<VolumePolicy> {
  return Object.fromEntries(Object.entries(policy).filter(([field]) => !(field in other)));
}

/** What came along and what did not, for people. */
export function policyLines(came: PolicyOfThen | undefined): string[] {
  if (came === undefined) return [];
  const { policy, left } = came;
  const parts = POLICY_KEYS.filter((key) => policy[key]).map(
    (key) => `${policyField(key).option} ${valueText(key, policy[key])}`,
  );
  return [
    `options taken from the backup: ${parts.length === 0 ? 'none' : parts.join(', ')}`,
    ...(left === undefined ? [] : [`not taken from the backup: ${left}`]),
  ];
}
