/**
 * Validates the shape of commands and queries. They come from other processes, so whatever they
 * contain, every replica must give the same refusal and none may stop. Only shape is checked here
 * (types, and ranges that later code relies on); the operations check meaning. Offsets and sizes
 * may be any whole numbers: beyond LIMITS.fileBytesMax the answer is EFBIG, not BAD_REQUEST.
 *
 * What a feature level accepts never changes: add operations, fields and values with FIELD_CHECKS.since.
 */
import {
  type BatchStep,
  CHUNK_NUMBERS_MAX,
  type Check,
  type ChecksOf,
  type Command,
  decodeRequest,
  FIELD_CHECKS,
  formOf,
  formsOf,
  HIGHEST_LEVEL,
  HoldfastError,
  type Intent,
  isChunkId,
  isSessionId,
  type LevelInForce,
  LIMITS,
  mayBeSentLater,
  type Operation,
  type Shape,
  type View,
  WATCH_ITEMS_MAX,
  wrongField,
} from '@holdfast/protocol';

const { whole, offset, flag, latin1, oneOf, bytes, time, timeOrNow, optional, list, object } =
  FIELD_CHECKS;
const { described, being, any, knownLevel } = FIELD_CHECKS;

const MODE_MAX = 0o7777;
const UINT32_MAX = 2 ** 32 - 1;
const KEY_BYTES_MAX = 512;
const KEYS_MAX = 65_536;
const SHARDS_MAX = 65_534;
const PEER_NUMBER_MAX = UINT32_MAX;
/** Voters of a shard whose intent logs a session may use. */
const INTENT_PEERS_MAX = 16;
/** The most batches of one volume in a replay of a session's intent logs. */
const BATCHES_MAX = 4_096;
/** The highest tree number that fits in a key. Trees of rollbacks are numbered above volumes. */
const TREES_MAX = 2 ** 24 - 1;
/** Likewise of a region. */
const REGION_MAX = 2 ** 40 - 1;
/** The most bases below a snapshot that a shard reports. */
const DEPTH_MAX = 8;

const session = being('16 hex digits', (value) => typeof value === 'string' && isSessionId(value));

const ino = whole(LIMITS.inodesMax, 1);
// Accepts names that are too long, so that the operation can refuse them with their proper errno.
const name = latin1(65_536);
const uint32 = whole(UINT32_MAX);
const quota = whole(Number.MAX_SAFE_INTEGER);
const lockFamily = oneOf('posix', 'flock', 'open');
const lockOwner = latin1(64);

const lock = object({
  family: lockFamily,
  type: oneOf('read', 'write', 'unlock'),
  start: whole(Number.MAX_SAFE_INTEGER),
  end: whole(Number.MAX_SAFE_INTEGER),
  owner: lockOwner,
  pid: whole(UINT32_MAX, -UINT32_MAX),
});

const isChunk = (value: unknown): boolean => typeof value === 'string' && isChunkId(value);
const chunk = being('a chunk id', isChunk);
const inChunk = whole(LIMITS.chunkBytesMax);
const chunkOrNone = being("a chunk id or ''", (value) => value === '' || isChunk(value));

const chunkSource: Shape = {
  kind: any,
  chunk,
  chunkOffset: whole(LIMITS.chunkBytesMax),
  chunkLength: whole(LIMITS.chunkBytesMax, 1),
};
const inlineSource: Shape = { kind: any, bytes: bytes(LIMITS.inlineBytesMax) };
const zeroSource: Shape = { kind: any, allocated: flag };

function wrongSource(
  source: Record<string, unknown>,
  length: number,
  level: LevelInForce,
): string | undefined {
  if (typeof source !== 'object' || source === null) return 'must be an object';
  switch (source['kind']) {
    case 'inline':
      return (
        wrongField(source, inlineSource, level) ??
        ((source['bytes'] as Uint8Array).length === length ? undefined : 'must fit its length')
      );
    case 'chunk': {
      const wrong = wrongField(source, chunkSource, level);
      if (wrong !== undefined) return wrong;
      const end = (source['chunkOffset'] as number) + length;
      return end <= (source['chunkLength'] as number) ? undefined : 'must lie inside its chunk';
    }
    case 'zero':
      return wrongField(source, zeroSource, level);
    default:
      return "has a kind of 'inline', 'chunk' or 'zero'";
  }
}

const extentShape: Shape = { offset, length: whole(LIMITS.allocateBytesMax, 1), source: any };

const extentForm = (level: number): unknown => ({
  ...formOf(extentShape, level),
  source: formsOf({ inline: inlineSource, chunk: chunkSource, zero: zeroSource }, 'kind', level),
});

const extent = described(extentForm, (value, level) => {
  const wrong = wrongField(value, extentShape, level);
  if (wrong !== undefined) return `extent: ${wrong}`;
  const { length, source } = value as { length: number; source: Record<string, unknown> };
  const wrongly = wrongSource(source, length, level);
  return wrongly === undefined ? undefined : `source of an extent: ${wrongly}`;
});

const extents = list(extent, LIMITS.writeExtentsMax);
const asOwner = optional(uint32);
const place = { parent: ino, name };
const quotas = { quotaBytes: quota, quotaInodes: quota };
const owner = { mode: whole(MODE_MAX), uid: uint32, gid: uint32 };

const generation = whole(Number.MAX_SAFE_INTEGER, 1);
const count = whole(Number.MAX_SAFE_INTEGER, 1);
const epoch = whole(Number.MAX_SAFE_INTEGER);
const peer = whole(PEER_NUMBER_MAX, 1);
const batch = {
  steps: list(object({ timeNs: time, operation: any }), LIMITS.batchStepsMax),
  nextInode: quota,
};
const intended = { sequence: count, ...batch };

/** Checks a list of fixed length, with one check per position. */
const tuple = (...checks: readonly Check[]): Check =>
  described(
    (level) => checks.map((check) => check.form(level)),
    (value, level) => {
      if (!Array.isArray(value) || value.length !== checks.length) {
        return `must be a list of ${checks.length}`;
      }
      const wrongs = checks.map((check, index) => check(value[index], level));
      return wrongs.find((wrong) => wrong !== undefined);
    },
  );

const nullOr = (check: Check): Check =>
  described(
    (level) => ({ nullOr: check.form(level) }),
    (value, level) => (value === null ? undefined : check(value, level)),
  );

const since4 = FIELD_CHECKS.since(4, any);
const tree = whole(TREES_MAX, 1);
const key = bytes(KEY_BYTES_MAX);
const baseEntry = tuple(bytes(KEY_BYTES_MAX), nullOr(bytes(LIMITS.entryBytesMax)));
const borrowedChunk = tuple(chunk, whole(LIMITS.chunkBytesMax, 1));

const OPERATIONS: {
  readonly [Name in Operation['op']]: ChecksOf<Omit<Extract<Operation, { op: Name }>, 'op'>> & {
    readonly op?: Check;
  };
} = {
  'init-volume': { name: latin1(LIMITS.volumeNameBytesMax), ...owner, ...quotas },
  'set-quota': { ...quotas, revision: optional(quota) },
  'set-access': {
    access: oneOf('many', 'single'),
    attached: list(latin1(255), LIMITS.volumesMax),
    keptBy: optional(latin1(255)),
    isStandby: FIELD_CHECKS.since(3, optional(flag)),
    revision: optional(quota),
  },
  'attach-volume': { host: latin1(255), revision: optional(quota) },
  'detach-volume': { host: latin1(255), revision: optional(quota), isNoted: optional(flag) },
  'enter-volume': { of: session },
  'leave-volume': {},
  'use-alone': {},
  'stop-caching': { ino, isTree: optional(flag) },
  'resume-caching': { ino },
  'destroy-volume': { force: flag, revision: optional(quota) },
  'trash-volume': { force: flag, revision: quota },
  'untrash-volume': { name: latin1(LIMITS.volumeNameBytesMax), revision: quota },
  'create-snapshot': {
    name,
    origin: optional(latin1(128)),
    since: optional(generation),
    unlessRestoring: optional(flag),
  },
  'snapshot-before-outage': { op: since4, outage: count },
  'remove-snapshot': {
    name,
    generation: optional(generation),
    unlessKept: FIELD_CHECKS.since(4, optional(flag)),
  },
  'keep-snapshot': { op: since4, name, generation },
  'clone-volume': {
    name: latin1(LIMITS.volumeNameBytesMax),
    from: whole(LIMITS.volumesMax, 1),
    snapshot: name,
    generation: optional(generation),
    ...quotas,
  },
  'hold-snapshot': { snapshot: name, generation, by: whole(LIMITS.volumesMax, 1) },
  'release-snapshot': {
    generation: whole(Number.MAX_SAFE_INTEGER),
    by: whole(LIMITS.volumesMax, 1),
  },
  'clone-remote': {
    name: latin1(LIMITS.volumeNameBytesMax),
    shard: whole(SHARDS_MAX, 1),
    from: whole(LIMITS.volumesMax, 1),
    generation,
    held: object({
      usedBytes: quota,
      usedInodes: quota,
      nextInode: whole(Number.MAX_SAFE_INTEGER, 1),
      depth: whole(DEPTH_MAX),
    }),
    ...quotas,
  },
  'adopt-base-records': {
    remoteBase: whole(TREES_MAX, 1),
    records: list(baseEntry, KEYS_MAX),
    chunks: list(borrowedChunk, KEYS_MAX),
    copied: optional(object({ from: bytes(KEY_BYTES_MAX), to: bytes(KEY_BYTES_MAX) })),
  },
  'lend-chunks': {
    op: since4,
    generation,
    by: whole(LIMITS.volumesMax, 1),
    chunks: list(chunk, LIMITS.knownChunksMax),
    isLast: flag,
  },
  'note-loan': { op: since4, remoteBase: tree },
  'return-chunks': {
    op: since4,
    by: whole(LIMITS.volumesMax, 1),
    chunks: list(chunk, LIMITS.knownChunksMax),
  },
  'begin-flatten': { op: since4, tree, base: tree },
  flatten: {
    op: since4,
    tree,
    base: whole(TREES_MAX),
    from: key,
    to: key,
    keys: list(key, KEYS_MAX),
  },
  'rollback-volume': {
    snapshot: name,
    generation: optional(generation),
    keep: name,
    since: optional(generation),
  },
  'acknowledge-rollback': {},
  create: {
    ...place,
    ...owner,
    unmaskedMode: optional(whole(MODE_MAX)),
    setGroupOf: optional(uint32),
    kind: oneOf('file', 'directory', 'symlink', 'fifo', 'socket', 'char', 'block'),
    rdev: uint32,
    target: name,
    exclusive: flag,
    unnamed: optional(flag),
  },
  link: { ino, ...place },
  unlink: { ...place, asOwner },
  rmdir: { ...place, asOwner },
  rename: {
    asOwner,
    ...place,
    newParent: ino,
    newName: name,
    flag: oneOf('replace', 'noreplace', 'exchange', 'whiteout'),
    uid: optional(uint32),
    gid: optional(uint32),
  },
  'set-attributes': {
    asOwner,
    ino,
    mode: optional(whole(MODE_MAX)),
    uid: optional(uint32),
    gid: optional(uint32),
    ifGroup: optional(uint32),
    size: optional(offset),
    atime: optional(timeOrNow),
    mtime: optional(timeOrNow),
    killPrivileges: optional(flag),
  },
  'write-extents': {
    ino,
    extents,
    append: flag,
    keepSize: optional(flag),
    claimsBlocks: optional(flag),
    killPrivileges: flag,
  },
  fallocate: {
    ino,
    mode: oneOf('allocate', 'punch', 'zero'),
    keepSize: flag,
    offset,
    length: offset,
    killPrivileges: optional(flag),
  },
  'move-inline': {
    ino,
    contentVersion: whole(Number.MAX_SAFE_INTEGER),
    extents,
    seen: optional(extents),
  },
  repack: {
    op: since4,
    content: ino,
    region: whole(REGION_MAX),
    from: whole(Number.MAX_SAFE_INTEGER),
    to: optional(generation),
    chunk,
    chunkLength: inChunk,
    copies: list(
      object({ chunk, offset: inChunk, length: inChunk, at: inChunk }),
      LIMITS.writeExtentsMax,
    ),
  },
  'set-xattr': {
    asOwner,
    ino,
    name,
    value: bytes(2 ** 20),
    mode: oneOf('set', 'create', 'replace'),
    killSetGroup: optional(flag),
  },
  'remove-xattr': { ino, name, asOwner },
  'note-accesses': { accesses: list(object({ ino, readNs: time }), LIMITS.accessesMax) },
  'set-lock': { ino, lock },
  'release-locks': { ino, family: lockFamily, owner: lockOwner },
  'release-orphans': { inos: list(ino, KEYS_MAX), of: FIELD_CHECKS.since(2, optional(session)) },
  'open-session': {
    host: latin1(255),
    origin: optional(session),
    boot: optional(latin1(64)),
    owner: optional(latin1(64)),
  },
  'close-session': {},
  'note-absence': { of: session, isAway: flag, isUpgrading: optional(flag) },
  'expire-session': { expired: session, intents: optional(epoch) },
  'keep-intents': { peers: list(peer, INTENT_PEERS_MAX), epoch },
  'replay-intents': {
    of: session,
    epoch,
    batches: list(object(intended), BATCHES_MAX),
    keepsDelegation: optional(flag),
  },
  'acquire-delegation': {
    mode: oneOf('read', 'write'),
    directories: optional(list(ino, LIMITS.delegatedDirectoriesMax)),
  },
  'downgrade-delegation': {},
  batch,
  'return-delegation': {
    isLost: optional(flag),
    of: optional(session),
    directories: optional(list(ino, LIMITS.delegatedDirectoriesMax)),
    intents: optional(epoch),
  },
  reclaim: { keys: list(bytes(KEY_BYTES_MAX), KEYS_MAX) },
  'chunks-collected': { places: list(whole(Number.MAX_SAFE_INTEGER), KEYS_MAX) },
  'prepare-level': { level: knownLevel },
  'recall-delegations': {},
  'raise-level': { level: knownLevel },
  'raise-gc-watermark': { before: whole(CHUNK_NUMBERS_MAX) },
  'enter-incarnation': {
    incarnation: count,
    volumes: list(whole(LIMITS.volumesMax, 1), LIMITS.volumesMax),
  },
};

const range = { offset, length: whole(LIMITS.extentsViewBytesMax) };

const VIEWS: {
  readonly [Name in View['view']]: ChecksOf<Omit<Extract<View, { view: Name }>, 'view' | 'at'>> & {
    readonly view?: Check;
  };
} = {
  lookup: place,
  attributes: { ino, volumeName: optional(latin1(LIMITS.volumeNameBytesMax)) },
  'read-directory': {
    ino,
    after: whole(Number.MAX_SAFE_INTEGER),
    count: whole(Number.MAX_SAFE_INTEGER, 1),
    isAhead: optional(flag),
    leavesDelegations: optional(flag),
  },
  'read-link': { ino },
  xattr: { ino, name },
  'xattr-names': { ino },
  extents: { ino, ...range },
  'data-ranges': { ino, offset, length: offset },
  seek: { ino, offset, whence: oneOf('data', 'hole') },
  'test-lock': { ino, lock, confirmed: optional(flag) },
  'wait-for-lock': { ino, lock, waitedMs: whole(Number.MAX_SAFE_INTEGER) },
  changes: {
    view: since4,
    after: optional(whole(Number.MAX_SAFE_INTEGER)),
    withinMs: optional(whole(Number.MAX_SAFE_INTEGER)),
    waits: optional(flag),
  },
  'open-for-writing': { view: since4, writer: session, inos: list(ino, WATCH_ITEMS_MAX) },
  peek: {
    view: since4,
    names: list(object({ parent: ino, name: latin1(LIMITS.nameBytesMax) }), WATCH_ITEMS_MAX),
    inos: list(ino, WATCH_ITEMS_MAX),
  },
  'peek-directory': { view: since4, directory: ino, after: whole(Number.MAX_SAFE_INTEGER) },
  'peek-path': { view: since4, directory: ino },
  space: {},
  'shared-memory': { ino: optional(ino) },
  'stored-bytes': {},
  generation: {},
  parent: { ino },
  'snapshot-space': {},
  difference: { from: generation, after: latin1(KEY_BYTES_MAX * 2), count },
  'changed-ranges': { ino, from: generation, offset: whole(Number.MAX_SAFE_INTEGER), count },
  'known-chunks': { chunks: list(chunk, LIMITS.knownChunksMax) },
  'ended-sessions': { sessions: list(session, LIMITS.sessionsMax) },
  chunks: { after: chunkOrNone, count },
  'chunk-users': { after: latin1(KEY_BYTES_MAX * 2) },
  'base-records': {
    by: whole(LIMITS.volumesMax, 1),
    keys: list(bytes(KEY_BYTES_MAX), KEYS_MAX),
  },
  'base-range': {
    by: whole(LIMITS.volumesMax, 1),
    from: bytes(KEY_BYTES_MAX),
    to: bytes(KEY_BYTES_MAX),
    count,
  },
  snapshots: { after: whole(Number.MAX_SAFE_INTEGER), count: whole(Number.MAX_SAFE_INTEGER, 1) },
  records: { from: bytes(KEY_BYTES_MAX), count, since: optional(whole(Number.MAX_SAFE_INTEGER)) },
};

/** Adds the common fields to each shape of a table: the name and, for a query, the snapshot. */
function withName<Name extends string>(
  table: Readonly<Record<Name, Shape>>,
  common: Shape,
): Readonly<Record<string, Shape>> {
  const whole = Object.entries<Shape>(table).map(([key, shape]) => [key, { ...common, ...shape }]);
  return Object.fromEntries(whole) as Record<string, Shape>;
}

const OPERATION_SHAPES = withName(OPERATIONS, { op: any });
const VIEW_SHAPES = withName(VIEWS, { view: any, at: optional(generation) });
/** Queries that must name a snapshot. */
const OF_SNAPSHOTS: ReadonlySet<View['view']> = new Set<View['view']>([
  'snapshot-space',
  'base-records',
  'base-range',
]);

const COMMAND: ChecksOf<Command> = {
  v: whole(1, 1),
  session,
  sequence: whole(Number.MAX_SAFE_INTEGER, 1),
  answeredBelow: whole(Number.MAX_SAFE_INTEGER),
  process: optional(whole(Number.MAX_SAFE_INTEGER)),
  timeNs: time,
  volume: whole(TREES_MAX),
  operation: any,
};

function refuse(what: string, wrong: string | undefined): void {
  if (wrong !== undefined) throw new HoldfastError('BAD_REQUEST', `${what}: ${wrong}`);
}

/**
 * Checks the shape of a command and its operation. This runs before the command is proposed, so
 * that a bad one costs only its sender, and again when it is applied. Throws BAD_REQUEST.
 */
export function checkCommand(command: Command, level = HIGHEST_LEVEL): void {
  refuse('command', wrongField(command, COMMAND, level));
  if (command.answeredBelow > command.sequence) {
    throw new HoldfastError('BAD_REQUEST', 'command: its own answer cannot have been received');
  }
  checkOperation(command.operation, level);
}

/** The shape for a name in a table; undefined for any other value. */
function shapeOf(table: Readonly<Record<string, Shape>>, name: unknown): Shape | undefined {
  return typeof name === 'string' && Object.hasOwn(table, name) ? table[name] : undefined;
}

function isObject(value: unknown): boolean {
  return typeof value === 'object' && value !== null;
}

/** Checks the fields of an operation. BAD_REQUEST. */
export function checkOperation(operation: Operation, level = HIGHEST_LEVEL): void {
  const shape = shapeOf(OPERATION_SHAPES, (operation as Operation | null | undefined)?.op);
  if (shape === undefined) {
    throw new HoldfastError('BAD_REQUEST', 'there is no such operation');
  }
  refuse(operation.op, wrongField(operation, shape, level));
  checkSteps(stepsOf(operation), level);
}

function checkSteps(steps: readonly BatchStep[], level: LevelInForce): void {
  for (const step of steps) {
    // Check this before recursing: nested batches could go as deep as the message is long.
    if (!isObject(step.operation) || !mayBeSentLater(step.operation))
      throw new HoldfastError('BAD_REQUEST', 'batch: there is no such step');
    checkOperation(step.operation, level);
  }
}

function stepsOf(operation: Operation): readonly BatchStep[] {
  if (operation.op === 'batch') return operation.steps;
  return operation.op === 'replay-intents' ? operation.batches.flatMap(({ steps }) => steps) : [];
}

const INTENT: ChecksOf<Intent> = {
  volume: whole(LIMITS.volumesMax, 1),
  ...intended,
  follows: optional(object({ command: optional(count), entry: count })),
};

/**
 * Decodes an entry of an intent log and checks its whole shape, which also bounds its depth. BAD_REQUEST.
 */
export function parseIntent(bytes: Uint8Array): Intent {
  const intent = decodeRequest<Intent>(bytes, 'the intent');
  refuse('intent', wrongField(intent, INTENT, HIGHEST_LEVEL));
  checkSteps(intent.steps, HIGHEST_LEVEL);
  // Nobody has checked whose chunk that would be.
  if (!intent.steps.every(hasItsBytes)) refuse('intent', 'names a chunk');
  return intent;
}

/** Whether a step contains all of its data, as each in an intent log must. */
export function hasItsBytes({ operation }: BatchStep): boolean {
  if (operation.op !== 'write-extents') return true;
  return operation.extents.every(({ source }) => source.kind !== 'chunk');
}

/** Describes all that a shard's log, the intent logs and queries may contain at a feature level. */
export function shardForms(level: number): Record<string, unknown> {
  const operations = formsOf(OPERATION_SHAPES, 'op', level);
  return {
    command: formOf(COMMAND, level),
    intent: formOf(INTENT, level),
    operations,
    steps: Object.keys(operations).filter((op) => mayBeSentLater({ op } as Operation)),
    views: formsOf(VIEW_SHAPES, 'view', level),
  };
}

/** Checks the fields of a view. BAD_REQUEST. */
export function checkView(view: View): void {
  const shape = shapeOf(VIEW_SHAPES, (view as View | null | undefined)?.view);
  if (shape === undefined) throw new HoldfastError('BAD_REQUEST', 'there is no such view');
  refuse(view.view, wrongField(view, shape, HIGHEST_LEVEL));
  if (OF_SNAPSHOTS.has(view.view) && view.at === undefined)
    throw new HoldfastError('BAD_REQUEST', `${view.view}: 'at' names a snapshot`);
}
