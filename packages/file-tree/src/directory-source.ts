/** A plain directory as a tree to read. */
import { type BigIntStats, constants } from 'node:fs';
import { type FileHandle, lstat, open, readlink } from 'node:fs/promises';
import { getSystemErrorName } from 'node:util';
import { cachedFacts, currentFacts, type InodeFacts, nextNames } from '@holdfast/linux/directories';
import { NO_DATA, nextData } from '@holdfast/linux/file-space';
import { forgetCachedPages } from '@holdfast/linux/page-cache';
import { syncfs } from '@holdfast/linux/syncfs';
import {
  getXattrInThread,
  listXattrsInThread,
  setEmptyXattrInThread,
} from '@holdfast/linux/xattrs';
import { type FileKind, HoldfastError, nameBytes, nameText } from '@holdfast/protocol';
import { Semaphore } from '@holdfast/runtime';
import { type ByteRange, pathBelow, type Xattr } from './entry.ts';
import { bytesOf, withDirectory } from './open-directory.ts';
import type { SourceEntry, SourceFile, TreeSource } from './source.ts';
import { systemCodeOf, systemReasonOf } from './system-calls.ts';

const { O_DIRECTORY, O_NOATIME, O_NOFOLLOW, O_NONBLOCK, O_RDONLY, S_IFMT } = constants;

/** Questions to a file system's server that are under way at a time. */
const QUESTIONS_MAX = 16;
/** Milliseconds for which the names of one page may hold the event loop. The cache then lacks them, and threads ask for the rest. */
const BLOCKING_MS_MAX = 50;

const KINDS: Readonly<Record<number, FileKind>> = {
  [constants.S_IFREG]: 'file',
  [constants.S_IFDIR]: 'directory',
  [constants.S_IFLNK]: 'symlink',
  [constants.S_IFIFO]: 'fifo',
  [constants.S_IFSOCK]: 'socket',
  [constants.S_IFCHR]: 'char',
  [constants.S_IFBLK]: 'block',
};

/** Whether a system call failed because a part of its path was removed, or replaced by something else. */
export function isPathGone(error: unknown): boolean {
  return ['ENOENT', 'ENOTDIR', 'ELOOP'].includes((error as NodeJS.ErrnoException).code ?? '');
}

function failed(error: unknown, path: string): HoldfastError {
  if (error instanceof HoldfastError) return error;
  const code = (error as NodeJS.ErrnoException).code;
  const options = { cause: error, detail: { path } };
  if (isPathGone(error))
    return new HoldfastError('NOT_FOUND', `${nameText(path)} is gone`, options);
  if (code === 'EACCES' || code === 'EPERM')
    return new HoldfastError('FORBIDDEN', `may not read ${nameText(path)}`, options);
  return new HoldfastError(
    'DISK_FAILED',
    `cannot read ${nameText(path)}: ${systemReasonOf(error)}`,
    options,
  );
}

/** The file system has none, they are gone, or they are not for this user. */
const NO_XATTRS = ['ENOTSUP', 'ENOSYS', 'ENODATA', 'ENOENT', 'EACCES', 'EPERM'];

/** Throws any other failure: a copy would silently lack an ACL. */
function noXattrs(negativeErrno: number): [] {
  const code = getSystemErrorName(negativeErrno);
  if (NO_XATTRS.includes(code)) return [];
  throw new Error(`${code} at its extended attributes`);
}

class DirectoryFile implements SourceFile {
  readonly size: number;
  readonly #handle: FileHandle;
  readonly isSparse: boolean;

  constructor(handle: FileHandle, stats: BigIntStats) {
    this.#handle = handle;
    this.size = Number(stats.size);
    this.isSparse = stats.blocks * 512n < stats.size;
  }

  async read(into: Uint8Array, offset: number): Promise<number> {
    // A read also ends early in front of a bad sector. The next one throws.
    for (let done = 0; ;) {
      const { bytesRead } = await this.#handle.read(into, done, into.length - done, offset + done);
      done += bytesRead;
      if (bytesRead === 0 || done === into.length || offset + done >= this.size) return done;
    }
  }

  async dataRanges(): Promise<readonly ByteRange[] | undefined> {
    if (!this.isSparse) return undefined;
    const ranges: ByteRange[] = [];
    for (let at = 0; at < this.size;) {
      const found = nextData(this.#handle.fd, at);
      if (found === NO_DATA) break;
      // A file system that knows no holes: all is data.
      if (typeof found === 'number') return undefined;
      ranges.push({ offset: found.start, length: found.end - found.start });
      at = found.end;
    }
    return ranges;
  }

  async changedRanges(): Promise<undefined> {
    return undefined;
  }

  async close(): Promise<void> {
    await this.#handle.close();
  }
}

/** What the kernel's caches of a file system are worth. */
export interface CacheTrust {
  /** Whether lstat(2) is at most a second behind. */
  readonly hasCurrentAttributes: boolean;
  /** Whether cached pages are never outdated. NFS keeps them while a file's times stay the same. */
  readonly hasCurrentPages: boolean;
}

/** How a {@link DirectorySource} reads. */
export interface DirectorySourceOptions {
  /** By default, attributes are asked of the server, and cached pages are used. */
  readonly trustOf?: (deviceId: bigint) => CacheTrust;
  /** The same directory in a read-only mount. Only there does reading a symbolic link leave its access time. */
  readonly readOnlyRoot?: string | undefined;
}

/** All that a directory has. */
export interface DirectoryListing {
  readonly entries: SourceEntry[];
  /** Names that cannot be looked at. NOT_FOUND: it was removed since the directory was read. */
  readonly failures: { readonly name: string; readonly error: HoldfastError }[];
}

/** A directory that is open for listing. */
interface Opened {
  readonly path: string;
  readonly fd: number;
}

/** A {@link TreeSource} over a directory of this host. Never follows a symbolic link below it, and leaves access times where it may. */
export class DirectorySource implements TreeSource {
  readonly #root: string;
  readonly #trustOf: (deviceId: bigint) => CacheTrust;
  readonly #readOnlyRoot: string | undefined;
  readonly #questions = new Semaphore(QUESTIONS_MAX);

  /** `root`: absolute path. */
  constructor(root: string, { trustOf, readOnlyRoot }: DirectorySourceOptions = {}) {
    this.#root = nameBytes(root);
    this.#trustOf = trustOf ?? (() => ({ hasCurrentAttributes: false, hasCurrentPages: true }));
    this.#readOnlyRoot = readOnlyRoot;
  }

  root(): Promise<SourceEntry> {
    return this.#opened('', async ({ fd }) => entryOf('', await currentFacts(fd, '')));
  }

  async *list(path: string): AsyncIterable<SourceEntry> {
    const { entries, failures } = await this.listing(path);
    // What was removed since the directory was read is as if it had never been there.
    const failure = failures.find(({ error }) => error.code !== 'NOT_FOUND');
    if (failure !== undefined) throw failure.error;
    yield* entries;
  }

  /** As {@link list}, but goes on after an entry that fails. */
  listing(path: string): Promise<DirectoryListing> {
    return this.#opened(path, async (directory) => {
      // This also makes NFS drop a listing that it has cached and that is outdated.
      const { deviceId } = await currentFacts(directory.fd, '');
      const { hasCurrentAttributes } = this.#trustOf(deviceId);
      const listing: DirectoryListing = { entries: [], failures: [] };
      // Page by page: a network file system sends attributes with the names, and soon forgets them.
      for (;;) {
        const names = await nextNames(directory.fd);
        if (names === undefined) return listing;
        await this.#lookAt(names, directory, { listing, mayUseCache: hasCurrentAttributes });
      }
    });
  }

  async #lookAt(
    names: readonly string[],
    directory: Opened,
    { listing, mayUseCache }: { readonly listing: DirectoryListing; readonly mayUseCache: boolean },
  ): Promise<void> {
    const fail = (name: string, error: unknown): void => {
      listing.failures.push({ name, error: failed(error, pathBelow(directory.path, name)) });
    };
    const ask = async (name: string): Promise<void> => {
      const entry = entryOf(name, await currentFacts(directory.fd, name));
      const target = entry.kind === 'symlink' ? await this.#targetOf(directory, entry) : '';
      listing.entries.push({ ...entry, target });
    };
    const asked: Promise<void>[] = [];
    const blocksUntilMs = mayUseCache ? performance.now() + BLOCKING_MS_MAX : 0;
    for (const name of names) {
      try {
        const isQuick = performance.now() < blocksUntilMs;
        const entry = isQuick ? entryOf(name, cachedFacts(directory.fd, name)) : undefined;
        if (entry !== undefined && entry.kind !== 'symlink') listing.entries.push(entry);
        else asked.push(this.#questions.run(() => ask(name)).catch((error) => fail(name, error)));
      } catch (error) {
        fail(name, error);
      }
    }
    await Promise.all(asked);
  }

  async #targetOf({ path, fd }: Opened, { name, inode, deviceId }: SourceEntry): Promise<string> {
    const read = (directory: string): Promise<string> =>
      readlink(bytesOf(`${directory}/${name}`), { encoding: 'latin1' });
    const readIfSame = async (directory: string): Promise<string | undefined> => {
      const found = await lstat(bytesOf(`${directory}/${name}`), { bigint: true });
      return inodeOf(found) === inode && found.dev === deviceId ? read(directory) : undefined;
    };
    const root = this.#readOnlyRoot;
    // The read-only mount lacks what is mounted below the root.
    const target = root && (await withDirectory(root, path, readIfSame).catch(() => undefined));
    return target || read(`/proc/self/fd/${fd}`);
  }

  /** Has the kernel write what it has cached for the file system of a directory. The next store into a mapped file then sets its times. */
  async writeBack(path: string): Promise<void> {
    await this.#opened(path, ({ fd }) => syncfs(fd));
  }

  /** Has a mount of GlusterFS forget a file, soon. The client takes this attribute for itself: fuse_setxattr in fuse-bridge.c. */
  async invalidate(path: string): Promise<void> {
    await this.#at(path, (full) => setEmptyXattrInThread(full, 'inode-invalidate'));
  }

  xattrs(path: string): Promise<readonly Xattr[]> {
    return this.#at(path, async (full) => {
      const names = await listXattrsInThread(full);
      if (typeof names === 'number') return noXattrs(names);
      const found: Xattr[] = [];
      for (const name of names) {
        const value = await getXattrInThread(full, name);
        found.push(...(typeof value === 'number' ? noXattrs(value) : [{ name, value }]));
      }
      return found;
    });
  }

  open(path: string, entry: SourceEntry): Promise<SourceFile> {
    return this.#at(path, async (full) => {
      // O_NONBLOCK: should the file have become a fifo, the open must not wait for a writer.
      await using opened = new AsyncDisposableStack();
      const handle = opened.use(await openToRead(full, O_NOFOLLOW | O_NONBLOCK));
      const stats = await handle.stat({ bigint: true });
      if (stats.isFile() && inodeOf(stats) === entry.inode) {
        if (!this.#trustOf(stats.dev).hasCurrentPages) await forgetCachedPages(handle);
        opened.move();
        return new DirectoryFile(handle, stats);
      }
      throw new HoldfastError('NOT_FOUND', `${nameText(path)} was replaced meanwhile`, {
        detail: { path },
      });
    });
  }

  /** Runs a step with the path of an entry whose directory was reached without following links. */
  async #at<T>(path: string, step: (full: string) => Promise<T>): Promise<T> {
    const slash = path.lastIndexOf('/');
    const name = path === '' ? '.' : path.slice(slash + 1);
    try {
      return await withDirectory(this.#root, path.slice(0, Math.max(0, slash)), (directory) =>
        step(`${directory}/${name}`),
      );
    } catch (error) {
      throw failed(error, path);
    }
  }

  #opened<T>(path: string, step: (directory: Opened) => Promise<T>): Promise<T> {
    return this.#at(path, async (full) => {
      await using directory = await openToRead(full, O_DIRECTORY | O_NOFOLLOW);
      return await step({ path, fd: directory.fd });
    });
  }
}

/** Node.js takes the highest bit for a sign, and GlusterFS sets it in nearly all its numbers. */
function inodeOf({ ino }: BigIntStats): bigint {
  return BigInt.asUintN(64, ino);
}

/** Only a file's owner and root may ask that its access time stays. */
function openToRead(path: string, flags: number): Promise<FileHandle> {
  return open(bytesOf(path), O_RDONLY | O_NOATIME | flags).catch((error: unknown) => {
    if (systemCodeOf(error) !== 'EPERM') throw error;
    return open(bytesOf(path), O_RDONLY | flags);
  });
}

/** Without the target of a symbolic link. */
function entryOf(name: string, facts: InodeFacts): SourceEntry {
  const { mode, uid, gid, mtimeNs, atimeNs, ctimeNs, inode, deviceId, links } = facts;
  const kind = KINDS[mode & S_IFMT] ?? 'file';
  return {
    name,
    kind,
    mode: mode & 0o7777,
    uid,
    gid,
    mtimeNs,
    atimeNs,
    ctimeNs,
    inode,
    deviceId,
    links,
    size: kind === 'file' ? facts.size : 0,
    rdev: kind === 'char' || kind === 'block' ? facts.rdev : 0n,
    target: '',
  };
}
