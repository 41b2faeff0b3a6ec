/** The commands that containers of a real engine run around scheduled snapshots. The tests follow each other on one host. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { ClusterStatus } from '../../packages/control/src/health/status.ts';
import { callAdmin } from '../demo/call-api.ts';
import { Lab } from '../lab/lab.ts';
import { BUSYBOX, OneHost, SLOWLY } from './one-host.ts';

const PRE = 'echo pre >>/data/log';
const POST = 'echo post >>/data/log';
const NIGHTLY = ['-obackup-repository=nightly', '-obackup-schedule=@yearly'];

let lab: Lab;
let one: OneHost;

const admin = <T>(method: string, path: string): Promise<T> =>
  callAdmin({ dataDirectory: one.host.pathOf('/var/lib/holdfast') }, method, path);
const backUp = (name: string) => admin('POST', `/v1/volumes/${name}/backup`);
const inShell = async (script: string): Promise<string> =>
  (await one.host.exec(['sh', '-c', script], { check: false })).stdout.trim().replaceAll('\n', ' ');
const logOf = (name: string) => inShell(`cat /mnt/cluster/${name}/log`);
/** As its snapshots have it. */
const keptLogOf = (name: string) => inShell(`cat /mnt/cluster/${name}/.snapshots/*/log`);

async function warningOf(name: string): Promise<string> {
  const { reasons } = await admin<ClusterStatus>('GET', '/v1/status');
  const own = reasons.find(({ code, subject }) => code === 'hook.failed' && subject.name === name);
  return own?.message ?? '';
}

/** Starts a container with a volume, both of this name. */
async function start(name: string, hooks: Record<string, string>, ...more: string[]) {
  await one.docker('volume', 'create', '-d', 'holdfast', ...NIGHTLY, name);
  await run(name, hooks, ...more);
}

/** Starts a container with the volume of its name. */
async function run(name: string, hooks: Record<string, string>, ...more: string[]) {
  const labels = Object.entries(hooks).map(([key, text]) => `--label=holdfast.hook.${key}=${text}`);
  const where = [`--name=${name}`, '--network=none', `--volume=${name}:/data`, ...more];
  await one.docker('run', '-d', ...where, ...labels, BUSYBOX, 'sleep', '1000000');
}

beforeAll(async () => {
  lab = await Lab.up({ hosts: 1, kind: 'engine' });
  one = await OneHost.on(lab);
  const password = join(lab.root, 'password');
  writeFileSync(password, 'secret', { mode: 0o600 });
  const place = ['--repo', join(lab.root, 'repository'), '--password-file', password];
  await one.holdfast('backup', 'repo', 'add', 'nightly', ...place, '--init');
}, 300_000);
afterAll(() => lab?.down());

describe('hooks', { timeout: 300_000 }, () => {
  it('run around the snapshot of a scheduled backup, only in the container that has them', async () => {
    await start(
      'db',
      { pre: PRE, post: '[ "sh", "-c", "echo post-$ROLE >>/data/log" ]' },
      '-eROLE=a',
    );
    await one.docker('run', '-d', '--network=none', '-v', 'db:/data', BUSYBOX, 'sleep', '1000000');
    await backUp('db');
    await expect.poll(() => logOf('db'), SLOWLY).toBe('pre post-a');
    expect(await keptLogOf('db')).toBe('pre');
    await expect
      .poll(() => one.holdfast('backup', 'schedule', 'show', 'db'), SLOWLY)
      .toMatch(/hooks: +ran on h1/);
  });

  it('kill a first that takes too long, back up all the same, run the second, and say so', async () => {
    const pre = `${PRE}; [ -e /data/quick ] || sleep 7777`;
    await start('slow', { pre, post: POST, timeout: '3s' });
    await backUp('slow');
    await expect
      .poll(() => warningOf('slow'), SLOWLY)
      .toMatch(/on h1, the pre hook of container slow took longer/);
    expect([await logOf('slow'), await keptLogOf('slow')]).toEqual(['pre post', 'pre']);
    expect(await one.docker('exec', 'slow', 'ps')).not.toContain('7777');
    await expect
      .poll(() => one.holdfast('events'), SLOWLY)
      .toContain("hook of volume 'slow' has failed");

    await inShell('touch /mnt/cluster/slow/quick');
    await expect
      .poll(() => one.holdfast('backup', 'schedule', 'show', 'slow'), SLOWLY)
      .toMatch(/\(1 run\).*hooks: +FAILED/s);
    await backUp('slow');
    await expect.poll(() => warningOf('slow'), SLOWLY).toBe('');
  });

  it('keep the backup from being made where the container says so', async () => {
    await start('strict', { pre: 'exit 3', post: POST, 'on-error': 'fail' });
    await backUp('strict');
    await expect.poll(() => warningOf('strict'), SLOWLY).toMatch(/ended with status 3$/);
    await expect
      .poll(() => one.holdfast('backup', 'schedule', 'show', 'strict'), SLOWLY)
      .toMatch(/last done: +never.*failed: .*ended with status 3/s);
    expect(await logOf('strict')).toMatch(/^post/);
    expect(await keptLogOf('strict')).toBe('');
    await one.docker('rm', '-f', 'strict');
  });

  it('are not passed over when a label is mistyped, nor is their wish for no backup then', async () => {
    await start('typo', { 'on-error': 'fail' }, `--label=holdfast.hooks.pre=${PRE}`);
    await backUp('typo');
    await expect.poll(() => warningOf('typo'), SLOWLY).toMatch(/'holdfast.hooks.pre' is unknown/);
    await expect
      .poll(() => one.holdfast('backup', 'schedule', 'show', 'typo'), SLOWLY)
      .toMatch(/last done: +never.*failed: .*is unknown/s);
    await one.docker('rm', '-f', 'typo');
  });

  it('may freeze a block volume themselves, and leave a process behind', async () => {
    await one.docker(
      'volume',
      'create',
      '-d',
      'holdfast',
      '-otype=block',
      '-osize=32M',
      ...NIGHTLY,
      'ice',
    );
    const pre = `${PRE}; fsfreeze --freeze /data && { sleep 7777 & echo $! >/pid; }`;
    const post = `fsfreeze --unfreeze /data && kill $(cat /pid) && ${POST}`;
    await run('ice', { pre, post, 'on-error': 'fail' }, '--cap-add=SYS_ADMIN');
    await backUp('ice');
    await expect.poll(() => logOf('ice'), SLOWLY).toBe('pre post');
    await expect
      .poll(() => one.holdfast('backup', 'schedule', 'show', 'ice'), SLOWLY)
      .toMatch(/\(1 run\).*hooks: +ran on h1/s);
    expect(await one.holdfast('events')).not.toContain('did not freeze');
  });

  it.for([
    ['driver', 'volume-driver'],
    ['worker', 'backup worker'],
    ['leader', 'node'],
  ] as const)(
    'run the second when the %s is killed after the first',
    { tags: ['long'] },
    async ([name, word]) => {
      const pre = 'echo pre >>/log; while [ ! -e /go ]; do sleep 0.2; done';
      await start(name, { pre, post: 'echo post >>/log', timeout: '2m' });
      const log = () => inShell(`docker exec ${name} cat /log`);
      await backUp(name);
      await expect.poll(log, SLOWLY).toBe('pre');
      await one.killPart(word);
      await one.docker('exec', name, 'touch', '/go');
      await expect
        .poll(() => one.holdfast('backup', 'schedule', 'show', name).catch(String), SLOWLY)
        .toContain('(1 run)');
      await expect.poll(log, SLOWLY).toMatch(/^pre post( pre post)*$/);
    },
  );

  it('run around the snapshots of a schedule, once for two volumes', {
    tags: ['long'],
  }, async () => {
    await one.docker('volume', 'create', '-d', 'holdfast', 'both-too');
    await start('both', { pre: `${PRE}; sleep 3`, post: POST }, '--volume=both-too:/more');
    await one.holdfast('snapshot', 'schedule', 'set', 'both*', '* * * * *');
    await expect.poll(() => logOf('both'), SLOWLY).toBe('pre post');
    await one.holdfast('snapshot', 'schedule', 'rm', 'both*');
    expect(await keptLogOf('both')).toBe('pre');
    expect(await one.holdfast('snapshot', 'ls', 'both-too')).toContain('auto-');
    expect(await logOf('both')).toBe('pre post');
  });

  it('are reported when they are labels of a Swarm service, and not of its containers', {
    tags: ['long'],
  }, async () => {
    await one.docker('swarm', 'init', '--advertise-addr', one.host.address);
    await one.docker('volume', 'create', '-d', 'holdfast', ...NIGHTLY, 'task');
    const mount = '--mount=src=task,dst=/data,volume-driver=holdfast';
    const how = ['--no-resolve-image', mount, `--label=holdfast.hook.pre=${PRE}`];
    await one.docker('service', 'create', ...how, BUSYBOX, 'sleep', '1000000');
    await backUp('task');
    await expect.poll(() => warningOf('task'), SLOWLY).toMatch(/pre is a label of its service/);
  });
});
