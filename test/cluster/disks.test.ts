import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { DiskReport, TierBytes } from '@holdfast/protocol';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { callAdmin } from '../demo/call-api.ts';
import {
  type LocalCluster,
  type LocalPeer,
  startLocalCluster,
  until,
} from '../demo/local-cluster.ts';
import { holdfast } from './command-line.ts';
import { LoopDisk } from './loop-disk.ts';

const DATA = randomBytes(6 << 20);

describe('a host with several disks', () => {
  let cluster: LocalCluster;
  let peer: LocalPeer;
  let disk: LoopDisk;
  let file: string;

  const disks = async (): Promise<readonly DiskReport[]> =>
    (await peer.status()).nodes[0]?.disks ?? [];
  const untilReason = (code: string, isThere = true) =>
    until(
      code,
      async () => (await peer.status()).reasons.some((one) => one.code === code) === isThere,
    );

  beforeAll(async () => {
    cluster = await startLocalCluster({ peers: 1 });
    peer = cluster.peer(0);
    disk = new LoopDisk(join(cluster.root, 'disk'), '512M');
    file = join(await cluster.volume('v'), 'file');
    writeFileSync(file, DATA, { flush: true });
  });
  afterAll(async () => {
    await cluster?.stop();
    disk?.unmount();
    await cluster?.close();
  });

  it('refuses a directory in which no disk is mounted', async () => {
    const empty = join(cluster.root, 'empty');
    mkdirSync(empty);
    await expect(peer.holdfast('disk', 'add', empty, '--class', 'hdd')).rejects.toThrow(
      'mount the new disk first',
    );
    expect(readdirSync(empty)).toEqual([]);
    await expect(peer.holdfast('disk', 'add', '/dev/shm', '--class', 'ssd')).rejects.toThrow(
      'lies in memory',
    );
  });

  it('takes a disk while it runs, and moves the data of a drained one there', async () => {
    await peer.holdfast('disk', 'add', disk.path, '--class', 'ssd');
    expect(await peer.holdfast('disk', 'drain', peer.dataDirectory)).toContain('only logs');
    expect(await peer.holdfast('disk', 'ls')).toMatch(/h1 +\S+\/disk +ssd +up +6\.?\d* MiB/);
    expect(await disks()).toMatchObject([{ state: 'drained', usedBytes: 0 }, { state: 'up' }]);
  });

  it('has the offline export read the added disk, wherever it is mounted', async () => {
    await peer.stop();
    const [tar, elsewhere] = [join(cluster.root, 'v'), join(cluster.root, 'elsewhere')];
    const exported = async (...more: string[]): Promise<Buffer> => {
      const ended = await holdfast([
        'volume',
        'export',
        'v',
        '-o',
        `${tar}${more.length}.tar`,
        '--offline',
        peer.dataDirectory,
        ...more,
      ]);
      expect(ended.status, ended.stderr).toBe(0);
      return execFileSync('tar', ['-xOf', `${tar}${more.length}.tar`], {
        maxBuffer: 2 * DATA.length,
      });
    };
    expect((await exported()).equals(DATA)).toBe(true);
    mkdirSync(elsewhere);
    execFileSync('mount', ['--bind', disk.path, elsewhere]);
    disk.unmount();
    try {
      expect((await exported(elsewhere)).equals(DATA)).toBe(true);
    } finally {
      execFileSync('umount', [elsewhere]);
    }
  });

  it('starts without a disk, names it, and uses it again when it is mounted', async () => {
    peer.startNode();
    // It is not ready if it has had something to store, since no other disk takes data.
    await until('an answer', () => peer.status().then(Boolean, () => false));
    await untilReason('disk.missing');
    const { stdout } = await holdfast(['--data', peer.dataDirectory, 'fsck']);
    expect(stdout).toContain('may have what is missing');
    expect(readdirSync(disk.path)).toEqual([]);
    disk.mount();
    await untilReason('disk.missing', false);
    await peer.ready();
    await peer.startMount();
    expect(readFileSync(file).equals(DATA)).toBe(true);
  });

  it('keeps a volume on the class that it asks for, compressed on an HDD', async () => {
    const text = Buffer.from(DATA.toString('hex'));
    const tiers = () => callAdmin<TierBytes>(peer, 'GET', '/v1/volumes/text/tiers');
    await peer.holdfast('disk', 'add', peer.dataDirectory, '--class', 'hdd');
    const path = join(await cluster.volume('text', 0, '--class', 'hdd'), 'file');
    writeFileSync(path, text, { flush: true });
    expect(await tiers()).toMatchObject({ ssd: 0, saved: 0 });
    await peer.holdfast('volume', 'set', 'text', 'class=ssd');
    await until('the way up', async () => (await tiers()).hdd === 0);
    await peer.holdfast('volume', 'set', 'text', 'class=hdd');
    await until('the way down', async () => (await tiers()).ssd === 0);
    const saved = String.raw`on ssd, 6[.\d]* MiB on hdd; compression saves [56][.\d]* MiB`;
    expect(await peer.holdfast('volume', 'inspect', 'text')).toMatch(new RegExp(`0 B ${saved}`));
    expect(await peer.holdfast('df')).toMatch(new RegExp(`MiB ${saved}`));
    expect(readFileSync(path).equals(text)).toBe(true);
  });

  it('gives a drained disk back empty', async () => {
    expect(await peer.holdfast('disk', 'drain', disk.path)).toContain('can be unmounted');
    expect(readdirSync(disk.path)).toEqual(['lost+found']);
    expect(await peer.holdfast('fsck', '--read-data')).toContain('Nothing is wrong');
  });
});
