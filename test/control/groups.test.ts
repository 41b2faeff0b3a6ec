/** Group snapshots whose steps come late, or that a leader of the system shard has left to its successor. */

import { ClusterClient } from '@holdfast/client';
import { ROOT_INODE, SYSTEM_SHARD } from '@holdfast/protocol';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { adminAt } from '../../packages/cli/src/admin.ts';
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

let files = 0;

/** Makes one more file in a volume. */
async function write(name: string): Promise<void> {
  const root = { volume: (await client.volumes.byName(name)).number, ino: ROOT_INODE };
  const file = { kind: 'file', mode: 0o644, rdev: 0, target: '', exclusive: true } as const;
  await client
    .fileSystem()
    .create(root, String(files++), file, { uid: 0, gid: 0, pid: 0, requestId: 0 });
}

/** Has each try of a group take the snapshot of 'a', then wait for `between`, and then take that of 'b'. */
async function delaySecond(between: () => Promise<void>): Promise<void> {
  const { shardCalls } = cluster.peer('n1').core;
  const { pause } = shardCalls;
  const { number } = await client.volumes.byName('a');
  let first: Promise<unknown> | undefined;
  const spy = vi.spyOn(shardCalls, 'pause').mockImplementation(async (request) => {
    if (request.to.step !== 'finish') return pause(request);
    if (request.volume === number) {
      const answer = pause(request);
      first = answer;
      return answer;
    }
    await first;
    await between();
    return pause(request);
  });
  onTestFinished(() => spy.mockRestore());
}

it('keeps a write out of the later snapshot if it follows one that the earlier lacks', async () => {
  const writes: Promise<void>[] = [];
  await delaySecond(async () => {
    await write('a');
    writes.push(write('b'));
    // Time enough for that one to get through, if nothing held it.
    for (let count = 0; count < 3; count++) await write('a');
  });
  const before = await client.snapshots.create('b', 'before');
  const [, b] = await client.snapshots.createGroup(['a', 'b'], 'slow');
  await Promise.all(writes);
  // On a slow machine, tries before the last lose their pause, and so let their write through.
  expect(b?.usedInodes).toBe(before.usedInodes + writes.length - 1);
});

it('fails whole when a pause runs out each time, and leaves no snapshot', {
  tags: 'long',
}, async () => {
  await delaySecond(() => write('b'));
  const admin = adminAt({ dataDirectory: cluster.data('n1') });
  const volumes = [{ volume: 'a' }, { volume: 'b' }];
  await expect(admin('POST /v1/group-snapshots', { volumes, name: 'lapsed' })).rejects.toThrow(
    /could not be held at one instant .*a pause has run out.*; no snapshot is taken/,
  );
  for (const volume of ['a', 'b'])
    expect(await client.snapshots.list(volume)).not.toContainEqual(
      expect.objectContaining({ name: 'lapsed' }),
    );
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
