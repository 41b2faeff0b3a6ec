/** What all volumes can do, with block volumes: snapshots, backups, archives, streams, growing, and giving space back. */
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import * as fs from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { canGrowMounted } from '../../packages/attachment/src/image/grow.ts';
import { listDirectory } from '../../packages/dashboard-server/src/snapshot-files.ts';
import { hostMounts } from '../../packages/host/src/mounts/host-mounts.ts';
import { takeOverVolume } from '../../packages/volume-jobs/src/restore/take-over.ts';
import { connectToCluster } from '../../packages/volume-jobs/src/this-host.ts';
import { type LocalCluster, startLocalCluster, until } from '../demo/local-cluster.ts';
import { AttachingHost } from './attaching-host.ts';

const MIB = 2 ** 20;
const LONG = { tags: 'long' };
const run = promisify(execFile);

let cluster: LocalCluster;
let host: AttachingHost;
let other: AttachingHost;
let repository: string;
beforeAll(async () => {
  cluster = await startLocalCluster({ peers: 2, mounts: false });
  await cluster.untilFormed();
  [host, other] = [new AttachingHost(cluster.peer(0)), new AttachingHost(cluster.peer(1))];
  repository = join(cluster.root, 'repository');
  process.env['HOLDFAST_BACKUP_PASSWORD'] = 'secret';
  await Promise.all([host.start(), other.start()]);
  await holdfast('backup', 'repo', 'add', 'nightly', '--repo', repository, '--init');
});
afterAll(async () => {
  await Promise.all([host?.close(), other?.close()]);
  await cluster?.close();
});

const holdfast = (...args: readonly string[]): Promise<string> => host.peer.holdfast(...args);
const json = async <T>(...args: readonly string[]): Promise<T> =>
  JSON.parse(await holdfast('--json', ...args)) as T;
const create = (Name: string, more = {}): Promise<string> =>
  host.docker('Create', { Name, Opts: { type: 'block', size: '256M', ...more } });
const scratch = (name: string): string => join(cluster.root, name);

/** Mounts a volume as for a container, until the result is disposed of. */
async function mounted(Name: string, on = host): Promise<{ folder: string } & AsyncDisposable> {
  const folder = await on.docker('Mount', { Name, ID: 'test' });
  const unmount = async (): Promise<void> => {
    await on.docker('Unmount', { Name, ID: 'test' });
  };
  return { folder, [Symbol.asyncDispose]: unmount };
}

async function textIn(name: string, path: string): Promise<string> {
  await using volume = await mounted(name);
  return await fs.readFile(join(volume.folder, path), 'utf8');
}

/** Makes a volume with one file, and leaves it detached. */
async function createWith(name: string, text: string): Promise<void> {
  await create(name);
  await using volume = await mounted(name);
  await fs.writeFile(join(volume.folder, 'file'), text);
}

async function copiedOut(source: string): Promise<string> {
  const path = scratch(randomBytes(4).toString('hex'));
  await holdfast('snapshot', 'cp', source, path);
  return fs.readFile(path, 'utf8');
}

describe('a snapshot of a block volume', () => {
  it('has what was not synced, whichever host asks, and can be cloned, browsed and rolled back to', {
    tags: 'kernel',
  }, async () => {
    await create('live');
    {
      await using volume = await mounted('live', other);
      await fs.writeFile(join(volume.folder, 'file'), 'first');
      await holdfast('snapshot', 'create', 'live@first');
      await fs.writeFile(join(volume.folder, 'file'), 'second');
      await other.peer.holdfast('snapshot', 'create', 'live@second');
      await fs.writeFile(join(volume.folder, 'file'), 'third');
      await expect(holdfast('snapshot', 'rollback', 'live@first', '--force')).rejects.toThrow(
        /in use on h2, and a mounted file system cannot be rolled back/,
      );
    }
    expect(await copiedOut('live@second/file')).toBe('second');
    await host.docker('Create', { Name: 'clone', Opts: { from: 'live@second' } });
    expect(await textIn('clone', 'file')).toBe('second');
    await holdfast('snapshot', 'rollback', 'live@first');
    expect(await textIn('live', 'file')).toBe('first');

    const client = await connectToCluster(host.peer.dataDirectory);
    onTestFinished(() => client.close());
    const place = { name: 'live', snapshot: 'second', path: '' };
    const { entries } = await listDirectory(client, place, new AbortController().signal);
    expect(entries).toMatchObject([{ name: 'file', size: 6 }]);
  });

  it('takes a freeze by a hook for its own, alone and in a group, and leaves the thaw to the hook', async () => {
    await Promise.all([create('iced'), holdfast('volume', 'create', 'beside')]);
    await using volume = await mounted('iced');
    await fs.writeFile(join(volume.folder, 'file'), 'not synced');
    // Thawing fails unless it is still frozen.
    const hooks = [`--pre=fsfreeze -f ${volume.folder}`, `--post=fsfreeze -u ${volume.folder}`];
    await holdfast('snapshot', 'create', 'iced@alone', ...hooks);
    await holdfast('snapshot', 'create', 'iced,beside@together', ...hooks);
    expect(await copiedOut('iced@alone/file')).toBe('not synced');
    expect(await copiedOut('iced@together/file')).toBe('not synced');
    expect(await holdfast('events')).not.toContain("'iced' did not freeze");
  });

  it('has what was not synced, though the limits of the volume would not let it be written in time', async () => {
    await create('limited', { bandwidth: '1M', iops: '10' });
    await using volume = await mounted('limited');
    const text = randomBytes(16 * MIB).toString('hex');
    await fs.writeFile(join(volume.folder, 'file'), text);
    await holdfast('snapshot', 'create', 'limited@whole');
    expect((await copiedOut('limited@whole/file')) === text).toBe(true);
  });

  it('is not copied back when that does not fit, and the error names the volume', async () => {
    await create('small', { size: '32M' });
    {
      await using volume = await mounted('small');
      await fs.writeFile(join(volume.folder, 'file'), randomBytes(16 * MIB));
    }
    await holdfast('snapshot', 'create', 'small@half');
    await expect(holdfast('snapshot', 'cp', 'small@half/file', 'small:/again')).rejects.toThrow(
      "volume 'small' is full; remove files from it, or enlarge it",
    );
  });

  it('can be rolled back after a command that wrote into the volume was killed', async () => {
    await createWith('killed', 'old');
    await holdfast('snapshot', 'create', 'killed@before');
    const source = (path: string): string =>
      JSON.stringify(import.meta.resolve(`../../packages/${path}`));
    const program = `
      import { hostMounts } from ${source('host/src/mounts/host-mounts.ts')};
      import { connectToCluster } from ${source('volume-jobs/src/this-host.ts')};
      const [client, mounts] = [await connectToCluster(process.argv[1]), hostMounts(process.argv[1])];
      const volume = { client, mountPath: mounts.mountPath(), name: 'killed' };
      await mounts.whileAttached(volume, () => process.kill(process.pid, 'SIGKILL'));`;
    const args = ['--input-type=module', '--eval', program, host.peer.dataDirectory];
    await expect(run(process.execPath, args)).rejects.toMatchObject({ signal: 'SIGKILL' });
    await expect
      .poll(() => holdfast('volume', 'inspect', 'killed'))
      .toMatch(/^used on: +no host$/m);
    await holdfast('snapshot', 'rollback', 'killed@before');
    expect(await textIn('killed', 'file')).toBe('old');
  });

  it('is frozen by a schedule too', LONG, async () => {
    await create('scheduled', { 'snapshot-schedule': '* * * * *' });
    await using volume = await mounted('scheduled');
    // Otherwise the kernel might have written it back by then.
    await run('mount', ['-o', 'remount,commit=600', host.path('scheduled')]);
    await fs.writeFile(join(volume.folder, 'file'), 'not synced');
    const writtenAt = new Date().toISOString();
    let found: { name: string } | undefined;
    await until('a snapshot', async () => {
      const all = await json<{ name: string; createdAt: string }[]>('snapshot', 'ls', 'scheduled');
      found = all.find(({ createdAt }) => createdAt > writtenAt);
      return found !== undefined;
    });
    expect(await copiedOut(`scheduled@${found?.name}/file`)).toBe('not synced');
    expect(await holdfast('events')).not.toMatch(/'scheduled'.*freeze|freeze.*'scheduled'/);
  });

  it(
    'has what was synced when its host does not answer, and a new driver thaws what was left frozen',
    LONG,
    async () => {
      await create('silent');
      await using volume = await mounted('silent');
      await host.stopDriver('SIGKILL');
      await fs.writeFile(join(volume.folder, 'file'), 'synced', { flush: true });
      await holdfast('snapshot', 'create', 'silent@unfrozen');
      expect(await copiedOut('silent@unfrozen/file')).toBe('synced');
      await until('the event', async () => /did not freeze/.test(await holdfast('events')));
      await run('fsfreeze', ['--freeze', host.path('silent')]);
      const writing = fs.writeFile(join(volume.folder, 'later'), '');
      await host.startDriver();
      await writing;
    },
  );

  it('is copied back into its volume, on the host that has it', LONG, async () => {
    await createWith('mended', 'good');
    await holdfast('snapshot', 'create', 'mended@good');
    const copy = ['snapshot', 'cp', 'mended@good/file', 'mended:/', '--overwrite'];
    {
      await using volume = await mounted('mended', other);
      await fs.writeFile(join(volume.folder, 'file'), 'bad');
      await expect(holdfast(...copy)).rejects.toThrow(/in use on h2, and only that host/);
      await other.peer.holdfast(...copy);
      expect(await fs.readFile(join(volume.folder, 'file'), 'utf8')).toBe('good');
    }
    await holdfast('snapshot', 'cp', 'mended@good/file', 'mended:/again');
    expect(await host.leftovers()).toEqual([]);
    expect(await textIn('mended', 'again')).toBe('good');
    await expect(holdfast('snapshot', 'diff', 'mended@good')).rejects.toThrow(/is a block volume/);
  });
});

describe('a backup of a block volume', () => {
  const NIGHTLY = ['--repo', 'nightly'];
  const restic = (...args: readonly string[]) =>
    run('restic', ['-r', repository, '--no-cache', ...args], {
      env: { ...process.env, RESTIC_PASSWORD: 'secret' },
    });

  it('has files for plain restic, reads only what has changed, and is restored into either type', async () => {
    await create('saved');
    const bytes = randomBytes(24 * MIB);
    {
      await using volume = await mounted('saved');
      await fs.writeFile(join(volume.folder, 'large'), bytes);
      await fs.writeFile(join(volume.folder, 'small'), 'small');
      await holdfast('backup', 'create', 'saved', ...NIGHTLY);
      await fs.writeFile(join(volume.folder, 'large'), bytes.fill(7, 0, 100).subarray(0, 100), {
        flag: 'r+',
      });
      const { bytesRead } = await json<{ bytesRead: number }>(
        'backup',
        'create',
        'saved',
        ...NIGHTLY,
      );
      expect(bytesRead).toBeGreaterThan(0);
      expect(bytesRead).toBeLessThanOrEqual(8 * MIB);
    }
    const expectFilesIn = async (folder: string): Promise<void> => {
      expect(await fs.readdir(folder)).toEqual(['large', 'small']);
      expect(bytes.equals(await fs.readFile(join(folder, 'large')))).toBe(true);
    };
    await restic('restore', 'latest', '--target', scratch('restic'));
    await expectFilesIn(scratch('restic/volumes/saved'));

    await holdfast(
      'backup',
      'restore',
      'latest',
      '--volume',
      'saved',
      '--to',
      'as-files',
      '--type',
      'file',
      ...NIGHTLY,
    );
    await expectFilesIn(host.path('as-files'));
    await host.docker('Create', { Name: 'as-block', Opts: { 'from-backup': 'nightly:saved' } });
    await using restored = await mounted('as-block');
    expect(await fs.statfs(restored.folder)).toMatchObject({ type: 0xef53 });
    await expectFilesIn(restored.folder);
  });

  it(
    'is restored over its volume, and that of a file volume into a new block volume',
    LONG,
    async () => {
      await createWith('over', 'then');
      await holdfast('backup', 'create', 'over', ...NIGHTLY);
      {
        await using volume = await mounted('over');
        await fs.writeFile(join(volume.folder, 'file'), 'since');
      }
      const restore = ['backup', 'restore', 'latest', '--volume', 'over', ...NIGHTLY, '--to'];
      await expect(holdfast(...restore, 'over')).rejects.toThrow(/has been in use/);
      await holdfast(...restore, 'over', '--overwrite', '--dry-run');
      expect(await textIn('over', 'file')).toBe('since');
      await holdfast(...restore, 'over', '--overwrite');
      await holdfast(...restore, 'over:/old/copy');
      expect([await textIn('over', 'file'), await textIn('over', 'old/copy/file')]).toEqual([
        'then',
        'then',
      ]);

      await holdfast('volume', 'create', 'shared', '--access', 'many', '--inodes', '100');
      await fs.writeFile(host.path('shared', 'file'), 'shared');
      await holdfast('backup', 'create', 'shared', ...NIGHTLY);
      const asBlock = ['--type', 'block', '--size', '64M'];
      await holdfast('volume', 'create', 'own', '--from-backup', 'nightly:shared', ...asBlock);
      expect(await textIn('own', 'file')).toBe('shared');
    },
  );
});

describe('a block volume', () => {
  it('is exported as files, and imported whole or not at all', LONG, async () => {
    await create('exported');
    await holdfast('volume', 'export', 'exported', '-o', scratch('empty.tar'));
    {
      await using volume = await mounted('exported');
      await fs.writeFile(join(volume.folder, 'file'), 'exported');
      await fs.link(join(volume.folder, 'file'), join(volume.folder, 'link'));
      await fs.writeFile(join(volume.folder, 'large'), randomBytes(20 * MIB));
      await holdfast('volume', 'export', 'exported', '-o', scratch('files.tar'));
    }
    expect((await run('tar', ['-tf', scratch('files.tar')])).stdout).toMatch(
      /file\n.*large\n.*link\n$/,
    );
    const into = (name: string, size: string): Promise<string> =>
      holdfast('volume', 'import', name, scratch('files.tar'), '--type', 'block', '--size', size);
    await expect(into('tight', '16M')).rejects.toThrow(/space|full/);
    expect(await holdfast('volume', 'ls')).not.toMatch(/tight/);
    await into('imported', '64M');
    expect(await textIn('imported', 'link')).toBe('exported');
    await until('the end of its loop devices', async () => (await host.leftovers()).length === 0);
  });

  it('takes over the files of a local Docker volume', LONG, async () => {
    await fs.mkdir(scratch('local/folder'), { recursive: true });
    await fs.writeFile(scratch('local/folder/file'), 'local');
    await fs.chown(scratch('local'), 999, 999);
    const client = await connectToCluster(host.peer.dataDirectory);
    onTestFinished(() => client.close());
    const policy = { type: 'block', quotaBytes: 64 * MIB } as const;
    await takeOverVolume(
      client,
      { name: 'taken', localVolume: 'old', policy },
      {
        localVolume: async () => scratch('local'),
        mounts: hostMounts(host.peer.dataDirectory),
        report: () => {},
        signal: new AbortController().signal,
      },
    );
    await using volume = await mounted('taken', other);
    expect(await fs.statfs(volume.folder)).toMatchObject({ type: 0xef53 });
    expect(await fs.stat(volume.folder)).toMatchObject({ uid: 999 });
    expect(await fs.readFile(join(volume.folder, 'folder/file'), 'utf8')).toBe('local');
  });

  it(
    'is sent as an image, whole and as a change, and comes back from the trash',
    LONG,
    async () => {
      await createWith('sent', 'one');
      await holdfast('snapshot', 'create', 'sent@one');
      await holdfast('volume', 'send', 'sent@one', '-o', scratch('one.stream'));
      {
        await using volume = await mounted('sent');
        await fs.writeFile(join(volume.folder, 'file'), 'two');
        await holdfast('snapshot', 'create', 'sent@two');
      }
      await holdfast('volume', 'send', 'sent@two', '--from', 'one', '-o', scratch('two.stream'));
      await holdfast('volume', 'receive', 'received', '-i', scratch('one.stream'));
      await holdfast('volume', 'receive', 'received', '-i', scratch('two.stream'));
      await holdfast('volume', 'rm', 'received', '--force');
      await holdfast('trash', 'restore', 'received');
      expect(await textIn('received', 'file')).toBe('two');
      await holdfast('volume', 'create', 'of-files');
      await expect(
        holdfast('volume', 'receive', 'of-files', '-i', scratch('one.stream')),
      ).rejects.toThrow(/stream is of a block volume/);
    },
  );

  it('grows while it is mounted where the host may do that, and else at the next attach', {
    tags: 'kernel',
  }, async () => {
    await createWith('grown', 'kept');
    await holdfast('snapshot', 'create', 'grown@small');
    const isLarge = async (folder: string): Promise<boolean> => {
      const { blocks, bsize } = await fs.statfs(folder);
      return blocks * bsize > 900 * MIB;
    };
    {
      await using volume = await mounted('grown');
      await holdfast('volume', 'set', 'grown', 'size=1G');
      if (canGrowMounted()) await until('its growth', () => isLarge(volume.folder));
      else
        await until('the event', async () =>
          /grows at its next attach/.test(await holdfast('events')),
        );
    }
    await using volume = await mounted('grown', other);
    expect(await isLarge(volume.folder)).toBe(true);
    expect(await fs.readFile(join(volume.folder, 'file'), 'utf8')).toBe('kept');
  });

  it('is cloned at the size that it had before it grew, and at no size that ext4 cannot have', async () => {
    const clone = (size: string) => create('as-before', { from: 'grown@small', size });
    await expect(clone('200M')).rejects.toThrow(/not shrink below its 256 MiB/);
    await expect(clone('17T')).rejects.toThrow(/at most 16 TiB/);
    await clone('256M');
    expect(await textIn('as-before', 'file')).toBe('kept');
    await expect(holdfast('volume', 'set', 'as-before', 'size=17T')).rejects.toThrow(
      /at most 16 TiB/,
    );
  });

  it('gives the space of deleted files back', LONG, async () => {
    await create('trimmed');
    const usedBytes = async (): Promise<number> =>
      (await json<{ usedBytes: number }>('volume', 'inspect', 'trimmed')).usedBytes;
    await using volume = await mounted('trimmed');
    await fs.writeFile(join(volume.folder, 'large'), randomBytes(64 * MIB), { flush: true });
    await fs.writeFile(join(volume.folder, 'kept'), 'kept', { flush: true });
    await until('its growth', async () => (await usedBytes()) > 64 * MIB);
    await fs.rm(join(volume.folder, 'large'));
    await until('the trim', async () => (await usedBytes()) < 8 * MIB);
    await holdfast('snapshot', 'create', 'trimmed@after');
    expect(await copiedOut('trimmed@after/kept')).toBe('kept');
  });
});
