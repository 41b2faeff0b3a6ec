import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { ClusterStatus } from '@holdfast/control/health/status';
import type { PeerNumber } from '@holdfast/protocol';
import { WireClient } from '@holdfast/wire';
import { expect, it, onTestFinished } from 'vitest';
import { generationOf, lastMet } from '../membership/generation.ts';
import { readGenerationNote } from '../membership/generation-note.ts';
import { eventually, LOOPBACK, TestCluster } from '../testing/peers.ts';

const majority = ['n2', 'n3'];
const [survivors, firstPeer] = [[1 as PeerNumber], 1001 as PeerNumber];

/** Also collects what the peers of the majority fail with. */
async function threeVoters() {
  const cluster = await TestCluster.begin({ 'down-after': '3s' });
  onTestFinished(() => cluster.close());
  for (const name of majority) {
    await cluster.join(name);
    await cluster.start(name, { 'down-after': '3s' });
  }
  await eventually('three voters', () => {
    const { raft } = cluster.peer('n3').core;
    const voters = raft.shards().map((shard) => raft.status(shard)?.membership.voters.length);
    return voters.join() === '3,3,3';
  });
  const failures: unknown[] = [];
  for (const name of majority) void cluster.peer(name).failed.then((error) => failures.push(error));
  return { cluster, failures };
}

it('a recovery on a host that was cut off stops no majority, not after a restart either', async () => {
  const { cluster, failures } = await threeVoters();

  // The first step of a recovery. From then on n1 refuses the others, as it would when the network is back.
  await cluster
    .peer('n1')
    .core.incarnation.store({ cluster: { incarnation: 1, survivors, firstPeer } });

  const hasNoticed = (name: string): boolean => existsSync(join(cluster.data(name), 'SPLIT'));
  await eventually('both have noticed', () => failures.length > 0 || majority.every(hasNoticed));
  expect(failures).toEqual([]);
  for (const name of majority) await cluster.stop(name);
  for (const name of majority) await cluster.start(name);
  expect(await cluster.peer('n2').core.volumes.create('v', {})).toMatchObject({ state: 'ready' });
  const codesOn = async (name: string) => (await statusOn(name)).reasons.map(({ code }) => code);
  for (const name of ['n1', 'n2'])
    await expect.poll(() => codesOn(name), { timeout: 60_000 }).toContain('cluster.split');

  async function statusOn(name: string): Promise<ClusterStatus> {
    const { identity, ports } = cluster.peer(name).core;
    const address = `${LOOPBACK}:${ports.wire}`;
    const { clusterId, tls } = identity;
    const wire = new WireClient({ clusterId, tls, address, connectTimeoutMs: 30_000 });
    const answer = await wire.call<ClusterStatus>('registry.status', {});
    await wire.close();
    return answer.header;
  }
});

it('nor does it stop a majority of which one is restarting when the network returns', async () => {
  const { cluster, failures } = await threeVoters();
  const atMs = Date.now();
  await cluster.peer('n2').core.volumes.create('since', {});
  const lastMeeting = async (): Promise<number> => {
    const { generations } = await readGenerationNote(cluster.data('n2'));
    return lastMet(generationOf(generations, 2 as PeerNumber));
  };
  await expect.poll(lastMeeting).toBeGreaterThan(atMs);
  await cluster.stop('n3');
  await cluster.peer('n1').core.incarnation.store({
    cluster: { incarnation: 1, survivors, firstPeer },
    plan: { at: new Date(atMs).toISOString(), term: 1_000, shards: [], peers: [] },
  });

  const hasNoticed = (): boolean => existsSync(join(cluster.data('n2'), 'SPLIT'));
  await eventually('n2 has noticed', () => failures.length > 0 || hasNoticed());
  expect(failures).toEqual([]);
  await cluster.start('n3');
  expect(await cluster.peer('n2').core.volumes.create('v', {})).toMatchObject({ state: 'ready' });
});
