// @module-tag long
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import * as fs from 'node:fs/promises';
import { constants } from 'node:os';
import { join } from 'node:path';
import { initRepository, listSnapshots } from '@holdfast/backup';
import { ClusterClient } from '@holdfast/client';
import { DirectorySource } from '@holdfast/file-tree';
import { DirectoryStore } from '@holdfast/object-store';
import { HoldfastError, type VolumeRecord } from '@holdfast/protocol';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { callPlugin } from '../../packages/volume-driver/src/testing/plugin-client.ts';
import { fillVolume } from '../../packages/volume-jobs/src/fill-volume.ts';
import { receiveVolume } from '../../packages/volume-jobs/src/receive/receive-volume.ts';
import { takeOverVolume } from '../../packages/volume-jobs/src/restore/take-over.ts';
import { sendVolume } from '../../packages/volume-jobs/src/send-volume.ts';
import { HeldRun } from '../../packages/volume-jobs/src/worker/held-run.ts';
import { doRun } from '../../packages/volume-jobs/src/worker/runs.ts';
import { LAUNCHER } from '../demo/launcher.ts';
import {
  type LocalCluster,
  type LocalPeer,
  startLocalCluster,
  until,
} from '../demo/local-cluster.ts';
import { makeSampleTree } from '../trees/sample-tree.ts';
import { type Seen, seeTree } from '../trees/whole-tree.ts';
import { codeOf } from './error-code.ts';

interface Named {
  readonly name: string;
}

const NOTHING = (): void => {};
/** Nobody listens to what a job tells, and nobody stops it. */
const UNHEARD = {
  report: NOTHING,
  onDone: NOTHING,
  onExpected: NOTHING,
  onWarning: NOTHING,
  signal: new AbortController().signal,
};

describe('a removed volume', () => {
  let cluster: LocalCluster;
  let driver: ChildProcess;
  let socket: string;
  const at = (host: number, ...names: string[]): string =>
    join(cluster.peer(host).mountPath, ...names);
  const see = (host: number, ...names: string[]): Promise<Map<string, Seen>> =>
    seeTree(new DirectorySource(at(host, ...names)));
  const namesBy = async (...command: string[]): Promise<string[]> => {
    const text = await cluster.peer(0).holdfast('--json', ...command);
    return (JSON.parse(text) as Named[]).map(({ name }) => name);
  };
  /** All that is known of a volume, but for what it and its snapshots take, which changes behind it. */
  const inspect = async (name: string): Promise<unknown> => {
    const text = await cluster.peer(0).holdfast('--json', 'volume', 'inspect', name);
    const known = JSON.parse(text) as { snapshots: readonly Named[] };
    const snapshots = known.snapshots.map((snapshot) => snapshot.name);
    return { ...known, snapshots, usedBytes: 0, usedInodes: 0, load: undefined, tiers: undefined };
  };
  const docker = async (call: string, document: object): Promise<Record<string, unknown>> =>
    (await callPlugin(socket, `/VolumeDriver.${call}`, document)).body;

  /** Has a peer run a command while another is killed, and starts that again. */
  const whileDying = async (dying: LocalPeer, command: readonly string[]): Promise<void> => {
    const [other] = cluster.peers.filter((peer) => peer !== dying);
    const done = other?.holdfast(...command).catch(() => {}); // whether it succeeds is not the question
    await dying.killNode();
    await done;
    dying.startNode();
    await dying.ready();
  };

  beforeAll(async () => {
    cluster = await startLocalCluster({ peers: 3 });
    socket = join(cluster.root, 'driver.sock');
    const { dataDirectory, mountPath } = cluster.peer(0);
    const where = ['--mount-path', mountPath, '--socket', socket, '--engine', ''];
    driver = spawn(LAUNCHER, ['--data', dataDirectory, 'volume-driver', ...where], {
      stdio: 'ignore',
    });
    await until('the driver', () => existsSync(socket));
    await cluster.untilThreeMembers();
  });
  afterAll(async () => {
    driver?.kill('SIGTERM');
    await once(driver, 'exit');
    await cluster?.close();
  });

  it('comes back with every byte, snapshot and setting, also when leaders die in between', async () => {
    const settings = ['--size', '1G', '--snapshot-schedule', '@yearly', '--replicas', '2'];
    await cluster.peer(0).holdfast('volume', 'create', 'v', ...settings);
    await fs.mkdir(at(1, 'v', 'tree'));
    makeSampleTree(at(1, 'v', 'tree'));
    await cluster.peer(0).holdfast('snapshot', 'create', 'v@s');
    await fs.rm(at(1, 'v', 'tree', 'deep'), { recursive: true });
    const before = [await see(1, 'v', 'tree'), await see(1, 'v', '.snapshots', 's')];
    const settingsBefore = await inspect('v');
    // Not synced: the host that holds the volume has yet to send it.
    await fs.writeFile(at(1, 'v', 'last'), 'word');

    await whileDying(await cluster.leaderOfShard(0), ['volume', 'rm', 'v', '--force']);
    await until('it is in one place', async () => {
      const [listed, removed] = [await namesBy('volume', 'ls'), await namesBy('trash', 'ls')];
      expect([...listed, ...removed]).toEqual(['v']);
      if (listed.length > 0) await cluster.peer(0).holdfast('volume', 'rm', 'v', '--force');
      return removed.length > 0;
    });
    for (const host of [0, 1, 2]) {
      expect(await fs.readdir(at(host))).toEqual([]);
      expect(await codeOf(fs.readFile(at(host, 'v', 'last')))).toBe('ENOENT');
    }

    await whileDying(await cluster.leaderOfShard(0), ['trash', 'restore', 'v']);
    await until('it is in one place', async () => {
      const [listed, removed] = [await namesBy('volume', 'ls'), await namesBy('trash', 'ls')];
      expect([...listed, ...removed]).toEqual(['v']);
      if (removed.length > 0) await cluster.peer(0).holdfast('trash', 'restore', 'v');
      return listed.length > 0;
    });
    expect(await inspect('v')).toEqual(settingsBefore);
    for (const host of [0, 1, 2]) {
      expect(await fs.readFile(at(host, 'v', 'last'), 'utf8')).toBe('word');
      const now = [await see(host, 'v', 'tree'), await see(host, 'v', '.snapshots', 's')];
      expect(now).toEqual(before);
    }
  });

  it('is out of sight for Docker, makes way for another one, and its clones go on', async () => {
    expect(await docker('Create', { Name: 'db', Opts: { size: '1G' } })).toEqual({});
    await fs.writeFile(at(0, 'db', 'row'), 'first');
    await cluster.peer(0).holdfast('snapshot', 'create', 'db@s');
    await cluster.peer(0).holdfast('volume', 'create', 'clone', '--from', 'db@s');
    expect(await docker('Remove', { Name: 'db' })).toEqual({});
    expect(await docker('Get', { Name: 'db' })).toMatchObject({ Err: expect.anything() });
    expect(await docker('Mount', { Name: 'db', ID: 'c' })).toMatchObject({
      Err: expect.anything(),
    });
    expect(await fs.readFile(at(2, 'clone', 'row'), 'utf8')).toBe('first');
    await fs.appendFile(at(2, 'clone', 'row'), ' and more');

    expect(await docker('Create', { Name: 'db' })).toEqual({});
    expect(await fs.readdir(at(1, 'db'))).toEqual([]);
    await fs.rmdir(at(1, 'db'));
    expect(await namesBy('trash', 'ls')).toEqual(['db', 'db']);
    expect(await cluster.peer(0).holdfast('trash', 'empty')).toBe('2 volumes deleted for good\n');
    expect(await fs.readFile(at(1, 'clone', 'row'), 'utf8')).toBe('first and more');
  });

  it('comes back without the locks of a program that has ended meanwhile', async () => {
    await fs.mkdir(at(0, 'locked'));
    const lock =
      "import fcntl, sys; f = open(sys.argv[1], 'w'); fcntl.lockf(f, fcntl.LOCK_EX | fcntl.LOCK_NB)";
    const holder = spawn('python3', [
      '-uc',
      `${lock}; print(); sys.stdin.read()`,
      at(1, 'locked', 'f'),
    ]);
    await once(holder.stdout, 'data');
    await cluster.peer(0).holdfast('volume', 'rm', 'locked', '--force');
    await fs.readdir(at(1)); // its host forgets the volume
    holder.stdin.end();
    await once(holder, 'exit');
    await cluster.peer(0).holdfast('trash', 'restore', 'locked');
    expect(await once(spawn('python3', ['-c', lock, at(0, 'locked', 'f')]), 'exit')).toEqual([
      0,
      null,
    ]);
  });

  it('comes back without the open files of a host that was cut off meanwhile', async () => {
    await fs.mkdir(at(1, 'cut'));
    const file = await fs.open(at(1, 'cut', 'f'), 'w');
    const { shard } = (await inspect('cut')) as VolumeRecord;
    await cluster.peer(0).holdfast('volume', 'create', 'beside', '--shard', String(shard));
    await cluster.peer(0).holdfast('volume', 'rm', 'cut', '--force');
    const locked = await fs.open(at(1, 'beside', 'f'), 'w');
    execFileSync('flock', ['0'], { stdio: [locked.fd] });
    await locked.sync();
    const daemon = await cluster.peer(1).mountDaemonPid();
    // The lock is free when the session has ended.
    const script = `kill -STOP ${daemon}; flock "$0" true; kill -CONT ${daemon}`;
    await once(spawn('sh', ['-c', script, at(0, 'beside', 'f')]), 'exit');
    await fs.readdir(at(1, 'beside')).catch(NOTHING); // its host hears of the session's end
    await cluster.peer(0).holdfast('trash', 'restore', 'cut');
    await expect(file.write('late')).rejects.toMatchObject({ errno: -constants.errno.ESTALE });
    await Promise.allSettled([file.close(), locked.close()]);
  });

  it('is not found by its old name on a host that looked away until it came back under another', async () => {
    await fs.mkdir(at(0, 'site'));
    await fs.writeFile(at(1, 'site', 'page'), 'old');
    await fs.readFile(at(2, 'site', 'page'));
    await cluster.peer(0).holdfast('volume', 'rm', 'site', '--force');
    await fs.mkdir(at(0, 'site'));
    await cluster.peer(0).holdfast('trash', 'restore', 'site', '--as', 'former');
    // This host caches the volume again before it hears the old name.
    await fs.readFile(at(2, 'former', 'page'));
    expect(await fs.readdir(at(2, 'site'))).toEqual([]);
    await fs.writeFile(at(1, 'site', 'page'), 'new');
    expect(await fs.readFile(at(0, 'former', 'page'), 'utf8')).toBe('old');
    expect(await fs.readFile(at(0, 'site', 'page'), 'utf8')).toBe('new');
  });

  describe('whose name another volume gets', () => {
    let client: ClusterClient;
    beforeAll(async () => {
      client = await ClusterClient.connect({ dataDirectory: cluster.peer(0).dataDirectory });
    });
    afterAll(() => client?.close());

    const replace = async (name: string): Promise<void> => {
      await client.volumes.remove(name, { force: true });
      await client.volumes.create(name);
    };
    /** Takes a local volume over; `meanwhile` happens once, when the new volume has been made. */
    const takeOver = async (name: string, meanwhile: () => Promise<void>): Promise<void> => {
      const directory = await fs.mkdtemp(join(cluster.root, 'local-'));
      await fs.writeFile(join(directory, 'unwanted'), 'old');
      let looks = 0;
      const localVolume = async (): Promise<string> => {
        if (++looks === 2) await meanwhile();
        return directory;
      };
      const request = { name, localVolume: 'local', policy: {} };
      await takeOverVolume(client, request, { ...UNHEARD, localVolume });
    };

    it('does not have that one rolled back by a receive that fails', async () => {
      const file = (name: string): string => join(cluster.root, name);
      const wishes = { policy: {}, takesPolicy: false, isResumable: false, force: false };
      const receive = (input: string): Promise<unknown> =>
        receiveVolume(client, { volume: 'copy', input: file(input), ...wishes }, UNHEARD);
      await client.volumes.create('sent');
      for (const name of ['a', 'b']) await client.snapshots.create('sent', name);
      const whole = { name: 'sent@a', output: file('a'), isCompressed: false };
      await sendVolume(client, whole, UNHEARD);
      await sendVolume(client, { ...whole, name: 'sent@b', from: 'a', output: file('b') }, UNHEARD);
      await receive('a');
      execFileSync('mkfifo', [file('pipe')]);
      const stalled = receive('pipe').catch((error: unknown) => error);
      const pipe = await fs.open(file('pipe'), 'w');
      await pipe.write((await fs.readFile(file('b'))).subarray(0, -1));
      await until('the receive', async () => (await fs.readdir(at(0, 'copy'))).length > 0);

      await client.volumes.remove('copy', { force: true });
      await receive('a');
      await fs.writeFile(at(0, 'copy', 'work'), 'mine');
      await pipe.close();
      expect(await stalled).toBeInstanceOf(HoldfastError);
      expect(await fs.readdir(at(0, 'copy'))).toEqual(['work']);
    });

    it('does not have that one removed by an import that fails', async () => {
      const filled = fillVolume(client, { name: 'import', policy: {} }, UNHEARD, async () => {
        await replace('import');
        throw new HoldfastError('CORRUPT', 'the archive is cut off');
      });
      await expect(filled).rejects.toThrow('cut off');
      expect(await client.volumes.get('import')).toBeDefined();
    });

    it('does not have that one removed by a take-over that fails', async () => {
      const taken = takeOver('taken', async () => {
        await replace('taken');
        await fs.writeFile(at(0, 'taken', 'work'), 'mine');
      });
      await expect(taken).rejects.toThrow(HoldfastError);
      expect(await fs.readdir(at(0, 'taken'))).toEqual(['work']);
    });

    it('does not have that one filled by a restore that tries again', async () => {
      const outcome = await takeOver('filled', async () => {
        await replace('filled');
        throw new HoldfastError('UNREACHABLE', 'the source is away');
      }).catch((error: unknown) => error);
      expect(await fs.readdir(at(0, 'filled'))).toEqual([]);
      expect(outcome).toBeInstanceOf(HoldfastError);
    });

    it('keeps its scheduled backups, whatever rule that one has', async () => {
      const place = join(cluster.root, 'repository');
      const secrets = { password: 'secret', credentials: {} };
      const cost = { N: 1024, r: 8, p: 1 };
      const opened = await initRepository({ store: new DirectoryStore(place), ...secrets, cost });
      const plain = { hosts: [], verifyParts: 0, credentialNames: [], createdAt: '' };
      const repository = { name: 'r', place, id: opened.config.id, ...plain };
      const backUp = async (of: VolumeRecord, due: string): Promise<void> => {
        const volume = {
          ...of,
          policy: { ...of.policy, backupRepository: 'r', backupKeep: 'last=1' },
        };
        const job = { kind: 'backup', volume: volume.number } as const;
        const order = { job, due, volume, volumes: [], repository, secrets };
        const held = new HeldRun({ renew: async () => [], order, clock: () => 0 });
        // A run asks for the rule again at its end, and this cluster knows neither it nor the repository.
        const asked = vi.spyOn(client.volumes, 'list').mockResolvedValue([volume]);
        await doRun(order, { client, held, ...UNHEARD }).finally(() => held.close());
        asked.mockRestore();
      };
      await backUp(await client.volumes.create('kept'), 'monday');
      await client.volumes.remove('kept', { force: true });
      const next = await client.volumes.create('kept');
      for (const due of ['tuesday', 'wednesday']) await backUp(next, due);
      const left = (await listSnapshots(opened)).map(
        ({ tags }) => tags.join().match(/\w+day/)?.[0],
      );
      expect(left).toEqual(['monday', 'wednesday']);
    });
  });
});
