/** A program that keeps trying to write must not fill the disks of real peers. */
import { ClusterClient } from '@holdfast/client';
import { type PeerNumber, ROOT_INODE } from '@holdfast/protocol';
import { expect, it, onTestFinished } from 'vitest';
import { TestCluster } from '../../packages/node/src/testing/peers.ts';

const ROOT = { uid: 0, gid: 0, pid: 0, requestId: 0 };

it('stores no more chunks once the shard has turned a write away', async () => {
  const cluster = await TestCluster.begin();
  onTestFinished(() => cluster.close());
  const connect = async (): Promise<ClusterClient> => {
    const one = await ClusterClient.connect({ dataDirectory: cluster.data('n1') });
    onTestFinished(() => one.close());
    return one;
  };
  const [client, admin] = [await connect(), await connect()];
  const { number } = await client.volumes.create('v', { replicas: 1, minReplicas: 1 });
  const fileSystem = client.fileSystem();
  const made = { kind: 'file', mode: 0o644, rdev: 0, target: '', exclusive: true } as const;
  const { node } = await fileSystem.create({ volume: number, ino: ROOT_INODE }, 'f', made, ROOT);
  const how = { append: false, killPrivileges: false };
  const write = () => fileSystem.write(node, 0, Buffer.alloc(100_000), how, ROOT);
  await write();
  await admin.volumes.remove('v', { force: true });
  for (let i = 0; i < 10; i++) await expect(write()).rejects.toMatchObject({ code: 'ENOENT' });
  const answer = await client.cluster.connections
    .to(1 as PeerNumber, 'bulk')
    ?.call<{ usedBytes: number }>('chunk.space', {});
  // The file's own chunk, and that of the first try.
  expect(answer?.header.usedBytes).toBeLessThan(300_000);
});
