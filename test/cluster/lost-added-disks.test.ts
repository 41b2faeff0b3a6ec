// @module-tag long
import { spawnSync } from 'node:child_process';
import { createHash, randomBytes } from 'node:crypto';
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import {
  type LocalCluster,
  type LocalPeer,
  startLocalCluster,
  until,
} from '../demo/local-cluster.ts';
import { failDisk, LoopDisk } from './loop-disk.ts';

/** Milliseconds between two files, which leave the processors to the peers. */
const PACE_MS = 250;

const digestOf = (bytes: Buffer): string => createHash('sha256').update(bytes).digest('hex');

describe('a host that loses one of its disks under load', () => {
  let cluster: LocalCluster;
  let peer: LocalPeer;
  let disks: Record<'ssd' | 'hdd', LoopDisk>;
  /** Digests of the files whose fsync has returned, by their path in the mount. */
  const synced = new Map<string, string>();

  const untilState = (disk: LoopDisk, wanted: string) =>
    until(`${disk.path} to be ${wanted}`, async () => {
      const { nodes } = await peer.status();
      return nodes[0]?.disks?.find(({ path }) => path === disk.path)?.state === wanted;
    });
  const untilAllCopies = () =>
    until('each peer to have each chunk once', async () => {
      const counts = await Promise.all(
        cluster.peers.map((one) => one.metric('holdfast_chunks_stored')),
      );
      return new Set(counts).size === 1;
    });

  /** Writes to both classes on the host itself, until `work` ends. */
  async function underLoad(work: () => Promise<void>): Promise<void> {
    const stop = new AbortController();
    const load = async (): Promise<void> => {
      for (; !stop.signal.aborted; await sleep(PACE_MS)) {
        const name = join(synced.size % 2 === 0 ? 'ssd' : 'hdd', String(synced.size));
        const bytes = randomBytes(300_000);
        await writeFile(join(peer.mountPath, name), bytes, { flush: true });
        synced.set(name, digestOf(bytes));
      }
    };
    const count = synced.size;
    const loaded = load();
    const worked = until('load', () => synced.size >= count + 6).then(work);
    await Promise.all([loaded, worked.finally(() => stop.abort())]);
  }

  /** Status names the disk, the peer stays up, and it gets all its copies again. */
  async function expectLoss(disk: LoopDisk, state: string): Promise<void> {
    await untilAllCopies();
    const { reasons, nodes } = await cluster.peer(1).status();
    expect(reasons).toContainEqual(
      expect.objectContaining({
        code: `disk.${state}`,
        message: expect.stringContaining(disk.path),
      }),
    );
    expect(nodes[0]?.state).toBe('up');
  }

  beforeAll(async () => {
    cluster = await startLocalCluster({ peers: 3 });
    peer = cluster.peer(0);
    await cluster.untilSettled();
    disks = {
      ssd: new LoopDisk(join(cluster.root, 'ssd'), '512M'),
      hdd: new LoopDisk(join(cluster.root, 'hdd'), '512M'),
    };
    for (const [name, { path }] of Object.entries(disks)) {
      await peer.holdfast('disk', 'add', path, '--class', name);
      await cluster.volume(name, 0, '--class', name);
    }
    await peer.holdfast('disk', 'drain', peer.dataDirectory);
  });
  afterAll(async () => {
    for (const { path } of Object.values(disks)) spawnSync('fsfreeze', ['-u', path]);
    await cluster.stop();
    for (const disk of Object.values(disks)) disk.unmount();
    await cluster.close();
  });

  it('goes on when its SSD fails, and uses a new one in its place', async () => {
    await underLoad(async () => {
      failDisk(disks.ssd.path);
      await untilState(disks.ssd, 'failed');
    });
    await expectLoss(disks.ssd, 'failed');
    await peer.holdfast('disk', 'drain', disks.ssd.path, '--force');
    disks.ssd.unmount();
    rmSync(`${disks.ssd.path}.image`);
    disks.ssd = new LoopDisk(disks.ssd.path, '512M');
    await peer.holdfast('disk', 'add', disks.ssd.path, '--class', 'ssd');
  });

  it('goes on while its HDD hangs', async () => {
    await underLoad(async () => {
      disks.hdd.freeze();
      await untilState(disks.hdd, 'hanging');
    });
    await expectLoss(disks.hdd, 'hanging');
    disks.hdd.thaw();
    await untilState(disks.hdd, 'up');
    await untilAllCopies();
  });

  it('goes on when its SSD is unmounted, and writes nothing in its place', async () => {
    await underLoad(async () => {
      disks.ssd.unmount();
      await untilState(disks.ssd, 'missing');
    });
    await expectLoss(disks.ssd, 'missing');
    expect(readdirSync(disks.ssd.path)).toEqual([]);
    disks.ssd.mount();
    await untilState(disks.ssd, 'up');
    await untilAllCopies();
  });

  it('goes on when others fill its HDD, which can still be drained', async () => {
    const filler = join(disks.hdd.path, 'filler');
    await underLoad(async () => {
      spawnSync('fallocate', ['-l', '1G', filler]);
      await until('disk.full', async () =>
        (await peer.status()).reasons.some(({ code }) => code === 'disk.full'),
      );
    });
    await underLoad(async () => {});
    await expectLoss(disks.hdd, 'full');
    expect(await peer.holdfast('disk', 'drain', disks.hdd.path)).toContain('can be unmounted');
  });

  it('has every synced file in the end', async () => {
    // The only disk of that class is drained.
    await peer.holdfast('volume', 'set', 'hdd', 'class=auto');
    await cluster.untilSettled();
    for (const [name, digest] of synced)
      expect(digestOf(readFileSync(join(cluster.peer(2).mountPath, name))), name).toBe(digest);
    expect(await peer.holdfast('fsck', '--read-data')).toContain('Nothing is wrong');
  });
});
