import type { PeerNumber, ShardId } from '@holdfast/protocol';
import { expect, it, onTestFinished } from 'vitest';
import { ConsensusCluster } from './testing/cluster.ts';
import { TallyMachine } from './testing/tally-machine.ts';

const SHARD = 1 as ShardId;
const ALL = [1, 2, 3] as PeerNumber[];

it('does not give a shard that works to voters of which no majority answers', async () => {
  const cluster = await ConsensusCluster.start({
    peers: 2,
    shards: [],
    openMachine: TallyMachine.open,
    killMachines: async () => {},
  });
  onTestFinished(() => cluster.stop());
  for (const { number, driver } of cluster.peers.values())
    await driver.openShard(SHARD, await TallyMachine.open(cluster.directoryOf(number), SHARD), ALL);
  const { driver, number } = await cluster.leader(SHARD);

  for (const voters of [[3], [number, 3]] as PeerNumber[][]) {
    const signal = AbortSignal.abort();
    const change = driver.changeMembers(SHARD, { voters, learners: [] }, { signal });
    await expect(change).rejects.toMatchObject({ code: 'NO_QUORUM' });
    expect(driver.status(SHARD)?.membership.voters).toEqual(ALL);
  }
  expect(await driver.propose(SHARD, Buffer.from('still'))).toBe(1);
});
