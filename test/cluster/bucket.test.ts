import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { fixedCredentials, S3Store } from '@holdfast/object-store';
import type { ChunkId } from '@holdfast/protocol';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { unsealChunk } from '../../packages/cold-tier/src/objects/sealed-chunk.ts';
import { authoritySecret } from '../../packages/rpc/src/certificates.ts';
import { lacksConda } from '../../scripts/conda-programs.ts';
import {
  type LocalCluster,
  type LocalPeer,
  startLocalCluster,
  until,
} from '../demo/local-cluster.ts';
import {
  GARAGE,
  MINIO,
  type RealStore,
  type RealStoreKind,
  startRealStore,
} from '../object-stores/real-stores.ts';
import { isAllArchived } from './archived-bytes.ts';
import { type Ended, holdfast } from './command-line.ts';

const MIB = 2 ** 20;
const PLANTED = 'planted content';

/** Three peers and a real store. Only the first peer is mounted, so that a read on another meets no cache. */
class Site {
  cluster!: LocalCluster;
  store!: RealStore;
  objects!: S3Store;

  constructor(kind: RealStoreKind, peerVariables: Record<string, string> = {}, peers = 3) {
    const lack = lacksConda(kind.conda);
    beforeEach((context) => context.skip(lack !== undefined, lack));
    beforeAll(async () => {
      if (lack !== undefined) return;
      Object.assign(process.env, peerVariables);
      this.store = await startRealStore(kind);
      this.cluster = await startLocalCluster({ peers, mounts: false });
      await this.cluster.peer(0).startMount();
      const surroundings = { nowMs: Date.now, random: Math.random, sleep: async () => {} };
      this.objects = new S3Store({
        ...this.store,
        credentials: fixedCredentials(this.store.keys),
        surroundings,
      });
    });
    afterAll(async () => {
      await this.cluster?.close();
      await this.store?.close();
    });
  }

  run(...args: string[]): Promise<Ended> {
    return holdfast(['--data', this.cluster.peer(0).dataDirectory, ...args], this.store.env);
  }

  async done(...args: string[]): Promise<string> {
    const { status, stdout, stderr } = await this.run(...args);
    if (status !== 0) throw new Error(`holdfast ${args.join(' ')}: ${stdout}${stderr}`);
    return stdout;
  }

  write(path: string, bytes: Buffer): Buffer {
    writeFileSync(join(this.cluster.peer(0).mountPath, path), bytes, { flush: true });
    return bytes;
  }

  /** Resolves when the stubs of each peer stand for so many bytes. */
  untilArchived(bytes: number, peers = 3): Promise<void> {
    return until(`${bytes} archived bytes on each peer`, async () => {
      const { nodes } = await this.cluster.peer(0).status();
      return (
        nodes.filter(({ disks }) => isAllArchived(disks?.[0]?.archivedBytes, bytes)).length ===
        peers
      );
    });
  }

  async keys(): Promise<string[]> {
    const keys: string[] = [];
    for await (const { key } of this.objects.list('')) if (key.includes('/chunks/')) keys.push(key);
    return keys.sort();
  }

  /** Works with a mount that has cached nothing. */
  async mounted(
    peer: LocalPeer,
    work: (read: (path: string) => Promise<Buffer>) => Promise<void>,
  ): Promise<void> {
    await peer.startMount();
    try {
      await work((path) => readFile(join(peer.mountPath, path)));
    } finally {
      await peer.stopMount();
    }
  }
}

describe('a volume with archive-after', () => {
  const site = new Site(GARAGE);
  let [old, now, other] = [Buffer.alloc(0), Buffer.alloc(0), Buffer.alloc(0)] as [
    Buffer,
    Buffer,
    Buffer,
  ];

  it('moves unused data to the bucket, encrypted, and reads as before, in snapshots and clones too', async () => {
    expect((await site.run('volume', 'create', 'v', '--archive-after', '1s')).stderr).toContain(
      'needs a bucket',
    );
    await site.done('bucket', 'set', `${site.store.place}/cold`);
    await site.done('volume', 'create', 'v', '--archive-after', '1s');
    await site.done('volume', 'create', 'other');
    other = site.write('other/file', randomBytes(MIB));
    old = site.write('v/file', Buffer.alloc(2 * MIB, PLANTED));
    await site.done('snapshot', 'create', 'v@old');
    await site.done('volume', 'create', 'clone', '--from', 'v@old');
    now = site.write('v/file', randomBytes(3 * MIB));
    await site.untilArchived(5 * MIB);
    for (const key of await site.keys())
      expect(Buffer.from(await site.objects.get(key)).includes(PLANTED)).toBe(false);
    expect(await site.done('volume', 'inspect', 'v')).toMatch(/(15|14\.\d+) MiB archived/);
    expect(await site.done('df')).toMatch(/(15|14\.\d+) MiB archived/);
    await site.mounted(site.cluster.peer(1), async (read) => {
      expect((await read('v/file')).equals(now)).toBe(true);
      expect((await read('v/.snapshots/old/file')).equals(old)).toBe(true);
      expect((await read('clone/file')).equals(old)).toBe(true);
    });
    expect((await site.run('bucket', 'rm')).stderr).toContain('only in the bucket');
  });

  it('is sealed by a new key once the authority was replaced, and old objects still read', {
    tags: 'long',
  }, async () => {
    const oldKey = readFileSync(
      join(site.cluster.peer(0).dataDirectory, 'identity/ca-key.pem'),
      'utf8',
    );
    const opensWithOldKey = async (key: string): Promise<boolean> => {
      const secret = authoritySecret({ key: oldKey }, 'archive');
      const object = await site.objects.get(key);
      return (await unsealChunk(basename(key) as ChunkId, object, secret)) !== undefined;
    };
    const before = await site.keys();
    await site.done('cluster', 'replace-authority', '--yes');
    const later = site.write('v/later', randomBytes(MIB));
    await site.untilArchived(6 * MIB);
    for (const key of await site.keys())
      expect(await opensWithOldKey(key), key).toBe(before.includes(key));
    for (const peer of site.cluster.peers) await peer.stopNode();
    for (const peer of site.cluster.peers) peer.startNode();
    await Promise.all(site.cluster.peers.map((peer) => peer.ready()));
    await site.mounted(site.cluster.peer(2), async (read) => {
      expect((await read('v/file')).equals(now)).toBe(true);
      expect((await read('v/later')).equals(later)).toBe(true);
    });
  });

  it('gets another bucket only when that has all objects', async () => {
    const copy = async (key: string): Promise<unknown> =>
      site.objects.put(key.replace(/^cold/, 'moved'), await site.objects.get(key));
    const [last = '', ...others] = await site.keys();
    for (const key of others) await copy(key);
    const set = ['bucket', 'set', `${site.store.place}/moved`];
    expect((await site.run(...set)).stderr).toContain('lacks 1 object of archived data');
    await copy(last);
    await site.done(...set);
  });

  it('fails those reads without the bucket, says why, and does all else', {
    tags: 'long',
  }, async () => {
    await site.store.stop();
    // They have the chunks in memory, and must know the bucket without being told again.
    for (const peer of site.cluster.peers) {
      await peer.stopNode();
      peer.startNode();
      await peer.ready();
    }
    const peer = site.cluster.peer(2);
    await site.mounted(peer, async (read) => {
      await expect(read('v/file')).rejects.toMatchObject({ code: 'EIO' });
      expect(peer.log('mount')).toContain('cannot be used');
      expect((await read('other/file')).equals(other)).toBe(true);
      const fresh = site.write('v/fresh', randomBytes(MIB));
      expect((await read('v/fresh')).equals(fresh)).toBe(true);
      expect(await site.done('status')).toMatch(
        /bucket\.failing: on .*the bucket s3:\S+ cannot be used/,
      );
      expect((await site.run('fsck', 'v')).stdout).toContain('archived data not checked');
      await site.store.start();
      await site.untilArchived(7 * MIB);
      expect((await read('v/file')).equals(now)).toBe(true);
    });
    await site.cluster.untilSettled();
  });

  it('gets all back with none, and then needs the bucket no more', async () => {
    for (const name of ['v', 'clone']) await site.done('volume', 'set', name, 'archive-after=none');
    await site.untilArchived(0);
    await site.done('bucket', 'rm');
    await site.store.stop();
    expect(await site.done('fsck', '--read-data')).toContain('Nothing is wrong');
  });
});

describe('a copy of a cluster that runs while the original is down', () => {
  const site = new Site(GARAGE, { HOLDFAST_ORPHAN_AGE: '2s' }, 1);

  it('deletes no object, and says so, while the original does after a restart', async () => {
    const peer = site.cluster.peer(0);
    const [data, aside] = [peer.dataDirectory, `${peer.dataDirectory}.original`];
    const restart = async (meanwhile = (): void => {}): Promise<void> => {
      await peer.stopNode();
      meanwhile();
      peer.startNode();
      await peer.ready();
    };
    await site.done('bucket', 'set', site.store.place);
    for (const name of ['a', 'b']) {
      await site.done('volume', 'create', name, '--archive-after', '1s');
      site.write(`${name}/file`, randomBytes(MIB));
    }
    await site.untilArchived(2 * MIB, 1);
    await peer.stopMount();
    const all = await site.keys();
    await restart();
    await site.done('volume', 'rm', 'a', '--force');
    await site.done('trash', 'empty', 'a');
    await until('the sweep', async () => (await site.keys()).length < all.length);

    await restart(() => {
      renameSync(data, aside);
      execFileSync('cp', ['-a', aside, data]);
    });
    await site.done('volume', 'rm', 'b', '--force');
    await site.done('trash', 'empty', 'b');
    await until('three sweeps', async () => peer.log('node').split('bucket.unclaimed').length > 3);
    expect((await site.run('status')).stdout).toMatch(/bucket\.unclaimed: .* copy/);

    await restart(() => {
      rmSync(data, { recursive: true });
      renameSync(aside, data);
    });
    expect(await site.done('fsck', '--read-data', 'b')).toContain('Nothing is wrong');
  });
});

describe('archived data', { tags: 'long' }, () => {
  const site = new Site(MINIO, { HOLDFAST_ORPHAN_AGE: '5s', HOLDFAST_WARM_AFTER: '1s' });
  const files = { kept: randomBytes(2 * MIB), removed: randomBytes(MIB), lost: randomBytes(MIB) };
  const keysOf: Record<string, string[]> = {};

  it('loses its objects only when neither file nor snapshot shows it', async () => {
    expect((await site.run('bucket', 'set', `${site.store.place}-not`)).stderr).toContain(
      'NoSuchBucket',
    );
    await site.done('bucket', 'set', site.store.place);
    await site.done('volume', 'create', 'v', '--archive-after', '1s');
    let bytes = 0;
    for (const [name, content] of Object.entries(files)) {
      const before = await site.keys();
      bytes += site.write(`v/${name}`, content).length;
      await site.untilArchived(bytes);
      keysOf[name] = (await site.keys()).filter((key) => !before.includes(key));
      if (name === 'kept') await site.done('snapshot', 'create', 'v@old');
    }
    expect((await site.run('bucket', 'set', `${site.store.place}/elsewhere`)).stderr).toContain(
      'copy all objects',
    );
    for (const name of ['kept', 'removed']) rmSync(join(site.cluster.peer(0).mountPath, 'v', name));
    await expect
      .poll(() => site.keys())
      .toEqual(['kept', 'lost'].flatMap((name) => keysOf[name] ?? []).sort());
    expect(await site.done('fsck', '--read-data')).toContain('Nothing is wrong');
  });

  it('gets its stubs back on a host that has lost its disk', async () => {
    await site.cluster.rejoin(site.cluster.peer(2));
    await site.untilArchived(3 * MIB);
    await site.cluster.untilSettled();
  });

  it('is named by fsck when its object is damaged or missing', async () => {
    const [key = ''] = keysOf['lost'] ?? [];
    const object = await site.objects.get(key);
    await site.objects.delete(key);
    expect((await site.run('fsck')).stdout).toMatch(/\/lost: .* cannot be read/);
    await site.objects.put(key, randomBytes(object.length));
    expect((await site.run('fsck', '--read-data')).stdout).toMatch(/\/lost: .* cannot be read/);
    await site.objects.delete(key);
    await site.objects.put(key, object);
    await site.done('fsck', '--read-data');
  });

  it('is exported without a cluster, and named without the bucket', async () => {
    await site.cluster.stop();
    const [tar, { dataDirectory }] = [join(site.cluster.root, 'v.tar'), site.cluster.peer(2)];
    await site.done('volume', 'export', 'v@old', '--offline', dataDirectory, '-o', tar);
    expect(
      execFileSync('tar', ['-xOf', tar, './kept'], { maxBuffer: 4 * MIB }).equals(files.kept),
    ).toBe(true);
    await site.store.stop();
    const without = await site.run(
      'volume',
      'export',
      'v',
      '--offline',
      dataDirectory,
      '-o',
      `${tar}2.tar`,
    );
    expect(without.status).toBe(1);
    expect(without.stdout + without.stderr).toMatch(/"\/lost" left out.*cannot be used/s);
  });

  it('outlasts a recovery, which needs no bucket, and comes back when it is read again and again', async () => {
    const peer = site.cluster.peer(0);
    peer.startNode();
    await until('the peer', () =>
      peer.status().then(
        () => true,
        () => false,
      ),
    );
    await site.run('cluster', 'recover', '--yes');
    await peer.ready();
    await site.store.start();
    await site.done('volume', 'set', 'v', 'archive-after=1d');
    await peer.startMount();
    expect(readFileSync(join(peer.mountPath, 'v/.snapshots/old/kept')).equals(files.kept)).toBe(
      true,
    );
    await until('the return of what is read', async () => {
      const path = join(peer.mountPath, 'v/lost');
      expect(
        execFileSync('dd', [`if=${path}`, 'iflag=direct', 'bs=1M', 'status=none'], {
          maxBuffer: 4 * MIB,
        }).equals(files.lost),
      ).toBe(true);
      const { nodes } = await peer.status();
      return nodes.some(({ disks }) => isAllArchived(disks?.[0]?.archivedBytes, 2 * MIB));
    });
  });

  it('loses no object after that recovery until the bucket is claimed', async () => {
    const [peer, before] = [site.cluster.peer(0), await site.keys()];
    const refusals = () => peer.log('node').split('bucket.unclaimed').length;
    await site.done('snapshot', 'rm', 'v@old');
    const seen = refusals();
    await until('three sweeps', async () => refusals() >= seen + 3);
    expect(await site.keys()).toEqual(before);
    await site.done('bucket', 'claim');
    await expect.poll(() => site.keys()).toEqual(keysOf['lost']);
  });
});
