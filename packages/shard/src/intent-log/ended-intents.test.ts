import type { PeerNumber, VolumeNumber } from '@holdfast/protocol';
import { Workers } from '@holdfast/runtime';
import { afterEach, describe, expect, it } from 'vitest';
import { SHARD, start, stop, VolumeSession } from '../testing/volume-peers.ts';
import { type AskEndedSessions, IntentLogCollector } from './collector.ts';

afterEach(stop);

describe('intent logs on a peer that was away', () => {
  it('go when a state transfer shows that their session has ended, and stay otherwise', async () => {
    const on = await start(3, { everyEntries: 40 });
    const ending = await new VolumeSession(on, 'a').open();
    const living = await new VolumeSession(on, 'b').open();
    const leader = await on.cluster.leader(SHARD);
    const away = [1, 2, 3].find((peer) => peer !== leader.number) as PeerNumber;
    for (const { id } of [ending, living])
      await on.intents.get(away)!.begin({ shard: SHARD, session: id, epoch: 1 }, 'node/1');
    await on.cluster.kill(away);
    await ending.execute({ op: 'close-session' }, 0 as VolumeNumber);
    const endedBy = leader.driver.status(SHARD)!.commit;
    for (let n = 0; n < 120; n++) await living.create(`file ${n}`);
    await on.cluster.until(() => leader.driver.status(SHARD)!.firstIndex > endedBy || undefined);
    const back = await on.cluster.startPeer(away, 'join');
    await on.cluster.until(() => back.driver.status(SHARD)!.applied >= endedBy || undefined);
    expect(on.intents.get(away)!.sessions).toEqual([[SHARD, living.id]]);
  });

  it('go when the leader does not know their session, and stay while it cannot be asked', async () => {
    const on = await start(1);
    const peer = 1 as PeerNumber;
    const living = await new VolumeSession(on, 'a').open();
    const forgotten = new VolumeSession(on, 'b');
    const logs = on.intents.get(peer)!;
    for (const { id } of [living, forgotten])
      await logs.begin({ shard: SHARD, session: id, epoch: 1 }, 'node/1');
    await new IntentLogCollector(
      logs,
      () => Promise.reject(new Error('no quorum')),
      new Workers(),
    ).collect();
    expect(logs.sessions).toHaveLength(2);
    const look: AskEndedSessions = (shard, volume, view) =>
      on.shards.get(peer)!.look({ shard, volume, view }) as never;
    await new IntentLogCollector(logs, look, new Workers()).collect();
    expect(logs.sessions).toEqual([[SHARD, living.id]]);
  });
});
