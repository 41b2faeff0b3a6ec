import { HoldfastError, LIMITS, type NodeReference } from '@holdfast/protocol';
import { beforeEach, describe, expect, it } from 'vitest';
import { CONTEXT, FILE, ROOT, SnapshotWorld } from './test-world.ts';

const NAMES = Array.from({ length: 20 }, (_, index) => `f${index}`);

describe('what a mount keeps of a snapshot', () => {
  let world: SnapshotWorld;
  let root: NodeReference;
  const find = (name: string) => world.fileSystem.lookup(root, name, CONTEXT);
  const list = () => world.fileSystem.readDirectory(root, 0, 100, CONTEXT);

  beforeEach(async () => {
    world = new SnapshotWorld();
    for (const name of NAMES) await world.file(name, Buffer.from(name));
    const link = { ...FILE, kind: 'symlink', target: 'f1' } as const;
    await world.fileSystem.create(ROOT, 'link', link, CONTEXT);
    world.say({ op: 'create-snapshot', name: 's' });
    root = await world.past('s');
    await world.fileSystem.getAttributes(root, CONTEXT);
    world.views.length = 0;
  });

  it('is asked for once, and is gone six seconds after the snapshot', async () => {
    const { node } = await find('link');
    const lookAtAll = () =>
      Promise.allSettled([
        find('f1'),
        find('absent'),
        list(),
        world.fileSystem.getAttributes(root, CONTEXT),
        world.fileSystem.getAttributes(node, CONTEXT),
        world.fileSystem.readLink(node, CONTEXT),
      ]);
    const first = await lookAtAll();
    world.views.length = 0;
    expect(await lookAtAll()).toEqual(first);
    expect(world.views).toEqual([]);
    world.say({ op: 'remove-snapshot', name: 's' });
    world.nowMs += LIMITS.sessionTrustMs;
    expect(await lookAtAll()).toMatchObject(first.map(() => ({ reason: { code: 'ESTALE' } })));
  });

  it('is not that a name is absent whose lookup met an outage', async () => {
    world.afterView = () => Promise.reject(new HoldfastError('NO_QUORUM'));
    await expect(find('f1')).rejects.toMatchObject({ code: 'NO_QUORUM' });
    world.afterView = () => {};
    expect((await find('f1')).attributes.size).toBe(2);
  });

  it('is not for long that a name is absent which was looked up while the volume was in the trash', async () => {
    for (const of of world.session.ids) world.say({ op: 'return-delegation', of });
    world.say({ op: 'trash-volume', force: true, revision: 1 });
    await expect(find('f1')).rejects.toMatchObject({ code: 'ENOENT' });
    world.say({ op: 'untrash-volume', name: 'v', revision: 2 });
    world.nowMs += LIMITS.sessionTrustMs;
    expect((await find('f1')).attributes.size).toBe(2);
  });

  it('lets the kernel read a file only for the rest of these seconds', async () => {
    await find('f1');
    world.nowMs += LIMITS.sessionTrustMs - 100;
    expect((await find('f1')).validMs).toBe(100);
  });

  it('is listed ahead of a program that looks up name after name', async () => {
    for (const name of NAMES) await find(name);
    expect(world.views).toHaveLength(4);
  });

  it('is read ahead of a program that reads file after file', async () => {
    const { entries } = await list();
    for (const { node, name } of entries.slice(0, 2)) expect(await world.read(node)).toBe(name);
    const third = { view: 'extents', ino: entries[2]?.node.ino };
    expect(world.views).toContainEqual(expect.objectContaining(third));
  });
});
