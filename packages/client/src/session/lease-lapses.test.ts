import { HoldfastError, LIMITS } from '@holdfast/protocol';
import { expect, it, onTestFinished, vi } from 'vitest';
import { Delegation } from '../delegation/delegation.ts';
import { MemoryJournal } from './request-journal.ts';
import { Session } from './session.ts';
import { ADDRESS, create, request, SessionShard, SHARD } from './test-shard.ts';

it('trusts no delegation after a silence, though it was asked for while a session ended', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
  const shard = new SessionShard();
  const { volume } = ADDRESS;
  const session = new Session({
    cluster: shard,
    journal: new MemoryJournal(),
    host: 'h',
    onNotice: () => {},
    volumesOf: async () => [volume],
    onEnded: async () => {
      delegation.revoked();
      delegation.used(); // by a program, while the kernel drops its caches
    },
    onRolledBack: async () => {},
    nowNs: () => 1n,
  });
  onTestFinished(() => {
    session.abandon();
    vi.useRealTimers();
  });
  const delegation: Delegation = new Delegation({ address: ADDRESS, session });
  const silence = async (): Promise<void> => {
    const { callLeader } = shard;
    shard.callLeader = () => Promise.reject(new HoldfastError('NO_QUORUM'));
    await vi.advanceTimersByTimeAsync(LIMITS.sessionLeaseMs + 1);
    shard.callLeader = callLeader;
    await vi.advanceTimersByTimeAsync(LIMITS.sessionKeepaliveMs);
  };
  await session.execute(ADDRESS, create('a'), request(2));
  await silence();
  shard.expire(session.idWith(SHARD));
  await session.execute(ADDRESS, create('b'), request(4));
  await silence();
  expect(delegation.cacheEpoch).toBeGreaterThan(0);
  expect(delegation.validMs()).toBe(0);
});
