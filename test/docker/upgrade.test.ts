import { copyFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ARCHIVE, BASE, databaseImage, imageOf, packageOf, ROOT } from '../guides/prepare.ts';
import { install, onFreshHosts } from '../guides/ways.ts';
import type { Host } from '../lab/host.ts';
import type { Lab } from '../lab/lab.ts';
import { type RunResult, run } from '../lab/processes.ts';
import { expectDatabaseWhole, startDatabase } from '../upgrade/database.ts';
import { checkOutEarlier, EARLIER_COMMIT } from '../upgrade/earlier-build.ts';
import { BROKEN_MOUNT, changedArchive, changedImage } from '../upgrade/variants.ts';
import { Writer } from '../upgrade/writer.ts';

type Build = 'earlier' | 'new' | 'broken';
type Way = 'container' | 'systemd' | 'stack';

const PATIENT = { check: false, timeoutMs: 600_000 };
const IMAGES = { earlier: 'holdfast', new: 'holdfast:new', broken: 'holdfast:broken' };

describe('three hosts of an earlier commit', { tags: 'long', timeout: 1_500_000 }, () => {
  let folder: string;
  let commit: string;
  const archiveOf = (build: Build): string => join(folder, `${build}.tar.gz`);

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'holdfast-upgrade-'));
    await checkOutEarlier(join(folder, 'earlier'));
    commit = (await run(['git', 'rev-parse', 'HEAD'], { cwd: ROOT })).stdout;
  }, 900_000);
  afterAll(() => rmSync(folder, { recursive: true, force: true }));

  async function makeBuilds(lab: Lab, way: Way): Promise<void> {
    if (way === 'systemd') {
      copyFileSync(ARCHIVE, archiveOf('earlier'));
      copyFileSync(await packageOf(ROOT), archiveOf('new'));
      return changedArchive(archiveOf('new'), archiveOf('broken'), BROKEN_MOUNT);
    }
    await imageOf(lab, ROOT, IMAGES.new);
    await lab.share(IMAGES.new, lab.host(1));
    for (const host of lab.hosts) await changedImage(host, IMAGES.new, IMAGES.broken, BROKEN_MOUNT);
  }

  /** The one command of each way. That of the stack reaches all hosts. */
  function upgrade(way: Way, host: Host, build: Build): Promise<RunResult> {
    const image = IMAGES[build];
    const commands = {
      systemd: `holdfast upgrade ${archiveOf(build)}`,
      container: `docker run --rm -v /run/docker.sock:/run/docker.sock ${image} install`,
      stack: `docker service update --no-resolve-image --image ${image} holdfast_keeper`,
    };
    return host.exec(commands[way].split(' '), PATIENT);
  }

  async function expectBuild(host: Host, build: 'earlier' | 'new'): Promise<void> {
    const wanted = (build === 'new' ? commit : EARLIER_COMMIT).slice(0, 7);
    expect((await host.exec(['holdfast', '--version'])).stdout).toContain(wanted);
    expect(await host.exec(['holdfast', 'status', '--wait'], PATIENT)).toMatchObject({ status: 0 });
  }

  async function upgradeUnderLoad(lab: Lab, way: Way): Promise<void> {
    await install(lab, way);
    await makeBuilds(lab, way);
    await databaseImage(lab);
    const [first, second] = [lab.host(1), lab.host(2)];
    await startDatabase(first);
    const writers = await Promise.all(lab.hosts.map((host) => Writer.start(host, BASE)));
    const goOn = async (step: string): Promise<void> => {
      const pauses = await Promise.all(writers.map((writer) => writer.goesOn()));
      console.log(`${way}, ${step}: the writers waited for ${pauses.join(', ')} ms at most`);
    };
    const step = async (host: Host, build: 'earlier' | 'new'): Promise<void> => {
      const { status, stderr } = await upgrade(way, host, build);
      expect(status, `it said: ${stderr}`).toBe(0);
      for (const one of way === 'stack' ? lab.hosts : [host]) await expectBuild(one, build);
      await goOn(`${host.name} to the ${build} build`);
    };

    await goOn('before');
    await step(first, 'new');
    await step(first, 'earlier');
    const { stdout, stderr } = await upgrade(way, first, 'broken');
    expect(stdout + stderr).toMatch(way === 'stack' ? /rollback/ : /the earlier one runs again/);
    for (const host of lab.hosts) await expectBuild(host, 'earlier');
    await goOn('a broken build, and back');
    for (const host of way === 'stack' ? [first] : lab.hosts) await step(host, 'new');

    for (const [index, writer] of writers.entries())
      await writer.expectNothingLost(index === 0 ? second : first);
    console.log(`${way}: ${await expectDatabaseWhole(first, second)} commits, and none lost`);

    // No holder is left: an ordinary stop unmounts.
    const stop = way === 'systemd' ? ['systemctl', 'stop'] : ['docker', 'stop'];
    expect(await first.exec([...stop, 'holdfast'], PATIENT)).toMatchObject({ status: 0 });
    expect((await first.exec(['cat', '/proc/mounts'])).stdout).not.toMatch(/fuse(blk)?\.holdfast/);
  }

  it.each(['container', 'systemd', 'stack'] as const)(
    'are upgraded under PostgreSQL and writers, and go back: %s',
    (way) => onFreshHosts(way, 3, (lab) => upgradeUnderLoad(lab, way), join(folder, 'earlier')),
  );
});
