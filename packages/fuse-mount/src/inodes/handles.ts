/**
 * Open files and directories. A handle is the id of the request that opened it: unique in the life of the
 * connection, and the same when the kernel sends that request again after a restart. The table is
 * kept in a journal, because the next daemon must go on counting what the kernel still holds open.
 */
import {
  HoldfastError,
  type InodeNumber,
  type NodeReference,
  type VolumeNumber,
  type WhyStale,
} from '@holdfast/protocol';
import { LineJournal } from '../restart/line-journal.ts';
import { type OpenInode, OpenInodes } from './open-inode.ts';

/** An open file. Its position is kept by the kernel. */
export interface OpenFile {
  readonly node: NodeReference;
  readonly write: boolean;
  /** The kernel answers reads from its own pages: see Opened in `packages/protocol`. */
  readonly isPaged: boolean;
  /** Reads and writes go through the kernel's pages though others may change the file: docs/decisions/0023-older-kernels.md. */
  readonly isBuffered?: true;
  /** The kernel answers reads from its own pages though others may change the file: see CloseToOpen. Since feature level 2. */
  readonly isCloseToOpen?: true;
  /** The volume's {@link OpenHandles.age} at the open. Once that has changed, the handle is stale and can only be closed. */
  readonly age: number;
}

/** An open directory. A listing needs no more state, because it continues from its offset. */
export type OpenDirectory = Pick<OpenFile, 'node' | 'age'>;

/**
 * The open files and directories of one connection. What is open in a volume becomes stale when the volume is rolled back
 * or the session with its shard has ended.
 */
export class OpenHandles {
  /** The inodes of the open files. */
  readonly inodes = new OpenInodes();
  readonly #files = new Map<number, OpenFile>();
  readonly #directories = new Map<number, OpenDirectory>();
  readonly #journal: LineJournal | undefined;
  readonly #ages = new Map<VolumeNumber, number>();
  /** See {@link generation}; by volume and inode. */
  readonly #generations = new Map<string, number>();
  readonly #onStale: () => void;

  /**
   * Loads the journal at `path`, if there is one, and appends to it. Without a path the table is lost with the process. Throws
   * CORRUPT for a file that is not a journal. `onStale` is called when {@link staleFiles} changes.
   */
  constructor(path?: string, onStale: () => void = () => {}) {
    this.#onStale = onStale;
    if (path === undefined) return;
    this.#journal = new LineJournal(path, () => this.#lines());
    for (const line of this.#journal.load()) this.#apply(line);
    for (const file of this.#files.values()) this.inodes.ensure(file.node).opened(file);
    this.#markStalePages();
    this.#journal.begin();
  }

  get size(): number {
    return this.#files.size;
  }

  /** The open file behind a handle; undefined when it was never opened or has been released. */
  get(handle: number): OpenFile | undefined {
    return this.#files.get(handle);
  }

  /** Handles and files, oldest first. */
  entries(): IterableIterator<[number, OpenFile]> {
    return this.#files.entries();
  }

  /** How often the handles of a volume have become stale. Read it before a file is opened. */
  age(volume: VolumeNumber): number {
    return this.#ages.get(volume) ?? 0;
  }

  /** Whether the handle of a file or directory is stale. */
  isStale(handle: number): boolean {
    const open = this.#files.get(handle) ?? this.#directories.get(handle);
    return open !== undefined && open.age !== this.age(open.node.volume);
  }

  /** Throws ESTALE when a handle {@link isStale}. A caller that has waited must call it again before it changes anything. */
  refuseStale(handle: number): void {
    if (this.isStale(handle)) throw new HoldfastError('ESTALE', 'the file has to be opened again');
  }

  /** Whether a stale handle has a file open for writing. */
  hasStaleWriter({ volume, ino }: NodeReference): boolean {
    const current = this.age(volume);
    const isOne = ({ node, write, age }: OpenFile): boolean =>
      write && age !== current && node.volume === volume && node.ino === ino;
    return current > 0 && this.#files.values().some(isOne);
  }

  /** Throws ESTALE for a handle that an earlier daemon had no space to journal: nothing is known of its mapped pages. */
  refuseUnknown(handle: number): void {
    if (!this.#files.has(handle))
      throw new HoldfastError('ESTALE', 'the file has to be opened again');
  }

  /** The open directory behind a handle. */
  directory(handle: number): OpenDirectory | undefined {
    return this.#directories.get(handle);
  }

  /** The open directories, once for each handle. */
  get directories(): readonly NodeReference[] {
    return [...this.#directories.values()].map(({ node }) => node);
  }

  /** Remembers an open directory, as {@link opened} does a file. */
  directoryOpened(handle: number, node: NodeReference): void {
    const directory = { node, age: this.age(node.volume) };
    this.#directories.set(handle, directory);
    this.#journal?.append(directoryLine(handle, directory));
  }

  /** Records and journals an open, so that the next daemon knows it even if this one is killed. */
  opened(handle: number, file: OpenFile): void {
    this.#files.set(handle, file);
    this.inodes.ensure(file.node).opened(file);
    this.#journal?.append(openLine(handle, file));
  }

  /**
   * Makes all handles of a volume stale, and journals that. It works after {@link close} too: a daemon that is handing over
   * still talks to the shards, and they report a session's end or a rollback only once.
   */
  markAllStale(volume: VolumeNumber, why: WhyStale): void {
    const age = this.age(volume);
    const open = [...this.#files.values()].filter((file) => {
      return file.node.volume === volume && file.age === age;
    });
    // After a rollback programs are promised ESTALE, which only handles give: the kernel itself says EIO.
    const replaced = why === 'rollback' ? [] : open;
    for (const key of new Set(replaced.map(({ node }) => keyOf(node)))) {
      this.#generations.set(key, age + 1);
      this.#journal?.appendEvenIfClosed(`~${key} ${age + 1}`);
    }
    this.#ages.set(volume, age + 1);
    this.#journal?.appendEvenIfClosed(`!${volume} ${age + 1}`);
    this.#markStalePages();
    if (open.length > 0) this.#onStale();
  }

  /** For each volume, how many stale files programs still have open. */
  get staleFiles(): ReadonlyMap<VolumeNumber, number> {
    const counts = new Map<VolumeNumber, number>();
    for (const { node, age } of this.#files.values()) {
      const { volume } = node;
      if (age !== this.age(volume)) counts.set(volume, (counts.get(volume) ?? 0) + 1);
    }
    return counts;
  }

  /**
   * The generation of a node, as reported to the kernel. It changes when a session ends while the file is open. The kernel then
   * gives later opens an inode and pages of their own, and users of the old ones, such as a mapping, get EIO.
   */
  generation(node: NodeReference): number {
    return this.#generations.size === 0 ? 0 : (this.#generations.get(keyOf(node)) ?? 0);
  }

  /** Forgets a handle. At the last close of a file this drops its inode, and returns it. */
  closed(handle: number): OpenInode | undefined {
    if (this.#directories.delete(handle)) this.#journal?.retract(`-${handle}`);
    const file = this.#files.get(handle);
    if (file === undefined) return undefined;
    this.#files.delete(handle);
    const inode = this.inodes.ensure(file.node);
    inode.closed(handle, file);
    if (!inode.isOpen) this.inodes.drop(inode);
    this.#journal?.retract(`-${handle}`);
    if (file.age !== this.age(file.node.volume)) this.#onStale();
    return inode.isOpen ? undefined : inode;
  }

  #markStalePages(): void {
    for (const [handle, { node, isPaged, isBuffered, isCloseToOpen, age }] of this.#files) {
      if ((isPaged || isBuffered || isCloseToOpen) && age !== this.age(node.volume))
        this.inodes.ensure(node).markStale(handle);
    }
  }

  /** Closes the journal; the table on disk stays. */
  close(): void {
    this.#journal?.close();
  }

  #lines(): string[] {
    return [
      ...[...this.#ages].map(([volume, age]) => `!${volume} ${age}`),
      ...[...this.#generations].map(([key, generation]) => `~${key} ${generation}`),
      ...[...this.#files].map(([handle, file]) => openLine(handle, file)),
      ...[...this.#directories].map(([handle, directory]) => directoryLine(handle, directory)),
    ];
  }

  #apply(line: string): void {
    const match =
      /^(?:\+(\d+) (\d+) (\d+) ([rw][pbc]?|d) (\d+)|-(\d+)|!(\d+) (\d+)|~(\d+ \d+) (\d+))$/.exec(
        line,
      );
    if (match === null) {
      const message = `'${line.slice(0, 40)}' is not a line of a journal of open files; unmount and mount again`;
      throw new HoldfastError('CORRUPT', message);
    }
    const [, opened, volume, ino, mode = '', age, closed, aged, newAge, key, generation] = match;
    if (closed !== undefined) {
      this.#files.delete(Number(closed));
      this.#directories.delete(Number(closed));
    } else if (aged !== undefined) this.#ages.set(Number(aged) as VolumeNumber, Number(newAge));
    else if (key !== undefined) this.#generations.set(key, Number(generation));
    else {
      const node = { volume: Number(volume) as VolumeNumber, ino: Number(ino) as InodeNumber };
      const how = {
        write: mode.startsWith('w'),
        isPaged: mode.endsWith('p'),
        ...(mode.endsWith('b') && { isBuffered: true as const }),
        ...(mode.endsWith('c') && { isCloseToOpen: true as const }),
      };
      if (mode === 'd') this.#directories.set(Number(opened), { node, age: Number(age) });
      else this.#files.set(Number(opened), { node, ...how, age: Number(age) });
    }
  }
}

function openLine(handle: number, file: OpenFile): string {
  const { node, write, isPaged, isBuffered, isCloseToOpen, age } = file;
  const way = isPaged ? 'p' : isBuffered ? 'b' : isCloseToOpen ? 'c' : '';
  return `+${handle} ${keyOf(node)} ${write ? 'w' : 'r'}${way} ${age}`;
}

function directoryLine(handle: number, { node, age }: OpenDirectory): string {
  return `+${handle} ${keyOf(node)} d ${age}`;
}

function keyOf({ volume, ino }: NodeReference): string {
  return `${volume} ${ino}`;
}
