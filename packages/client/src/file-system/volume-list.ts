/** The root of the namespace, in which each directory is a volume. */
import {
  type Attributes,
  codeOf,
  HoldfastError,
  isGoneError,
  LIMITS,
  type ListedEntry,
  type NodeAnswer,
  type NodeReference,
  nameBytes,
  nameText,
  type RequestContext,
  ROOT_INODE,
  ROOT_VOLUME,
  type VolumeNumber,
  type VolumeRecord,
} from '@holdfast/protocol';
import type { Volumes } from '../admin/volumes.ts';
import { NextVolumes } from '../prefetch/next-volumes.ts';

/** Reads the attributes of a volume's root. Throws ENOENT or ESTALE if it is gone or renamed. */
export type QueryRoot = (volume: VolumeRecord, context: RequestContext) => Promise<NodeAnswer>;

/** Who may enter the list of volumes, by mode and group; its owner is root. */
export interface ListAccess {
  readonly mode: number;
  readonly gid: number;
}

const FOR_EVERYBODY: ListAccess = { mode: 0o755, gid: 0 };

/** The root of the namespace: a directory whose entries are the volumes. */
export const ROOT_NODE: NodeReference = { volume: ROOT_VOLUME, ino: ROOT_INODE };

/** Whether a node is the list of volumes. */
export function isRoot(node: NodeReference): boolean {
  return node.volume === ROOT_VOLUME;
}

/** Directory operations of the list of volumes, as the mount's root shows them. */
export class VolumeList {
  readonly #volumes: Volumes;
  readonly #queryRoot: QueryRoot;
  readonly #access: ListAccess;
  readonly #prefetch: (volume: VolumeRecord) => unknown;
  readonly #next = new NextVolumes();

  /** `prefetch` begins to get a volume's read delegation. */
  constructor(
    volumes: Volumes,
    queryRoot: QueryRoot,
    access = FOR_EVERYBODY,
    prefetch: (volume: VolumeRecord) => unknown = () => {},
  ) {
    this.#prefetch = prefetch;
    this.#volumes = volumes;
    this.#access = access;
    this.#queryRoot = queryRoot;
  }

  /** Attributes of the list itself, which never change: it has no times of its own. */
  answer(): NodeAnswer {
    const attributes: Attributes = {
      ino: ROOT_INODE,
      kind: 'directory',
      mode: this.#access.mode,
      uid: 0,
      gid: this.#access.gid,
      nlink: 1, // not counted; 2 would tell programs that it has no subdirectories
      size: 0,
      allocatedBytes: 0,
      rdev: 0,
      atimeNs: 0n,
      mtimeNs: 0n,
      ctimeNs: 0n,
      birthNs: 0n,
    };
    return { node: ROOT_NODE, attributes, validMs: LIMITS.sessionTrustMs };
  }

  /** The root directory of the named volume; ENOENT. */
  async lookup(name: string, context: RequestContext): Promise<NodeAnswer> {
    const volume = await this.#volumes.byName(fileNameToText(name), context.signal);
    for (const next of this.#next.after(volume)) this.#prefetch(next);
    try {
      return await this.#queryRoot(volume, context);
    } catch (error) {
      if (!isGoneError(error)) throw error;
      // The cached volume was removed or renamed. Another one may have the name now.
      this.#volumes.forget(volume);
      return this.#queryRoot(
        await this.#volumes.byName(fileNameToText(name), context.signal),
        context,
      );
    }
  }

  /** Volumes after the cookie, which is a volume's number. */
  async read(
    cookie: number,
    count: number,
    context: RequestContext,
  ): Promise<{ entries: ListedEntry[]; end: boolean }> {
    const all = [...(await this.#volumes.list(context.signal))].sort((a, b) => a.number - b.number);
    if (cookie === 0) this.#next.listed(all);
    const rest = all.filter((volume) => volume.number > cookie);
    // Reading a volume's root waits for the host with its write delegation, and one such host must
    // not stall the listing.
    if (context.leavesDelegations === true)
      return {
        entries: rest.slice(0, count).map((one) => this.#name(one)),
        end: rest.length <= count,
      };
    for (;;) {
      const answers = await Promise.all(
        rest.splice(0, count).map((volume) => this.#entry(volume, context)),
      );
      const entries = answers.filter((entry) => entry !== undefined);
      // The caller would take an empty page for the end.
      if (answers.length === 0 || entries.length > 0) return { entries, end: rest.length === 0 };
    }
  }

  /** mkdir: a volume with the default policy and the caller as its owner. EEXIST. */
  async make(name: string, mode: number, context: RequestContext): Promise<NodeAnswer> {
    const text = fileNameToText(name);
    const isThere = (await this.#volumes.get(text, context.signal)) !== undefined;
    if (isThere && context.isResent !== true) throw new HoldfastError('EEXIST');
    const policy = { mode: mode & 0o7777, uid: context.uid, gid: context.gid };
    // The kernel had found the name free. So a volume with just this policy counts as made by an earlier daemon.
    const volume = await this.#volumes.create(text, policy).catch((error: unknown) => {
      throw isThere && codeOf(error) === 'CONFLICT' ? new HoldfastError('EEXIST') : error;
    });
    return this.#queryRoot(volume, context);
  }

  /** rmdir: removes an empty volume that no engine has attached. `around` wraps the removal. */
  async remove(
    name: string,
    context: RequestContext,
    around: (volume: VolumeNumber, remove: () => Promise<void>) => Promise<void>,
  ): Promise<void> {
    try {
      const { node } = await this.lookup(name, context);
      await around(node.volume, () => this.#remove(name));
    } catch (error) {
      // The kernel had found the name, so an earlier daemon has removed it.
      if (context.isResent !== true || codeOf(error) !== 'ENOENT') throw error;
    }
  }

  async #remove(name: string): Promise<void> {
    try {
      await this.#volumes.remove(fileNameToText(name), { force: false });
    } catch (error) {
      if (error instanceof HoldfastError && error.code === 'NOT_FOUND') {
        throw new HoldfastError('ENOENT', error.message, { cause: error });
      }
      throw error;
    }
  }

  /** An entry of which only name, node and kind are known. */
  #name({ number, name }: VolumeRecord): ListedEntry {
    const { attributes } = this.answer();
    const node = { volume: number, ino: ROOT_INODE };
    return {
      node,
      attributes,
      validMs: 0,
      name: nameBytes(name),
      cookie: number,
      isDelegated: true,
    };
  }

  async #entry(volume: VolumeRecord, context: RequestContext): Promise<ListedEntry | undefined> {
    try {
      const answer = await this.#queryRoot(volume, context);
      return { ...answer, name: nameBytes(volume.name), cookie: volume.number };
    } catch (error) {
      if (isGoneError(error)) return undefined; // removed between the list and the query
      throw error;
    }
  }
}

/** Decodes a name from the kernel (latin1, one character for each byte). Throws ENAMETOOLONG. */
function fileNameToText(name: string): string {
  if (name.length > LIMITS.volumeNameBytesMax) throw new HoldfastError('ENAMETOOLONG');
  return nameText(name);
}

/** Throws EXDEV for a rename or link from one volume to another. */
export function refuseAcross(a: VolumeNumber, b: VolumeNumber): void {
  if (a !== b) throw new HoldfastError('EXDEV');
}
