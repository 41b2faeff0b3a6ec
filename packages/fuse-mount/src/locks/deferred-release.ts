/** Releases locks of programs that have ended, and tries again while the cluster cannot be reached. */
import {
  type FileSystem,
  HoldfastError,
  type LockFamily,
  type NodeReference,
} from '@holdfast/protocol';
import { LineJournal } from '../restart/line-journal.ts';

/** Milliseconds between tries to tell the cluster. */
const AGAIN_MS = 5_000;

/** All locks of one family that an owner had on a file. */
interface LocksOfOwner {
  readonly node: NodeReference;
  readonly family: LockFamily;
  readonly owner: string;
}

/**
 * Gives up locks whose holders are gone. The kernel tells of a close once only, and a lock that stays
 * is in everybody's way for as long as this mount lives. So what the cluster could not be told of in an
 * outage is kept, in a journal for the next daemon too, and told later.
 */
export class DeferredRelease {
  readonly #fileSystem: Pick<FileSystem, 'releaseLocks'>;
  readonly #left = new Map<string, LocksOfOwner>();
  readonly #telling = new Map<string, Promise<void>>();
  readonly #journal: LineJournal | undefined;
  #timer: NodeJS.Timeout | undefined;
  #isClosed = false;
  /** How many releases were put off. */
  #putOff = 0;

  /** As for OpenHandles. */
  constructor(fileSystem: Pick<FileSystem, 'releaseLocks'>, path?: string) {
    this.#fileSystem = fileSystem;
    if (path === undefined) return;
    this.#journal = new LineJournal(path, () => [...this.#left.keys()].map((key) => `+${key}`));
    for (const line of this.#journal.load()) this.#apply(line);
    this.#journal.begin();
    this.#tryLater();
  }

  /** Resolves when the cluster knows, or when it will be told later. */
  async giveUp(ended: LocksOfOwner): Promise<void> {
    try {
      await this.#tell(ended);
    } catch (error) {
      if (!(error instanceof HoldfastError)) throw error;
      const key = keyOf(ended);
      this.#putOff += 1;
      this.#left.set(key, ended);
      this.#journal?.append(`+${key}`);
      this.#tryLater();
    }
  }

  /**
   * To be called before an owner locks again, or the new locks would end with the old ones. The kernel may also have
   * given its name to another process or open file. Throws the outage that keeps them.
   */
  async settled(node: NodeReference, owner: string): Promise<void> {
    if (this.#left.size === 0) return;
    const ended = this.#left.get(keyOf({ node, family: 'posix', owner }));
    if (ended !== undefined) await this.#finish(ended);
  }

  /**
   * Runs `lock` after {@link settled}. A release that is put off meanwhile would end the new lock later. So then both
   * steps are repeated.
   */
  async locking(node: NodeReference, owner: string, lock: () => Promise<void>): Promise<void> {
    for (let seen = -1; seen !== this.#putOff; ) {
      seen = this.#putOff;
      await this.settled(node, owner);
      await lock();
    }
  }

  /** Resolves when the cluster has all releases of this file's locks that were put off. Throws in an outage. */
  async allSettled({ volume, ino }: NodeReference): Promise<void> {
    for (const ended of this.#left.values())
      if (ended.node.volume === volume && ended.node.ino === ino) await this.#finish(ended);
  }

  /** Ends the tries; what is left is the next daemon's. */
  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
    this.#journal?.close();
  }

  /** The session, the file or its volume may have ended, and the locks with them: then all is well, too. */
  async #tell({ node, family, owner }: LocksOfOwner): Promise<void> {
    try {
      await this.#fileSystem.releaseLocks(node, family, owner);
    } catch (error) {
      if (!(error instanceof HoldfastError)) throw error;
      // ENOSPC is no verdict on the release: it is about unsent changes before it, or the leader's log.
      if (error.code === 'ENOSPC') throw error;
      if (error.kind !== 'refusal' && error.code !== 'UNKNOWN_OUTCOME') throw error;
    }
  }

  /** One try at a time: a second one could arrive after the owner has locked again. */
  #finish(ended: LocksOfOwner): Promise<void> {
    const key = keyOf(ended);
    const tell = async (): Promise<void> => {
      await this.#tell(ended);
      if (this.#left.delete(key)) this.#journal?.retract(`-${key}`);
    };
    const telling = this.#telling.get(key) ?? tell().finally(() => this.#telling.delete(key));
    this.#telling.set(key, telling);
    return telling;
  }

  #tryLater(): void {
    if (this.#timer !== undefined || this.#left.size === 0 || this.#isClosed) return;
    this.#timer = setTimeout(() => {
      void this.#tryAll().then(() => {
        this.#timer = undefined;
        this.#tryLater();
      });
    }, AGAIN_MS);
    this.#timer.unref();
  }

  async #tryAll(): Promise<void> {
    const volumes = new Set(this.#left.values().map(({ node }) => node.volume));
    await Promise.all([...volumes].map((volume) => this.#tryVolume(volume)));
  }

  /** One after the other: in an outage the first tells of all. */
  async #tryVolume(volume: NodeReference['volume']): Promise<void> {
    try {
      for (const ended of this.#left.values())
        if (ended.node.volume === volume) await this.#finish(ended);
    } catch (error) {
      if (!(error instanceof HoldfastError)) throw error;
    }
  }

  #apply(line: string): void {
    const match = /^([+-])((\d+) (\d+) (posix|flock|open) (\d+))$/.exec(line);
    if (match === null) {
      const message = `'${line.slice(0, 40)}' is not a line of a journal of ended locks; unmount and mount again`;
      throw new HoldfastError('CORRUPT', message);
    }
    const [, sign, key = '', volume, ino, family, owner = ''] = match;
    const node = { volume: Number(volume), ino: Number(ino) } as NodeReference;
    if (sign === '-') this.#left.delete(key);
    else this.#left.set(key, { node, family: family as LockFamily, owner });
  }
}

function keyOf({ node, family, owner }: LocksOfOwner): string {
  return `${node.volume} ${node.ino} ${family} ${owner}`;
}
