/** Lets the kernel keep the pages of files that other hosts may change, as NFS does: nfs(5), "Close-to-open cache consistency". */
import {
  type Attributes,
  type NodeAnswer,
  type NodeReference,
  nodeKey,
  type VolumeNumber,
} from '@holdfast/protocol';
import { LRUCache } from 'lru-cache';
import type { OpenInodes } from '../inodes/open-inode.ts';

/** Milliseconds for which the kernel reads its pages without asking, when no delegation protects the file. */
const UNCHECKED_MS = 1_000;
/** The kernel counts that time from when the caller wakes up, which may be this much later. */
const WAKING_MS = 4_000;
/** Files whose version is remembered. The pages of all others are read again. */
const FILES_MAX = 65_536;

/** What tells two states of a file's content apart. No program can set the change time. */
type Version = Pick<Attributes, 'ctimeNs' | 'size'>;

/** The kernel has no pages of a file that are older than this version, once `dropped` has resolved. */
interface Checked extends Version {
  readonly volume: VolumeNumber;
  readonly dropped: Promise<void>;
}

/** What {@link CloseToOpen} works with. */
export interface CloseToOpenOptions {
  readonly inodes: OpenInodes;
  /** Makes the kernel drop all pages of a file, and its attributes. */
  readonly dropPages: (node: NodeReference) => Promise<void>;
  /** Makes it forget only the attributes, at once. */
  readonly dropAttributes: (node: NodeReference) => void;
}

/**
 * Checks a file's pages when it is opened or locked, and drops them if the file has changed. In between, the kernel drops
 * them by itself when it sees another modification time. So the pages outlast a recall, which most often is about other files.
 */
export class CloseToOpen {
  readonly #options: CloseToOpenOptions;
  readonly #checked = new LRUCache<string, Checked>({
    maxSize: FILES_MAX,
    sizeCalculation: () => 1,
  });
  /** The sizes that the kernel may still trust, although no delegation protects them. */
  readonly #unprotectedSizes = new LRUCache<string, number>({
    maxSize: FILES_MAX,
    sizeCalculation: () => 1,
    ttl: UNCHECKED_MS + WAKING_MS,
  });

  constructor(options: CloseToOpenOptions) {
    this.#options = options;
  }

  /** Resolves when the kernel has nothing of a file that is older than these attributes. Rejects when it cannot be notified. */
  async check({ node, attributes: { ctimeNs, size } }: NodeAnswer): Promise<void> {
    const key = nodeKey(node);
    const known = this.#checked.get(key);
    if (known?.ctimeNs === ctimeNs && known.size === size) return known.dropped;
    // A reply without FOPEN_KEEP_CACHE would drop them too, but a second open could read them first.
    const dropped = this.#options.dropPages(node).catch((error: unknown) => {
      this.#checked.delete(key);
      throw error;
    });
    this.#checked.set(key, { volume: node.volume, ctimeNs, size, dropped });
    return dropped;
  }

  /**
   * Whether the kernel may still believe in another size. Such an open must bypass the page cache: the kernel ignores the new size
   * if an invalidation overtakes it, and the reader would stop at the old end.
   */
  hasOtherSize({ node, attributes: { size } }: NodeAnswer): boolean {
    return (this.#unprotectedSizes.get(nodeKey(node)) ?? size) !== size;
  }

  /** The attributes that the kernel gets before it reads its pages. It may keep them for a moment even without a delegation. */
  beforeRead(answer: NodeAnswer): NodeAnswer {
    if (answer.validMs > 0) return answer;
    this.#unprotectedSizes.set(nodeKey(answer.node), answer.attributes.size);
    return { ...answer, validMs: UNCHECKED_MS };
  }

  /** Call for each open that does not use these pages. The kernel drops them then, and the caller must get a current size. */
  openedOtherwise(node: NodeReference): void {
    if (this.#checked.size + this.#unprotectedSizes.size === 0) return;
    const key = nodeKey(node);
    this.#checked.delete(key);
    if (this.#unprotectedSizes.has(key)) this.#options.dropAttributes(node);
  }

  /** Whether a recall may leave the pages of a file to the next check. Pages that a program may have stored to must go. */
  outlastsRecall(node: NodeReference): boolean {
    const inode = this.#options.inodes.get(node);
    if (inode?.isWritten || inode?.hasStalePages) return false;
    return inode?.isCloseToOpen === true || this.#checked.has(nodeKey(node));
  }

  /** Forgets the files of a volume whose handles have become stale. */
  forget(volume: VolumeNumber): void {
    const files = [...this.#checked].filter(([, checked]) => checked.volume === volume);
    for (const [key] of files) this.#checked.delete(key);
  }
}
