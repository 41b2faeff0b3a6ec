/** Applies a filter to the entries of a snapshot. */
import type { TreeNode } from '../format/tree.ts';
import type { BlobReader } from '../repository/blob-reader.ts';
import type { PathFilter } from './patterns.ts';

/** How much of an entry the filter chooses: the whole entry, something inside this directory, or nothing. */
export async function meantOf(
  { kind, subtree }: TreeNode,
  path: readonly string[],
  choice: { filter: PathFilter | undefined; reader: BlobReader; signal: AbortSignal },
): Promise<'whole' | 'inside' | 'none'> {
  const verdict = choice.filter?.judge(path) ?? 'whole';
  if (verdict !== 'inside') return verdict;
  if (kind !== 'directory' || subtree === undefined) return 'none';
  for (const child of await choice.reader.readTree(subtree)) {
    choice.signal.throwIfAborted();
    if ((await meantOf(child, [...path, child.name], choice)) !== 'none') return 'inside';
  }
  return 'none';
}
