import { LIMITS, ROOT_INODE } from '@holdfast/protocol';
import { beforeEach, expect, it } from 'vitest';
import { TestShard } from '../test-shard.ts';

let shard: TestShard;
/** The last number that the shard has heard of. */
let sent: number;
beforeEach(() => {
  shard = new TestShard();
  sent = shard.create('sent').ino;
  shard.do({ op: 'acquire-delegation', mode: 'write' });
});

it('gives no number again that a host may have used before its session ended', () => {
  shard.internal({ op: 'expire-session', expired: shard.session });
  const session = shard.open(2);
  const create = (name: string): number => {
    const file = { parent: ROOT_INODE, name, kind: 'file', mode: 0o644, uid: 0, gid: 0 } as const;
    const operation = { op: 'create', ...file, rdev: 0, target: '', exclusive: true } as const;
    return shard.do(operation, { session }).attributes?.ino ?? 0;
  };
  const ino = create('first');
  expect(ino).toBeGreaterThan(sent + LIMITS.unsentStepsMax);
  expect(create('second')).toBe(ino + 1);
});

it('nor when the leader has taken the volume from it', () => {
  shard.internal({ op: 'return-delegation', of: shard.session });
  expect(shard.create('first').ino).toBeGreaterThan(sent + LIMITS.unsentStepsMax);
});

it('skips no number after a write delegation was returned', () => {
  shard.do({ op: 'return-delegation' });
  expect(shard.create('first').ino).toBe(sent + 1);
});
