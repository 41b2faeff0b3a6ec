import { randomBytes } from 'node:crypto';
import { ChunkBucket, storeOfBucket } from '@holdfast/cold-tier/objects/chunk-bucket';
import type { BucketAccess, ChunkId, PeerNumber } from '@holdfast/protocol';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { Archiver, type ArchiverParts } from '../../packages/cold-tier/src/archiver.ts';
import { renewHold } from '../../packages/cold-tier/src/bucket-hold.ts';
import { countMissingObjects } from '../../packages/cold-tier/src/missing-objects.ts';
import { BucketSweep } from '../../packages/cold-tier/src/sweep.ts';
import { startTestAzure } from '../azure/server.ts';
import type { ObjectServer } from '../object-stores/server.ts';
import { startTestS3 } from '../s3/server.ts';

const [CHUNK, OTHER] = ['01'.repeat(16), '02'.repeat(16)] as [ChunkId, ChunkId];
const BYTES = randomBytes(100_000);
const KEY = `c/chunks/${CHUNK}`;

const KINDS = [
  {
    name: 'S3',
    start: () => startTestS3({ bucket: 'cold', accessKeyId: 'id', secretAccessKey: 'secret' }),
    access: (port: number, bucket: string): BucketAccess => ({
      place: `s3:http://127.0.0.1:${port}/${bucket}`,
      credentials: { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'secret' },
    }),
  },
  {
    name: 'Azure',
    start: () => startTestAzure({ account: 'account1', container: 'cold', key: 'a2V5' }),
    access: (port: number, bucket: string): BucketAccess => ({
      place: `azure:${bucket}:/`,
      endpoint: `http://127.0.0.1:${port}/account1`,
      credentials: { AZURE_ACCOUNT_NAME: 'account1', AZURE_ACCOUNT_KEY: 'a2V5' },
    }),
  },
];

describe.each(KINDS)('chunks in a bucket of $name', (kind) => {
  let server: ObjectServer;
  let bucket: ChunkBucket;
  const opened = (name = 'cold', clusterId = 'c'): ChunkBucket => {
    const access = kind.access(server.port, name);
    const { signal } = new AbortController();
    return new ChunkBucket({
      store: storeOfBucket(access),
      place: access.place,
      clusterId,
      secrets: () => ({ present: Buffer.alloc(32), all: [Buffer.alloc(32)] }),
      signal,
    });
  };
  const damage = (): void => void server.objects.get(KEY)?.fill(0, 50, 60);
  beforeEach(async () => {
    server = await kind.start();
    bucket = opened();
  });
  afterEach(() => server.close());

  it('are read back before they count as kept, and downloaded once for many readers', async () => {
    await bucket.prove();
    await bucket.keep(CHUNK, BYTES);
    expect([...server.objects.keys()]).toEqual([KEY]);
    expect(server.requests.at(-1)).toMatchObject({ method: 'GET', key: KEY });
    const before = server.requests.length;
    const reads = [
      ...(await Promise.all([bucket.read(CHUNK), bucket.read(CHUNK)])),
      await bucket.read(CHUNK),
    ];
    expect(reads.map((bytes) => BYTES.equals(bytes))).toEqual([true, true, true]);
    expect(server.requests.length - before).toBe(1);
  });

  it('are not kept by a store that forgets them, or that has other bytes', async () => {
    server.behaviour.fault = ({ method }) => {
      if (method === 'GET') server.objects.clear();
      return undefined;
    };
    await expect(bucket.keep(CHUNK, BYTES)).rejects.toMatchObject({ code: 'BUCKET_FAILED' });
    server.behaviour.fault = () => undefined;
    await bucket.keep(CHUNK, BYTES);
    await expect(bucket.keep(CHUNK, randomBytes(10))).rejects.toMatchObject({ code: 'CORRUPT' });
    expect(BYTES.equals(await bucket.read(CHUNK))).toBe(true);
  });

  it('are never returned damaged, and are overwritten when they are kept again', async () => {
    await bucket.keep(CHUNK, BYTES);
    damage();
    await expect(bucket.read(CHUNK)).rejects.toMatchObject({ code: 'CORRUPT' });
    expect([await bucket.isLost(CHUNK, false), await bucket.isLost(CHUNK, true)]).toEqual([
      false,
      true,
    ]);
    await bucket.keep(CHUNK, BYTES);
    expect(BYTES.equals(await bucket.read(CHUNK))).toBe(true);
    expect(server.requests.map(({ method }) => method)).not.toContain('DELETE');
  });

  it('are lost when their object is missing, but not when the bucket is', async () => {
    expect(await bucket.isLost(CHUNK, false)).toBe(true);
    await expect(opened('gone').isLost(CHUNK, false)).rejects.toMatchObject({
      code: 'BUCKET_FAILED',
    });
  });

  it('leave the disk only while the bucket is still that of the cluster', async () => {
    const dropped: ChunkId[] = [];
    const store = {
      read: async () => ({ bytes: BYTES }),
      archiving: {
        async *due() {
          yield [{ chunk: CHUNK, length: BYTES.length, task: 'archive' }];
        },
        dropBytes: async (chunk: ChunkId) => void dropped.push(chunk),
      },
      entry: () => undefined,
    } as unknown as ArchiverParts['store'];
    const failures: unknown[] = [];
    const pass = (confirmBucket: () => Promise<void>) =>
      new Archiver({
        self: 1 as PeerNumber,
        store,
        replicasOf: () => [],
        readFrom: async () => BYTES,
        confirmBucket,
        toCopies: async () => {},
        failed: (error) => void failures.push(error),
      }).pass(bucket, { nowMs: 0, mayArchive: true }, new AbortController().signal);
    await pass(() => Promise.reject(new Error('no quorum')));
    expect(dropped).toEqual([]);
    await pass(async () => {});
    expect(dropped).toEqual([CHUNK]);
    expect(failures).toEqual([new Error('no quorum')]);
  });

  it('are held through reboots of one host after the other, but not by hosts that are all new', async () => {
    const held = (boots: string[], areAll = true) => renewHold(bucket, { boots, areAll });
    expect(await held(['a', 'b'])).toBe(true);
    await bucket.keep(CHUNK, BYTES);
    expect([await held(['a2', 'b']), await held(['a2', 'b2'])]).toEqual([true, true]);
    expect(await held(['a3'], false)).toBeUndefined();
    expect(await bucket.marksBesides('0')).toEqual([]);
    expect([await held(['a', 'b']), await held(['a', 'b'])]).toEqual([false, false]);
    expect(await bucket.marksBesides('0')).toEqual(['copy']);
  });

  it('are missed in another place, unless the present one has lost them too', async () => {
    const next = opened('cold', 'next');
    const stubs = async (prefix: string) =>
      new Set([CHUNK, OTHER].filter((chunk) => chunk.startsWith(prefix)));
    for (const chunk of [CHUNK, OTHER]) await bucket.keep(chunk, BYTES);
    await next.keep(CHUNK, BYTES);
    expect(await countMissingObjects(stubs, next, bucket)).toBe(1);
    await bucket.remove(OTHER);
    expect(await countMissingObjects(stubs, next, bucket)).toBe(0);
    expect(await countMissingObjects(stubs, next, opened('gone'))).toBe(1);
  });

  describe('that are swept', () => {
    let orphans: readonly ChunkId[] | Error;
    let sweep: BucketSweep;
    const swept = async (): Promise<number> => (await sweep.run(bucket)).deleted;
    const KEPT = { deleted: 0, kept: 1 };
    beforeEach(async () => {
      orphans = [CHUNK];
      sweep = new BucketSweep({
        isAlone: async () => (await bucket.marksBesides('1-5')).length === 0,
        orphansAmong: async (chunks) => {
          if (orphans instanceof Error) throw orphans;
          return orphans.filter((chunk) => chunks.includes(chunk));
        },
      });
      for (const chunk of [CHUNK, OTHER]) await bucket.keep(chunk, BYTES);
    });

    it('go when they were orphans twice in a row, and those of other clusters never', async () => {
      await opened('cold', 'other').keep(CHUNK, BYTES);
      const deleted: number[] = [];
      for (const found of [[CHUNK], [], [CHUNK], new Error('no quorum'), [CHUNK], [CHUNK]]) {
        orphans = found;
        deleted.push(await swept().catch(() => -1));
      }
      expect(deleted).toEqual([0, 0, 0, -1, 0, 1]);
      expect([...server.objects.keys()].sort()).toEqual([
        `c/chunks/${OTHER}`,
        `other/chunks/${CHUNK}`,
      ]);
    });

    it.for(['0', '1-6', '2-7'])(
      'stay beside the mark %s until the bucket is claimed',
      async (other) => {
        await sweep.run(bucket);
        await bucket.mark(other);
        expect(await sweep.run(bucket)).toEqual(KEPT);
        await bucket.claim('1-5');
        expect([await swept(), await swept()]).toEqual([0, 1]);
      },
    );

    it('stay once a copy of the cluster has run beside it, but not after a restart', async () => {
      const peer = 1 as PeerNumber;
      await opened().sign(peer);
      await bucket.sign(peer);
      await bucket.sign(peer);
      await sweep.run(bucket);
      await opened().sign(peer);
      await bucket.sign(peer);
      expect(await sweep.run(bucket)).toEqual(KEPT);
      await bucket.claim('1-5');
      await bucket.sign(peer);
      expect([await swept(), await swept()]).toEqual([0, 1]);
    });

    it('stay when another mark comes during the sweep', async () => {
      await sweep.run(bucket);
      let requests = 0;
      server.behaviour.fault = () => {
        if (++requests === 2) server.objects.set('c/incarnations/0', Buffer.from('\n'));
        return undefined;
      };
      expect(await sweep.run(bucket)).toEqual(KEPT);
      expect(await bucket.has(CHUNK)).toBe(true);
    });
  });
});
