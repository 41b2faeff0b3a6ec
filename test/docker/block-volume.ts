/** A block volume under Docker, however Holdfast was installed. */
import { expect } from 'vitest';
import type { Host } from '../lab/host.ts';
import { leftoversOn } from '../lab/images.ts';

const PATIENT = { timeoutMs: 120_000 };

/** Makes a block volume through Docker. */
export async function createBlockVolume(host: Host, name: string, size = '1G'): Promise<void> {
  const options = ['-o', 'type=block', '-o', `size=${size}`];
  await host.docker(['volume', 'create', '-d', 'holdfast', ...options, name], PATIENT);
}

/** Takes a new volume from a container on one host to a container and a command on another. */
export async function expectBlockVolumeMoves(
  [one, two]: readonly [Host, Host],
  image: string,
): Promise<void> {
  const run = async (host: Host, at: string, script: string): Promise<string> => {
    const volumes = ['--volume-driver', 'holdfast', '-v', `fast:${at}`];
    return (await host.docker(['run', '--rm', ...volumes, image, 'sh', '-ec', script], PATIENT))
      .stdout;
  };
  await createBlockVolume(one, 'fast');
  // The engine copies the image's files only into a volume that looks empty.
  await run(one, '/etc', 'echo hello >/etc/greeting');
  expect(await leftoversOn(one)).toEqual([]);
  const seen = await run(
    two,
    '/data',
    'cd /data; cat greeting; ls passwd; grep " /data " /proc/mounts',
  );
  expect(seen).toMatch(/^hello\npasswd\n\S+ \/data ext4 rw,(?!.*nosuid)/);

  await two.exec(['holdfast', 'volume', 'attach', 'fast'], PATIENT);
  expect((await two.exec(['cat', '/mnt/cluster/fast/greeting'])).stdout).toBe('hello\n');
  expect((await two.exec(['grep', 'cluster/fast ', '/proc/mounts'])).stdout).toContain('nosuid');
  expect((await one.exec(['ls', '/mnt/cluster/fast'])).stdout).toBe(
    `ATTACHED-ON-${two.name}.txt\n`,
  );
  const inspected = await one.exec(['holdfast', '--json', 'volume', 'inspect', 'fast']);
  const hidden = `.block-${(JSON.parse(inspected.stdout) as { number: number }).number}/image`;
  const look = ['run', '--rm', '-v', '/mnt/cluster/:/all', image, 'ls', `/all/${hidden}`];
  expect((await two.docker(look, { check: false })).stderr).toMatch(/No such file/);
  await two.exec(['holdfast', 'volume', 'detach', 'fast'], PATIENT);
  expect(await leftoversOn(two)).toEqual([]);
}
