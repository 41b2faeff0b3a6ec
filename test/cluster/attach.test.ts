/** Block volumes, and the layer that attaches volumes for Docker, for other orchestrators and by command. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync } from 'node:fs';
import {
  appendFile,
  mkdir,
  open,
  readdir,
  readFile,
  stat,
  statfs,
  writeFile,
} from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { Attachments } from '../../packages/attachment/src/index.ts';
import { mountAt } from '../../packages/attachment/src/mount-table.ts';
import { hostAttachments } from '../../packages/host/src/mounts/attachments.ts';
import { connectToCluster } from '../../packages/volume-jobs/src/this-host.ts';
import { type LocalCluster, startLocalCluster, until } from '../demo/local-cluster.ts';
import { AttachingHost } from './attaching-host.ts';
import { runProgram } from './command-line.ts';

const EXT4_SUPER_MAGIC = 0xef53;
const QUIET = { debug() {}, info() {}, warn() {}, error() {} };

describe('attaching', () => {
  let cluster: LocalCluster;
  let one: AttachingHost;
  let two: AttachingHost;
  beforeAll(async () => {
    cluster = await startLocalCluster({ peers: 2, mounts: false });
    await cluster.untilFormed();
    [one, two] = [new AttachingHost(cluster.peer(0)), new AttachingHost(cluster.peer(1))];
    await Promise.all([one.start(), two.start()]);
  });
  afterAll(async () => {
    await Promise.all([one?.close(), two?.close()]);
    await cluster?.close();
  });

  const create = (Name: string, more = {}): Promise<string> =>
    one.docker('Create', { Name, Opts: { type: 'block', size: '1G', ...more } });

  /** The attachments of a second orchestrator on a host, with their watch. */
  async function orchestratorOn(
    { peer }: AttachingHost,
    { isWatched = true } = {},
  ): Promise<Attachments> {
    const client = await connectToCluster(peer.dataDirectory, { triesAgain: true });
    const attachments = hostAttachments({
      client,
      mountPath: peer.mountPath,
      user: 'csi',
      log: QUIET,
    });
    const watch = isWatched ? attachments.watch() : undefined;
    onTestFinished(async () => {
      await watch?.close();
      for (const { volume, id } of attachments.uses()) await attachments.detach(volume, id);
      await client.close();
    });
    return attachments;
  }

  /** A process that has only `source`, at a place of its own, as a container has. Resolves to its end once it runs. */
  async function containerWith(source: string, how = 'bind'): Promise<{ ended: Promise<unknown> }> {
    const place = join(cluster.root, 'container');
    mkdirSync(place, { recursive: true });
    const script = `mount --${how} "$0" "$1"
      # Copies of the mounts of other tests would keep these from ending.
      for other in $(awk -v own="$1" '/^(holdfast|.dev.loop)/ && index($2, own) != 1 { print $2 }' /proc/mounts | tac)
      do umount -l -c "$other" || true; done
      echo runs; exec sleep 600`;
    const container = spawn('unshare', ['-m', 'sh', '-ec', script, source, place]);
    const ended = once(container, 'exit');
    onTestFinished(() => void container.kill('SIGKILL'));
    await once(container.stdout, 'data');
    return { ended };
  }

  it('takes a block volume from host to host, by command and for Docker', async () => {
    await create('moved', { uid: '999', mode: '0750' });
    expect(await readdir(two.path('moved'))).toEqual(['NOT-ATTACHED.txt']);
    await one.peer.holdfast('volume', 'attach', 'moved');
    expect(await readdir(one.path('moved'))).toEqual([]);
    expect(await stat(one.path('moved'))).toMatchObject({ uid: 999, mode: 0o40750 });
    expect(await statfs(one.path('moved'))).toMatchObject({ type: EXT4_SUPER_MAGIC });
    expect(mountAt(one.path('moved'))?.options).toEqual(
      expect.arrayContaining(['nosuid', 'nodev']),
    );
    await writeFile(one.path('moved', 'file'), 'not synced');
    expect(await readFile(two.path('moved', 'ATTACHED-ON-h1.txt'), 'utf8')).toMatch(/on h1/);
    await expect(writeFile(two.path('moved', 'file'), '')).rejects.toThrow('EROFS');
    await expect(two.peer.holdfast('volume', 'attach', 'moved')).rejects.toThrow(/in use on h1/);
    expect(await two.peer.holdfast('volume', 'detach', 'moved')).toContain('but on h1');

    // One that binds the whole mount, as a file browser does, must not keep the volume on this host.
    await containerWith(one.path(), 'rbind');
    {
      await using _file = await open(one.path('moved', 'file'));
      await expect(one.peer.holdfast('volume', 'detach', 'moved')).rejects.toThrow(/is in use/);
    }
    await one.peer.holdfast('volume', 'detach', 'moved');
    expect(await one.leftovers()).toEqual([]);

    const folder = await two.docker('Mount', { Name: 'moved', ID: 'c' });
    expect(await readFile(join(folder, 'file'), 'utf8')).toBe('not synced');
    expect(await readdir(two.path('moved'))).toEqual(['file']);
    await two.docker('Unmount', { Name: 'moved', ID: 'c' });
    expect(await two.leftovers()).toEqual([]);
    await one.docker('Remove', { Name: 'moved' });
    await expect(stat(two.path('moved'))).rejects.toThrow('ENOENT');
  });

  it('shows the image only to who may mount, and goes on when daemon and driver are killed', {
    tags: 'kernel',
  }, async () => {
    await create('kept');
    const folder = await two.docker('Mount', { Name: 'kept', ID: 'c' });
    const { number } = JSON.parse(
      await two.peer.holdfast('--json', 'volume', 'inspect', 'kept'),
    ) as { number: number };
    const look = ['stat', two.path(`.block-${number}`, 'image')];
    expect(await runProgram('env', look)).toMatchObject({ status: 0 });
    expect(await runProgram('setpriv', ['--bounding-set=-sys_admin', ...look])).toMatchObject({
      status: 1,
    });
    expect(await runProgram('unshare', ['--map-root-user', ...look])).toMatchObject({ status: 1 });

    await appendFile(join(folder, 'log'), 'a', { flush: true });
    await two.stopDriver('SIGKILL');
    process.kill(await two.peer.mountDaemonPid(), 'SIGKILL');
    await Promise.all([
      appendFile(two.path('kept', 'log'), 'b', { flush: true }),
      two.startDriver(),
    ]);
    await two.docker('Unmount', { Name: 'kept', ID: 'c' });
    expect(await two.leftovers()).toEqual([]);
    const next = await one.docker('Mount', { Name: 'kept', ID: 'c' });
    expect(await readFile(join(next, 'log'), 'utf8')).toBe('ab');
    await one.docker('Unmount', { Name: 'kept', ID: 'c' });
  });

  it('keeps a volume while any user of the host has it', async () => {
    await create('both');
    const pods = await orchestratorOn(one);
    const target = join(cluster.root, 'both');
    await mkdir(target);
    await pods.attach('both', { id: target, target, isReadOnly: true });
    await pods.attach('both', { id: target, target, isReadOnly: true });
    await expect(pods.attach('both', { id: 'alone', isExclusive: true })).rejects.toThrow(
      'one user',
    );
    await writeFile(join(await one.docker('Mount', { Name: 'both', ID: 'c' }), 'file'), 'shared');
    await one.docker('Unmount', { Name: 'both', ID: 'c' });
    expect(await readFile(join(target, 'file'), 'utf8')).toBe('shared');
    await expect(writeFile(join(target, 'file'), '')).rejects.toThrow('EROFS');
    await pods.detach('both', target);
    expect([await one.leftovers(), await readdir(target)]).toEqual([[], []]);
    expect(await readdir(two.path('both'))).toEqual(['NOT-ATTACHED.txt']);
  });

  it.each([
    { type: 'block', options: { type: 'block' } },
    { type: 'file', options: { type: 'file', access: 'single' } },
  ])(
    'lets no container of a fenced host write to a $type volume',
    { tags: 'long' },
    async ({ type, options }) => {
      const Name = `fenced-${type}`;
      await create(Name, options);
      const pods = await orchestratorOn(two);
      const target = join(cluster.root, Name);
      await mkdir(target);
      await pods.attach(Name, { id: target, target });
      await writeFile(join(target, 'log'), 'old\n', { flush: true });
      const container = await containerWith(target);

      const daemon = await two.peer.mountDaemonPid();
      process.kill(daemon, 'SIGSTOP');
      // In a block volume it waits in the kernel, to be written when the host goes on.
      if (type === 'block') await appendFile(join(target, 'log'), 'late\n');
      const next = await one
        .docker('Mount', { Name, ID: 'c' })
        .finally(() => process.kill(daemon, 'SIGCONT'));
      await appendFile(join(next, 'log'), 'new\n', { flush: true });
      await container.ended;
      await until('no mount or loop device', async () => (await two.leftovers()).length === 0);
      // Its orchestrator would start the container again without asking.
      await expect(stat(target)).rejects.toThrow('ELOOP');

      await one.docker('Unmount', { Name, ID: 'c' });
      await until('a fresh mount', () => pods.isAttached(Name, target));
      expect(await readFile(join(target, 'log'), 'utf8')).toBe('old\nnew\n');
    },
  );

  it.each(['block', 'file'])(
    'renews the target of a %s volume after the mount has died',
    { tags: 'long' },
    async (type) => {
      const Name = `stranded-${type}`;
      await create(Name, { type });
      const pods = await orchestratorOn(two);
      const target = join(cluster.root, Name);
      await mkdir(target);
      await pods.attach(Name, { id: target, target });
      await writeFile(join(target, 'log'), 'synced', { flush: true });
      await using directory = await open(target);
      await directory.sync();
      await directory.close();
      const container = await containerWith(target);
      await two.peer.loseMount();
      await two.startMount();
      await container.ended;
      await until('a fresh mount', async () => {
        const text = await readFile(join(target, 'log'), 'utf8').catch(() => '');
        return pods.isAttached(Name, target) && text === 'synced';
      });
      await appendFile(join(target, 'log'), ' again', { flush: true });
    },
  );

  it('thaws an image that a killed driver has left frozen', { tags: 'long' }, async () => {
    await create('frozen');
    const attachFrozen = async (): Promise<void> => {
      await two.peer.holdfast('volume', 'attach', 'frozen');
      expect(await runProgram('fsfreeze', ['-f', two.path('frozen')])).toMatchObject({ status: 0 });
    };
    const isGone = async (): Promise<boolean> => (await two.leftovers()).length === 0;
    await two.stopDriver('SIGKILL');
    await attachFrozen();
    await two.peer.holdfast('volume', 'detach', 'frozen');
    expect(await two.leftovers()).toEqual([]);

    await attachFrozen();
    await two.peer.stopMount();
    await until('the end of its loop device', isGone);
    await two.start();

    // A container that waits for the thaw cannot be killed, and only then would the lost image be unmounted.
    const pods = await orchestratorOn(two, { isWatched: false });
    const target = join(cluster.root, 'frozen');
    await mkdir(target);
    await pods.attach('frozen', { id: target, target });
    await runProgram('fsfreeze', ['-f', target]);
    const writing = writeFile(join(target, 'file'), '').catch(() => {});
    await two.stopDriver('SIGKILL');
    await two.peer.loseMount();
    await two.startMount();
    await two.startDriver();
    await writing;
  });

  it('mounts no image that another mount of the host still has', { tags: 'long' }, async () => {
    await create('twice');
    const mountPath = join(cluster.root, 'second');
    await one.peer.holdfast('mount', mountPath);
    onTestFinished(async () => {
      await one.peer.holdfast('umount', mountPath);
    });
    const client = await connectToCluster(one.peer.dataDirectory);
    onTestFinished(() => client.close());
    const on = (path: string): Attachments =>
      hostAttachments({ client, mountPath: path, user: 'command', log: QUIET });
    await one.stopDriver('SIGTERM');
    {
      await using _file = await open(await on(mountPath).attach('twice', { id: 'first' }));
      await expect(on(one.path()).attach('twice', { id: 'next' })).rejects.toThrow(/still has it/);
    }
    await one.startDriver();
    await until('no loop device', async () => (await one.leftovers()).length === 0);
  });

  it('stores what was not synced when the cluster is unmounted', async () => {
    await create('stopped');
    await two.peer.holdfast('volume', 'attach', 'stopped');
    await writeFile(two.path('stopped', 'file'), 'not synced');
    await two.peer.stopMount();
    expect(await two.leftovers()).toEqual([]);
    const folder = await one.docker('Mount', { Name: 'stopped', ID: 'c' });
    expect(await readFile(join(folder, 'file'), 'utf8')).toBe('not synced');
  });
});
