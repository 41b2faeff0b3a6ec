/** Where Holdfast runs from its image, as container or plugin, most paths that users name are not the host's. */

import { realpath, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { HoldfastError } from '@holdfast/protocol';
import { installation } from '@holdfast/runtime/installation';

/** `ownMounts` keep nothing for the host. All other mounts were bound in. */
const CONTAINER = {
  name: 'container',
  ownMounts: ['/', '/dev', '/dev/shm'],
  advice: 'give an absolute path below /mnt or another directory that is bound in, or ',
};
const PLUGIN = {
  name: 'plugin',
  // Its /mnt is a directory in the host's /run.
  ownMounts: [...CONTAINER.ownMounts, '/mnt'],
  // It sees no directory of the host that is meant for users' files.
  advice: '',
};

function enclosure(): typeof CONTAINER | undefined {
  return { host: undefined, container: CONTAINER, pod: CONTAINER, plugin: PLUGIN }[installation()];
}

/** Where this process finds the host's root directory: '' on the host itself. The container and the plugin see the host's processes. */
export function hostRoot(): string {
  return installation() === 'host' ? '' : '/proc/1/root';
}

/** Ends a message about a path that was not found. Empty on the host itself. */
export function unseenNote(): string {
  const { name } = enclosure() ?? {};
  if (name === undefined) return '';
  return `; this command runs in Holdfast's ${name}, which sees only some of the host's files (see docs/how-to/container-paths.md)`;
}

/**
 * Throws BAD_REQUEST if what is written at a path would go with the container or plugin. The path need not exist.
 * `instead` tells the user what works without a path.
 */
export async function refuseContainerPath(path: string, instead: string): Promise<void> {
  const inside = enclosure();
  if (inside === undefined) return;
  const there = await stat(path).catch(() => undefined);
  // Devices and pipes pass their bytes on.
  if (there !== undefined && !there.isFile() && !there.isDirectory()) return;
  // Most commands do not wait for this to load.
  const { mountOf, ownMounts } = await import('@holdfast/file-tree');
  const real = await withoutLinks(path);
  if (!inside.ownMounts.includes(mountOf(real, await ownMounts())?.mountPoint ?? '/')) return;
  throw new HoldfastError(
    'BAD_REQUEST',
    `${real} is not on the host: this command runs in Holdfast's ${inside.name}, and what it wrote there would be lost, at the latest with the next upgrade; ${inside.advice}${instead}`,
  );
}

/** The real path, as far as it exists. */
function withoutLinks(path: string): Promise<string> {
  return realpath(path).catch(async (error: unknown) => {
    if (dirname(path) === path) throw error;
    return join(await withoutLinks(dirname(path)), basename(path));
  });
}
