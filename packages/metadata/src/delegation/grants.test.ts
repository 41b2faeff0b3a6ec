import { INTERNAL_SESSION, type InodeNumber, LIMITS, ROOT_INODE } from '@holdfast/protocol';
import { beforeEach, expect, it } from 'vitest';
import { TestShard } from '../test-shard.ts';

let shard: TestShard;
let made = 0;
beforeEach(() => {
  shard = new TestShard();
});

const mkdirs = (length: number): InodeNumber[] =>
  Array.from({ length }, () => shard.mkdir(`d${made++}`));
const request = (directories: readonly InodeNumber[]) =>
  ({ op: 'acquire-delegation', mode: 'write', directories }) as const;
const acquire = (directories: readonly InodeNumber[], session = shard.session) =>
  shard.do(request(directories), { session }).delegation?.directories;

it('grants no more subtrees than fit for a session, and for a volume', () => {
  const hosts = LIMITS.delegatedInVolumeMax / LIMITS.delegatedDirectoriesMax;
  for (let host = 0; host < hosts; host++) {
    const session = shard.open(host + 2);
    expect(acquire(mkdirs(LIMITS.delegatedDirectoriesMax), session)).toBeDefined();
    expect(acquire(mkdirs(1), session)).toBeUndefined();
  }
  expect(acquire(mkdirs(1))).toBeUndefined();
});

it('leaves out the root, what overlaps the subtrees of others, and what is gone', () => {
  const jobs = shard.mkdir('jobs');
  const [theirs, mine] = [shard.mkdir('theirs', jobs), shard.mkdir('mine', jobs)];
  const inTheirs = shard.mkdir('below', theirs);
  const removed = shard.create('log').ino;
  shard.do({ op: 'unlink', parent: ROOT_INODE, name: 'log' });
  acquire([theirs], shard.open(2));
  const taken = [ROOT_INODE, jobs, theirs, inTheirs, removed, 999 as InodeNumber];
  expect(acquire(taken)).toBeUndefined();
  expect(acquire([...taken, mine])).toEqual([mine]);
});

it('never grants one subtree inside another', () => {
  const jobs = shard.mkdir('jobs');
  const tasks = [shard.mkdir('a', jobs), shard.mkdir('b', jobs)];
  expect(acquire(tasks)).toEqual(tasks);
  expect(acquire([jobs, ...tasks])).toEqual([jobs]);
  expect(acquire(tasks)).toEqual([jobs]);
});

it('has caches recalled when any one of the new subtrees may be cached', () => {
  const [tree, cached] = [shard.mkdir('tree'), shard.mkdir('cached')];
  const inTree = shard.mkdir('no-cache', tree);
  shard.do({ op: 'stop-caching', ino: tree, isTree: true }, { session: INTERNAL_SESSION });
  shard.do({ op: 'acquire-delegation', mode: 'read' }, { session: shard.open(2) });
  expect(shard.code(request([inTree, cached]))).toBe('DELEGATED');
  expect(acquire([inTree])).toEqual([inTree]);
});

it('grants a no-cache directory without a recall, unless others may have something in it', () => {
  const [flat, deep, used] = mkdirs(3) as [InodeNumber, InodeNumber, InodeNumber];
  shard.mkdir('cached', deep);
  const log = shard.create('log', { parent: used }).ino;
  for (const ino of [flat, deep, used])
    shard.do({ op: 'stop-caching', ino }, { session: INTERNAL_SESSION });
  const other = shard.open(2);
  shard.do({ op: 'acquire-delegation', mode: 'read' }, { session: other });
  expect(acquire([flat]), 'below feature level 4').toBeUndefined();
  for (const op of ['prepare-level', 'raise-level'] as const) shard.internal({ op, level: 4 });
  expect(acquire([log], other)).toEqual([log]);
  expect(acquire([flat, deep, used])).toEqual([flat]);
});

it('sets few inode numbers aside with a new subtree, and many with a renewal', () => {
  const own = shard.mkdir('own');
  acquire([own]);
  const first = shard.create('first').ino;
  acquire([own]);
  expect([first - own, shard.create('second').ino - first]).toEqual([1_025, 16_385]);
});

it('downgrades only the write delegation of the sender', () => {
  const other = { session: shard.open(2) };
  const read = { op: 'acquire-delegation', mode: 'read' } as const;
  shard.do({ op: 'acquire-delegation', mode: 'write' });
  shard.do({ op: 'downgrade-delegation' }, other);
  expect(shard.code(read, other)).toBe('DELEGATED');
  shard.do({ op: 'downgrade-delegation' });
  expect(shard.do(read, other).delegation).toEqual({ granted: true });
  expect(shard.code({ op: 'set-attributes', ino: ROOT_INODE, mode: 0 }, other)).toBe('DELEGATED');
});
