/**
 * Tells the kernel that another host has made a mapped file longer. It asks for the size at no use of a mapping, and leaves what
 * is stored beyond its own size out of the write-back.
 */
import type { FileSystem, NodeReference } from '@holdfast/protocol';
import { pause } from '@holdfast/runtime';
import type { OpenInode, OpenInodes } from '../inodes/open-inode.ts';
import { WITHOUT_ID } from './write-back.ts';

/** Milliseconds for the kernel to take a size. It does so first, but then waits for the page whose read is being answered. */
const TAKEN_MS = 50;

/** What {@link GrownFiles} works with. */
export interface GrownFilesOptions {
  readonly inodes: OpenInodes;
  readonly fileSystem: Pick<FileSystem, 'delegationEpochOf' | 'getAttributes'>;
  /** Raises the kernel's size of a file to so many bytes, unless it is larger. Waits for the last page, and never rejects. */
  readonly grow: (node: NodeReference, size: number) => Promise<void>;
}

/** Raises the kernel's size wherever a program could learn that the file has grown. */
export class GrownFiles {
  readonly #options: GrownFilesOptions;

  constructor(options: GrownFilesOptions) {
    this.#options = options;
  }

  /** Must be awaited after a lock or a sync. Throws outages. */
  async catchUp(node: NodeReference): Promise<void> {
    const { inodes, fileSystem } = this.#options;
    const inode = inodes.get(node);
    if (inode?.mayHavePages !== true || !inode.isWritten) return;
    const { size: known } = inode;
    const epoch = fileSystem.delegationEpochOf(node);
    if (known.isRightIn(epoch)) return;
    const before = known.likely ?? 0;
    const { size } = (await fileSystem.getAttributes(node, WITHOUT_ID)).attributes;
    if (await this.raise(inode, size, before)) known.compare(size, epoch);
  }

  /** Makes the kernel's size at least `size`, which was found when it was `before`. Resolves to false if this host has truncated the file since. */
  async raise({ node, size: known }: OpenInode, size: number, before: number): Promise<boolean> {
    if ((known.likely ?? 0) < before) return false;
    if (size > known.atLeast) await this.#options.grow(node, size);
    known.reached(size);
    return true;
  }

  /** Must be awaited before the kernel gets pages of a mapping that show the file up to `end`. */
  async showing(node: NodeReference, end: number): Promise<void> {
    const inode = this.#options.inodes.get(node);
    if (inode?.isWritten !== true || end <= (inode.size.likely ?? end)) return;
    inode.size.reached(end);
    const grown = new AbortController();
    void this.#options.grow(node, end).then(() => grown.abort());
    await pause(TAKEN_MS, grown.signal);
  }
}
