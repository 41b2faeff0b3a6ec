import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { VolumeRecord } from '@holdfast/protocol';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { adminAt } from '../../packages/cli/src/admin.ts';
import { ClusterVolumes } from '../../packages/csi-driver/src/controller/cluster-volumes.ts';
import { deleteVolume } from '../../packages/csi-driver/src/controller/delete-volume.ts';
import { parseVolumeId, type VolumeId } from '../../packages/csi-driver/src/names.ts';
import { callDriver } from '../../packages/csi-driver/src/protocol/call.ts';
import type {
  CsiGroupSnapshot,
  CsiSnapshot,
  CsiVolume,
} from '../../packages/csi-driver/src/protocol/messages.ts';
import { connectToCluster } from '../../packages/volume-jobs/src/this-host.ts';
import { callAdmin } from '../demo/call-api.ts';
import { type LocalCluster, startLocalCluster } from '../demo/local-cluster.ts';
import { capability, LocalDriver, MIB, REFUSED } from './driver.ts';

let cluster: LocalCluster;
let driver: LocalDriver;

beforeAll(async () => {
  cluster = await startLocalCluster({ peers: 1 });
  driver = new LocalDriver(cluster.peer(0));
  await driver.start();
});

afterAll(async () => {
  await driver?.stop();
  await cluster?.close();
});

const admin = <T>(method: string, path: string, body?: unknown): Promise<T> =>
  callAdmin(cluster.peer(0), method, path, body);
const nameOf = ({ volumeId }: CsiVolume): string => volumeId.split(':')[0] ?? '';
const fileIn = (volume: CsiVolume, name = 'file'): string =>
  join(cluster.peer(0).mountPath, nameOf(volume), name);

async function recordOf(volume: CsiVolume): Promise<VolumeRecord> {
  return (await admin<{ volume: VolumeRecord }>('GET', `/v1/volumes/${nameOf(volume)}`)).volume;
}

async function namesIn(list: 'volumes' | 'trash', prefix: string): Promise<string[]> {
  const { volumes } = await admin<{ volumes: VolumeRecord[] }>('GET', `/v1/${list}`);
  return volumes.map(({ name }) => name).filter((name) => name.startsWith(prefix));
}

async function snapshotIds(request: object): Promise<string[]> {
  type Listed = { entries: { snapshot: CsiSnapshot }[] };
  const { entries } = await driver.call<Listed>('ListSnapshots', request);
  return entries.map(({ snapshot }) => snapshot.snapshotId);
}

/** What the driver of another node works with. */
async function elsewhere(): Promise<ClusterVolumes> {
  const client = await connectToCluster(cluster.peer(0).dataDirectory);
  onTestFinished(() => client.close());
  return new ClusterVolumes(client, adminAt(cluster.peer(0)));
}

/** Deletes a volume as the driver of another node does, and lets something happen before one of its steps. */
async function deleteElsewhere(
  { volumeId }: CsiVolume,
  step: 'rename' | 'untrash',
  before: () => Promise<unknown>,
  { canRename = true } = {},
): Promise<void> {
  const other = await elsewhere();
  if (!canRename) vi.spyOn(other, 'rename').mockResolvedValue(false);
  vi.spyOn(other, step).mockImplementationOnce(async (...args: unknown[]) => {
    await before();
    return Reflect.apply(ClusterVolumes.prototype[step], other, args);
  });
  await deleteVolume(other, parseVolumeId(volumeId) as VolumeId);
}

it('tells a kubelet where the driver is', async () => {
  const registration = join(driver.kubelet, 'plugins_registry/holdfast.sock');
  const { name } = await driver.call<{ name: string }>('GetPluginInfo');
  await expect
    .poll(() => callDriver(registration, 'GetInfo'))
    .toEqual({
      type: 'CSIPlugin',
      name,
      endpoint: driver.socketPath,
      supportedVersions: ['1.0.0'],
    });
});

describe('a volume', () => {
  it('is named after its claim, has the options of its class, and is made once however often that is asked', async () => {
    const parameters = {
      'csi.storage.k8s.io/pvc/namespace': 'shop',
      'csi.storage.k8s.io/pvc/name': 'uploads',
      'snapshot-schedule': '@daily',
      uid: '33',
    };
    const request = { parameters, volumeCapabilities: [capability('MULTI_NODE_MULTI_WRITER')] };
    const create = () => driver.create('pvc-0a1b2c3d-1111-2222-3333-444455556666', request);
    const [volume, ...again] = await Promise.all([create(), create(), create()]);
    expect(again).toEqual([volume, volume]);
    expect(await recordOf(volume)).toMatchObject({
      name: 'shop.uploads-0a1b2c3d',
      policy: { quotaBytes: 64 * MIB, access: 'many', uid: 33, snapshotSchedule: '0 0 * * *' },
    });
  });

  it('of a claim for one node is for one node, although its class lets many share', async () => {
    const volume = await driver.create('once', { parameters: { access: 'many' } });
    expect((await recordOf(volume)).policy.access).toBe('single');
  });

  it('is answered again while its size is in the range, and refused when anything else is asked', async () => {
    const volume = await driver.create('fits');
    expect(await driver.create('fits', { capacityRange: { requiredBytes: MIB } })).toEqual(volume);
    const volumeContentSource = { volume: { volumeId: volume.volumeId } };
    for (const other of [
      { capacityRange: { requiredBytes: 65 * MIB } },
      { capacityRange: { limitBytes: MIB } },
      { parameters: { replicas: '2' } },
      { volumeCapabilities: [capability('MULTI_NODE_READER_ONLY')] },
      { volumeContentSource },
    ])
      await expect(driver.create('fits', other)).rejects.toMatchObject(REFUSED.alreadyExists);
  });

  it.each([
    [{ name: '' }, /no name/],
    [{ volumeCapabilities: [] }, /no volume_capabilities/],
    [{ parameters: { replica: '2' } }, /did you mean 'replicas'/],
    [{ capacityRange: { requiredBytes: 2, limitBytes: 1 } }, /no size is/],
    [{ volumeCapabilities: [capability('MULTI_NODE_SINGLE_WRITER')] }, /not offered/],
    [{ volumeCapabilities: [capability('SINGLE_NODE_WRITER', ['sync'])] }, /only mount options/],
    [{ volumeCapabilities: [{ block: {}, accessMode: { mode: 1 } }] }, /raw devices/],
    [
      {
        parameters: { access: 'single' },
        volumeCapabilities: [capability('MULTI_NODE_MULTI_WRITER')],
      },
      /one node at a time/,
    ],
  ])('is refused for %j', async (request, reason) => {
    const details = expect.stringMatching(reason);
    await expect(driver.create('bad', request)).rejects.toMatchObject({
      ...REFUSED.invalidArgument,
      details,
    });
  });

  it('grows, and never shrinks', async () => {
    const volume = await driver.create('grows');
    const expand = (capacityRange: object) =>
      driver.call('ControllerExpandVolume', { ...volume, capacityRange });
    for (const requiredBytes of [128 * MIB, 128 * MIB, MIB])
      expect(await expand({ requiredBytes })).toMatchObject({ capacityBytes: 128 * MIB });
    await expect(expand({ limitBytes: MIB })).rejects.toMatchObject(REFUSED.outOfRange);
    expect((await recordOf(volume)).policy.quotaBytes).toBe(128 * MIB);
  });

  it('confirms the ways in which it can be used', async () => {
    const volume = await driver.create('validated');
    const validate = (one: object) =>
      driver.call('ValidateVolumeCapabilities', { ...volume, volumeCapabilities: [one] });
    const single = capability('SINGLE_NODE_WRITER');
    expect(await validate(single)).toMatchObject({ confirmed: { volumeCapabilities: [single] } });
    expect(await validate(capability('MULTI_NODE_MULTI_WRITER'))).toMatchObject({
      confirmed: null,
    });
  });

  it('goes to the trash, and its id never means a later one of that name', async () => {
    const first = await driver.create('twice', { parameters: { trash: 'none' } });
    await driver.call('DeleteVolume', first);
    expect(await namesIn('trash', 'twice')).toEqual(['twice']);
    const second = await driver.create('twice');
    for (const volumeId of [first.volumeId, 'unknown', 'no/such id'])
      await driver.call('DeleteVolume', { volumeId });
    await expect(driver.call('ControllerGetVolume', first)).rejects.toMatchObject(REFUSED.notFound);
    expect(await driver.call('ControllerGetVolume', second)).toMatchObject({
      status: { volumeCondition: { abnormal: false } },
    });
    expect(await driver.call('ControllerGetVolumeHealth', second)).toEqual({
      volumeHealth: { volumeId: second.volumeId, healthStatuses: [] },
    });
    expect(await driver.call('ControllerListVolumeHealth')).toEqual({ entries: [], nextToken: '' });
  });

  it('is deleted although a dead host has it, but not while a living one does', async () => {
    const [dead, living] = [await driver.create('on-dead'), await driver.create('on-living')];
    const client = await connectToCluster(cluster.peer(0).dataDirectory);
    await client.volumes.attach('on-dead', 'gone');
    await client.volumes.attach('on-living', 'h1');
    await client.close();
    await driver.call('DeleteVolume', dead);
    await expect(driver.call('DeleteVolume', living)).rejects.toMatchObject(
      REFUSED.failedPrecondition,
    );
    expect(await namesIn('volumes', 'on-')).toEqual(['on-living']);
  });

  it('is listed once, in pages', async () => {
    type Listed = { entries: { volume: CsiVolume }[]; nextToken: string };
    await Promise.all(['page-1', 'page-2', 'page-3'].map((name) => driver.create(name)));
    const names: string[] = [];
    let startingToken = '';
    do {
      const page = await driver.call<Listed>('ListVolumes', { maxEntries: 2, startingToken });
      expect(page.entries.length).toBeLessThanOrEqual(2);
      names.push(...page.entries.map(({ volume }) => nameOf(volume)));
      startingToken = page.nextToken;
    } while (startingToken !== '');
    expect(names.sort()).toEqual((await namesIn('volumes', '')).sort());
    await expect(driver.call('ListVolumes', { startingToken: '7' })).rejects.toMatchObject(
      REFUSED.aborted,
    );
  });

  it('is cloned as it is now, and can be deleted before its clone', async () => {
    const source = await driver.create('original', { parameters: { uid: '33' } });
    await writeFile(fileIn(source), 'before');
    const volumeContentSource = { volume: { volumeId: source.volumeId } };
    const request = { volumeContentSource, parameters: { uid: '33' } };
    const clone = await driver.create('cloned', request);
    await writeFile(fileIn(source), 'after');
    expect(await driver.create('cloned', request)).toEqual(clone);
    expect(clone.contentSource).toEqual(volumeContentSource);
    expect(await readdir(fileIn(source, '.snapshots'))).toEqual([]);
    await driver.call('DeleteVolume', source);
    expect(await readFile(fileIn(clone), 'utf8')).toBe('before');
    await expect(driver.create('late', request)).rejects.toMatchObject(REFUSED.notFound);
  });
});

describe('a snapshot', () => {
  it('is taken once, and has its name in the whole cluster', async () => {
    const [one, other] = [await driver.create('one'), await driver.create('other')];
    const [snapshot, again] = await Promise.all([
      driver.snapshot(one, 's'),
      driver.snapshot(one, 's'),
    ]);
    expect(again).toEqual(snapshot);
    expect(snapshot).toMatchObject({ sourceVolumeId: one.volumeId, readyToUse: true });
    await expect(driver.snapshot(other, 's')).rejects.toMatchObject(REFUSED.alreadyExists);
    const { snapshotId } = snapshot;
    for (const request of [{}, { snapshotId }, { sourceVolumeId: one.volumeId }])
      expect(await snapshotIds(request)).toEqual([snapshotId]);
    for (const request of [{ snapshotId: 'none' }, { sourceVolumeId: other.volumeId }])
      expect(await snapshotIds(request)).toEqual([]);
  });

  it('is restored after its volume was deleted, which goes to the trash with the last one', async () => {
    const volume = await driver.create('kept', { parameters: { 'snapshot-schedule': '@daily' } });
    await writeFile(fileIn(volume), Buffer.alloc(MIB, 1));
    const [first, last] = [
      await driver.snapshot(volume, 'k1'),
      await driver.snapshot(volume, 'k2'),
    ];
    await admin('POST', '/v1/volumes/kept/snapshots', { name: 'by-hand' });
    await driver.call('DeleteVolume', volume);
    await driver.call('DeleteVolume', volume);
    await expect(driver.call('ControllerGetVolume', volume)).rejects.toMatchObject(
      REFUSED.notFound,
    );
    expect(await namesIn('trash', 'kept')).toEqual([]);
    await driver.call('DeleteSnapshot', first);
    expect(await snapshotIds({ sourceVolumeId: volume.volumeId })).toEqual([last.snapshotId]);
    await expect(
      driver.restore('small', last, { capacityRange: { requiredBytes: 4096 } }),
    ).rejects.toMatchObject(REFUSED.outOfRange);
    const restored = await driver.restore('kept', last);
    await driver.call('DeleteSnapshot', last);
    await driver.call('DeleteSnapshot', last);
    expect(await namesIn('volumes', 'kept')).toEqual(['kept']);
    expect(await namesIn('trash', 'kept')).toHaveLength(1);
    expect((await readFile(fileIn(restored))).equals(Buffer.alloc(MIB, 1))).toBe(true);
  });

  it('outlives a deletion that was interrupted while the volume lay in the trash', async () => {
    const volume = await driver.create('halfway');
    const snapshot = await driver.snapshot(volume, 'h');
    await admin('DELETE', '/v1/volumes/halfway?force=true');
    await driver.call('DeleteVolume', volume);
    expect(await snapshotIds(snapshot)).toEqual([snapshot.snapshotId]);
  });

  it('outlives a deletion that was interrupted, although the trash is emptied before it is repeated', async () => {
    const volume = await driver.create('emptied');
    await writeFile(fileIn(volume), 'kept');
    const snapshot = await driver.snapshot(volume, 'e');
    const killed = deleteElsewhere(volume, 'untrash', () => Promise.reject(new Error('killed')));
    await expect(killed).rejects.toThrow('killed');
    const emptying = admin('DELETE', `/v1/trash/${parseVolumeId(volume.volumeId)?.number}`);
    await expect(emptying).rejects.toMatchObject({ code: 'NOT_FOUND' });
    await driver.call('DeleteVolume', volume);
    expect(await readFile(fileIn(await driver.restore('refilled', snapshot)), 'utf8')).toBe('kept');
  });

  it('does not depend on a short time in the trash, by way of which earlier levels rename', async () => {
    const volume = await driver.create('brief', { parameters: { trash: 'none' } });
    await driver.snapshot(volume, 'b');
    await deleteElsewhere(
      volume,
      'untrash',
      async () => {
        type Trash = { volumes: { name: string; until: string }[] };
        const { volumes } = await admin<Trash>('GET', '/v1/trash');
        const { until = '' } = volumes.find(({ name }) => name === 'brief') ?? {};
        expect(Date.parse(until) - Date.now()).toBeGreaterThan(86_400_000);
      },
      { canRename: false },
    );
    const [volumeId = ''] = await namesIn('volumes', 'brief');
    expect((await recordOf({ ...volume, volumeId })).policy.trashMs).toBe(60_000);
  });

  it.each(['rename', 'untrash'] as const)(
    "leaves nothing when it is deleted in the middle of its volume's deletion, before '%s'",
    async (step) => {
      const volume = await driver.create(`both-${step}`);
      const snapshot = await driver.snapshot(volume, `both-${step}`);
      await deleteElsewhere(volume, step, () => driver.call('DeleteSnapshot', snapshot));
      expect(await namesIn('volumes', `both-${step}`)).toEqual([]);
    },
  );

  it('of a restore is restored, twelve deep, each time as a clone', async () => {
    let volume = await driver.create('deep-0');
    for (let depth = 1; depth <= 12; depth++) {
      await writeFile(fileIn(volume, `file-${depth}`), String(depth));
      const snapshot = await driver.snapshot(volume, `deep-${depth}`);
      await driver.call('DeleteVolume', volume);
      volume = await driver.restore(`deep-${depth}`, snapshot);
      expect(await driver.restore(`deep-${depth}`, snapshot)).toEqual(volume);
      await driver.call('DeleteSnapshot', snapshot);
      expect((await recordOf(volume)).from).toBeDefined();
    }
    for (let depth = 1; depth <= 12; depth++)
      expect(await readFile(fileIn(volume, `file-${depth}`), 'utf8')).toBe(String(depth));
    expect(await namesIn('volumes', 'deep')).toEqual(['deep-12']);
  });
});

describe('a group snapshot', () => {
  async function groupCall(call: string, request: object): Promise<CsiGroupSnapshot> {
    const name = `${call}VolumeGroupSnapshot`;
    return (await driver.call<{ groupSnapshot: CsiGroupSnapshot }>(name, request)).groupSnapshot;
  }
  const take = (name: string, ...volumes: readonly CsiVolume[]): Promise<CsiGroupSnapshot> =>
    groupCall('Create', { name, sourceVolumeIds: volumes.map(({ volumeId }) => volumeId) });
  const meant = ({ groupSnapshotId, snapshots }: CsiGroupSnapshot) => ({
    groupSnapshotId,
    snapshotIds: snapshots.map(({ snapshotId }) => snapshotId),
  });

  it('is taken once and at one instant, and has its name in the whole cluster', async () => {
    const [a, b, c] = [
      await driver.create('ga'),
      await driver.create('gb'),
      await driver.create('gc'),
    ];
    const [group, again] = await Promise.all([take('g', a, b), take('g', a, b)]);
    expect(again).toEqual(group);
    const { groupSnapshotId, creationTime } = group;
    expect(group.snapshots).toMatchObject(
      [a, b].map(({ volumeId }) => ({ sourceVolumeId: volumeId, groupSnapshotId, creationTime })),
    );
    expect(await groupCall('Get', meant(group))).toEqual(group);
    for (const others of [[a], [a, c], [a, b, c]])
      await expect(take('g', ...others)).rejects.toMatchObject(REFUSED.alreadyExists);
    await expect(take('twice', a, a)).rejects.toMatchObject(REFUSED.invalidArgument);
    await expect(take('lacking', c, { ...a, volumeId: 'none' })).rejects.toMatchObject(
      REFUSED.notFound,
    );
    expect(await snapshotIds({ sourceVolumeId: c.volumeId })).toEqual([]);
  });

  it('is restored after its volumes were deleted, which go to the trash with it', async () => {
    const volumes = [await driver.create('app-rows'), await driver.create('app-files')];
    for (const volume of volumes) await writeFile(fileIn(volume), volume.volumeId);
    const group = await take('app', ...volumes);
    for (const volume of volumes) await driver.call('DeleteVolume', volume);
    for (const [at, snapshot] of group.snapshots.entries()) {
      const restored = await driver.restore(`back-${at}`, snapshot);
      expect(await readFile(fileIn(restored), 'utf8')).toBe(volumes[at]?.volumeId);
    }
    const mixedUp = { ...meant(group), groupSnapshotId: 'csi-other' };
    await expect(groupCall('Delete', mixedUp)).rejects.toMatchObject(REFUSED.invalidArgument);
    // The snapshotter has no ids of a group whose answer it never got.
    await groupCall('Delete', { ...meant(group), snapshotIds: [] });
    expect(await namesIn('trash', 'app-')).toHaveLength(2);
    await groupCall('Delete', meant(group));
    await expect(groupCall('Get', meant(group))).rejects.toMatchObject(REFUSED.notFound);
  });
});
