/** An operator's way through an attack on backups under Object Lock, in a real MinIO with the policy of the manual. */
import { randomBytes } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openRepository } from '@holdfast/backup';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { loadSettings } from '../../packages/volume-jobs/src/rebuild/saved-settings.ts';
import { until } from '../demo/local-cluster.ts';
import {
  instant,
  LOCKED_BUCKET_KEYS,
  LockedBucket,
  lacksLockedBucket,
} from '../object-stores/locked-bucket.ts';
import { holdfast, runProgram } from './command-line.ts';
import { Site } from './sites.ts';

const DAY_MS = 86_400_000;
const scratch = mkdtempSync(join(tmpdir(), 'holdfast-ransomware-'));
const KEYS = join(scratch, 'keys');
const ROWS = randomBytes(300_000);
const PHOTO = randomBytes(100_000);

let bucket: LockedBucket;
let site: Site;
/** A time before the intruder came. */
let before: string;

beforeAll(async () => {
  if (lacksLockedBucket() !== undefined) return;
  [bucket, site] = await Promise.all([LockedBucket.start(), Site.start()]);
  const lines = Object.entries(LOCKED_BUCKET_KEYS).map(([name, value]) => `${name}=${value}\n`);
  writeFileSync(KEYS, lines.join(''), { mode: 0o600 });
});
beforeEach((context) => context.skip(lacksLockedBucket() !== undefined, lacksLockedBucket()));
afterAll(async () => {
  await Promise.all([site?.cluster.close(), bucket?.close()]);
  rmSync(scratch, { recursive: true });
});

const env = () => ({
  ...LOCKED_BUCKET_KEYS,
  HOLDFAST_BACKUP_PASSWORD: 'secret',
  RESTIC_PASSWORD: 'secret',
});

/** Resolves to what a command prints, and rejects with its complaint. */
async function run(line: string): Promise<string> {
  const words = ['--data', site.peer.dataDirectory, ...line.split(' ')];
  const { status, stdout, stderr } = await holdfast(words, env());
  if (status !== 0) throw new Error(stderr);
  return stdout;
}

const add = (name: string, more: string) =>
  run(`backup repo add ${name} --repo ${bucket.place(name)} --credentials-file ${KEYS} ${more}`);
const lockOf = async (name: string) =>
  (await site.peer.status()).repositories.find((one) => one.name === name)?.lock;
const backupsIn = async (options: string) =>
  (JSON.parse(await run(`--json backup ls ${options}`)) as { id: string }[]).map(({ id }) => id);

async function expectRestic(prefix: string, volume: string, content: Buffer): Promise<void> {
  const target = mkdtempSync(join(scratch, 'restic-'));
  for (const words of [
    ['check', '--read-data'],
    ['restore', 'latest', '--target', target],
  ]) {
    const line = ['--no-cache', '-r', bucket.place(prefix), ...words];
    const { status, stderr } = await runProgram('restic', line, { env: env() });
    expect(status, stderr).toBe(0);
  }
  expect(readFileSync(join(target, 'volumes', volume, 'file')).equals(content)).toBe(true);
}

async function backedUp(volume: string, repository: string, content: Buffer): Promise<void> {
  await run(`volume create ${volume}`);
  writeFileSync(site.path(volume, 'file'), content, { flush: true });
  await run(`backup schedule set ${volume} @yearly --repo ${repository}`);
  await run(`backup schedule run ${volume}`);
  await until(`the backup of ${volume}`, async () => {
    const { job } = (await site.peer.status()).backups.find((one) => one.volume === volume) ?? {};
    return job?.doneAt !== undefined && job.running === undefined;
  });
}

test('one option locks a repository, and the status says until when its backups are safe', async () => {
  const startMs = Date.now();
  expect(await add('nightly', '--init --lock-days 30 --all-secrets')).toContain('locked until');
  await backedUp('db', 'nightly', ROWS);
  await until(
    'the first renewal',
    async () => (await lockOf('nightly'))?.renewal?.doneAt !== undefined,
  );
  const { until: safe = '' } = (await lockOf('nightly')) ?? {};
  expect(Date.parse(safe)).toBeGreaterThan(startMs + 30 * DAY_MS);
  expect(await site.holdfast('status')).toContain(`'nightly' is locked until ${safe.slice(0, 10)}`);
});

test('a place that cannot be locked is refused, and nothing is made there', {
  tags: 'long',
}, async () => {
  for (const place of [join(scratch, 'plain'), 'azure:container:/']) {
    const adding = run(`backup repo add plain --repo ${place} --init --lock-days 30`);
    await expect(adding).rejects.toThrow('only a repository in a bucket of S3');
  }
  await expect(add('long', '--init --lock-days 90')).rejects.toThrow('do not allow');
  expect(await Array.fromAsync(bucket.store('long').list(''))).toEqual([]);
  await expect(add('nightly', '--lock-days 7')).rejects.toThrow('add --replace');
});

test('a repository gets the lock later, and keeps it when its credentials are replaced', {
  tags: 'long',
}, async () => {
  await add('second', '--init');
  await backedUp('photos', 'second', PHOTO);
  await add('second', '--replace --lock-days 7');
  await add('second', '--replace');
  expect(await run('backup repo inspect second')).toContain('object lock:  7 days');
  await until('the saved settings to know of it', async () => {
    const repository = await openRepository({ store: bucket.store('nightly'), password: 'secret' });
    const [saved] = await loadSettings(repository, () => {});
    const { repositories = [], volumes = [] } = saved?.settings ?? {};
    return repositories.some(({ lockDays }) => lockDays === 7) && volumes.length === 2;
  });
});

test('after each object was deleted or overwritten, a date brings the backups back', async () => {
  const made = await backupsIn('--repo nightly');
  before = new Date(await instant()).toISOString();
  writeFileSync(site.path('db', 'file'), 'pay', { flush: true });
  await run('backup create db --repo nightly');
  for (const prefix of ['nightly', 'second']) await bucket.ravage(prefix);
  await expect(run('backup ls --repo nightly')).rejects.toThrow('--as-of');
  const past = `--repo ${bucket.place('nightly')} --as-of ${before}`;
  expect(await backupsIn(past)).toEqual(made);
  await run(`backup restore latest --volume db --to saved ${past}`);
  expect(readFileSync(site.path('saved', 'file')).equals(ROWS)).toBe(true);
});

test('the renewal then fails, removes nothing, and the status says so', {
  tags: 'long',
}, async () => {
  const versions = await bucket.versions('nightly');
  for (let failures = 1; failures <= 3; failures++) {
    await run('backup repo run nightly renew');
    await until(
      'a failure',
      async () => ((await lockOf('nightly'))?.renewal?.failures ?? 0) >= failures,
    );
  }
  expect(await site.holdfast('status')).toContain(
    "the lock renewal of repository 'nightly' failed",
  );
  expect(await bucket.versions('nightly')).toEqual(versions);
  await expect(run('backup ls --repo nightly --as-of 2020-01-01')).rejects.toThrow(
    /cannot be read as of .* choose a time after 20\S+, before the attack at 20/,
  );
});

test('a revert makes a repository readable for plain restic', async () => {
  const reverting = `backup repo revert --repo ${bucket.place('nightly')} --as-of ${before}`;
  expect(await run(`${reverting} --yes`)).toContain('with 1 backup');
  await expectRestic('nightly', 'db', ROWS);
  await bucket.ravage('nightly');
  expect(await run(reverting)).toContain('Nothing was changed');
});

test('a new cluster is rebuilt as of that date, and goes on with locked backups', {
  tags: 'long',
}, async () => {
  await site.cluster.close();
  site = await Site.start();
  const restoring = `cluster restore --repo ${bucket.place('nightly')} --as-of ${before}`;
  expect(await run(restoring)).toMatch(/'second' at \S+ goes back to/);
  expect(await run(`${restoring} --yes`)).toContain('the cluster is back, with 2 volumes');
  expect(readFileSync(site.path('db', 'file')).equals(ROWS)).toBe(true);
  expect(readFileSync(site.path('photos', 'file')).equals(PHOTO)).toBe(true);
  for (const name of ['nightly', 'second'])
    await until('a renewal', async () => (await lockOf(name))?.renewal?.doneAt !== undefined);
  await run('backup create db --repo nightly');
  const made = await backupsIn('--repo nightly');
  await run(`${restoring} --yes`);
  expect(await backupsIn('--repo nightly')).toEqual(expect.arrayContaining(made));
  await expectRestic('nightly', 'db', ROWS);
  await add('second', '--replace --lock-days 0');
  expect(await lockOf('second')).toBeUndefined();
});
