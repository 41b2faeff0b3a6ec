import { existsSync, mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { JobOrder } from '@holdfast/protocol';
import type { RunParts } from '@holdfast/volume-jobs/worker/backup-run';
import { doRun } from '@holdfast/volume-jobs/worker/runs';
import { afterAll, beforeEach, expect, it, vi } from 'vitest';
import { runLine } from './testing/run-line.ts';

vi.mock('node:fs', { spy: true });
vi.mock('node:fs/promises', { spy: true });
const real = await vi.importActual<typeof import('node:fs')>('node:fs');

/** It stands for the container's own files, but for the directory `bound` in it. */
const own = realpathSync(mkdtempSync(join(tmpdir(), 'holdfast-container-')));
const bound = join(own, 'bound');
mkdirSync(bound);
symlinkSync(own, join(bound, 'out'));
afterAll(() => rmSync(own, { recursive: true }));

const IMAGE = '/.holdfast-image';
const LOST = /is not on the host: .*container/;
const UNSEEN = /container, which sees only some of the host's files/;
/** The command has gone on to its work. */
const NO_CLUSTER = /holdfast (init|join)/;

/** Has this process find these files, and the mounts of the container. */
function runAmong(...files: string[]): void {
  const mounts = ['/', '/dev', '/mnt', bound].map((at) => `1 1 0:1 / ${at} rw - ext4 disk rw`);
  vi.mocked(existsSync).mockImplementation(
    (path) => files.includes(String(path)) || real.existsSync(path),
  );
  vi.mocked(readFile).mockImplementation(async (path) =>
    path === '/proc/self/mountinfo' ? mounts.join('\n') : real.readFileSync(path as string, 'utf8'),
  );
}

const run = (line: string): Promise<unknown> => runLine(join(bound, 'data'), line);

beforeEach(() => {
  vi.stubEnv('HOLDFAST_BACKUP_PASSWORD', 'secret');
  runAmong(IMAGE);
});

it.each([
  'backup repo init --repo OWN/new/er',
  'backup repo init --repo local:OWN/new',
  'backup repo init --repo OWN/bound/out/new',
  'backup repo init --repo OWN/bound/none/../../new',
  'backup repo add nightly --init --repo OWN/new',
  'backup create photos --repo OWN/new',
  'backup restore latest --repo OWN/bound/r --to OWN/new',
  'snapshot cp photos@monday/a OWN/',
  'volume export photos -o OWN/new --format tar',
  'volume export photos -o /dev/no-such-tape --format tar',
  'volume send photos -o OWN/new',
  'disk add OWN --class hdd',
  'init --data OWN/new',
  'join HFTKN-1-x --peer 127.0.0.1:1 --data OWN/new',
])('refuses to write into the container: %s', async (line) => {
  await expect(run(line.replaceAll('OWN', own))).rejects.toThrow(LOST);
  expect(existsSync(join(own, 'new'))).toBe(false);
});

it('refuses a scheduled backup into the container, but no verification', async () => {
  const doing = (kind: string): Promise<unknown> => {
    const order = { job: { kind }, repository: { place: own }, secrets: { password: 'secret' } };
    return doRun(order as JobOrder, { signal: new AbortController().signal } as RunParts);
  };
  await expect(doing('backup')).rejects.toThrow(LOST);
  await expect(doing('verify')).rejects.toThrow('is missing, with all its backups');
});

it.each(['OWN/bound/new/a', '/mnt/a', '-', '/dev/stdout', '/dev/null'])(
  'writes to %s',
  async (to) => {
    const line = `volume send photos -o ${to.replace('OWN', own)}`;
    await expect(run(line)).rejects.toThrow(NO_CLUSTER);
  },
);

it("refuses the plugin's /mnt, which is in the host's memory", async () => {
  runAmong(IMAGE, '/host/run/holdfast/plugin');
  await expect(run('volume send photos -o /mnt/a')).rejects.toThrow(
    /plugin.*; let the shell write/,
  );
});

it.each([
  'volume import photos OWN/none',
  'volume receive photos -i OWN/none',
  'bench OWN/none',
  'backup ls --repo OWN/none',
  'backup ls --repo OWN/none --password-file OWN/none',
  'backup ls --repo s3:https://host/bucket --s3-ca OWN/none',
  'backup repo add nightly --repo OWN/bound/r --credentials-file OWN/none',
])('says in the container, and only there, why a path may be missing: %s', async (line) => {
  const failure = (): Promise<unknown> => run(line.replaceAll('OWN', own)).catch(String);
  expect(await failure()).toMatch(UNSEEN);
  runAmong();
  expect(await failure()).not.toMatch(UNSEEN);
});

it.each([
  ['a container', [IMAGE], undefined, /docker logs holdfast/],
  ['the plugin', [IMAGE, '/host/run/holdfast/plugin'], undefined, /journalctl -u docker/],
  ['a pod', [IMAGE], '10.96.0.1', /kubectl logs/],
])('tells nobody in %s to start Holdfast by hand', async (_, files, service, log) => {
  runAmong(...files);
  vi.stubEnv('KUBERNETES_SERVICE_HOST', service);
  const dataDirectory = mkdtempSync(join(bound, 'new-'));
  const said = (line: string): Promise<string> =>
    runLine(dataDirectory, line).then(({ out }) => out, String);
  const lines = [await said('status'), await said('init --address 127.0.0.1'), await said('df')];
  expect(lines).toEqual([
    expect.stringMatching(NO_CLUSTER),
    expect.stringContaining('begun in'),
    expect.stringMatching(log),
  ]);
  expect(lines.join()).not.toMatch(/holdfast (run|mount)|--data/);
});
