/** What becomes of single cases. That the shard comes to the same files is checked at random by test/model/delegated.test.ts. */
import {
  type Attributes,
  type ChunkId,
  type ExtentWrite,
  type InodeNumber,
  LIMITS,
  type Operation,
  type OperationAnswer,
  ROOT_INODE,
} from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { coalesce } from './coalesce.ts';

const ino = 2 as InodeNumber;
const RELEASE = { op: 'release-locks', ino, family: 'posix', owner: 'a' };
const CHUNK: ExtentWrite = {
  offset: 0,
  length: 1,
  source: { kind: 'chunk', chunk: '1' as ChunkId, chunkOffset: 0, chunkLength: 1 },
};

function net(...operations: Operation[]): Operation[] {
  const steps = operations.map((operation) => ({ timeNs: 1n, operation, answer: {} }));
  return coalesce(steps).map(({ operation }) => operation);
}

function write(...extents: ExtentWrite[]): Extract<Operation, { op: 'write-extents' }> {
  return { op: 'write-extents', ino, extents, append: false, killPrivileges: false };
}

function text(offset: number, bytes: string): ExtentWrite {
  return { offset, length: bytes.length, source: { kind: 'inline', bytes: Buffer.from(bytes) } };
}

function lock(owner: string, type: 'write' | 'unlock', end = Number.MAX_SAFE_INTEGER): Operation {
  return { op: 'set-lock', ino, lock: { family: 'posix', type, start: 0, end, owner, pid: 1 } };
}

it('joins writes, without those that are overwritten as a whole', () => {
  const extents = [text(0, 'aa'), text(5, 'bb'), text(0, 'cc'), text(5, 'd')];
  expect(net(...extents.map((extent) => write(extent)))).toEqual([write(...extents.slice(1))]);
});

it.each([
  ['file', 1],
  ['directory', 3],
] as const)('makes of the times, owner and mode of a %s %i steps', (kind, count) => {
  const attributes = { kind, mode: 0o644, uid: 5, mtimeNs: 7n } as Attributes;
  const steps = [{ mtime: 7n }, { uid: 5 }, { mode: 0o644 }].map((change) => {
    const operation = { op: 'set-attributes', ino, ...change } as const;
    return { timeNs: 1n, operation, answer: { attributes } };
  });
  expect(coalesce(steps)).toHaveLength(count);
});

it('puts what was appended where it went, at the time of the last write', () => {
  const operation = { ...write(text(0, 'a')), append: true };
  const steps = [7, 8].map((offset) => ({ timeNs: BigInt(offset), operation, answer: { offset } }));
  expect(coalesce(steps)).toMatchObject([
    { timeNs: 8n, operation: write(text(7, 'a'), text(8, 'a')) },
  ]);
});

it('names a chunk that is overwritten, so that it is freed', () => {
  expect(net(write(CHUNK), write(text(0, 'a')))).toEqual([write(CHUNK, text(0, 'a'))]);
});

it.each<Operation>([
  { op: 'set-attributes', ino, size: 0 },
  { op: 'note-accesses', accesses: [{ ino, readNs: 1n }] },
  { op: 'release-orphans', inos: [ino] },
  { ...write(text(3, 'c')), keepSize: true },
  { ...write(text(3, 'c')), claimsBlocks: true },
  { ...write(text(3, 'c')), killPrivileges: true },
  write(...Array.from({ length: LIMITS.writeExtentsMax }, (_, at) => text(at, 'c'))),
])('moves no write past $op (%#)', (between) => {
  const operations = [write(text(0, 'a')), between, write(text(1, 'b'))];
  expect(net(...operations)).toEqual(operations);
});

const EMPTY = { op: 'set-attributes', ino, size: 0 } as const;
const OLD = write(text(0, 'old'));
const NEW = write(text(0, 'new'));

it('sends only the last version of a file that is emptied and written again and again', () => {
  expect(net(EMPTY, OLD, OLD, EMPTY, OLD, EMPTY, NEW)).toEqual([EMPTY, NEW]);
});

it.each<[string, Operation[]]>([
  ['is large', [EMPTY, write(text(2 ** 30, 'old')), EMPTY, NEW]],
  ['is in a chunk', [EMPTY, write(CHUNK), EMPTY, NEW]],
  ['dropped privileges', [EMPTY, { ...OLD, killPrivileges: true }, EMPTY, NEW]],
  ['is emptied in another way', [EMPTY, OLD, { ...EMPTY, killPrivileges: true }, NEW]],
  ['gets an access time', [{ ...EMPTY, atime: 'now' }, OLD, { ...EMPTY, atime: 'now' }, NEW]],
  ['is only cut short', [{ ...EMPTY, size: 9 }, OLD, { ...EMPTY, size: 9 }, NEW]],
  ['was read', [EMPTY, OLD, { op: 'note-accesses', accesses: [{ ino, readNs: 1n }] }, EMPTY, NEW]],
  ['is followed by no bytes', [EMPTY, OLD, EMPTY, write()]],
  ['is followed by mapped pages', [EMPTY, OLD, EMPTY, { ...NEW, keepSize: true }]],
])('sends an older version that %s', (_, operations) => {
  expect(net(...operations)).toEqual(operations);
});

it('joins mapped pages that lie in the file, but not with other writes', () => {
  const pages = (...extents: ExtentWrite[]) => ({ ...write(...extents), keepSize: true });
  const [a, b] = [text(0, 'a'), text(1, 'b')];
  const others = [write(a), pages(a), pages(text(2, 'c'))];
  const answer = { attributes: { size: 2 } as Attributes };
  const steps = [pages(a), pages(b), pages(a), ...others].map((operation) => ({
    timeNs: 1n,
    operation,
    answer,
  }));
  expect(coalesce(steps).map(({ operation }) => operation)).toEqual([pages(b, a), ...others]);
});

it('sends one step for a range that is locked and unlocked again and again', () => {
  const [stays, take, free] = [
    lock('a', 'write', 9),
    lock('a', 'write', 1),
    lock('a', 'unlock', 1),
  ];
  expect(net(stays, take, free, take, free, take, free)).toEqual([stays, free]);
});

it('leaves out locks that were given up, and keeps those that are held', () => {
  const [take, free] = [lock('a', 'write'), lock('a', 'unlock')];
  const freePart = lock('a', 'unlock', 5);
  expect(net(take, free, take, free, take, freePart)).toEqual([RELEASE, take, freePart]);
});

it('keeps a flock whose owner has the name of one that gives up its other locks', () => {
  const whole = {
    type: 'write',
    start: 0,
    end: Number.MAX_SAFE_INTEGER,
    owner: 'a',
    pid: 1,
  } as const;
  const flock: Operation = { op: 'set-lock', ino, lock: { family: 'flock', ...whole } };
  expect(net(flock, lock('a', 'unlock'))).toEqual([flock, RELEASE]);
});

it('gives a lock of an earlier batch up before another owner takes it', () => {
  const [other, free] = [lock('b', 'write', 5), lock('a', 'unlock')];
  expect(net(lock('a', 'unlock', 5), other, free)).toEqual([RELEASE, other]);
});

it('leaves out what was written to a file only if it was made, removed and closed', () => {
  const step = (operation: Operation, answer: OperationAnswer = {}) => ({
    timeNs: 1n,
    operation,
    answer,
  });
  const name = { parent: ROOT_INODE, name: 'journal' };
  const file = {
    kind: 'file',
    mode: 0o600,
    uid: 0,
    gid: 0,
    rdev: 0,
    target: '',
    exclusive: true,
  } as const;
  const made = step(
    { op: 'create', ...name, ...file },
    { created: true, attributes: { ino } as Attributes },
  );
  const ofSize = (size: number) => ({ attributes: { size } as Attributes });
  const written = step(write(text(0, 'a')), ofSize(1));
  const stored = step({ ...write(text(0, 'b')), keepSize: true }, ofSize(1));
  const emptied = step({ op: 'set-attributes', ino, size: 0 });
  const capable = step({
    op: 'set-xattr',
    ino,
    name: 'security.capability',
    value: new Uint8Array(1),
    mode: 'set',
  });
  const removed = step({ op: 'unlink', ...name }, { orphan: ino });
  const closed = step({ op: 'release-orphans', inos: [ino] });
  expect(coalesce([made, written, removed, closed])).toEqual([made, removed, closed]);
  expect(coalesce([made, written, stored, emptied, removed, closed])).toEqual([
    made,
    emptied,
    removed,
    closed,
  ]);
  for (const steps of [
    [written, removed, closed],
    [made, written, removed],
    [made, written, closed, removed],
    [made, capable, written, removed, closed],
    [made, step(write(text(2 ** 30, 'a')), ofSize(2 ** 30 + 1)), emptied, removed, closed],
    [made, written, step({ ...write(CHUNK), keepSize: true }, ofSize(1)), removed, closed],
  ])
    expect(coalesce(steps)).toHaveLength(steps.length);
});
