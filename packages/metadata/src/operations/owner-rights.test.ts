import { ROOT_INODE } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { TestShard } from '../test-shard.ts';

it('changes an inode only for its owner', () => {
  const shard = new TestShard();
  const { ino } = shard.create('f', { uid: 7 });
  for (const change of [
    { op: 'set-attributes', ino, mode: 0o4777 },
    { op: 'set-xattr', ino, name: 'user.a', value: new Uint8Array(1), mode: 'set' },
    { op: 'remove-xattr', ino, name: 'user.a' },
  ] as const) {
    expect(shard.run({ ...change, asOwner: 8 })).toMatchObject({
      code: 'EPERM',
      detail: { owner: 7 },
    });
    expect(shard.code({ ...change, asOwner: 7 })).toBe('ok');
  }
});

it('changes an inode only while it has the group that is named', () => {
  const shard = new TestShard();
  const { ino } = shard.create('f', { uid: 7, gid: 70 });
  const change = { op: 'set-attributes', ino, mode: 0o2777 } as const;
  expect(shard.run({ ...change, ifGroup: 71 })).toMatchObject({
    code: 'EPERM',
    detail: { owner: 7, group: 70 },
  });
  expect(shard.code({ ...change, ifGroup: 70 })).toBe('ok');
});

it.each([
  [70, 0o2755],
  [71, 0o755],
])('makes a file set-group-id only with the group that is named: %i', (setGroupOf, mode) => {
  const shard = new TestShard();
  const { ino: parent } = shard.create('d', { kind: 'directory', mode: 0o2777, gid: 70 });
  expect(shard.create('f', { parent, mode: 0o2755, gid: 71, setGroupOf })).toMatchObject({
    gid: 70,
    mode,
  });
});

it.each([
  ['a stranger', 8, 0o1777, 'EPERM'],
  ['the owner of the entry', 7, 0o1777, 'ok'],
  ['the owner of the directory', 6, 0o1777, 'ok'],
  ['a stranger without the sticky bit', 8, 0o777, 'ok'],
])('removes and replaces names for %s', (_, asOwner, mode, expected) => {
  const shard = new TestShard();
  const { ino: parent } = shard.create('tmp', { kind: 'directory', mode, uid: 6 });
  for (const name of ['a', 'b', 'c']) shard.create(name, { parent, uid: 7 });
  shard.create('d', { parent, uid: 7, kind: 'directory' });
  shard.create('whiteout', { parent, uid: 0, kind: 'char' });
  shard.create('own', { parent, uid: asOwner });
  const rename = { op: 'rename', parent, flag: 'replace', asOwner } as const;
  expect([
    shard.code({ op: 'unlink', parent, name: 'a', asOwner }),
    shard.code({ op: 'rmdir', parent, name: 'd', asOwner }),
    shard.code({ ...rename, name: 'own', newParent: parent, newName: 'b' }),
    shard.code({ ...rename, name: 'c', newParent: ROOT_INODE, newName: 'c' }),
    shard.code({ op: 'unlink', parent, name: 'whiteout', asOwner }),
  ]).toEqual([expected, expected, expected, expected, 'ok']);
});
