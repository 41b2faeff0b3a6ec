import { INTERNAL_SESSION } from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { TestShard } from '../test-shard.ts';
import { shardLevel } from './levels.ts';

const LEADER = { session: INTERNAL_SESSION, answeredBelow: 0 };
const ACQUIRE = { op: 'acquire-delegation', mode: 'write' } as const;

describe("a shard's feature level", () => {
  it('is raised in steps between which no write delegation lasts', () => {
    const shard = new TestShard();
    expect(shard.do(ACQUIRE).delegation?.granted).toBe(true);
    expect(shard.code({ op: 'raise-level', level: 2 }, LEADER)).toBe('CONFLICT');
    shard.internal({ op: 'prepare-level', level: 2 });
    expect(shard.code({ op: 'recall-delegations' }, LEADER)).toBe('DELEGATED');
    shard.do({ op: 'return-delegation' });
    expect(shard.do(ACQUIRE).delegation?.granted).toBe(false);
    shard.internal({ op: 'recall-delegations' });
    expect(shardLevel(shard.state)).toBe(1);
    shard.internal({ op: 'raise-level', level: 2 });
    shard.internal({ op: 'raise-level', level: 1 });
    expect(shardLevel(shard.state)).toBe(2);
    expect(shard.do(ACQUIRE).delegation?.granted).toBe(true);
  });

  it('cannot be changed by a client', () => {
    expect(new TestShard().code({ op: 'prepare-level', level: 2 })).toBe('FORBIDDEN');
  });
});
