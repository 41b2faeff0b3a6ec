import { randomBytes } from 'node:crypto';
import { open, statfs, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { DividedSpace, SpaceBreakdown } from '../../packages/control/src/space/breakdown.ts';
import type { UsedVolume } from '../../packages/control/src/space/space-survey.ts';
import { callAdmin } from '../demo/call-api.ts';
import { type LocalCluster, startLocalCluster, until } from '../demo/local-cluster.ts';
import { fatesOf, fill, forecast, killAndCompare } from './what-if.ts';

const MIB = 2 ** 20;
/** So many that a third of the partitions has one of them, but for once in 100,000 runs. */
const FILES = 30;

let cluster: LocalCluster;
const call = <T>(method: string, path: string, body?: unknown): Promise<T> =>
  callAdmin({ dataDirectory: cluster.peer(0).dataDirectory }, method, path, body);
const create = (name: string, policy = {}) => call('POST', '/v1/volumes', { name, policy });
const json = async <T>(...words: string[]): Promise<T> =>
  JSON.parse(await cluster.peer(0).holdfast('--json', ...words)) as T;

beforeAll(async () => {
  cluster = await startLocalCluster({ peers: 3, mounts: false });
  await cluster.untilSettled();
});
afterAll(() => cluster?.close());

describe('where the space has gone', () => {
  const at = (...names: string[]): string => join(cluster.peer(0).mountPath, ...names);
  const write = (path: string, mib: number) =>
    writeFile(at(path), randomBytes(mib * MIB), { flush: true });

  it('is told for files, snapshots, trash and copies, and adds up to the disks', async () => {
    await cluster.peer(0).startMount();
    await create('photos', { quotaBytes: 100 * MIB });
    await create('old', { replicas: 2, minReplicas: 2 });
    await write('photos/kept', 5);
    await write('photos/replaced', 3);
    await call('POST', '/v1/volumes/photos/snapshots', { name: 'monday' });
    await write('photos/replaced', 2);
    await write('old/file', 4);
    await call('DELETE', '/v1/volumes/old?force=true');
    const wanted = { files: 7 * MIB, snapshots: 3 * MIB, trash: 4 * MIB, copies: 24 * MIB };
    await expect
      .poll(async () => (await call<SpaceBreakdown>('GET', '/v1/space')).parts, {
        timeout: 120_000,
      })
      .toMatchObject({ ...wanted, overwritten: 0, unexplained: 0 });

    const space = await json<SpaceBreakdown>('df');
    const { blocks, bsize } = await statfs(cluster.root);
    const sum = (one?: DividedSpace) => Object.values(one?.parts ?? {}).reduce((a, b) => a + b, 0);
    expect(space.hosts.map((host) => sum(host.space))).toEqual(Array(3).fill(blocks * bsize));
    expect([space.totalBytes, sum(space)]).toEqual(Array(2).fill(3 * blocks * bsize));
    expect(space.volumes).toMatchObject([
      { name: 'photos', space: { parts: { files: 7 * MIB, copies: 20 * MIB } } },
      { name: 'old', state: 'trashed', space: { parts: { trash: 4 * MIB, copies: 4 * MIB } } },
    ]);
    const text = await cluster.peer(0).holdfast('df');
    expect(text).toMatch(/^snapshots +3 MiB /m);
    expect(text).toMatch(/^photos +30 MiB +7 MiB +3 MiB +0 B +20 MiB /m);
    expect(await cluster.peer(0).holdfast('volume', 'ls')).toMatch(
      /^photos .* 7 MiB +100 MiB +3 /m,
    );
    expect(await cluster.peer(0).holdfast('volume', 'inspect', 'photos')).toMatch(
      /^used: +7 MiB in 3 inodes$/m,
    );
  });

  it('counts for a clone only what it has changed, and tells what is overwritten', async () => {
    const change = async (path: string): Promise<void> => {
      await using file = await open(at(path), 'r+');
      await file.write(randomBytes(MIB / 2), 0, MIB / 2, MIB / 4);
      await file.sync();
    };
    await call('POST', '/v1/volumes', { name: 'clone', from: 'photos@monday' });
    await change('clone/kept');
    await call('POST', '/v1/volumes/clone/snapshots', { name: 'changed' });
    await change('photos/replaced');
    const partsOf = async () => {
      const { volumes } = await call<SpaceBreakdown>('GET', '/v1/space');
      return Object.fromEntries(volumes.map(({ name, space }) => [name, space?.parts]));
    };
    await expect.poll(partsOf, { timeout: 120_000 }).toMatchObject({
      clone: { files: MIB / 2, snapshots: 0, overwritten: 0 },
      photos: { files: 7 * MIB, snapshots: 3 * MIB, overwritten: MIB / 2 },
    });
  });

  it('is told without recalling the delegation of a writer', async () => {
    const recalls = () => cluster.peer(0).mountMetric('holdfast_mount_recalls_total');
    await create('busy');
    await call('POST', '/v1/volumes/busy/snapshots', { name: 'empty' });
    await using file = await open(at('busy', 'log'), 'a');
    /** Whether these calls recall a delegation, while the writer goes on. */
    const disturb = async (...paths: string[]): Promise<boolean> => {
      const before = await recalls();
      for (const path of paths) {
        await file.write('a line\n');
        await call('GET', `/v1/${path}`);
      }
      return (await recalls()) > before;
    };
    const sizes = ['volumes', 'volumes/busy', 'volumes/busy/snapshot-sizes', 'space'];
    expect(await disturb(...sizes, 'volumes/busy/snapshots', 'status', 'what-if')).toBe(false);
    expect(await disturb('volumes/busy/completeness'), 'it had one').toBe(true);
  });
});

describe('what if a host died', () => {
  beforeAll(async () => {
    await cluster.peer(0).stopMount();
    for (const name of ['clone', 'photos', 'busy'])
      await call('DELETE', `/v1/volumes/${name}?force=true`);
  });

  it('is what happens when it is killed', async () => {
    await create('usual');
    await create('strict', { minReplicas: 3 });
    await create('single', { replicas: 1, minReplicas: 1 });
    await fill(cluster, ['usual', 'strict', 'single'], FILES);
    const said = await forecast(cluster.peer(0), '--without', 'h3');
    expect(fatesOf(said)).toEqual({
      usual: 'fewer-copies',
      strict: 'stops-writing',
      single: 'unreadable-data',
    });
    expect(said).toMatchObject({ keepsWorking: false, healing: { heals: false } });
    expect(await cluster.peer(0).holdfast('what-if', '--without', 'h3')).toMatch(
      /2 peers cannot keep 3 copies.*^strict +stops writing /ms,
    );
    await killAndCompare(cluster, said, FILES);
    const errors = async () =>
      (await cluster.peer(0).status()).reasons.filter(({ severity }) => severity === 'error');
    await until('the search for absent data', async () =>
      (await errors()).some(({ message }) => message.startsWith('no running peer has')),
    );
    const { reasons } = await cluster.peer(0).status();
    expect(reasons.find(({ code }) => code === 'data.absent')).toMatchObject({
      volumes: ['single'],
      fix: expect.stringMatching(/^start h3, which may have the only copy/),
    });
    expect(await errors()).toContainEqual(
      expect.objectContaining({
        code: 'peers.too-few',
        volumes: ['strict'],
      }),
    );
    expect(reasons.find(({ code }) => code === 'peer.down')).toMatchObject({
      severity: 'warning',
      subject: { kind: 'host', name: 'h3' },
      fix: expect.not.stringContaining('replace'),
    });
  });

  it('ends large writes as soon as a higher min-replicas is set', async () => {
    await create('raised');
    const write = (): Promise<void> =>
      writeFile(join(cluster.peer(0).mountPath, 'raised', 'new'), randomBytes(MIB), {
        flush: true,
      });
    await write();
    await call('PATCH', '/v1/volumes/raised', { policy: { minReplicas: 3 } });
    await expect(write()).rejects.toThrow(/ETIMEDOUT|EIO/);
  });

  it('is answered without a quorum, as are the sizes', async () => {
    const said = await forecast(cluster.peer(0), '--without', 'h2');
    expect(said).toMatchObject({ alreadyAway: ['h3'], stoppedShards: [0, 1, 2] });
    await cluster.peer(0).stopMount();
    await cluster.peer(1).killNode();
    const [now, volumes, space] = await Promise.all([
      forecast(cluster.peer(0)),
      json<UsedVolume[]>('volume', 'ls'),
      json<SpaceBreakdown>('df'),
    ]);
    expect(fatesOf(now)).toEqual(fatesOf(said));
    expect(fatesOf(now)['usual']).toBe('stands-still');
    expect(volumes.find(({ name }) => name === 'usual')?.usedBytes).toBe((FILES + 1) * 300_000);
    expect(space.hosts.map((host) => host.space !== undefined)).toEqual([true, false, false]);
  });
});
