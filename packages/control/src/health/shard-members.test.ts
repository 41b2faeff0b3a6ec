import type { PeerNumber } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { peersOfThinLogs, type ShardStatus } from './peer-answer.ts';
import { isNeededBy, mayVoteIn, mergeShards } from './shard-members.ts';

function replica(applied: number, ...members: readonly number[]): ShardStatus {
  return { shard: 1, leader: 0, term: 2, commit: applied, applied, members } as ShardStatus;
}

it.each([
  ['the first to tell is joining', true, [replica(0), replica(9, 1)]],
  ['only a joining one tells', true, [replica(0)]],
  ['nobody tells', true, []],
  ['the first to tell has not heard of it', true, [replica(5, 2), replica(9, 1, 2, 3)]],
  ['others have its place', false, [replica(0), replica(5, 1), replica(9, 2, 3, 4)]],
])('a drained peer counts as a voter when %s: %s', (_, votes, told) => {
  const merged = mergeShards([replica(0, 2, 3, 4)], told);
  expect(merged.map((shard) => mayVoteIn(shard, 1 as PeerNumber))).toEqual([votes]);
});

it('a former voter is needed while any replica knows of an intent log on it', () => {
  const former = 1 as PeerNumber;
  const told = [replica(9, 2, 3, 4), { ...replica(8, 2, 3, 4), stillNeeded: [former] }];
  const isNeeded = (by: ShardStatus[]): boolean =>
    mergeShards([replica(0, 2, 3, 4)], by).some((shard) => isNeededBy(shard, former));
  expect([isNeeded(told), isNeeded(told.slice(0, 1))]).toEqual([true, false]);
});

it.each([
  ['nothing has changed', [1, 2], [1, 2, 3], []],
  ['one voter became three', [1], [1, 2, 3], [1]],
  ['three became five', [1, 2], [1, 2, 3, 4, 5], [1, 2]],
  ['one of them was replaced', [1, 2], [2, 3, 4], [1, 2]],
])('tells which peers of an intent log are needed when %s', (_, log, voters, needed) => {
  expect(peersOfThinLogs([[], log as PeerNumber[]], voters as PeerNumber[])).toEqual(needed);
});
