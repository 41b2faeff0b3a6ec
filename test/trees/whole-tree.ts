/** Whole trees in memory, for tests that compare them. */
import type { SourceEntry, TreeSource } from '@holdfast/file-tree';

/** What a comparison shows of one entry. Identities of hard links are the first path of the file. */
export interface Seen {
  readonly kind: string;
  readonly mode: string;
  readonly owner: string;
  readonly mtimeNs: bigint;
  readonly rdev: bigint;
  readonly target: string;
  readonly sameAs: string;
  readonly xattrs: Readonly<Record<string, string>>;
  /** Content in latin1. */
  readonly content: string;
}

async function contentOf(source: TreeSource, path: string, entry: SourceEntry): Promise<Buffer> {
  const file = await source.open(path, entry);
  try {
    const bytes = Buffer.alloc(file.size);
    const count = await file.read(bytes, 0);
    return bytes.subarray(0, count);
  } finally {
    await file.close();
  }
}

/** Every entry below the root (`''`, itself included) by path. */
export async function seeTree(source: TreeSource): Promise<Map<string, Seen>> {
  const seen = new Map<string, Seen>();
  const first = new Map<string, string>();
  const visit = async (path: string, entry: SourceEntry): Promise<void> => {
    const identity = `${entry.deviceId}:${entry.inode}`;
    if (!first.has(identity)) first.set(identity, path);
    const xattrs = await source.xattrs(path, entry);
    seen.set(path, {
      kind: entry.kind,
      mode: entry.kind === 'symlink' ? '' : entry.mode.toString(8),
      owner: `${entry.uid}:${entry.gid}`,
      mtimeNs: entry.mtimeNs,
      rdev: entry.rdev,
      target: entry.target,
      sameAs: entry.kind === 'directory' ? '' : (first.get(identity) ?? ''),
      xattrs: Object.fromEntries(
        xattrs
          .map(({ name, value }) => [name, Buffer.from(value).toString('latin1')] as const)
          .toSorted(([a], [b]) => (a < b ? -1 : 1)),
      ),
      content:
        entry.kind === 'file' ? (await contentOf(source, path, entry)).toString('latin1') : '',
    });
    if (entry.kind !== 'directory') return;
    const children: SourceEntry[] = [];
    for await (const child of source.list(path, entry)) children.push(child);
    children.sort((a, b) => (a.name < b.name ? -1 : 1));
    for (const child of children) {
      await visit(path === '' ? child.name : `${path}/${child.name}`, child);
    }
  };
  await visit('', await source.root());
  return seen;
}
