import { apply, MemoryState } from '@holdfast/metadata';
import {
  type Command,
  INTERNAL_SESSION,
  type InodeNumber,
  type LockRequest,
  type Operation,
  ROOT_INODE,
  type SessionId,
  type VolumeNumber,
} from '@holdfast/protocol';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { LockWaits } from './lock-waits.ts';

const VOLUME = 1 as VolumeNumber;
const [A, B, C] = ['a', 'b', 'c'].map((digit) => digit.repeat(16)) as [
  SessionId,
  SessionId,
  SessionId,
];
const MADE = { kind: 'file', mode: 0o644, uid: 0, gid: 0, rdev: 0, target: '' } as const;
const OPTIONS = { name: 'v', mode: 0o755, uid: 0, gid: 0, quotaBytes: 0, quotaInodes: 0 } as const;

function posix(type: LockRequest['type'], start = 0, end = 10): LockRequest {
  return { family: 'posix', type, start, end, owner: '1', pid: 1 };
}

function flock(type: LockRequest['type']): LockRequest {
  return { family: 'flock', type, start: 0, end: Number.MAX_SAFE_INTEGER, owner: '1', pid: 1 };
}

/** A leader's waits over a shard with two files, as three hosts use them. */
function leader() {
  const state = new MemoryState();
  const waits = new LockWaits(state, () => Date.now());
  let sequence = 0;
  const run = (session: SessionId, operation: Operation, volume = VOLUME) => {
    sequence += 1;
    const number = { sequence, answeredBelow: 1, timeNs: 0n };
    const command: Command = { v: 1, session, volume, operation, ...number };
    const result = apply(state, command);
    if (result.ok) waits.applied(command);
    return result;
  };
  run(INTERNAL_SESSION, { op: 'init-volume', ...OPTIONS });
  for (const session of [A, B, C]) run(session, { op: 'open-session', host: 'h' }, 0 as never);
  const [one, two] = ['one', 'two'].map((name) => {
    const made = run(A, { op: 'create', parent: ROOT_INODE, name, ...MADE, exclusive: true });
    return made.ok ? made.answer.attributes!.ino : (0 as InodeNumber);
  }) as [InodeNumber, InodeNumber];
  const lock = (session: SessionId, ino: InodeNumber, wanted: LockRequest): string => {
    const result = run(session, { op: 'set-lock', ino, lock: wanted });
    return result.ok ? 'ok' : result.code;
  };
  const wait = async (
    session: SessionId,
    ino: InodeNumber,
    wanted: LockRequest,
    o: { waitedMs?: number; signal?: AbortSignal } = {},
  ): Promise<boolean | string> => {
    const view = { view: 'wait-for-lock', ino, lock: wanted, waitedMs: o.waitedMs ?? 0 } as const;
    try {
      return (await waits.wait({ session, volume: VOLUME, view }, o.signal)).isFree;
    } catch (error) {
      return (error as { code: string }).code;
    }
  };
  return { state, waits, run, lock, wait, one, two };
}

describe('waits for locks', () => {
  beforeEach(() => void vi.useFakeTimers());
  afterEach(() => void vi.useRealTimers());

  it('cost no more beside hundreds of waits for other ranges', async () => {
    const { state, lock, wait, one } = leader();
    lock(A, one, posix('write', 0, 1_000));
    for (let at = 1; at < 300; at++) void wait(B, one, posix('write', at, at + 1));
    const get = vi.spyOn(state, 'get');
    const waiting = wait(C, one, posix('write', 0, 1));
    lock(A, one, posix('unlock', 0, 1));
    expect(await waiting).toBe(true);
    expect(get.mock.calls.length).toBeLessThan(100);
  });

  it('of a crowd are looked at once for a whole batch, and a reader among them may upgrade', async () => {
    const { state, lock, wait, one } = leader();
    const by = (owner: number, type: LockRequest['type']) => ({
      ...posix(type),
      owner: `${owner}`,
    });
    for (const owner of [1, 2, 3, 4]) lock(A, one, by(owner, 'read'));
    for (let owner = 5; owner < 300; owner++) void wait(A, one, by(owner, 'write'));
    const upgrade = wait(A, one, by(4, 'write'));
    expect(await wait(A, one, by(3, 'write'))).toBe('EDEADLK');
    const get = vi.spyOn(state, 'get');
    for (const owner of [1, 2, 3]) lock(A, one, by(owner, 'unlock'));
    expect(await upgrade).toBe(true);
    expect(get.mock.calls.length).toBeLessThan(100);
  });

  it('end when the lock is free, or to be asked again', async () => {
    const { lock, wait, one } = leader();
    lock(A, one, posix('write'));
    const [first, second] = [wait(B, one, posix('read')), wait(C, one, posix('read', 20, 30))];
    expect(await second).toBe(true);
    lock(A, one, posix('unlock', 0, 5));
    await vi.advanceTimersByTimeAsync(4_000);
    expect(await first).toBe(false);
    const again = wait(B, one, posix('read'));
    lock(A, one, posix('read'));
    expect(await again).toBe(true);
  });

  it('end with the session that holds the lock', async () => {
    const { run, lock, wait, one } = leader();
    lock(A, one, flock('write'));
    const waiting = wait(B, one, flock('write'));
    run(INTERNAL_SESSION, { op: 'expire-session', expired: A }, 0 as VolumeNumber);
    expect(await waiting).toBe(true);
  });

  it('end in the order in which they began, one after the other where only one can have it', async () => {
    const { lock, wait, one } = leader();
    lock(A, one, posix('write'));
    const order: string[] = [];
    const short = wait(B, one, posix('write')).then(() => order.push('short'));
    const long = wait(C, one, posix('write'), { waitedMs: 900 }).then(() => order.push('long'));
    lock(A, one, posix('unlock'));
    await long;
    expect(lock(C, one, posix('write'))).toBe('ok');
    await vi.advanceTimersByTimeAsync(1_000);
    expect(order).toEqual(['long']);
    lock(C, one, posix('unlock'));
    await short;
  });

  it('keep the turn for the first when the last owner also closes the file', async () => {
    const { run, lock, wait, one } = leader();
    lock(A, one, posix('write'));
    const woken: SessionId[] = [];
    for (const host of [B, C]) void wait(host, one, posix('write')).then(() => woken.push(host));
    lock(A, one, posix('unlock'));
    run(A, { op: 'release-locks', ino: one, family: 'posix', owner: '1' });
    await vi.advanceTimersByTimeAsync(0);
    expect(woken).toEqual([B]);
    lock(B, one, posix('write'));
    lock(B, one, posix('unlock'));
    await vi.advanceTimersByTimeAsync(0);
    expect(woken).toEqual([B, C]);
  });

  it('do not hang on one who was let go and never came', async () => {
    const { lock, wait, one } = leader();
    lock(A, one, posix('write'));
    const [gone, next] = [wait(B, one, posix('write')), wait(C, one, posix('write'))];
    lock(A, one, posix('unlock'));
    expect(await gone).toBe(true);
    await vi.advanceTimersByTimeAsync(100);
    expect(await next).toBe(true);
  });

  it('are refused to who would wait for himself through others, also on other files', async () => {
    const { lock, wait, one, two } = leader();
    lock(A, one, posix('write'));
    lock(B, one, posix('write', 10, 20));
    lock(C, two, posix('read'));
    const waiting = [wait(A, one, posix('read', 15, 16)), wait(B, two, posix('write', 5, 6))];
    expect(await wait(C, one, posix('write', 0, 1))).toBe('EDEADLK');
    // Nobody else is told, and all goes on once the lock is given up.
    lock(C, two, posix('unlock'));
    expect(await waiting[1]).toBe(true);
    lock(B, one, posix('unlock', 10, 20));
    expect(await waiting[0]).toBe(true);
  });

  it('are no circle any more when one has been interrupted', async () => {
    const { lock, wait, one } = leader();
    lock(A, one, posix('write'));
    lock(B, one, posix('write', 10, 20));
    const interrupt = new AbortController();
    const first = wait(A, one, posix('write', 10, 20), { signal: interrupt.signal });
    interrupt.abort();
    expect(await first).toBe('EINTR');
    const second = wait(B, one, posix('write'));
    lock(A, one, posix('unlock'));
    expect(await second).toBe(true);
  });

  it('are never refused for flock(2), as in Linux', async () => {
    const { lock, wait, one, two } = leader();
    lock(A, one, flock('write'));
    lock(B, two, flock('write'));
    const waiting = [wait(A, two, flock('write')), wait(B, one, flock('write'))];
    await vi.advanceTimersByTimeAsync(4_000);
    expect(await Promise.all(waiting)).toEqual([false, false]);
  });

  it('go on with the next leader', async () => {
    const { waits, lock, wait, one } = leader();
    lock(A, one, posix('write'));
    const waiting = wait(B, one, posix('write'));
    waits.release();
    expect(await waiting).toBe('NOT_LEADER');
  });
});
