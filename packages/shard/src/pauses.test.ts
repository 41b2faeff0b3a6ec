import { INTERNAL_SESSION, type PeerNumber } from '@holdfast/protocol';
import { afterEach, expect, it } from 'vitest';
import {
  SHARD,
  start,
  stop,
  VOLUME,
  type VolumePeers,
  VolumeSession,
} from './testing/volume-peers.ts';

afterEach(stop);

const LOST = { code: 'CONFLICT', detail: { isPauseLost: true } };

async function leaderOf(on: VolumePeers) {
  return on.shards.get((await on.cluster.leader(SHARD)).number)!.service(SHARD);
}

/** Takes steps of the pause for the snapshot 's', on whoever leads. */
async function steps(
  on: VolumePeers,
  ...all: readonly ('prepare' | 'hold' | 'finish' | 'cancel')[]
) {
  const operation = { op: 'create-snapshot', name: 's' } as const;
  for (const step of all) {
    const to = step === 'cancel' ? { step } : { step, operation };
    await (await leaderOf(on)).pause({ shard: SHARD, volume: VOLUME, timeNs: 7n, to });
  }
}

async function snapshotsOf(on: VolumePeers): Promise<unknown> {
  const view = { view: 'snapshots', after: 0, count: 9 } as const;
  return (await leaderOf(on)).view({ session: INTERNAL_SESSION, volume: VOLUME, view });
}

it('keeps a change out of the snapshot, lets readers go on, and lets the change through then', async () => {
  const on = await start(1);
  const session = await new VolumeSession(on, 'a').open();
  await steps(on, 'prepare');
  await session.create('before');
  await steps(on, 'hold');
  const held = session.create('held');
  expect(await session.names()).toEqual(['before']);
  await steps(on, 'finish');
  expect(await held).toMatchObject({ ok: true });
  expect(await snapshotsOf(on)).toMatchObject({ snapshots: [{ timeNs: 7n, usedInodes: 2 }] });
});

it('recalls a write delegation, and grants none until it is over', async () => {
  const on = await start(1);
  const session = await new VolumeSession(on, 'a').open();
  const acquire = () => session.execute({ op: 'acquire-delegation', mode: 'write' });
  await acquire();
  session.onRecall = () => void session.execute({ op: 'return-delegation' });
  await steps(on, 'prepare');
  expect(await acquire()).toMatchObject({ answer: { delegation: { granted: false } } });
  await steps(on, 'hold', 'cancel');
  expect(await acquire()).toMatchObject({ answer: { delegation: { granted: true } } });
  await expect(steps(on, 'finish')).rejects.toMatchObject(LOST);
});

it('ends by itself when nobody comes back, and takes no snapshot then', async () => {
  const on = await start(1);
  const session = await new VolumeSession(on, 'a').open();
  await steps(on, 'prepare', 'hold');
  expect(await session.create('held')).toMatchObject({ ok: true });
  await expect(steps(on, 'hold')).rejects.toMatchObject(LOST);
  await expect(steps(on, 'finish')).rejects.toMatchObject(LOST);
  expect(await snapshotsOf(on)).toMatchObject({ snapshots: [] });
});

it('is lost with the leadership, also if the same peer leads again', async () => {
  const on = await start(3);
  const { number } = await on.cluster.leader(SHARD);
  await steps(on, 'prepare');
  for (const next of [((number % 3) + 1) as PeerNumber, number]) {
    await (await on.cluster.leader(SHARD)).driver.transfer(SHARD, next);
    await expect.poll(async () => (await on.cluster.leader(SHARD)).number).toBe(next);
    await expect(steps(on, 'hold')).rejects.toMatchObject(LOST);
  }
});
