import type { PeerNumber, ShardId } from '@holdfast/protocol';
import { type Message, membershipOf } from '@holdfast/raft';
import { Registry } from 'prom-client';
import { expect, it, onTestFinished } from 'vitest';
import { ConsensusMetrics } from './metrics.ts';
import { ConsensusCluster } from './testing/cluster.ts';
import { TallyMachine } from './testing/tally-machine.ts';

const SHARD = 1 as ShardId;
const SEGMENT_BYTES = 1024 * 1024;

/** Three peers that have applied one entry, and the means to speak to a follower as its leader. */
async function start() {
  const registry = new Registry();
  const told: { from: PeerNumber; reason: string }[] = [];
  const cluster = await ConsensusCluster.start({
    peers: 3,
    shards: [SHARD],
    openMachine: TallyMachine.open,
    killMachines: async () => {},
    wal: { segmentBytes: SEGMENT_BYTES },
    driver: {
      observer: new ConsensusMetrics(registry),
      onRefused: (_shard, from, reason) => told.push({ from, reason }),
    },
  });
  onTestFinished(() => cluster.stop());
  const leader = await cluster.leader(SHARD);
  const follower = cluster.peers.get((leader.number % 3) + 1)!;
  const replicate = async (text: string) => {
    await leader.driver.propose(SHARD, Buffer.from(text));
    await cluster.until(() => follower.machines.get(SHARD)!.texts.includes(text));
  };
  await replicate('before');
  const { term, lastIndex } = leader.driver.status(SHARD)!;
  const envelope = { from: leader.number, to: follower.number, term };
  const counted = () => registry.getSingleMetricAsString('holdfast_raft_refused_messages_total');
  return { leader, envelope, lastIndex, replicate, told, counted };
}

it('drops wrong messages of a peer, counts each, reports the first, and goes on', async () => {
  const { leader, envelope, lastIndex, replicate, told, counted } = await start();
  const { term } = envelope;
  const heartbeat = { ...envelope, kind: 'heartbeat', round: 1, commit: 99 } as const;
  const append = (kind: 'normal' | 'membership', data: Uint8Array): Message => ({
    ...envelope,
    kind: 'append',
    prevIndex: lastIndex,
    prevTerm: term,
    commit: 0,
    entries: [{ index: lastIndex + 1, term, kind, data }],
  });
  for (const message of [
    heartbeat,
    { ...heartbeat, confirmed: { index: 99, term } },
    append('membership', Buffer.from('no membership')),
    append('normal', Buffer.alloc(SEGMENT_BYTES)),
  ])
    leader.transport.send({ group: SHARD, message });

  await replicate('after');
  expect(await counted()).toContain('{shard="1"} 4');
  expect(told).toEqual([{ from: leader.number, reason: expect.stringContaining('heartbeat') }]);
});

it('refuses a state whose membership the log could not read again', async () => {
  const { leader, envelope, replicate, counted } = await start();
  const membership = { ...membershipOf([]), voters: [3, 2, 1] };
  const snapshot = { index: 99, term: envelope.term, membership };
  const sent = leader.transport.sendState(
    { group: SHARD, message: { ...envelope, kind: 'installSnapshot', snapshot } },
    leader.machines.get(SHARD)!.wholeState(),
    new AbortController().signal,
  );

  await expect(sent).rejects.toThrow('the state was not taken');
  await replicate('after');
  expect(await counted()).toContain('{shard="1"} 1');
});
