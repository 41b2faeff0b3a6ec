import {
  ACL_XATTR,
  INTERNAL_SESSION,
  type InodeNumber,
  LIMITS,
  type Operation,
  ROOT_INODE,
  type SessionId,
} from '@holdfast/protocol';
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { noCacheSubtreesOf, positionOf } from '../delegation/positions.ts';
import { Transaction } from '../state/transaction.ts';
import { inlineExtent, TestShard } from '../test-shard.ts';

let shard: TestShard;
let other: SessionId;
/** `/top/file`, `/top/sub/deep` and `/beside`. */
let top: InodeNumber;
let file: InodeNumber;
let sub: InodeNumber;
let deep: InodeNumber;
let beside: InodeNumber;

beforeEach(() => {
  shard = new TestShard();
  other = shard.open(2);
  top = shard.mkdir('top');
  sub = shard.mkdir('sub', top);
  file = shard.create('file', { parent: top }).ino;
  deep = shard.create('deep', { parent: sub }).ino;
  beside = shard.create('beside').ino;
});

const stop = (ino: InodeNumber, isTree = false): string =>
  shard.code({ op: 'stop-caching', ino, isTree }, { session: INTERNAL_SESSION });
const otherCaches = (): unknown =>
  shard.do({ op: 'acquire-delegation', mode: 'read' }, { session: other }).delegation;
const hold = (around: InodeNumber): unknown =>
  shard.do({ op: 'acquire-delegation', mode: 'write', directories: [around] }).delegation;
const touch = (ino: InodeNumber): string => shard.code({ op: 'set-attributes', ino, mtime: 'now' });
const parts = (): unknown => noCacheSubtreesOf(shard.state, shard.volume).map(({ ino }) => ino);

function move(parent: InodeNumber, name: string, newParent: InodeNumber): Operation {
  return { op: 'rename', parent, name, newParent, newName: 'moved', flag: 'replace' };
}

describe('a no-cache subtree', () => {
  it.each([
    ['a file', () => stop(file), () => [file]],
    ['a directory', () => stop(top), () => [top, file]],
    ['a tree', () => stop(top, true), () => [top, file, sub, deep]],
  ])('that is %s says so of just what is changed without a recall', async (_, act, expected) => {
    act();
    expect(otherCaches()).toEqual({ granted: true, hasNoCache: true });
    for (const ino of [ROOT_INODE, top, file, sub, deep, beside]) {
      const isIn = expected().includes(ino);
      expect((await shard.attributes(ino)).isNoCache === true).toBe(isIn);
      expect(touch(ino)).toBe(isIn ? 'ok' : 'DELEGATED');
    }
  });

  it('is added only by the leader, and only when no delegation covers any of it', () => {
    expect(shard.code({ op: 'stop-caching', ino: top })).toBe('FORBIDDEN');
    expect(hold(top)).toMatchObject({ directories: [top] });
    expect([stop(sub), stop(ROOT_INODE, true), stop(beside)]).toEqual([
      'DELEGATED',
      'DELEGATED',
      'ok',
    ]);
    shard.do({ op: 'return-delegation', directories: [top] });
    otherCaches();
    expect(stop(top)).toBe('DELEGATED');
  });

  it('cannot be a future inode, which the holder of a directory would create unaware', () => {
    expect(stop((beside + 1) as InodeNumber)).toBe('ESTALE');
  });

  it('has its access times moved without a recall', () => {
    stop(top);
    otherCaches();
    const read = (ino: InodeNumber): string =>
      shard.code({ op: 'note-accesses', accesses: [{ ino, readNs: 1_000n }] });
    expect([read(file), read(beside)]).toEqual(['ok', 'DELEGATED']);
  });

  it('ends without a recall', () => {
    stop(top);
    otherCaches();
    shard.internal({ op: 'resume-caching', ino: top });
    expect(touch(file)).toBe('DELEGATED');
  });

  it.each([false, true])(
    'lets just those names be cached whose change recalls (tree: %s)',
    async (isTree) => {
      stop(top, isTree);
      stop(sub);
      otherCaches();
      for (const [parent, name, isCached] of [
        [sub, 'deep', false],
        [top, 'sub', !isTree],
        [ROOT_INODE, 'top', true],
      ] as const) {
        const { attributes } = await shard.view({ view: 'lookup', parent, name });
        expect(attributes.isNameCached === true).toBe(isCached);
        expect(shard.code(move(parent, name, parent))).toBe(isCached ? 'DELEGATED' : 'ok');
      }
    },
  );

  it.each(['uid', 'gid', 'mode'] as const)('recalls for another %s of its top', async (field) => {
    stop(top);
    otherCaches();
    const set = (ino: InodeNumber, value: number): string =>
      shard.code({ op: 'set-attributes', ino, [field]: value });
    const same = (await shard.attributes(top))[field];
    expect([set(top, 7), set(top, same), set(file, 7)]).toEqual(['DELEGATED', 'ok', 'ok']);
  });

  describe.each([false, true])('that is a file (delegated: %s)', (isDelegated) => {
    function share(mode: number): void {
      shard.do({ op: 'set-attributes', ino: file, mode });
      stop(file);
      otherCaches();
      expect(isDelegated ? hold(file) : { granted: false }).toMatchObject({ granted: isDelegated });
    }

    it('recalls for an ACL, which sets the mode, but for no other extended attribute', () => {
      share(0o2766);
      // u::rwx,g::rwx,o::rwx
      const value = Buffer.from('0200000001000700ffffffff04000700ffffffff20000700ffffffff', 'hex');
      const set = (name: string): string =>
        shard.code({ op: 'set-xattr', ino: file, name, value, mode: 'set' });
      expect([set(ACL_XATTR.access), set('user.a')]).toEqual(['DELEGATED', 'ok']);
    });

    it('recalls when chown to the same owner takes set-id bits away', async () => {
      const { uid } = await shard.attributes(file);
      share(0o4777);
      expect(shard.code({ op: 'set-attributes', ino: file, uid })).toBe('DELEGATED');
    });

    it.each([
      [0o4777, 'DELEGATED'],
      [0o777, 'ok'],
    ])('recalls for a write only if that takes set-id bits away (mode %i)', (mode, expected) => {
      share(mode);
      const by = { ino: file, killPrivileges: true };
      const writes: Operation[] = [
        { op: 'write-extents', ...by, extents: [inlineExtent(0, 'a')], append: false },
        { op: 'set-attributes', ...by, size: 0 },
        { op: 'fallocate', ...by, mode: 'allocate', keepSize: false, offset: 0, length: 1 },
      ];
      for (const write of writes) expect(shard.code(write)).toBe(expected);
    });
  });

  it('keeps a file that has lost its name, but not one with two names', () => {
    stop(top);
    const second = shard.create('second', { parent: top }).ino;
    otherCaches();
    expect(shard.do({ op: 'unlink', parent: top, name: 'file' })).toMatchObject({
      attributes: { isNoCache: true },
      directories: [{ isNoCache: true }],
    });
    expect(shard.write(file, inlineExtent(0, 'a')).attributes?.isNoCache).toBe(true);
    shard.do({ op: 'link', ino: second, parent: top, name: 'link' });
    expect(shard.do({ op: 'unlink', parent: top, name: 'link' }).attributes?.isNoCache).toBe(true);
    expect(shard.code({ op: 'link', ino: second, parent: sub, name: 'link' })).toBe('DELEGATED');
  });

  it('ends when something that may be cached is moved into it', () => {
    stop(top);
    shard.do(move(top, 'file', top));
    shard.do(move(top, 'moved', sub));
    expect(parts()).toEqual([top]);
    shard.do(move(sub, 'deep', top));
    expect(parts()).toEqual([]);
  });

  it('likewise as a tree, by a directory that is no-cache and has others that are not', () => {
    const tree = shard.mkdir('tree');
    stop(top);
    stop(tree, true);
    shard.do(move(ROOT_INODE, 'top', tree));
    expect(parts()).toEqual([top]);
  });

  it('is not delegated as a whole, but a file in it is, without a recall', () => {
    stop(top);
    expect(shard.do({ op: 'acquire-delegation', mode: 'write' }).delegation?.granted).toBe(false);
    otherCaches();
    expect(hold(top)).toEqual({ granted: false });
    expect(hold(file)).toEqual({ granted: true, directories: [file] });
  });

  it('is delegated without a recall when it is a file, and ends only after that delegation', () => {
    stop(file);
    otherCaches();
    expect(hold(file)).toEqual({ granted: true, directories: [file] });
    expect(shard.code({ op: 'set-attributes', ino: file, uid: 7 })).toBe('DELEGATED');
    const resume = (): string =>
      shard.code({ op: 'resume-caching', ino: file }, { session: INTERNAL_SESSION });
    expect(resume()).toBe('DELEGATED');
    shard.do({ op: 'return-delegation', directories: [file] });
    expect(resume()).toBe('ok');
  });

  it('uses up few inode numbers when a polled file is delegated again and again', () => {
    stop(file);
    hold(file);
    expect(shard.create('next').ino - beside).toBe(1_025);
  });

  it('does not exist in a single-host volume, where it would prevent a write delegation', () => {
    stop(top);
    shard.internal({ op: 'set-access', access: 'single', attached: [] });
    stop(beside);
    expect(parts()).toEqual([]);
    expect(positionOf(shard.state, shard.volume, file)).toBeUndefined();
  });

  it('is cached in snapshots', async () => {
    stop(top);
    const at = shard.do({ op: 'create-snapshot', name: 's' }).snapshot?.generation ?? 0;
    const { attributes } = await shard.view({ view: 'attributes', ino: file, at });
    expect(attributes.isNoCache).toBeUndefined();
  });

  it('costs a listing one way to the root, however many names there are', async () => {
    const [depth, names] = [100, 50];
    let ino = top;
    for (let level = 0; level < depth; level++) ino = shard.mkdir('below', ino);
    for (let count = 0; count < names; count++) shard.create(`${count}`, { parent: ino });
    stop(top, true);
    const read = vi.spyOn(Transaction.prototype, 'read');
    onTestFinished(() => read.mockRestore());
    const { entries } = await shard.view({ view: 'read-directory', ino, after: 0, count: names });
    expect(entries.filter(({ attributes }) => attributes.isNoCache)).toHaveLength(names);
    expect(read.mock.calls.length).toBeLessThan((depth * names) / 4);
  });

  it('is one of a bounded number', () => {
    for (let count = 0; count <= LIMITS.noCacheSubtreesMax; count++) stop(shard.mkdir(`${count}`));
    expect(parts()).toHaveLength(LIMITS.noCacheSubtreesMax);
  });
});
