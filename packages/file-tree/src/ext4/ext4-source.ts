/** A directory in an image of ext4 as a tree to read. */
import { HoldfastError, nameText } from '@holdfast/protocol';
import { isSafeName, type Xattr } from '../entry.ts';
import type { SearchableSource, SourceEntry, SourceFile } from '../source.ts';
import type { Ext4Change } from './ext4-change.ts';
import type { Ext4Image } from './ext4-image.ts';
import { merged, overlapping } from './extents.ts';
import { damaged, type Ext4Inode, ROOT_INODE } from './format.ts';

interface Ext4SourceOptions {
  /** The name of the directory in the image's root that is the root of the tree. */
  readonly top: string;
  /** What the entries show as their device. */
  readonly deviceId: bigint;
  /** What has changed since the reader's parent snapshot. Without it, any file may have. */
  readonly change?: Ext4Change | undefined;
}

/** A {@link SearchableSource} over an image that does not change. It needs neither a mount nor root. Throws CORRUPT, too. */
export class Ext4Source implements SearchableSource {
  readonly #image: Ext4Image;
  readonly #options: Ext4SourceOptions;

  /** Whether the image's root has this name. */
  static async hasTop(image: Ext4Image, top: string): Promise<boolean> {
    for await (const { name } of image.names(await image.inode(ROOT_INODE)))
      if (name === top) return true;
    return false;
  }

  constructor(image: Ext4Image, options: Ext4SourceOptions) {
    this.#image = image;
    this.#options = options;
  }

  async root(): Promise<SourceEntry> {
    const top = await this.#lookUp(ROOT_INODE, this.#options.top);
    if (top?.kind !== 'directory') throw damaged(`it has no directory '${this.#options.top}'`);
    return { ...top, name: '' };
  }

  async find(path: string): Promise<SourceEntry> {
    let entry = await this.root();
    for (const name of path === '' ? [] : path.split('/')) {
      if (entry.kind !== 'directory')
        throw new HoldfastError('ENOTDIR', `${nameText(entry.name)} is not a directory`);
      const found = await this.#lookUp(Number(entry.inode), name);
      if (found === undefined)
        throw new HoldfastError('NOT_FOUND', `there is no ${nameText(path)}`, { detail: { path } });
      entry = found;
    }
    return entry;
  }

  async #lookUp(directory: number, wanted: string): Promise<SourceEntry | undefined> {
    for await (const { name, inode } of this.#image.names(await this.#image.inode(directory)))
      if (name === wanted) return this.#entry(name, inode);
    return undefined;
  }

  async *list(_path: string, entry: SourceEntry): AsyncIterable<SourceEntry> {
    for await (const { name, inode } of this.#image.names(await this.#inodeOf(entry)))
      yield this.#entry(name, inode);
  }

  async xattrs(_path: string, entry: SourceEntry): Promise<readonly Xattr[]> {
    return this.#image.xattrs(await this.#inodeOf(entry));
  }

  async open(_path: string, entry: SourceEntry): Promise<SourceFile> {
    const inode = await this.#inodeOf(entry);
    const extents = await this.#image.extents(inode);
    const { size } = inode;
    return {
      size,
      read: async (into, offset) => {
        const end = Math.max(offset, Math.min(size, offset + into.length));
        into.fill(0, 0, end - offset);
        for (const extent of overlapping(extents, offset, end)) {
          const from = Math.max(offset, extent.offset);
          const to = Math.min(end, extent.offset + extent.length);
          const at = extent.at + from - extent.offset;
          await this.#image.read(into.subarray(from - offset, to - offset), at);
        }
        return end - offset;
      },
      dataRanges: async ({ offset, length } = { offset: 0, length: size }) => {
        const ranges = merged([...overlapping(extents, offset, offset + length)]);
        return (ranges[0]?.length ?? 0) === size ? undefined : ranges;
      },
      changedRanges: async () => this.#options.change?.of(inode),
      close: async () => {},
    };
  }

  /** How many bytes of a file lie in the ranges that the image has lost. */
  async lostBytes(entry: SourceEntry): Promise<number> {
    return this.#image.lostBytes(await this.#inodeOf(entry));
  }

  #inodeOf({ inode }: SourceEntry): Promise<Ext4Inode> {
    return this.#image.inode(Number(inode));
  }

  async #entry(name: string, number: number): Promise<SourceEntry> {
    const inode = await this.#image.inode(number);
    const { kind, mode, uid, gid, links, atimeNs, mtimeNs, ctimeNs, content } = inode;
    if (kind === undefined || !isSafeName(name))
      throw damaged(`the entry ${JSON.stringify(nameText(name))} is not valid`);
    const isDevice = kind === 'char' || kind === 'block';
    const entry = {
      name,
      kind,
      mode,
      uid,
      gid,
      links,
      atimeNs,
      mtimeNs,
      ctimeNs,
      inode: BigInt(number),
      deviceId: this.#options.deviceId,
      size: kind === 'file' ? inode.size : 0,
      // Small numbers are in the first word, and others in the second.
      rdev: isDevice ? BigInt(content.readUInt32LE(0) || content.readUInt32LE(4)) : 0n,
      target: kind === 'symlink' ? await this.#image.target(inode) : '',
    };
    if (await this.#options.change?.spares(number)) return { ...entry, unchanged: 'all' };
    if (kind !== 'file') return entry;
    const isSame = (await this.#options.change?.of(inode))?.length === 0;
    return isSame ? { ...entry, unchanged: 'content' } : { ...entry, mayHaveChanged: true };
  }
}
