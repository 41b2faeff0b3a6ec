/** Tells whether what a host writes at a path is stored by Holdfast, and so is lost with the cluster. */
import { readFile, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { FILE_SYSTEM_TYPE, type MountEntry, parseMountinfo } from '@holdfast/protocol';

/** File systems that may be stacked on each other. The kernel allows fewer. */
const LAYERS_MAX = 8;
/** Of a repository. Each may be a link or a mount of its own. */
const FOLDERS = ['', 'data', 'index', 'keys', 'snapshots'];

/** The directory that the place of a repository names, if it is one. */
export function directoryOf(place: string): string | undefined {
  const directory = place.replace(/^local:/, '');
  return directory.startsWith('/') ? directory : undefined;
}

/**
 * Whether a repository would lie in a mount of Holdfast, or in a file system that rests on one, such as that of a block volume.
 * It goes by devices, so links and bind mounts hide nothing. The place need not exist.
 */
export async function isInsideCluster(place: string): Promise<boolean> {
  const directory = directoryOf(place);
  if (directory === undefined) return false;
  const mounts = parseMountinfo(await readFile('/proc/self/mountinfo', 'utf8'));
  for (const folder of FOLDERS)
    if (await restsOnCluster(join(directory, folder), mounts, LAYERS_MAX)) return true;
  return false;
}

/** Says why such a place is refused. */
export function insideClusterText(place: string): string {
  return `${place} is in a volume of Holdfast, so backups there would be lost with the cluster; use S3, Azure, or a directory that is mounted from another site`;
}

async function restsOnCluster(
  path: string,
  mounts: readonly MountEntry[],
  layers: number,
): Promise<boolean> {
  const device = await deviceOf(path);
  const mount = mounts.find((one) => one.device === device);
  if (mount === undefined || layers === 0) return false;
  if (mount.type === FILE_SYSTEM_TYPE) return true;
  const below = await pathBelow(mount);
  return below !== undefined && restsOnCluster(below, mounts, layers - 1);
}

/** Where the writes of an overlay go, or the image of a loop device. */
async function pathBelow({ device, fileSystemOptions }: MountEntry): Promise<string | undefined> {
  const upper = fileSystemOptions.find((option) => option.startsWith('upperdir='));
  if (upper !== undefined) return upper.slice('upperdir='.length);
  return readFile(`/sys/dev/block/${device}/loop/backing_file`, 'utf8').then(
    (text) => text.trimEnd(),
    () => undefined,
  );
}

/** As major:minor, of the path as far as it exists. The bits are those of makedev(3). */
async function deviceOf(path: string): Promise<string> {
  try {
    const { dev } = await stat(path, { bigint: true });
    const major = ((dev >> 8n) & 0xfffn) | ((dev >> 32n) & 0xffff_f000n);
    return `${major}:${(dev & 0xffn) | ((dev >> 12n) & 0xffff_ff00n)}`;
  } catch (error) {
    if (dirname(path) === path) throw error;
    return deviceOf(dirname(path));
  }
}
