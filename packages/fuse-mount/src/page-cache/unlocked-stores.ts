/** Makes sure that whoever locks a file next, on any host, sees what was stored to its mappings before the unlock. */
import { type NodeReference, nodeKey, type VolumeNumber } from '@holdfast/protocol';
import type { OpenInodes } from '../inodes/open-inode.ts';

/** What {@link UnlockedStores} works with. */
export interface UnlockedStoresOptions {
  readonly inodes: OpenInodes;
  /**
   * Whether the file is under a write delegation, and can leave it only when the delegation ends, or by a link. {@link
   * UnlockedStores.writeBack} is called before a write delegation ends.
   */
  readonly isDelegated: (node: NodeReference) => boolean;
  /** Resolves when the kernel has written back the stored pages of a file. */
  readonly writeBack: (node: NodeReference) => Promise<void>;
  /** Waits for write-backs, for a limited time. Does not reject. */
  readonly inTime: (writingBack: Promise<void>) => Promise<void>;
}

/**
 * The kernel writes pages back at close(2), but not at an unlock. While no other host can lock the file, the write-back is deferred:
 * SQLite unlocks its mapped index several times in each transaction.
 */
export class UnlockedStores {
  readonly #options: UnlockedStoresOptions;
  /** Files that are getting another name. The kernel sends one link of a file at a time. */
  readonly #linking = new Set<string>();
  #isStopping = false;

  constructor(options: UnlockedStoresOptions) {
    this.#options = options;
  }

  /** Must be awaited before a write lock on a mapped file ends. Throws outages. */
  async unlocking(node: NodeReference): Promise<void> {
    if (this.#mayPutOff(node)) this.putOff(node);
    else await this.#options.writeBack(node);
  }

  #mayPutOff(node: NodeReference): boolean {
    return (
      !this.#isStopping && !this.#linking.has(nodeKey(node)) && this.#options.isDelegated(node)
    );
  }

  /** Runs a link(2), which may take the file out of a write delegation that continues. */
  async linking<T>(node: NodeReference, link: () => Promise<T>): Promise<T> {
    this.#linking.add(nodeKey(node));
    try {
      await this.beforeNamesChange(node.volume);
      return await link();
    } finally {
      this.#linking.delete(nodeKey(node));
    }
  }

  /**
   * Must be awaited before rmdir(2) and rename(2): an unlinked file leaves the write delegation when its last directory is
   * removed or replaced.
   */
  async beforeNamesChange(volume: VolumeNumber): Promise<void> {
    const isDue = (node: NodeReference): boolean =>
      node.volume === volume && !this.#mayPutOff(node);
    if (this.#options.inodes.withUnlockedStores.values().some(({ node }) => isDue(node)))
      await this.#options.inTime(this.#writeBack(isDue));
  }

  /** Records that a file may have stores from before an unlock, and defers their write-back. */
  putOff(node: NodeReference): void {
    const inode = this.#options.inodes.ensure(node);
    inode.deferredUnlocks += 1;
    this.#options.inodes.withUnlockedStores.add(inode);
  }

  /** Runs the deferred write-backs of one volume, or of all. Throws outages; then they stay due. */
  writeBack(volume?: VolumeNumber): Promise<void> {
    return this.#writeBack((node) => node.volume === (volume ?? node.volume));
  }

  async #writeBack(isDue: (node: NodeReference) => boolean): Promise<void> {
    const { withUnlockedStores } = this.#options.inodes;
    const due = [...withUnlockedStores]
      .filter(({ node }) => isDue(node))
      .map((inode) => ({ inode, unlocks: inode.deferredUnlocks }));
    await Promise.all(
      due.map(async ({ inode, unlocks }) => {
        await this.#options.writeBack(inode.node);
        if (inode.deferredUnlocks === unlocks) withUnlockedStores.delete(inode);
      }),
    );
  }

  /**
   * Runs all deferred write-backs and defers no more: the daemon will serve none when it returns its delegations. Throws
   * outages.
   */
  stop(): Promise<void> {
    this.#isStopping = true;
    const writingBack = this.writeBack();
    this.#options.inodes.withUnlockedStores.clear();
    return writingBack;
  }
}
