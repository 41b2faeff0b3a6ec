/** Opens the directory of the host that is moved in, also from Holdfast's container. */
import { closeSync } from 'node:fs';
import { readFile, readlink, statfs } from 'node:fs/promises';
import { dirname, isAbsolute, join, relative } from 'node:path';
import { DirectorySource, isPathGone, isWithin } from '@holdfast/file-tree';
import { readOnlyView } from '@holdfast/linux/mounts';
import { HoldfastError, nameBytes, parseMountinfo } from '@holdfast/protocol';
import { cachesBriefly, SourceFileSystems } from './file-systems.ts';

/** Symbolic links in one path, as in Linux. */
const LINKS_MAX = 40;

/** Tells a directory from another one, and from the empty one that its path leads to while it is not mounted. */
export interface SourceIdentity {
  /** Of the host, without symbolic links. */
  readonly path: string;
  /** f_type of statfs(2), and the directory's inode number. */
  readonly root: string;
  /** Whether other hosts can have the same files. */
  readonly isShared: boolean;
}

/** A directory that is open for moving. */
export interface MoveSource extends Disposable {
  readonly identity: SourceIdentity;
  readonly tree: DirectorySource;
  readonly fileSystems: SourceFileSystems;
  /** Where other file systems are mounted below it, as paths of the tree. */
  readonly mounts: readonly string[];
}

/** As realpath(3) with `root` as the root directory. The kernel would follow an absolute link into this process's own files. */
export async function realPathBelow(root: string, path: string): Promise<string> {
  const left = path.split('/');
  let at = '/';
  for (let links = 0; left.length > 0;) {
    const next = join(at, left.shift() ?? '');
    const target = await readlink(`${root}${next}`).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'EINVAL') throw error;
    });
    if (target === undefined) at = next;
    else if (++links > LINKS_MAX)
      throw new HoldfastError('BAD_REQUEST', `${path} has a circle of symbolic links`);
    else {
      left.unshift(...target.split('/'));
      at = isAbsolute(target) ? '/' : dirname(next);
    }
  }
  return at;
}

/** `given`: a path of the host. `hostRoot`: see container-files.ts. NOT_FOUND without such a directory, BAD_REQUEST, FORBIDDEN. */
export async function openSource(given: string, hostRoot: string): Promise<MoveSource> {
  if (hostRoot !== '' && !isAbsolute(given))
    throw new HoldfastError(
      'BAD_REQUEST',
      `give the absolute path of ${given}: this command runs in Holdfast's container, which does not know your working directory`,
    );
  const absolute = isAbsolute(given) ? given : `${process.cwd()}/${given}`;
  const missing = (error: unknown): never => {
    const isMissing =
      isPathGone(error) || (error instanceof HoldfastError && error.code === 'NOT_FOUND');
    const hint = /^[^/]+:\//.test(given) ? '; mount the export here first, and name the mount' : '';
    const message = `this host has no directory ${given}${hint}`;
    throw isMissing ? new HoldfastError('NOT_FOUND', message) : error;
  };
  const path = await realPathBelow(hostRoot, absolute).catch(missing);
  const seenAt = `${hostRoot}${path}`;
  const { inode, deviceId } = await new DirectorySource(seenAt).root().catch(missing);
  const table = await readFile(`/proc/${hostRoot === '' ? 'self' : '1'}/mountinfo`, 'utf8');
  const mounts = parseMountinfo(table);
  const isBrief = await cachesBriefly(deviceId, mounts, hostRoot);
  const fileSystems = new SourceFileSystems(mounts, isBrief ? deviceId : undefined);
  const root = `${(await statfs(seenAt)).type}:${inode}`;
  // A container can have one only of what is bound into it. The source checks that it shows the same files.
  const view = await readOnlyView(path);
  const tree = new DirectorySource(seenAt, {
    trustOf: (device) => fileSystems.trustOf(device),
    readOnlyRoot: view === undefined ? undefined : `/proc/self/fd/${view}`,
  });
  const identity = { path, root, isShared: fileSystems.isShared(deviceId) };
  return {
    identity,
    tree,
    fileSystems,
    mounts: mounts.flatMap(({ mountPoint }) =>
      mountPoint !== path && isWithin(mountPoint, path)
        ? nameBytes(relative(path, mountPoint))
        : [],
    ),
    [Symbol.dispose]: () => view !== undefined && closeSync(view),
  };
}
