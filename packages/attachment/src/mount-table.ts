/** Reads and changes the mounts of this process's namespace. */
import { mkdirSync, readFileSync, rmdirSync } from 'node:fs';
import { HoldfastError, type MountEntry, parseMountinfo } from '@holdfast/protocol';
import { runProgram, tryProgram } from './programs.ts';

/** All mounts, the latest last. It touches none of them, so it answers also when they are dead. */
export function mountTable(): MountEntry[] {
  return parseMountinfo(readFileSync('/proc/self/mountinfo', 'utf8'));
}

/** The uppermost mount at a path. */
export function mountAt(path: string, table = mountTable()): MountEntry | undefined {
  return table.findLast(({ mountPoint }) => mountPoint === path);
}

/**
 * Shows `folder` at `target`. With `flags`, such as 'ro', it is prepared at `stage`, a directory that nothing else uses: other
 * mount namespaces see a mount as it was when it appeared. Throws as `runProgram`.
 */
export async function bind(
  folder: string,
  target: string,
  { flags, stage }: { readonly flags: string | undefined; readonly stage: string },
): Promise<void> {
  if (flags === undefined) return runProgram(['mount', '-o', 'bind', folder, target]);
  await unmountAll(stage, { isLazy: true });
  mkdirSync(stage, { recursive: true });
  await runProgram(['mount', '-o', 'bind', folder, stage]);
  try {
    await runProgram(['mount', '-o', `remount,bind,${flags}`, 'none', stage]);
    await runProgram(['mount', '-o', 'bind', stage, target]);
  } finally {
    await unmountAll(stage, { isLazy: true });
    rmdirSync(stage);
  }
}

/** Unmounts all that is mounted at a path. Unless it `isLazy`, it throws EBUSY while a program uses that. */
export async function unmountAll(path: string, { isLazy }: { isLazy: boolean }): Promise<void> {
  const count = (): number => mountTable().filter(({ mountPoint }) => mountPoint === path).length;
  for (let before = count(); before > 0;) {
    // -c: without a look at the file system, which may be dead.
    const { output } = await tryProgram(['umount', '-c', ...(isLazy ? ['-l'] : []), path]);
    const after = count();
    if (after >= before)
      throw new HoldfastError(
        'EBUSY',
        `${path} is in use; end the programs that use it (${output})`,
      );
    before = after;
  }
}
