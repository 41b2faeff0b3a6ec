/** Answers queries about names and attributes in snapshots, from memory or from the shard. */
import {
  type Attributes,
  HoldfastError,
  type InodeNumber,
  LIMITS,
  type NodeReference,
  nodeKey,
  type ViewAnswers,
  type VolumeNumber,
} from '@holdfast/protocol';
import { LRUCache } from 'lru-cache';
import { DetailCache, type DetailView } from '../cache/detail-cache.ts';
import { ListingCache, type Page } from '../cache/listing-cache.ts';
import { StatAhead } from '../prefetch/stat-ahead.ts';
import type { SnapshotViews } from './snapshot-views.ts';

/**
 * Limit on cached attributes, and on names, of all snapshots. The least recently used goes first.
 */
const KEPT_MAX = 65_536;
/** Limits by size, because with a limit on the count lru-cache allocates all its memory at once. */
const BOUND = { maxSize: KEPT_MAX, sizeCalculation: () => 1 };
/** Milliseconds for which a name counts as absent. The shard says ENOENT of a volume in the trash too, which may come back. */
const ABSENT_MS = LIMITS.sessionTrustMs;

/**
 * A snapshot never changes, so nothing here gets out of date. But it may be removed: what is kept is only used while
 * {@link SnapshotViews.isTrusted}, and each answer of the shard renews that. All methods throw as {@link SnapshotViews.view}.
 */
export class SnapshotMetadata {
  readonly #views: SnapshotViews;
  readonly #attributes = new LRUCache<string, Attributes>(BOUND);
  readonly #nowMs: () => number;
  readonly #names = new LRUCache<string, InodeNumber | { absentUntilMs: number }>(BOUND);
  readonly #listings = new ListingCache();
  readonly #details = new DetailCache((node) => this.known(node));
  readonly #listAhead = new StatAhead();

  constructor(views: SnapshotViews, nowMs: () => number) {
    this.#views = views;
    this.#nowMs = nowMs;
  }

  /** An inode's attributes, where they are kept and may be used. */
  known(node: NodeReference): Attributes | undefined {
    return this.#views.isTrusted(node.volume) ? this.#attributes.get(nodeKey(node)) : undefined;
  }

  /**
   * An inode's attributes. Even a root's may be cached, because SnapshotList queries the shard at
   * each lookup of the snapshot's name.
   */
  async lookAt(node: NodeReference, signal?: AbortSignal): Promise<Attributes> {
    const known = this.known(node);
    if (known !== undefined) return known;
    const view = { view: 'attributes', ino: node.ino } as const;
    return this.#keep(node.volume, (await this.#views.look(node.volume, view, signal)).attributes);
  }

  /** Looks up a name. ENOENT. */
  async lookUp(parent: NodeReference, name: string, signal?: AbortSignal): Promise<Attributes> {
    const { volume } = parent;
    await this.#views.confirm(volume, signal);
    const key = nameKey(parent, name);
    const directory = this.known(parent);
    if (directory !== undefined && !this.#names.has(key))
      await this.#listAhead.missed(directory, (page) => this.list(parent, page, signal));
    const kept = this.#names.get(key);
    if (typeof kept === 'number') return this.lookAt({ volume, ino: kept }, signal);
    if (kept !== undefined && this.#nowMs() < kept.absentUntilMs) throw new HoldfastError('ENOENT');
    try {
      const view = { view: 'lookup', parent: parent.ino, name } as const;
      const { attributes } = await this.#views.look(volume, view, signal);
      this.#names.set(key, attributes.ino);
      return this.#keep(volume, attributes);
    } catch (error) {
      if (error instanceof HoldfastError && error.code === 'ENOENT')
        this.#names.set(key, { absentUntilMs: this.#nowMs() + ABSENT_MS });
      throw error;
    }
  }

  /** Up to `count` entries of a directory after a cookie. */
  async list(
    node: NodeReference,
    wanted: { readonly after: number; readonly count: number },
    signal?: AbortSignal,
  ): Promise<Page> {
    const { volume } = node;
    const own = this.known(node);
    const directory = own && { volume, attributes: own };
    const known =
      directory && this.#listings.page(directory, wanted, (ino) => this.known({ volume, ino }));
    if (known !== undefined) return known;
    const view = { view: 'read-directory', ino: node.ino, ...wanted } as const;
    const page = await this.#views.look(volume, view, signal);
    for (const { name, attributes } of page.entries) {
      this.#names.set(nameKey(node, name), attributes.ino);
      this.#keep(volume, attributes);
    }
    this.#details.foundIn(node.ino, page.entries);
    if (directory !== undefined) this.#listings.add(directory, wanted.after, page);
    return page;
  }

  /** Queries what an inode's attributes do not contain. */
  detail<V extends DetailView>(
    volume: VolumeNumber,
    view: V,
    signal?: AbortSignal,
  ): Promise<ViewAnswers[V['view']]> {
    return this.#details.look(volume, view, (one) => this.#views.look(volume, one, signal));
  }

  /** Keeps the first object, because the other caches would take a new one for a change. */
  #keep(volume: VolumeNumber, attributes: Attributes): Attributes {
    const key = nodeKey({ volume, ino: attributes.ino });
    if (this.#attributes.get(key) === undefined) this.#attributes.set(key, attributes);
    return attributes;
  }
}

function nameKey(parent: NodeReference, name: string): string {
  return `${nodeKey(parent)}/${name}`;
}
