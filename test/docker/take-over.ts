import { fileURLToPath } from 'node:url';
import { expect } from 'vitest';
import type { Host } from '../lab/host.ts';
import { waitFor } from '../lab/processes.ts';

const TREES = fileURLToPath(new URL('local-volume.ts', import.meta.url));
const LOCAL = '/var/lib/docker/volumes/old/_data';
/** Does not find itself. */
const KILL =
  "cd /proc; for p in [0-9]*; do grep -qa 'import-volum[e]' $p/cmdline && kill -9 $p; done; true";

/** What the first host's engine keeps for itself becomes a volume of the cluster; `holdfast` runs a command there. */
export async function expectTakeOver(
  [host, other]: readonly [Host, Host],
  base: string,
  holdfast: (...args: string[]) => ReturnType<Host['exec']>,
): Promise<void> {
  const trees = async (...args: string[]): Promise<string> =>
    (await host.exec([process.execPath, TREES, ...args])).stdout;
  const expectSame = async (volume: string, entries: number): Promise<void> => {
    const seen = JSON.parse(await trees('differ', LOCAL, `/mnt/cluster/${volume}`)) as object;
    expect(seen).toEqual({ entries, differing: [] });
  };
  const run = (on: Host, volume: string): ReturnType<Host['docker']> =>
    on.docker(['run', '--rm', '-v', `${volume}:/data`, base, 'cat', '/data/plain'], {
      check: false,
    });
  await host.docker(['volume', 'create', 'old']);
  await trees('make', LOCAL);

  await host.docker(['run', '-d', '--name', 'writer', '-v', 'old:/data', base, 'sleep', '600']);
  const create = ['volume', 'create', '-d', 'holdfast', '-o', 'import=old', 'new'];
  const refused = await host.docker(create, { check: false });
  expect(refused.stderr).toMatch(/container 'writer' runs and may write.*'docker stop writer'/);
  await host.docker(['rm', '-f', 'writer']);
  await host.docker(create);
  await waitFor('the new volume', async () => (await run(host, 'new')).stdout === 'hello', 120_000);
  await expectSame('new', 27);

  // The command is killed while it copies, or at its end: a container anywhere then gets all of it.
  await host.exec(['sh', '-c', `head -c 100000000 /dev/urandom >${LOCAL}/large`]);
  const command = holdfast('volume', 'create', 'again', '--import-volume', 'old');
  const ended = command.catch(() => {});
  const isBegun = async (): Promise<boolean> =>
    (await holdfast('volume', 'ls')).stdout.includes('again');
  await waitFor('the copying', isBegun, 60_000);
  await host.docker(['exec', 'holdfast', 'sh', '-c', KILL]);
  await ended;
  const isThere = async (): Promise<boolean> => (await run(other, 'again')).stdout === 'hello';
  await waitFor('the other volume', isThere, 120_000);
  await expectSame('again', 28);

  // Who keeps the name has two volumes of it.
  await holdfast('volume', 'create', 'old');
  const doctor = await host.docker(['exec', 'holdfast', 'holdfast', 'doctor'], { check: false });
  expect(doctor.stdout).toMatch(/local volume 'old' of Docker hides Holdfast's/);
  await holdfast('volume', 'rm', 'old', '--force');
}

/** The host's `holdfast` runs in Holdfast's container, which has neither of these two sources bound in. */
export async function expectMoveIn(host: Host, base: string): Promise<void> {
  const sh = (script: string): ReturnType<Host['exec']> =>
    host.exec(['sh', '-ec', script], { check: false });
  const moveIn = (words: string): ReturnType<Host['exec']> =>
    sh(`/usr/local/bin/holdfast volume move-in ${words}`);
  const read = (volume: string): ReturnType<Host['docker']> =>
    host.docker(['run', '--rm', '-v', `${volume}:/data`, base, 'cat', '/data/plain'], {
      check: false,
    });
  const succeeds = async (running: ReturnType<Host['exec']>): Promise<void> => {
    const { status, stderr } = await running;
    expect(status, stderr).toBe(0);
  };
  // Mounted after the container has started, and reached through an absolute link.
  await succeeds(
    sh('mkdir -p /opt/shop; mount -t tmpfs shop /opt/shop; ln -s /opt/shop /opt/link'),
  );
  await host.exec([process.execPath, TREES, 'make', '/opt/shop']);
  await host.docker(['volume', 'create', 'busy']);
  const binds = ['-v', '/opt/shop:/shop', '-v', 'busy:/data'];
  await host.docker(['run', '-d', '--name', 'shop', ...binds, base, 'sleep', '600']);
  await host.docker(['exec', 'shop', 'sh', '-c', 'printf early >/data/plain']);

  await succeeds(moveIn('shop /opt/link'));
  await succeeds(moveIn('moved busy --type block --size 64M'));
  expect((await moveIn('shop opt/link')).stderr).toContain('give the absolute path');
  for (const words of ['shop /opt/link', 'moved busy'])
    expect((await moveIn(`${words} --finish`)).stderr).toContain("'docker stop shop'");
  for (const volume of ['shop', 'moved'])
    expect((await read(volume)).stderr).toContain('is being moved into');

  await host.docker(['exec', 'shop', 'sh', '-c', 'printf later >/data/plain']);
  await host.docker(['rm', '-f', 'shop']);
  await succeeds(moveIn('shop /opt/link --finish'));
  await succeeds(moveIn('moved busy --finish'));
  expect((await read('moved')).stdout).toBe('later');
  const seen = await host.exec([
    process.execPath,
    TREES,
    'differ',
    '/opt/shop',
    '/mnt/cluster/shop',
  ]);
  expect(JSON.parse(seen.stdout)).toEqual({ entries: 27, differing: [] });
  await succeeds(sh('umount /opt/shop'));
}
