/** The commands and the dashboard call nothing safe that is not: with a real peer, a mount without a driver, S3 and Chromium. */
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import {
  appendFile,
  cp,
  mkdir,
  readFile,
  rm,
  statfs,
  symlink,
  truncate,
  writeFile,
} from 'node:fs/promises';
import { join } from 'node:path';
import type { ShownFire } from '@holdfast/api/shapes/forecast';
import type { ShownVolume } from '@holdfast/api/shapes/volume';
import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { newPage, seriousFindings, startChromium, visit } from '../dashboard/browser.ts';
import { callAdmin } from '../demo/call-api.ts';
import { type LocalCluster, startLocalCluster, until } from '../demo/local-cluster.ts';
import { startTestS3, type TestS3 } from '../s3/server.ts';

const MIB = 2 ** 20;

let cluster: LocalCluster;
let browser: Browser;
let page: Page;
let s3: TestS3;
let password: string[];

const holdfast = (...words: string[]) => cluster.peer(0).holdfast(...words);
const json = async <T>(...words: string[]) => JSON.parse(await holdfast('--json', ...words)) as T;
const mounted = (...names: string[]) => join(cluster.peer(0).mountPath, ...names);
const reason = async (wanted: string) =>
  (await cluster.peer(0).status()).reasons.find(({ code }) => code === wanted);
const addRepository = (name: string, place: string, ...more: string[]) =>
  holdfast('backup', 'repo', 'add', name, '--repo', place, '--init', ...password, ...more);
const backUp = (volume: string, repository = 'cloud') =>
  json<{ files: number; bytes: number }>('backup', 'create', volume, '--repo', repository);
const fire = () => json<ShownFire>('what-if', '--fire');
const lossOf = async (volume: string) => (await fire()).volumes.find(({ name }) => name === volume);

/** Reloads the page, so that it shows no earlier answer. */
async function open(path: string): Promise<void> {
  await visit(page, path);
  await page.reload();
}

beforeAll(async () => {
  [cluster, browser, s3] = await Promise.all([
    startLocalCluster({ peers: 1 }),
    startChromium(),
    startTestS3({ bucket: 'backups', accessKeyId: 'ana', secretAccessKey: 'secret' }),
  ]);
  const [passwordFile, keys] = [join(cluster.root, 'password'), join(cluster.root, 'keys')];
  await writeFile(passwordFile, 'secret', { mode: 0o600 });
  await writeFile(keys, 'AWS_ACCESS_KEY_ID=ana\nAWS_SECRET_ACCESS_KEY=secret\n', { mode: 0o600 });
  password = ['--password-file', passwordFile];
  cluster.peer(0).startDashboard();
  await addRepository(
    'cloud',
    `s3:http://127.0.0.1:${s3.port}/backups/r`,
    '--credentials-file',
    keys,
  );
  page = await newPage(browser);
  // This browser's clock is three days slow.
  await page.clock.setSystemTime(Date.now() - 3 * 86_400_000);
  await page.goto(await cluster.peer(0).dashboardLink());
  await page.getByRole('button', { name: 'Sign out' }).waitFor();
});
afterEach(async ({ task }) => {
  if (task.result?.state === 'fail') console.error(await page.locator('body').ariaSnapshot());
});
afterAll(async () => {
  await browser?.close();
  await cluster?.close();
  await s3?.close();
});

describe('a fire', () => {
  it('takes nothing of an unchanged volume, and of others what came after their backup', async () => {
    for (const name of ['idle', 'busy']) {
      await mkdir(join(await cluster.volume(name), 'deep'));
      await writeFile(mounted(name, 'deep/sparse'), 'a few bytes');
      await truncate(mounted(name, 'deep/sparse'), 8 * MIB);
    }
    const { files, bytes } = await backUp('idle');
    expect(await backUp('idle')).toMatchObject({ files, bytes });
    await backUp('busy');
    await readFile(mounted('idle', 'deep/sparse'));
    expect((await fire()).summary).toContain('no volume that needs a backup would lose anything');
    await writeFile(mounted('busy', 'new'), 'not even synced');
    await holdfast(
      'backup',
      'restore',
      'latest',
      '--volume',
      'idle',
      '--repo',
      'cloud',
      '--to',
      'restored',
    );
    const { level, volumes } = await fire();
    expect([level, ...volumes.map(({ name, loses }) => `${name} ${loses}`)]).toEqual([
      'ok',
      expect.stringMatching(/^busy the last \d/),
      expect.stringMatching(/^restored the last \d/),
      'idle nothing',
    ]);
    await open('/what-if');
    await page.getByText(/would lose at most the last [1-9]\d* (s|min)/).waitFor();
    await page.getByRole('row', { name: /^idle nothing backup cloud/ }).waitFor();
    await open('/volumes');
    await page.getByRole('row', { name: /idle.*(just now|\d (s|min) ago)/ }).waitFor();
  });

  it('falls back to an older backup when a removed repository is gone', async () => {
    const usb = join(cluster.root, 'usb');
    await addRepository('usb', usb);
    await backUp('busy', 'usb');
    await holdfast('backup', 'repo', 'rm', 'usb');
    await rm(usb, { recursive: true });
    expect(await lossOf('busy')).toMatchObject({
      loses: expect.stringContaining('the last'),
      recoveryPoint: { where: 'cloud' },
      missing: [`${usb}: the last backup is no longer there`],
    });
  });

  it('takes all once the bucket is emptied, and the status says so until it is back', async () => {
    const objects = new Map(s3.objects);
    s3.objects.clear();
    await open('/what-if');
    await page.getByText('3 volumes would be gone for good').waitFor();
    await page.getByText('cloud: the last backup is no longer there').waitFor();
    expect(await seriousFindings(page)).toEqual([]);
    expect(await holdfast('what-if', '--fire')).toMatch(/^idle .* everything +nowhere$/m);
    expect(await reason('backup.gone')).toMatchObject({ volumes: ['idle'] });
    await visit(page, '/backups');
    await page.getByRole('row', { name: /idle.*gone from its repository/ }).waitFor();
    for (const [key, bytes] of objects) s3.objects.set(key, bytes);
    expect(await lossOf('idle')).toMatchObject({ level: 'ok' });
    expect(await reason('backup.gone')).toBeUndefined();
  });
});

describe('a repository inside the cluster', () => {
  const REFUSAL = /is in a volume of Holdfast/;

  it('is refused, also behind a link or a bind mount', async () => {
    const [link, bound] = [join(cluster.root, 'link'), join(cluster.root, 'bound')];
    await symlink(await cluster.volume('vault'), link);
    await mkdir(bound);
    execFileSync('mount', ['--bind', mounted('vault'), bound]);
    onTestFinished(() => void execFileSync('umount', [bound]));
    for (const place of [mounted('vault', 'r'), `local:${link}/a/b`, bound])
      await expect(addRepository('inside', place)).rejects.toThrow(REFUSAL);
  });

  it('is no way back if it has been moved there, and takes no more backups', async () => {
    const place = join(cluster.root, 'moved');
    await addRepository('moved', place);
    await backUp('vault', 'moved');
    expect(await lossOf('vault')).toMatchObject({ recoveryPoint: { where: 'moved' } });
    await cp(place, mounted('busy', 'r'), { recursive: true });
    await rm(place, { recursive: true });
    await symlink(mounted('busy', 'r'), place);
    expect(await lossOf('vault')).toMatchObject({
      loses: 'everything',
      missing: [expect.stringContaining('in a volume of the cluster')],
    });
    await expect(backUp('vault', 'moved')).rejects.toThrow(REFUSAL);
    const named = { name: 'again', place, id: 'ab'.repeat(32), hosts: [], password: 'secret' };
    await expect(
      callAdmin(cluster.peer(0), 'POST', '/v1/repositories', { ...named, credentials: {} }),
    ).rejects.toThrow(REFUSAL);
    expect(await holdfast('backup', 'ls', '--repo', 'moved')).toContain('vault');
  });
});

describe('a block volume on a host without a driver', () => {
  const space = async () => (await json<ShownVolume>('volume', 'inspect', 'disk')).fileSystem;

  beforeAll(async () => {
    await holdfast('volume', 'create', 'disk', '--type', 'block', '--size', '64M');
    await holdfast('volume', 'attach', 'disk');
    return () => holdfast('volume', 'detach', 'disk');
  });

  it('takes no repository', () =>
    expect(addRepository('inside', mounted('disk', 'r'))).rejects.toThrow(
      'in a volume of Holdfast',
    ));

  it('has in a snapshot what was written just before', async () => {
    await writeFile(mounted('disk', 'note'), 'not synced');
    await holdfast('snapshot', 'create', 'disk@now');
    await holdfast('snapshot', 'cp', 'disk@now/note', join(cluster.root, 'note'));
    expect(await readFile(join(cluster.root, 'note'), 'utf8')).toBe('not synced');
  });

  it('shows as full when its programs find it so, also after it is detached', async () => {
    await expect(writeFile(mounted('disk', 'big'), randomBytes(64 * MIB))).rejects.toThrow(
      'ENOSPC',
    );
    // A large write is refused while there is still room for small ones.
    const topUp = async () => {
      for (;;) await appendFile(mounted('disk', 'big'), randomBytes(16_384));
    };
    await expect(topUp()).rejects.toThrow('ENOSPC');
    const { blocks, bfree, bavail, bsize } = await statfs(mounted('disk'));
    await until('the warning', async () => (await reason('volume.full')) !== undefined);
    const totalBytes = (blocks - bfree + bavail) * bsize;
    expect((await space())?.freeBytes).toBeLessThan(MIB);
    await open('/');
    await page.getByText(/volume 'disk' on h1 is full/).waitFor();
    await visit(page, '/volumes');
    await page.getByRole('row', { name: /disk.* 5[12](\.\d)? MiB of 52\.5 MiB/ }).waitFor();
    await holdfast('volume', 'detach', 'disk');
    const detached = await space();
    expect(detached?.freeBytes).toBe(0);
    expect((detached?.totalBytes ?? 0) / totalBytes).toBeCloseTo(1, 1);
  });
});
