import type { KnownRecords } from '@holdfast/protocol';
import { afterEach, expect, it, vi } from 'vitest';
import { SHARD, start, stop, VolumeSession } from './testing/volume-peers.ts';

afterEach(stop);

it('asks a quorum for the records of a holder unless it has applied what the holder has seen', async () => {
  const on = await start(1);
  const session = await new VolumeSession(on, 'a').open();
  await session.execute({ op: 'acquire-delegation', exclusive: true });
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
