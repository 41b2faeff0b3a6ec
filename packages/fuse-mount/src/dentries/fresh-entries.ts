/** Tracks the files that the kernel has just got from a listing, so that the next listing can leave out their attributes. */
import type { ListedEntry, NodeReference, VolumeNumber } from '@holdfast/protocol';
import { VALID_MS_MAX } from '../kernel/encode.ts';

/** Files that are remembered. When the limit is exceeded, all are forgotten. */
export const FRESH_MAX = 65_536;

interface Fresh {
  readonly parent: number;
  readonly name: string;
  readonly untilMs: number;
}

/**
 * With each entry that brings attributes, the kernel forgets the file's ACL, and `ls -l` has to ask for it again. A bare name
 * leaves the kernel's cache as it is. So a mistake here costs a lookup, and never shows anything old:
 * docs/decisions/0026-ls-asks-less.md.
 */
export class FreshEntries {
  readonly #volumes = new Map<VolumeNumber, Map<number, Fresh>>();
  #count = 0;

  /** Records that the kernel gets an entry with its attributes. `nowMs` comes from a monotonic clock. */
  told(parent: NodeReference, entry: ListedEntry, nowMs: number): void {
    const { node, name, attributes, validMs } = entry;
    // The kernel drops the attributes of a directory or a link whenever it is read.
    if (attributes.kind !== 'file' || attributes.isNoCache || validMs === 0) {
      this.forget(node);
      return;
    }
    if (this.#count >= FRESH_MAX) {
      this.#volumes.clear();
      this.#count = 0;
    }
    const files = this.#volumes.getOrInsertComputed(node.volume, () => new Map<number, Fresh>());
    if (!files.has(node.ino)) this.#count += 1;
    // Only half of the time counts, so that the program has the rest to reach the entry.
    const untilMs = nowMs + Math.min(validMs, VALID_MS_MAX) / 2;
    files.set(node.ino, { parent: parent.ino, name, untilMs });
  }

  /** Whether the kernel most likely has this name and its attributes, and may use them for a while yet. */
  has(parent: NodeReference, { node, name }: ListedEntry, nowMs: number): boolean {
    const fresh = this.#volumes.get(node.volume)?.get(node.ino);
    return fresh?.name === name && fresh.parent === parent.ino && nowMs < fresh.untilMs;
  }

  /** Forgets a file whose attributes the kernel may have dropped. */
  forget({ volume, ino }: NodeReference): void {
    if (this.#volumes.get(volume)?.delete(ino) === true) this.#count -= 1;
  }

  /** Forgets all files of a volume. */
  forgetVolume(volume: VolumeNumber): void {
    this.#count -= this.#volumes.get(volume)?.size ?? 0;
    this.#volumes.delete(volume);
  }
}
