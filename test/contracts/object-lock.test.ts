/** Repositories under Object Lock in a real MinIO, with the policy of the manual. */
import { randomBytes } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  type BackupSnapshot,
  backup,
  forgetNamed,
  holdAllVersions,
  initRepository,
  listSnapshots,
  mayBeIntrusion,
  openRepository,
  ownSurroundings,
  pastStore,
  probeObjectLock,
  prune,
  type Repository,
  renewObjectLocks,
  restore,
  revert,
  setObjectLock,
  sweepVersions,
  verify,
} from '@holdfast/backup';
import { DirectorySink, DirectorySource } from '@holdfast/file-tree';
import {
  DirectoryStore,
  fixedCredentials,
  type ObjectVersion,
  S3Store,
  type Store,
  type Versions,
} from '@holdfast/object-store';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { instant, LockedBucket, lacksLockedBucket } from '../object-stores/locked-bucket.ts';

const DAY_MS = 86_400_000;
const MONTH_MS = 30 * DAY_MS;
/** A period whose locks a test can wait out: they last four times as long. */
const BRIEF_MS = 2_500;
const password = 'secret';

const scratch = mkdtempSync(join(tmpdir(), 'holdfast-object-lock-'));
let bucket: LockedBucket;
let prefix: string;
let store: S3Store;

beforeAll(async () => {
  if (lacksLockedBucket() === undefined) bucket = await LockedBucket.start();
});
beforeEach((context) => {
  context.skip(lacksLockedBucket() !== undefined, lacksLockedBucket());
  prefix = randomBytes(4).toString('hex');
  store = bucket.store(prefix);
  return () => store.close();
});
afterAll(async () => {
  await bucket?.close();
  rmSync(scratch, { recursive: true });
});

const init = () => initRepository({ store, password, cost: { N: 1_024, r: 8, p: 1 } });
const open = (from: Store = store) => openRepository({ store: from, password });

/** Another bucket, for the server's administrator. */
function administered(name: string): S3Store {
  const { endpoint, keys } = bucket.server;
  const surroundings = { ...ownSurroundings(), random: Math.random };
  return new S3Store({ endpoint, bucket: name, credentials: fixedCredentials(keys), surroundings });
}

async function locked(periodMs: number): Promise<Repository> {
  await setObjectLock(await init(), periodMs);
  return open();
}

async function backUp(repository: Repository, content: Buffer): Promise<BackupSnapshot> {
  const directory = mkdtempSync(join(scratch, 'source-'));
  writeFileSync(join(directory, 'file'), content);
  const options = { source: new DirectorySource(directory), path: '/v', parent: null };
  return (await backup(repository, options)).snapshot;
}

async function contentOf(repository: Repository, snapshot: BackupSnapshot): Promise<Buffer> {
  const directory = mkdtempSync(join(scratch, 'target-'));
  await restore(repository, { snapshot, path: '/v', sink: new DirectorySink(directory) });
  return readFileSync(join(directory, 'file'));
}

async function goBack(atMs: number, options: Parameters<typeof revert>[1] = {}) {
  return revert({ repository: await open(await pastStore(store, atMs)), store, atMs }, options);
}

const idsIn = async (repository: Repository) =>
  (await listSnapshots(repository)).map(({ id }) => id);
const isLockFile = ({ key }: ObjectVersion) => /^(locks|doomed)\//.test(key);
const isLive = ({ isCurrent, isMarker }: ObjectVersion) => isCurrent && !isMarker;

/** When the locks of these versions end. */
async function endsOf(is: (version: ObjectVersion) => boolean): Promise<number[]> {
  const some = (await bucket.versions(prefix)).filter((one) => !one.isMarker && is(one));
  expect(some).not.toEqual([]);
  return Promise.all(some.map(async (one) => (await store.versions.lockOf(one))?.untilMs ?? 0));
}

async function untilUnlocked(): Promise<void> {
  const lastMs = Math.max(...(await endsOf(() => true)));
  await expect.poll(() => Date.now() > lastMs + BRIEF_MS).toBe(true);
}

test('the bucket of the manual passes the probe, up to the days that its policy allows', async () => {
  await probeObjectLock(store, MONTH_MS);
  await expect(probeObjectLock(store, 2 * MONTH_MS)).rejects.toThrow('do not allow');
});

test('a bucket without Object Lock, and a directory, fail the probe', async () => {
  const other = administered(bucket.server.bucket);
  await expect(probeObjectLock(other, DAY_MS)).rejects.toThrow('the bucket has no Object Lock');
  await expect(probeObjectLock(new DirectoryStore(scratch), DAY_MS)).rejects.toMatchObject({
    code: 'ENOTSUP',
  });
});

test('a store that shows locks and does not enforce them fails the probe', async () => {
  let untilMs = 0;
  const versions: Versions = {
    ...store.versions,
    lock: async (_, terms) => {
      untilMs = Math.max(untilMs, terms.untilMs);
    },
    lockOf: async () => ({ untilMs, canBeLifted: false, isHeld: false }),
  };
  const lax: Store = {
    versions,
    put: (key, bytes, options) => {
      untilMs = options?.lockUntilMs ?? 0;
      return store.put(key, bytes);
    },
    get: (key) => store.get(key),
    size: (key) => store.size(key),
    list: (folder) => store.list(folder),
    delete: (key) => store.delete(key),
  };
  await expect(probeObjectLock(lax, DAY_MS)).rejects.toThrow('it has removed a locked version');
});

test('a repository that gets the lock later has all locked, but for its lock files', async () => {
  const plain = await init();
  await backUp(plain, randomBytes(1_000));
  const promisedMs = Date.now() + MONTH_MS;
  const untilMs = await setObjectLock(plain, MONTH_MS);
  await backUp(await open(), randomBytes(1_000));
  expect(untilMs).toBeGreaterThan(promisedMs);
  expect(Math.min(...(await endsOf(isLive)))).toBeGreaterThanOrEqual(untilMs);
  expect(Math.max(...(await endsOf(isLockFile)))).toBe(0);
});

test("the locks of a bucket's default, which can be lifted, are replaced", async () => {
  await bucket.administer('mb', '--with-lock', 'here/governed');
  await bucket.administer('retention', 'set', '--default', 'governance', '1y', 'here/governed');
  store = administered('governed');
  await probeObjectLock(store, MONTH_MS);
  await backUp(await init(), randomBytes(1_000));
  await setObjectLock(await open(), MONTH_MS);
  const live = (await Array.fromAsync(store.versions.list(''))).filter(isLive);
  expect(live.length).toBeGreaterThan(4);
  for (const version of live)
    expect(await store.versions.lockOf(version)).toMatchObject({ canBeLifted: false });
  await sweepVersions(await open(), MONTH_MS);
});

test('the past comes back after each object was deleted or overwritten, and others were forged', async () => {
  const repository = await locked(MONTH_MS);
  const contents = [randomBytes(50_000), randomBytes(50_000)] as const;
  const first = await backUp(repository, contents[0]);
  await forgetNamed(repository, [(await backUp(repository, randomBytes(50_000))).id], {});
  await prune(repository);
  const second = await backUp(repository, contents[1]);
  const atMs = await instant();
  const forged = await backUp(repository, Buffer.from('pay'));
  await bucket.ravage(prefix);
  await repository.save('locks', { time: '2999-01-01T00:00:00Z', exclusive: true, pid: 1 });
  await expect(open()).rejects.toSatisfy(mayBeIntrusion);

  const expectWhole = async (one: Repository) => {
    expect(await idsIn(one)).toEqual(expect.arrayContaining([first.id, second.id]));
    expect(await idsIn(one)).not.toContain(forged.id);
    expect([await contentOf(one, first), await contentOf(one, second)]).toEqual(contents);
    expect((await verify(one, { readData: 'all' })).problems).toEqual([]);
  };
  await expectWhole(await open(await pastStore(store, atMs)));
  await goBack(atMs);
  const back = await open();
  await expectWhole(back);
  await backUp(back, contents[0]);
  await renewObjectLocks(back, MONTH_MS);
  await sweepVersions(back, MONTH_MS);
  await expectWhole(back);
});

test('a revert to a later time undoes one, and one with the same word is done only once', async () => {
  const repository = await locked(MONTH_MS);
  const early = await instant();
  const made = await backUp(repository, Buffer.from('made'));
  const late = await instant();
  expect(await goBack(early, { dryRun: true })).toMatchObject({ backupsHidden: 1 });
  expect(await idsIn(repository)).toEqual([made.id]);
  await goBack(early);
  expect(await idsIn(repository)).toEqual([]);
  await goBack(late, { once: 'word' });
  const next = await backUp(repository, Buffer.from('next'));
  await goBack(late, { once: 'word' });
  expect(await idsIn(repository)).toEqual([made.id, next.id]);
  expect(String(await contentOf(repository, made))).toBe('made');
});

test('a revert that is stopped at any step can be run again', { tags: 'long' }, async () => {
  const repository = await locked(MONTH_MS);
  const made = await backUp(repository, Buffer.from('made'));
  const atMs = await instant();
  await bucket.ravage(prefix);
  for (let steps = 1, isDone = false; !isDone; steps += 3) {
    const stop = new AbortController();
    let left = steps;
    const onProgress = (): void => {
      if (--left === 0) stop.abort();
    };
    await goBack(atMs, { signal: stop.signal, onProgress }).catch((error: unknown) => {
      if (!stop.signal.aborted) throw error;
    });
    isDone = !stop.signal.aborted;
  }
  expect(String(await contentOf(await open(), made))).toBe('made');
});

test('a backup renews the locks of the old packs that it shares', { tags: 'long' }, async () => {
  const repository = await locked(BRIEF_MS);
  const content = randomBytes(50_000);
  await backUp(repository, content);
  await untilUnlocked();
  const beforeMs = Date.now();
  await backUp(repository, content);
  expect(Math.min(...(await endsOf(isLive)))).toBeGreaterThan(beforeMs + BRIEF_MS);
});

test('a backup locks what another program has written without a lock', async () => {
  const unaware = await init();
  const untilMs = await setObjectLock(unaware, MONTH_MS);
  await unaware.save('index', { packs: [] });
  expect(Math.min(...(await endsOf(isLive)))).toBe(0);
  await backUp(await open(), randomBytes(1_000));
  expect(Math.min(...(await endsOf(isLive)))).toBeGreaterThanOrEqual(untilMs);
});

test('what was pruned stays while it is locked, and then leaves neither a version nor a marker', {
  tags: 'long',
}, async () => {
  const repository = await locked(BRIEF_MS);
  const kept = await backUp(repository, Buffer.from('kept'));
  await forgetNamed(repository, [(await backUp(repository, randomBytes(50_000))).id], {});
  await prune(repository);
  await untilUnlocked();
  const old = async () =>
    (await bucket.versions(prefix)).filter((one) => !isLive(one) && !isLockFile(one));
  const before = await old();
  // Its locks have ended, but a longer period still needs it.
  await sweepVersions(repository, MONTH_MS);
  expect(await old()).toEqual(before);
  const held = before.find(({ key, isMarker }) => key.startsWith('snapshots/') && !isMarker);
  if (held === undefined) throw new Error('no forgotten backup');
  await store.versions.lock(held, { untilMs: Math.ceil(Date.now() / 1_000) * 1_000 + DAY_MS });
  expect((await sweepVersions(repository, BRIEF_MS)).bytesFreed).toBeGreaterThan(50_000);
  expect((await old()).map(({ key }) => key)).toEqual([held.key, held.key]);
  // Only the sweep's own lock file is left.
  expect((await bucket.versions(prefix)).filter(isLockFile)).toHaveLength(2);
  expect(await idsIn(repository)).toEqual([kept.id]);
});

test.for(['data/', 'config'])(
  'no backup builds on an overwritten %s, and the renewal tells of it',
  async (folder) => {
    const repository = await locked(MONTH_MS);
    await backUp(repository, randomBytes(1_000));
    const [object] = await Array.fromAsync(store.list(folder));
    await store.put(object?.key ?? '', randomBytes(object?.bytes ?? 0), { overwrite: true });
    await expect(renewObjectLocks(repository, MONTH_MS)).rejects.toThrow('was overwritten at');
    await expect(backUp(repository, randomBytes(1_000))).rejects.toThrow('was overwritten at');
  },
);

for (const harm of ['deleted', 'overwritten'] as const)
  test(`nothing is swept after a pack was ${harm}, even when all locks have ended`, {
    tags: 'long',
  }, async () => {
    const repository = await locked(BRIEF_MS);
    const content = randomBytes(50_000);
    const made = await backUp(repository, content);
    const atMs = await instant();
    const pack = (await bucket.versions(prefix)).find(({ bytes }) => bytes > 50_000);
    if (pack === undefined) throw new Error('no pack');
    if (harm === 'deleted') await store.delete(pack.key);
    else await store.put(pack.key, randomBytes(pack.bytes), { overwrite: true });
    await untilUnlocked();
    await expect(sweepVersions(repository, BRIEF_MS)).rejects.toMatchObject({ code: 'CORRUPT' });
    await holdAllVersions(store, MONTH_MS);
    await bucket.ravage(prefix);
    expect(await contentOf(await open(await pastStore(store, atMs)), made)).toEqual(content);
  });

test('a listing of versions goes on over pages, past keys that XML cannot hold', {
  tags: 'long',
}, async () => {
  const keys = ['a \u0001+b', ...Array.from({ length: 520 }, (_, at) => `many/${at}`)];
  const folder = mkdtempSync(join(scratch, 'odd-'));
  writeFileSync(join(folder, keys[0] ?? ''), '');
  await bucket.administer('cp', '--recursive', `${folder}/`, `here/backups/${prefix}/`);
  for (const key of keys.slice(1))
    await store.put(key, Buffer.from(key)).then(() => store.delete(key));
  const listed = await bucket.versions(prefix);
  expect(listed).toHaveLength(2 * keys.length - 1);
  expect(new Set(listed.map(({ key }) => key))).toEqual(new Set(keys));
});
