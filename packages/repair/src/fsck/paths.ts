/** Translates between inodes and paths in one version of a volume. */
import {
  type Attributes,
  codeOf,
  type InodeNumber,
  LIMITS,
  ROOT_INODE,
  type View,
  type ViewAnswers,
} from '@holdfast/protocol';

/** Queries a volume, or one of its snapshots. */
export type QueryVersion = <V extends View>(view: V) => Promise<ViewAnswers[V['view']]>;

/** Undefined if the inode, name or snapshot does not exist: the volume is in use meanwhile. */
export function unlessGone<T>(answer: Promise<T>): Promise<T | undefined> {
  return answer.catch((error: unknown) => {
    if (['ENOENT', 'ESTALE', 'ENOTDIR'].includes(codeOf(error) ?? '')) return undefined;
    throw error;
  });
}

/** What a path leads to. Paths are latin1, without a leading slash. */
export async function fileAt(query: QueryVersion, path: string): Promise<Attributes | undefined> {
  let found: Attributes | undefined;
  for (const name of path.split('/')) {
    const parent = found?.ino ?? ROOT_INODE;
    found = (await unlessGone(query({ view: 'lookup', parent, name })))?.attributes;
    if (found === undefined) return undefined;
  }
  return found?.kind === 'file' ? found : undefined;
}

/**
 * All paths of some files, by a walk that ends when they are found. A file that is moved during the
 * walk may be missed.
 */
export async function pathsOf(
  query: QueryVersion,
  files: readonly Pick<Attributes, 'ino' | 'nlink'>[],
): Promise<ReadonlyMap<InodeNumber, readonly string[]>> {
  const namesLeft = new Map(files.map(({ ino, nlink }) => [ino, nlink]));
  const paths = new Map<InodeNumber, string[]>();
  const directories = [{ ino: ROOT_INODE, prefix: '' }];
  for (let next = directories.pop(); next && namesLeft.size > 0; next = directories.pop()) {
    for await (const { name, attributes } of entriesOf(query, next.ino)) {
      const { ino, kind } = attributes;
      if (kind === 'directory') directories.push({ ino, prefix: `${next.prefix}${name}/` });
      const left = namesLeft.get(ino);
      if (left === undefined) continue;
      paths.set(ino, [...(paths.get(ino) ?? []), next.prefix + name]);
      if (left > 1) namesLeft.set(ino, left - 1);
      else namesLeft.delete(ino);
    }
  }
  return paths;
}

async function* entriesOf(
  query: QueryVersion,
  ino: InodeNumber,
): AsyncGenerator<ViewAnswers['read-directory']['entries'][number]> {
  const count = LIMITS.directoryEntriesMax;
  for (let after: number | undefined = 0; after !== undefined;) {
    const page: ViewAnswers['read-directory'] | undefined = await unlessGone(
      query({ view: 'read-directory', ino, after, count }),
    );
    yield* page?.entries ?? [];
    after = page?.end === false ? page.entries.at(-1)?.cookie : undefined;
  }
}
