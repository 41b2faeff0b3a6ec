import { setImmediate } from 'node:timers/promises';
import {
  HoldfastError,
  type LockRequest,
  type NodeReference,
  type RequestContext,
  type View,
} from '@holdfast/protocol';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { confirmedConflict, Locks, takeLock, waitForLock } from './locks.ts';

const CONTEXT: RequestContext = { uid: 0, gid: 0, pid: 0, requestId: 2 };
const HELD: LockRequest = { family: 'flock', type: 'write', start: 0, end: 9, owner: '1', pid: 0 };

/** A try that is refused so often before it is granted. */
function refused(times: number) {
  const tries = { count: 0 };
  const tryLock = async (): Promise<void> => {
    tries.count += 1;
    if (tries.count <= times) throw new HoldfastError('EAGAIN');
  };
  return { tries, tryLock };
}

describe('a lock that is refused', () => {
  it('is tried once more when its holder has given it up', async () => {
    const { tries, tryLock } = refused(1);
    await takeLock(tryLock, async () => false);
    expect(tries.count).toBe(2);
    const held = refused(9);
    const isRefused = expect.objectContaining({ code: 'EAGAIN' });
    await expect(takeLock(held.tryLock, async () => true)).rejects.toEqual(isRefused);
    expect(held.tries.count).toBe(1);
  });

  it('is held as far as the shard knows when the holder cannot be asked', async () => {
    const look = async (confirmed: boolean) => {
      if (confirmed) throw new HoldfastError('NO_QUORUM');
      return { conflict: HELD };
    };
    expect(await confirmedConflict(look, CONTEXT)).toEqual({ conflict: HELD });
    const signal = AbortSignal.abort();
    const isInterrupted = expect.objectContaining({ code: 'NO_QUORUM' });
    await expect(confirmedConflict(look, { ...CONTEXT, signal })).rejects.toEqual(isInterrupted);
  });

  it('is not reported while its holder may be dead', async () => {
    let rounds = 0;
    const look = async (confirmed: boolean) => {
      if (!confirmed) return { conflict: HELD, isSilent: true };
      if (++rounds < 4) throw new HoldfastError('DEADLINE');
      return {};
    };
    expect(await confirmedConflict(look, CONTEXT)).toEqual({});
  });

  it('is waited for, and tried only when it may be free', async () => {
    const { tries, tryLock } = refused(2);
    const looks = [false, false, true, true];
    const look = async () => ({ isFree: looks.shift() ?? false });
    await waitForLock(tryLock, look, CONTEXT);
    expect([tries.count, looks.length]).toEqual([3, 0]);
    const signal = AbortSignal.abort();
    const isInterrupted = expect.objectContaining({ code: 'EINTR' });
    const waiting = waitForLock(refused(9).tryLock, look, { ...CONTEXT, signal });
    await expect(waiting).rejects.toEqual(isInterrupted);
  });
});

it('wakes those who wait for a lock under a write delegation one at a time, in order', async () => {
  const node = { volume: 1, ino: 2 } as NodeReference;
  let isTaken = false;
  let tries = 0;
  const view = async (_: unknown, wanted: View) =>
    wanted.view === 'test-lock' ? { conflict: isTaken ? HELD : undefined } : new Promise(() => {});
  const locks = new Locks({
    session: { internalContext: () => CONTEXT, generation: 0 },
    view: view as never,
    isDelegated: () => true,
    confirm: async () => {},
    volumeOf: async () => ({ number: 1, shard: 1 }) as never,
    change: async (_, { op }) => {
      if (op === 'set-lock') tries += 1;
      if (op === 'set-lock' && isTaken) throw new HoldfastError('EAGAIN');
      isTaken = op === 'set-lock';
      return {};
    },
  });
  const owners = Array.from({ length: 50 }, (_, index) => String(index));
  const served: string[] = [];
  await Promise.all(
    owners.map(async (owner) => {
      await locks.set(node, { ...HELD, owner }, { wait: true }, CONTEXT);
      served.push(owner);
      await setImmediate();
      await locks.release(node, 'flock', owner);
    }),
  );
  expect(served).toEqual(owners);
  expect(tries).toBeLessThan(2 * owners.length);
});

it.each([
  ['write', 100, 3],
  ['write', 3_000, 2],
  ['read', 3_000, 3],
] as const)('three polls of a %s lock, %i ms apart, make %i tries', async (type, ms, expected) => {
  vi.useFakeTimers({ toFake: ['performance'] });
  onTestFinished(() => void vi.useRealTimers());
  let conflict: LockRequest | undefined = { ...HELD, type };
  const { tries, tryLock } = refused(expected);
  const view = async () => ({ conflict });
  const locks = new Locks({
    session: { internalContext: () => CONTEXT, generation: 0 },
    view: view as never,
    isDelegated: () => false,
    confirm: async () => {},
    volumeOf: async () => ({ number: 1, shard: 1 }) as never,
    change: () => tryLock().then(() => ({})),
  });
  const poll = () =>
    locks.set({ volume: 1, ino: 2 } as NodeReference, HELD, { wait: false }, CONTEXT);
  for (let polls = 0; polls < 3; polls++) {
    await expect(poll()).rejects.toMatchObject({ code: 'EAGAIN' });
    vi.advanceTimersByTime(ms);
  }
  expect(tries.count).toBe(expected);
  conflict = undefined;
  await poll();
  expect(tries.count).toBe(expected + 1);
});
