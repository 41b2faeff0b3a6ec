import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import * as fs from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { callPlugin } from '../../packages/volume-driver/src/testing/plugin-client.ts';
import { LAUNCHER } from '../demo/launcher.ts';
import { type LocalCluster, LocalPeer, startLocalCluster, until } from '../demo/local-cluster.ts';

const GRANTS = 'shop-*:write,assets:read';
/** Several chunks. */
const LARGE = randomBytes(5 * 2 ** 20);

let cluster: LocalCluster;
let peer: LocalPeer;
let shop: LocalPeer;
let tokenId: string;

const there = (...path: string[]): string => join(peer.mountPath, ...path);
const here = (...path: string[]): string => join(shop.mountPath, ...path);
const isLarge = async (path: string): Promise<boolean> => LARGE.equals(await fs.readFile(path));
/** A command of the client, which has no peer of its own. */
const command = (...args: string[]): Promise<string> =>
  shop.holdfast('--host', `127.0.0.1:${peer.port + 2}`, ...args);

beforeAll(async () => {
  cluster = await startLocalCluster({ peers: 3, mounts: false });
  peer = cluster.peer(0);
  await Promise.all([peer.startMount(), cluster.untilThreeMembers()]);
  for (const volume of ['bank', 'golden', 'assets', 'shop-db']) {
    await fs.mkdir(there(volume));
    await fs.writeFile(there(volume, 'large'), LARGE, { flush: true });
  }
  const create = ['token', 'create', '--role', 'client', '--volumes', GRANTS];
  const { token, id } = JSON.parse(await peer.holdfast('--json', ...create));
  tokenId = id;
  shop = new LocalPeer(cluster.root, 4, { port: 0, discovery: false });
  const where = ['--peer', `127.0.0.1:${peer.port}`, '--name', 'shop'];
  await shop.holdfast('join', token, '--role', 'client', ...where);
  await shop.startMount();
});
afterAll(async () => {
  await shop?.stopMount();
  await cluster?.close();
});

/** Changes files until the client has the volume's write delegation. */
async function takeDelegation(volume: string): Promise<void> {
  await until('a write delegation', async () => {
    for (let i = 0; i < 20; i++) await fs.writeFile(here(volume, `busy-${i}`), 'x');
    return (await shop.mountMetric('holdfast_mount_delegated_volumes')) > 0;
  });
}

describe('the mount of a restricted client', () => {
  it('shows only its volumes', async () => {
    expect((await fs.readdir(here())).sort()).toEqual(['assets', 'shop-db']);
    await expect(fs.stat(here('bank'))).rejects.toMatchObject({ code: 'ENOENT' });
  });

  it('reads a volume that it may read, and changes nothing there', async () => {
    expect(await isLarge(here('assets', 'large'))).toBe(true);
    const changes = [
      fs.open(here('assets', 'large'), 'r+'),
      fs.writeFile(here('assets', 'new'), 'x'),
      fs.unlink(here('assets', 'large')),
    ];
    for (const outcome of await Promise.allSettled(changes))
      expect(outcome).toMatchObject({ reason: { code: 'EROFS' } });
  });

  it("writes, and reads another host's chunks under its write delegation", async () => {
    await takeDelegation('shop-db');
    expect(await isLarge(here('shop-db', 'large'))).toBe(true);
    await fs.writeFile(here('shop-db', 'own'), LARGE, { flush: true });
    await fs.copyFile(here('assets', 'large'), here('shop-db', 'copy'));
    for (const name of ['own', 'copy']) expect(await isLarge(there('shop-db', name))).toBe(true);
  });

  it('creates volumes whose names match, and removes none', async () => {
    await fs.mkdir(here('shop-new'));
    await expect(fs.mkdir(here('other'))).rejects.toMatchObject({ code: 'EPERM' });
    await expect(fs.rmdir(here('shop-new'))).rejects.toMatchObject({ code: 'EPERM' });
  });

  it('keeps what was written when its daemon is killed', { tags: 'long' }, async () => {
    await takeDelegation('shop-db');
    await using file = await fs.open(here('shop-db', 'interrupted'), 'w+');
    await file.write(LARGE, 0, 3 * 2 ** 20);
    process.kill(await shop.mountDaemonPid(), 'SIGKILL');
    await file.write(LARGE, 3 * 2 ** 20);
    await file.sync();
    expect(await isLarge(here('shop-db', 'interrupted'))).toBe(true);
    expect(await isLarge(there('shop-db', 'interrupted'))).toBe(true);
  });

  it.each([1, 2])(
    'uses a clone in shard %i of a volume that it may not see, and its snapshots',
    { tags: 'long' },
    async (shard) => {
      const [origin, clone] = [`golden@s${shard}`, `shop-clone${shard}`];
      await peer.holdfast('snapshot', 'create', origin);
      await cluster.volume(clone, 0, '--from', origin, '--shard', String(shard));
      await command('snapshot', 'create', `${clone}@first`);
      await takeDelegation(clone);
      await using file = await fs.open(here(clone, 'large'), 'r+');
      await file.write(LARGE, 100, 50_000, 100);
      await file.sync();
      expect(await isLarge(here(clone, 'large'))).toBe(true);
      expect(await isLarge(here(clone, '.snapshots', 'first', 'large'))).toBe(true);
      expect(await isLarge(there(clone, 'large'))).toBe(true);
      await peer.holdfast('snapshot', 'rollback', `${clone}@first`);
      await takeDelegation(clone);
      expect(await isLarge(here(clone, 'large'))).toBe(true);
    },
  );
});

describe('a restricted client', () => {
  it('shows Docker only its volumes, and mounts one that it may only read', async () => {
    const socket = join(cluster.root, 'driver.sock');
    const where = ['--mount-path', here(), '--socket', socket, '--engine', ''];
    const args = ['--data', shop.dataDirectory, 'volume-driver', ...where];
    const driver = spawn(LAUNCHER, args, { stdio: 'ignore' });
    onTestFinished(async () => {
      if (driver.kill('SIGTERM')) await once(driver, 'exit');
    });
    await until('the driver', () => existsSync(socket));
    const call = async (method: string, request: object) =>
      (await callPlugin(socket, `/VolumeDriver.${method}`, request)).body;
    const listed = JSON.stringify(await call('List', {}));
    expect(listed).toContain('assets');
    expect(listed).not.toContain('bank');
    const use = { Name: 'assets', ID: 'container' };
    expect(await call('Mount', use)).toMatchObject({ Mountpoint: here('assets') });
    await call('Unmount', use);
    expect((await call('Remove', { Name: 'shop-db' }))['Err']).toMatch(/may not manage/);
  });

  it('runs the commands that its rights allow', { tags: 'long' }, async () => {
    for (const args of [['status'], ['volume', 'ls'], ['events'], ['load'], ['trash', 'ls']])
      expect(await command(...args)).not.toContain('bank');
    const archive = join(cluster.root, 'shop.tar');
    await command('volume', 'export', 'shop-db', '-o', archive);
    await command('volume', 'import', 'shop-imported', archive);
    expect(await isLarge(there('shop-imported', 'large'))).toBe(true);
    await peer.holdfast('snapshot', 'create', 'assets@s');
    await command('volume', 'export', 'assets@s', '-o', join(cluster.root, 'assets.tar'));
    await expect(command('volume', 'rm', 'shop-db')).rejects.toThrow(/may not manage volume/);
    await expect(command('df')).rejects.toThrow(/do it on a peer/);
  });

  it('is listed with its rights, and cut off when its token is revoked', async () => {
    expect(await peer.holdfast('token', 'ls')).toContain(GRANTS);
    expect(JSON.parse(await peer.holdfast('--json', 'client', 'ls'))).toMatchObject([
      { name: 'shop', token: tokenId, volumes: GRANTS.split(',') },
    ]);
    await peer.holdfast('token', 'revoke', tokenId);
    await until('no connection', async () =>
      (await peer.status()).builds.every(({ host }) => host !== 'shop'),
    );
    await fs.writeFile(there('shop-db', 'after'), 'x');
    // A mount without a cluster takes long to end.
    await shop.loseMount();
  });
});
