/** Makes sure that whoever locks a file next, on any host, sees what was stored to its mappings before the unlock. */
import { type NodeReference, nodeKey, type VolumeNumber } from '@holdfast/protocol';

/** What {@link UnlockedStores} works with. */
export interface UnlockedStoresOptions {
  /**
   * Whether the file is held exclusively and can leave the hold only when that ends, or by a link.
   * {@link UnlockedStores.writeBack} is called before a hold ends.
   */
  readonly isHeld: (node: NodeReference) => boolean;
  /** Resolves when the kernel has written back the stored pages of a file. */
  readonly writeBack: (node: NodeReference) => Promise<void>;
  /** Waits for write-backs, for a limited time. Does not reject. */
  readonly inTime: (writingBack: Promise<void>) => Promise<void>;
}

/**
 * The kernel writes pages back at close(2), but not at an unlock. While no other host can lock the file, that is put off:
 * SQLite unlocks its mapped index several times in each transaction.
 */
export class UnlockedStores {
  readonly #options: UnlockedStoresOptions;
  readonly #putOff = new Map<string, { readonly node: NodeReference }>();
  /** Files that are getting another name. The kernel sends one link of a file at a time. */
  readonly #linking = new Set<string>();
  #isStopping = false;

  constructor(options: UnlockedStoresOptions) {
    this.#options = options;
  }

  /** To be awaited before a mapped file loses a lock for writing. Throws outages. */
  async unlocking(node: NodeReference): Promise<void> {
    if (this.#mayPutOff(node)) this.putOff(node);
    else await this.#options.writeBack(node);
  }

  #mayPutOff(node: NodeReference): boolean {
    return !this.#isStopping && !this.#linking.has(nodeKey(node)) && this.#options.isHeld(node);
  }

  /** Runs a link(2), which may take the file out of a hold that goes on. */
  async linking<T>(node: NodeReference, link: () => Promise<T>): Promise<T> {
    this.#linking.add(nodeKey(node));
    try {
      await this.beforeNamesChange(node.volume);
      return await link();
    } finally {
      this.#linking.delete(nodeKey(node));
    }
  }

  /** To be awaited before rmdir(2) and rename(2): a removed file leaves the hold when its last directory is removed or replaced. */
  async beforeNamesChange(volume: VolumeNumber): Promise<void> {
    const isDue = (node: NodeReference): boolean =>
      node.volume === volume && !this.#mayPutOff(node);
    if (this.#putOff.values().some(({ node }) => isDue(node)))
      await this.#options.inTime(this.#writeBack(isDue));
  }

  /** The file may have stores from before an unlock. */
  putOff(node: NodeReference): void {
    this.#putOff.set(nodeKey(node), { node });
  }

  /** Does what was put off in a volume, or in all. Throws outages; then it is still to be done. */
  writeBack(volume?: VolumeNumber): Promise<void> {
    return this.#writeBack((node) => node.volume === (volume ?? node.volume));
  }

  async #writeBack(isDue: (node: NodeReference) => boolean): Promise<void> {
    const due = [...this.#putOff].filter(([, { node }]) => isDue(node));
    await Promise.all(
      due.map(async ([key, entry]) => {
        await this.#options.writeBack(entry.node);
        if (this.#putOff.get(key) === entry) this.#putOff.delete(key);
      }),
    );
  }

  /** The daemon is about to give up its holds, and will answer no write-back by then. Throws outages. */
  stop(): Promise<void> {
    this.#isStopping = true;
    const writingBack = this.writeBack();
    this.#putOff.clear();
    return writingBack;
  }

  /** Nobody has the file open or mapped any more. */
  closed(node: NodeReference): void {
    this.#putOff.delete(nodeKey(node));
  }
}
