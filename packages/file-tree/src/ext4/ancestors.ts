/** Finds the directories above some inodes. A directory names its parent, but a file does not, so its names have to be searched for. */
import type { Ext4Image } from './ext4-image.ts';
import { damaged, type Ext4Inode, ROOT_INODE } from './format.ts';

/** How far before a file's inode its directory's is looked for. ext4 gives a file the next free inode in its directory's group. */
const NEAR_INODES = 8_192;

/** The numbers of these inodes, and of all directories that have one of them at any depth. Throws CORRUPT. */
export async function withAncestors(
  image: Ext4Image,
  inodes: readonly Ext4Inode[],
): Promise<ReadonlySet<number>> {
  const search = new NameSearch(image, inodes);
  const directories = inodes.filter(({ kind }) => kind === 'directory');
  for (const directory of directories) await search.lookIn(directory);
  await search.lookNearFiles();
  await search.lookEverywhere();
  const found = new Set(inodes.map(({ number }) => number));
  const climbed = new Set<number>([ROOT_INODE]);
  for (const { number } of [...directories, ...search.parents])
    for (let at = number; !climbed.has(at); at = await parentOf(image, at)) climbed.add(at);
  return found.union(climbed);
}

async function parentOf(image: Ext4Image, number: number): Promise<number> {
  const parent = await image.parentOf(await image.inode(number));
  if (parent === undefined) throw damaged(`directory ${number} has no parent`);
  return parent;
}

/** Looks through directories until it has found as many names of each file as that has links. */
class NameSearch {
  /** The directories that have a name of one of the files. */
  readonly parents = new Set<Ext4Inode>();
  readonly #image: Ext4Image;
  /** How many names of each file are still to be found. */
  readonly #missing: Map<number, number>;
  /** The directories that were looked through, each with its subdirectories. */
  readonly #seen = new Map<number, readonly number[]>();

  constructor(image: Ext4Image, inodes: readonly Ext4Inode[]) {
    this.#image = image;
    const files = inodes.filter(({ kind }) => kind !== 'directory');
    this.#missing = new Map(files.map(({ number, links }) => [number, links]));
  }

  async lookIn(directory: Ext4Inode): Promise<void> {
    if (this.#missing.size === 0 || this.#seen.has(directory.number)) return;
    const below: number[] = [];
    this.#seen.set(directory.number, below);
    for await (const { inode, isDirectory } of this.#image.names(directory)) {
      if (isDirectory) below.push(inode);
      const left = this.#missing.get(inode);
      if (left === undefined) continue;
      this.parents.add(directory);
      if (left > 1) this.#missing.set(inode, left - 1);
      else this.#missing.delete(inode);
    }
  }

  async lookNearFiles(): Promise<void> {
    let lowest = Number.POSITIVE_INFINITY;
    for (const file of [...this.#missing.keys()].sort((a, b) => b - a)) {
      const end = Math.max(ROOT_INODE, file - NEAR_INODES);
      for (let at = Math.min(file, lowest) - 1; at >= end && this.#missing.has(file); at--) {
        const inode = await this.#image.inode(at);
        if (inode.kind === 'directory') await this.lookIn(inode);
        lowest = at;
      }
    }
  }

  async lookEverywhere(): Promise<void> {
    // A set goes on to what is added while it is walked.
    const directories = new Set([ROOT_INODE]);
    for (const number of directories) {
      if (this.#missing.size === 0) return;
      await this.lookIn(await this.#image.inode(number));
      for (const below of this.#seen.get(number) ?? []) directories.add(below);
    }
  }
}
