/** Several volumes at one instant, while a program writes to them in turn on three hosts. */

import { once } from 'node:events';
import * as fs from 'node:fs/promises';
import { createServer } from 'node:http';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ClusterClient } from '@holdfast/client';
import { RECEIVING_NAME } from '@holdfast/protocol';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { listDirectory } from '../../packages/dashboard-server/src/snapshot-files.ts';
import { presentOf } from '../../packages/volume-jobs/src/snapshot-hold.ts';
import { connectToCluster } from '../../packages/volume-jobs/src/this-host.ts';
import {
  type LocalCluster,
  type LocalPeer,
  startLocalCluster,
  until,
} from '../demo/local-cluster.ts';
import { AlternatingWriter, isOfOneInstant } from './alternating-writer.ts';
import { AttachingHost } from './attaching-host.ts';
import { RunningCommand } from './held-work.ts';

/** In the order in which they are written. `shop_db` is a block volume. */
const SHOP = ['shop_uploads', 'shop_db', 'shop_log'];
const LONG = { tags: 'long' };

let cluster: LocalCluster;
let blockHost: AttachingHost;
let client: ClusterClient;
beforeAll(async () => {
  cluster = await startLocalCluster({ peers: 3, mounts: false });
  await cluster.untilFormed();
  blockHost = new AttachingHost(cluster.peer(1));
  await Promise.all([cluster.peer(0).startMount(), blockHost.start()]);
  client = await connectToCluster(cluster.peer(0).dataDirectory);
  await client.volumes.create('shop_uploads', {});
  await client.volumes.create('shop_db', { type: 'block', quotaBytes: 2 ** 27 });
  await client.volumes.create('shop_log', {});
  process.env['HOLDFAST_BACKUP_PASSWORD'] = 'secret';
  process.env['HOLDFAST_BACKUP_REPO'] = join(cluster.root, 'repository');
  await holdfast('backup', 'repo', 'init');
});
afterAll(async () => {
  await client?.close();
  await blockHost?.close();
  await cluster?.close();
});

const holdfast = (...args: readonly string[]): Promise<string> => blockHost.peer.holdfast(...args);
const json = async <T>(...args: readonly string[]): Promise<T> =>
  JSON.parse(await holdfast('--json', ...args)) as T;
const inMount = (...names: readonly string[]): string => join(cluster.peer(0).mountPath, ...names);
const snapshotsOf = async (volume: string): Promise<string[]> =>
  (await client.snapshots.list(volume)).map(({ name }) => name);

/** Gives each file volume, which is made if need be, one file with this text. */
async function put(volumes: readonly string[], text: string): Promise<void> {
  for (const volume of volumes) {
    await fs.mkdir(inMount(volume), { recursive: true });
    await fs.writeFile(inMount(volume, 'file'), text);
  }
}

const textsOf = (volumes: readonly string[]): Promise<string[]> =>
  Promise.all(volumes.map((volume) => fs.readFile(inMount(volume, 'file'), 'utf8')));

/** Attaches the block volume, and writes until the result is disposed of. */
async function writing(): Promise<{ writer: AlternatingWriter } & AsyncDisposable> {
  const stack = new AsyncDisposableStack();
  const use = { Name: 'shop_db', ID: 'test' };
  const folders = [
    join(cluster.peer(0).mountPath, 'shop_uploads'),
    await blockHost.docker('Mount', use),
    blockHost.path('shop_log'),
  ];
  stack.defer(async () => {
    await blockHost.docker('Unmount', use);
  });
  const writer = stack.use(new AlternatingWriter(folders.map((folder) => join(folder, 'count'))));
  await writer.goesOn();
  return Object.assign(stack, { writer });
}

/** The sizes of the writer's files in a snapshot. */
function sizesAt(snapshot: string, volumes = SHOP): Promise<number[]> {
  const sizeIn = async (name: string): Promise<number> => {
    const place = { name, snapshot, path: '' };
    const { entries } = await listDirectory(client, place, new AbortController().signal);
    return Number(entries.find((entry) => entry.name === 'count')?.size);
  };
  return Promise.all(volumes.map(sizeIn));
}

describe('a snapshot of a group', () => {
  it('never shows a later write without the earlier one', { tags: 'kernel' }, async () => {
    const [uploads, db] = await Promise.all(SHOP.map((name) => client.volumes.byName(name)));
    expect(uploads?.shard).not.toBe(db?.shard);
    await using shop = await writing();
    // A frozen block volume stops this writer by itself, so the file volumes are also taken alone.
    const files = SHOP.filter((name) => name !== 'shop_db');
    for (const [round, group] of [SHOP, files, SHOP, files, SHOP, files].entries()) {
      await shop.writer.goesOn();
      const before = shop.writer.rounds;
      const taken = await client.snapshots.createGroup(group, `round-${round}`);
      expect(new Set(taken.map(({ timeNs }) => timeNs)).size).toBe(1);
      const sizes = await sizesAt(`round-${round}`, group);
      expect(sizes).toSatisfy(isOfOneInstant);
      expect(Math.min(...sizes)).toBeGreaterThanOrEqual(before);
    }
  });

  it('is refused for bad input, before any volume gets one', LONG, async () => {
    await put(['bad-a', 'bad-b', 'bad-c'], '');
    await client.snapshots.create('bad-b', 'taken');
    const root = presentOf(await client.volumes.byName('bad-c'));
    const mark = { kind: 'directory', mode: 0o700, rdev: 0, target: '', exclusive: true } as const;
    await client
      .fileSystem()
      .create(root, RECEIVING_NAME, mark, { uid: 0, gid: 0, pid: 0, requestId: 0 });
    onTestFinished(async () => {
      await client.volumes.remove('bad-c', { force: true });
    });
    const refusals = {
      'bad-a,nope@s': /there is no volume 'nope'/,
      'bad-a,no*@s': /there is no volume that matches 'no\*'/,
      'bad-a,,bad-b@s': /one comma between them/,
      'bad-a,bad-b@taken': /volume 'bad-b' has a snapshot 'taken' already/,
      'bad-a,bad-b@no/name': /a snapshot's name begins with/,
      'bad-*@s': /a receive into volume 'bad-c' was killed/,
    };
    for (const [text, refusal] of Object.entries(refusals))
      await expect(holdfast('snapshot', 'create', text)).rejects.toThrow(refusal);
    await expect(client.snapshots.createGroup(['bad-a', 'bad-a'], 's')).rejects.toThrow(
      /each volume once/,
    );
    expect(await Promise.all(['bad-a', 'bad-b', 'bad-c'].map(snapshotsOf))).toEqual([
      [],
      ['taken'],
      [],
    ]);
  });

  it('is refused while a block volume cannot be frozen', LONG, async () => {
    await using shop = await writing();
    await blockHost.stopDriver('SIGKILL');
    const [outcome] = await Promise.allSettled([client.snapshots.createGroup(SHOP, 'unfrozen')]);
    await blockHost.startDriver();
    expect(outcome).toMatchObject({
      reason: { message: expect.stringMatching(/h2 has not frozen block volume 'shop_db'/) },
    });
    for (const volume of SHOP) expect(await snapshotsOf(volume)).not.toContain('unfrozen');
    await shop.writer.goesOn();
  });

  it("has a project's own volumes, and changes none on a guess", LONG, async () => {
    await put(['blog_db', 'blog_eu_db', 'site', 'cache'], 'old');
    const containerOf = (project: string, ...names: string[]) => ({
      Labels: { 'com.docker.compose.project': project },
      Mounts: names.map((Name) => ({ Name, Driver: Name === 'cache' ? 'local' : 'holdfast' })),
    });
    let containers = [
      containerOf('blog', 'blog_db', 'site', 'cache'),
      containerOf('blog_eu', 'blog_eu_db'),
    ];
    const socket = join(cluster.root, 'engine.sock');
    const engine = createServer(({ url }, response) => {
      response.end(JSON.stringify(url === '/volumes' ? {} : containers));
    }).listen(socket);
    onTestFinished(() => void engine.close());
    const project = ['@day', '--project', 'blog', '--engine', socket];
    expect(await json('snapshot', 'create', ...project)).toMatchObject({
      snapshots: [{ volume: 'blog_db' }, { volume: 'site' }],
    });
    containers = [];
    for (const command of ['rollback', 'rm'])
      await expect(holdfast('snapshot', command, ...project)).rejects.toThrow(
        /nothing but their names says that blog_db, blog_eu_db belong to 'blog'/,
      );
    await client.call('registry.projects-note', { name: 'blog_db', projects: ['blog'] });
    await expect(holdfast('snapshot', 'rollback', ...project)).rejects.toThrow(
      /such as blog_db,site@day/,
    );
    expect(await json('snapshot', 'rm', 'blog_*,site,cache@day')).toEqual({
      removed: ['blog_db@day', 'site@day'],
    });
  });
});

describe('a rollback of a group', () => {
  it('changes no volume unless all can go back, and can be undone as a group', async () => {
    const both = ['back-a', 'back-b'];
    await put(both, 'old');
    await client.snapshots.createGroup(both, 'old');
    for (const volume of both) await client.snapshots.create(volume, 'apart');
    await put(both, 'new');
    await expect(holdfast('snapshot', 'rollback', 'back-*@apart')).rejects.toThrow(
      /not taken at one instant/,
    );
    await client.volumes.attach('back-b', 'h1');
    await expect(holdfast('snapshot', 'rollback', 'back-*@old')).rejects.toThrow(
      /'back-b' is in use on h1/,
    );
    expect(await textsOf(both)).toEqual(['new', 'new']);

    const { kept } = await json<{ kept: { name: string }[] }>(
      'snapshot',
      'rollback',
      'back-*@old',
      '--force',
    );
    expect(await textsOf(both)).toEqual(['old', 'old']);
    await holdfast('snapshot', 'rollback', `back-a,back-b@${kept[0]?.name}`, '--force');
    expect(await textsOf(both)).toEqual(['new', 'new']);
  });

  it('goes back any number of times', LONG, async () => {
    const both = ['deep-a', 'deep-b'];
    for (let depth = 0; depth < 12; depth++) {
      await put(both, `kept ${depth}`);
      await client.snapshots.createGroup(both, `depth-${depth}`);
      await put(both, 'undone');
      await holdfast('snapshot', 'rollback', `deep-*@depth-${depth}`);
      expect(await textsOf(both)).toEqual([`kept ${depth}`, `kept ${depth}`]);
    }
  });

  it('can be repeated when only some volumes have gone back', LONG, async () => {
    const both = ['again-a', 'again-b'];
    await put(both, 'old');
    await client.snapshots.createGroup(both, 'old');
    await put(both, 'new');
    await client.snapshots.rollBack('again-a', 'old', { force: false });
    await holdfast('snapshot', 'rollback', 'again-*@old');
    expect(await textsOf(both)).toEqual(['old', 'old']);
  });
});

describe('a backup of a group', () => {
  it('is restored as one instant, whatever was backed up later', { tags: 'kernel' }, async () => {
    const project = ['--project', 'shop'];
    {
      await using shop = await writing();
      await holdfast('backup', 'create', ...project, '--engine', '');
      await shop.writer.goesOn();
      await holdfast('backup', 'create', 'shop_log');
    }
    await holdfast('backup', 'restore', 'latest', ...project, '--to', 'copy-*');
    const copies = SHOP.map((name) => `copy-${name}`);
    await client.snapshots.createGroup(copies, 'restored');
    const sizes = await sizesAt('restored', copies);
    expect(sizes).toSatisfy(isOfOneInstant);
    expect(sizes[0]).toBeGreaterThan(0);
  });

  it(
    'is restored over volumes only if all allow it, and goes on where it stopped',
    LONG,
    async () => {
      const both = ['over-a', 'over-b'];
      const restore = (...more: string[]) =>
        holdfast('backup', 'restore', 'latest', '--volume', 'over-*', ...more);
      await put(both, 'first');
      await holdfast('backup', 'create', 'over-*');
      await put(both, 'second');
      const { backups } = await json<{ backups: { id: string }[] }>('backup', 'create', 'over-*');
      for (const volume of both) expect(await snapshotsOf(volume)).toHaveLength(1);
      await holdfast('backup', 'forget', backups[1]?.id ?? '', '--split-groups');
      await put(both, 'the third');

      await expect(restore()).rejects.toThrow(/'over-a' is not empty/);
      await expect(restore('--overwrite')).rejects.toThrow(/give --overwrite --delete/);
      await expect(restore('--size', '1G')).rejects.toThrow(/--size goes with one volume/);
      await expect(restore('--to', '/*')).rejects.toThrow(/is not a volume name/);
      await client.volumes.attach('over-b', 'h1');
      await expect(restore('--overwrite', '--delete')).rejects.toThrow(/'over-b' is in use on h1/);
      await restore('--overwrite', '--delete', '--force', '--dry-run');
      expect(await textsOf(both)).toEqual(['the third', 'the third']);
      const said = await restore('--overwrite', '--delete', '--force');
      expect(await textsOf(both)).toEqual(['first', 'first']);
      const [kept = '', other] = said.match(/before-restore-\S+/g) ?? [];
      expect(other).toBe(kept);
      for (const volume of both) expect((await client.volumes.get(volume))?.mark).toBeUndefined();
      await holdfast('snapshot', 'rollback', `over-*@${kept}`, '--force');
      expect(await textsOf(both)).toEqual(['the third', 'the third']);

      await restore('--to', 'new-*');
      await client.volumes.remove('new-over-b', { force: true });
      expect(await restore('--to', 'new-*')).toMatch(
        /is in new-over-a already\n.* is restored to new-over-b/,
      );
      await put(['new-over-a'], 'changed since');
      await expect(restore('--to', 'new-*')).rejects.toThrow(/'new-over-a' is not empty/);
      await put(['over-c'], '');
      await expect(restore('--overwrite', '--delete')).rejects.toThrow(
        /the group has no backup of over-c/,
      );
    },
  );
});

describe('writers go on, and each group is whole or absent, after kill -9', LONG, () => {
  /** Milliseconds without a write after which the writer is taken to be paused. */
  const PAUSED_MS = 25;

  const killPeer = async (peer: LocalPeer): Promise<() => Promise<void>> => {
    await peer.killNode();
    return async () => {
      peer.startNode();
      await peer.ready();
    };
  };
  /** Each finds its victim, and gives what kills it, which gives what brings it back. */
  const victims: Record<string, () => Promise<() => Promise<() => Promise<void>>>> = {
    'the coordinator': async () => killPeer.bind(null, await cluster.leaderOfShard(0)),
    "the file volume's leader": async () =>
      killPeer.bind(null, await cluster.leaderOf('shop_uploads')),
    "the block volume's leader": async () => killPeer.bind(null, await cluster.leaderOf('shop_db')),
    "a writer's mount daemon": async () => {
      const pid = await cluster.peer(0).mountDaemonPid();
      return async () => {
        process.kill(pid, 'SIGKILL');
        return async () => {};
      };
    },
    'the driver that freezes': async () => async () => {
      await blockHost.stopDriver('SIGKILL');
      await blockHost.startDriver();
      return async () => {};
    },
  };

  /** Resolves to the snapshots with this prefix once all volumes have the same ones, and checks them. */
  async function settled(prefix: string, volumes = SHOP): Promise<string[]> {
    let names: string[] = [];
    await until('all volumes or none have each snapshot', async () => {
      const lists = await Promise.all(volumes.map(snapshotsOf));
      const own = lists.map((list) => list.filter((name) => name.startsWith(prefix)));
      names = own[0] ?? [];
      return own.every((list) => list.join() === names.join());
    });
    for (const name of names) expect(await sizesAt(name, volumes)).toSatisfy(isOfOneInstant);
    return names;
  }

  /** Resolves when the writer has stood still, and then `laterMs` have passed. */
  async function paused(writer: AlternatingWriter, laterMs: number): Promise<void> {
    while (performance.now() - writer.wroteAtMs < PAUSED_MS) await sleep(2);
    await sleep(laterMs);
  }

  it.each(Object.keys(victims))('of %s', async (victim) => {
    await using shop = await writing();
    for (const laterMs of [0, 40, 120]) {
      await cluster.untilSettled();
      const kill = await victims[victim]?.();
      const prefix = `${victim.replaceAll(/\W/g, '-')}-${laterMs}-`;
      const taken: string[] = [];
      const stop = new AbortController();
      const taking = (async () => {
        for (let count = 0; !stop.signal.aborted; count++) {
          const [outcome] = await Promise.allSettled([
            client.snapshots.createGroup(SHOP, prefix + count),
          ]);
          if (outcome.status === 'fulfilled') taken.push(prefix + count);
        }
      })();
      await until('a first group', () => taken.length > 0);
      await paused(shop.writer, laterMs);
      stop.abort();
      const revive = await kill?.();
      await shop.writer.goesOn();
      await taking;
      await revive?.();
      expect(await settled(prefix)).toEqual(expect.arrayContaining(taken));
    }
  });

  it('of the command, and of the peer that it asks', async () => {
    await using shop = await writing();
    for (const laterMs of [0, 40, 120]) {
      await cluster.untilSettled();
      const peer = await cluster.leaderOfShard(0);
      const command = new RunningCommand(
        ['--data', peer.dataDirectory, 'snapshot', 'create', `shop_*@command-${laterMs}`],
        {},
      );
      // Its line of progress.
      await once(command.child.stderr as Readable, 'data');
      await Promise.race([paused(shop.writer, laterMs), command.ended]);
      command.child.kill('SIGKILL');
      const revive = await killPeer(peer);
      await shop.writer.goesOn();
      await revive();
    }
    await settled('command-');
  });

  it('of a whole host that writes', async () => {
    const volumes = ['shop_uploads', 'shop_log'];
    const lost = cluster.peer(2);
    await lost.startMount();
    await using dying = new AlternatingWriter([join(lost.mountPath, 'shop_log', 'other')]);
    await using living = new AlternatingWriter([inMount('shop_uploads', 'count')]);
    await Promise.all([dying.goesOn(), living.goesOn()]);
    const taking = Promise.allSettled([client.snapshots.createGroup(volumes, 'host')]);
    await Promise.all([lost.loseMount(), lost.killNode()]);
    await living.goesOn();
    const [outcome] = await taking;
    await living.goesOn();
    for (const volume of volumes)
      expect((await snapshotsOf(volume)).includes('host')).toBe(outcome.status === 'fulfilled');
    await client.snapshots.createGroup(volumes, 'without-the-host');
  });
});
