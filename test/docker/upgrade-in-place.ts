/** Upgrades the container of one host under a writer. */
import { expect } from 'vitest';
import type { Host } from '../lab/host.ts';
import { BROKEN_MOUNT, changedImage, OTHER_COMMIT, STAMPED } from '../upgrade/variants.ts';
import { Writer } from '../upgrade/writer.ts';

interface Images {
  /** What the hosts run. */
  readonly holdfast: string;
  /** One that has Node.js. */
  readonly base: string;
}

const ENGINE = ['-v', '/run/docker.sock:/run/docker.sock'];

function install(host: Host, image: string): ReturnType<Host['docker']> {
  return host.docker(['run', '--rm', ...ENGINE, image, 'install'], {
    check: false,
    timeoutMs: 200_000,
  });
}

/** Afterwards `host` runs the same code under another commit. */
export async function expectUpgradeInPlace(
  [host, other]: readonly [Host, Host],
  images: Images,
): Promise<void> {
  const version = async (): Promise<string> => (await host.exec(['holdfast', '--version'])).stdout;
  const [writer] = await Promise.all([
    Writer.start(host, images.base),
    changedImage(host, images.holdfast, 'holdfast:next', STAMPED),
    changedImage(host, images.holdfast, 'holdfast:broken', BROKEN_MOUNT),
  ]);

  expect(await install(host, 'holdfast:next')).toMatchObject({ status: 0 });
  expect(await version()).toContain(OTHER_COMMIT);
  console.log(`the writer waited for ${await writer.goesOn()} ms`);

  const failed = await install(host, 'holdfast:broken');
  expect(failed.stderr).toMatch(/did not come up \(its mount .*\), so the earlier one runs again/);
  expect(failed.status).toBe(5);
  expect(await version()).toContain(OTHER_COMMIT);
  console.log(`at the way back, it waited for ${await writer.goesOn()} ms`);

  await writer.expectNothingLost(other);
  const idOf = async (image: string) => (await host.docker(['images', '-q', image])).stdout;
  expect(await idOf('holdfast-installed')).toBe(await idOf('holdfast:next'));
  const left = await host.docker(['ps', '-a', '--format', '{{.Names}} {{.Image}}']);
  expect(left.stdout.match(/^.* holdfast:.*$/gm)?.sort()).toEqual([
    'holdfast holdfast:next',
    'holdfast-socket holdfast:next',
  ]);
}

/** Kills the command when it has stopped Holdfast, and runs it again. Another host reads the writer's file all the time. */
export async function expectKilledUpgradeFinished(
  [host, other]: readonly [Host, Host],
  images: Images,
): Promise<void> {
  const [writer] = await Promise.all([
    Writer.start(host, images.base),
    changedImage(host, images.holdfast, 'holdfast:next', STAMPED),
  ]);
  const reading =
    'until [ -e /tmp/stop ]; do cat /data/log >/dev/null; touch /data/seen; sleep 0.05; done';
  const volume = ['--volume-driver', 'holdfast', '-v', `writer-${host.name}:/data`];
  await other.docker([
    'run',
    '-d',
    '--name',
    'reader',
    ...volume,
    images.base,
    'sh',
    '-ec',
    reading,
  ]);
  await writer.goesOn();

  const killing = `docker run -d --name installer ${ENGINE.join(' ')} holdfast:next install
    docker logs -f holdfast 2>&1 | grep -m 1 mount.left; docker rm -f installer`;
  await host.exec(['sh', '-ec', killing], { timeoutMs: 200_000 });
  expect(await install(host, 'holdfast:next')).toMatchObject({
    status: 0,
    stdout: expect.stringContaining('now runs this image'),
  });
  expect((await host.exec(['holdfast', '--version'])).stdout).toContain(OTHER_COMMIT);

  await writer.goesOn();
  await other.docker(['exec', 'reader', 'touch', '/tmp/stop']);
  expect((await other.docker(['wait', 'reader'])).stdout).toBe('0\n');
  await other.docker(['rm', 'reader']);
  await writer.expectNothingLost(other);
  expect((await host.docker(['ps', '-aq', '--filter', 'label=holdfast.holder'])).stdout).toBe('');
}
