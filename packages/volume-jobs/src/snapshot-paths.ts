/** Follows the paths that users name in snapshots. */
import type { SearchableSource, TreeSource } from '@holdfast/file-tree';
import { HoldfastError, nameBytes, nameText } from '@holdfast/protocol';

/**
 * The stored form of the names along a path. A name that is not UTF-8 reaches a command with U+FFFD for its odd bytes, so it is
 * looked for in its directory. Throws BAD_REQUEST when several names fit, NOT_FOUND, ENOTDIR.
 */
export async function storedNames(
  source: SearchableSource,
  names: readonly string[],
): Promise<string[]> {
  const stored: string[] = [];
  for (const name of names) {
    const fitting: string[] = [];
    const above = stored.join('/');
    const directory = name.includes('\uFFFD') ? await source.find(above) : undefined;
    if (directory?.kind === 'directory')
      for await (const entry of source.list(above, directory))
        if (nameText(entry.name) === name) fitting.push(entry.name);
    if (fitting.length > 1)
      throw new HoldfastError(
        'BAD_REQUEST',
        `several names that are not UTF-8 read as '${name}'; copy the directory above them`,
      );
    stored.push(fitting[0] ?? nameBytes(name));
  }
  return stored;
}

/** The tree in which the directories above a path, given in stored names, have nothing but the way to it. */
export function narrowedTo(source: SearchableSource, path: string): TreeSource {
  return {
    root: () => source.root(),
    xattrs: (at, entry) => source.xattrs(at, entry),
    open: (at, entry) => source.open(at, entry),
    async *list(at, entry) {
      if (!path.startsWith(`${at}/`)) return yield* source.list(at, entry);
      const [name = ''] = path.slice(at.length + 1).split('/');
      yield { ...(await source.find(`${at}/${name}`)), name };
    },
  };
}
