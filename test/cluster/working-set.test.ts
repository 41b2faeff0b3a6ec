// @module-tag long

import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, rmdirSync, statSync, writeFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import type { TierBytes } from '@holdfast/protocol';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { callAdmin } from '../demo/call-api.ts';
import {
  type LocalCluster,
  type LocalPeer,
  startLocalCluster,
  until,
} from '../demo/local-cluster.ts';
import { LoopDisk } from './loop-disk.ts';

const CGROUPS = '/sys/fs/cgroup';
const SLOW_BYTES_PER_SECOND = 20 << 20;
/** Two volumes are more than seven tenths of the SSD. */
const [SSD, VOLUME_BYTES] = ['64M', 28 << 20];
const VOLUMES = ['first', 'second', 'third', 'fourth'];

/** Makes a control group whose processes get only so much of a disk, and returns its path. */
function throttling(name: string, { path }: LoopDisk): string {
  const { dev } = statSync(path);
  const device = `${(dev >> 8) & 0xfff}:${(dev & 0xff) | ((dev >> 12) & 0xfff00)}`;
  const isV1 = existsSync(join(CGROUPS, 'blkio'));
  const group = join(CGROUPS, isV1 ? 'blkio' : '', name);
  mkdirSync(group);
  for (const way of ['read', 'write']) {
    if (isV1)
      writeFileSync(
        join(group, `blkio.throttle.${way}_bps_device`),
        `${device} ${SLOW_BYTES_PER_SECOND}`,
      );
    else writeFileSync(join(group, 'io.max'), `${device} ${way[0]}bps=${SLOW_BYTES_PER_SECOND}`);
  }
  return group;
}

describe('a small fast disk beside a large slow one', () => {
  let cluster: LocalCluster;
  let peer: LocalPeer;
  let slow: LoopDisk;
  let group: string;
  const contents = new Map(VOLUMES.map((name) => [name, randomBytes(VOLUME_BYTES)]));

  const fileOf = (volume: string): string => join(peer.mountPath, volume, 'file');
  const tiersOf = (volume: string) =>
    callAdmin<TierBytes>(peer, 'GET', `/v1/volumes/${volume}/tiers`);
  /** Reads a volume again and again, until all of it is on the SSD. */
  const workOn = (volume: string) =>
    until(`${volume} on the SSD`, async () => {
      expect(contents.get(volume)?.equals(await readFile(fileOf(volume)))).toBe(true);
      return (await tiersOf(volume)).hdd === 0;
    });

  beforeAll(async () => {
    cluster = await startLocalCluster({ peers: 1, mounts: false });
    peer = cluster.peer(0);
    slow = new LoopDisk(join(cluster.root, 'slow'), '2G');
    group = throttling(basename(cluster.root), slow);
    await peer.stopNode();
    peer.startNode({ HOLDFAST_CAPACITY: SSD, HOLDFAST_WARM_AFTER: '15s' });
    writeFileSync(join(group, 'cgroup.procs'), String(peer.nodePid));
    await peer.ready();
    await peer.holdfast('disk', 'add', slow.path, '--class', 'hdd');
    await peer.startMount();
  });
  afterAll(async () => {
    await cluster.stop();
    slow.unmount();
    rmdirSync(group);
    await cluster.close();
  });

  it('has new data on the fast one, and the oldest on the slow one', async () => {
    for (const [volume, bytes] of contents) {
      await cluster.volume(volume);
      writeFileSync(fileOf(volume), bytes, { flush: true });
      expect((await tiersOf(volume)).ssd).toBeGreaterThan(0);
      await until('space on the SSD', async () => {
        const [fast] = (await peer.status()).nodes[0]?.disks ?? [];
        return fast !== undefined && fast.usedBytes <= 0.8 * fast.totalBytes;
      });
    }
    // A few bytes at the end of a file may have become a chunk much later than the rest.
    expect((await tiersOf('first')).ssd).toBeLessThan(2 ** 16);
  });

  it('follows a working set that shifts, but neither a scan nor exports', async () => {
    // So that the kernel does not answer the reads.
    await peer.stopMount();
    await peer.startMount();
    const scanned = await tiersOf('third');
    expect(scanned.hdd).toBeGreaterThan(0);
    readFileSync(fileOf('third'));
    for (const volume of ['first', 'second']) {
      await peer.holdfast('volume', 'export', 'third', '-o', join(cluster.root, `${volume}.tar`));
      await workOn(volume);
      expect((await tiersOf('third')).hdd).toBeGreaterThanOrEqual(scanned.hdd);
    }
    expect((await tiersOf('first')).hdd).toBeGreaterThan(0);
  });
});
