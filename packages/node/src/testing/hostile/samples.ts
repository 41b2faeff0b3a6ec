/** Messages that are well-formed: of a method without one, nothing but refusals is seen. */
import { LoadMeter } from '@holdfast/history/reports/load-meter';
import { RPC } from '@holdfast/rpc';

const SESSION = 'f'.repeat(16);
const QUESTION = '00000000-0000-4000-8000-000000000000';
const CHUNK = `0001${'ab'.repeat(6)}0000000000000001`;
const PLACE = { parent: 1, name: 'name' };
const OWNER = { mode: 0o644, uid: 0, gid: 0 };
const QUOTAS = { quotaBytes: 0, quotaInodes: 0 };
const LOCK = { family: 'posix', type: 'read', start: 0, end: 10, owner: '1', pid: 1 };
const chunk = { kind: 'chunk', chunk: CHUNK, chunkOffset: 0, chunkLength: 10 };
const inline = { kind: 'inline', bytes: new Uint8Array(10) };
const extents = [chunk, inline, { kind: 'zero', allocated: true }].map((source, i) => ({
  offset: 10 * i,
  length: 10,
  source,
}));
const HOW = { append: false, killPrivileges: false };
const FILE = { kind: 'file', ...OWNER, rdev: 0, target: '', exclusive: false };

const OPERATIONS: readonly object[] = [
  { op: 'open-session', host: 'hostile' },
  { op: 'create', ...PLACE, ...FILE },
  { op: 'create', ...PLACE, ...FILE, name: 'directory', kind: 'directory' },
  { op: 'link', ino: 2, parent: 1, name: 'link' },
  { op: 'unlink', ...PLACE },
  { op: 'rmdir', parent: 1, name: 'directory' },
  { op: 'rename', ...PLACE, newParent: 1, newName: 'other', flag: 'exchange' },
  { op: 'set-attributes', ino: 2, mode: 1, uid: 1, gid: 1, size: 9, atime: 1n, mtime: 'now' },
  { op: 'write-extents', ino: 2, extents, ...HOW },
  { op: 'write-extents', ino: 2, extents: extents.slice(1), ...HOW, append: true },
  { op: 'fallocate', ino: 2, mode: 'punch', keepSize: true, offset: 0, length: 100 },
  { op: 'set-xattr', ino: 2, name: 'user.a', value: new Uint8Array(3), mode: 'set' },
  { op: 'remove-xattr', ino: 2, name: 'user.a' },
  { op: 'note-accesses', accesses: [{ ino: 2, readNs: 1n }] },
  { op: 'set-lock', ino: 2, lock: LOCK },
  { op: 'release-locks', ino: 2, family: 'posix', owner: '1' },
  { op: 'release-orphans', inos: [2] },
  { op: 'create-snapshot', name: 'snapshot' },
  { op: 'remove-snapshot', name: 'snapshot' },
  { op: 'acquire-delegation', mode: 'read' },
  { op: 'return-delegation' },
  { op: 'set-access', access: 'single', attached: ['h1'] },
  { op: 'attach-volume', host: 'h1' },
  { op: 'enter-volume', of: SESSION },
  { op: 'leave-volume' },
  { op: 'use-alone' },
  { op: 'stop-caching', ino: 1, isTree: true },
  { op: 'resume-caching', ino: 1 },
  { op: 'snapshot-before-outage', outage: 1 },
  { op: 'acknowledge-rollback' },
  { op: 'close-session' },
  { op: 'init-volume', name: 'v', ...OWNER, ...QUOTAS },
  { op: 'expire-session', expired: SESSION },
  { op: 'note-absence', of: SESSION, isAway: true },
  { op: 'reclaim', keys: [new Uint8Array(9)] },
];

const VIEWS: readonly object[] = [
  { view: 'lookup', ...PLACE },
  { view: 'attributes', ino: 1 },
  { view: 'read-directory', ino: 1, after: 0, count: 10 },
  { view: 'read-link', ino: 2 },
  { view: 'xattr', ino: 2, name: 'user.a' },
  { view: 'xattr-names', ino: 2 },
  { view: 'extents', ino: 2, offset: 0, length: 100 },
  { view: 'data-ranges', ino: 2, offset: 0, length: 4096 },
  { view: 'seek', ino: 2, offset: 0, whence: 'data' },
  { view: 'test-lock', ino: 2, lock: LOCK },
  { view: 'wait-for-lock', ino: 2, lock: LOCK, waitedMs: 0 },
  { view: 'changes', after: 0, withinMs: 100 },
  { view: 'open-for-writing', writer: SESSION, inos: [2] },
  { view: 'peek', names: [PLACE], inos: [2] },
  { view: 'peek-directory', directory: 1, after: 0 },
  { view: 'peek-path', directory: 1 },
  { view: 'space' },
  { view: 'chunk-users', after: '' },
  { view: 'shared-memory', ino: 2 },
  { view: 'stored-bytes' },
  { view: 'generation' },
  { view: 'parent', ino: 1 },
  { view: 'snapshots', after: 0, count: 10 },
  { view: 'snapshot-space', at: 1 },
  { view: 'difference', from: 1, after: '', count: 10 },
  { view: 'changed-ranges', ino: 2, from: 1, offset: 0, count: 10 },
  { view: 'known-chunks', chunks: [CHUNK] },
  { view: 'ended-sessions', sessions: [SESSION] },
  { view: 'chunks', after: '', count: 10 },
  { view: 'base-records', at: 1, by: 2, keys: [new Uint8Array(9)] },
  { view: 'base-range', at: 1, by: 2, from: new Uint8Array(1), to: new Uint8Array(9), count: 10 },
];

const VOLUME = 'hostile';
const BY = { volume: 1, by: 'worker' };
const TOKEN = '00000000-0000-4000-8000-000000000000';
const AT = '2026-01-01T00:00:00.000Z';
const counted = { files: 1, bytes: 1 };
const BACKUP = { id: 'ab'.repeat(32), at: AT, repository: 'r', ...counted };

const REPORT = {
  source: 'mount',
  load: new LoadMeter().take(),
  containers: [{ volume: VOLUME, name: 'c', service: 's' }],
  events: [{ id: 'i', at: AT, count: 1, kind: 'mount.served', level: 'info', text: 't' }],
};

/** Of the framed protocol: method and header. */
export interface Sample {
  readonly method: string;
  readonly header: object;
  readonly body?: Uint8Array;
}

const OF_STORES: readonly Sample[] = [
  { method: 'chunk.digest', header: { instance: '', version: 0 } },
  { method: 'chunk.space', header: {} },
  { method: 'bucket.boot', header: {} },
  { method: 'bucket.stubs', header: { prefix: '00', after: CHUNK } },
];

const HOOK_RUN = { id: TOKEN, volume: VOLUME, state: 'done', failure: 'f' };
const OF_DRIVERS: readonly Sample[] = [
  { method: 'registry.kubernetes-claim', header: { volume: 1, name: 'a/b', boundAs: 'pvc-1' } },
  { method: 'registry.projects-note', header: { name: 'v', projects: ['shop'] } },
  {
    method: 'registry.lock-note',
    header: { name: 'r', place: 's3:store/bucket', lockedUntil: AT },
  },
  { method: 'registry.group-run-note', header: { volumes: [1], failure: 'why' } },
  { method: 'registry.hooks-ask', header: { id: TOKEN, volume: 1, step: 'hold' } },
  { method: 'registry.hooks-poll', header: { host: 'h1', driver: TOKEN, runs: [HOOK_RUN] } },
];

const OF_SNAPSHOTS: readonly Sample[] = [
  { method: 'registry.snapshot-create', header: { volume: VOLUME, name: 's', timeNs: 1n } },
  { method: 'registry.snapshot-group', header: { volumes: [{ volume: VOLUME }], name: 'g' } },
  { method: 'registry.snapshot-since', header: { volume: VOLUME } },
  { method: 'registry.snapshots', header: { volume: VOLUME } },
  { method: 'registry.snapshot-measure', header: { volume: VOLUME, name: 's' } },
  {
    method: 'registry.snapshot-rollback',
    header: { volume: VOLUME, name: 's', force: true, timeNs: 1n },
  },
  { method: 'registry.snapshot-remove', header: { volume: VOLUME, name: 's' } },
];

const OF_RESTORES: readonly Sample[] = [
  { method: 'registry.restore-claim', header: { ...BY, host: 'h' } },
  { method: 'registry.restore-note', header: { ...BY, progress: counted } },
  { method: 'registry.restore-done', header: { volume: BY.volume, backupId: 'ab'.repeat(32) } },
  { method: 'registry.restore-mark', header: { volume: BY.volume, restore: 'ab', kept: 's' } },
  { method: 'registry.restore-unmark', header: { volume: BY.volume, restore: 'ab' } },
  { method: 'registry.restore-end', header: { ...BY, outcome: 'done' } },
  { method: 'registry.restore-policy', header: { ...BY, policy: { quotaBytes: 1 } } },
];

/** Samples of the framed protocol; a method has one or more. */
export function wireSamples(volume: number): readonly Sample[] {
  const command = { v: 1, session: SESSION, sequence: 1, answeredBelow: 0, timeNs: 1n, volume };
  const log = { shard: 1, session: SESSION, epoch: 1 };
  const reports = [{ job: { kind: 'backup', volume: 1 }, due: AT, progress: counted }];
  const on = (method: string, header: object, body?: Uint8Array): Sample =>
    body === undefined ? { method, header } : { method, header, body };
  return [
    ...OPERATIONS.map((operation) =>
      on('meta.execute', { shard: 1, command: { ...command, operation } }),
    ),
    ...VIEWS.map((view) => on('meta.view', { shard: 1, session: SESSION, volume, view })),
    on('meta.keepalive', { shard: 1, session: SESSION, hasSuccessor: false }),
    on('meta.answer', { shard: 1, session: SESSION, question: QUESTION, isUsed: true }),
    on('intents.open', log),
    on('chunk.write', { chunk: CHUNK, epoch: 1, copies: 1 }, new Uint8Array(10)),
    on('chunk.forwarded', { chunk: CHUNK, to: 2 }),
    on('chunk.read', { chunk: CHUNK, offset: 0, length: 10 }),
    on('chunk.fetch', { chunk: CHUNK, offset: 0, length: 10 }),
    on('chunk.part', { chunk: CHUNK, offset: 0, length: 10 }),
    on('chunk.claim', { chunk: CHUNK, epoch: 1, token: 'run', readData: true }),
    on('chunk.exchange', { chunk: CHUNK, epoch: 1, token: 'run', to: 3 }, new Uint8Array(10)),
    on('chunk.place', { chunk: CHUNK }),
    on('chunk.list', { partition: 1, after: '', count: 10 }),
    ...['kept', 'used', 'delete'].map((name) => on(`chunk.${name}`, { chunks: [CHUNK] })),
    on('chunk.check', { chunks: [CHUNK], readData: true }),
    on('chunk.repair', { chunks: [{ chunk: CHUNK, length: 10, holders: [2] }] }),
    ...OF_STORES,
    on('history.report', REPORT),
    on('registry.map', { sinceEpoch: 0 }),
    on('registry.volumes', {}),
    on('registry.volume', { name: VOLUME }),
    on('registry.volume-create', { name: 'other', policy: { quotaBytes: 1, mode: 0o755 } }),
    on('registry.volume-remove', { name: 'other', force: true }),
    on('registry.trash', {}),
    on('registry.revision', {}),
    on('registry.volume-attach', { name: VOLUME, host: 'h' }),
    on('registry.volume-detach', { name: VOLUME, host: 'h', use: 1 }),
    on('registry.status', {}),
    ...OF_SNAPSHOTS,
    on('registry.backup-note', {
      volume: 1,
      backup: { ...BACKUP, bytesRead: 1, bytesSent: 1, tookMs: 1 },
    }),
    on('registry.backup-forget', { volume: 1, backupId: BACKUP.id }),
    on('registry.database-note', { name: 'v', database: 'MySQL' }),
    on('registry.populate-claim', { name: 'v', host: 'h1', token: TOKEN }),
    on('registry.populate-release', { name: 'v', token: TOKEN }),
    on('registry.images-poll', { host: 'h1', volumes: [1], known: [TOKEN], met: [TOKEN] }),
    ...OF_DRIVERS,
    on('registry.repositories', {}),
    on('registry.verification-note', {
      repository: 'r',
      verification: { at: AT, readShare: 1, problems: 0 },
    }),
    on('registry.settings', {}),
    ...OF_RESTORES,
    on('registry.mirror-describe', {}),
    on('registry.mirror-exchange', {
      side: { clusterId: 'ab'.repeat(16), role: 'standby', problem: '' },
    }),
    on('registry.mirror-take', { worker: 'w', holding: ['m'] }),
    on('registry.mirror-note', { name: 'm', token: 't', note: { kind: 'problem', problem: '' } }),
    on('registry.repository-access', { name: 'r' }),
    on('registry.job-take', { worker: 'w', host: 'h', running: [] }),
    on('registry.job-renew', { worker: 'w', reports }),
    on('registry.job-end', { worker: 'w', job: { kind: 'prune', repository: 'r' }, due: AT }),
  ];
}

function registryCommand(change: object): object {
  return { v: 1, id: 'id', time: AT, change };
}

const FACTS = {
  grpcAddress: '127.0.0.1:1',
  wireAddress: '127.0.0.1:2',
  adminAddress: '127.0.0.1:3',
  discoveryAddress: '',
  zone: 'z',
  weight: 1,
  incarnation: 'i',
};

/** Samples of the control calls. */
export function controlSamples(volume: number): readonly Sample[] {
  const at = { shard: 1, volume };
  return [
    {
      method: RPC.join,
      header: { token: 't', request: 'r', role: 'node', name: 'n', facts: { name: 'n', ...FACTS } },
    },
    { method: RPC.renew, header: { request: 'r' } },
    { method: RPC.authority, header: {} },
    { method: RPC.heartbeat, header: FACTS },
    { method: RPC.map, header: { sinceEpoch: 0 } },
    { method: RPC.twin, header: {} },
    { method: RPC.view, header: { view: 'volume', name: VOLUME } },
    { method: RPC.execute, header: { command: registryCommand({ op: 'revoke-token', id: 'i' }) } },
    { method: RPC.callBack, header: {} },
    { method: RPC.run, header: { ...at, operation: { op: 'create-snapshot', name: 's' } } },
    { method: RPC.look, header: { ...at, view: { view: 'attributes', ino: 1 } } },
    { method: RPC.pause, header: { ...at, timeNs: 1n, to: { step: 'cancel' } } },
    { method: RPC.figures, header: { about: 'usage', shard: 1, volumes: [1] } },
    { method: RPC.repository, header: { place: 'azure:unknown:/', ids: [] } },
    { method: RPC.disk, header: {} },
    { method: RPC.tiers, header: { shard: 1, number: 1 } },
    { method: RPC.shards, header: {} },
    { method: RPC.digests, header: {} },
    { method: RPC.survey, header: {} },
    { method: RPC.report, header: REPORT },
    { method: RPC.history, header: { ask: 'history', volume: VOLUME, sinceMs: 0, points: 10 } },
    { method: RPC.history, header: { ask: 'events', sinceMs: 0, untilMs: 1, after: 0, limit: 10 } },
    { method: RPC.history, header: { ask: 'slots', subject: 'host/n1', sinceMs: 0 } },
  ];
}
