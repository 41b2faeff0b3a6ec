/**
 * Brings the kernel's pages and size of a buffered file up to date before it is read. The kernel would do so itself when it gets
 * new attributes. But it takes the size before it drops its last page, which has zeros past the old end, and it ignores a reply if
 * another has come first. So a second reader would get those zeros, or stop short.
 */
import type { NodeAnswer } from '@holdfast/protocol';
import type { OpenInode } from '../inodes/open-inode.ts';
import type { GrownFiles } from './grown-files.ts';
import type { MappedPages } from './mapped-pages.ts';

/** What {@link catchUpWith} works with. */
export interface KernelPages {
  readonly mappedPages: Pick<MappedPages, 'isSuspect' | 'writeBack'>;
  readonly grownFiles: Pick<GrownFiles, 'raise'>;
}

/** Must be awaited before the kernel gets these attributes of a buffered file. */
export async function catchUpWith(
  { attributes: { size, ctimeNs }, validMs }: NodeAnswer,
  inode: OpenInode,
  { mappedPages, grownFiles }: KernelPages,
): Promise<void> {
  const known = inode.size.likely ?? 0;
  // No notification makes a file shorter, and any would have the reply ignored.
  if (size < known) return;
  const isProtected = validMs > 0 && !mappedPages.isSuspect(inode.node);
  if (isProtected && size === known) return;
  if (inode.mayHavePages && (size > known || inode.checkedCtimeNs !== ctimeNs))
    await mappedPages.writeBack(inode.node);
  inode.checkedCtimeNs = ctimeNs;
  await grownFiles.raise(inode, size, known);
}
