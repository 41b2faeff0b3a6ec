import {
  codeOf,
  type KnownRecords,
  type PeerNumber,
  ROOT_INODE,
  ROOT_VOLUME,
} from '@holdfast/protocol';
import { afterEach, expect, it, onTestFinished, vi } from 'vitest';
import { DelegationRecalls } from './delegations/recalls.ts';
import { SHARD, start, stop, VOLUME, VolumeSession } from './testing/volume-peers.ts';

afterEach(stop);

it('asks a quorum for the records of a holder unless it has applied what the holder has seen', async () => {
  const on = await start(1);
  const session = await new VolumeSession(on, 'a').open();
  await session.execute({ op: 'acquire-delegation', mode: 'write' });
  const barrier = vi.spyOn((await on.cluster.leader(SHARD)).driver, 'readBarrier');
  // The peer's own work asks too, but without a caller's signal.
  const ofLooks = () => barrier.mock.calls.filter(([, options]) => options?.signal !== undefined);
  const records = { view: 'records', from: new Uint8Array(5), count: 1 } as const;

  const first = await session.view<Required<KnownRecords>>(records);
  expect(ofLooks()).toHaveLength(1);
  const second = await session.view<KnownRecords>({ ...records, since: first.applied });
  expect(second.records).toEqual(first.records);
  expect(ofLooks()).toHaveLength(1);
  await session.view({ ...records, since: first.applied + 1_000 });
  expect(ofLooks()).toHaveLength(2);
});

it('sends a question for records that waits for a recall to the next leader', async () => {
  const on = await start(3, { recallWaitMs: 10_000 });
  const earlier = await new VolumeSession(on, 'a').open();
  const holder = await new VolumeSession(on, 'b').open();
  await holder.execute({ op: 'acquire-delegation', mode: 'write' });
  const { number, driver } = await on.cluster.leader(SHARD);
  const service = on.shards.get(number)!.service(SHARD);
  const view = { view: 'records', from: new Uint8Array(5), count: 1, since: 1 } as const;
  const outcome = service.view({ session: earlier.id, volume: VOLUME, view }).catch(codeOf);
  await driver.transfer(SHARD, ((number % 3) + 1) as PeerNumber);
  expect(await outcome).toBe('NOT_LEADER');
});

it('does not wait for a session that has ended right after it was in the way', async () => {
  const on = await start(1, { recallWaitMs: 10_000 });
  const silent = await new VolumeSession(on, 'a').open();
  const writer = await new VolumeSession(on, 'b').open();
  await silent.execute({ op: 'acquire-delegation', mode: 'read' });
  const { number, driver } = await on.cluster.leader(SHARD);
  const service = on.shards.get(number)!.service(SHARD);
  const propose = driver.propose.bind(driver);
  vi.spyOn(driver, 'propose').mockImplementation(async (...call) => {
    const result = await propose(...call);
    if ((result as { code?: string }).code === 'DELEGATED')
      await service.run(ROOT_VOLUME, { op: 'expire-session', expired: silent.id });
    return result;
  });
  const waits = vi.spyOn(DelegationRecalls.prototype, 'wait');
  expect(await writer.create('x')).toMatchObject({ ok: true });
  expect(waits).not.toHaveBeenCalled();
});

it('repeats a recall as soon as the next process of the holder is heard', async () => {
  const on = await start(1, { recallWaitMs: 10_000 });
  const holder = await new VolumeSession(on, 'a').open();
  const other = await new VolumeSession(on, 'b').open();
  await holder.execute({ op: 'acquire-delegation', mode: 'write' });
  await holder.endProcess();
  // That process may not live until the recall is due again.
  vi.useFakeTimers({ toFake: ['setInterval'] });
  onTestFinished(() => void vi.useRealTimers());
  const waits = vi.spyOn(DelegationRecalls.prototype, 'wait');
  onTestFinished(() => waits.mockRestore());
  const names = other.names();
  await expect.poll(() => waits, { timeout: 60_000 }).toHaveBeenCalled();
  await holder.keepalive(true);
  await holder.keepalive(true);
  const told = holder.notices.map(({ notice }) => notice);
  await holder.execute({ op: 'return-delegation' });
  expect(await names).toEqual([]);
  expect(told).toEqual([{ notice: 'recall', volume: VOLUME }]);
});

it('has the holder of a volume confirm its lock, and recalls nothing for that', async () => {
  const on = await start(1);
  const worker = await new VolumeSession(on, 'a').open();
  const standby = await new VolumeSession(on, 'b').open();
  const ino = ROOT_INODE;
  const lock = { family: 'posix', type: 'write', start: 0, end: 1, owner: '1', pid: 0 } as const;
  await worker.execute({ op: 'set-lock', ino, lock });
  await worker.execute({ op: 'acquire-delegation', mode: 'write' });

  for (const isKept of [true, false]) {
    worker.notices.length = 0;
    const answer = standby.view({ view: 'test-lock', ino, lock, confirmed: true });
    const { notice } = await on.cluster.until(async () => worker.notices[0]);
    if (notice.notice !== 'confirm-locks') throw new Error(`told to ${notice.notice}`);
    if (!isKept) await worker.execute({ op: 'release-locks', ino, family: 'posix', owner: '1' });
    await worker.call('meta.answer', { session: worker.id, question: notice.question });
    expect(await answer).toEqual(isKept ? { conflict: lock } : {});
  }
});

it('tells those who are connected of a new leader', async () => {
  const on = await start(3);
  const session = await new VolumeSession(on, 'a').open();
  const earlier = await on.cluster.leader(SHARD);
  const leader = ((earlier.number % 3) + 1) as PeerNumber;
  const told = new Promise((resolve) => {
    session.onLeader = resolve;
  });
  await earlier.driver.transfer(SHARD, leader);
  expect(await told).toEqual({ shard: SHARD, leader, term: expect.any(Number) });
});
