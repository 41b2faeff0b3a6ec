/**
 * Validates the shape of the registry's commands: the names and types of all fields, and the words that a field may hold. So a
 * replica notices a command that it does not fully understand. The operations check meaning and ranges.
 *
 * What a feature level accepts never changes: add operations, fields and values with FIELD_CHECKS.since.
 */
import {
  AUTHORITY_STEPS,
  type BackupSource,
  type BucketAccess,
  type Check,
  type ChecksOf,
  type ClusterIncarnation,
  DATABASES,
  FIELD_CHECKS,
  formOf,
  formsOf,
  HIGHEST_LEVEL,
  HoldfastError,
  type LastBackup,
  type LastVerification,
  type MemberEnd,
  MIRROR_ROLES,
  type MirrorAccess,
  type MirrorInvitation,
  type MirrorOptions,
  type MirrorRecord,
  type MirrorRound,
  type MirrorSide,
  type PeerRecord,
  type PeerReplacement,
  type PolicyKey,
  policyField,
  type RepositorySecrets,
  type RestoreProgress,
  SCHEDULE_KINDS,
  type Shape,
  type ShardRecord,
  type VolumePolicy,
  wrongField,
} from '@holdfast/protocol';
import type {
  AttachAttempt,
  ChangeOf,
  KnownRepository,
  PeerChanges,
  PeerFacts,
  RegistryChange,
  RegistryCommand,
  Upkeep,
} from './commands.ts';

const { described, being, any, whole, flag, oneOf, knownLevel, optional, list, object } =
  FIELD_CHECKS;

/** Items of a list. The size of an entry bounds them too. */
const ITEMS_MAX = 1_048_576;

const text = being('text', (value) => typeof value === 'string');
const number = being('a number', (value) => typeof value === 'number');
const texts = being(
  'texts by name',
  (value) =>
    typeof value === 'object' &&
    value !== null &&
    Object.values(value).every((one) => typeof one === 'string'),
);
const maybeText = optional(text);
const maybeNumber = optional(number);
const maybeFlag = optional(flag);
const kind = oneOf(...SCHEDULE_KINDS);

/** An object with the fields of a type. */
const fieldsOf = <T>(shape: ChecksOf<T>): Check => object(shape);

/** An option of a volume. Its operation checks the range, in words for users, but the range belongs to the level too. */
function option(key: PolicyKey): Check {
  const { choices, range, absent } = policyField(key);
  if (choices !== undefined) return optional(oneOf(...Object.keys(choices)));
  if (typeof absent === 'string') return maybeText;
  return optional(being(`a number (${range?.join(' to ')})`, (value) => typeof value === 'number'));
}

const policy = fieldsOf<VolumePolicy>({
  type: FIELD_CHECKS.since(2, option('type')),
  quotaBytes: option('quotaBytes'),
  quotaInodes: option('quotaInodes'),
  replicas: option('replicas'),
  minReplicas: option('minReplicas'),
  access: option('access'),
  consistency: FIELD_CHECKS.since(2, option('consistency')),
  class: FIELD_CHECKS.since(2, option('class')),
  iops: FIELD_CHECKS.since(3, option('iops')),
  bytesPerSecond: FIELD_CHECKS.since(3, option('bytesPerSecond')),
  trashMs: option('trashMs'),
  archiveAfterMs: FIELD_CHECKS.since(2, option('archiveAfterMs')),
  erasure: FIELD_CHECKS.since(4, option('erasure')),
  uid: option('uid'),
  gid: option('gid'),
  mode: option('mode'),
  group: FIELD_CHECKS.since(4, option('group')),
  snapshotSchedule: option('snapshotSchedule'),
  snapshotKeep: option('snapshotKeep'),
  backupPeriodMs: option('backupPeriodMs'),
  backupRepository: option('backupRepository'),
  backupSchedule: option('backupSchedule'),
  backupKeep: option('backupKeep'),
});

const FACTS: ChecksOf<PeerFacts> = {
  name: text,
  grpcAddress: text,
  wireAddress: text,
  adminAddress: text,
  discoveryAddress: text,
  zone: text,
  weight: number,
  incarnation: text,
  isWitness: FIELD_CHECKS.since(2, maybeFlag),
};
const peerFacts = object(FACTS);
const peerChanges = fieldsOf<PeerChanges>({
  grpcAddress: maybeText,
  wireAddress: maybeText,
  adminAddress: maybeText,
  discoveryAddress: maybeText,
  zone: maybeText,
  weight: maybeNumber,
});
const peerState = oneOf('up', 'down', 'draining', 'out');
const peerRecord = fieldsOf<PeerRecord>({
  ...FACTS,
  number,
  state: peerState,
  isDrained: maybeFlag,
});
const numbers = list(number, ITEMS_MAX);
const replaces = optional(fieldsOf<PeerReplacement>({ peer: number, force: flag }));

const origin = fieldsOf<NonNullable<ChangeOf<'create-volume'>['from']>>({
  volume: number,
  snapshot: text,
  generation: number,
});
const source = fieldsOf<BackupSource>({
  repository: text,
  volume: text,
  backup: text,
  host: maybeText,
});
const progress = fieldsOf<RestoreProgress>({
  files: number,
  bytes: number,
  filesExpected: maybeNumber,
  bytesExpected: maybeNumber,
});
const backup = fieldsOf<LastBackup>({
  id: text,
  at: text,
  repository: text,
  files: number,
  bytes: number,
  bytesRead: number,
  bytesSent: number,
  tookMs: number,
});
const repository = fieldsOf<KnownRepository>({
  name: text,
  place: text,
  id: text,
  hosts: list(text, ITEMS_MAX),
  region: maybeText,
  ca: maybeText,
  pathStyle: maybeFlag,
  endpoint: maybeText,
  sendBytesPerSecond: maybeNumber,
  fetchBytesPerSecond: maybeNumber,
  holdsAllSecrets: FIELD_CHECKS.since(4, maybeFlag),
  lockDays: FIELD_CHECKS.since(4, maybeNumber),
});
const token = fieldsOf<ChangeOf<'create-token'>['token']>({
  id: text,
  role: oneOf('node', 'client', 'admin'),
  replaces,
  volumes: FIELD_CHECKS.since(2, optional(list(text, ITEMS_MAX))),
  label: FIELD_CHECKS.since(3, maybeText),
  secretDigest: text,
  expiresAt: text,
});

const names = list(text, ITEMS_MAX);
const role = oneOf(...MIRROR_ROLES);
const round = optional(
  fieldsOf<MirrorRound>({ snapshot: text, at: text, volumes: names, isFinal: maybeFlag }),
);
const invitation = optional(fieldsOf<MirrorInvitation>({ token: text, addresses: names }));
const mirror = fieldsOf<MirrorRecord>({
  name: text,
  id: text,
  revision: number,
  volumes: names,
  intervalMs: number,
  bytesPerSecond: number,
  role,
  since: text,
  token: text,
  synced: round,
  taken: round,
  partner: optional(fieldsOf<MirrorSide>({ clusterId: text, role, problem: text })),
  problem: text,
  offered: invitation,
  invitation,
  isAlone: maybeFlag,
  stuckCopy: maybeText,
  options: FIELD_CHECKS.since(
    4,
    optional(list(fieldsOf<MirrorOptions>({ volume: text, policy, unmet: names }), ITEMS_MAX)),
  ),
  access: optional(fieldsOf<MirrorAccess>({ files: texts, addresses: names })),
});

const backupJob = object({ kind: oneOf('backup'), volume: number });
const upkeepJob = object({
  kind: FIELD_CHECKS.since(4, oneOf('prune', 'verify', 'renew'), oneOf('prune', 'verify')),
  repository: text,
});
const job = described(
  (level) => [backupJob.form(level), upkeepJob.form(level)],
  (value, level) => (backupJob(value, level) === undefined ? undefined : upkeepJob(value, level)),
);
const run = { job, due: text, worker: text };
const ofVolume = { volume: number };
const memberEnd = fieldsOf<MemberEnd>({ ...ofVolume, due: text, failure: maybeText });
const since = maybeNumber;
const memberKey = FIELD_CHECKS.since(3, maybeText);
const authorityStep = oneOf(...AUTHORITY_STEPS);

const CHANGES: {
  readonly [Op in RegistryChange['op']]: ChecksOf<Omit<ChangeOf<Op>, 'op'>> & {
    readonly op?: Check;
  };
} = {
  'init-cluster': {
    clusterId: text,
    name: text,
    volumeShards: number,
    tableVersion: optional(whole(2, 1)),
    level: optional(knownLevel),
    peer: peerFacts,
    serial: text,
  },
  'raise-level': { level: knownLevel, peers: numbers },
  'recover-cluster': {
    cluster: fieldsOf<ClusterIncarnation>({
      incarnation: number,
      survivors: numbers,
      firstPeer: number,
    }),
    peers: list(object({ record: peerRecord, serial: text }), ITEMS_MAX),
    shards: list(
      fieldsOf<Pick<ShardRecord, 'shard' | 'members'>>({ shard: number, members: numbers }),
      ITEMS_MAX,
    ),
  },
  'lose-volume': ofVolume,
  'finish-recovery': { incarnation: number },
  'register-peer': { peer: peerFacts, serial: text, replaces, key: memberKey },
  'note-certificate': { peer: number, serial: text },
  'set-peer-state': { peer: number, state: peerState, from: optional(list(peerState, ITEMS_MAX)) },
  'update-peer': { peer: number, incarnation: text, changes: peerChanges },
  'drain-peer': { peer: number, force: flag },
  'activate-peer': { peer: number },
  'remove-peer': { peer: number, force: flag },
  'create-volume': {
    name: text,
    policy,
    from: optional(origin),
    snapshotBytes: FIELD_CHECKS.since(3, maybeNumber),
    restore: optional(object({ source, withPolicy: flag })),
    rebuilt: FIELD_CHECKS.since(4, optional(object({ numberAbove: number, hasBackup: flag }))),
    shard: maybeNumber,
    token: FIELD_CHECKS.since(3, maybeText),
    since,
  },
  'cancel-create': ofVolume,
  'volume-ready': { ...ofVolume, revision: maybeNumber },
  'begin-remove': { name: text, number: maybeNumber, force: flag, forGood: maybeFlag, since },
  'begin-rename': {
    op: FIELD_CHECKS.since(3, any),
    name: text,
    to: text,
    staysInUse: FIELD_CHECKS.since(4, maybeFlag),
    since,
  },
  'volume-trashed': { ...ofVolume, revision: number, snapshots: number, until: text },
  'measure-trash': { ...ofVolume, bytes: number },
  'restore-trash': { ...ofVolume, name: text, since },
  'delete-trash': { ...ofVolume, isDue: flag, since },
  'cancel-remove': { ...ofVolume, revision: maybeNumber },
  'volume-destroyed': ofVolume,
  'finish-remove': ofVolume,
  attach: {
    name: text,
    host: text,
    attempt: optional(fieldsOf<AttachAttempt>({ by: text, count: number })),
  },
  detach: { name: text, host: text, use: maybeNumber },
  release: { name: text, host: text, force: flag, since },
  'set-policy': { name: text, number: maybeNumber, policy, since },
  'doubt-policy': { ...ofVolume, since },
  'policy-told': { ...ofVolume, revision: number },
  'note-snapshot-run': { ...ofVolume, schedule: text, due: text, snapshot: text },
  'claim-restore': { ...ofVolume, by: text, host: text, until: text },
  'note-restore': {
    ...ofVolume,
    by: text,
    until: text,
    backupId: maybeText,
    sourceStamp: maybeText,
    progress: optional(progress),
    isComplete: maybeFlag,
    trouble: maybeText,
  },
  'end-restore': {
    ...ofVolume,
    by: text,
    outcome: oneOf('done', 'failed', 'left'),
    trouble: maybeText,
  },
  'note-backup': { ...ofVolume, backup },
  'forget-backup': { op: FIELD_CHECKS.since(3, any), ...ofVolume, backupId: text },
  'note-database': { name: text, database: oneOf(...DATABASES), runsOn: maybeText },
  'claim-populate': { name: text, host: text, token: text },
  'release-populate': { name: text, token: text },
  'note-verification': {
    repository: text,
    verification: fieldsOf<LastVerification>({ at: text, readShare: number, problems: number }),
  },
  'note-lock': { op: FIELD_CHECKS.since(4, any), name: text, place: text, lockedUntil: text },
  'put-repository': {
    repository,
    secrets: fieldsOf<RepositorySecrets>({ password: text, credentials: texts }),
    replace: flag,
  },
  'set-upkeep': {
    name: text,
    upkeep: fieldsOf<Upkeep>({
      pruneSchedule: maybeText,
      verifySchedule: maybeText,
      verifyParts: maybeNumber,
    }),
  },
  'begin-job': { ...run, host: text },
  'end-job': {
    ...run,
    failure: maybeText,
    waits: maybeFlag,
    others: FIELD_CHECKS.since(4, optional(list(memberEnd, ITEMS_MAX))),
  },
  'revoke-claim': run,
  'ask-job': { job },
  'remove-repository': { name: text, isNoted: FIELD_CHECKS.since(4, maybeFlag) },
  'set-bucket': {
    op: FIELD_CHECKS.since(2, any),
    bucket: fieldsOf<BucketAccess>({
      place: text,
      region: maybeText,
      ca: maybeText,
      pathStyle: maybeFlag,
      endpoint: maybeText,
      credentials: texts,
    }),
  },
  'remove-bucket': { op: FIELD_CHECKS.since(2, any) },
  'set-default-schedule': { op: FIELD_CHECKS.since(3, any), kind, pattern: text, policy },
  'remove-default-schedule': { op: FIELD_CHECKS.since(3, any), kind, pattern: text },
  'reset-schedule': { op: FIELD_CHECKS.since(3, any), name: text, kind },
  'begin-group': { op: FIELD_CHECKS.since(3, any), id: text, name: text, volumes: numbers },
  'end-group': { op: FIELD_CHECKS.since(3, any), id: text },
  'note-restored': { op: FIELD_CHECKS.since(3, any), ...ofVolume, backupId: text },
  'mark-incomplete': { op: FIELD_CHECKS.since(4, any), ...ofVolume, restore: text, kept: text },
  'unmark-incomplete': { op: FIELD_CHECKS.since(4, any), ...ofVolume, restore: maybeText },
  'note-hooks': {
    op: FIELD_CHECKS.since(3, any),
    ...ofVolume,
    hosts: list(text, ITEMS_MAX),
    failure: maybeText,
  },
  'put-mirror': { op: FIELD_CHECKS.since(3, any), mirror },
  'remove-mirror': { op: FIELD_CHECKS.since(3, any), name: text },
  'note-projects': { op: FIELD_CHECKS.since(4, any), name: text, projects: names },
  'note-group-run': { op: FIELD_CHECKS.since(4, any), kind, volumes: numbers, failure: maybeText },
  'note-kubernetes-claim': {
    op: FIELD_CHECKS.since(3, any),
    ...ofVolume,
    name: text,
    boundAs: maybeText,
  },
  'set-webhook': { url: text },
  'create-token': { token },
  'revoke-token': { id: text },
  'register-client': {
    op: FIELD_CHECKS.since(2, any),
    name: text,
    token: text,
    serial: text,
    key: memberKey,
  },
  'remove-client': { op: FIELD_CHECKS.since(2, any), name: text },
  'note-peer-key': { op: FIELD_CHECKS.since(3, any), peer: number, key: text },
  'note-client-key': { op: FIELD_CHECKS.since(3, any), name: text, key: text },
  'begin-authority': {
    op: FIELD_CHECKS.since(3, any),
    number,
    cert: text,
    waitMs: number,
    peers: list(object({ number, key: maybeText, sealedKey: maybeText }), ITEMS_MAX),
    clients: list(text, ITEMS_MAX),
  },
  'note-peer-authority': {
    op: FIELD_CHECKS.since(3, any),
    number,
    peer: number,
    step: authorityStep,
  },
  'note-client-authority': { op: FIELD_CHECKS.since(3, any), number, name: text },
  'advance-authority': { op: FIELD_CHECKS.since(3, any), number, from: authorityStep },
  'revoke-certificate': { serial: text },
  'set-shard-members': { shard: number, members: numbers },
  'add-shard': { op: FIELD_CHECKS.since(2, any), shard: number, members: numbers },
  'open-shard': { op: FIELD_CHECKS.since(2, any), shard: number },
  'partitions-synced': { peer: number, epoch: number, partitions: numbers },
};

const CHANGE_SHAPES: Readonly<Record<string, Shape>> = Object.fromEntries(
  Object.entries(CHANGES).map(([op, shape]) => [op, { op: any, ...shape }]),
);

const COMMAND: ChecksOf<RegistryCommand> = { v: whole(1, 1), id: text, time: text, change: any };

function refuse(what: string, wrong: string | undefined): void {
  if (wrong !== undefined) throw new HoldfastError('BAD_REQUEST', `${what}: ${wrong}`);
}

/** Checks the shape of a command: before it is appended to the log, and again before it is applied. Throws BAD_REQUEST. */
export function checkRegistryCommand(command: RegistryCommand, level = HIGHEST_LEVEL): void {
  refuse('registry command', wrongField(command, COMMAND, level));
  const { op } = Object(command.change) as { op?: unknown };
  const isKnown = typeof op === 'string' && Object.hasOwn(CHANGE_SHAPES, op);
  if (!isKnown) throw new HoldfastError('BAD_REQUEST', 'there is no such change of the registry');
  refuse(op, wrongField(command.change, CHANGE_SHAPES[op] as Shape, level));
}

/** Describes all that the log of the system shard may contain at a feature level. */
export function registryForms(level: number): Record<string, unknown> {
  return { command: formOf(COMMAND, level), changes: formsOf(CHANGE_SHAPES, 'op', level) };
}
