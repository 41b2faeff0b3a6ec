import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { HoldfastError, type NodeReference } from '@holdfast/protocol';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { FILE_HANDLERS } from '../handlers/files.ts';
import type { MountState } from '../handlers/handler.ts';
import type { PendingRequest } from '../server/pending-request.ts';
import { DeferredRelease } from './deferred-release.ts';
import { LockOwners } from './lock-owners.ts';

const node = { volume: 1, ino: 5 } as NodeReference;

describe('DeferredRelease', () => {
  let directory: string;
  let path: string;
  let isReachable: boolean;
  let told: string[];
  const fileSystem = {
    releaseLocks: async ({ ino }: NodeReference, family: string, owner: string) => {
      if (!isReachable) throw new HoldfastError('NO_QUORUM');
      told.push(`${ino} ${family} ${owner}`);
    },
  };
  beforeEach(() => {
    vi.useFakeTimers();
    directory = mkdtempSync(join(tmpdir(), 'holdfast-locks-'));
    path = join(directory, 'ended-locks');
    isReachable = false;
    told = [];
  });
  afterEach(() => {
    vi.useRealTimers();
    rmSync(directory, { recursive: true });
  });

  it('confirms no lock of a file while its end is still to be told', async () => {
    const locks = new DeferredRelease(fileSystem);
    await locks.giveUp({ node, family: 'flock', owner: '20' });
    await expect(locks.allSettled(node)).rejects.toMatchObject({ code: 'NO_QUORUM' });
    isReachable = true;
    await locks.allSettled(node);
    expect(told).toEqual(['5 flock 20']);
  });

  it('tells of one volume while another has no quorum', async () => {
    const releaseLocks: typeof fileSystem.releaseLocks = (file, ...rest) =>
      file.volume === 2
        ? Promise.reject(new HoldfastError('NO_QUORUM'))
        : fileSystem.releaseLocks(file, ...rest);
    const locks = new DeferredRelease({ releaseLocks });
    for (const volume of [2, 1])
      await locks.giveUp({
        node: { ...node, volume } as NodeReference,
        family: 'flock',
        owner: '20',
      });
    isReachable = true;
    await vi.advanceTimersByTimeAsync(5_000);
    expect(told).toEqual(['5 flock 20']);
  });

  it('tells the cluster when it is back, whichever daemon is there then', async () => {
    const first = new DeferredRelease(fileSystem, path);
    await first.giveUp({ node, family: 'flock', owner: '20' });
    await first.giveUp({ node, family: 'posix', owner: '7' });
    await vi.advanceTimersByTimeAsync(20_000);
    first.close();
    const second = new DeferredRelease(fileSystem, path);
    isReachable = true;
    await vi.advanceTimersByTimeAsync(5_000);
    expect(told).toEqual(['5 flock 20', '5 posix 7']);
    second.close();
    new DeferredRelease(fileSystem, path).close();
    await vi.advanceTimersByTimeAsync(60_000);
    expect(told).toHaveLength(2);
  });

  it('lets nobody lock under a name whose locks are still to end', async () => {
    const locks = new DeferredRelease(fileSystem, path);
    await locks.giveUp({ node, family: 'posix', owner: '7' });
    await locks.settled(node, '8');
    await expect(locks.settled(node, '7')).rejects.toMatchObject({ code: 'NO_QUORUM' });
    isReachable = true;
    await locks.settled(node, '7');
    expect(told).toEqual(['5 posix 7']);
    await vi.advanceTimersByTimeAsync(60_000);
    expect(told).toHaveLength(1);
    locks.close();
  });

  it('has no try left on its way when the owner may lock again', async () => {
    const releaseLocks = vi.fn<typeof fileSystem.releaseLocks>(fileSystem.releaseLocks);
    const locks = new DeferredRelease({ releaseLocks });
    await locks.giveUp({ node, family: 'posix', owner: '7' });
    const slow = Promise.withResolvers<void>();
    releaseLocks.mockImplementationOnce(() => slow.promise.then(() => void told.push('released')));
    isReachable = true;
    await vi.advanceTimersByTimeAsync(5_000);
    const locking = locks.settled(node, '7').then(() => told.push('locked'));
    await vi.advanceTimersByTimeAsync(0);
    slow.resolve();
    await locking;
    expect(told).toEqual(['released', 'locked']);
    locks.close();
  });

  it('ends the locks of a process that exits in an outage, while its parent has the file open', async () => {
    const [endedLocks, lockOwners] = [new DeferredRelease(fileSystem), new LockOwners()];
    const handles = new Map([[2, { write: false }]]);
    const state = { endedLocks, fileSystem, handles, lockOwners } as unknown as MountState;
    lockOwners.locking(node, '7', 2);
    const close = { op: 'flush', handle: 2, lockOwner: '7' } as const;
    await FILE_HANDLERS.flush(close, { node } as PendingRequest, state);
    isReachable = true;
    await vi.advanceTimersByTimeAsync(5_000);
    expect(told).toEqual(['5 posix 7']);
    endedLocks.close();
  });

  it('does not end a lock that was waited for while a close of another thread failed', async () => {
    const locks = new DeferredRelease(fileSystem);
    await locks.locking(node, '7', async () => {
      if (!isReachable) await locks.giveUp({ node, family: 'posix', owner: '7' });
      isReachable = true;
      told.push('locked');
    });
    await vi.advanceTimersByTimeAsync(60_000);
    expect(told).toEqual(['locked', '5 posix 7', 'locked']);
    locks.close();
  });

  it('tells again when the release was stuck behind changes that had no free space', async () => {
    const releaseLocks = vi.fn<typeof fileSystem.releaseLocks>(fileSystem.releaseLocks);
    releaseLocks.mockRejectedValueOnce(new HoldfastError('ENOSPC'));
    const locks = new DeferredRelease({ releaseLocks });
    await locks.giveUp({ node, family: 'flock', owner: '20' });
    isReachable = true;
    await vi.advanceTimersByTimeAsync(5_000);
    expect(told).toEqual(['5 flock 20']);
  });

  it('has nothing to tell of locks that ended with their file', async () => {
    const gone = { releaseLocks: () => Promise.reject(new HoldfastError('ENOENT')) };
    const locks = new DeferredRelease(gone, path);
    await locks.giveUp({ node, family: 'posix', owner: '7' });
    await locks.settled(node, '7');
    locks.close();
  });
});
