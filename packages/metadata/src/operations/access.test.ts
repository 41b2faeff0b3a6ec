import { type Operation, ROOT_INODE, type SessionId, type UsedBy } from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { sessionId, TestShard } from '../test-shard.ts';

const TOUCH: Operation = { op: 'set-attributes', ino: ROOT_INODE, mtime: 'now' };
const LEAVE: Operation = { op: 'leave-volume' };
const KNOWN: Operation = { op: 'acknowledge-rollback' };
const ALONE: Operation = { op: 'use-alone' };

/** Sessions 1 and 2, of different hosts, in a volume for one host at a time. */
function single(attached: readonly string[] = []) {
  const shard = new TestShard();
  const [one, two] = [{ session: shard.session }, { session: shard.open(2) }];
  shard.internal({ op: 'set-access', access: 'single', attached });
  const refusal = (by: { readonly session: SessionId }): UsedBy | undefined => {
    const result = shard.run(TOUCH, by);
    return result.ok ? undefined : (result.detail as unknown as UsedBy);
  };
  return { shard, one, two, refusal };
}

describe("a volume with access 'single'", () => {
  it('is of the host that changes it first, and tells all others who that is', () => {
    const { shard, one, two, refusal } = single();
    expect(refusal(one)).toBeUndefined();
    const user = { usedBy: 'host-1', isAttached: false, sessions: [shard.session] };
    expect(refusal(two)).toEqual(user);
    expect(refusal(one)).toBeUndefined();
    expect(shard.code(TOUCH, two)).toBe('DELEGATED');
  });

  it('may be used by several sessions of one host, until the last has left', () => {
    const { shard, one, two, refusal } = single();
    const beside = { session: sessionId(3) };
    shard.do({ op: 'open-session', host: 'host-1' }, beside);
    shard.do(TOUCH, one);
    shard.do(TOUCH, beside);
    shard.do(LEAVE, one);
    expect(refusal(two)).toMatchObject({ usedBy: 'host-1', sessions: [beside.session] });
    shard.do(LEAVE, beside);
    expect(refusal(two)).toBeUndefined();
    expect(refusal(one)).toMatchObject({ usedBy: 'host-2' });
  });

  it('is taken over when the sessions of its host have ended, and never before', () => {
    const { shard, one, two, refusal } = single(['host-1']);
    shard.do(TOUCH, one);
    shard.do(KNOWN, two);
    expect(refusal(two)).toMatchObject({ usedBy: 'host-1', isAttached: true });
    shard.internal({ op: 'expire-session', expired: shard.session });
    expect(refusal(two)).toBeUndefined();
    expect(shard.code(TOUCH, one)).toBe('SESSION_EXPIRED');
    // The same host, back with another session: the volume is not its own any more.
    const back = { session: sessionId(4) };
    shard.do({ op: 'open-session', host: 'host-1', origin: shard.session }, back);
    expect(refusal(back)).toMatchObject({ usedBy: 'host-2', isAttached: false });
  });

  it('is not left while containers of the host have it mounted', () => {
    const { shard, one, two, refusal } = single();
    shard.do(TOUCH, one);
    shard.internal({ op: 'attach-volume', host: 'host-1' });
    expect(shard.do(LEAVE, one)).toEqual({ isUsed: true });
    expect(refusal(two)).toMatchObject({ usedBy: 'host-1', isAttached: true });
    shard.internal({ op: 'detach-volume', host: 'host-1' });
    expect(shard.do(LEAVE, one)).toEqual({});
    expect(refusal(two)).toBeUndefined();
  });

  it('is mounted for containers only where no other host uses it', () => {
    const { shard, one } = single();
    shard.do(TOUCH, one);
    expect(shard.code({ op: 'attach-volume', host: 'host-1' }, one)).toBe('FORBIDDEN');
    expect(() => shard.internal({ op: 'attach-volume', host: 'host-2' })).toThrow('DELEGATED');
    shard.internal({ op: 'attach-volume', host: 'host-1' });
  });

  it('shows others its root, its size and its snapshots, and nothing else', async () => {
    const { shard, one, two } = single();
    const { ino } = shard.create('file');
    const { snapshot } = shard.internal({ op: 'create-snapshot', name: 's' });
    shard.do(TOUCH, one);
    const code = (wanted: Parameters<typeof shard.view>[0]): Promise<string> =>
      shard.view(wanted, two.session).then(
        () => 'ok',
        (error: { code: string }) => error.code,
      );
    expect(await code({ view: 'attributes', ino: ROOT_INODE })).toBe('ok');
    expect(await code({ view: 'space' })).toBe('ok');
    expect(await code({ view: 'attributes', ino, at: snapshot!.generation })).toBe('ok');
    expect(await code({ view: 'lookup', parent: ROOT_INODE, name: '.snapshots' })).toBe('ENOENT');
    expect(await code({ view: 'attributes', ino })).toBe('DELEGATED');
    expect(await code({ view: 'lookup', parent: ROOT_INODE, name: 'file' })).toBe('DELEGATED');
    const list = { view: 'read-directory', ino: ROOT_INODE, after: 0, count: 9 } as const;
    expect(await code(list)).toBe('DELEGATED');
  });

  it('lets others lock bytes of its root, which stand for snapshots, and no file', () => {
    const { shard, one, two } = single();
    const { ino } = shard.create('file');
    shard.do(TOUCH, one);
    const range = { family: 'posix', type: 'write', start: 1, end: 2, owner: '1', pid: 0 } as const;
    shard.do({ op: 'set-lock', ino: ROOT_INODE, lock: range }, two);
    expect(shard.code({ op: 'set-lock', ino, lock: range }, two)).toBe('DELEGATED');
  });

  it('is entered before a query, unless another host uses it', async () => {
    const { shard, one, two } = single();
    const look = { view: 'read-directory', ino: ROOT_INODE, after: 0, count: 9 } as const;
    await expect(shard.view(look, two.session)).rejects.toMatchObject({ code: 'DELEGATED' });
    shard.internal({ op: 'enter-volume', of: two.session });
    expect(await shard.view(look, two.session)).toMatchObject({ entries: [] });
    expect(() => shard.internal({ op: 'enter-volume', of: one.session })).toThrow('DELEGATED');
  });

  it('gives no delegation to a host beside the one that uses it, and drops its access times', () => {
    const { shard, one, two } = single();
    const { ino } = shard.create('file');
    shard.do(TOUCH, one);
    const acquire: Operation = { op: 'acquire-delegation', mode: 'read' };
    expect(shard.do(acquire, two)).toEqual({ delegation: { granted: false } });
    expect(shard.do(acquire, one)).toEqual({ delegation: { granted: true } });
    const readNs = shard.nowNs + 1n;
    expect(shard.do({ op: 'note-accesses', accesses: [{ ino, readNs }] }, two)).toEqual({});
  });

  it('keeps its host after a rollback, and refuses nobody once many may use it again', () => {
    const { shard, one, two, refusal } = single();
    shard.internal({ op: 'create-snapshot', name: 's' });
    shard.do(TOUCH, one);
    shard.internal({ op: 'rollback-volume', snapshot: 's', keep: 'before' });
    shard.do({ op: 'acknowledge-rollback' }, two);
    expect(refusal(two)).toMatchObject({ usedBy: 'host-1' });
    shard.internal({ op: 'set-access', access: 'many', attached: [] });
    expect(refusal(two)).toBeUndefined();
  });

  it('is changed by nobody else while a session uses it alone, not even by the same host', () => {
    const { shard, one, refusal } = single();
    const beside = { session: sessionId(3) };
    shard.do({ op: 'open-session', host: 'host-1' }, beside);
    expect(shard.do(ALONE, one)).toEqual({ isAlone: true });
    expect(refusal(beside)).toEqual({
      usedBy: 'host-1',
      isAttached: false,
      sessions: [one.session],
    });
    expect(refusal(one)).toBeUndefined();
    const many: Operation = { op: 'set-access', access: 'many', attached: [] };
    expect(() => shard.internal(many)).toThrow('DELEGATED');
    shard.internal({ op: 'attach-volume', host: 'host-1' });
    expect(shard.do(LEAVE, one)).toEqual({ isUsed: true });
    expect(refusal(beside)).toBeUndefined();
    expect(shard.do(ALONE, one)).toEqual({ isAlone: false });
    shard.internal(many);
    expect(shard.do(ALONE, one)).toEqual({ isAlone: false });
  });

  it('is free of who used it alone when that session has ended, or below level 3 its host was started again', () => {
    const { shard, one } = single();
    const session = (number: number, boot: string) => {
      const by = { session: sessionId(number) };
      shard.do({ op: 'open-session', host: 'host-1', boot }, by);
      return by;
    };
    const [before, beside, after] = [
      session(3, 'first'),
      session(4, 'first'),
      session(5, 'second'),
    ];
    expect(shard.do(ALONE, before)).toEqual({ isAlone: true });
    expect(shard.code(TOUCH, beside)).toBe('DELEGATED');
    shard.do(TOUCH, after);
    shard.internal({ op: 'expire-session', expired: before.session });
    shard.do(TOUCH, beside);
    shard.do(TOUCH, one);
  });

  it.each(['before', 'after'])(
    'keeps two machines of one name apart, whose sessions began %s it got its access',
    (when) => {
      const shard = new TestShard();
      for (const op of ['prepare-level', 'raise-level'] as const) shard.internal({ op, level: 3 });
      const makeSingle = () =>
        shard.internal({ op: 'set-access', access: 'single', attached: ['twin'] });
      const [one, two] = [{ session: sessionId(3) }, { session: sessionId(4) }];
      if (when === 'after') makeSingle();
      shard.do({ op: 'open-session', host: 'twin', boot: 'one' }, one);
      shard.do({ op: 'open-session', host: 'twin', boot: 'two' }, two);
      if (when === 'before') makeSingle();
      shard.do(TOUCH, one);
      expect(shard.run(TOUCH, two)).toMatchObject({
        code: 'DELEGATED',
        detail: { usedBy: 'twin', isAttached: true, sessions: [one.session] },
      });
      const acquire: Operation = { op: 'acquire-delegation', mode: 'read' };
      expect(shard.do(acquire, two)).toEqual({ delegation: { granted: false } });
      shard.internal({ op: 'expire-session', expired: one.session });
      shard.do(TOUCH, two);
    },
  );

  it('stays with the host that has it mounted, when no other keeps anything of it in memory', () => {
    const shard = new TestShard();
    const [user, other] = [{ session: shard.open(2) }, { session: shard.session }];
    shard.do({ op: 'acquire-delegation', mode: 'read' }, other);
    shard.do({ op: 'acquire-delegation', mode: 'read' }, user);
    const change: Operation = { op: 'set-access', access: 'single', attached: ['host-2'] };
    expect(() => shard.internal(change)).toThrow('DELEGATED');
    shard.do({ op: 'return-delegation' }, other);
    shard.internal(change);
    shard.do(KNOWN, other);
    expect(shard.run(TOUCH, other)).toMatchObject({ detail: { usedBy: 'host-2' } });
  });

  it('stays with the host that has it mounted, also when that one keeps nothing in memory', () => {
    const shard = new TestShard();
    const other = { session: shard.session };
    shard.open(2);
    shard.internal({ op: 'set-access', access: 'single', attached: ['host-2'] });
    shard.do(KNOWN, other);
    expect(() => shard.internal({ op: 'attach-volume', host: 'host-1' })).toThrow('DELEGATED');
    expect(shard.run(TOUCH, other)).toMatchObject({ detail: { usedBy: 'host-2' } });
  });

  it('stays with the host that has its write delegation, without a recall', () => {
    const shard = new TestShard();
    const [user, other] = [{ session: shard.open(2) }, { session: shard.session }];
    shard.do({ op: 'acquire-delegation', mode: 'write' }, user);
    shard.internal({ op: 'set-access', access: 'single', attached: [] });
    expect(shard.run(TOUCH, other)).toMatchObject({ detail: { usedBy: 'host-2' } });
    const steps = [{ timeNs: shard.nowNs, operation: TOUCH }];
    shard.do({ op: 'batch', steps, nextInode: 2 }, user);
  });
});

describe("sessions that were there before a volume got access 'single'", () => {
  function earlier() {
    const shard = new TestShard();
    const { ino } = shard.create('file');
    const [idle, other] = [{ session: shard.session }, { session: shard.open(2) }];
    const set = (access: 'single' | 'many', ...attached: string[]): unknown =>
      shard.internal({ op: 'set-access', access, attached });
    return { shard, ino, idle, other, set };
  }

  it('are refused all once another host has had it, also when it is for many again', async () => {
    const { shard, ino, idle, other, set } = earlier();
    const { snapshot } = shard.internal({ op: 'create-snapshot', name: 's' });
    set('single');
    shard.do(TOUCH, other);
    set('many');
    const taken = { code: 'ROLLED_BACK', detail: { isTaken: true } };
    expect(shard.run(TOUCH, idle)).toMatchObject(taken);
    expect(shard.run({ op: 'acquire-delegation', mode: 'read' }, idle)).toMatchObject(taken);
    await expect(shard.view({ view: 'attributes', ino })).rejects.toMatchObject(taken);
    await shard.view({ view: 'attributes', ino, at: snapshot!.generation });
    shard.do(KNOWN, idle);
    shard.do(TOUCH, idle);
    shard.do(TOUCH, other);
  });

  it('are refused for ever what they sent before they knew', () => {
    const { shard, idle, set } = earlier();
    set('single', 'host-2');
    set('many');
    const { sequence } = shard.command(TOUCH, idle);
    shard.do(KNOWN, { ...idle, answeredBelow: sequence });
    const late = { ...idle, sequence, answeredBelow: sequence };
    expect(shard.code(TOUCH, late)).toBe('ROLLED_BACK');
  });

  it('lose nothing when their host is the first to use it, nor when they have left it since', () => {
    const { shard, idle, other, set } = earlier();
    set('single');
    shard.do(TOUCH, idle);
    shard.do(LEAVE, idle);
    shard.do(KNOWN, other);
    shard.do(TOUCH, other);
    shard.do(LEAVE, other);
    expect(shard.code(TOUCH, idle)).toBe('ok');
  });

  it('keep it for idle containers, when a command of their host has used it and ended', () => {
    const { shard, idle, other, set } = earlier();
    const command = { session: sessionId(3) };
    shard.do({ op: 'open-session', host: 'host-1' }, command);
    shard.do({ op: 'acquire-delegation', mode: 'read' }, command);
    set('single', 'host-1');
    shard.do({ op: 'close-session' }, command);
    shard.do(KNOWN, other);
    expect(shard.run(TOUCH, other)).toMatchObject({
      detail: { usedBy: 'host-1', isAttached: true },
    });
    expect(shard.code(TOUCH, idle)).toBe('ok');
  });
});
