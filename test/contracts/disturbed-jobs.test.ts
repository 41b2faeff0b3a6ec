/** Jobs whose snapshot or volume is changed by somebody else while they work. */
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { initRepository } from '@holdfast/backup';
import { ClusterClient } from '@holdfast/client';
import { VolumeCopyPlace, VolumeSource, VolumeStage } from '@holdfast/file-tree';
import { HoldfastError } from '@holdfast/protocol';
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { MemoryStore } from '../../packages/backup/src/testing/memory-store.ts';
import { CONTEXT, FILE } from '../../packages/client/src/snapshots/test-world.ts';
import { TestCluster } from '../../packages/node/src/testing/peers.ts';
import { exportVolume } from '../../packages/volume-jobs/src/archive-volume.ts';
import { noteBackup } from '../../packages/volume-jobs/src/backup/backup-reports.ts';
import {
  backupVolume,
  restoreToDirectory,
  restoreToVolume,
} from '../../packages/volume-jobs/src/backup/backup-volume.ts';
import { fillOrGoOn } from '../../packages/volume-jobs/src/fill-volume.ts';
import { ReceiveHold } from '../../packages/volume-jobs/src/receive/hold.ts';
import { receiveVolume } from '../../packages/volume-jobs/src/receive/receive-volume.ts';
import { restoreOver } from '../../packages/volume-jobs/src/restore/restore-over.ts';
import { takeOverVolume } from '../../packages/volume-jobs/src/restore/take-over.ts';
import { restoreClaimed } from '../../packages/volume-jobs/src/restore/volume-restorer.ts';
import { sendVolume } from '../../packages/volume-jobs/src/send-volume.ts';
import {
  copyFromSnapshot,
  parseCopyDestination,
  parseCopySource,
} from '../../packages/volume-jobs/src/snapshot-copy.ts';
import { presentOf } from '../../packages/volume-jobs/src/snapshot-hold.ts';
import { connectToCluster } from '../../packages/volume-jobs/src/this-host.ts';

const { signal } = new AbortController();
const REPORT = { onExpected() {}, onProgress() {}, onDone() {}, onWarning() {}, signal };
const BACKUP = { volume: 'v', tags: [], isForced: false, lockWaitMs: 0 };
const DIRECTORY = { ...FILE, kind: 'directory' } as const;

let cluster: TestCluster;
let client: ClusterClient;
let admin: ClusterClient;
let scratch: string;

beforeAll(async () => {
  cluster = await TestCluster.begin();
});
afterAll(() => cluster.close());

// The snapshot v@s has the file d/f.
beforeEach(async () => {
  scratch = mkdtempSync(join(tmpdir(), 'holdfast-jobs-'));
  client = await ClusterClient.connect({ dataDirectory: cluster.data('n1') });
  admin = await ClusterClient.connect({ dataDirectory: cluster.data('n1') });
  const fileSystem = admin.fileSystem();
  const root = presentOf(await admin.volumes.create('v'));
  const directory = await fileSystem.create(root, 'd', DIRECTORY, CONTEXT);
  const { node } = await fileSystem.create(directory.node, 'f', FILE, CONTEXT);
  await fileSystem.write(node, 0, Buffer.of(1), { append: false, killPrivileges: false }, CONTEXT);
  await admin.snapshots.create('v', 's');
  return async () => {
    await client.close();
    for (const volume of await admin.volumes.list())
      await admin.volumes.remove(volume, { force: true });
    await admin.close();
    rmSync(scratch, { recursive: true });
  };
});

/** Lets something happen just before the next call of a method. */
function before<Name extends string>(
  owner: Record<NoInfer<Name>, (...call: never[]) => unknown>,
  name: Name,
  happen: () => Promise<unknown>,
): void {
  const method = owner[name];
  owner[name] = async function (this: unknown, ...call) {
    owner[name] = method;
    await happen();
    return method.apply(this, call);
  };
}

const JOBS = {
  async backup() {
    const cost = { N: 1024, r: 8, p: 1 };
    const repository = await initRepository({ store: new MemoryStore(), password: 'secret', cost });
    const request = { ...BACKUP, name: 's' };
    return { repository, result: await backupVolume(client, repository, request, REPORT) };
  },
  async send(what: { name: string; from?: string } = { name: 'v@s' }) {
    const output = join(scratch, 'stream');
    rmSync(output, { force: true });
    return sendVolume(client, { ...what, output, isCompressed: false }, REPORT);
  },
  receive(force = false) {
    const how = { policy: {}, takesPolicy: true, isResumable: false, force };
    return receiveVolume(client, { volume: 'w', input: join(scratch, 'stream'), ...how }, REPORT);
  },
  async copy(place = scratch) {
    const [from, to] = [parseCopySource('v@s/d'), parseCopyDestination(place)];
    await copyFromSnapshot(client, { from, to, overwrite: false }, REPORT);
  },
};

it.each([
  ['backup', 'xattrs'],
  ['backup', 'open'],
  ['send', 'xattrs'],
  ['copy', 'xattrs'],
  ['copy', 'find'],
] as const)('a %s fails when its snapshot is removed before a call of %s', async (job, call) => {
  const remove = () => admin.snapshots.remove('v', 's');
  before(VolumeSource.prototype, call, remove);
  await expect(JOBS[job]()).rejects.toThrow(/was removed while.*holdfast snapshot ls/);
  expect(readdirSync(scratch)).toEqual([]);
});

it('a send fails when another snapshot gets the name as it begins', async () => {
  before(client.fileSystem(), 'lookup', async () => {
    await admin.snapshots.remove('v', 's');
    await admin.snapshots.create('v', 's');
  });
  await expect(JOBS.send()).rejects.toThrow('another one has its name');
});

it('a receive fails when the volume is rolled back just before its snapshot', async () => {
  await JOBS.send();
  await admin.snapshots.create(await admin.volumes.create('w'), 'empty');
  before(ReceiveHold.prototype, 'complete', () =>
    admin.snapshots.rollBack('w', 'empty', { force: false }),
  );
  await expect(JOBS.receive()).rejects.toThrow(/was rolled back.*receive the stream again$/);
  expect(await JOBS.receive()).toMatchObject({ wasThere: false });
});

async function rootOf(volume: string) {
  return presentOf((await admin.volumes.get(volume))!);
}

async function makeFile(volume: string, name: string): Promise<void> {
  await admin.fileSystem().create(await rootOf(volume), name, FILE, CONTEXT);
}

async function namesIn(volume: string): Promise<string[]> {
  const { entries } = await admin.fileSystem().readDirectory(await rootOf(volume), 0, 10, CONTEXT);
  return entries.map(({ name }) => name);
}

/** w has received v@s, and v@t with the file t. The stream has the next change, the file u. */
async function prepareChange(): Promise<void> {
  await JOBS.send();
  for (const [from, name] of Object.entries({ s: 't', t: 'u' })) {
    await JOBS.receive();
    await makeFile('v', name);
    await admin.snapshots.create('v', name);
    await JOBS.send({ name: `v@${name}`, from });
  }
}

const rollBack = () => admin.snapshots.rollBack('w', 's', { force: false });
const MOMENTS = {
  'before its first write': () => before(client.fileSystem(), 'create', rollBack),
  'before its snapshot': () => before(ReceiveHold.prototype, 'complete', rollBack),
  'just after its own': async () => {
    await makeFile('w', 'stray');
    before(client.fileSystem(), 'getAttributes', rollBack);
  },
};

it.each(Object.entries(MOMENTS))('a receive fails and keeps a rollback %s', async (_, plan) => {
  await prepareChange();
  await plan();
  await expect(JOBS.receive(true)).rejects.toMatchObject({ code: 'ROLLED_BACK' });
  expect(await namesIn('w')).toEqual(['d']);
  await JOBS.receive(true);
  expect(await namesIn('w')).toEqual(['d', 't', 'u']);
});

it('others cannot write while a change is received, so the receive loses nothing of theirs', async () => {
  await prepareChange();
  let refusal: unknown;
  before(client.fileSystem(), 'removeDirectory', async () => {
    refusal = await makeFile('w', 'during').catch((error: unknown) => error);
  });
  await JOBS.receive();
  expect(refusal).toMatchObject({ code: 'EROFS' });
  await makeFile('w', 'after');
  expect(await namesIn('w')).toEqual(['d', 't', 'u', 'after']);
});

it('a receive is refused for what was written just before it sealed the volume', async () => {
  await prepareChange();
  before(ReceiveHold.prototype, 'seal', () => makeFile('w', 'late'));
  await expect(JOBS.receive()).rejects.toThrow('was changed since');
  expect(await namesIn('w')).toEqual(['d', 't', 'late']);
});

it('a receive of a whole snapshot leaves nothing after a rollback at its first step', async () => {
  await JOBS.send();
  await admin.snapshots.create(await admin.volumes.create('w'), 'empty');
  before(VolumeStage, 'begin', () => admin.snapshots.rollBack('w', 'empty', { force: false }));
  await expect(JOBS.receive()).rejects.toMatchObject({ code: 'ROLLED_BACK' });
  expect(await namesIn('w')).toEqual([]);
});

it('a receive that is undone leaves no snapshot that the next one takes for its result', async () => {
  await prepareChange();
  before(ReceiveHold.prototype, 'complete', async () => {
    const create = client.snapshots.create.bind(client.snapshots);
    vi.spyOn(client.snapshots, 'create').mockImplementationOnce(async (...call) => {
      await create(...call);
      throw new HoldfastError('DEADLINE', 'the answer is lost');
    });
  });
  await expect(JOBS.receive()).rejects.toThrow('the answer is lost');
  await JOBS.receive();
  expect(await namesIn('w')).toEqual(['d', 't', 'u']);
});

it('a killed receive is undone when another one of the same stream has left its mark too', async () => {
  await prepareChange();
  const killed = () => Promise.reject(new Error('killed'));
  before(client.fileSystem(), 'removeDirectory', killed);
  before(ReceiveHold.prototype, 'undo', killed);
  await expect(JOBS.receive()).rejects.toThrow('could not be put back');
  const { name, origin = '' } = (await admin.snapshots.list('w')).at(-1)!;
  await admin.snapshots.create('w', name.replace(/\w+$/, '0123456789'), { origin, byFiller: true });
  await JOBS.receive();
  expect(await namesIn('w')).toEqual(['d', 't', 'u']);
});

const ROUNDS = Number(process.env['HOLDFAST_FLATTEN_ROUNDS'] ?? 12);

it('a receive, as of a mirror, succeeds after any number that were killed', {
  timeout: 300_000 + ROUNDS * 3_000,
}, async () => {
  await prepareChange();
  const killed = () => Promise.reject(new Error('killed'));
  for (let round = 0; round < ROUNDS; round++) {
    before(client.fileSystem(), 'removeDirectory', async () => {
      before(ReceiveHold.prototype, 'undo', killed);
      await killed();
    });
    await expect(JOBS.receive()).rejects.toThrow('could not be put back');
  }
  await JOBS.receive();
  expect(await namesIn('w')).toEqual(['d', 't', 'u']);
});

/** The volume comes out of the trash as 'former', and a new one gets its name. */
async function replace(name: string): Promise<void> {
  const { volume } = await rootOf(name);
  await admin.volumes.remove(name, { force: true });
  await cluster.peer('n1').core.volumes.restore(volume, 'former');
  await admin.volumes.create(name);
}

it('a receive ends in its volume when that has come out of the trash under another name', async () => {
  await prepareChange();
  before(ReceiveHold.prototype, 'complete', () => replace('w'));
  expect(await JOBS.receive()).toMatchObject({ volume: 'former', snapshot: 'u' });
  expect((await admin.snapshots.list('former')).map(({ name }) => name)).toEqual(['s', 't', 'u']);
  expect(await admin.snapshots.list('w')).toEqual([]);
});

it('a receive is refused when its volume is in use under another name', async () => {
  await prepareChange();
  let use = 0;
  before(client.fileSystem(), 'create', async () => {
    await replace('w');
    use = await admin.volumes.attach('former', 'n1');
  });
  const failure = await JOBS.receive().catch((error: unknown) => error);
  await admin.volumes.detach('former', { host: 'n1', use });
  expect(String(failure)).toContain("volume 'former' is in use on n1");
  expect(await namesIn('former')).toEqual(['d', 't']);
});

it('a volume is filled from a local one after it has got another name', async () => {
  writeFileSync(join(scratch, 'old'), '');
  const source = { repository: '', volume: 'local', backup: '', host: 'n1' };
  await admin.volumes.createRestored('w', { source, withPolicy: false });
  before(client, 'call', async () => before(client.volumes, 'get', () => replace('w')));
  const options = { report() {}, localVolume: async () => scratch, signal };
  expect(await restoreClaimed(client, 'w', options)).toBe('done');
  expect([await namesIn('former'), await namesIn('w')]).toEqual([['old'], []]);
});

it('a receive says how to bring its volume back from the trash', async () => {
  await JOBS.send();
  before(VolumeStage, 'begin', () => admin.volumes.remove('w', { force: true }));
  await expect(JOBS.receive()).rejects.toThrow('holdfast trash restore');
});

it('a copy does not get its name after a rollback to when it was half done', async () => {
  const root = presentOf(await admin.volumes.create('w'));
  before(client.fileSystem(), 'read', () => admin.snapshots.create('w', 'half'));
  before(VolumeCopyPlace.prototype, 'publish', () =>
    admin.snapshots.rollBack('w', 'half', { force: false }),
  );
  await expect(JOBS.copy('w:/')).rejects.toMatchObject({ code: 'ROLLED_BACK' });
  expect((await admin.fileSystem().readDirectory(root, 0, 10, CONTEXT)).entries).toEqual([]);
});

it('a backup counts for its volume, and not for a new one that has the name at its end', async () => {
  const { result } = await JOBS.backup();
  await admin.volumes.remove('v', { force: true });
  await admin.volumes.create('v');
  await noteBackup(client, '/backups', { result, tookMs: 1 });
  expect(await admin.volumes.get('v')).not.toHaveProperty('lastBackup');
  const [removed] = await admin.volumes.trash();
  expect(removed?.lastBackup?.id).toBe(result.snapshot.id);
});

it('a stopped restore names the backup that it began with when another one is asked for', async () => {
  const { repository, result: older } = await JOBS.backup();
  await makeFile('v', 'new');
  const newer = await backupVolume(client, repository, BACKUP, REPORT);
  const how = { policy: {}, withPolicy: false, isForNew: true, isExact: false, lockWaitMs: 0 };
  const restore = (name: string, { snapshot }: typeof older) =>
    restoreToVolume(client, repository, { name, snapshot, ...how }, REPORT);
  before(VolumeStage.prototype, 'publish', () => Promise.reject(new HoldfastError('EINTR')));
  await expect(restore('w', older)).rejects.toThrow('the same command goes on');
  const advice = new RegExp(`@${older.snapshot.id.slice(0, 8)}.*volume rm --force w`);
  await expect(restore('w', newer)).rejects.toThrow(advice);
  await expect(restore('v', newer)).rejects.toThrow("volume 'v' exists");
  await restore('w', older);
  expect(await namesIn('w')).toEqual(['d']);
});

it.each([
  ['renamed', () => replace('w'), /with 'former' for 'w' .*rm --force former'/],
  [
    'removed',
    () => admin.volumes.remove('w', { force: true }),
    /^stopped; volume 'w' was removed meanwhile$/,
  ],
])(
  'a stopped fill does not advise to remove the old name of a %s volume',
  async (_, happen, advice) => {
    const request = { name: 'w', policy: {}, stageId: 'a', isForNew: true };
    const fill = fillOrGoOn(client, request, REPORT, async () => {
      await happen();
      throw new HoldfastError('EINTR', 'stopped');
    });
    await expect(fill).rejects.toThrow(advice);
  },
);

it('a restore that meets a locked repository keeps what an earlier attempt has done', async () => {
  const { repository, result } = await JOBS.backup();
  const how = { policy: {}, withPolicy: false, isForNew: true, isExact: false, lockWaitMs: 0 };
  const restore = (name: string) =>
    restoreToVolume(client, repository, { name, snapshot: result.snapshot, ...how }, REPORT);
  before(VolumeStage.prototype, 'publish', () => Promise.reject(new HoldfastError('EINTR')));
  await expect(restore('w')).rejects.toThrow('the same command goes on');
  await repository.save('locks', { time: new Date().toISOString(), exclusive: true, pid: 1 });
  await expect(restore('w')).rejects.toThrow(/locked exclusively.*the same command goes on/);
  await expect(restore('new')).rejects.toThrow('locked exclusively');
  expect((await admin.volumes.list()).map(({ name }) => name)).toEqual(['v', 'w']);
  expect(await namesIn('w')).toHaveLength(1);
});

it('a restore over a renamed volume says where the old content is', async () => {
  const request = { volume: 'v', names: [], mayOverwrite: true, force: false };
  const { kept } = await restoreOver(client, request, REPORT, () => replace('v'));
  expect(kept).toMatch(/^former@before-restore-/);
});

it('a failed import of a local volume tells its reason after a rename', async () => {
  before(VolumeStage, 'begin', async () => {
    await replace('w');
    throw new HoldfastError('CORRUPT', 'unreadable');
  });
  const options = { report() {}, localVolume: async () => scratch, signal };
  const request = { name: 'w', localVolume: 'local', policy: {} };
  await expect(takeOverVolume(client, request, options)).rejects.toThrow('unreadable');
  expect((await admin.volumes.list()).map(({ name }) => name)).toEqual(['v', 'w']);
});

it('a receive advises to raise the quota of its volume by the new name', async () => {
  await prepareChange();
  before(ReceiveHold.prototype, 'complete', async () => {
    await replace('w');
    throw new HoldfastError('EDQUOT');
  });
  await expect(JOBS.receive()).rejects.toThrow('volume set former size=');
});

it('a receive of a change tells of the trash once', async () => {
  await prepareChange();
  before(client.fileSystem(), 'create', () => admin.volumes.remove('w', { force: true }));
  const failure = await JOBS.receive().then(() => '', String);
  expect(failure.match(/trash restore/g), failure).toHaveLength(1);
});

const READS = Object.entries({
  'before its snapshot': () => before(client.snapshots, 'create', () => replace('v')),
  'while it reads': () => before(VolumeSource.prototype, 'xattrs', () => replace('v')),
});

it.each(READS)('a send stays with a volume that is renamed %s', async (_, plan) => {
  plan();
  expect(await JOBS.send({ name: 'v' })).toMatchObject({ volume: 'former', dataBytes: 1 });
  expect(await admin.snapshots.list('v')).toEqual([]);
});

it.each(READS)('an export stays with a volume that is renamed %s', async (_, plan) => {
  plan();
  const request = { name: 'v', output: join(scratch, 'tar'), format: 'tar' } as const;
  expect(await exportVolume(client, request, REPORT)).toMatchObject({ bytes: 1 });
  expect(await admin.snapshots.list('former')).toMatchObject([{ name: 's' }]);
  expect(await admin.snapshots.list('v')).toEqual([]);
});

it('a volume that is too small for a local one says what to do', async () => {
  for (const name of 'abcd') writeFileSync(join(scratch, name), '');
  const source = { repository: '', volume: 'local', backup: '', host: 'n1' };
  await admin.volumes.createRestored('w', { source, withPolicy: false }, { quotaInodes: 3 });
  await restoreClaimed(client, 'w', { report() {}, localVolume: async () => scratch, signal });
  expect((await admin.volumes.get('w'))?.restore?.trouble).toContain("a larger 'size' or 'inodes'");
});

it('a restore warns when it cannot lock its repository', async () => {
  const { repository, result } = await JOBS.backup();
  const notices: string[] = [];
  const report = { ...REPORT, onNotice: (text: string) => notices.push(text) };
  const request = { snapshot: result.snapshot, directory: scratch, isExact: false, lockWaitMs: 0 };
  before(MemoryStore.prototype, 'put', () => Promise.reject(new HoldfastError('FORBIDDEN')));
  await restoreToDirectory(repository, request, report);
  expect(notices).toEqual([expect.stringContaining('could not be locked')]);
});

it.each([
  [{}, 2_000],
  [{ triesAgain: true }, 30_000],
])('a command with %o that has waited an outage out waits %i ms more', async (options, ms) => {
  const command = await connectToCluster(cluster.data('n1'), options);
  onTestFinished(() => command.close());
  using _outage = vi.spyOn(command.cluster.connections, 'to').mockReturnValue(undefined);
  await expect(command.volumes.get('v', AbortSignal.abort())).rejects.toMatchObject({
    code: 'EINTR',
  });
  const laterMs = performance.now() + 30_000;
  using _clock = vi.spyOn(performance, 'now').mockReturnValue(laterMs);
  expect(command.cluster.operationWaitMs).toBe(ms);
});
