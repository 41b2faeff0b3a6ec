import type { ShownPeer } from '@holdfast/api/shapes/peer';
import type { ShownStatus } from '@holdfast/api/shapes/status';
import type { Epoch, PeerNumber, ShardId } from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { nodeLines } from '../status/peer-lines.ts';
import { statusLines } from './status.ts';

const told: ShownPeer = {
  number: 1 as PeerNumber,
  name: 'n1',
  grpcAddress: '10.0.0.1:7400',
  wireAddress: '10.0.0.1:7401',
  adminAddress: '10.0.0.1:7402',
  discoveryAddress: '',
  zone: 'rack-a',
  weight: 1,
  state: 'up',
  incarnation: 'i',
  epoch: 7,
  silentMs: 1_900,
  space: { totalBytes: 100 * 2 ** 30, freeBytes: 12.5 * 2 ** 30, usedBytes: 2 ** 30 },
  repair: { behindPartitions: 3, missingChunks: 40 },
};
const { epoch: _e, silentMs: _s, space: _p, repair: _r, ...record } = told;
const silent: ShownPeer = { ...record, number: 2 as PeerNumber, name: 'n2', state: 'down' };

const status: ShownStatus = {
  clusterId: 'c',
  clusterName: 'c',
  health: 'warning',
  reasons: [
    {
      code: 'peer.down',
      message: "peer 2 'n2' is down",
      fix: 'start it',
      severity: 'warning',
      subject: { kind: 'host', name: 'n2' },
    },
  ],
  work: [],
  reminders: [],
  builds: [],
  level: { current: 1, highest: 1, obstacles: [], pendingShards: [] },
  epoch: 7 as Epoch,
  answeredBy: 1 as PeerNumber,
  nodes: [told, silent],
  shards: [
    {
      shard: 0 as ShardId,
      leader: 1 as PeerNumber,
      term: 2,
      commit: 9,
      applied: 9,
      members: [1, 2] as PeerNumber[],
    },
  ],
  partitions: { settled: 16_384, moving: 0 },
  volumes: 4,
  schedules: [],
  backups: [],
  repositories: [],
  restores: [],
  leftVolumes: [],
  copyChanges: [],
};

describe('holdfast status', () => {
  it('shows what runs of backups, prunes and verifications, and what fails', () => {
    const due = { schedule: '0 * * * *', nextAt: '2026-11-23T21:00:00.000Z', failures: 0 };
    const progress = { files: 1, bytes: 2_048, bytesExpected: 4_096 };
    const running = { host: 'h2', since: '2026-11-23T20:00:00.000Z', progress };
    const backups = [
      { volume: 'a', isOverdue: true, job: { ...due, failures: 4, failure: 'no space' } },
      { volume: 'b', isOverdue: false, job: { ...due, running } },
      { volume: 'c', isOverdue: false, job: { ...due, waits: 'it is being filled' } },
    ];
    const verification = { at: '2026-11-23T20:00:00.000Z', readShare: 1, problems: 0 };
    const repositories = [
      {
        name: 'r',
        place: '/r',
        prune: { ...due, running: { host: 'h1', since: '' } },
        verification,
      },
    ];
    const lines = statusLines({ ...status, backups, repositories }, true);
    expect(lines.slice(-7)).toEqual([
      'VOLUME  OVERDUE AFTER  LAST  SIZE  SENT  VERIFIED  NEXT                      STATE',
      'a       none           none  -     -     no        2026-11-23T21:00:00.000Z  failed 4 times, overdue',
      'b       none           none  -     -     no        2026-11-23T21:00:00.000Z  runs on h2: 2 KiB of 4 KiB, ok',
      'c       none           none  -     -     no        2026-11-23T21:00:00.000Z  waits until the volume is filled, ok',
      '',
      'REPOSITORY  PRUNED  NEXT                      VERIFIED     NEXT  STATE',
      'r           never   2026-11-23T21:00:00.000Z  no schedule  -     0 problems, runs on h1',
    ]);
  });

  it('shows the last scheduled snapshot of each volume, and those that are late', () => {
    const due = { schedule: '0 * * * *', keep: 'hourly=24' };
    const made = { made: 'auto-2026-11-23T20-00Z', madeAt: '2026-11-23T20:00:01.000Z' };
    const schedules = [
      { volume: 'new', ...due, isLate: true },
      { volume: 'half', ...due, isLate: true, waits: 'it is being filled' },
      { volume: 'db', ...due, ...made, isLate: false, nextAt: '2026-11-23T21:00:00.000Z' },
    ];
    expect(statusLines({ ...status, schedules }, true).slice(-4)).toEqual([
      'VOLUME  SCHEDULE   LAST SNAPSHOT           MADE                      NEXT',
      'new     0 * * * *  none yet                -                         late',
      'half    0 * * * *  none yet                -                         late, waits until the volume is filled',
      'db      0 * * * *  auto-2026-11-23T20-00Z  2026-11-23T20:00:01.000Z  2026-11-23T21:00:00.000Z',
    ]);
    const many = Array.from({ length: 30 }, () => ({ volume: 'v', ...due, isLate: false }));
    expect(statusLines({ ...status, schedules: many }, true).at(-1)).toMatch(/and 10 more/);
  });

  it('shows how old the last backup of each volume is, and which are overdue', () => {
    const counts = { files: 3, bytes: 2_048, bytesRead: 40, bytesSent: 20, tookMs: 1_500 };
    const at = new Date(Date.now() - 2 * 3_600_000).toISOString();
    const last = { id: 'ab'.repeat(32), at, repository: '/r', ...counts };
    const verification = { at, readShare: 1, problems: 0 };
    const backups = [
      { volume: 'new', periodMs: 86_400_000, isOverdue: true },
      { volume: 'db', last, verification, isOverdue: false },
    ];
    expect(statusLines({ ...status, backups }, true).slice(-3)).toEqual([
      'VOLUME  OVERDUE AFTER  LAST     SIZE   SENT  VERIFIED    NEXT  STATE',
      'new     1d             none     -      -     no          -     overdue',
      'db      none           2 h ago  2 KiB  20 B  0 problems  -     ok',
    ]);
  });

  it('shows the volumes that are being filled from a backup', () => {
    const restores = [
      { volume: 'x', from: 'r:x', state: 'failed', since: '', trouble: 'no backup' },
      { volume: 'db', from: 'r:db@then', state: 'restoring', since: '', percent: 43, host: 'h1' },
    ] as const;
    expect(statusLines({ ...status, restores }, true).slice(-3)).toEqual([
      'VOLUME  FROM       STATE      DONE  ON',
      'x       r:x        failed     -     -',
      'db      r:db@then  restoring  43 %  h1',
    ]);
  });

  it('says what is wrong, each with what to do next, and the space and repair of each peer', () => {
    expect(statusLines(status)).toEqual([
      'cluster c: warning, 2 peers, 4 volumes',
      "  peer.down: peer 2 'n2' is down",
      '    next: start it',
      'space: 12.5 GiB of 100 GiB free on n1',
      'backups: none',
      '',
      'NODE  NAME  STATE  FREE      OF       BEHIND        MISSING',
      '1     n1    up     12.5 GiB  100 GiB  3 partitions  40 chunks',
      '2     n2    down   -         -        -             -',
    ]);
    expect(statusLines(status, true).slice(-4)).toEqual([
      'SHARD       LEADER  MEMBERS  TERM  COMMIT  APPLIED',
      '0 (system)  1       1,2      2     9       9',
      '',
      'map epoch 7, all partitions in place',
    ]);
  });
});

describe('holdfast status of a cluster with backups and a standby', () => {
  const backupOf = (volume: string, hours: number): ShownStatus['backups'][number] => {
    const at = new Date(Date.now() - hours * 3_600_000).toISOString();
    const counts = { files: 3, bytes: 2_048, bytesRead: 40, bytesSent: 20, tookMs: 1_500 };
    return { volume, isOverdue: false, last: { id: 'ab', at, repository: '/r', ...counts } };
  };
  const space = { totalBytes: 100 * 2 ** 30, freeBytes: 2 ** 33, usedBytes: 0 };
  const pace = { intervalMs: 60_000, bytesPerSecond: 0, isBehind: false, isSplitBrain: false };
  const healthy: ShownStatus = {
    ...status,
    health: 'ok',
    reasons: [],
    nodes: [told, { ...told, name: 'n2', space }, { ...told, name: 'w', isWitness: true }],
    backups: [backupOf('web', 1), backupOf('db', 5), { volume: 'new', isOverdue: false }],
    schedules: [{ volume: 'db', schedule: '0 * * * *', keep: 'hourly=24', isLate: false }],
    repositories: [{ name: 'r', place: '/r' }],
    mirrors: [{ name: 'shop', role: 'primary', volumes: [], lagMs: 40_000, ...pace }],
    trash: { volumes: 1, bytes: 1, unmeasured: 0, isSpaceLow: false },
  };

  it('is four lines while all is well', () => {
    expect(statusLines(healthy)).toEqual([
      'cluster c: ok, 3 peers, 4 volumes',
      'space: 20.5 GiB of 200 GiB free on 2 peers, least on n2 (8 GiB)',
      'backups: of 2 volumes, the oldest 5 h ago (db); none yet of 1 more',
      'mirror shop: primary here, the standby is 40 s behind',
    ]);
  });

  it.each([
    ['backup.missing', []],
    ['backup.overdue', ['VOLUME OVERDUE']],
    ['backup.failing', ['VOLUME OVERDUE', 'REPOSITORY PRUNED']],
    ['schedule.late', ['VOLUME SCHEDULE']],
    ['shard.behind', ['SHARD LEADER']],
    ['mirror.behind', ['MIRROR ROLE']],
    ['space.low', ['NODE NAME', 'trash: 1']],
  ] as const)('adds only what explains %s', (code, headings) => {
    const reasons = status.reasons.map((reason) => ({ ...reason, code }));
    const lines = statusLines({ ...healthy, reasons });
    const firstLines = lines.filter((_, index) => lines[index - 1] === '');
    expect(firstLines.map((line) => line.split(/ +/, 2).join(' '))).toEqual(headings);
  });

  it('does not say that there are no backups while nobody leads', () => {
    const shards = status.shards.map((shard) => ({ ...shard, leader: 0 }));
    expect(statusLines({ ...healthy, backups: [], shards })).toContain('backups: unknown');
  });
});

describe('holdfast node ls', () => {
  it('shows state, zone, epoch and when each peer was seen last, or that nobody could tell', () => {
    expect(nodeLines([told, { ...silent, silentMs: 7_300_000 }])).toEqual([
      'NODE  NAME  STATE  ZONE    EPOCH  LAST SEEN  ADDRESS',
      '1     n1    up     rack-a  7      1 s ago    10.0.0.1:7401',
      '2     n2    down   rack-a  -      2 h ago    10.0.0.1:7401',
    ]);
  });
});

it('does not call a trash empty whose volumes are not measured yet', () => {
  const oldest = { volume: 'db', until: 'Monday' };
  const said = (bytes: number, unmeasured: number): string | undefined =>
    statusLines(
      {
        ...status,
        trash: { volumes: 2, bytes, unmeasured, oldest, isSpaceLow: false },
      },
      true,
    ).at(-1);
  expect(said(0, 2)).toContain('2 volumes, not measured yet;');
  expect(said(2048, 1)).toContain('2 volumes, at least 2 KiB;');
  expect(said(2048, 0)).toContain('2 volumes, 2 KiB;');
});
