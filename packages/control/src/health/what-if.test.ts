import type {
  Epoch,
  PartitionPlacement,
  PeerNumber,
  ShardId,
  VolumeRecord,
} from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import type { ShardStatus } from './peer-answer.ts';
import type { PeerStatus } from './status.ts';
import { type Forecast, peersNamed, whatIf } from './what-if.ts';

const GIB = 2 ** 30;
const numbers = (digits: string): PeerNumber[] => Array.from(digits, Number) as PeerNumber[];

function peer(number: PeerNumber, more: Partial<PeerStatus> = {}): PeerStatus {
  return {
    number,
    name: `h${number}`,
    grpcAddress: '',
    wireAddress: '',
    adminAddress: '',
    discoveryAddress: '',
    zone: `h${number}`,
    weight: 1,
    state: 'up',
    incarnation: '',
    epoch: 1,
    space: { totalBytes: 100 * GIB, freeBytes: 70 * GIB, usedBytes: 30 * GIB },
    ...more,
  };
}

interface Setting {
  readonly peers?: string;
  readonly changed?: Readonly<Record<number, Partial<PeerStatus>>>;
  /** Replicas of each partition, and after a '<' those before its move. */
  readonly rows?: readonly string[];
  /** Voters of the system shard, and of the shard of the volume. */
  readonly voters?: readonly [string, string];
  readonly stillNeeded?: string;
  /** Voters that are behind with the shard of the volume. */
  readonly late?: string;
  readonly singleSince?: number;
  readonly copies?: readonly [replicas: number, minReplicas: number];
  readonly erasure?: number;
}

const FOUR = { peers: '1234', rows: ['123', '234', '341', '412'] };

function ask(without: string, setting: Setting = {}): Forecast {
  const { peers = '123', rows = ['123', '231', '312'], voters = ['123', '123'] } = setting;
  const [replicas, minReplicas] = setting.copies ?? [3, 2];
  const nodes = numbers(peers).map((number) => peer(number, setting.changed?.[number]));
  const partitions = rows.map((row): PartitionPlacement => {
    const [now = '', before] = row.split('<');
    return { replicas: numbers(now), ...(before && { previous: numbers(before) }) };
  });
  const shards = voters.map(
    (members, shard): ShardStatus => ({
      shard: shard as ShardId,
      leader: 0,
      term: 1,
      commit: 1,
      applied: 1,
      members: numbers(members),
      stillNeeded: shard === 0 ? [] : numbers(setting.stillNeeded ?? ''),
      behind: shard === 0 ? [] : numbers(setting.late ?? ''),
    }),
  );
  const policy = { replicas, minReplicas, erasure: setting.erasure };
  const volume = { name: 'v', shard: 1, state: 'ready', attachedTo: [], policy };
  const map = { clusterId: '', epoch: 1 as Epoch, peers: nodes, shards, partitions, revoked: [] };
  return whatIf({
    without: numbers(without),
    map: { ...map, ...(setting.singleSince && { singleSince: setting.singleSince as Epoch }) },
    nodes,
    shards,
    volumes: [volume as unknown as VolumeRecord],
    users: new Map(),
    config: { downAfterMs: 5_000, outAfterMs: 600_000, repairBytesPerSecond: GIB / 10 },
  });
}

describe('the fate of a volume', () => {
  const behind = { repair: { behindPartitions: 1, missingChunks: 1 } };
  const failed = { state: 'draining', diskFailure: 'EIO' } as const;
  const full = { space: { totalBytes: GIB, freeBytes: 1_000, usedBytes: GIB } };
  const fetching = { metadata: { fetching: [1 as ShardId] } };
  const five = { peers: '12345', voters: ['12345', '12345'], rows: ['123', '145'] } as const;
  const pair = [2, 2] as const;
  const coded = { ...five, rows: ['12345'], erasure: 2 };
  const having = (data: number, parity: number) => ({
    changed: { 1: { erasureCodes: [{ data, parity }] } },
  });
  const witnessed = { changed: { 3: { isWitness: true, weight: 0 } }, rows: ['12', '21'] } as const;

  it.each<[string, string, Setting, string]>([
    ['all hosts run', '', {}, 'safe'],
    ['a host dies, and its cold data has 2+1 parts', '3', { erasure: 1 }, 'fewer-copies'],
    ['parts are left of a wider code', '3', { erasure: 1, ...having(3, 1) }, 'unreadable-data'],
    ['parts are left with less parity', '45', { ...coded, ...having(4, 1) }, 'unreadable-data'],
    [
      'all parts have the parity that it asks for',
      '45',
      { ...coded, ...having(3, 2) },
      'fewer-copies',
    ],
    ['the witness dies', '3', witnessed, 'safe'],
    ['one of two dies beside a witness', '2', witnessed, 'fewer-copies'],
    ['it asks for both of those two', '2', { ...witnessed, copies: [3, 3] }, 'stops-writing'],
    ['the one that wrote alone dies', '1', { ...witnessed, rows: ['12<1'] }, 'unreadable-data'],
    ['one of three dies', '3', {}, 'fewer-copies'],
    ['it needs all three copies', '3', { copies: [3, 3] }, 'stops-writing'],
    ['some partitions still have all three', '3', { ...FOUR, copies: [3, 3] }, 'fewer-copies'],
    ['another host is down already', '3', { changed: { 2: { state: 'down' } } }, 'stands-still'],
    [
      'only its shard loses the majority',
      '34',
      { ...FOUR, voters: ['123', '234'] },
      'stands-still',
    ],
    ['only the system shard does', '34', { ...FOUR, voters: ['234', '123'] }, 'stands-still'],
    [
      'the voters left lack the metadata',
      '3',
      { changed: { 1: fetching, 2: fetching } },
      'stands-still',
    ],
    ['the host may have the last synced writes', '3', { stillNeeded: '3' }, 'stands-still'],
    ['a voter that has just come back is behind', '3', { late: '1' }, 'stands-still'],
    ['the voter that is behind dies', '3', { late: '3' }, 'fewer-copies'],
    ['one of the two that are left is full', '3', { changed: { 1: full } }, 'stops-writing'],
    ['the full one dies', '1', { changed: { 1: full } }, 'fewer-copies'],
    ['the disk of one that is left has failed', '3', { changed: { 1: failed } }, 'stops-writing'],
    ['one copy is left', '23', five, 'fewer-copies'],
    ['that copy is behind', '23', { ...five, changed: { 1: behind } }, 'unreadable-data'],
    ['it is on a failed disk', '23', { ...five, changed: { 1: failed } }, 'unreadable-data'],
    ['both that are left are behind', '3', { changed: { 1: behind, 2: behind } }, 'fewer-copies'],
    ['its data is elsewhere', '45', { ...five, copies: pair, rows: ['123'] }, 'safe'],
    [
      'it has not arrived there',
      '45',
      { ...five, copies: pair, rows: ['123<451'] },
      'unreadable-data',
    ],
    ['the only peer dies', '1', { peers: '1', rows: ['1'], voters: ['1', '1'] }, 'stands-still'],
    ['one of two dies', '2', { peers: '12', rows: ['12'], voters: ['1', '1'] }, 'stops-writing'],
  ])('when %s', (_when, without, setting, fate) => {
    expect(ask(without, setting).volumes[0]?.fate).toBe(fate);
  });

  it('tells of the single copies that there would be, and of those that would be gone', () => {
    const why = (without: string, setting: Setting): string | undefined =>
      ask(without, { ...witnessed, ...setting }).volumes[0]?.why;
    const alone = { changed: { ...witnessed.changed, 2: { state: 'down' } } } as const;
    expect(why('2', {})).toContain('what is written then has a single copy, on h1');
    expect(why('1', alone)).toMatch(/no majority.*single copy on h1/);
    expect(why('1', { rows: ['12<1'], singleSince: 1 })).toContain('single copy on h1');
    expect(why('3', {})).not.toContain('single');
    expect(why('3', alone)).not.toContain('single');
    expect(why('2', { copies: [3, 3] })).not.toContain('single');
  });

  it('tells the share of its data that has no other copy', () => {
    expect(ask('3', { ...FOUR, copies: [1, 1] }).volumes).toMatchObject([
      { fate: 'unreadable-data', unreadableShare: 0.25, canWrite: true, heals: false },
    ]);
  });
});

describe('healing', () => {
  it('begins when the peer is out, and all others share the copying', () => {
    expect(ask('3', FOUR)).toMatchObject({
      keepsWorking: true,
      volumes: [{ heals: true }],
      healing: { heals: true, bytes: 30 * GIB, startsInMs: 605_000, endsInMs: 705_000 },
    });
  });

  it('does not count on a peer that is being emptied', () => {
    const { healing } = ask('3', { ...FOUR, changed: { 4: { state: 'draining' } } });
    expect(healing.message).toContain('2 peers cannot keep 3 copies');
  });

  it('does not happen with three peers, without space, or without a majority', () => {
    const full = { space: { totalBytes: 31 * GIB, freeBytes: GIB, usedBytes: 30 * GIB } };
    const all = [
      ask('3'),
      ask('3', { ...FOUR, changed: { 1: full, 2: full, 4: full } }),
      ask('23', FOUR),
    ];
    expect(all.flatMap(({ healing, volumes }) => [healing.heals, volumes[0]?.heals])).not.toContain(
      true,
    );
    expect(all.map(({ healing }) => healing.message)).toEqual([
      expect.stringContaining('2 peers cannot keep 3 copies'),
      expect.stringContaining('30 GiB have to be copied, and only 3 GiB are free'),
      expect.stringContaining('without a majority'),
    ]);
  });
});

it('takes a name for that of a peer, then of a zone, and refuses others', () => {
  const zones = ['h2', 'east', 'east'];
  const peers = numbers('123').map((number) => peer(number, { zone: zones[number - 1] ?? '' }));
  expect(peersNamed(peers, { names: ['h2', 'east'], zones: [] })).toEqual([2, 3]);
  expect(peersNamed(peers, { names: [], zones: ['h2'] })).toEqual([1]);
  expect(() => peersNamed(peers, { names: ['h4'], zones: [] })).toThrow(/no peer or zone.*'h4'/);
});
