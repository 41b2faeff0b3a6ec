// @module-tag long
import { randomBytes } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { freePorts } from '../../packages/rpc/src/testing/free-ports.ts';
import { LocalPeer, until } from '../demo/local-cluster.ts';
import { startTestS3, type TestS3 } from '../s3/server.ts';
import { isAllArchived } from './archived-bytes.ts';
import { holdfast } from './command-line.ts';
import { cutPower, VolatileDisk } from './power/volatile-disk.ts';

const CHUNKS = 24;
const CONTENT = randomBytes(CHUNKS * 2 ** 20);

/**
 * Each crash comes at the `nth` request of a method for a chunk, or when all is done. Several chunks travel at a time, so at a later
 * download others are between their record and its flush.
 */
const STEPS = {
  archiving: [
    ['PUT', 1],
    ['GET', 1],
    ['GET', 7],
    ['GET', 7],
    ['done', 0],
  ],
  'bringing back': [
    ['GET', 1],
    ['GET', 7],
    ['GET', 7],
    ['done', 0],
  ],
} as const;

describe.each(['is killed', 'loses its power'])('the only peer, which %s at each step', (crash) => {
  let root: string;
  let disk: VolatileDisk;
  let peer: LocalPeer;
  let s3: TestS3;
  const archivedBytes = async () => (await peer.status()).nodes[0]?.disks?.[0]?.archivedBytes;
  const start = (): Promise<void> => {
    peer.startNode();
    return peer.ready();
  };

  beforeAll(async () => {
    root = mkdtempSync('/var/tmp/holdfast-');
    disk = new VolatileDisk(join(root, 'disk'), 2048);
    s3 = await startTestS3({ bucket: 'cold', accessKeyId: 'id', secretAccessKey: 'secret' });
    peer = new LocalPeer(root, 1, {
      port: await freePorts(),
      discovery: false,
      dataDirectory: join(disk.path, 'data'),
    });
    await peer.holdfast(
      'init',
      '--name',
      'h1',
      '--address',
      '127.0.0.1',
      '--port',
      String(peer.port),
    );
    await start();
    const keys = { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'secret' };
    await holdfast(
      ['--data', peer.dataDirectory, 'bucket', 'set', `s3:http://127.0.0.1:${s3.port}/cold`],
      keys,
    );
    await peer.holdfast('volume', 'create', 'v');
    await peer.startMount();
    writeFileSync(join(peer.mountPath, 'v', 'file'), CONTENT, { flush: true });
    await peer.stopMount();
  });
  afterAll(async () => {
    await peer?.stop();
    await s3?.close();
    disk?.unmount();
    rmSync(root, { recursive: true, force: true });
  });

  /** From that request on the store answers none for a chunk, until the next call. */
  function reach(wanted: string, nth: number): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    let left = nth;
    s3.behaviour.fault = ({ method, key }) => {
      if (!key.includes('/chunks/')) return undefined;
      if (method === wanted && --left === 0) resolve();
      return left > 0 ? undefined : { what: 'held', until: new Promise(() => {}) };
    };
    return promise;
  }

  async function crashNow(): Promise<void> {
    if (crash === 'is killed') return peer.killNode();
    cutPower([disk.path]);
    await peer.killNode();
    disk.remount();
  }

  it.for(['archiving', 'bringing back'] as const)('of %s loses nothing', async (move) => {
    const isOut = move === 'archiving';
    const goal = isOut ? CONTENT.length : 0;
    for (const [at, [method, nth]] of STEPS[move].entries()) {
      const reached = reach(method, method === 'done' ? Number.POSITIVE_INFINITY : nth);
      if (at > 0) await start();
      else await peer.holdfast('volume', 'set', 'v', `archive-after=${isOut ? '1s' : 'none'}`);
      await (method === 'done'
        ? until('all moves', async () => isAllArchived(await archivedBytes(), goal))
        : reached);
      await crashNow();
      // What the disk and the bucket have now, without a peer that would go on.
      void reach('none', Number.POSITIVE_INFINITY);
      const tar = join(root, 'v.tar');
      rmSync(tar, { force: true });
      await peer.holdfast('volume', 'export', 'v', '--offline', peer.dataDirectory, '-o', tar);
      expect(readFileSync(tar).includes(CONTENT), `after ${method} ${nth}`).toBe(true);
    }
    if (!isOut) s3.objects.clear();
    await start();
    expect(isAllArchived(await archivedBytes(), goal)).toBe(true);
    expect(await peer.holdfast('fsck', '--read-data')).toContain('Nothing is wrong');
    await peer.startMount();
    // Not synchronously: the store runs in this process.
    expect((await readFile(join(peer.mountPath, 'v', 'file'))).equals(CONTENT)).toBe(true);
    await peer.stopMount();
    // It has the chunks in memory now.
    await peer.stopNode();
    await start();
  });
});
