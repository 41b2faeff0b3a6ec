import {
  type ClusterMap,
  DEFAULT_POLICY,
  type Epoch,
  HoldfastError,
  type PeerNumber,
  type PeerState,
  type ShardId,
} from '@holdfast/protocol';
import type { AbsentData } from '@holdfast/repair';
import { describe, expect, it } from 'vitest';
import type { RepositoryStatus } from '../jobs/job-status.ts';
import type { BackupStatus } from '../jobs/overdue-backups.ts';
import type { ScheduleStatus } from '../jobs/schedule-metrics.ts';
import { describeCluster } from './describe.ts';
import type { LateMember } from './peer-answer.ts';
import type { ClusterStatus, PeerStatus } from './status.ts';

const GIB = 2 ** 30;

function peer(number: number, more: Partial<PeerStatus> & { state?: PeerState } = {}): PeerStatus {
  return {
    number: number as PeerNumber,
    name: `n${number}`,
    grpcAddress: `10.0.0.${number}:7400`,
    wireAddress: '',
    adminAddress: '',
    discoveryAddress: '',
    zone: '',
    weight: 1,
    state: 'up',
    incarnation: 'i',
    repair: { behindPartitions: 0, missingChunks: 0 },
    space: { totalBytes: 100 * GIB, freeBytes: 50 * GIB, usedBytes: 50 * GIB },
    ...more,
  };
}

function look(...peers: readonly PeerStatus[]): ClusterStatus {
  return lookWith([], ...peers);
}

function lookWith(
  schedules: readonly ScheduleStatus[],
  ...peers: readonly PeerStatus[]
): ClusterStatus {
  return lookAt({ schedules, peers });
}

function lookAt({
  schedules = [],
  backups = [],
  repositories = [],
  restores = [],
  copyChanges = [],
  peers = [peer(1), peer(2), peer(3)],
  refusal,
  behind = [],
  silent = [],
  missedBy,
  absentData = [],
  shards = [],
  ...more
}: Pick<
  Parameters<typeof describeCluster>[0],
  | 'knownVolumes'
  | 'leftVolumes'
  | 'hiddenVolumes'
  | 'isDataUnchecked'
  | 'reportedWorkers'
  | 'conflicts'
> & {
  readonly shards?: ClusterStatus['shards'];
  readonly absentData?: readonly AbsentData[];
  readonly silent?: readonly PeerNumber[];
  readonly missedBy?: string;
  readonly behind?: readonly LateMember[];
  readonly refusal?: HoldfastError;
  readonly schedules?: readonly ScheduleStatus[];
  readonly backups?: readonly BackupStatus[];
  readonly repositories?: readonly RepositoryStatus[];
  readonly restores?: ClusterStatus['restores'];
  readonly copyChanges?: ClusterStatus['copyChanges'];
  readonly peers?: readonly PeerStatus[];
}): ClusterStatus {
  const map: ClusterMap = {
    clusterId: 'c',
    epoch: 1 as Epoch,
    peers,
    shards: [],
    partitions: [],
    revoked: [],
  };
  return describeCluster({
    ...more,
    behind,
    silent,
    missedBy,
    absentData,
    clusterName: 'c',
    self: 1 as PeerNumber,
    map,
    peers,
    shards,
    volumes: 0,
    schedules,
    backups,
    repositories,
    restores,
    copyChanges,
    refusal,
  });
}

describe('the health of a cluster', () => {
  it('advises a host that is refused for the date to check the clocks, and to empty nothing', () => {
    const refusal = new HoldfastError('FORBIDDEN', undefined, { detail: { isByDate: true } });
    const [reason] = lookAt({ refusal }).reasons;
    expect(reason?.fix).toContain('check the clocks');
    expect(reason?.fix).not.toMatch(/empty|delete/);
  });

  it('is an error when data is absent with a peer, and advises only to start it', () => {
    const { health, reasons } = lookAt({
      peers: [peer(1), peer(2), peer(3, { state: 'out' })],
      absentData: [{ name: 'v', state: 'ready', bytes: GIB }],
    });
    expect(health).toBe('error');
    expect(reasons[0]?.message).toContain("1 GiB of volume 'v'");
    for (const { fix } of reasons) expect(fix).toMatch(/^start n3(?!.*node replace)/);
  });

  it('advises to start neither a peer that a fork has left behind nor one that is slow', () => {
    const absentData = [{ name: 'v', state: 'ready', bytes: GIB, wayBack: ['v@s'] }] as const;
    const subject = { kind: 'host', name: 'n3' } as const;
    const fork = {
      code: 'history.forked',
      severity: 'error',
      subject,
      message: '',
      fix: '',
    } as const;
    const fixWith = (third: Partial<PeerStatus>, conflicts: (typeof fork)[] = []) => {
      const peers = [peer(1), peer(2), peer(3, { state: 'down', ...third })];
      const { reasons } = lookAt({ peers, absentData, conflicts });
      return reasons.find(({ code }) => code === 'data.absent')?.fix;
    };
    expect(fixWith({}, [fork])).toMatch(/^as for history.forked, export the files on n3(?!.*lost)/);
    expect(fixWith({ isSlow: true })).toMatch(/^wait for or relieve n3/);
  });

  it('is a warning when only a volume in the trash is damaged, and advises to delete that', () => {
    const { health, reasons } = lookAt({
      absentData: [{ name: 'v', state: 'trashed', bytes: GIB }],
    });
    expect(health).toBe('warning');
    expect(reasons).toMatchObject([
      { code: 'data.lost', fix: expect.stringMatching(/^if .*'holdfast trash empty v'$/) },
    ]);
  });

  it('is a warning while a worker of a driver keeps failing, however many peers tell of it', () => {
    const told = { host: 'web', name: 'volume-names', failures: 3, failure: 'no way' };
    expect(lookAt({ reportedWorkers: [told, { ...told, failures: 4 }] }).reasons).toMatchObject([
      { code: 'worker.failing', severity: 'warning', subject: { name: 'web' } },
    ]);
  });

  it('advises to make space for a repair that has none', () => {
    const repair = { behindPartitions: 1, missingChunks: 9, isFull: true } as const;
    expect(lookAt({ peers: [peer(1), peer(2), peer(3, { repair })] }).reasons).toMatchObject([
      { code: 'repair.behind', fix: expect.stringContaining('give n3 more space') },
    ]);
  });

  it('is an error when data is absent although all peers run', () => {
    const absentData = [{ name: 'v', state: 'ready', bytes: GIB }] as const;
    expect(lookAt({ absentData })).toMatchObject({
      health: 'error',
      reasons: [{ code: 'data.lost' }],
    });
  });

  it('is ok while three peers are up with all their copies and space', () => {
    expect(look(peer(1), peer(2), peer(3))).toMatchObject({ health: 'ok', reasons: [] });
  });

  it('is an error only when no member of a shard is left to fetch its metadata from', () => {
    const [shard, members] = [1 as ShardId, [1, 2, 3] as PeerNumber[]];
    const shards = [{ shard, members, leader: 3 }] as unknown as ClusterStatus['shards'];
    const lost = members.map((number) => peer(number, { metadata: { fetching: [shard] } }));
    expect(lookAt({ shards, peers: lost.with(2, peer(3)) }).health).toBe('warning');
    expect(lookAt({ shards, peers: lost })).toMatchObject({
      health: 'error',
      reasons: [{ code: 'shard.lost' }],
    });
  });

  it('does not advise to empty a failed disk when others have failed too', () => {
    const failed = { state: 'draining', diskFailure: 'EIO' } as const;
    const { reasons } = look(peer(1, failed), peer(2, failed), peer(3));
    const advice = reasons.map(({ fix }) => fix).join();
    expect(advice).toContain('keep this disk');
    expect(advice).not.toMatch(/replace|nothing/);
  });

  it.each([
    ['down', { state: 'down' }, 'peer.down', /or Holdfast there/],
    ['being emptied', { state: 'draining' }, 'peer.draining', /nothing/],
    ['broken', { diskFailure: 'EIO' }, 'disk.failed', /replace the disk/],
    [
      'behind with partitions',
      { repair: { behindPartitions: 1, missingChunks: 0 } },
      'repair.behind',
      /nothing/,
    ],
    [
      'without some chunks',
      { repair: { behindPartitions: 0, missingChunks: 1 } },
      'repair.behind',
      /nothing/,
    ],
    [
      'too full for writing behind',
      { space: { totalBytes: 6 * GIB, freeBytes: 0.9 * GIB, usedBytes: 0 } },
      'space.low',
      /--capacity/,
    ],
    [
      'nearly full',
      { space: { totalBytes: 100 * GIB, freeBytes: 4 * GIB, usedBytes: 0 } },
      'space.low',
      /--capacity/,
    ],
  ] as const)('is a warning with a way out while one is %s', (_what, more, code, fix) => {
    expect(look(peer(1), peer(2), peer(3, more))).toMatchObject({
      health: 'warning',
      reasons: [{ code, fix: expect.stringMatching(fix) }],
    });
  });

  it('is a warning while a schedule of snapshots is late, with why', () => {
    const one = { volume: 'db', schedule: '0 * * * *', keep: 'last=1', isLate: true };
    const madeAt = '2026-11-23T20:00:00.000Z';
    const late = { ...one, madeAt, failure: 'no space' };
    const peers = [peer(1), peer(2), peer(3)];
    expect(lookWith([late, { ...one, isLate: false }], ...peers)).toMatchObject({
      health: 'warning',
      reasons: [
        {
          code: 'schedule.late',
          message: expect.stringMatching(/'db' .* since 2026-11-23T20.* two were due: no space/),
          fix: expect.stringMatching(/snapshot ls db/),
        },
      ],
    });
    const { reasons } = lookWith(
      Array.from({ length: 10 }, () => one),
      ...peers,
    );
    expect(reasons.map(({ message }) => message)).toHaveLength(9);
    expect(reasons.at(-1)?.message).toBe('and 2 more volumes');
  });

  it('stays healthy, with a reminder, while a volume that is being moved in misses its snapshots', () => {
    const schedules = [{ volume: 'db', schedule: '0 * * * *', keep: 'last=1', isLate: true }];
    const status = lookAt({
      schedules,
      leftVolumes: [{ volume: 'db', why: 'moving', isMove: true }],
    });
    expect(status).toMatchObject({ health: 'ok', reasons: [] });
    expect(status.reminders.map(({ code }) => code)).toContain('volume.moving-in');
  });

  it('is a warning while a backup is overdue, or the backups are damaged', () => {
    const counts = { files: 3, bytes: 900, bytesRead: 40, bytesSent: 20, tookMs: 1_500 };
    const last = {
      id: 'ab'.repeat(32),
      at: '2026-11-23T20:00:00.000Z',
      repository: '/r',
      ...counts,
    };
    const verification = { at: '2026-11-24T02:00:00.000Z', readShare: 1, problems: 3 };
    const { health, reasons } = lookAt({
      backups: [
        { volume: 'db', periodMs: 60_000, last, isOverdue: true },
        { volume: 'new', periodMs: 60_000, isOverdue: true },
        { volume: 'bad', last, verification, isOverdue: false },
        { volume: 'good', last, verification: { ...verification, problems: 0 }, isOverdue: false },
      ],
    });
    expect(health).toBe('warning');
    expect(reasons).toMatchObject([
      { code: 'backup.overdue', message: expect.stringMatching(/'db' .* since 2026-11-23T20/) },
      { code: 'backup.overdue', fix: expect.stringMatching(/backup create new/) },
      { code: 'backup.damaged', message: expect.stringMatching(/'bad' at \/r have 3 problems/) },
    ]);
  });

  it('names the repository in each command that it advises for backups', () => {
    const counts = { files: 3, bytes: 900, bytesRead: 40, bytesSent: 20, tookMs: 1_500 };
    const at = '2026-11-23T20:00:00.000Z';
    const lastAt = (repository: string) => ({ id: 'ab'.repeat(32), at, repository, ...counts });
    const verification = { at, readShare: 1, problems: 3 };
    const { reasons } = lookAt({
      repositories: [
        { name: 'first', place: '/first' },
        { name: 'second', place: '/second', verification },
      ],
      backups: [
        { volume: 'new', isOverdue: true },
        { volume: 'scheduled', repository: 'second', last: lastAt('/first'), isOverdue: true },
        { volume: 'manual', last: lastAt('/second'), isOverdue: true },
        { volume: 'bad', last: lastAt('/other'), verification, isOverdue: false },
      ],
    });
    expect(reasons.map(({ command }) => command)).toEqual([
      'holdfast backup create new --repo first',
      'holdfast backup create scheduled --repo second',
      'holdfast backup create manual --repo second',
      'holdfast backup verify --repo /other',
      'holdfast backup verify --repo second',
    ]);
    expect(reasons.at(-1)?.fix).toContain("'holdfast backup repo repair --repo second'");
  });

  it('is a warning while a volume could not be filled from its backup, not while it is being filled', () => {
    const going = {
      volume: 'db',
      from: 'r:db',
      state: 'restoring',
      since: '',
      percent: 4,
    } as const;
    expect(lookAt({ restores: [going] })).toMatchObject({ health: 'ok', restores: [going] });
    const failed = {
      volume: 'x',
      from: 'r:x',
      state: 'failed',
      since: '',
      trouble: 'no backup',
    } as const;
    const { health, reasons } = lookAt({ restores: [failed, going] });
    expect(health).toBe('warning');
    expect(reasons).toMatchObject([
      { code: 'volume.restore-failed', message: expect.stringMatching(/'x' .* r:x: no backup/) },
    ]);
    // Without a trash, what the restore has left in it stands in the way otherwise.
    expect(reasons[0]?.fix).toContain("'holdfast volume rm --force x'");
  });

  it('says nothing of a peer that told nothing but that it is down', () => {
    const { repair: _, space: __, ...silent } = peer(3, { state: 'down' });
    expect(look(peer(1), peer(2), silent).reasons.map(({ code }) => code)).toEqual(['peer.down']);
  });

  it('is a warning when backups by schedule fail again and again, or a repository is damaged', () => {
    const job = { schedule: '0 * * * *', failures: 2, failure: 'no space' };
    const verification = { at: '2026-01-01T00:00:00.000Z', readShare: 1, problems: 0 };
    const lookFor = (failures: number, problems: number): ClusterStatus => {
      const backups = [{ volume: 'v', isOverdue: false, job: { ...job, failures } }];
      const found = { ...verification, problems };
      const repositories = [
        { name: 'r', place: '/r', verify: { ...job, failures }, verification: found },
      ];
      return lookAt({ backups, repositories });
    };
    expect(lookFor(2, 0)).toMatchObject({ health: 'ok' });
    expect(lookFor(3, 1).reasons).toMatchObject(
      [
        { code: 'backup.failing', message: /volume 'v' failed 3 times, the last time: no space/ },
        { code: 'backup.failing', message: /verification of repository 'r'/ },
        { code: 'backup.damaged', message: /repository 'r' has 1 problems/ },
      ].map((reason) => ({ ...reason, message: expect.stringMatching(reason.message) })),
    );
  });
});

it('names a peer that is behind with metadata once, unless it is down', () => {
  const behind = [2, 2, 3].map((number) => ({ shard: 4, peer: number }) as LateMember);
  const { reasons } = lookAt({ behind, peers: [peer(1), peer(2), peer(3, { state: 'down' })] });
  expect(reasons.map(({ message }) => message)).toEqual([
    "peer 3 'n3' is down",
    "peer 2 'n2' is behind with the metadata of shard 4",
  ]);
});

it('is not ok while a peer that counts as up does not answer', () => {
  const status = lookAt({ silent: [2 as PeerNumber] });
  expect(status).toMatchObject({ health: 'warning', reasons: [{ code: 'peer.silent' }] });
  expect(status.reasons[0]).toMatchObject({
    message: "peer 2 'n2' is listed as up, but n1 gets no answer from it at 10.0.0.2:7400",
    fix: expect.stringContaining('on n2 once with HOLDFAST_ADDRESS'),
  });
});

it('names its own address when another peer gets no answer there', () => {
  expect(lookAt({ missedBy: 'n3' }).reasons).toMatchObject([
    { message: "peer 1 'n1' is listed as up, but n3 gets no answer from it at 10.0.0.1:7400" },
  ]);
});

it('blames a leader that cannot be reached before the peers that it does not hear', () => {
  const members = [1, 2, 3] as PeerNumber[];
  const shards = [{ shard: 0, members, leader: 2 }] as unknown as ClusterStatus['shards'];
  const peers = [peer(1, { state: 'down' }), peer(2), peer(3, { state: 'down' })];
  const { reasons } = lookAt({ shards, peers, silent: members.slice(1) });
  expect(reasons.map(({ code }) => code)).toEqual(['peer.silent', 'peer.down', 'peer.down']);
  for (const { fix } of reasons.slice(1)) expect(fix).toMatch(/^check n2 first/);
});

it('is not ok while synced writes are on too few voters', () => {
  const members = [1, 2, 3] as PeerNumber[];
  const one = 1 as PeerNumber;
  const shard = { shard: 1 as ShardId, leader: one, term: 1, commit: 1, applied: 1, members };
  const { reasons } = lookAt({ shards: [{ ...shard, stillNeeded: [one] }] });
  expect(reasons.map(({ code }) => code)).toEqual(['synced.thin']);
});

it('names at each shard the members that are behind with it', () => {
  const members = [1, 2, 3] as PeerNumber[];
  const shards = ([0, 1] as ShardId[]).map((shard) => ({
    shard,
    leader: 0 as const,
    term: 1,
    commit: 1,
    applied: 1,
    members,
  }));
  const status = lookAt({ shards, behind: [{ shard: 1, peer: 3 } as LateMember] });
  expect(status.shards.map(({ behind }) => behind)).toEqual([undefined, [3]]);
});

describe('an error names the volumes', () => {
  const shard = 1 as ShardId;
  const knownVolumes = [
    { name: 'single', shard, attachedTo: [], policy: { ...DEFAULT_POLICY, minReplicas: 1 } },
    { name: 'usual', shard: 2 as ShardId, attachedTo: ['n3'], policy: DEFAULT_POLICY },
  ];

  it('whose only copy may be down, until a search has found all their data', () => {
    const input = { knownVolumes, peers: [peer(1), peer(2), peer(3, { state: 'down' })] };
    expect(lookAt({ ...input, isDataUnchecked: true }).reasons[0]).toMatchObject({
      code: 'data.absent',
      severity: 'error',
      volumes: ['single'],
    });
    expect(lookAt(input).health).toBe('warning');
  });

  it('that are attached where the mount is down', () => {
    const peers = [peer(1), peer(2), peer(3, { parts: [{ name: 'mount', state: 'down' }] })];
    expect(lookAt({ knownVolumes, peers }).reasons).toMatchObject([
      { code: 'part.down', severity: 'error', volumes: ['usual'] },
    ]);
  });

  it('that a local volume hides, once for each host', () => {
    const hidden = { volume: 'usual', host: 'n2', container: 'db' };
    const hiddenVolumes = [hidden, hidden, { ...hidden, volume: 'removed' }];
    expect(lookAt({ knownVolumes, hiddenVolumes }).reasons).toMatchObject([
      {
        severity: 'error',
        message: expect.stringMatching(/'usual' on host 'n2': container 'db' has other files/),
        fix: expect.stringContaining("'docker volume rm usual'"),
      },
    ]);
  });

  it.each([
    [{ isSlow: true }, [2, 3], false],
    [{ isSlow: true, state: 'down' }, [2, 3], false],
    [{}, [3], false],
    [{}, [2, 3], true],
  ] as const)(
    'of a shard without a leader; beside a peer %j, with %j silent, it advises recovery: %s',
    (more, silent, does) => {
      const members = [1, 2, 3] as PeerNumber[];
      const shards = [{ shard, leader: 0 as const, term: 1, commit: 1, applied: 1, members }];
      const peers = [peer(1, { epoch: 1 }), peer(2, more), peer(3)];
      const { reasons } = lookAt({
        knownVolumes,
        shards,
        peers,
        silent: [...silent] as PeerNumber[],
      });
      expect(reasons[0]).toMatchObject({ code: 'shard.leaderless', volumes: ['single'] });
      expect(reasons.some(({ fix }) => /recover|replace/.test(fix))).toBe(does);
    },
  );

  it('of all shards without a quorum in one reason, with the hosts to start', () => {
    const members = [1, 2, 3] as PeerNumber[];
    const shards = [0, 1, 2].map((number) => ({
      shard: number as ShardId,
      leader: 0 as const,
      term: 1,
      commit: 1,
      applied: 1,
      members,
    }));
    const { reasons } = lookAt({ knownVolumes, shards, silent: members.slice(1) });
    expect(reasons.filter(({ severity }) => severity === 'error')).toMatchObject([
      {
        code: 'shard.leaderless',
        message: 'I/O is blocked on all volumes: shards 0, 1, 2 have no leader without n2, n3',
        fix: expect.stringMatching(/^start n2, n3,/),
      },
    ]);
  });
});
