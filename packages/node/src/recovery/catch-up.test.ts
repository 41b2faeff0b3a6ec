import { execFileSync } from 'node:child_process';
import { rename, rm } from 'node:fs/promises';
import { expect, it, onTestFinished } from 'vitest';
import { eventually, TestCluster } from '../testing/peers.ts';

it('a running copy from when it was the only peer gives way to the second one', async () => {
  const cluster = await TestCluster.begin();
  onTestFinished(() => cluster.close());
  const [data, copy] = [cluster.data('n1'), cluster.data('copy')];
  await cluster.stop('n1');
  execFileSync('cp', ['-a', '--sparse=always', data, copy]);
  await cluster.start('n1');
  await cluster.join('n2');
  const { raft, generations, volumes } = (await cluster.start('n2')).core;
  await eventually('two voters that know each other', () => {
    const voters = raft.shards().map((shard) => raft.status(shard)?.membership.voters.length);
    return voters.join() === '2,2,2' && '1' in generations.note.generations;
  });
  await volumes.create('newer', {});
  for (const name of ['n1', 'n2']) await cluster.stop(name);
  await rm(data, { recursive: true });
  await rename(copy, data);

  // It knows of no other peer, so it elects itself, and uses terms and indexes a second time.
  await (await cluster.start('n1')).core.volumes.create('astray', {});
  await cluster.start('n2');
  for (const _step of ['it is told', 'it has asked']) {
    await cluster.peer('n1').mustRestart;
    await cluster.stop('n1');
    await cluster.start('n1');
  }

  const { core } = cluster.peer('n1');
  await core.volumes.create('after', {});
  const names = () => Array.from(core.systemShard()?.state.volumes ?? [], (one) => one.record.name);
  await eventually('its own replica has all', () => names().includes('after'));
  expect(names().sort()).toEqual(['after', 'newer']);
});
