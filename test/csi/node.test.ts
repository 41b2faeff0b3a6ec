import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, symlinkSync } from 'node:fs';
import { readdir, readFile, statfs, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, it, onTestFinished } from 'vitest';
import { closeTarget } from '../../packages/attachment/src/targets.ts';
import type { CsiVolume } from '../../packages/csi-driver/src/protocol/messages.ts';
import { callAdmin } from '../demo/call-api.ts';
import { type LocalCluster, startLocalCluster } from '../demo/local-cluster.ts';
import { capability, LocalDriver, MIB, REFUSED } from './driver.ts';

const BLOCK = { parameters: { type: 'block' } };

let cluster: LocalCluster;
let driver: LocalDriver;
/** What is unpublished after the test. */
const published: object[] = [];

const startMount = () => cluster.peer(0).startMount('--volumes', driver.volumesPath);

beforeAll(async () => {
  cluster = await startLocalCluster({ peers: 1, mounts: false });
  driver = new LocalDriver(cluster.peer(0));
  await Promise.all([startMount(), driver.start()]);
});

afterEach(async ({ task }) => {
  if (task.result?.state === 'fail') console.error(driver.log, cluster.peer(0).log('mount'));
  for (const request of published.splice(0)) await driver.call('NodeUnpublishVolume', request);
});

afterAll(async () => {
  await driver?.stop();
  await cluster?.close();
});

const targetOf = (pod: string): string => join(driver.kubelet, 'pods', pod, 'mount');

/** Resolves to the target. */
async function publish({ volumeId }: CsiVolume, pod: string, more: object = {}): Promise<string> {
  const targetPath = targetOf(pod);
  const volumeCapability = capability('SINGLE_NODE_MULTI_WRITER');
  published.push({ volumeId, targetPath });
  await driver.call('NodePublishVolume', { volumeId, targetPath, volumeCapability, ...more });
  return targetPath;
}

const unpublish = ({ volumeId }: CsiVolume, targetPath: string) =>
  driver.call('NodeUnpublishVolume', { volumeId, targetPath });

async function hostsOf(name: string): Promise<string[]> {
  type Answer = { volume: { attachedTo: string[] } };
  return (await callAdmin<Answer>(cluster.peer(0), 'GET', `/v1/volumes/${name}`)).volume.attachedTo;
}

/** A process that has a target mounted as a container has it. Resolves to its end, once it runs. */
async function startContainer(target: string): Promise<{ ended: Promise<unknown[]> }> {
  const data = join(cluster.root, 'data');
  mkdirSync(data, { recursive: true });
  const script = `mount --bind ${target} ${data} && echo runs && exec sleep 1000`;
  const child = spawn('unshare', ['--mount', '--propagation=slave', 'sh', '-c', script]);
  onTestFinished(() => void child.kill());
  await once(child.stdout, 'data');
  return { ended: once(child, 'exit') };
}

it.each([
  ['file', {}],
  ['block', BLOCK],
])(
  'has a %s volume from its first target to its last, however often that is asked',
  async (name, request) => {
    const volume = await driver.create(name, request);
    const [writer] = await Promise.all([publish(volume, 'writer'), publish(volume, 'writer')]);
    const reader = await publish(volume, 'reader', { readonly: true });
    await writeFile(join(writer, 'file'), 'written');
    await expect(writeFile(join(reader, 'file'), '')).rejects.toMatchObject({ code: 'EROFS' });
    await expect(publish(volume, 'reader')).rejects.toMatchObject(REFUSED.alreadyExists);
    await driver.stop('SIGKILL');
    expect(await readFile(join(reader, 'file'), 'utf8')).toBe('written');
    await driver.start();
    await Promise.all([unpublish(volume, writer), unpublish(volume, writer)]);
    expect(existsSync(writer)).toBe(false);
    expect(await hostsOf(name)).toEqual(['h1']);
    await unpublish(volume, reader);
    expect(await hostsOf(name)).toEqual([]);
    expect(await readFile(join(await publish(volume, 'later'), 'file'), 'utf8')).toBe('written');
  },
);

it('gives a volume for one pod to no second one', async () => {
  const volume = await driver.create('exclusive');
  const onePod = { volumeCapability: capability('SINGLE_NODE_SINGLE_WRITER') };
  const first = await publish(volume, 'first', onePod);
  await expect(publish(volume, 'second', onePod)).rejects.toMatchObject(REFUSED.failedPrecondition);
  expect(existsSync(targetOf('second'))).toBe(false);
  await unpublish(volume, first);
  await publish(volume, 'second', onePod);
});

it('refuses what a volume cannot do, and a volume that is not there', async () => {
  const volume = await driver.create('single');
  const shared = { volumeCapability: capability('MULTI_NODE_MULTI_WRITER') };
  await expect(publish(volume, 'a', shared)).rejects.toMatchObject(REFUSED.failedPrecondition);
  const other = { ...volume, volumeId: 'single:999' };
  await expect(publish(other, 'a')).rejects.toMatchObject(REFUSED.notFound);
  const unknownFlag = { volumeCapability: capability('SINGLE_NODE_WRITER', ['nobarrier']) };
  for (const wrong of [unknownFlag, { volumeCapability: null }, { targetPath: 'relative' }])
    await expect(publish(volume, 'a', wrong)).rejects.toMatchObject(REFUSED.invalidArgument);
});

it('publishes and unpublishes a target that was closed before the host was booted', async () => {
  const volume = await driver.create('rebooted');
  // A boot ends the records of use, and leaves what is on the disk.
  for (const pod of ['stays', 'leaves']) {
    mkdirSync(targetOf(pod), { recursive: true });
    await closeTarget(targetOf(pod), undefined);
  }
  await unpublish(volume, targetOf('leaves'));
  expect(await readdir(dirname(targetOf('leaves')))).toEqual([]);
  await writeFile(join(await publish(volume, 'stays'), 'file'), 'written');
});

it("finds its targets again where the kubelet's directory is a symbolic link", async () => {
  const volume = await driver.create('linked');
  mkdirSync(join(driver.kubelet, 'other-disk'));
  mkdirSync(join(driver.kubelet, 'pods'), { recursive: true });
  symlinkSync('../other-disk', join(driver.kubelet, 'pods', 'link'));
  const volumePath = await publish(volume, 'link/pod');
  await driver.call('NodeGetVolumeStats', { ...volume, volumePath });
  await unpublish(volume, volumePath);
  expect(await readdir(dirname(volumePath))).toEqual([]);
});

it('mounts with the flags that are asked for, beside options that are only for speed', async () => {
  const volumeCapability = capability('SINGLE_NODE_WRITER', [
    'noexec',
    'noatime,nosuid',
    'discard',
  ]);
  const target = await publish(await driver.create('flags'), 'flags', { volumeCapability });
  const mounts = (await readFile('/proc/self/mounts', 'utf8')).split('\n');
  expect(mounts.find((line) => line.includes(` ${target} `))).toMatch(/ rw,nosuid,noexec,/);
});

it("tells how full a volume is, and the pods that use it are in the cluster's load", async () => {
  const volume = await driver.create('measured');
  const volumeContext = {
    'csi.storage.k8s.io/pod.namespace': 'shop',
    'csi.storage.k8s.io/pod.name': 'web-0',
  };
  const volumePath = await publish(volume, 'measured', { volumeContext });
  await writeFile(join(volumePath, 'file'), Buffer.alloc(MIB, 1), { flush: true });
  await expect
    .poll(() => driver.call('NodeGetVolumeStats', { ...volume, volumePath }))
    .toMatchObject({
      usage: [
        { unit: 'BYTES', total: 64 * MIB, used: MIB, available: 63 * MIB },
        { unit: 'INODES', used: 2 },
      ],
      volumeCondition: { abnormal: false },
    });
  await expect(
    driver.call('NodeGetVolumeStats', { ...volume, volumePath: targetOf('none') }),
  ).rejects.toMatchObject(REFUSED.notFound);
  for (const volumePublishPath of [volumePath, '', targetOf('none')])
    expect(await driver.call('NodeGetVolumeHealth', { ...volume, volumePublishPath })).toEqual({
      volumeHealth: { volumeId: volume.volumeId, healthStatuses: [] },
    });
  await expect(driver.call('NodeGetVolumeHealth', { volumeId: 'none' })).rejects.toMatchObject(
    REFUSED.notFound,
  );
  const load = async () => JSON.stringify(await callAdmin(cluster.peer(0), 'GET', '/v1/load'));
  await expect.poll(load).toContain('{"name":"shop/web-0","host":"h1"}');
});

it('restores a block volume that has grown since, in its new size', async () => {
  const volume = await driver.create('disk', BLOCK);
  const target = await publish(volume, 'disk');
  await writeFile(join(target, 'file'), 'saved', { flush: true });
  const snapshot = await driver.snapshot(volume, 'of-disk');
  await expect(driver.restore('other-type', snapshot)).rejects.toMatchObject(
    REFUSED.invalidArgument,
  );
  await driver.call('ControllerExpandVolume', {
    ...volume,
    capacityRange: { requiredBytes: 128 * MIB },
  });
  // The claim of a restore may be as small as the volume was at the snapshot.
  const restored = await driver.restore('restored', snapshot, BLOCK);
  expect(restored.capacityBytes).toBe(128 * MIB);
  const other = await publish(restored, 'restored');
  expect(await readFile(join(other, 'file'), 'utf8')).toBe('saved');
  const { blocks, bsize } = await statfs(other);
  expect(blocks * bsize).toBeGreaterThan(64 * MIB);
});

it('restores a block volume from a snapshot of a restored one, many times over', async () => {
  let volume = await driver.create('deep-0', BLOCK);
  await writeFile(join(await publish(volume, 'deep-0'), 'file'), 'saved');
  for (let depth = 1; depth <= 9; depth++) {
    const snapshot = await driver.snapshot(volume, `deep-${depth}`);
    volume = await driver.restore(`deep-${depth}`, snapshot, BLOCK);
  }
  expect(await readFile(join(await publish(volume, 'deep-9'), 'file'), 'utf8')).toBe('saved');
});

it('ends the containers of a mount that has died, and binds their targets anew', {
  tags: 'long',
}, async () => {
  const volume = await driver.create('dead-file');
  const targets = [
    await publish(volume, 'dead-file'),
    await publish(await driver.create('dead-block', BLOCK), 'dead-block'),
  ];
  for (const target of targets) await writeFile(join(target, 'file'), 'saved', { flush: true });
  const containers = await Promise.all(targets.map(startContainer));
  await cluster.peer(0).loseMount();
  await expect
    .poll(() => driver.call('NodeGetVolumeHealth', volume))
    .toMatchObject({ volumeHealth: { healthStatuses: [{ status: 'INACCESSIBLE' }] } });
  await startMount();
  for (const { ended } of containers) expect(await ended).toEqual([null, 'SIGKILL']);
  for (const target of targets)
    await expect.poll(() => readFile(join(target, 'file'), 'utf8')).toBe('saved');
});
