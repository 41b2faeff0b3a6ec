import type { Host } from './host.ts';

/** What a host has left of block volumes: its mounts of images. */
export async function leftoversOn(host: Host): Promise<string[]> {
  const { stdout } = await host.exec(['cat', '/proc/mounts']);
  return stdout
    .split('\n')
    .filter((line) => /^\/dev\/loop\S+ \S*(cluster|\.attached)\/\S* ext4 /.test(line));
}
