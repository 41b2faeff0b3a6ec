import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { buildImage } from '../guides/prepare.ts';
import { EnginePrograms } from '../lab/engine-programs.ts';
import type { Host } from '../lab/host.ts';
import { Lab } from '../lab/lab.ts';

const major = Number.parseInt(await EnginePrograms.fromEnvironment().version(), 10);

// What differs between versions of the engine. The host is in no Swarm, which would rule out live-restore.
describe(`volumes on Docker Engine ${major}`, { tags: 'long' }, () => {
  let lab: Lab;
  let host: Host;

  const docker = async (...args: string[]): Promise<string> => (await host.docker(args)).stdout;
  const shell = async (line: string): Promise<string> =>
    (await host.exec(['sh', '-ec', line], { timeoutMs: 120_000 })).stdout;
  /** How many Mount calls of the volume have had no Unmount, and the hosts that the cluster counts as its users. */
  const useOf = (volume: string): Promise<string> =>
    docker('volume', 'inspect', '-f', '{{.Status.mountsOnThisHost}} {{.Status.inUseBy}}', volume);
  const [USED_ONCE, UNUSED] = ['1 [h1]\n', '0 []\n'];

  async function restartEngine(): Promise<void> {
    await host.engine.stop();
    await host.engine.start({ 'live-restore': true });
  }

  beforeAll(async () => {
    lab = await Lab.up({ hosts: 1, kind: 'engine' });
    host = lab.host(1);
    await restartEngine();
    await buildImage(lab);
    await docker('run', '--rm', '-v', '/run/docker.sock:/run/docker.sock', 'holdfast', 'install');
    await shell('holdfast init');
  }, 600_000);

  afterAll(() => lab?.down());

  it('keeps a volume in use while its container outlives the engine, and not after', async () => {
    await docker('volume', 'create', '-d', 'holdfast', 'kept');
    await docker('run', '-d', '--name', 'survivor', '-v', 'kept:/data', 'alpine', 'sleep', '3600');
    await restartEngine();
    await docker('exec', 'survivor', 'sh', '-c', 'echo alive >/data/f');
    // This mounts and unmounts under the id that the container got from the engine before.
    expect(await docker('cp', 'survivor:/data/f', '-')).toContain('alive\n');
    expect(await useOf('kept')).toBe(USED_ONCE);
    await docker('rm', '-f', 'survivor');
    await expect.poll(() => useOf('kept')).toBe(UNUSED);
    expect(await shell('cat /mnt/cluster/kept/f')).toBe('alive\n');
  });

  it('gives panels what docs/how-to/panels.md says: the driver in its list, and a volume by name alone', async () => {
    await shell('holdfast volume create panel size=1G');
    await docker('run', '--rm', '-v', 'panel:/data', 'alpine', 'touch', '/data/f');
    const mount = 'type=volume,volume-driver=holdfast,source=panel,target=/data';
    expect(await docker('run', '--rm', '--mount', mount, 'alpine', 'ls', '/data')).toBe('f\n');
    expect(await shell('ls /mnt/cluster/panel')).toBe('f\n');
    expect(await docker('info', '-f', '{{.Plugins.Volume}}')).toContain('holdfast');
  });

  it('loses no volume to a prune, which removes an unused local one', async () => {
    await docker('volume', 'create', '-d', 'holdfast', 'idle');
    await docker('volume', 'create', 'local');
    await docker('run', '--rm', '-v', 'idle:/data', 'alpine', 'touch', '/data/f');
    // Since Engine 23, a prune takes named volumes only when it is asked to.
    await docker('volume', 'prune', '--force', ...(major >= 23 ? ['--all'] : []));
    expect((await docker('volume', 'ls', '-q')).split('\n')).not.toContain('local');
    expect(await shell('ls /mnt/cluster/idle')).toBe('f\n');
  });

  // oxlint-disable-next-line vitest/no-conditional-tests -- older engines do not have the option
  if (major >= 26)
    it('gives a container one directory of a volume, by volume-subpath', async () => {
      const mount = (path: string): string[] => [
        '--mount',
        `source=parts,target=/data,volume-driver=holdfast,volume-subpath=${path}`,
      ];
      await docker('volume', 'create', '-d', 'holdfast', 'parts');
      await shell('cd /mnt/cluster/parts; mkdir one; touch outside one/inside');
      await docker('run', '-d', '--name', 'part', ...mount('one'), 'alpine', 'sleep', '3600');
      await docker('exec', 'part', 'touch', '/data/new');
      expect(await docker('exec', 'part', 'ls', '/data')).toBe('inside\nnew\n');
      expect(await shell('ls /mnt/cluster/parts/one')).toBe('inside\nnew\n');
      const missing = docker('run', '--rm', ...mount('two'), 'alpine', 'true');
      await expect(missing).rejects.toThrow(/no such file or directory/);
      expect(await useOf('parts')).toBe(USED_ONCE);
      await docker('rm', '-f', 'part');
      await expect.poll(() => useOf('parts')).toBe(UNUSED);
    });
});
