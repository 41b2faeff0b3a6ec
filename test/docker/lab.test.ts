import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { EnginePrograms, SYSTEM_PATH } from '../lab/engine-programs.ts';
import type { Host } from '../lab/host.ts';
import { Lab } from '../lab/lab.ts';
import { run } from '../lab/processes.ts';
import { packRootfs } from '../lab/rootfs.ts';

// The lab is what the other tests here stand on, so its own promises are tested first.
describe('the lab', () => {
  let lab: Lab;
  let h1: Host;
  let h2: Host;
  let h3: Host;
  const tar = join(tmpdir(), `holdfast-lab-test-${process.pid}.tar`);

  beforeAll(async () => {
    [lab] = await Promise.all([Lab.up({ hosts: 3 }), packRootfs(tar)]);
    [h1, h2, h3] = [lab.host(1), lab.host(2), lab.host(3)];
    await lab.image('lab-test:1', tar);
  });

  afterAll(async () => {
    rmSync(tar, { force: true });
    await lab?.down();
  });

  const hears = async (from: Host, to: Host): Promise<boolean> => {
    const ping = ['busybox', 'ping', '-c', '1', '-W', '1', to.address];
    return (await from.exec(ping, { check: false })).status === 0;
  };

  it('has the same image on every host', async () => {
    const images = lab.hosts.map((host) =>
      host.docker(['images', '-q', '--no-trunc', 'lab-test:1']),
    );
    const ids = (await Promise.all(images)).map((result) => result.stdout.trim());
    expect(ids[0]).toMatch(/^sha256:/);
    expect(new Set(ids).size).toBe(1);
  });

  it('runs a privileged container that sees /dev/fuse', async () => {
    const fuse = ['run', '--rm', '--privileged', 'lab-test:1', 'test', '-c', '/dev/fuse'];
    expect((await h2.docker(fuse)).status).toBe(0);
  });

  it('cuts a host off from all others and from one, both ways and one way', async () => {
    await lab.partition(h1);
    expect([await hears(h1, h2), await hears(h3, h1), await hears(h2, h3)]).toEqual([
      false,
      false,
      true,
    ]);
    await lab.heal(h1);
    await lab.partition(h1, h2);
    expect([await hears(h1, h2), await hears(h1, h3)]).toEqual([false, true]);
    await lab.heal();
    await lab.cut(h1, h2);
    expect(await hears(h2, h1)).toBe(false); // the answer is lost
    await lab.heal();
    expect(await hears(h1, h2)).toBe(true);
  });

  it('loses at a power cut what was not flushed, and keeps what was', async () => {
    const write = 'cd /var/lib/holdfast; echo a >flushed; sync flushed; sync .; echo b >unflushed';
    await h2.exec(['sh', '-c', write]);
    await h2.powercut();
    expect(h2.isUp).toBe(false);
    await h2.start();
    expect((await h2.exec(['ls', '/var/lib/holdfast'])).stdout.trim()).toBe('flushed');
  });

  it('keeps at a kill what was written', async () => {
    await h2.exec(['sh', '-c', 'echo c >/var/lib/holdfast/written']);
    await h2.kill();
    await h2.start();
    expect((await h2.exec(['cat', '/var/lib/holdfast/written'])).stdout).toBe('c\n');
  });

  it('stops all of a host for a while, and its processes go on afterwards', async () => {
    await h3.freeze();
    await expect(h3.docker(['version'], { timeoutMs: 1_500 })).rejects.toThrow('no end within');
    await h3.thaw();
    expect((await h3.docker(['version'])).status).toBe(0);
  });

  it('starts the engine that LAB_ENGINE names, and notices when another version answers', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'holdfast-engine-'));
    onTestFinished(() => {
      vi.unstubAllEnvs();
      rmSync(folder, { recursive: true });
    });
    const path = EnginePrograms.fromEnvironment().before(SYSTEM_PATH);
    vi.stubEnv('LAB_ENGINE', folder);
    await expect(Lab.up({ hosts: 1 })).rejects.toThrow('must name a folder with dockerd');
    const impostor = `#!/bin/sh
      [ "$1" = --version ] && exec echo 'Docker version 99.0.0, build 0'
      touch '${folder}/started'; PATH='${path}' exec dockerd "$@"`;
    writeFileSync(join(folder, 'dockerd'), impostor, { mode: 0o755 });
    await expect(Lab.up({ hosts: 1 })).rejects.toThrow(/h1 runs Docker Engine \S+, not 99\.0\.0/);
    expect(existsSync(join(folder, 'started'))).toBe(true);
  });

  it('leaves nothing when it is taken down', async () => {
    const other = await Lab.up({ hosts: 2, kind: 'none' });
    const { root } = other;
    expect((await other.host(2).exec(['hostname'])).stdout).toBe('h2\n');
    await other.down();
    const name = root.slice(root.lastIndexOf('/') + 1);
    expect(existsSync(root)).toBe(false);
    const groups = ['find', '/sys/fs/cgroup', '-maxdepth', '2', '-name', name];
    expect((await run(groups)).stdout).toBe('');
    expect((await run(['losetup', '-a'])).stdout).not.toContain(name);
    expect(lab.host(1).isUp).toBe(true); // the one beside it is untouched
  });
});
