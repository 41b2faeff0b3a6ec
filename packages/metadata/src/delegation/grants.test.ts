import {
  INTERNAL_SESSION,
  type InodeNumber,
  LIMITS,
  type Operation,
  ROOT_INODE,
} from '@holdfast/protocol';
import { beforeEach, expect, it } from 'vitest';
import { TestShard } from '../test-shard.ts';

type Wish = Partial<Extract<Operation, { op: 'acquire-delegation' }>>;

let shard: TestShard;
let made = 0;
beforeEach(() => {
  shard = new TestShard();
});

const directories = (length: number): InodeNumber[] =>
  Array.from({ length }, () => shard.mkdir(`d${made++}`));
const wishFor = (wish: Wish): Operation => ({
  op: 'acquire-delegation',
  exclusive: true,
  around: ROOT_INODE,
  ...wish,
});
const hold = (wish: Wish, session = shard.session) =>
  shard.do(wishFor(wish), { session }).delegation?.directories;

it('grants few directories on trial, and more for steady places', () => {
  const around = shard.mkdir('one-more');
  for (const one of directories(LIMITS.delegatedOnTrialMax))
    expect(hold({ around: one })).toContain(one);
  expect(hold({ around })).toBeUndefined();
  expect(hold({ steady: [around] })).toContain(around);
  expect(hold({ steady: directories(LIMITS.delegatedDirectoriesMax) })).toHaveLength(
    LIMITS.delegatedDirectoriesMax,
  );
  // New numbers are granted however many delegations there are.
  expect(hold({ around })).toHaveLength(LIMITS.delegatedDirectoriesMax);
});

it('grants only as many as on trial when the volume has too many delegations', () => {
  for (let host = 0; host < LIMITS.delegatedInVolumeMax / LIMITS.delegatedDirectoriesMax; host++)
    hold({ steady: directories(LIMITS.delegatedDirectoriesMax) }, shard.open(host + 2));
  expect(hold({ steady: directories(20) })).toHaveLength(LIMITS.delegatedOnTrialMax);
});

it('leaves out steady places that others hold or use, or that are gone', () => {
  const [jobs, used] = [shard.mkdir('jobs'), shard.mkdir('used')];
  const [theirs, mine] = [shard.mkdir('theirs', jobs), shard.mkdir('mine', jobs)];
  const inTheirs = shard.mkdir('below', theirs);
  hold({ around: theirs, shared: [jobs] }, shard.open(2));
  const steady = [jobs, theirs, inTheirs, used, 999 as InodeNumber];
  expect(hold({ steady, shared: [used] })).toBeUndefined();
  expect(hold({ steady: [...steady, mine], shared: [used] })).toEqual([mine]);
});

it('grants steady files, and not the directory that they share with others', () => {
  const logs = shard.mkdir('logs');
  const [around, second] = [
    shard.create('a', { parent: logs }).ino,
    shard.create('b', { parent: logs }).ino,
  ];
  expect(hold({ around, steady: [around, second], shared: [logs] })).toEqual([around, second]);
});

it('never grants one directory inside another', () => {
  const jobs = shard.mkdir('jobs');
  const steady = [shard.mkdir('a', jobs), shard.mkdir('b', jobs)];
  expect(hold({ steady, shared: [jobs] })).toEqual(steady);
  expect(hold({ around: jobs, steady, shared: [jobs] })).toEqual([jobs]);
});

it('has caches recalled when any one of the new directories may be cached', () => {
  const [tree, cached] = [shard.mkdir('tree'), shard.mkdir('cached')];
  const around = shard.mkdir('uncached', tree);
  shard.do({ op: 'stop-caching', ino: tree, isTree: true }, { session: INTERNAL_SESSION });
  shard.do({ op: 'acquire-delegation' }, { session: shard.open(2) });
  expect(shard.code(wishFor({ around, steady: [cached] }))).toBe('DELEGATED');
  expect(hold({ around })).toEqual([around]);
});

it('leaves out a steady place in a directory that is delegated to the session', () => {
  const jobs = shard.mkdir('jobs');
  const steady = [shard.mkdir('a', jobs)];
  hold({ around: jobs });
  expect(hold({ steady, shared: [jobs] })).toBeUndefined();
});

it('grants a directory in place of those below it, however many are delegated', () => {
  const jobs = shard.mkdir('jobs');
  const beside = directories(LIMITS.delegatedOnTrialMax);
  hold({ steady: [...beside, shard.mkdir('a', jobs)], shared: [jobs] });
  expect(hold({ around: jobs })).toEqual([...beside, jobs]);
});

it('leaves out a steady file that was removed', () => {
  const { ino } = shard.create('log');
  shard.do({ op: 'unlink', parent: ROOT_INODE, name: 'log' });
  expect(hold({ steady: [ino] })).toBeUndefined();
});

it('sets many inode numbers aside when only one of the new directories is shared', () => {
  const [around, own] = [shard.mkdir('shared'), shard.mkdir('own')];
  hold({ around, steady: [own], shared: [around] });
  expect(shard.create('next').ino - own).toBeGreaterThan(16_384);
});
