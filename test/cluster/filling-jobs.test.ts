// @module-tag long
import { existsSync } from 'node:fs';
import { link, mkdir, readdir, readFile, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { backup, initRepository, type Repository } from '@holdfast/backup';
import { ClusterClient } from '@holdfast/client';
import { DirectorySource } from '@holdfast/file-tree';
import { DirectoryStore } from '@holdfast/object-store';
import { codeOf, HoldfastError } from '@holdfast/protocol';
import { afterAll, afterEach, beforeAll, expect, it, vi } from 'vitest';
import { Session } from '../../packages/client/src/session/session.ts';
import { hostMounts } from '../../packages/host/src/mounts/host-mounts.ts';
import {
  type RestoreRequest,
  restoreIntoVolume,
  restoreToVolume,
} from '../../packages/volume-jobs/src/backup/backup-volume.ts';
import { receiveVolume } from '../../packages/volume-jobs/src/receive/receive-volume.ts';
import { marksOfGroup } from '../../packages/volume-jobs/src/restore/marks.ts';
import { sendVolume } from '../../packages/volume-jobs/src/send-volume.ts';
import {
  copyFromSnapshot,
  parseCopyDestination,
  parseCopySource,
} from '../../packages/volume-jobs/src/snapshot-copy.ts';
import { presentOf } from '../../packages/volume-jobs/src/snapshot-hold.ts';
import { type LocalCluster, startLocalCluster } from '../demo/local-cluster.ts';
import { endSession } from './end-session.ts';

const NAMES = Array.from({ length: 300 }, (_, index) => `file-${index}`);
const { signal } = new AbortController();
const report = { onDone() {}, onExpected() {}, onProgress() {}, onWarning() {}, signal };

let cluster: LocalCluster;
let client: ClusterClient;
let repository: Repository;
let many: Source;
let one: Source;

/** A volume with the snapshots `empty` and `full`, and a backup of the latter. */
interface Source {
  readonly name: string;
  readonly backedUp: RestoreRequest;
}

const at = (...names: string[]): string => join(cluster.peer(0).mountPath, ...names);
const contentsOf = (volume: string, names = NAMES): Promise<string[]> =>
  Promise.all(names.map((name) => readFile(at(volume, 'files', name), 'utf8')));

/** Each command has a client of its own, which knows nothing of the holds and losses of the last one. */
async function reconnect(): Promise<void> {
  await client?.close();
  client = await ClusterClient.connect({ dataDirectory: cluster.peer(0).dataDirectory });
}

async function makeSource(name: string, files: readonly string[]): Promise<Source> {
  await client.volumes.create(name, {});
  await client.snapshots.create(name, 'empty');
  await mkdir(at(name, 'files'));
  for (const file of files) await writeFile(at(name, 'files', file), file);
  await client.snapshots.create(name, 'full');
  const source = new DirectorySource(at(name));
  const { snapshot } = await backup(repository, { source, path: `/${name}` });
  return { name, backedUp: { snapshot, isExact: false, lockWaitMs: 0 } };
}

beforeAll(async () => {
  cluster = await startLocalCluster({ peers: 1 });
  await reconnect();
  const store = new DirectoryStore(join(cluster.root, 'repository'));
  repository = await initRepository({ store, password: 'secret', cost: { N: 1024, r: 8, p: 1 } });
  many = await makeSource('many', NAMES);
  one = await makeSource('one', ['only']);
});
afterEach(() => vi.restoreAllMocks());
afterAll(async () => {
  await client?.close();
  await cluster?.close();
});

async function restore(name: string, { backedUp } = many): Promise<void> {
  const request = { ...backedUp, name, policy: {}, withPolicy: false, isForNew: false };
  await restoreToVolume(client, repository, request, report);
}

async function stream(volume: string, sent: { name: string; from?: string }): Promise<void> {
  const input = join(cluster.root, `${sent.name}-since-${sent.from}`);
  if (!existsSync(input))
    await sendVolume(client, { ...sent, output: input, isCompressed: false }, report);
  const how = { policy: {}, takesPolicy: false, isResumable: true, force: false };
  await receiveVolume(client, { volume, input, ...how }, report);
}

const JOBS: Record<string, (volume: string, source: Source) => Promise<unknown>> = {
  restore,
  'restore-over': (volume, { backedUp }) => {
    const request = { ...backedUp, volume, names: [], force: false, overwrite: 'always' } as const;
    return restoreIntoVolume(client, repository, request, report);
  },
  receive: (volume, { name }) => stream(volume, { name: `${name}@full` }),
  'receive-change': (volume, { name }) => stream(volume, { name: `${name}@full`, from: 'empty' }),
  copy: (volume, { name }) => {
    const from = parseCopySource(`${name}@full/files`);
    const to = parseCopyDestination(`${volume}:/`);
    return copyFromSnapshot(client, { from, to, overwrite: true }, report);
  },
};

async function makeTarget(volume: string, { name }: Source): Promise<void> {
  await client.volumes.create(volume, {});
  if (!volume.startsWith('receive-change')) return;
  await stream(volume, { name: `${name}@empty` });
  await reconnect();
}

it.each(Object.entries(JOBS))('%s sends its changes in batches', async (volume, job) => {
  await makeTarget(volume, many);
  const execute = vi.spyOn(Session.prototype, 'execute');
  await job(volume, many);
  const batches = execute.mock.calls.flatMap(([, sent]) =>
    sent.op === 'batch' ? sent.steps.length : [],
  );
  expect(Math.max(...batches)).toBeGreaterThan(1);
  expect(await contentsOf(volume)).toEqual(NAMES);
});

it('says what to do when a forced receive would roll its own input away', async () => {
  await makeSource('long', []);
  await writeFile(at('long', 'file'), Buffer.alloc(3 * 2 ** 20, 'x'));
  await client.snapshots.create('long', 'later');
  await stream('inside', { name: 'long@full' });
  const input = at('inside', 'stream');
  const sent = { name: 'long@later', from: 'full', output: input, isCompressed: false };
  await sendVolume(client, sent, report);
  const how = { policy: {}, takesPolicy: false, isResumable: false, force: true };
  await expect(receiveVolume(client, { volume: 'inside', input, ...how }, report)).rejects.toThrow(
    'move it out of the volume first',
  );
});

/**
 * Does work, and ends its session right after its `count`th command. Answers the code that it failed with, `done`, or
 * `undisturbed` when it had fewer commands.
 */
async function loseSessionIn(work: () => Promise<unknown>, count: number): Promise<unknown> {
  const execute = Reflect.get(Session.prototype, 'execute');
  let left = count;
  let ended: Promise<void> | undefined;
  const spy = vi.spyOn(Session.prototype, 'execute');
  spy.mockImplementation(async function (this: Session, ...call) {
    const answer = await execute.apply(this, call);
    if (--left !== 0) return answer;
    ended = endSession(this, call[0].shard);
    await ended;
    return answer;
  });
  const outcome = await work().then(() => 'done', codeOf);
  left = 0;
  spy.mockRestore();
  await ended;
  return ended === undefined && outcome === 'done' ? 'undisturbed' : outcome;
}

it.each(Object.entries(JOBS))('%s may lose its session after any command', async (kind, job) => {
  const outcomes = new Set<unknown>();
  for (let count = 1; !outcomes.has('undisturbed'); count++) {
    const volume = `${kind}-${count}`;
    await makeTarget(volume, one);
    const outcome = await loseSessionIn(() => job(volume, one), count);
    expect(outcome, volume).toBeOneOf(['SESSION_EXPIRED', 'done', 'undisturbed']);
    outcomes.add(outcome);
    await reconnect();
    // A restore that has lost only the answer to its last command would find the volume not empty.
    const isWhole = kind === 'restore' && (await readdir(at(volume))).join() === 'files';
    if (outcome === 'SESSION_EXPIRED' && !isWhole) await job(volume, one);
    expect(await contentsOf(volume, ['only'])).toEqual(['only']);
  }
  expect(outcomes).toContain('SESSION_EXPIRED');
});

it('goes on with a restore that has lost a batch, and trusts no file without its bytes', async () => {
  const fileSystem = client.fileSystem();
  const write = fileSystem.write.bind(fileSystem);
  const writes = vi.spyOn(fileSystem, 'write').mockImplementation(async (...call) => {
    if (writes.mock.calls.length !== NAMES.length) return write(...call);
    // The last file is committed without bytes, and the restore is told that they are written.
    const [node, , , , context] = call;
    const sync = () => fileSystem.sync(node, { dataOnly: false }, context);
    await sync();
    const outage = vi.spyOn(Session.prototype, 'execute');
    outage.mockRejectedValue(new HoldfastError('NO_QUORUM'));
    const answer = await write(...call);
    await sync().catch(() => {});
    outage.mockRestore();
    return answer;
  });
  await expect(restore('resumed')).rejects.toThrow(/the same command goes on/);
  vi.restoreAllMocks();
  await restore('resumed');
  expect(await contentsOf('resumed')).toEqual(NAMES);
});

it.each(['restore', 'restore-over', 'receive'])(
  '%s fits whatever the quota is, which holds again afterwards',
  async (kind) => {
    const volume = `${kind}-tight`;
    await client.volumes.create(volume, { quotaInodes: 1 });
    await JOBS[kind]!(volume, many);
    const context = { uid: 0, gid: 0, pid: 0, requestId: 0 };
    const root = presentOf(await client.volumes.byName(volume));
    const made = client
      .fileSystem()
      .create(
        root,
        'more',
        { kind: 'directory', mode: 0o755, rdev: 0, target: '', exclusive: true },
        context,
      );
    await expect(made).rejects.toMatchObject({ code: 'EDQUOT' });
    expect(await contentsOf(volume)).toEqual(NAMES);
  },
);

it('names the snapshot to go back to when a restore over a volume is stopped', async () => {
  await client.volumes.create('stopped', {});
  const stop = new AbortController();
  const onProgress = (): void => stop.abort(new HoldfastError('EINTR', 'stopped'));
  const request = { ...many.backedUp, volume: 'stopped', names: [], force: false };
  await expect(
    restoreIntoVolume(client, repository, request, { ...report, onProgress, signal: stop.signal }),
  ).rejects.toThrow(/^stopped; .* kept as stopped@before-restore-/);
});

it('links names that are restored into a directory to each other, not to files outside', async () => {
  await client.volumes.create('linked', {});
  await mkdir(at('linked', 'below'));
  await writeFile(at('linked', 'a'), 'then');
  await link(at('linked', 'a'), at('linked', 'below', 'b'));
  const source = new DirectorySource(at('linked'));
  const { snapshot } = await backup(repository, { source, path: '/linked' });
  await writeFile(at('linked', 'a'), 'now');
  const names = ['old', 'copy'];
  const request = { ...one.backedUp, snapshot, volume: 'linked', names, force: false };
  await restoreIntoVolume(client, repository, request, report);
  expect(await readFile(at('linked', ...names, 'below', 'b'), 'utf8')).toBe('then');
  expect(await stat(at('linked', ...names, 'a'))).toMatchObject({ nlink: 2 });
});

it('keeps a file of a private directory private in a directory that is made for it', async () => {
  await client.volumes.create('private', {});
  await mkdir(at('private', 'keys'), 0o710);
  await writeFile(at('private', 'keys', 'key'), 'secret');
  const source = new DirectorySource(at('private'));
  const { snapshot } = await backup(repository, { source, path: '/private' });
  const to = { volume: 'private', names: ['found'], force: false };
  await restoreIntoVolume(
    client,
    repository,
    { ...one.backedUp, snapshot, path: 'keys/key', ...to },
    report,
  );
  expect((await stat(at('private', 'found'))).mode & 0o777).toBe(0o710);
});

it.each(['file', 'block'] as const)(
  'marks a %s volume that a stopped restore has partly overwritten, until that is mended',
  async (type) => {
    const volume = `half-${type}`;
    await client.volumes.create(volume, { type, quotaBytes: 64 * 2 ** 20 });
    const mounts = hostMounts(cluster.peer(0).dataDirectory);
    const request = {
      ...one.backedUp,
      volume,
      names: [],
      force: false,
      overwrite: 'always',
      mounts,
    } as const;
    const markOf = async () => (await client.volumes.get(volume))?.mark;
    const interrupt = async () => {
      const onProgress = (): never => {
        throw new HoldfastError('EINTR', 'stopped');
      };
      const stopped = restoreIntoVolume(client, repository, request, { ...report, onProgress });
      await expect(stopped).rejects.toThrow('stopped');
      return (await markOf())?.kept ?? 'no mark';
    };
    const kept = await interrupt();
    await expect(client.snapshots.create(volume, 'half')).rejects.toThrow('partly overwritten');
    expect(await interrupt()).toBe(kept);
    await restoreIntoVolume(client, repository, { ...request, names: ['aside'] }, report);
    expect(await markOf()).toMatchObject({ kept });
    await cluster.peer(0).holdfast('snapshot', 'rollback', `${volume}@${kept}`);
    await reconnect();
    expect(await markOf()).toBeUndefined();

    expect(await interrupt()).toMatch(/^before-restore-/);
    await restoreIntoVolume(client, repository, request, report);
    expect(await markOf()).toBeUndefined();
  },
);

it('marks all volumes of a group from the first change until the last is restored', async () => {
  const all = ['pair-a', 'pair-b'];
  for (const name of all) await client.volumes.create(name, {});
  const keptOfEach = () =>
    Promise.all(all.map(async (name) => (await client.volumes.get(name))?.mark?.kept));
  const restoreGroup = async (volumes: readonly string[]) => {
    const marks = await marksOfGroup(client, { all, overwritten: all });
    const how = { names: [], force: false, overwrite: 'always', isExact: true, marks } as const;
    for (const volume of volumes)
      await restoreIntoVolume(client, repository, { ...one.backedUp, ...how, volume }, report);
    return marks;
  };
  const { keptAs = 'none' } = await restoreGroup(['pair-a']);
  expect(await keptOfEach()).toEqual([keptAs, keptAs]);
  const again = await restoreGroup(all);
  expect(await keptOfEach()).toEqual([keptAs, keptAs]);
  await again.finish();
  expect(await keptOfEach()).toEqual([undefined, undefined]);
});
