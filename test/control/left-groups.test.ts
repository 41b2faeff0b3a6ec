/** What the leader of the system shard makes of a group snapshot that its predecessor has left. */
import { ClusterClient } from '@holdfast/client';
import { SYSTEM_SHARD } from '@holdfast/protocol';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { eventually, TestCluster } from '../../packages/node/src/testing/peers.ts';

let cluster: TestCluster;
let client: ClusterClient;
beforeAll(async () => {
  cluster = await TestCluster.begin();
  client = await ClusterClient.connect({ dataDirectory: cluster.data('n1') });
  for (const name of ['a', 'b']) await client.volumes.create(name);
});
afterAll(async () => {
  await client?.close();
  await cluster?.close();
});

/** Leaves a group of time 5 unsettled, whose volumes have snapshots of these times. Resolves to the times that are left. */
async function settled(name: string, times: Record<string, bigint>): Promise<bigint[]> {
  const { registry, snapshots } = cluster.peer('n1').core;
  for (const [volume, timeNs] of Object.entries(times))
    await snapshots.create(volume, name, { timeNs });
  const records = await client.volumes.list();
  await registry.execute({
    op: 'begin-group',
    id: '5',
    name,
    volumes: records.map(({ number }) => number),
  });
  await eventually(
    'it is settled',
    () => registry.applied().cluster?.unsettledGroups?.length === 0,
  );
  const found = await Promise.all(records.map((record) => snapshots.find(record, name)));
  return found.flatMap((snapshot) => snapshot?.timeNs ?? []);
}

it('removes the snapshots of a group that was half taken', async () => {
  expect(await settled('half', { a: 5n })).toEqual([]);
});

it('keeps those of one that is whole', async () => {
  expect(await settled('whole', { a: 5n, b: 5n })).toEqual([5n, 5n]);
});

it("neither counts nor removes somebody else's snapshot of the same name", async () => {
  expect(await settled('other', { a: 5n, b: 6n })).toEqual([6n]);
});

it('answers a repeated request with the snapshots of its first try, and refuses a new one', async () => {
  const volumes = await Promise.all(
    ['a', 'b'].map(async (volume) => ({
      volume,
      ...(await cluster.peer('n1').core.snapshots.since(volume)),
    })),
  );
  const ask = async () =>
    (
      await client.cluster.callLeader(SYSTEM_SHARD, 'registry.snapshot-group', {
        volumes,
        name: 'twice',
      })
    ).header;
  const [first, second] = await Promise.all([ask(), ask()]);
  expect(second).toEqual(first);
  await expect(client.snapshots.createGroup(['a', 'b'], 'twice')).rejects.toMatchObject({
    code: 'EEXIST',
  });
});
