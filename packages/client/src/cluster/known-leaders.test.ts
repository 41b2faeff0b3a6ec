import type { PeerNumber, ShardId } from '@holdfast/protocol';
import { expect, it, onTestFinished, vi } from 'vitest';
import { KnownLeaders } from './known-leaders.ts';

const SHARD = 1 as ShardId;

it('goes by the newest term, and keeps that leader when calls to others fail', () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const spared: number[] = [];
  const leaders = new KnownLeaders({ giveUp: (_tag, _error, { except }) => spared.push(except) });
  for (const term of [2, 3, 3, 1])
    leaders.noticed({ shard: SHARD, leader: term as PeerNumber, term });
  expect(spared).toEqual([]);
  vi.runAllTimers();
  expect(spared).toEqual([3]);
  leaders.failed(SHARD, 1 as PeerNumber);
  expect(leaders.of(SHARD)).toBe(3);
});
