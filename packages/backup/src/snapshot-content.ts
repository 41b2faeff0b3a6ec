/** Looks into a snapshot without restoring it. */
import { HoldfastError, nameBytes } from '@holdfast/protocol';
import type { StorageId } from './format/ids.ts';
import type { BackupSnapshot } from './format/snapshot.ts';
import type { TreeNode } from './format/tree.ts';
import { BlobReader } from './repository/blob-reader.ts';
import { loadIndexToRead } from './repository/load-index.ts';
import type { Repository } from './repository/repository.ts';
import { meantOf } from './tree/meant.ts';
import type { PathFilter } from './tree/patterns.ts';

/** The entries of one snapshot, read as they are asked for. */
export class SnapshotContent {
  readonly #reader: BlobReader;
  readonly #snapshot: BackupSnapshot;

  private constructor(reader: BlobReader, snapshot: BackupSnapshot) {
    this.#reader = reader;
    this.#snapshot = snapshot;
  }

  /** Reads the index of the repository. */
  static async open(
    repository: Repository,
    snapshot: BackupSnapshot,
    signal?: AbortSignal,
  ): Promise<SnapshotContent> {
    const index = await loadIndexToRead(repository, signal);
    return new SnapshotContent(new BlobReader(repository, index, signal), snapshot);
  }

  /** What lies at a path below the snapshot's root, `/folder/name`; `undefined` when nothing does. */
  async find(path: string): Promise<TreeNode | undefined> {
    return (await this.findAll([nameBytes(path)]))[0];
  }

  /** {@link find} for many paths, which are latin1. If they are sorted, each directory is read once. */
  async findAll(paths: readonly string[]): Promise<(TreeNode | undefined)[]> {
    /** The directories of the previous path, by depth. */
    const way: { readonly tree: StorageId; readonly nodes: ReadonlyMap<string, TreeNode> }[] = [];
    const found: (TreeNode | undefined)[] = [];
    for (const path of paths) {
      let node: TreeNode | undefined;
      for (const [depth, name] of path.split('/').filter(Boolean).entries()) {
        const tree = depth === 0 ? this.#snapshot.tree : node?.subtree;
        if (tree !== undefined && way[depth]?.tree !== tree) {
          const nodes = await this.#reader.readTree(tree);
          way[depth] = { tree, nodes: new Map(nodes.map((child) => [child.name, child])) };
        }
        node = tree === undefined ? undefined : way[depth]?.nodes.get(name);
      }
      found.push(node);
    }
    return found;
  }

  /** Another snapshot of the same repository, without reading the index again. */
  of(snapshot: BackupSnapshot): SnapshotContent {
    return new SnapshotContent(this.#reader, snapshot);
  }

  /** Whether a filter chooses an entry, or something below it. `names`: its path for the filter. */
  async isMeant(
    node: TreeNode,
    names: readonly string[],
    choice: { filter: PathFilter | undefined; signal: AbortSignal },
  ): Promise<boolean> {
    return (await meantOf(node, names, { ...choice, reader: this.#reader })) !== 'none';
  }

  /** All bytes of a small file; `undefined` when there is none. TOO_LARGE above `bytesMax`. */
  async file(path: string, bytesMax: number): Promise<Uint8Array | undefined> {
    const node = await this.find(path);
    if (node?.kind !== 'file') return undefined;
    if (node.size > bytesMax)
      throw new HoldfastError('TOO_LARGE', `${path} has more than ${bytesMax} bytes`);
    return Buffer.concat(
      await Promise.all(node.content.map((id) => this.#reader.read(id, 'data'))),
    );
  }
}
