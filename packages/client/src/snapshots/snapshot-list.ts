/** The directory `.snapshots`: an entry for each snapshot of the volume. */
import {
  ACL_XATTR,
  type FileSystem,
  HoldfastError,
  LIMITS,
  type ListedEntry,
  type NodeAnswer,
  type NodeReference,
  type RequestContext,
  ROOT_INODE,
  SNAPSHOTS_INODE,
  type Snapshot,
  type SpaceAnswer,
  type VolumeNumber,
} from '@holdfast/protocol';
import { LRUCache } from 'lru-cache';
import type { Volumes } from '../admin/volumes.ts';
import { addressOf } from '../file-system/file-data.ts';
import type { Session } from '../session/session.ts';
import type { ReadOnlyPlace } from './read-only-place.ts';
import type { SnapshotNumbers } from './snapshot-numbers.ts';
import type { SnapshotViews } from './snapshot-views.ts';

/** Snapshots in one page. A listing's page is smaller, since each entry costs another query. */
const SEARCHED_AT_ONCE = 1_024;
const LISTED_AT_ONCE = 64;
/** Limit on cached snapshot names. The least recently used is evicted first. */
const NAMES_MAX = 4_096;

/** What {@link SnapshotList} works with. */
export interface SnapshotListOptions {
  readonly session: Pick<Session, 'view'>;
  readonly volumes: Pick<Volumes, 'byNumber'>;
  readonly numbers: SnapshotNumbers;
  readonly views: SnapshotViews;
  /** The live volumes. */
  readonly live: Pick<FileSystem, 'getAttributes' | 'getXattr' | 'listXattrs' | 'space'>;
}

/**
 * The directory `.snapshots` of each volume, with an entry for each snapshot. It exists only in the
 * mount, and has the owner and the search permissions of the volume's root.
 */
export class SnapshotList implements ReadOnlyPlace {
  readonly #options: SnapshotListOptions;
  /**
   * The last known generation of each name. A query of that generation shows if it still exists.
   */
  readonly #generations = new LRUCache<string, number>({ max: NAMES_MAX });

  constructor(options: SnapshotListOptions) {
    this.#options = options;
  }

  async getAttributes({ volume }: NodeReference, context: RequestContext): Promise<NodeAnswer> {
    const root = (await this.#options.live.getAttributes(rootOf(volume), context)).attributes;
    const attributes = {
      ...root,
      ino: SNAPSHOTS_INODE,
      mode: root.mode & 0o555,
      nlink: 1, // of a directory: not counted
      size: 0,
      allocatedBytes: 0,
      atimeNs: root.birthNs,
      mtimeNs: root.birthNs,
      ctimeNs: root.birthNs,
    };
    return { node: { volume, ino: SNAPSHOTS_INODE }, attributes, validMs: 0 };
  }

  async lookup(
    { volume }: NodeReference,
    name: string,
    context: RequestContext,
  ): Promise<NodeAnswer> {
    const key = `${volume}/${name}`;
    const known = this.#generations.get(key);
    const remembered = known === undefined ? undefined : await this.#at(volume, known, context);
    if (remembered !== undefined) return remembered;
    this.#generations.delete(key);
    const generation = await this.#search(volume, name, context);
    const found =
      generation === undefined ? undefined : await this.#at(volume, generation, context);
    if (generation === undefined || found === undefined) throw new HoldfastError('ENOENT');
    this.#generations.set(key, generation);
    return found;
  }

  /** Cookies are generations. */
  async readDirectory(
    { volume }: NodeReference,
    cookie: number,
    count: number,
    context: RequestContext,
  ): Promise<{ entries: readonly ListedEntry[]; end: boolean }> {
    let after = cookie;
    for (;;) {
      const page = await this.#page(volume, after, Math.min(count, LISTED_AT_ONCE), context);
      const entries = (
        await Promise.all(page.snapshots.map((snapshot) => this.#entry(volume, snapshot, context)))
      ).filter((entry) => entry !== undefined);
      // The caller would take an empty page for the end.
      if (entries.length > 0 || page.end) return { entries, end: page.end };
      after = page.snapshots.at(-1)?.generation ?? after;
    }
  }

  /** The root of the volume. */
  parentOf({ volume }: NodeReference): Promise<NodeReference> {
    return Promise.resolve(rootOf(volume));
  }

  readLink(): Promise<string> {
    return Promise.reject(new HoldfastError('EINVAL', 'not a symbolic link'));
  }

  confirm(): Promise<void> {
    return Promise.reject(new HoldfastError('EISDIR'));
  }

  read(): Promise<readonly Uint8Array[]> {
    return Promise.reject(new HoldfastError('EISDIR'));
  }

  dataRanges(): Promise<never> {
    return Promise.reject(new HoldfastError('EISDIR'));
  }

  seek(): Promise<number> {
    return Promise.reject(new HoldfastError('EISDIR'));
  }

  /** Only the ACL of the volume's root: mode and owner are the root's too. */
  getXattr({ volume }: NodeReference, name: string, context: RequestContext): Promise<Uint8Array> {
    if (name !== ACL_XATTR.access) return Promise.reject(new HoldfastError('ENODATA'));
    return this.#options.live.getXattr(rootOf(volume), name, context);
  }

  async listXattrs({ volume }: NodeReference, context: RequestContext): Promise<readonly string[]> {
    const names = await this.#options.live.listXattrs(rootOf(volume), context);
    return names.filter((name) => name === ACL_XATTR.access);
  }

  space({ volume }: NodeReference, context: RequestContext): Promise<SpaceAnswer> {
    return this.#options.live.space(rootOf(volume), context);
  }

  /** The root of a snapshot; undefined when it was removed. */
  async #at(
    volume: VolumeNumber,
    generation: number,
    { signal }: RequestContext,
  ): Promise<NodeAnswer | undefined> {
    const { numbers, views } = this.#options;
    const number = numbers.numberOf({ volume, generation });
    try {
      const view = { view: 'attributes', ino: ROOT_INODE } as const;
      const { attributes } = await views.look(number, view, signal);
      return { node: rootOf(number), attributes, validMs: 0 };
    } catch (error) {
      if (error instanceof HoldfastError && error.code === 'ESTALE') return undefined;
      throw error;
    }
  }

  async #entry(
    volume: VolumeNumber,
    { name, generation }: Snapshot,
    context: RequestContext,
  ): Promise<ListedEntry | undefined> {
    const answer = await this.#at(volume, generation, context);
    if (answer === undefined) return undefined;
    this.#generations.set(`${volume}/${name}`, generation);
    return { ...answer, name, cookie: generation };
  }

  async #search(
    volume: VolumeNumber,
    name: string,
    context: RequestContext,
  ): Promise<number | undefined> {
    if (name.length > LIMITS.nameBytesMax) throw new HoldfastError('ENAMETOOLONG');
    for (let after = 0; ;) {
      const page = await this.#page(volume, after, SEARCHED_AT_ONCE, context);
      const found = page.snapshots.find((snapshot) => snapshot.name === name);
      const last = page.snapshots.at(-1);
      if (found !== undefined || page.end || last === undefined) return found?.generation;
      after = last.generation;
    }
  }

  async #page(
    volume: VolumeNumber,
    after: number,
    count: number,
    { signal }: RequestContext,
  ): Promise<{ snapshots: readonly Snapshot[]; end: boolean }> {
    const record = await this.#options.volumes.byNumber(volume, signal);
    const view = { view: 'snapshots', after, count } as const;
    return this.#options.session.view(addressOf(record), view, signal);
  }
}

function rootOf(volume: VolumeNumber): NodeReference {
  return { volume, ino: ROOT_INODE };
}
