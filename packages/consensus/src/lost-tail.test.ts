import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ShardId } from '@holdfast/protocol';
import { expect, it, onTestFinished } from 'vitest';
import { ConsensusCluster } from './testing/cluster.ts';
import { TallyMachine } from './testing/tally-machine.ts';

const SHARD = 1 as ShardId;

it('gives a peer again what it had confirmed and has dropped as a torn write', async () => {
  const cluster = await ConsensusCluster.start({
    peers: 3,
    shards: [SHARD],
    openMachine: TallyMachine.open,
    killMachines: async () => {},
  });
  onTestFinished(() => cluster.stop());
  const { driver } = await cluster.leader(SHARD);
  const text = 'confirmed '.repeat(10);
  await driver.propose(SHARD, Buffer.from(text));
  const { id } = await cluster.until(() => {
    const { followers, lastIndex } = driver.status(SHARD)!;
    return followers.find(({ match }) => match === lastIndex);
  });
  await cluster.kill(id);
  const path = join(cluster.directoryOf(id), 'raft/0000000000000001.wal');
  const bytes = await readFile(path);
  await writeFile(path, bytes.fill(0, bytes.indexOf(text) + 10));

  const { machines, wal } = await cluster.startPeer(id, 'join');
  expect(wal.tornBytes).toBeGreaterThan(0);
  await cluster.until(() => machines.get(SHARD)?.texts.length === 1);
  expect(machines.get(SHARD)?.texts).toEqual([text]);
});
