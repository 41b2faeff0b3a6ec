import { HoldfastError, type PeerNumber, ROOT_INODE, ROOT_VOLUME } from '@holdfast/protocol';
import { afterEach, expect, it, vi } from 'vitest';
import { SHARD, start, stop, VOLUME, VolumeSession } from '../testing/volume-peers.ts';
import { SWEEP_MS } from './leases.ts';

afterEach(stop);

const PEER = 1 as PeerNumber;
const LOOKUP = { view: 'attributes', ino: ROOT_INODE, volumeName: 'v' } as const;

/** A session has a delegation of the volume; the leader's clock moves only by `pass`. */
async function held(leaseMs = 600_000) {
  let nowMs = 0;
  const onBlocked = vi.fn<(one: unknown) => void>();
  const on = await start(1, { now: () => nowMs, leaseMs, onBlocked });
  const holder = await new VolumeSession(on, 'a').open();
  await holder.execute({ op: 'acquire-delegation', mode: 'write' });
  const shards = on.shards.get(PEER)!;
  const service = shards.service(SHARD);
  const pass = (ms: number): void => {
    for (const endMs = nowMs + ms; nowMs < endMs;) {
      nowMs += SWEEP_MS;
      service.leases.sweep();
      service.blocked.sweep();
    }
  };
  /** Another session asks for the volume, and gives up as soon as the holder has heard of it. */
  const askOnce = async (): Promise<VolumeSession> => {
    const other = await new VolumeSession(on, 'b').open();
    const patience = new AbortController();
    holder.onRecall = () => patience.abort();
    const look = service.view({ session: other.id, volume: VOLUME, view: LOOKUP }, patience.signal);
    await expect(look).rejects.toBeInstanceOf(HoldfastError);
    return other;
  };
  return { on, holder, shards, service, pass, askOnce, onBlocked };
}

it('reports a holder that does not answer a recall, until it does', async () => {
  const { on, holder, shards, pass, askOnce, onBlocked } = await held();
  const other = await askOnce();
  pass(29_000);
  expect(shards.blockedVolumes()).toEqual([]);
  pass(2_000);
  expect(onBlocked.mock.calls).toMatchObject([[{ volume: 'v', host: 'here' }]]);
  expect(shards.blockedVolumes()).toMatchObject([
    { volume: 'v', seconds: 31, owner: expect.stringMatching(/^client\/[0-9a-f]{32}$/) },
  ]);
  // The recall was repeated although nobody waited.
  await on.cluster.until(() => holder.notices.length > 2);
  holder.onRecall = () => pass(1_000);
  await expect(other.view(LOOKUP)).rejects.toMatchObject({ code: 'EBUSY' });
  await holder.execute({ op: 'return-delegation' });
  pass(SWEEP_MS);
  expect(shards.blockedVolumes()).toEqual([]);
  expect(await other.view(LOOKUP)).toMatchObject({ attributes: { ino: ROOT_INODE } });
});

it('does not report a holder that has answered, and has acquired the volume again', async () => {
  const { holder, pass, askOnce, onBlocked } = await held();
  await askOnce();
  await holder.execute({ op: 'return-delegation' });
  await holder.execute({ op: 'acquire-delegation', mode: 'write' });
  pass(60_000);
  expect(onBlocked).not.toHaveBeenCalled();
});

it('reports a silent session whose intent log cannot be replayed, and ends it once it can', async () => {
  const { on, holder, shards, service, pass, onBlocked } = await held(100);
  await holder.execute({ op: 'keep-intents', peers: [PEER], epoch: 1 }, ROOT_VOLUME);
  const take = vi.spyOn(on.intents.get(PEER)!, 'take').mockRejectedValue(new Error('bad disk'));
  await on.cluster.until(() => {
    pass(10_000);
    return onBlocked.mock.calls.length > 0;
  });
  expect(onBlocked.mock.calls).toMatchObject([[{ host: 'here', failure: 'bad disk' }]]);
  expect(shards.blockedVolumes()).toHaveLength(1);
  expect(service.leases.count).toBe(1);
  take.mockResolvedValue([]);
  await on.cluster.until(() => service.leases.count === 0);
  pass(SWEEP_MS);
  expect(shards.blockedVolumes()).toEqual([]);
});
