/** Releases locks of programs that have ended, and tries again while the cluster cannot be reached. */
import {
  type FileSystem,
  HoldfastError,
  type LockFamily,
  type NodeReference,
} from '@holdfast/protocol';
import { LineJournal } from '../restart/line-journal.ts';

/** Milliseconds between retries of a release. */
const AGAIN_MS = 5_000;

/** All locks of one family that an owner had on a file. */
interface LocksOfOwner {
  readonly node: NodeReference;
  readonly family: LockFamily;
  readonly owner: string;
}

/**
 * Releases locks whose holders are gone. The kernel reports a close only once, and a leftover lock blocks everybody for as long
 * as this mount lives. So a release that fails in an outage is deferred, journalled for the next daemon, and retried.
 */
export class DeferredRelease {
  readonly #fileSystem: Pick<FileSystem, 'releaseLocks'>;
  readonly #left = new Map<string, LocksOfOwner>();
  readonly #sending = new Map<string, Promise<void>>();
  readonly #journal: LineJournal | undefined;
  #timer: NodeJS.Timeout | undefined;
  #isClosed = false;
  /** How many releases were deferred. */
  #deferrals = 0;

  /** Loads and continues the journal at `path`, like OpenHandles. */
  constructor(fileSystem: Pick<FileSystem, 'releaseLocks'>, path?: string) {
    this.#fileSystem = fileSystem;
    if (path === undefined) return;
    this.#journal = new LineJournal(path, () => [...this.#left.keys()].map((key) => `+${key}`));
    for (const line of this.#journal.load()) this.#apply(line);
    this.#journal.begin();
    this.#tryLater();
  }

  /** Releases an owner's locks. Resolves when the cluster has the release, or when it has been deferred. */
  async giveUp(ended: LocksOfOwner): Promise<void> {
    try {
      await this.#send(ended);
    } catch (error) {
      if (!(error instanceof HoldfastError)) throw error;
      const key = keyOf(ended);
      this.#deferrals += 1;
      this.#left.set(key, ended);
      this.#journal?.append(`+${key}`);
      this.#tryLater();
    }
  }

  /**
   * Sends an owner's deferred release. Must be called before it locks again, or the release would end the new locks too. The
   * kernel may also have reused the owner's id for another process or open file. Throws while the outage lasts.
   */
  async settled(node: NodeReference, owner: string): Promise<void> {
    if (this.#left.size === 0) return;
    const ended = this.#left.get(keyOf({ node, family: 'posix', owner }));
    if (ended !== undefined) await this.#finish(ended);
  }

  /**
   * Runs `lock` after {@link settled}. A release that is deferred meanwhile would end the new lock later. So then both
   * steps are repeated.
   */
  async locking(node: NodeReference, owner: string, lock: () => Promise<void>): Promise<void> {
    for (let seen = -1; seen !== this.#deferrals;) {
      seen = this.#deferrals;
      await this.settled(node, owner);
      await lock();
    }
  }

  /** Resolves when the cluster has all releases of this file's locks that were deferred. Throws in an outage. */
  async allSettled({ volume, ino }: NodeReference): Promise<void> {
    for (const ended of this.#left.values())
      if (ended.node.volume === volume && ended.node.ino === ino) await this.#finish(ended);
  }

  /** Stops the retries. The next daemon takes over the remaining releases. */
  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
    this.#journal?.close();
  }

  /** A refusal counts as success: the session, the file or its volume has ended, and the locks with it. */
  async #send({ node, family, owner }: LocksOfOwner): Promise<void> {
    try {
      await this.#fileSystem.releaseLocks(node, family, owner);
    } catch (error) {
      if (!(error instanceof HoldfastError)) throw error;
      // ENOSPC is no verdict on the release: it is about unsent changes before it, or the leader's log.
      if (error.code === 'ENOSPC') throw error;
      if (error.kind !== 'refusal' && error.code !== 'UNKNOWN_OUTCOME') throw error;
    }
  }

  /** Sends one attempt at a time, because a second one could arrive after the owner has locked again. */
  #finish(ended: LocksOfOwner): Promise<void> {
    const key = keyOf(ended);
    const send = async (): Promise<void> => {
      await this.#send(ended);
      if (this.#left.delete(key)) this.#journal?.retract(`-${key}`);
    };
    const sending = this.#sending.get(key) ?? send().finally(() => this.#sending.delete(key));
    this.#sending.set(key, sending);
    return sending;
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

  /** Sends the releases one by one: if the first meets an outage, the others would too. */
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
