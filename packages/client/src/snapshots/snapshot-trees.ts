/** The files and directories below a snapshot's root. */
import {
  type Attributes,
  HoldfastError,
  LIMITS,
  type ListedEntry,
  type NodeAnswer,
  type NodeReference,
  type RequestContext,
  ROOT_INODE,
  SNAPSHOTS_INODE,
  type SpaceAnswer,
  type VolumeNumber,
} from '@holdfast/protocol';
import type { FileData } from '../file-system/file-data.ts';
import type { ReadOnlyPlace } from './read-only-place.ts';
import { sharedInodeOf } from './shared-inode.ts';
import type { SnapshotMetadata } from './snapshot-metadata.ts';
import type { SnapshotNumbers } from './snapshot-numbers.ts';
import type { SnapshotViews } from './snapshot-views.ts';

/**
 * Milliseconds for which the kernel may cache a directory or link of a snapshot. With the mount's
 * own cache that makes a minute. The kernel reaches them through the snapshot's root, which it may
 * not cache, so a reused snapshot name never leads to the old snapshot.
 */
const VALID_MS = 60_000 - LIMITS.sessionTrustMs;

/** The trees of all snapshots, below their roots. */
export class SnapshotTrees implements ReadOnlyPlace {
  readonly #views: SnapshotViews;
  readonly #numbers: SnapshotNumbers;
  readonly #data: Pick<FileData, 'read'>;
  readonly #metadata: SnapshotMetadata;

  constructor(options: {
    readonly views: SnapshotViews;
    readonly numbers: SnapshotNumbers;
    readonly metadata: SnapshotMetadata;
    /**
     * Reads contents through SnapshotViews, and caches them while {@link SnapshotViews.isTrusted}.
     */
    readonly data: Pick<FileData, 'read'>;
  }) {
    this.#views = options.views;
    this.#numbers = options.numbers;
    this.#metadata = options.metadata;
    this.#data = options.data;
  }

  #answer(volume: VolumeNumber, attributes: Attributes): NodeAnswer {
    const { ino, kind } = attributes;
    // The kernel reads a regular file from its own pages for as long as it need not ask for the attributes.
    const validMs = kind === 'file' ? this.#views.trustedMs(volume) : VALID_MS;
    const shownInode = sharedInodeOf(this.#numbers.keyOf(volume).volume, attributes);
    return {
      node: { volume, ino },
      attributes,
      validMs: ino === ROOT_INODE ? 0 : validMs,
      ...(shownInode !== undefined && { shownInode }),
    };
  }

  async lookup(
    parent: NodeReference,
    name: string,
    { signal }: RequestContext,
  ): Promise<NodeAnswer> {
    return this.#answer(parent.volume, await this.#metadata.lookUp(parent, name, signal));
  }

  async getAttributes(node: NodeReference, { signal }: RequestContext): Promise<NodeAnswer> {
    return this.#answer(node.volume, await this.#metadata.lookAt(node, signal));
  }

  async readDirectory(
    node: NodeReference,
    cookie: number,
    count: number,
    { signal }: RequestContext,
  ): Promise<{ entries: readonly ListedEntry[]; end: boolean }> {
    const { entries, end } = await this.#metadata.list(node, { after: cookie, count }, signal);
    const listed = entries.map((entry) => {
      return {
        ...this.#answer(node.volume, entry.attributes),
        name: entry.name,
        cookie: entry.cookie,
      };
    });
    return { entries: listed, end };
  }

  async parentOf(node: NodeReference, { signal }: RequestContext): Promise<NodeReference> {
    if (node.ino === ROOT_INODE) {
      return { volume: this.#numbers.keyOf(node.volume).volume, ino: SNAPSHOTS_INODE };
    }
    const view = { view: 'parent', ino: node.ino } as const;
    const { parent } = await this.#metadata.detail(node.volume, view, signal);
    return { volume: node.volume, ino: parent };
  }

  async readLink(node: NodeReference, { signal }: RequestContext): Promise<string> {
    const view = { view: 'read-link', ino: node.ino } as const;
    return (await this.#metadata.detail(node.volume, view, signal)).target;
  }

  async confirm(node: NodeReference, { signal }: RequestContext): Promise<void> {
    await this.#views.confirm(node.volume, signal);
  }

  async read(
    node: NodeReference,
    offset: number,
    length: number,
    context: RequestContext,
  ): Promise<readonly Uint8Array[]> {
    await this.confirm(node, context);
    const record = await this.#views.record(node.volume, context.signal);
    return this.#data.read(record, node, offset, length, context);
  }

  async seek(
    node: NodeReference,
    offset: number,
    whence: 'data' | 'hole',
    { signal }: RequestContext,
  ): Promise<number> {
    const view = { view: 'seek', ino: node.ino, offset, whence } as const;
    return (await this.#metadata.detail(node.volume, view, signal)).offset;
  }

  readonly dataRanges: ReadOnlyPlace['dataRanges'] = async (node, range, { signal }) =>
    this.#metadata.detail(node.volume, { view: 'data-ranges', ino: node.ino, ...range }, signal);

  async getXattr(
    node: NodeReference,
    name: string,
    { signal }: RequestContext,
  ): Promise<Uint8Array> {
    if (this.#isBare(node)) throw new HoldfastError('ENODATA');
    const view = { view: 'xattr', ino: node.ino, name } as const;
    return (await this.#metadata.detail(node.volume, view, signal)).value;
  }

  async listXattrs(node: NodeReference, { signal }: RequestContext): Promise<readonly string[]> {
    if (this.#isBare(node)) return [];
    const view = { view: 'xattr-names', ino: node.ino } as const;
    return (await this.#metadata.detail(node.volume, view, signal)).names;
  }

  /**
   * Whether it is known to have no extended attributes. The kernel asks at each permission check.
   */
  #isBare(node: NodeReference): boolean {
    const known = this.#metadata.known(node);
    return known !== undefined && known.hasXattrs !== true;
  }

  /** The volume's usage at the snapshot, with no free space. */
  async space(node: NodeReference, { signal }: RequestContext): Promise<SpaceAnswer> {
    const used = await this.#views.look(node.volume, { view: 'space' }, signal);
    return {
      totalBytes: used.usedBytes,
      freeBytes: 0,
      totalInodes: used.usedInodes,
      freeInodes: 0,
    };
  }
}
