/**
 * The policy of a volume. This table is the only definition of its fields. The type, all
 * validation, the options of `docker volume create -o`, `holdfast volume create` and `volume set`,
 * the schema of the admin API, and their help are derived from it.
 */
import { PARITY_PARTS_MAX } from '../cluster/erasure.ts';
import { LIMITS } from '../limits.ts';
import { periodText } from '../text/period.ts';
import { bytesText } from '../text/texts.ts';
import { isGroupName } from './name-patterns.ts';

/** What a value is, and how people write it. */
export type PolicyKind =
  /** A whole number. */
  | 'count'
  /** Bytes, such as 10G. */
  | 'size'
  /** Milliseconds, such as 24h. */
  | 'period'
  /** Permission bits, such as 0755. */
  | 'mode'
  /** One of `choices`. */
  | 'choice'
  /** Five fields of cron in UTC, or @daily and the like. */
  | 'schedule'
  /** Which scheduled snapshots to keep, such as hourly=24. */
  | 'snapshot-keep'
  /** Which backups to keep: the same, and spans and tags. */
  | 'backup-keep'
  /** Name of a repository that the cluster knows. */
  | 'repository'
  /** Name of a group of volumes. */
  | 'group';

/** One field of the policy. */
export interface PolicyField {
  /** Its name as an option: `-o NAME=…`, `--NAME …`, `volume set VOLUME NAME=…`. */
  readonly option: string;
  /** Docker options of other drivers that mean the same. */
  readonly aliases: readonly string[];
  readonly kind: PolicyKind;
  /** Placeholder of the value in help texts. */
  readonly value: string;
  /** What the field is for, in half a sentence. */
  readonly help: string;
  /** Least and greatest number. */
  readonly range?: readonly [number, number];
  /** The words that are allowed, each with what it means. */
  readonly choices?: Readonly<Record<string, string>>;
  /** The default of a field that every policy has. */
  readonly default?: number;
  /** Marks an optional field. Setting it to this value removes it from the policy. */
  readonly absent?: number | string;
  /** The field is kept even when set to `absent`, because an explicit choice matters. */
  readonly isChoiceKept?: true;
  /** The word for 0 or '', where these are allowed. */
  readonly none?: string;
  /** What help texts say of the default, where it is not just `default`. */
  readonly usually?: string;
  /** The value of a field that goes with a schedule, when only the schedule is given. */
  readonly withSchedule?: string;
  /** Marks a field that can only be set at creation. The text says what to do instead. */
  readonly fixed?: string;
  /** A clone does not inherit the field. */
  readonly isOwn?: true;
}

const ROOT = 'use chown and chmod on its root instead';
/** The highest user or group id; 2^32 - 1 means "no change" to chown(2). */
const ID_MAX = 2 ** 32 - 2;
const CRON =
  "cron's five fields in UTC, such as '30 2 * * *', or @hourly, @daily, @weekly, @monthly";

/** All fields, in the order of help texts. */
export const POLICY_FIELDS = {
  /** Absent: file. A block volume has a size and access 'single', and holds one image: see block-volumes.ts. */
  type: {
    option: 'type',
    aliases: [],
    kind: 'choice',
    value: 'type',
    help: 'file can be shared by hosts; block is for one host at a time, is faster with many small files, and needs a size',
    choices: { file: 'a replicated file system', block: 'ext4 on replicated blocks' },
    absent: 'file',
    fixed: 'make a volume of the other type, and bring the files into it',
  },
  /** Bytes that fit in; 0: no limit. */
  quotaBytes: {
    option: 'size',
    aliases: ['quota', 'capacity'],
    kind: 'size',
    value: 'size',
    help: 'the size limit, such as 10G',
    range: [1, LIMITS.fileBytesMax],
    default: 0,
    none: 'none',
  },
  /** Inodes that fit in; 0: no limit. */
  quotaInodes: {
    option: 'inodes',
    aliases: [],
    kind: 'count',
    value: 'count',
    help: 'the limit on files and directories',
    range: [1, LIMITS.inodesMax],
    default: 0,
    none: 'none',
  },
  /** Wanted copies of the data; fewer while there are fewer peers. */
  replicas: {
    option: 'replicas',
    aliases: ['repl', 'numberOfReplicas', 'ReplicationGoal'],
    kind: 'count',
    value: 'count',
    help: 'copies of the data, 1 to 7; a new number also applies to the data that is there',
    range: [1, 7],
    default: 3,
  },
  /** Durable copies that an fsync waits for; fewer in a cluster of fewer peers. Peers that have failed still count. */
  minReplicas: {
    option: 'min-replicas',
    aliases: [],
    kind: 'count',
    value: 'count',
    help: 'copies that are on disk when an fsync returns',
    range: [1, 7],
    default: 2,
    usually: 'more than half of all copies',
  },
  /** How many hosts may use the volume at the same time. Absent: many, until a database is recognized there. */
  access: {
    option: 'access',
    aliases: ['shared', 'sharedv4'],
    kind: 'choice',
    value: 'hosts',
    help: 'how many hosts may use it at the same time: single is right for databases',
    choices: { single: 'one host at a time', many: 'any number of hosts' },
    absent: 'many',
    isChoiceKept: true,
    usually: 'many, until a database is found there',
  },
  /** When a read sees what another host has written. Absent: strict. Since feature level 2. */
  consistency: {
    option: 'consistency',
    aliases: [],
    kind: 'choice',
    value: 'kind',
    help: "when a read sees another host's write: at once (strict), or after the next open (close-to-open), which lets the kernel cache files",
    choices: { strict: 'at once', 'close-to-open': 'after the next open' },
    absent: 'strict',
    usually: 'strict',
  },
  /** The disks on which its data lies, where a host has both classes. Absent: auto. Since feature level 2. */
  class: {
    option: 'class',
    aliases: ['tier', 'io_priority', 'diskSelector'],
    kind: 'choice',
    value: 'class',
    help: 'which disks have its data: ssd, hdd, or auto, which keeps new and busy data on SSDs',
    choices: { auto: 'by how it is used', ssd: 'always on SSDs', hdd: 'always on HDDs' },
    absent: 'auto',
    usually: 'auto',
  },
  /** Reads and writes a second on each host. Absent: no limit. Since feature level 3. */
  iops: {
    option: 'iops',
    aliases: ['max_iops'],
    kind: 'count',
    value: 'count',
    help: 'the most reads and writes a second on each host, 10 or more; other operations are not counted',
    range: [10, 10_000_000],
    absent: 0,
    none: 'none',
    usually: 'none',
  },
  /** Bytes that are read and written in a second on each host. Absent: no limit. Since feature level 3. */
  bytesPerSecond: {
    option: 'bandwidth',
    aliases: [],
    kind: 'size',
    value: 'size',
    help: 'the most bytes read and written in a second on each host, 1M or more',
    range: [2 ** 20, 2 ** 40],
    absent: 0,
    none: 'none',
    usually: 'none',
  },
  /** Milliseconds for which the volume can be brought back after its removal; 0: not at all. Absent: a week. */
  trashMs: {
    option: 'trash',
    aliases: [],
    kind: 'period',
    value: 'period',
    help: 'how long it can be brought back after it was removed, such as 7d',
    range: [60_000, 366 * 86_400_000],
    absent: 7 * 86_400_000,
    none: 'none',
    usually: '7d',
  },
  /** Milliseconds for which data is neither written nor read before it goes to the bucket. 0: what is there comes back. */
  archiveAfterMs: {
    option: 'archive-after',
    aliases: ['archive_after'],
    kind: 'period',
    value: 'period',
    help: "how long data must be unused before it moves to the cluster's bucket, such as 30d; none brings it back",
    range: [1_000, 366 * 86_400_000],
    absent: 0,
    isChoiceKept: true,
    none: 'none',
    usually: 'none',
  },
  /** Parity parts of each cold chunk. 0: those that have parts get copies again. Since feature level 4. */
  erasure: {
    option: 'erasure',
    aliases: ['parity', 'redundancy'],
    kind: 'count',
    value: 'hosts',
    help: 'keep cold data erasure-coded, which takes about half the space, so that it survives the loss of 1 or 2 hosts',
    range: [1, PARITY_PARTS_MAX],
    absent: 0,
    isChoiceKept: true,
    none: 'none',
    usually: 'none',
  },
  uid: {
    option: 'uid',
    aliases: [],
    kind: 'count',
    value: 'id',
    help: "owner of the volume's root",
    range: [0, ID_MAX],
    default: 0,
    fixed: ROOT,
  },
  gid: {
    option: 'gid',
    aliases: [],
    kind: 'count',
    value: 'id',
    help: "group of the volume's root",
    range: [0, ID_MAX],
    default: 0,
    fixed: ROOT,
  },
  mode: {
    option: 'mode',
    aliases: [],
    kind: 'mode',
    value: 'octal',
    help: "mode of the volume's root",
    range: [0, 0o7777],
    default: 0o755,
    fixed: ROOT,
  },
  /** Absent: that of its project, see projects.ts. '': none. Since feature level 4. */
  group: {
    option: 'group',
    aliases: [],
    kind: 'group',
    value: 'name',
    help: 'a name for the volumes that schedules snapshot and back up at one instant',
    absent: '',
    isChoiceKept: true,
    none: 'none',
    usually: 'its Compose project, Swarm stack or Kubernetes namespace',
    isOwn: true,
  },
  /** Absent: no snapshots by schedule. */
  snapshotSchedule: {
    option: 'snapshot-schedule',
    aliases: ['snap', 'snap_schedule', 'periodic'],
    kind: 'schedule',
    value: 'cron',
    help: `when snapshots are made: ${CRON}`,
    absent: '',
    none: 'none',
    isOwn: true,
  },
  /** Present only with a snapshot schedule. */
  snapshotKeep: {
    option: 'snapshot-keep',
    aliases: ['snap_keep'],
    kind: 'snapshot-keep',
    value: 'rule',
    help: 'which of those snapshots to keep, such as hourly=24,daily=7',
    absent: '',
    withSchedule: 'hourly=24,daily=7,weekly=4,monthly=12',
    isOwn: true,
  },
  /** Milliseconds within which a backup has to succeed, else the cluster's health is a warning. Absent: follows from the schedule. */
  backupPeriodMs: {
    option: 'backup-period',
    aliases: ['backup_period'],
    kind: 'period',
    value: 'period',
    help: "how old the last good backup may be before 'holdfast status' warns, such as 24h or 7d",
    range: [60_000, 366 * 86_400_000],
    absent: 0,
    none: 'none',
    isOwn: true,
  },
  /** Where scheduled backups go. Present only with a backup schedule. */
  backupRepository: {
    option: 'backup-repository',
    aliases: ['backup', 'backup_target'],
    kind: 'repository',
    value: 'name',
    help: "where it is backed up by schedule: a repository that the cluster knows, see 'backup repo add'",
    absent: '',
    isOwn: true,
  },
  /** Absent: no backups by schedule. */
  backupSchedule: {
    option: 'backup-schedule',
    aliases: ['backup_schedule'],
    kind: 'schedule',
    value: 'cron',
    help: 'when backups are made, written as a snapshot-schedule',
    absent: '',
    none: 'none',
    withSchedule: '0 0 * * *',
    usually: '@daily',
    isOwn: true,
  },
  /** Which scheduled backups stay. Absent: all. */
  backupKeep: {
    option: 'backup-keep',
    aliases: ['backup_keep'],
    kind: 'backup-keep',
    value: 'rule',
    help: 'which of those backups to keep, such as daily=7,weekly=5,within=1m',
    absent: '',
    none: 'all',
    usually: 'all',
    isOwn: true,
  },
} as const satisfies Readonly<Record<string, PolicyField>>;

type Fields = typeof POLICY_FIELDS;
/** Name of a field in the API and in the registry. */
export type PolicyKey = keyof Fields;
type KeyWith<Part> = {
  [Key in PolicyKey]: Fields[Key] extends Part ? Key : never;
}[PolicyKey];
type ValueOf<Field extends PolicyField> = Field extends {
  readonly choices: infer Choices;
}
  ? keyof Choices
  : Field['kind'] extends 'count' | 'size' | 'period' | 'mode'
    ? number
    : string;
type Always = { readonly [Key in KeyWith<{ default: number }>]: ValueOf<Fields[Key]> };
type Sometimes = {
  readonly [Key in KeyWith<{ absent: number | string }>]?: ValueOf<Fields[Key]>;
};

/** How a volume is kept. */
export interface VolumePolicy extends Always, Sometimes {}

/** The fields' names, in the order of help texts. */
export const POLICY_KEYS = Object.keys(POLICY_FIELDS) as readonly PolicyKey[];

/** One field, whichever it is. */
export function policyField(key: PolicyKey): PolicyField {
  return POLICY_FIELDS[key];
}

/** The policy of a volume that is created without options. */
export const DEFAULT_POLICY = Object.fromEntries(
  POLICY_KEYS.flatMap((key) => {
    const { default: value } = policyField(key);
    return value === undefined ? [] : [[key, value]];
  }),
) as unknown as VolumePolicy;

/** The maximum length of a text value, in characters. */
export const POLICY_TEXT_MAX = 256;

/** What is wrong with a field's value, as half a sentence; undefined when it is right. What schedules mean is not checked here. */
export function whyWrong(key: PolicyKey, value: unknown): string | undefined {
  const { option, kind, choices, range, none, absent } = policyField(key);
  if (kind === 'group') {
    const isName = typeof value === 'string' && (value === '' || isGroupName(value));
    return isName ? undefined : `${option} is a name of letters, digits, '_', '.' and '-'`;
  }
  if (choices !== undefined) {
    const words = Object.keys(choices);
    return words.includes(value as string) ? undefined : `${option} is ${words.join(' or ')}`;
  }
  if (range === undefined) {
    const isShort = typeof value === 'string' && value.length <= POLICY_TEXT_MAX;
    return isShort ? undefined : `${option} is a text of at most ${POLICY_TEXT_MAX} characters`;
  }
  const [least, most] = range;
  const isNone = value === 0 && (none !== undefined || absent === 0);
  const isWithin = Number.isSafeInteger(value) && Number(value) >= least && Number(value) <= most;
  if (isNone || isWithin) return undefined;
  if ((kind === 'size' || kind === 'period') && Number.isSafeInteger(value) && Number(value) > 0)
    return Number(value) < least
      ? `${option} is at least ${valueText(key, least)}`
      : `${option} is at most ${valueText(key, most)}`;
  return `${option} is a whole number from ${least} to ${most}, not ${String(value)}`;
}

/** The fields in which two policies differ. */
export function differingFields(a: VolumePolicy, b: VolumePolicy): readonly PolicyKey[] {
  return POLICY_KEYS.filter((key) => a[key] !== b[key]);
}

/** A field's value for people: '10 GiB', "'0 0 * * *'", 'none'. */
export function valueText(key: PolicyKey, value: number | string | undefined): string {
  const { kind, absent, none } = policyField(key);
  const known = value ?? absent ?? '';
  if (known === '' || (known === 0 && none !== undefined)) return none ?? 'none';
  if (typeof known === 'string') return kind === 'schedule' ? `'${known}'` : known;
  if (kind === 'size') return bytesText(known);
  if (kind === 'period') return periodText(known);
  return kind === 'mode' ? `0${known.toString(8)}` : String(known);
}
