// @module-tag long
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync } from 'node:fs';
import { open, readFile, unlink } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type LocalCluster, startLocalCluster } from '../demo/local-cluster.ts';

/** Disks for the chunks of two peers; the first peer, and the metadata of all, have much free space. */
const DISKS: Readonly<Record<string, string>> = { h2: '128M', h3: '200M' };
const BLOCK = randomBytes(2 ** 20);
/** Goes into the metadata, and not into a chunk of its own. */
const SMALL_BYTES = 16 * 1024;

/** Appends blocks to a file, with an fsync after each, while `goesOn` says so. */
async function append(
  path: string,
  goesOn: (blocks: number) => boolean,
  block = BLOCK,
): Promise<void> {
  const file = await open(path, 'a');
  try {
    for (let blocks = 0; goesOn(blocks); blocks++) {
      await file.write(block);
      await file.sync();
    }
  } finally {
    await file.close();
  }
}

describe('peers whose disks become full one after the other', () => {
  let cluster: LocalCluster;
  const disks: string[] = [];

  beforeAll(async () => {
    cluster = await startLocalCluster({ peers: 3 });
    for (const peer of cluster.peers) {
      const size = DISKS[peer.name];
      if (size === undefined) continue;
      await peer.stopNode();
      const [disk, image] = [join(peer.dataDirectory, 'chunks'), join(cluster.root, size)];
      execFileSync('truncate', ['-s', size, image]);
      execFileSync('mkfs.ext4', ['-q', '-F', '-m', '0', '-d', disk, image]);
      execFileSync('mount', ['-o', 'loop', image, disk]);
      disks.push(disk);
      peer.startNode();
      await peer.ready();
    }
    await cluster.untilSettled();
  });
  afterAll(async () => {
    await cluster?.stop();
    for (const disk of disks) execFileSync('umount', [disk]);
    await cluster?.close();
  });

  it('refuse at the write, also on a host that began when one was full already', async () => {
    const [early, late] = [await cluster.volume('early', 0), await cluster.volume('late', 1)];
    await append(join(early, 'file'), (blocks) => blocks < 70);
    await expect(append(join(late, 'file'), () => true)).rejects.toMatchObject({
      code: 'ENOSPC',
      syscall: 'write',
    });
  });

  it('keep small writes that a host accepted before it knew that they are full', async () => {
    await expect(append(join(await cluster.volume('rest', 0), 'file'), () => true)).rejects.toThrow(
      'ENOSPC',
    );
    const path = join(await cluster.volume('small', 2), 'file');
    const bytes = Buffer.concat([BLOCK, BLOCK, BLOCK, BLOCK]);
    const file = await open(path, 'w');
    try {
      for (let at = 0; at < bytes.length; at += SMALL_BYTES)
        await file.write(bytes, at, SMALL_BYTES);
      await file.sync();
    } finally {
      await file.close();
    }
    const found = await readFile(join(cluster.peer(0).mountPath, 'small', 'file'));
    expect(found.equals(bytes)).toBe(true);
  });
});

describe('a leader with much free space, whose followers have little', () => {
  let cluster: LocalCluster;
  const disks: string[] = [];

  beforeAll(async () => {
    cluster = await startLocalCluster({ peers: 1, mounts: false });
    for (const name of ['h2', 'h3']) {
      const disk = join(cluster.root, name, 'data');
      mkdirSync(disk, { recursive: true });
      // Too small to be handed a shard.
      execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=100m', 'tmpfs', disk]);
      disks.push(disk);
    }
    await cluster.grow(3);
    await cluster.untilSettled();
  });
  afterAll(async () => {
    await cluster?.stop();
    for (const disk of disks) execFileSync('umount', [disk]);
    await cluster?.close();
  });

  it('fails at the write when they are full, and leaves them space to remove the file', async () => {
    const path = join(await cluster.volume('v'), 'file');
    expect(await cluster.leaderOf('v')).toBe(cluster.peer(0));
    await cluster.peer(0).startMount('--wait', '5000');
    const small = BLOCK.subarray(0, SMALL_BYTES);
    await expect(append(path, () => true, small)).rejects.toMatchObject({
      syscall: 'write',
      code: 'ENOSPC',
    });
    await unlink(path);
  });
});
