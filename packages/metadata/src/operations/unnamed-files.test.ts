import { type InodeNumber, type Operation, ROOT_INODE } from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { check } from '../check/check.ts';
import { chunkExtent, TestShard } from '../test-shard.ts';

const UNNAMED = { unnamed: true } as const;

function link(ino: InodeNumber, parent = ROOT_INODE): Operation {
  return { op: 'link', ino, parent, name: 'named' };
}

/** A volume with an unnamed file of 100 bytes. */
function withUnnamedFile(quota = {}): { shard: TestShard; ino: InodeNumber } {
  const shard = new TestShard(quota);
  const { ino } = shard.create('', UNNAMED);
  shard.write(ino, chunkExtent(0, 100, 1));
  return { shard, ino };
}

async function expectUse(shard: TestShard, usedBytes: number, usedInodes: number): Promise<void> {
  await shard.reclaimAll();
  expect(await shard.view({ view: 'space' })).toMatchObject({ usedBytes, usedInodes });
  expect(await check(shard.state)).toEqual([]);
}

describe('an unnamed file', () => {
  it('counts as used, and leaves its directory as it was', async () => {
    const { shard, ino } = withUnnamedFile();
    expect(await shard.attributes(ino)).toMatchObject({ nlink: 0, size: 100 });
    const { mtimeNs, birthNs } = await shard.attributes(ROOT_INODE);
    expect([mtimeNs, await shard.names()]).toEqual([birthNs, []]);
    await expectUse(shard, 100, 2);
  });

  it.each(['release', 'the end of the session'])('is freed at %s', async (end) => {
    const { shard, ino } = withUnnamedFile();
    const other = shard.open(2);
    shard.do(end === 'release' ? { op: 'release-orphans', inos: [ino] } : { op: 'close-session' });
    await shard.reclaimAll();
    expect(await shard.view({ view: 'space' }, other)).toMatchObject({ usedInodes: 1 });
    expect(await check(shard.state)).toEqual([]);
  });

  it('stays once it is linked, in any directory', async () => {
    const { shard, ino } = withUnnamedFile();
    const directory = shard.mkdir('d');
    expect(shard.do(link(ino, directory)).attributes?.nlink).toBe(1);
    shard.do({ op: 'release-orphans', inos: [ino] });
    expect(await shard.names(directory)).toEqual(['named']);
    await expectUse(shard, 100, 3);
  });

  it('cannot be linked by another session, or after it has lost a name', () => {
    const { shard, ino } = withUnnamedFile();
    expect(shard.code(link(ino), { session: shard.open(2) })).toBe('ENOENT');
    shard.do(link(ino));
    shard.do({ op: 'unlink', parent: ROOT_INODE, name: 'named' });
    expect(shard.code(link(ino))).toBe('ENOENT');
  });

  it('is held to the quota', () => {
    const { shard, ino } = withUnnamedFile({ quotaBytes: 150, quotaInodes: 2 });
    expect(() => shard.create('', UNNAMED)).toThrow('EDQUOT');
    expect(() => shard.write(ino, chunkExtent(100, 100, 2))).toThrow('EDQUOT');
  });

  it.each([{ name: 'n' }, { kind: 'directory' } as const])('cannot have %o', (fields) => {
    expect(() => new TestShard().create('', { ...UNNAMED, ...fields })).toThrow('EINVAL');
  });

  it.each(['linked', 'released'])(
    'is in no snapshot, and in the next difference only if it is linked: %s',
    async (end) => {
      const { shard, ino } = withUnnamedFile();
      shard.do({ op: 'create-snapshot', name: 'unnamed' });
      shard.write(ino, chunkExtent(50, 100, 2));
      shard.do(end === 'linked' ? link(ino) : { op: 'release-orphans', inos: [ino] });
      shard.do({ op: 'create-snapshot', name: 'later' });
      expect(await shard.viewCode({ view: 'attributes', ino, at: 1 })).toBe('ESTALE');
      const wanted = { view: 'difference', from: 1, at: 2, after: '', count: 9 } as const;
      const { changes } = await shard.view(wanted);
      const kinds = changes.filter((change) => change.ino === ino).map(({ kind }) => kind);
      expect(kinds).toEqual(end === 'linked' ? ['created'] : []);
      expect(await check(shard.state)).toEqual([]);
      for (const name of ['unnamed', 'later']) shard.do({ op: 'remove-snapshot', name });
      await (end === 'linked' ? expectUse(shard, 150, 2) : expectUse(shard, 0, 1));
    },
  );

  it('is gone after a rollback', async () => {
    const { shard, ino } = withUnnamedFile();
    shard.do({ op: 'create-snapshot', name: 'unnamed' });
    shard.do({ op: 'rollback-volume', snapshot: 'unnamed', keep: 'before' });
    shard.do({ op: 'acknowledge-rollback' });
    expect(shard.code(link(ino))).toBe('ESTALE');
    await expectUse(shard, 0, 1);
  });
});
