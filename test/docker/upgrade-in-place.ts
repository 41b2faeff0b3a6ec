/** Upgrades the container of one host under a writer. */
import { expect } from 'vitest';
import type { Host } from '../lab/host.ts';
import { BROKEN_MOUNT, changedImage, OTHER_COMMIT, STAMPED } from '../upgrade/variants.ts';
import { Writer } from '../upgrade/writer.ts';

/** `host` runs the image `holdfast`, and afterwards the same code under another commit. `base` has Node.js. */
export async function expectUpgradeInPlace(
  [host, other]: readonly [Host, Host],
  images: { readonly holdfast: string; readonly base: string },
): Promise<void> {
  const install = (image: string): ReturnType<Host['docker']> =>
    host.docker(['run', '--rm', '-v', '/run/docker.sock:/run/docker.sock', image, 'install'], {
      check: false,
      timeoutMs: 200_000,
    });
  const version = async (): Promise<string> => (await host.exec(['holdfast', '--version'])).stdout;
  const [writer] = await Promise.all([
    Writer.start(host, images.base),
    changedImage(host, images.holdfast, 'holdfast:next', STAMPED),
    changedImage(host, images.holdfast, 'holdfast:broken', BROKEN_MOUNT),
  ]);

  expect(await install('holdfast:next')).toMatchObject({ status: 0 });
  expect(await version()).toContain(OTHER_COMMIT);
  console.log(`the writer waited for ${await writer.goesOn()} ms`);

  const failed = await install('holdfast:broken');
  expect(failed.stderr).toMatch(/did not come up \(its mount .*\), so the earlier one runs again/);
  expect(failed.status).toBe(5);
  expect(await version()).toContain(OTHER_COMMIT);
  console.log(`at the way back, it waited for ${await writer.goesOn()} ms`);

  await writer.expectNothingLost(other);
  const left = await host.docker(['ps', '-a', '--format', '{{.Names}} {{.Image}}']);
  expect(left.stdout.match(/^.* holdfast:.*$/gm)?.sort()).toEqual([
    'holdfast holdfast:next',
    'holdfast-socket holdfast:next',
  ]);
}
