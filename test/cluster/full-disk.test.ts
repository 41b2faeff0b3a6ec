// @module-tag long
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { closeSync, constants, mkdirSync, openSync, readdirSync, rmSync, writeSync } from 'node:fs';
import { appendFile, mkdir, open, readFile, rm, unlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import {
  type LocalCluster,
  type LocalPeer,
  startLocalCluster,
  until,
} from '../demo/local-cluster.ts';
import { Probe } from '../posix/support/probe.ts';
import { failDisk } from './loop-disk.ts';

const DISK = '256m';
const FILE_BYTES = 2 << 20;
const SMALL_BYTES = 16_000;
const WRITERS = 4;
/** Milliseconds after which a call counts as hanging, however busy the machine is. */
const CALL_MS_MAX = 120_000;
/** Milliseconds for which a session lives without a heartbeat, and some. */
const LEASE_MS = 12_000;

/** Moves what is in a directory to an ext4 file system that is mounted there. */
function putOnDisk(directory: string, image: string): void {
  execFileSync('truncate', ['-s', '1G', image]);
  execFileSync('mkfs.ext4', ['-q', '-F', '-d', directory, image]);
  execFileSync('mount', ['-o', 'loop', image, directory]);
}

interface Kept {
  readonly path: string;
  readonly bytes: Buffer;
}

describe('a peer whose disk is full', () => {
  let cluster: LocalCluster;
  let peer: LocalPeer;
  let disks: string[];
  /** Of the third peer; a disk of its own from the last test on. */
  let chunkDisk: string;
  let volume: string;

  beforeAll(async () => {
    cluster = await startLocalCluster({ peers: 0 });
    disks = ['h1', 'h2', 'h3'].map((name) => join(cluster.root, name, 'data'));
    chunkDisk = join(disks[2]!, 'chunks');
    for (const disk of disks) {
      mkdirSync(disk, { recursive: true });
      execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${DISK}`, 'tmpfs', disk]);
    }
    peer = await cluster.addPeer();
    volume = await cluster.volume('v');
  });
  afterAll(async () => {
    await cluster?.stop();
    for (const disk of disks) execFileSync('umount', ['--recursive', disk]);
    await cluster?.close();
  });

  /** Fails when it takes longer than any answer may. */
  async function soon<T>(what: string, call: Promise<T>): Promise<T> {
    let timer: NodeJS.Timeout | undefined;
    const late = new Promise<never>((_, reject) => {
      timer = setTimeout(() => reject(new Error(`${what} hangs`)), CALL_MS_MAX);
    });
    try {
      return await Promise.race([call, late]);
    } finally {
      clearTimeout(timer);
    }
  }

  async function write(path: string, bytes: Buffer): Promise<void> {
    const file = await open(path, 'w');
    try {
      await file.writeFile(bytes);
      await file.sync();
    } finally {
      await file.close();
    }
  }

  /** Writes files until one is refused; answers why, and those that were acknowledged. */
  async function fill(
    writer: number,
    fileBytes = FILE_BYTES,
  ): Promise<{ kept: Kept[]; refused: string; failure: unknown }> {
    const kept: Kept[] = [];
    for (;;) {
      const path = join(volume, `file-${writer}-${kept.length}`);
      const bytes = randomBytes(fileBytes);
      try {
        await soon(`writing ${path}`, write(path, bytes));
        kept.push({ path, bytes });
      } catch (failure) {
        return { kept, refused: path, failure };
      }
    }
  }

  async function expectWhole(kept: readonly Kept[]): Promise<void> {
    for (const { path, bytes } of kept) {
      const read = await soon(`reading ${path}`, readFile(path));
      expect([path, bytes.equals(read)]).toEqual([path, true]);
    }
  }

  /** Appends until that is refused. Unlike {@link fill}, it never ends at a refused `open`. */
  async function appendForEver(path: string): Promise<never> {
    for (;;) await soon(`appending to ${path}`, appendFile(path, randomBytes(SMALL_BYTES)));
  }

  /** Flips bytes through a mapping, and in `bytes`: at one place, then at two as a commit of SQLite does. */
  async function storeTo({ path, bytes }: Kept): Promise<void> {
    const probe = new Probe();
    try {
      const fd = await probe.call('open', path, constants.O_RDWR);
      const map = await probe.call('mmap', fd, bytes.length);
      for (const places of [[0], [100, 200]]) {
        for (const at of places) {
          bytes[at] = ~bytes[at]!;
          await probe.call('store', map, at, Buffer.of(bytes[at]));
        }
        await expect(probe.call('msync', map), `stores at ${places.join()}`).resolves.toBe(0);
      }
    } finally {
      await probe.close();
    }
  }

  /** Takes all that is left of a peer's disk; answers how to give it back. */
  function takeTheRest({ dataDirectory }: LocalPeer): () => void {
    const path = join(dataDirectory, 'foreign');
    const file = openSync(path, 'w');
    try {
      for (const bytes of [1 << 20, 4096])
        for (let isFull = false; !isFull;) {
          try {
            writeSync(file, Buffer.alloc(bytes));
          } catch {
            isFull = true;
          }
        }
    } finally {
      closeSync(file);
    }
    return () => rmSync(path);
  }

  const isTaken = (path: string, bytes: Buffer): Promise<boolean> =>
    soon(`writing ${path}`, write(path, bytes)).then(
      () => true,
      (error: unknown) => {
        expect(error).toMatchObject({ code: 'ENOSPC' });
        return false;
      },
    );

  it('refuses writers, keeps all it has, allows small stores and removals, and takes writes again', async () => {
    const pid = peer.nodePid;
    const fills = await Promise.all(Array.from({ length: WRITERS }, (_, i) => fill(i)));
    for (const { failure } of fills) expect(failure).toMatchObject({ code: 'ENOSPC' });
    const kept = fills.flatMap((filled) => filled.kept);
    expect(kept.length).toBeGreaterThan(20);
    await expectWhole(kept);

    // Small files go on in the log and the metadata, but not into the space that removals need.
    const last = await fill(WRITERS, SMALL_BYTES);
    expect(last.failure).toMatchObject({ code: 'ENOSPC' });

    // The first file is removed next. The last is read through a new mount at the end.
    await expect(appendForEver(kept[0]!.path)).rejects.toMatchObject({ code: 'ENOSPC' });
    await soon('small stores', storeTo(kept.at(-1)!));

    const gone = kept.splice(0, kept.length / 2).map(({ path }) => path);
    gone.push(...last.kept.map(({ path }) => path));
    gone.push(...fills.map(({ refused }) => refused));
    for (const path of gone) await soon(`removing ${path}`, unlink(path));
    await soon(`removing ${last.refused}`, rm(last.refused, { force: true }));
    const names = readdirSync(volume);
    expect(names.sort()).toEqual(kept.map(({ path }) => path.slice(volume.length + 1)).sort());

    const giveBack = takeTheRest(peer);
    const refused = { code: 'ENOSPC' };
    const small = join(volume, 'small');
    await new Promise((resolve) => setTimeout(resolve, LEASE_MS));
    await expect(
      soon('a large write', write(join(volume, 'large'), randomBytes(FILE_BYTES))),
    ).rejects.toMatchObject(refused);
    await expect(soon('a small write', writeFile(small, 'x'))).rejects.toMatchObject(refused);
    await expect(soon('mkdir', mkdir(join(volume, 'dir')))).rejects.toMatchObject(refused);
    await expectWhole(kept.slice(0, 10));
    giveBack();
    await until('a small write to be taken', () => isTaken(small, Buffer.from('x')));

    const again: Kept = { path: join(volume, 'again'), bytes: randomBytes(8 * FILE_BYTES) };
    await until('room from removed files', () => isTaken(again.path, again.bytes));
    await peer.stopMount();
    await peer.startMount();
    await expectWhole([...kept, again, { path: small, bytes: Buffer.from('x') }]);
    expect(peer.nodePid).toBe(pid);
    expect(await peer.isReady()).toBe(true);
  });

  it('leaves its shards to peers with space: on all hosts writes go on', async () => {
    await cluster.grow(3);
    await cluster.untilSettled();
    const full = await cluster.leaderOf('v');
    const giveBack = takeTheRest(full);
    const kept: Kept[] = cluster.peers.flatMap(({ name, mountPath }) => [
      { path: join(mountPath, 'v', `small-${name}`), bytes: randomBytes(100) },
      { path: join(mountPath, 'v', `large-${name}`), bytes: randomBytes(FILE_BYTES) },
    ]);
    for (const { path, bytes } of kept) await soon(`writing ${path}`, write(path, bytes));
    await cluster.volume('made-on-a-full-disk');
    expect(await cluster.leaderOf('v')).not.toBe(full);
    await expectWhole(kept);
    giveBack();
  });

  it('says that the disk of its chunks failed, is not ready, and is emptied at once', async () => {
    await cluster.grow(3);
    const failing = cluster.peer(2);
    await failing.stopNode();
    putOnDisk(chunkDisk, join(cluster.root, 'image'));
    failing.startNode();
    await failing.ready();
    failDisk(chunkDisk);
    const readiness = async (): Promise<string> =>
      (await fetch(`http://127.0.0.1:${failing.port + 4}/readyz`)).text();
    await until('it to notice', async () => {
      await soon('a write', write(join(volume, 'beside'), randomBytes(FILE_BYTES)));
      return (await readiness()).includes('disk.failed');
    });
    await until('it to be emptied', async () => {
      const { nodes, reasons } = await peer.status();
      const isTold = reasons.some(({ code }) => code === 'disk.failed');
      return isTold && nodes[2]?.state === 'draining';
    });
  });
});
