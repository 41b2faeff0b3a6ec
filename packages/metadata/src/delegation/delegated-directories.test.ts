import {
  type BatchStep,
  type CommandResult,
  type InodeNumber,
  type Operation,
  ROOT_INODE,
  type SessionId,
  type View,
} from '@holdfast/protocol';
import { beforeEach, describe, expect, it } from 'vitest';
import { inlineExtent, TestShard } from '../test-shard.ts';
import { conflictingDelegations } from '../views.ts';
import { DelegatedVolume } from './delegated-volume.ts';

describe('a delegated directory', () => {
  let shard: TestShard;
  let other: SessionId;
  let mine: InodeNumber;
  let theirs: InodeNumber;
  let held: DelegatedVolume;
  let steps: BatchStep[];

  beforeEach(() => {
    shard = new TestShard();
    other = shard.open(2);
    [mine, theirs] = [shard.mkdir('mine'), shard.mkdir('theirs')];
    steps = [];
    const { session, volume } = shard;
    const ask = (from: Uint8Array, count: number) => shard.view({ view: 'records', from, count });
    held = new DelegatedVolume({ session, volume, ask });
    hold(mine);
  });

  const acquire = (around: InodeNumber): Operation => {
    return { op: 'acquire-delegation', mode: 'write', directories: [around] };
  };
  const hold = (around: InodeNumber): unknown => shard.do(acquire(around)).delegation;

  const create = (parent: InodeNumber, name: string): Operation => {
    const none = { mode: 0o644, uid: 0, gid: 0, rdev: 0, target: '', exclusive: true };
    return { op: 'create', parent, name, kind: 'file', ...none };
  };

  async function execute(operation: Operation): Promise<CommandResult | 'outside' | undefined> {
    const step = { timeNs: 1n, operation };
    return held.execute(step, { done: () => void steps.push(step) });
  }

  const send = (): string =>
    shard.code({ op: 'batch', steps: steps.splice(0), nextInode: held.nextInode });

  /** The delegations that a query of the other session has to wait for. */
  const inTheWay = (view: View): unknown =>
    conflictingDelegations(shard.state, { session: other, volume: shard.volume, view });

  it('gets no inode with a number from before a snapshot, which backups would miss', async () => {
    shard.do({ op: 'create-snapshot', name: 's' });
    expect(await execute(create(mine, 'a'))).toBeUndefined();
  });

  it('stays delegated when its name is made again, as by mkdir -p', async () => {
    expect(await execute(create(ROOT_INODE, 'mine'))).toBe('outside');
    expect(shard.code(create(ROOT_INODE, 'mine'))).toBe('EEXIST');
  });

  it('is changed without the shard, which comes to the same later', async () => {
    const made = await execute(create(mine, 'a'));
    // Others make files meanwhile: the numbers do not get mixed up.
    shard.do(create(theirs, 'b'), { session: other });
    await execute({
      op: 'rename',
      parent: mine,
      name: 'a',
      newParent: mine,
      newName: 'c',
      flag: 'replace',
    });
    expect(send()).toBe('ok');
    const { attributes } = await shard.view({ view: 'lookup', parent: mine, name: 'c' });
    expect(made).toMatchObject({ ok: true, answer: { attributes: { ino: attributes.ino } } });
  });

  it('lets its holder release a file that another host made and removed after its last fetch', async () => {
    const by = { session: other };
    // It learns that there are no inodes after the last one, and nothing of orphans.
    await execute(create(mine, 'a'));
    const { ino } = shard.do(create(theirs, 'b'), by).attributes!;
    shard.do({ op: 'unlink', parent: theirs, name: 'b' }, by);
    const release = { op: 'release-orphans', inos: [ino] } as const;
    shard.do(release, by);
    expect(await execute(release)).toMatchObject({ ok: true });
    expect(send()).toBe('ok');
    await expect(shard.view({ view: 'attributes', ino })).rejects.toMatchObject({ code: 'ESTALE' });
  });

  it('is all that its holder changes without the shard', async () => {
    expect(await execute(create(theirs, 'a'))).toBe('outside');
    const move = {
      op: 'rename',
      parent: mine,
      name: 'a',
      newParent: theirs,
      newName: 'a',
    } as const;
    await execute(create(mine, 'a'));
    expect(await execute({ ...move, flag: 'replace' })).toBeUndefined();
    steps.push({ timeNs: 1n, operation: create(theirs, 'b') });
    expect(send()).toBe('CONFLICT');
  });

  it('stays delegated when its holder changes a name above it, unless the name leads to it', async () => {
    const around = shard.create('deep', { parent: theirs, kind: 'directory' }).ino;
    hold(around);
    const move = (name: string, newName: string) => {
      const parents = { parent: ROOT_INODE, newParent: ROOT_INODE };
      return execute({ op: 'rename', ...parents, name, newName, flag: 'exchange' });
    };
    shard.mkdir('beside');
    expect(await execute(create(ROOT_INODE, 'new'))).toBe('outside');
    expect(await move('beside', 'new')).toBe('outside');
    for (const name of ['mine', 'theirs']) {
      expect(await move(name, 'beside')).toBeUndefined();
      expect(await move('beside', name)).toBeUndefined();
    }
  });

  it('lets its holder read elsewhere without a write-back, unless unsent changes could show there', async () => {
    const at = (ino: InodeNumber) => held.view({ view: 'attributes', ino });
    const list = (ino: InodeNumber) =>
      held.view({ view: 'read-directory', ino, after: 0, count: 9 });
    const below = shard.create('below', { parent: mine, kind: 'directory' }).ino;
    const linked = shard.create('linked', { parent: mine }).ino;
    const removed = shard.create('removed', { parent: mine }).ino;
    await execute({ op: 'link', ino: linked, parent: below, name: 'second' });
    await execute({ op: 'unlink', parent: mine, name: 'removed' });
    await execute({ op: 'release-orphans', inos: [removed] });
    for (const look of [at(ROOT_INODE), at(theirs), list(theirs)])
      expect(await look).toBe('outside');
    for (const look of [at(linked), at(removed), list(ROOT_INODE)])
      expect(await look).toBe('across');
  });

  it('keeps a removed file while it is open there, and no longer', async () => {
    const { ino } = shard.create('temporary', { parent: mine });
    const read: Operation = { op: 'note-accesses', accesses: [{ ino, readNs: 2n ** 60n }] };
    await execute({ op: 'unlink', parent: mine, name: 'temporary' });
    expect(await execute(read)).toMatchObject({ ok: true });
    expect(send()).toBe('ok');
    expect(inTheWay({ view: 'attributes', ino })).toHaveLength(1);
    shard.do({ op: 'release-orphans', inos: [ino] }, { session: other });
    await execute({ op: 'release-orphans', inos: [ino] });
    expect(await execute(read)).toBe('outside');
    expect(send()).toBe('ok');
  });

  it('is not recalled for a removed file that only others have open', () => {
    const { ino } = shard.create('log', { parent: mine });
    shard.do({ op: 'unlink', parent: mine, name: 'log' });
    shard.do({ op: 'release-orphans', inos: [ino] });
    const change = { op: 'set-attributes', ino, mode: 0o600 } as const;
    expect(inTheWay({ view: 'attributes', ino })).toEqual([]);
    expect(shard.code(change, { session: other })).toBe('ok');
    shard.do({ op: 'acquire-delegation', mode: 'read' }, { session: other });
    expect(shard.code(change)).toBe('DELEGATED');
  });

  it('has the end of a file sent before the shard is asked about that file', async () => {
    const { ino } = shard.create('gone', { parent: mine });
    shard.do({ op: 'unlink', parent: mine, name: 'gone' });
    shard.do({ op: 'release-orphans', inos: [ino] }, { session: other });
    await execute({ op: 'release-orphans', inos: [ino] });
    expect(await held.view({ view: 'attributes', ino })).toBe('across');
  });

  it('has the end of a directory sent before the shard is asked for a name in it', async () => {
    const parent = shard.create('below', { parent: mine, kind: 'directory' }).ino;
    shard.create('gone', { parent });
    await execute({ op: 'unlink', parent, name: 'gone' });
    await execute({ op: 'rmdir', parent: mine, name: 'below' });
    const lookUp = (at: InodeNumber) => held.view({ view: 'lookup', parent: at, name: 'gone' });
    expect(await lookUp(parent)).toBe('across');
    for (const at of [ROOT_INODE, theirs]) expect(await lookUp(at)).toBe('outside');
  });

  it('does not keep a removed file whose directory is removed too', async () => {
    const parent = shard.create('below', { parent: mine, kind: 'directory' }).ino;
    const { ino } = shard.create('temporary', { parent });
    await execute({ op: 'unlink', parent, name: 'temporary' });
    await execute({ op: 'rmdir', parent: mine, name: 'below' });
    expect(await execute({ op: 'set-attributes', ino, mode: 0o600 })).toBe('outside');
  });

  it('is never a removed file', () => {
    const { ino } = shard.create('temporary');
    shard.do({ op: 'unlink', parent: ROOT_INODE, name: 'temporary' });
    const wish = { op: 'acquire-delegation', mode: 'write', directories: [ino] } as const;
    expect(shard.do(wish).delegation).toEqual({ granted: false });
  });

  it('keeps a file whose names lie side by side, until one of them moves away', async () => {
    const { ino } = shard.create('first', { parent: mine });
    const move = { op: 'rename', parent: mine, flag: 'replace' } as const;
    const changes: Operation[] = [
      { op: 'link', ino, parent: mine, name: 'second' },
      { ...move, name: 'second', newParent: mine, newName: 'third' },
      { op: 'unlink', parent: mine, name: 'first' },
      { op: 'link', ino, parent: mine, name: 'fourth' },
    ];
    for (const change of changes) expect(await execute(change)).toMatchObject({ ok: true });
    expect(send()).toBe('ok');
    expect(inTheWay({ view: 'attributes', ino })).toHaveLength(1);
    shard.do({ ...move, name: 'fourth', newParent: theirs, newName: 'away' });
    expect(inTheWay({ view: 'attributes', ino })).toEqual([]);
  });

  it('loses a file that gets a name in a second directory, even in one below it', async () => {
    const parent = shard.mkdir('new', mine);
    const { ino } = shard.create('mail', { parent: mine });
    expect(await execute({ op: 'link', ino, parent, name: 'mail' })).toMatchObject({ ok: true });
    expect(held.isInDirectories(ino)).toBe(false);
    expect(await execute({ op: 'set-attributes', ino, mode: 0o600 })).toBe('outside');
    expect(inTheWay({ view: 'attributes', ino })).toHaveLength(1);
    expect(send()).toBe('ok');
    expect(inTheWay({ view: 'attributes', ino })).toEqual([]);
  });

  it('leaves it to the shard to end a no-cache subtree, and learns of that', async () => {
    const sub = shard.mkdir('sub', theirs);
    shard.internal({ op: 'stop-caching', ino: theirs, isTree: true });
    hold(sub);
    await execute(create(mine, 'a'));
    await execute({
      op: 'rename',
      parent: mine,
      name: 'a',
      newParent: sub,
      newName: 'a',
      flag: 'replace',
    });
    expect(await held.view({ view: 'attributes', ino: sub })).toMatchObject({
      attributes: { isNoCache: true },
    });
    expect(send()).toBe('ok');
    expect((await shard.attributes(sub)).isNoCache).toBeUndefined();
    expect(held.hasEndedPart([])).toBe(true);
  });

  it('leaves files to the shard that also have a name outside', async () => {
    const { ino } = shard.create('linked', { parent: mine });
    shard.do({ op: 'link', ino, parent: theirs, name: 'linked' });
    expect(await execute({ op: 'set-attributes', ino, mode: 0o600 })).toBe('outside');
    expect(await held.view({ view: 'read-directory', ino: mine, after: 0, count: 9 })).toBe(
      'across',
    );
  });

  it('blocks queries that read inside it, and no others', () => {
    const { ino } = shard.create('a', { parent: mine });
    const holds = [{ session: shard.session, directory: mine }];
    expect(inTheWay({ view: 'attributes', ino })).toEqual(holds);
    expect(inTheWay({ view: 'lookup', parent: ROOT_INODE, name: 'mine' })).toEqual(holds);
    expect(inTheWay({ view: 'read-directory', ino: ROOT_INODE, after: 0, count: 9 })).toEqual(
      holds,
    );
    expect(inTheWay({ view: 'lookup', parent: ROOT_INODE, name: 'theirs' })).toEqual([]);
    expect(inTheWay({ view: 'attributes', ino: theirs })).toEqual([]);
  });

  it('is in the way of changes to it, to all of the volume, and of no others', () => {
    const by = { session: other };
    expect(shard.code(create(mine, 'a'), by)).toBe('DELEGATED');
    expect(shard.code({ op: 'rmdir', parent: ROOT_INODE, name: 'mine' }, by)).toBe('DELEGATED');
    expect(shard.code({ op: 'create-snapshot', name: 's' }, by)).toBe('DELEGATED');
    expect(shard.code(create(theirs, 'a'), by)).toBe('ok');
    expect(shard.code(create(mine, 'a'))).toBe('ok');
    shard.do({ op: 'return-delegation', directories: [mine] });
    expect(shard.code(create(mine, 'b'), by)).toBe('ok');
  });

  it('is delegated to one session, until that ends', () => {
    expect(shard.do(acquire(mine), { session: other }).delegation).toEqual({ granted: false });
    shard.internal({ op: 'expire-session', expired: shard.session });
    const { delegation } = shard.do(acquire(mine), { session: other });
    expect(delegation).toEqual({ granted: true, directories: [mine] });
  });

  it('is revoked when it is moved by a holder that forgot to return it', () => {
    const move = (parent: InodeNumber, newParent: InodeNumber): Operation => {
      return { op: 'rename', parent, name: 'mine', newParent, newName: 'mine', flag: 'replace' };
    };
    shard.do(move(ROOT_INODE, theirs));
    const by = { session: other };
    shard.do(move(theirs, ROOT_INODE), by);
    expect(inTheWay({ view: 'attributes', ino: mine })).toEqual([]);
  });

  describe('below one that is for all', () => {
    let [first, second, deep] = [ROOT_INODE, ROOT_INODE, ROOT_INODE];
    const toRoot = { newParent: ROOT_INODE, newName: 'moved', flag: 'replace' } as const;

    beforeEach(() => {
      [first, second] = [shard.mkdir('1', theirs), shard.mkdir('2', theirs)];
      deep = shard.mkdir('deep', first);
      hold(first);
    });

    it('leaves its neighbours to other sessions', async () => {
      expect(await execute(create(first, 'a'))).toMatchObject({ ok: true });
      expect(await execute(create(second, 'a'))).toBe('outside');
      expect(send()).toBe('ok');
      const { delegation } = shard.do(acquire(second), { session: other });
      expect(delegation).toEqual({ granted: true, directories: [second] });
    });

    it('lets nobody else get a delegation above it or in it', () => {
      for (const around of [theirs, deep]) {
        const { delegation } = shard.do(acquire(around), { session: other });
        expect(delegation).toEqual({ granted: false });
      }
    });

    it('gives way to a higher one of the same session', () => {
      expect(hold(theirs)).toEqual({ granted: true, directories: [mine, theirs] });
    });

    it('is in the way of a listing that names it, and of no other', () => {
      const list = (ino: InodeNumber) =>
        inTheWay({ view: 'read-directory', ino, after: 0, count: 9 });
      expect(list(theirs)).toEqual([{ session: shard.session, directory: first }]);
      expect(list(ROOT_INODE)).toEqual([{ session: shard.session, directory: mine }]);
      expect(list(second)).toEqual([]);
    });

    it('is returned before a directory above it is moved', async () => {
      const move = { op: 'rename', parent: ROOT_INODE, name: 'theirs', ...toRoot } as const;
      expect(shard.code(move, { session: other })).toBe('DELEGATED');
      expect(
        await execute({ ...move, parent: theirs, name: '1', newParent: second }),
      ).toBeUndefined();
      shard.do({ ...move, newParent: mine });
      expect(hold(mine)).toEqual({ granted: true, directories: [mine] });
      shard.do({ op: 'return-delegation', directories: [mine] });
      expect(inTheWay({ view: 'attributes', ino: deep })).toEqual([]);
    });
  });

  describe('may be a single file, which', () => {
    let log = ROOT_INODE;
    const place = () => ({ parent: theirs, name: 'log' });
    const chmod = (): Operation => ({ op: 'set-attributes', ino: log, mode: 0o600 });
    const holdFile = (around: InodeNumber, session = shard.session): unknown =>
      shard.do(acquire(around), { session }).delegation;
    const changesOfItsName = (): Operation[] => [
      { op: 'rename', ...place(), newParent: mine, newName: 'moved', flag: 'replace' },
      {
        op: 'rename',
        parent: theirs,
        name: 'next',
        newParent: theirs,
        newName: 'log',
        flag: 'replace',
      },
      { op: 'link', ino: log, parent: theirs, name: 'second' },
      { op: 'unlink', ...place() },
    ];
    let next = ROOT_INODE;

    beforeEach(() => {
      log = shard.create('log', { parent: theirs }).ino;
      next = shard.create('next', { parent: theirs }).ino;
      holdFile(log);
    });

    it('is changed without the shard, while others get and make files beside it', async () => {
      expect(await execute(chmod())).toMatchObject({ ok: true });
      expect(holdFile(next, other)).toEqual({ granted: true, directories: [next] });
      expect(holdFile(log, other)).toEqual({ granted: false });
      expect(shard.code(create(theirs, 'more'), { session: other })).toBe('ok');
      expect(send()).toBe('ok');
    });

    it('blocks whoever reads it, or changes it or its name', () => {
      const holds = [{ session: shard.session, directory: log }];
      expect(inTheWay({ view: 'lookup', ...place() })).toEqual(holds);
      expect(inTheWay({ view: 'read-directory', ino: theirs, after: 0, count: 9 })).toEqual(holds);
      for (const operation of [chmod(), ...changesOfItsName()])
        expect(shard.code(operation, { session: other }), operation.op).toBe('DELEGATED');
    });

    it('gets no second name without the shard, even in a directory of its holder', async () => {
      expect(await execute({ op: 'link', ino: log, parent: mine, name: 'second' })).toBeUndefined();
    });

    it.each([0, 1, 2, 3])('is revoked when its holder changes its name (%i)', (way) => {
      shard.do(changesOfItsName()[way] as Operation);
      expect(hold(mine)).toEqual({ granted: true, directories: [mine] });
    });
  });

  it('is given to nobody while others may have cached what is in it', () => {
    shard.do({ op: 'acquire-delegation', mode: 'read' }, { session: other });
    expect(shard.code(acquire(theirs))).toBe('DELEGATED');
    // Nobody has seen what is in this one.
    expect(shard.code(acquire(mine))).toBe('ok');
  });

  describe('in a volume with a quota', () => {
    const quota = (quotaBytes: number, quotaInodes: number): void => {
      shard.do({ op: 'set-quota', quotaBytes, quotaInodes });
      hold(mine);
    };
    const fill = (ino: InodeNumber, length: number): Operation => {
      const extents = [inlineExtent(0, 'x'.repeat(length))];
      return { op: 'write-extents', ino, extents, append: true, killPrivileges: false };
    };

    it('grows locally within a quota grant, and asks for more in time', async () => {
      const { ino } = shard.create('a', { parent: mine });
      quota(4_000, 0);
      expect(await execute(fill(ino, 100))).toMatchObject({ ok: true });
      expect(held.isSpent).toBe(false);
      expect(await execute(fill(ino, 900))).toMatchObject({ ok: true });
      expect(held.isSpent).toBe(true);
      expect(await execute(fill(ino, 1))).toBeUndefined();
      expect(send()).toBe('ok');
    });

    it('leaves others all quota that is not granted, and the rest once it is returned', () => {
      const { ino } = shard.create('a', { parent: theirs });
      quota(4_000, 0);
      const by = { session: other };
      expect(shard.code(fill(ino, 3_000), by)).toBe('ok');
      expect(shard.code(fill(ino, 1), by)).toBe('DELEGATED');
      expect(shard.code(fill(ino, 1))).toBe('DELEGATED');
      shard.do({ op: 'return-delegation', directories: [mine] });
      expect(shard.code(fill(ino, 1_000), by)).toBe('ok');
      expect(shard.code(fill(ino, 1), by)).toBe('EDQUOT');
      expect(hold(mine)).toEqual({ granted: false });
    });

    it('has a grant of inodes, too', async () => {
      quota(0, 3 + 8);
      for (const name of ['a', 'b']) expect(await execute(create(mine, name))).toBeDefined();
      expect(await execute(create(mine, 'c'))).toBeUndefined();
      const codes = Array.from({ length: 7 }, (_, n) =>
        shard.code(create(theirs, `${n}`), { session: other }),
      );
      expect(codes.slice(5)).toEqual(['ok', 'DELEGATED']);
    });
  });
});
