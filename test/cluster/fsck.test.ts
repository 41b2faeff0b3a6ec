import { randomBytes } from 'node:crypto';
import { linkSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import type { FsckReport } from '../../packages/cli/src/fsck/report.ts';
import { type LocalCluster, startLocalCluster, until } from '../demo/local-cluster.ts';
import { type Ended, holdfast } from './command-line.ts';
import { damage, placesOf, segmentsOf } from './segment-damage.ts';

const KIB = 1024;

describe('holdfast fsck', () => {
  let cluster: LocalCluster;
  beforeAll(async () => {
    vi.stubEnv('HOLDFAST_CAPACITY', '2G'); // which gives segments of 32 MiB
    cluster = await startLocalCluster({ peers: 3, mounts: false });
    vi.unstubAllEnvs();
    await cluster.peer(0).startMount();
    await cluster.untilThreeMembers();
    await cluster.untilSettled();
  });
  afterAll(() => cluster?.close());

  const data = (peer: number): string => cluster.peer(peer).dataDirectory;
  const mounted = (path: string): string => join(cluster.peer(0).mountPath, path);
  const run = (...args: string[]): Promise<Ended> =>
    holdfast(['--data', data(0), ...args], { HOLDFAST_BACKUP_PASSWORD: 'secret' });
  const done = async (...args: string[]): Promise<string> => {
    const ended = await run(...args);
    expect(ended.status, ended.stderr).toBe(0);
    return ended.stdout;
  };
  const fsck = async (...args: string[]): Promise<FsckReport & { status: number | null }> => {
    const { stdout, stderr, status } = await run('--json', 'fsck', ...args);
    expect(stdout, stderr).not.toBe('');
    return { ...(JSON.parse(stdout) as FsckReport), status };
  };
  /** Writes random bytes, and returns them when all peers have them. */
  const store = async (path: string, bytes = 300 * KIB): Promise<Buffer> => {
    const content = randomBytes(bytes);
    mkdirSync(dirname(mounted(path)), { recursive: true });
    writeFileSync(mounted(path), content, { flush: true });
    const isOn = (peer: number): boolean => placesOf(data(peer), content, bytes - 32).length > 0;
    await until(`three copies of ${path}`, () => [0, 1, 2].every(isOn), 30_000);
    return content;
  };
  const lose = (content: Buffer, offset = 0): void => {
    for (const peer of [0, 1, 2]) damage(data(peer), content, offset);
  };

  it('repairs damaged copies, even a chunk of which no copy is whole', async () => {
    const [one, pieced] = [await store('rot/one'), await store('rot/pieced')];
    expect(await fsck('rot', '--read-data')).toMatchObject({ status: 0, result: 'ok' });
    damage(data(1), one);
    for (const peer of [0, 1, 2]) damage(data(peer), pieced, peer * 70 * KIB);
    expect(await fsck('rot', '--read-data')).toMatchObject({
      status: 0,
      result: 'repaired',
      volumes: [{ name: 'rot', repairedCopies: 4, damagedFiles: [] }],
    });
    expect(placesOf(data(1), one)).toHaveLength(1);
    const { status, stdout, stderr } = await run('fsck', 'rot', '--read-data');
    expect(stdout).toMatch(/^rot: \d chunks, 600 KiB: ok\nNothing is wrong\.\n$/);
    expect([status, stderr]).toEqual([0, expect.stringContaining('checking rot (1 of 1)')]);
  });

  it('finds without reading that segment files were deleted, and copies their chunks again', async () => {
    const content = await store('deleted/file');
    // A peer notices by itself when the segment that it writes is gone, so it must have begun another.
    await writeFile(mounted('deleted/filler'), randomBytes(40 * KIB * KIB), { flush: true });
    await until('a second segment', () => segmentsOf(data(2)).length > 1, 30_000);
    for (const file of segmentsOf(data(2)).toSorted().slice(0, -1)) rmSync(file);
    expect(placesOf(data(2), content)).toEqual([]);
    expect(await fsck()).toMatchObject({ status: 0, result: 'repaired' });
    expect(placesOf(data(2), content)).toHaveLength(1);
    expect(await fsck('--read-data')).toMatchObject({ status: 0, result: 'ok' });
  });

  it('names the files that are lost, and the snapshots and backups that have them', async () => {
    const repository = join(cluster.root, 'repository');
    await done('backup', 'repo', 'init', '--repo', repository);
    const [past, linked] = [await store('loss/past'), await store('loss/deep/er/größe')];
    linkSync(mounted('loss/deep/er/größe'), mounted('loss/link'));
    await store('loss/old-name', 200 * KIB);
    await done('snapshot', 'create', 'loss@monday');
    rmSync(mounted('loss/past'));
    await done('backup', 'create', 'loss@monday', '--repo', repository);
    await done('volume', 'create', 'clone', '--from', 'loss@monday');
    renameSync(mounted('loss/old-name'), mounted('loss/edited'));
    const [edited, trashed] = [await store('loss/edited'), await store('trashed/file')];
    await done('volume', 'rm', '--force', 'trashed');
    for (const content of [past, linked, edited, trashed]) lose(content, 100 * KIB);

    const report = await fsck('--read-data');
    expect(report).toMatchObject({ status: 1, result: 'damaged' });
    const filesOf = (name: string) => report.volumes.find((one) => one.name === name)?.damagedFiles;
    const backedUp = { isCurrent: true, backup: { repository, isSameVersion: true } };
    expect(filesOf('loss')).toMatchObject([
      { path: '/deep/er/größe', lostBytes: 64 * KIB, damagedSnapshots: ['monday'], ...backedUp },
      {
        path: '/edited',
        damagedSnapshots: [],
        goodSnapshot: { name: 'monday', path: '/old-name', size: 200 * KIB, isSameVersion: false },
      },
      { path: '/link', ...backedUp },
      { path: '/past', isCurrent: false, damagedSnapshots: ['monday'] },
    ]);
    expect(filesOf('trashed')).toMatchObject([{ path: '/file' }]);
    expect(filesOf('rot')).toEqual([]);
    const inherited = (await fsck('clone')).volumes.flatMap(({ damagedFiles }) => damagedFiles);
    expect(inherited.map(({ path }) => path)).toEqual(['/deep/er/größe', '/link', '/past']);
    const { stdout } = await run('fsck', 'loss');
    expect(stdout).toContain('/past: 64 KiB of 300 KiB cannot be read, only in snapshot monday\n');
    expect(stdout).toMatch(/snapshot loss@monday has the version of .* as \/old-name\n/);
    expect(stdout).toMatch(/backup [0-9a-f]{8} in .*repository has this version\n/);
  });

  it('names only the files in the lost block of a shared chunk, and the others can be read', async () => {
    const contents = Array.from({ length: 8 }, () => randomBytes(64 * KIB));
    await store('shared/first');
    for (const [at, content] of contents.entries()) writeFileSync(mounted(`shared/${at}`), content);
    await store('shared/last');
    lose(contents[3] as Buffer, 32 * KIB);
    const { volumes } = await fsck('shared', '--read-data');
    expect(volumes[0]?.chunks).toBeLessThan(contents.length);
    expect(volumes[0]?.damagedFiles.map(({ path }) => path)).toEqual(['/3']);
    // Another mount has nothing cached.
    await cluster.peer(1).startMount();
    const read = (at: number) => readFileSync(join(cluster.peer(1).mountPath, `shared/${at}`));
    for (const at of [2, 4]) expect(read(at).equals(contents[at] as Buffer)).toBe(true);
    expect(() => read(3)).toThrow(/EIO/);
    await cluster.peer(1).stopMount();
    rmSync(mounted('shared/3'));
    expect(await fsck('shared')).toMatchObject({ status: 0, result: 'ok' });
  });

  it('finds no damage while files are written, overwritten and removed', async () => {
    await store('busy/first');
    const writing = { isOver: false };
    const writer = (async () => {
      for (let at = 0; !writing.isOver; at++) {
        await writeFile(mounted(`busy/${at % 7}`), randomBytes(40 * KIB), { flush: true });
        if (at % 3 === 0) await rm(mounted(`busy/${at % 7}`));
      }
    })();
    try {
      for (let round = 0; round < 3; round++)
        expect(await fsck('busy', '--read-data')).toMatchObject({ status: 0 });
    } finally {
      writing.isOver = true;
      await writer;
    }
  });

  it('refuses an unknown volume, and says that a check without a peer is incomplete', async () => {
    expect(await run('fsck', 'nothing')).toMatchObject({
      status: 4,
      stderr: expect.stringContaining("there is no volume 'nothing'"),
    });
    await cluster.peer(2).stopNode();
    expect(await fsck('rot')).toMatchObject({
      status: 3,
      result: 'incomplete',
      volumes: [{ silentPeers: [cluster.peer(2).name], damagedFiles: [] }],
    });
  });
});
