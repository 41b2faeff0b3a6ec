import type { ShownPeer } from '@holdfast/api/shapes/peer';
import type { PeerNumber } from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import type { KubernetesNode, KubernetesPod } from './api.ts';
import { type DrainScene, LINGERING_MS, planDrains } from './drain-plan.ts';

const numberOf = (name: string) => Number(name.slice(1)) as PeerNumber;
const names = (peers: readonly ShownPeer[]): string[] => peers.map(({ name }) => name);

const DOWN = { state: 'down', epoch: undefined, repair: undefined };
const EMPTYING = { state: 'draining', isDrained: true, left: { partitions: 9, shards: 1 } };
const EMPTY = { ...EMPTYING, left: { partitions: 0, shards: 0 } };
const SINGLE = { replicas: 1, minReplicas: 1 };

/** What differs from three nodes h1, h2 and h3, each with a guard and a peer that has everything. */
interface Setting {
  readonly hosts?: number;
  readonly peers?: Readonly<Record<string, object>>;
  readonly nodes?: Readonly<Record<string, Partial<KubernetesNode>>>;
  readonly cordoned?: readonly string[];
  /** Cordoned, and the guard is evicted. */
  readonly drained?: readonly string[];
  readonly deleted?: readonly string[];
  readonly shard?: object;
  readonly moving?: number;
  readonly reason?: string;
  readonly policy?: object;
  readonly volumeState?: string;
  readonly scene?: Partial<DrainScene>;
}

function guardOn(node: string | undefined, more: Partial<KubernetesPod> = {}): KubernetesPod {
  const runs = node !== undefined;
  return { name: `guard-${node ?? 'free'}`, node, isRunning: runs, isReady: runs, ...more };
}

function planOf(setting: Setting = {}) {
  const { hosts = 3, cordoned = [], drained = [], deleted = [], moving = 0, reason } = setting;
  const all = Array.from({ length: hosts }, (_, at) => `h${at + 1}`);
  const present = all.filter((name) => !deleted.includes(name));
  const well = { state: 'up', epoch: 1, repair: { behindPartitions: 0, missingChunks: 0 } };
  const status = {
    nodes: all.map((name) => ({ name, number: numberOf(name), ...well, ...setting.peers?.[name] })),
    shards: [{ shard: 0, leader: 2, members: all.slice(-3).map(numberOf), ...setting.shard }],
    partitions: { settled: 0, moving },
    reasons: reason === undefined ? [] : [{ code: reason, message: `because of ${reason}` }],
  };
  const policy = { replicas: 3, minReplicas: 2, ...setting.policy };
  const cluster = {
    status,
    volumes: [{ name: 'v', state: setting.volumeState ?? 'ready', policy }],
  };
  return planDrains({
    ...(cluster as unknown as Pick<DrainScene, 'status' | 'volumes'>),
    nodes: present.map((name) => ({
      name,
      labels: { 'holdfast/storage': 'true' },
      annotations: {},
      providerId: undefined,
      address: name,
      isBeingDeleted: false,
      isLeaving: [...cordoned, ...drained].includes(name),
      ...setting.nodes?.[name],
    })),
    guards: present.map((name) => guardOn(drained.includes(name) ? undefined : name)),
    notes: { guarded: Object.fromEntries(all.map((name) => [name, numberOf(name)])), emptied: [] },
    drainedMs: new Map(),
    ...setting.scene,
  });
}

const NOTHING = { bind: [], release: [], activate: [], drain: [], remove: [] };

describe('the budget', () => {
  it.each<[string, Setting]>([
    ['all is well', {}],
    ['all nodes are cordoned at once', { cordoned: ['h1', 'h2', 'h3'] }],
    ['a backup is overdue', { reason: 'backup.overdue' }],
    ['two peers have a witness', { peers: { h3: { isWitness: true } } }],
    ['a drained node has an empty peer', { hosts: 4, drained: ['h1'], peers: { h1: EMPTY } }],
  ])('is open, and nothing moves, when %s', (_, setting) => {
    expect(planOf(setting)).toMatchObject({ waitsFor: undefined, ...NOTHING });
  });

  it.each<[Setting, RegExp]>([
    [{ drained: ['h1'] }, /node h1 was drained/],
    [{ hosts: 4, drained: ['h1'] }, /node h1 was drained/],
    [{ deleted: ['h1'] }, /node h1 was deleted/],
    [{ nodes: { h3: { labels: {} } } }, /h3 has a peer, but not the label/],
    [{ peers: { h3: DOWN } }, /'h3' is not running/],
    [{ peers: { h3: { epoch: undefined } } }, /'h3' is not running/],
    [{ hosts: 4, peers: { h1: EMPTYING } }, /'h1' is being emptied/],
    [{ peers: { h3: { repair: { behindPartitions: 0, missingChunks: 1 } } } }, /lacks copies/],
    [{ peers: { h3: { repair: { behindPartitions: 1, missingChunks: 0 } } } }, /lacks copies/],
    [{ moving: 7 }, /7 partitions/],
    [{ shard: { leader: 0 } }, /no leader/],
    [{ shard: { members: [2] } }, /voters of shard 0/],
    [{ shard: { members: [2, 3, 9] } }, /voters of shard 0/],
    [{ shard: { behind: [3] } }, /voters of shard 0/],
    [{ shard: { stillNeeded: [3] } }, /last synced writes/],
    [{ reason: 'disk.missing' }, /disk.missing/],
    [{ hosts: 1 }, /only 1 peer/],
    [{ hosts: 2 }, /only 2 peers/],
    [{ policy: SINGLE }, /'v' has one copy/],
    [{ policy: SINGLE, volumeState: 'trashed' }, /'v' in the trash has one copy/],
    [{ policy: { minReplicas: 3 } }, /min-replicas 3/],
  ])('is closed for %j', (setting, reason) => {
    expect(planOf(setting)).toMatchObject({ waitsFor: expect.stringMatching(reason), release: [] });
  });

  it('is closed while a guard has not started, since that could be evicted all the same', () => {
    const guards = [guardOn('h1'), guardOn('h2'), guardOn('h3', { isRunning: false })];
    expect(planOf({ scene: { guards } }).waitsFor).toMatch(/guard of node h3/);
  });

  it('is set by the first peer that is not known to be dead', () => {
    expect(planOf({ peers: { h1: { epoch: undefined } } }).actor?.name).toBe('h1');
    expect(planOf({ peers: { h1: DOWN } }).actor?.name).toBe('h2');
  });
});

describe('a guard', () => {
  const guards = [guardOn('h1'), guardOn('h2'), guardOn(undefined)];
  const bind = [{ pod: 'guard-free', node: 'h3' }];

  it('returns to a node that is uncordoned, and not before, whatever happens to the others', () => {
    expect(planOf({ scene: { guards } })).toMatchObject({ guardCount: 3, bind });
    for (const more of [{}, { moving: 1 }, { peers: { h1: DOWN } }])
      expect(planOf({ drained: ['h3'], ...more })).toMatchObject({ guardCount: 2, bind: [] });
  });

  it('comes to a node that was cordoned before it ever had one', () => {
    const notes = { guarded: {}, emptied: [] };
    const plan = planOf({ cordoned: ['h3'], scene: { guards, notes } });
    expect(plan).toMatchObject({ bind, notes: { guarded: { h1: 1, h2: 2 } } });
  });

  it('is deleted where there are two, before their number is lowered', () => {
    const twin = guardOn('h3', { name: 'twin', isRunning: false });
    const scene = { guards: [guardOn('h1'), guardOn('h2'), twin, guardOn('h3')] };
    expect(planOf({ scene })).toMatchObject({ release: ['twin'], guardCount: 4 });
  });

  it('lets the node of a dead peer go, if the others have everything', () => {
    const dead = { cordoned: ['h1'], peers: { h1: DOWN }, shard: { behind: [1] } };
    expect(planOf(dead).release).toEqual(['guard-h1']);
    for (const more of [
      { cordoned: [] },
      { cordoned: ['h2'] },
      { drained: ['h2'] },
      { policy: SINGLE },
      { reason: 'data.absent' },
      { peers: { h1: DOWN, h2: DOWN } },
    ])
      expect(planOf({ ...dead, ...more }).release).toEqual([]);
  });
});

describe('a peer', () => {
  const surge = { hosts: 4, cordoned: ['h1'], policy: SINGLE };

  it('with only copies is emptied when its node is cordoned, which may go after that', () => {
    const begun = planOf(surge);
    expect([names(begun.drain), begun.notes.emptied, begun.release]).toEqual([['h1'], [1], []]);
    expect(planOf({ ...surge, peers: { h1: EMPTYING } })).toMatchObject(NOTHING);
    expect(planOf({ ...surge, peers: { h1: EMPTY } }).release).toEqual(['guard-h1']);
  });

  it('is emptied when its node stays drained, but not for a reboot', () => {
    const after = (ms: number, peers = {}) =>
      planOf({ hosts: 4, drained: ['h1'], peers, scene: { drainedMs: new Map([['h1', ms]]) } });
    expect(after(LINGERING_MS - 1).drain).toEqual([]);
    expect(after(LINGERING_MS, { h1: DOWN }).drain).toEqual([]);
    expect(names(after(LINGERING_MS).drain)).toEqual(['h1']);
  });

  it('is emptied when its node is being deleted, and keeps its guard until then', () => {
    const deleting = { hosts: 4, cordoned: ['h1'], nodes: { h1: { isBeingDeleted: true } } };
    expect(names(planOf(deleting).drain)).toEqual(['h1']);
    expect(planOf({ ...deleting, peers: { h1: EMPTYING } })).toMatchObject(NOTHING);
    expect(planOf({ ...deleting, peers: { h1: EMPTY } }).release).toEqual(['guard-h1']);
  });

  it('gets data again after an uncordon, unless an operator has drained it', () => {
    const back = { hosts: 4, peers: { h1: EMPTY } };
    const scene = { notes: { guarded: {}, emptied: [1] } };
    expect(names(planOf({ ...back, scene }).activate)).toEqual(['h1']);
    expect(planOf({ ...back, scene, drained: ['h1'] }).activate).toEqual([]);
    expect(planOf(back).activate).toEqual([]);
    expect(planOf({ scene }).notes.emptied).toEqual([]);
  });

  it('is removed when it is dead, its node is deleted, and three others run', () => {
    const gone = { hosts: 4, deleted: ['h1'], peers: { h1: DOWN } };
    expect(names(planOf(gone).remove)).toEqual(['h1']);
    for (const more of [
      { hosts: 3 },
      { deleted: [] },
      { peers: {} },
      { peers: { h1: DOWN, h2: DOWN } },
    ])
      expect(planOf({ ...gone, ...more }).remove).toEqual([]);
  });

  it('outside Kubernetes needs no guard and is never removed, also under the name of a former node', () => {
    const scene = { notes: { guarded: { h1: 9 }, emptied: [] } };
    const outside = { hosts: 4, deleted: ['h1'], scene };
    expect(planOf(outside).waitsFor).toBeUndefined();
    expect(planOf({ ...outside, peers: { h1: DOWN } })).toMatchObject(NOTHING);
  });
});
