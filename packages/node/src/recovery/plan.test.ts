import type { ClusterMap, PeerNumber } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import {
  checkFeasible,
  findingsOf,
  incarnationFor,
  type PeerSurvey,
  planOf,
  type ReplicaSurvey,
} from './plan.ts';
import { reportOf } from './report.ts';

const FIVE = [1, 2, 3, 4, 5];
const AT = '2030-01-01T00:00:00.000Z';

function mapOf(peers: readonly number[], more: object = {}): ClusterMap {
  return {
    epoch: 10,
    peers: peers.map((number) => ({ number, name: `h${number}` })),
    shards: [0, 1].map((shard) => ({ shard, members: peers })),
    partitions: [{ replicas: [1, 3, 4] }, { replicas: [3, 4, 5, 1] }],
    ...more,
  } as unknown as ClusterMap;
}

type Replica = Partial<Record<keyof ReplicaSurvey, unknown>>;

/** A peer of five. It has the system shard, and shard 1 unless that is null. */
function peer(number: number, second: Replica | null = {}, more: object = {}): PeerSurvey {
  const usual = { term: 3, lastTerm: 3, lastIndex: 50, hasState: true, leader: 0 };
  const replicas = [{ shard: 0 }, ...(second === null ? [] : [{ ...second, shard: 1 }])].map(
    (one) => ({ ...usual, voters: FIVE, votersOutgoing: [], ...one }) as ReplicaSurvey,
  );
  const rest = { serial: '', nextPeer: 6, volumes: [{ name: 'v', shard: 1 }], lackingBytes: 0 };
  return { peer: number as PeerNumber, map: mapOf(FIVE), replicas, ...rest, ...more } as never;
}

const secondShard = (...answers: PeerSurvey[]) => planOf(findingsOf(answers), AT).shards[1];

function reported(...answers: PeerSurvey[]) {
  const found = findingsOf(answers);
  return reportOf(found, incarnationFor(found));
}

it('goes on with the log of the later term, and then with the longer one', () => {
  expect(secondShard(peer(1), peer(2, { lastIndex: 51 }))).toMatchObject({
    source: 2,
    members: [1, 2],
  });
  expect(secondShard(peer(1, { lastTerm: 4 }), peer(2, { lastIndex: 99 }))?.source).toBe(1);
});

it('drops a log whose state is damaged', () => {
  const plan = secondShard(peer(1), peer(2, { lastIndex: 51, hasState: false }));
  expect(plan).toMatchObject({ source: 1, members: [1], discard: [2] });
});

it('leaves a shard alone that has a majority, of its old and its new voters', () => {
  const three = { voters: [1, 2, 3] };
  expect(secondShard(peer(1, three), peer(2, three))).toEqual({ shard: 1, members: [1, 2] });
  const joint = { ...three, votersOutgoing: [1, 4, 5] };
  expect(secondShard(peer(1, joint), peer(2, joint))?.source).toBe(1);
});

it('counts no peer that went back in time towards a majority', () => {
  const three = { voters: [1, 2, 3] };
  const catchingUp = peer(2, { ...three, lastIndex: 7, isCatchingUp: true });
  expect(secondShard(peer(1, three), catchingUp)?.source).toBe(1);
  const waiting = peer(2, null, { hasGoneBack: true, replicas: [] });
  expect(secondShard(peer(1, three), waiting)).toMatchObject({ source: 1, members: [1] });
  expect(() => checkFeasible(findingsOf([waiting]))).toThrow('h2 went back in time');
});

it('reports lost and outdated shards with their volumes, and partitions without a copy', () => {
  expect(reported(peer(1, null), peer(2, null))).toMatchObject({
    stage: 'needed',
    lost: [{ name: 'h3' }, { name: 'h4' }, { name: 'h5' }],
    shards: [{ outcome: 'latest' }, { outcome: 'lost', volumes: ['v'] }],
    partitions: { all: 2, withoutCopy: 1 },
  });
  expect(reported(peer(1, { voters: [3, 4, 5] })).shards[1]?.outcome).toBe('outdated');
});

it('refuses while a majority answers, or a survivor hears from a silent host', () => {
  expect(() => reported(peer(1), peer(2), peer(3))).toThrow("'holdfast node replace h4'");
  const found = findingsOf([peer(1), peer(2, { leader: 3 })]);
  expect(() => checkFeasible(found)).toThrow('h3 is not lost');
});

it('refuses without the list of volumes, or without space for the copy', () => {
  expect(() => checkFeasible(findingsOf([peer(1, {}, { replicas: [] })]))).toThrow('no peer that');
  expect(() => checkFeasible(findingsOf([peer(1, {}, { lackingBytes: 1 })]))).toThrow('1 MiB');
});

it('refuses when only a witness is left, and keeps one that survives beside a host', () => {
  const peers = mapOf(FIVE).peers.map((one) => ({ ...one, isWitness: one.number === 1 }));
  const survivor = (number: number) => peer(number, {}, { map: mapOf(FIVE, { peers }) });
  expect(() => checkFeasible(findingsOf([survivor(1)]))).toThrow('only a witness answers');
  const found = findingsOf([survivor(1), survivor(2)]);
  checkFeasible(found);
  expect(planOf(found, AT).peers[0]?.record.isWitness).toBe(true);
});

it('goes on with a recovery that one survivor has noted, even if a lost host is back', () => {
  const cluster = { incarnation: 1, survivors: [1, 2], firstPeer: 1001 };
  const noted = peer(2, {}, { note: { cluster } });
  expect(incarnationFor(findingsOf([peer(1), noted, peer(3)]))).toEqual(cluster);
  const next = { incarnation: 2, survivors: [2], firstPeer: 2001 };
  expect(incarnationFor(findingsOf([noted]))).toEqual(next);
});
