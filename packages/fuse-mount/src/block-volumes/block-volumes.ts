/**
 * Keeps the images of block volumes out of reach. The kernel trusts the file system in an image, so whoever can write one can
 * attack the host that mounts it next. Under its name a block volume shows only a stand-in. Its real root has an unlisted name,
 * which only those can look up who could mount an image of their own anyway.
 */
import type { Volumes } from '@holdfast/client';
import {
  checkVolumeName,
  codeOf,
  type FileSystem,
  HoldfastError,
  LIMITS,
  type ListedPage,
  type NodeAnswer,
  type NodeReference,
  type RequestContext,
  ROOT_INODE,
  ROOT_VOLUME,
  type VolumeNumber,
  type VolumeRecord,
  volumeOfImageDirectory,
} from '@holdfast/protocol';
import type { ImageReserve } from './image-reserve.ts';
import type { KnownImages } from './known-images.ts';
import { noteOf, standIn, standsFor } from './stand-ins.ts';

const LIST: NodeReference = { volume: ROOT_VOLUME, ino: ROOT_INODE };

/** What {@link withBlockVolumes} works with. */
export interface BlockVolumesOptions {
  readonly volumes: Pick<Volumes, 'byName' | 'byNumber' | 'get' | 'getAgain' | 'knownByNumber'>;
  readonly images: KnownImages;
  readonly reserve: ImageReserve;
  /** Whether a thread may mount file systems on this host. */
  readonly mayMount: (pid: number) => boolean;
  /** Makes the kernel forget a volume's name, and unmount what any mount namespace has there. */
  readonly dropName: (name: string) => void;
}

/** The namespace as a mount shows it. All that does not concern a block volume goes to `inner` as it is. */
export function withBlockVolumes(inner: FileSystem, options: BlockVolumesOptions): FileSystem {
  const blocks = new BlockVolumes(inner, options);
  const methods = new Map<string | symbol, unknown>();
  return new Proxy(inner, {
    get(_inner, name) {
      if (!methods.has(name)) {
        const owner = name in blocks ? blocks : inner;
        const method: unknown = Reflect.get(owner, name);
        methods.set(name, typeof method === 'function' ? method.bind(owner) : method);
      }
      return methods.get(name);
    },
  });
}

/** The calls that differ. The list of volumes refuses all other changes of a stand-in by itself. */
class BlockVolumes implements Partial<FileSystem> {
  readonly #inner: FileSystem;
  readonly #options: BlockVolumesOptions;

  constructor(inner: FileSystem, options: BlockVolumesOptions) {
    this.#inner = inner;
    this.#options = options;
  }

  lookup(parent: NodeReference, name: string, context: RequestContext): Promise<NodeAnswer> {
    if (parent.volume !== ROOT_VOLUME) return this.#inner.lookup(parent, name, context);
    const owner = standsFor(parent);
    if (owner !== undefined) return this.#noteNamed(owner.volume, name, context);
    const hidden = volumeOfImageDirectory(name);
    return hidden === undefined ? this.#volume(name, context) : this.#realRoot(hidden, context);
  }

  async #volume(name: string, context: RequestContext): Promise<NodeAnswer> {
    const { volumes, images } = this.#options;
    // Nobody is asked: a lookup that fails makes the kernel unmount the files.
    const open = images.openNamed(name);
    if (open !== undefined) return this.#standIn(open);
    const known = checkVolumeName(name) ? undefined : await volumes.byName(name, context.signal);
    // Its shard is not asked, which would recall the write delegation of the host that has it.
    const present = known?.policy.type === 'block' && (await volumes.get(name, context.signal));
    if (present && present.policy.type === 'block') return this.#standIn(present.number);
    return this.#unlessBlock(await this.#inner.lookup(LIST, name, context));
  }

  /** A volume's root as it is, if that is known to be a file volume's. */
  #unlessBlock(root: NodeAnswer): NodeAnswer {
    const record = this.#options.volumes.knownByNumber(root.node.volume);
    const isFile = record !== undefined && record.policy.type !== 'block';
    return isFile ? root : this.#standIn(root.node.volume);
  }

  /** It is cached only where the volume is attached, which keeps other hosts from removing it. */
  #standIn(volume: VolumeNumber): NodeAnswer {
    const isAttached = this.#options.images.nameOfOpen(volume) !== undefined;
    return standIn(volume, isAttached ? LIMITS.sessionTrustMs : 0);
  }

  /** It is never cached, so that every caller is checked. */
  async #realRoot(volume: VolumeNumber, context: RequestContext): Promise<NodeAnswer> {
    const { images, mayMount } = this.#options;
    if (!mayMount(context.pid)) throw new HoldfastError('ENOENT');
    const { name, policy } = await this.#present(volume, context);
    if (policy.type !== 'block') throw new HoldfastError('ENOENT');
    const root = await this.#inner.lookup(LIST, name, context);
    if (root.node.volume !== volume) throw new HoldfastError('ENOENT');
    images.add(volume, name);
    return { ...root, validMs: 0 };
  }

  async #present(volume: VolumeNumber, { signal }: RequestContext): Promise<VolumeRecord> {
    const { volumes } = this.#options;
    const record = await volumes.getAgain(await volumes.byNumber(volume, signal), signal);
    if (record === undefined) throw new HoldfastError('ENOENT');
    return record;
  }

  async #noteNamed(volume: VolumeNumber, name: string, by: RequestContext): Promise<NodeAnswer> {
    const note = noteOf(await this.#present(volume, by));
    if (note.name !== name) throw new HoldfastError('ENOENT');
    return note;
  }

  getAttributes(node: NodeReference, context: RequestContext): Promise<NodeAnswer> {
    const owner = standsFor(node);
    if (owner === undefined) return this.#inner.getAttributes(node, context);
    if (owner.isNote) return this.#present(owner.volume, context).then(noteOf);
    return Promise.resolve(this.#standIn(owner.volume));
  }

  /** Setting the times of a stand-in says that the volume was unmounted here, and is to go from all other mount namespaces too. */
  readonly setAttributes: FileSystem['setAttributes'] = (node, change, context) => {
    const owner = standsFor(node);
    if (owner === undefined) return this.#inner.setAttributes(node, change, context);
    const { volumes, images, mayMount, dropName } = this.#options;
    const name = images.nameOfOpen(owner.volume) ?? volumes.knownByNumber(owner.volume)?.name;
    const isOfTimes = change.atime !== undefined && !owner.isNote;
    if (!isOfTimes || name === undefined || !mayMount(context.pid))
      return Promise.reject(notAttached());
    dropName(name);
    return Promise.resolve(standIn(owner.volume, 0));
  };

  readonly readDirectory: FileSystem['readDirectory'] = (node, cookie, count, context) => {
    const owner = standsFor(node);
    if (owner !== undefined) return this.#listNote(owner.volume, cookie, context);
    const page = this.#inner.readDirectory(node, cookie, count, context);
    return node.volume === ROOT_VOLUME ? page.then((all) => this.#withStandIns(all)) : page;
  };

  async #listNote(volume: VolumeNumber, cookie: number, by: RequestContext): Promise<ListedPage> {
    if (cookie > 0) return { entries: [], end: true };
    return { entries: [{ ...noteOf(await this.#present(volume, by)), cookie: 1 }], end: true };
  }

  #withStandIns(page: ListedPage): ListedPage {
    return { ...page, entries: page.entries.map((one) => ({ ...one, ...this.#unlessBlock(one) })) };
  }

  readonly create: FileSystem['create'] = (parent, ...rest) =>
    standsFor(parent) ? Promise.reject(notAttached()) : this.#inner.create(parent, ...rest);

  readonly unlink: FileSystem['unlink'] = (parent, ...rest) =>
    standsFor(parent) ? Promise.reject(notAttached()) : this.#inner.unlink(parent, ...rest);

  readonly removeDirectory: FileSystem['removeDirectory'] = (parent, ...rest) =>
    standsFor(parent)
      ? Promise.reject(notAttached())
      : this.#inner.removeDirectory(parent, ...rest);

  readonly open: FileSystem['open'] = async (node, options, context) => {
    if (standsFor(node) !== undefined) {
      if (options.write || options.truncate) throw notAttached();
      return { isAlone: false };
    }
    const opened = await this.#inner.open(node, options, context);
    if (options.write) this.#options.images.count(node.volume, 1);
    return opened;
  };

  readonly reopen: FileSystem['reopen'] = (node, options) => {
    if (standsFor(node) !== undefined) return;
    if (options.write) this.#options.images.count(node.volume, 1);
    this.#inner.reopen(node, options);
  };

  openDirectory(node: NodeReference): void {
    if (standsFor(node) === undefined) this.#inner.openDirectory(node);
  }

  readonly release: FileSystem['release'] = (node, options) => {
    if (standsFor(node) !== undefined) return Promise.resolve();
    const { images, reserve } = this.#options;
    const name = images.nameOfOpen(node.volume);
    if (options.write) images.count(node.volume, -1);
    if (name !== undefined && images.nameOfOpen(node.volume) === undefined) reserve.end(name);
    return this.#inner.release(node, options);
  };

  readonly write: FileSystem['write'] = (node, offset, bytes, options, context) => {
    const { images, reserve } = this.#options;
    const writing = this.#inner.write(node, offset, bytes, options, context);
    const name = images.nameOfOpen(node.volume);
    if (name === undefined || !reserve.has(name)) return writing;
    return writing.catch(async (error: unknown) => {
      if (codeOf(error) !== 'ENOSPC') throw error;
      if (await reserve.write(this.#inner, { name, node }, offset, bytes)) return offset;
      throw error;
    });
  };

  readonly read: FileSystem['read'] = (node, offset, length, context) => {
    const owner = standsFor(node);
    if (owner === undefined) return this.#inner.read(node, offset, length, context);
    return this.#present(owner.volume, context).then((record) => [
      noteOf(record).text.subarray(offset, offset + length),
    ]);
  };
}

function notAttached(): HoldfastError {
  return new HoldfastError('EROFS', 'the block volume is not attached on this host');
}
