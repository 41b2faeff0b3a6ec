/** A block volume that has lost bytes, or its cluster: `fsck` and the offline export speak of its files, not of its image. */
import { randomBytes } from 'node:crypto';
import * as fs from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { FsckReport } from '../../packages/cli/src/fsck/report.ts';
import { type LocalCluster, startLocalCluster } from '../demo/local-cluster.ts';
import { type Ended, holdfast, runProgram } from './command-line.ts';
import { damage } from './segment-damage.ts';

const KIB = 1024;

describe('a damaged block volume', { tags: 'long' }, () => {
  let cluster: LocalCluster;
  const [good, rotten] = [randomBytes(512 * KIB), randomBytes(512 * KIB)];
  const data = (): string => cluster.peer(0).dataDirectory;
  const inVolume = (path: string): string => join(cluster.peer(0).mountPath, 'disk', path);
  const run = (...args: string[]): Promise<Ended> =>
    holdfast(['--data', data(), ...args], { HOLDFAST_BACKUP_PASSWORD: 'secret' });
  const done = async (...args: string[]): Promise<void> => {
    const { status, stderr } = await run(...args);
    expect(status, stderr).toBe(0);
  };
  /** No volume driver runs here, which would freeze it. */
  const snapshot = async (name: string): Promise<void> => {
    await runProgram('sync', ['-f', inVolume('')]);
    await done('snapshot', 'create', `disk@${name}`);
  };
  const damagedFiles = async () => {
    const { stdout } = await run('--json', 'fsck', 'disk', '--read-data');
    return (JSON.parse(stdout) as FsckReport).volumes[0]?.damagedFiles;
  };

  beforeAll(async () => {
    cluster = await startLocalCluster({ peers: 1 });
    await done('volume', 'create', 'disk', '--type', 'block', '--size', '64M');
    await done('volume', 'attach', 'disk');
    await fs.mkdir(inVolume('photos'));
    await fs.writeFile(inVolume('photos/cat'), good);
    await fs.writeFile(inVolume('other'), 'other');
    await snapshot('monday');
    await done('backup', 'repo', 'add', 'nightly', '--repo', join(cluster.root, 'repo'), '--init');
    await done('backup', 'create', 'disk', '--repo', 'nightly');
    await fs.writeFile(inVolume('photos/cat'), rotten);
    await snapshot('tuesday');
    await done('volume', 'detach', 'disk');
    damage(data(), rotten, 256 * KIB);
  });
  afterAll(() => cluster?.close());

  const offline = async (name: string, ...options: string[]) => {
    const into = await fs.mkdtemp(join(cluster.root, 'offline-'));
    const how = ['-o', `${into}.tar`, ...options, '--offline', data()];
    const ended = await run('volume', 'export', name, ...how);
    await runProgram('tar', ['-C', into, '-xf', `${into}.tar`]);
    const names = (await fs.readdir(into, { recursive: true })).sort();
    return { ...ended, names, read: (path: string) => fs.readFile(join(into, path)) };
  };

  it('has its files named by fsck, with the snapshot and the backup that have them', async () => {
    expect(await damagedFiles()).toMatchObject([
      {
        path: '/photos/cat',
        size: 512 * KIB,
        lostBytes: 64 * KIB,
        isCurrent: true,
        damagedSnapshots: ['tuesday'],
        goodSnapshot: { path: '/photos/cat', isSameVersion: false },
        backup: { repository: 'nightly' },
      },
    ]);
  });

  it('is exported as files without a cluster, but for those that are damaged', async () => {
    await cluster.peer(0).killNode();
    try {
      const whole = await offline('disk@monday', '--type', 'block');
      expect(whole).toMatchObject({ status: 0, names: ['other', 'photos', 'photos/cat'] });
      expect(good.equals(await whole.read('photos/cat'))).toBe(true);
      expect(await offline('disk', '--type', 'block')).toMatchObject({
        status: 1,
        names: ['other', 'photos'],
        stdout: expect.stringContaining('"/photos/cat" left out: 64 KiB of 512 KiB'),
      });
      const kept = await (await offline('disk', '--type', 'block', '--keep-damaged')).read(
        'photos/cat',
      );
      expect(kept.subarray(0, 128 * KIB).equals(rotten.subarray(0, 128 * KIB))).toBe(true);
      expect(kept.subarray(256 * KIB, 257 * KIB)).toEqual(Buffer.alloc(KIB));
      expect(await offline('disk@monday')).toMatchObject({
        names: ['image'],
        stderr: expect.stringContaining('--type block exports the files'),
      });
    } finally {
      cluster.peer(0).startNode();
    }
  });

  it('is whole again when the file is replaced and its old place is trimmed', async () => {
    await cluster.peer(0).ready();
    await done('snapshot', 'rm', 'disk@tuesday');
    await done('volume', 'attach', 'disk');
    await done('snapshot', 'cp', 'disk@monday/photos/cat', 'disk:/photos/cat', '--overwrite');
    await done('volume', 'detach', 'disk');
    expect((await run('fsck', 'disk', '--read-data')).stdout).toMatch(
      /the image of this block volume: 64 KiB.*'Block volumes' in docs/s,
    );
    await done('volume', 'attach', 'disk');
    expect(await runProgram('fstrim', [inVolume('')])).toMatchObject({ status: 0 });
    await done('volume', 'detach', 'disk');
    expect(await damagedFiles()).toEqual([]);
  });
});
