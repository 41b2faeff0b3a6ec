/** Makes sure that whoever locks a file next, on any host, sees what was stored to its mappings before the unlock. */
import { type NodeReference, nodeKey, type VolumeNumber } from '@holdfast/protocol';

/** What {@link UnlockedStores} works with. */
export interface UnlockedStoresOptions {
  /** Whether the file is held exclusively, and {@link UnlockedStores.writeBack} will be called before that ends. */
  readonly isHeld: (node: NodeReference) => boolean;
  /** Resolves when the kernel has written back the stored pages of a file. */
  readonly writeBack: (node: NodeReference) => Promise<void>;
}

/**
 * The kernel writes pages back at close(2), but not at an unlock. While no other host can lock the file, that is put off:
 * SQLite unlocks its mapped index several times in each transaction.
 */
export class UnlockedStores {
  readonly #options: UnlockedStoresOptions;
  readonly #putOff = new Map<string, { readonly node: NodeReference }>();
  #isStopping = false;

  constructor(options: UnlockedStoresOptions) {
    this.#options = options;
  }

  /** To be awaited before a mapped file loses a lock for writing. Throws outages. */
  async unlocking(node: NodeReference): Promise<void> {
    if (!this.#isStopping && this.#options.isHeld(node)) this.putOff(node);
    else await this.#options.writeBack(node);
  }

  /** The file may have stores from before an unlock. */
  putOff(node: NodeReference): void {
    this.#putOff.set(nodeKey(node), { node });
  }

  /** Does what was put off in a volume, or in all. Throws outages; then it is still to be done. */
  async writeBack(volume?: VolumeNumber): Promise<void> {
    const due = [...this.#putOff].filter(([, { node }]) => node.volume === (volume ?? node.volume));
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
