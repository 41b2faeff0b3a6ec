import { type InodeNumber, LIMITS, type Operation } from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { chunkExtent, inlineExtent, TestShard } from '../test-shard.ts';

type Change = Omit<Extract<Operation, { op: 'set-attributes' }>, 'op' | 'ino'>;

function change(shard: TestShard, ino: InodeNumber, fields: Change) {
  return shard.do({ op: 'set-attributes', ino, ...fields }).attributes;
}

describe('set-attributes', () => {
  it('changes what is given and ctime', () => {
    const shard = new TestShard();
    const before = shard.create('a');
    const after = change(shard, before.ino, { mode: 0o600, atime: -7n, mtime: 2n ** 62n });
    expect(after).toEqual({
      ...before,
      mode: 0o600,
      atimeNs: -7n,
      mtimeNs: 2n ** 62n,
      ctimeNs: shard.nowNs,
    });
  });

  it.each([0, 5_000])(
    'gives up the space behind the end at a truncation to the same %i bytes',
    async (size) => {
      const shard = new TestShard();
      const { ino } = shard.create('log');
      shard.do({
        op: 'fallocate',
        ino,
        mode: 'allocate',
        keepSize: true,
        offset: 0,
        length: 2 ** 25,
      });
      if (size > 0) shard.write(ino, inlineExtent(0, 'x'.repeat(size)));
      expect(change(shard, ino, { size })?.allocatedBytes).toBe(size);
      const look = { view: 'extents', ino, offset: 0, length: 1 } as const;
      const { contentVersion } = await shard.view(look);
      change(shard, ino, { size });
      expect(await shard.view(look)).toMatchObject({ contentVersion });
    },
  );

  it('takes the time of the command for now', () => {
    const shard = new TestShard();
    const { ino } = shard.create('a');
    const after = change(shard, ino, { atime: 'now', mtime: 'now' });
    expect(after).toMatchObject({ atimeNs: shard.nowNs, mtimeNs: shard.nowNs });
  });

  it('sets mtime when a size is given, be it the same, and only then', () => {
    const shard = new TestShard();
    const { ino, mtimeNs } = shard.create('a');
    expect(change(shard, ino, { mode: 0o600 })).toMatchObject({ mtimeNs, ctimeNs: shard.nowNs });
    expect(change(shard, ino, { size: 0 })).toMatchObject({ mtimeNs: shard.nowNs, size: 0 });
    expect(change(shard, ino, { size: 9 })).toMatchObject({ mtimeNs: shard.nowNs, size: 9 });
    expect(change(shard, ino, { size: 5, mtime: 3n })).toMatchObject({ mtimeNs: 3n, size: 5 });
  });

  it.each<[string, number, Change, number]>([
    ['chown clears both set-id bits of a program', 0o6755, { uid: 5 }, 0o755],
    ['chgrp too', 0o6755, { gid: 5 }, 0o755],
    ['chown keeps set-gid where the group may not execute', 0o6745, { uid: 5 }, 0o2745],
    ['a mode given beside the owner is taken as it is', 0o755, { uid: 5, mode: 0o4755 }, 0o4755],
    ['a write clears them when asked', 0o6755, { killPrivileges: true }, 0o755],
    ['sticky stays', 0o7777, { killPrivileges: true }, 0o1777],
    ['nothing is cleared otherwise', 0o6755, { atime: 1n }, 0o6755],
  ])('%s', (_, mode, fields, wanted) => {
    const shard = new TestShard();
    const { ino } = shard.create('a', { mode });
    expect(change(shard, ino, fields)?.mode).toBe(wanted);
  });

  it('leaves the set-gid bit of a directory alone', () => {
    const shard = new TestShard();
    const { ino } = shard.create('d', { kind: 'directory', mode: 0o2775 });
    expect(change(shard, ino, { uid: 4, killPrivileges: true })?.mode).toBe(0o2775);
  });

  it('refuses the size of what is not a file, and sizes beyond the largest', () => {
    const shard = new TestShard();
    const { ino } = shard.create('a');
    const directory = shard.mkdir('d');
    const fifo = shard.create('p', { kind: 'fifo' }).ino;
    const size = (of: InodeNumber, bytes: number) =>
      shard.code({ op: 'set-attributes', ino: of, size: bytes });
    expect(size(directory, 0)).toBe('EISDIR');
    expect(size(fifo, 0)).toBe('EINVAL');
    expect(size(ino, LIMITS.fileBytesMax)).toBe('ok');
    expect(size(ino, 2 ** 63)).toBe('EFBIG');
    expect(size(999 as InodeNumber, 1)).toBe('ESTALE');
  });

  it('leaves an inode as it was when one part is refused', async () => {
    const shard = new TestShard();
    const { ino } = shard.create('p', { kind: 'fifo' });
    const before = await shard.attributes(ino);
    expect(shard.code({ op: 'set-attributes', ino, mode: 0, size: 1 })).toBe('EINVAL');
    expect(await shard.attributes(ino)).toEqual(before);
  });
});

describe('note-accesses', () => {
  it('moves access times as relatime does, no other times, and passes over what is gone', async () => {
    const shard = new TestShard();
    const { ino } = shard.create('a');
    const read = async (readNs: bigint) => {
      shard.do({
        op: 'note-accesses',
        accesses: [
          { ino: 999 as InodeNumber, readNs },
          { ino, readNs },
        ],
      });
      return shard.attributes(ino);
    };
    const before = change(shard, ino, { atime: -7n, mtime: -9n });
    const ctimeNs = before?.ctimeNs ?? 0n;
    expect(await read(ctimeNs - 1n)).toEqual(before);
    expect(await read(ctimeNs + 1n)).toEqual({ ...before, atimeNs: ctimeNs + 1n });
    expect(await read(ctimeNs + 2n)).toEqual({ ...before, atimeNs: ctimeNs + 1n });
    const dayLater = ctimeNs + 1n + 86_400_000_000_000n;
    expect(await read(dayLater)).toEqual({ ...before, atimeNs: dayLater });
  });

  it('interrupts those who have the volume cached only when a time moves', () => {
    const shard = new TestShard();
    const { ino, ctimeNs } = shard.create('a');
    shard.do({ op: 'acquire-delegation', mode: 'read' }, { session: shard.open(2) });
    const read = (readNs: bigint) =>
      shard.code({ op: 'note-accesses', accesses: [{ ino, readNs }] });
    expect(read(ctimeNs - 1n)).toBe('ok');
    expect(read(ctimeNs + 1n)).toBe('DELEGATED');
  });
});

it.each([
  { op: 'set-attributes', size: 0 },
  { op: 'fallocate', mode: 'punch', keepSize: true, offset: 0, length: 1 },
] as const)('$op takes capabilities away that the kernel has not heard of', (how) => {
  const shard = new TestShard();
  const { ino } = shard.create('a');
  shard.do({
    op: 'set-xattr',
    ino,
    name: 'security.capability',
    value: new Uint8Array(1),
    mode: 'set',
  });
  expect(shard.do({ ...how, ino, killPrivileges: true }).attributes).not.toHaveProperty(
    'hasXattrs',
  );
});

// The holder of a write delegation is not notified of moves, and must arrive at the same numbers.
it('takes no number for emptying an empty file, though bytes were being moved when it was cut', () => {
  const shard = new TestShard();
  const { ino } = shard.create('a');
  const far = 100 * 2 ** 20;
  shard.write(ino, inlineExtent(far, 'a'), inlineExtent(far + 9, 'b'));
  for (const size of [0, 2 * far]) change(shard, ino, { size });
  const before = shard.create('before').ino;
  const seen = [
    { offset: far + 1, length: 8, source: { kind: 'zero', allocated: false } },
  ] as const;
  shard.internal({
    op: 'move-inline',
    ino,
    contentVersion: 1,
    extents: [chunkExtent(far, 10, 5)],
    seen,
  });
  change(shard, ino, { size: 0 });
  expect(shard.create('after').ino).toBe(before + 1);
});
