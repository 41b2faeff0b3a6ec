import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, statfsSync } from 'node:fs';
import { open, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { Acknowledger } from '../applications/processes.ts';
import {
  type LocalCluster,
  type LocalPeer,
  startLocalCluster,
  until,
} from '../demo/local-cluster.ts';
import { AttachingHost } from './attaching-host.ts';
import { fatesOf, forecast } from './what-if.ts';

const WRITER = fileURLToPath(new URL('./acknowledged-writer.ts', import.meta.url));

async function outageSnapshots(peer: LocalPeer, volume: string): Promise<string[]> {
  return (await peer.holdfast('snapshot', 'ls', volume)).match(/holdfast-outage-\d+/g) ?? [];
}

describe('two hosts and a witness, under a writer that notes what was acknowledged', () => {
  let cluster: LocalCluster;
  let [first, second, witness] = [] as unknown as [LocalPeer, LocalPeer, LocalPeer];
  let writer: Acknowledger;
  let round = 0;
  const folder = (peer: LocalPeer): string => join(peer.mountPath, 'v', `round${round}`);

  beforeAll(async () => {
    cluster = await startLocalCluster({ peers: 3, witness: 'h3', mounts: false });
    [first, second, witness] = [cluster.peer(0), cluster.peer(1), cluster.peer(2)];
    await cluster.volume('v');
  });
  afterAll(() => cluster?.close());
  beforeEach(async () => {
    // An earlier test may have ended without the first host.
    if (first.nodePid === undefined) await bringBack(first);
    if (!existsSync(join(first.mountPath, 'v'))) await first.startMount();
    await cluster.untilSettled();
    round++;
    writer = new Acknowledger(process.execPath, [WRITER, folder(first), '--paced']);
  });
  afterEach(() => writer.kill());

  /** Thirty more small synced writes, and three that need chunks. */
  async function writesOn(): Promise<void> {
    writer.child.stdin?.write('\n');
    await writer.atLeast(writer.acknowledged.length + 30);
  }

  /** Kills the second host, and writes on. The first writes may fit into intent logs, and end before it counts as down. */
  async function writesAlone(): Promise<void> {
    await second.killNode();
    await writesOn();
    await until('h2 is down', async () => (await witness.status()).nodes[1]?.state === 'down');
    await writesOn();
  }

  /** All that was acknowledged reads right through a new mount. */
  async function expectComplete(peer: LocalPeer): Promise<void> {
    await peer.startMount();
    const last = writer.acknowledged.length;
    const lines = readFileSync(join(folder(peer), 'log'), 'utf8').split('\n');
    for (let i = 1; i <= last; i++) expect(lines[i - 1]).toBe(`line ${i}`);
    for (let i = 10; i <= last; i += 10) {
      const bytes = readFileSync(join(folder(peer), `file-${i}`));
      expect(bytes.equals(Buffer.alloc(100_000, `${i},`))).toBe(true);
    }
    await peer.stopMount();
  }

  async function reasons(): Promise<string[]> {
    return (await witness.status()).reasons.map(({ code }) => code);
  }

  async function bringBack(peer: LocalPeer, environment = {}): Promise<void> {
    peer.startNode(environment);
    await peer.ready();
  }

  it('goes on with one copy, makes the second one later, and then outlives the other host', async () => {
    await writesOn();
    expect(await first.holdfast('node', 'ls')).toMatch(/h3 +up, witness/);
    await expect(witness.holdfast('disk', 'add', cluster.root, '--class', 'ssd')).rejects.toThrow(
      /h3 is a witness/,
    );
    await writesAlone();
    expect(await reasons()).toContain('copies.single');
    expect(await outageSnapshots(first, 'v')).toHaveLength(1);
    await bringBack(second);
    await cluster.untilSettled();
    await until(
      'the snapshot is gone',
      async () => (await outageSnapshots(first, 'v')).length === 0,
    );
    // The whole host dies, with what its mount had in intent logs only.
    await writesOn();
    const lost = Promise.all([first.loseMount(), first.killNode()]);
    await Promise.all([writer.kill(), lost]);
    await expectComplete(second);
    expect((await witness.status()).nodes[2]?.space?.usedBytes).toBe(0);
  });

  it('loses nothing and goes on when each of the three dies in turn, or one hangs', {
    tags: 'long',
  }, async () => {
    for (const victim of [witness, first, second]) {
      await writesOn();
      await victim.killNode();
      await writesOn();
      await bringBack(victim);
      await cluster.untilSettled();
    }
    // A host that hangs refuses no connection: its copies are waited for in vain.
    process.kill(second.nodePid as number, 'SIGSTOP');
    await writesOn().finally(() => process.kill(second.nodePid as number, 'SIGCONT'));
    await cluster.untilSettled();
    await writer.kill();
    await expectComplete(witness);
    await until('the witness leads nothing', async () =>
      (await first.status()).shards.every(({ leader }) => leader === 1 || leader === 2),
    );
  });

  it('keeps what one host wrote alone when it fails before the other has caught up', {
    tags: 'long',
  }, async () => {
    await writesOn();
    await writesAlone();
    await bringBack(second, { HOLDFAST_REPAIR_RATE: '1K' });
    await until('h2 is up', async () => (await first.status()).nodes[1]?.state === 'up');
    expect(await reasons()).toContain('copies.single');
    // Until h2 has the metadata too, the volume would stand still.
    await expect
      .poll(async () => fatesOf(await forecast(witness, '--without', 'h1')), { interval: 1_000 })
      .toEqual({ v: 'unreadable-data' });
    await first.killNode();
    await writesOn();
    await until('the absent data is reported', async () =>
      (await reasons()).includes('data.absent'),
    );
    await expect(witness.holdfast('node', 'rm', 'h1')).rejects.toThrow(/only copy/);
    await writer.kill();
    await bringBack(first);
    await second.stopNode();
    await bringBack(second);
    await cluster.untilSettled();
    await first.killNode();
    await expectComplete(second);
  });
});

describe('when the host that wrote alone loses its disk', () => {
  const PAGE = 4_096;
  const [old, pages] = [randomBytes(3 * 2 ** 20), randomBytes(200 * PAGE)];
  let cluster: LocalCluster;
  let [first, second] = [] as unknown as [AttachingHost, AttachingHost];

  beforeAll(async () => {
    cluster = await startLocalCluster({ peers: 3, witness: 'h3', mounts: false });
    [first, second] = [new AttachingHost(cluster.peer(0)), new AttachingHost(cluster.peer(1))];
    await cluster.untilSettled();
  });
  afterAll(async () => {
    await Promise.all([first?.close(), second?.close()]);
    await cluster?.close();
  });

  /** As a database does: so fast that the mount would pack the pages into chunks. */
  async function syncPages(path: string, from: number, to: number): Promise<void> {
    await using file = await open(path, 'a');
    for (let page = from; page < to; page++) {
      await file.write(pages, page * PAGE, PAGE);
      await file.datasync();
    }
  }

  async function fixOf(code: string): Promise<string> {
    const find = async () => (await second.peer.status()).reasons.find((one) => one.code === code);
    await until(`the way out of ${code}`, async () => /rollback/.test((await find())?.fix ?? ''));
    return (await find())?.fix ?? '';
  }

  it('the other has all that was synced with two copies, and the status tells the way to it', async () => {
    const holdfast = second.peer.holdfast.bind(second.peer);
    await first.start();
    await first.docker('Create', { Name: 'block', Opts: { type: 'block', size: '256M' } });
    const image = await first.docker('Mount', { Name: 'block', ID: 'c' });
    const roots = [image, await cluster.volume('files')];
    const database = join(await cluster.volume('small'), 'pages');
    for (const root of roots) await writeFile(join(root, 'old'), old, { flush: true });
    for (const volume of ['files', 'small'])
      await first.peer.holdfast('volume', 'set', volume, 'group=shop');
    await syncPages(database, 0, 100);
    // These are still in intent logs when the host dies.
    await Promise.all(roots.map((root) => syncPages(join(root, 'pages'), 0, 100)));

    await second.peer.killNode();
    const overwrite = async (root: string): Promise<void> => {
      await writeFile(join(root, 'old'), '', { flush: true });
      await writeFile(join(root, 'old'), randomBytes(2 ** 20), { flush: true });
    };
    await until('h2 is down', async () => (await first.peer.status()).nodes[1]?.state === 'down');
    await Promise.all(roots.map(overwrite));
    await syncPages(database, 100, 200);
    await first.peer.holdfast('snapshot', 'create', 'files@during');
    await first.peer.holdfast('volume', 'create', 'copy', '--from', 'files@during');
    const { volumes } = await forecast(first.peer, '--without', 'h1');
    expect(volumes[0]?.why).toContain('single copy on h1');
    await first.docker('Unmount', { Name: 'block', ID: 'c' });
    await first.close();
    await first.peer.killNode();

    second.peer.startNode();
    await second.peer.ready();
    const [name] = await outageSnapshots(second.peer, 'files');
    for (const volume of ['block', 'files'])
      expect(await fixOf('data.absent')).toContain(`${volume}@${name}`);
    await holdfast('node', 'rm', 'h1', '--force');
    await cluster.rejoin(first.peer);
    await until('both hosts have all that is left', async () => {
      const { reasons } = await second.peer.status();
      return reasons.every(({ code }) => code === 'data.lost');
    });
    // 'small' has lost nothing, but belongs with 'files'.
    for (const volume of ['files', 'small'])
      expect(await fixOf('data.lost')).toContain(`${volume}@${name}`);

    await second.start();
    expect((await readFile(second.path('small', 'pages'))).equals(pages)).toBe(true);
    for (const volume of ['block', 'files']) {
      const snapshot = `${volume}@${name}`;
      await holdfast('snapshot', 'cp', `${snapshot}/old`, `small:/${volume}`);
      expect((await readFile(second.path('small', volume))).equals(old)).toBe(true);
      const archive = join(cluster.root, `${volume}.tar`);
      await holdfast('volume', 'export', snapshot, '-o', archive);
      expect(execFileSync('tar', ['-tf', archive], { encoding: 'utf8' })).toMatch(/\bold\n/);
      const [kept] =
        /before-rollback-[\w.-]+Z/.exec(await holdfast('snapshot', 'rollback', snapshot)) ?? [];
      const root = await second.docker('Mount', { Name: volume, ID: 'c' });
      expect((await readFile(join(root, 'old'))).equals(old)).toBe(true);
      expect((await readFile(join(root, 'pages'))).equals(pages.subarray(0, 100 * PAGE))).toBe(
        true,
      );
      await writeFile(join(root, 'new'), old, { flush: true });
      await second.docker('Unmount', { Name: volume, ID: 'c' });
      await holdfast('snapshot', 'rm', `${volume}@${kept}`);
    }
    const lost = async () =>
      (await second.peer.status()).reasons.find(({ code }) => code === 'data.lost');
    await expect.poll(lost).toMatchObject({
      message: expect.stringMatching(
        /^[^,]* of snapshots of volume 'files' and of its clone 'copy':/,
      ),
      fix: expect.not.stringContaining('rollback'),
    });
    expect(await outageSnapshots(second.peer, 'small')).toEqual([name]);
    await holdfast('volume', 'rm', 'copy', '--force');
    await holdfast('trash', 'empty', 'copy');
    await expect
      .poll(() => holdfast('--json', 'snapshot', 'ls', 'files'))
      .not.toMatch(/"clones": ?1/);
    await holdfast('snapshot', 'rm', 'files@during');
    await cluster.untilSettled();
  });
});

it('goes on with pages in chunks when the witness is short of space', { tags: 'long' }, async ({
  onTestFinished,
}) => {
  const cluster = await startLocalCluster({ peers: 0, witness: 'h3', mounts: false });
  const disk = join(cluster.root, 'h3', 'data');
  mkdirSync(disk, { recursive: true });
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=1300m', 'tmpfs', disk]);
  onTestFinished(async () => {
    await cluster.stop();
    execFileSync('umount', ['--lazy', disk]);
    await cluster.close();
  });
  await cluster.grow(3);
  await cluster.untilSettled();
  const [first, second] = [cluster.peer(0), cluster.peer(1)];
  const path = join(await cluster.volume('v'), 'pages');
  await second.killNode();
  await until('h2 is down', async () => (await first.status()).nodes[1]?.state === 'down');
  await first.startMount();
  const chunkBytes = async () => (await first.status()).nodes[0]?.space?.usedBytes ?? 0;
  const page = randomBytes(8_192);
  let count = 0;
  const append = async (): Promise<void> => {
    await writeFile(path, page, { flag: 'a', flush: true });
    count++;
  };
  while (count < 100) await append();
  expect(await chunkBytes()).toBe(0);
  const { bavail, bsize } = statfsSync(disk);
  execFileSync('fallocate', ['-l', String(bavail * bsize - 900 * 2 ** 20), join(disk, 'ballast')]);
  await until('a page goes into a chunk', () =>
    append().then(async () => (await chunkBytes()) > 0),
  );
  expect((await readFile(path)).equals(Buffer.alloc(count * page.length, page))).toBe(true);
});
