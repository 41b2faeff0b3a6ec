/** Gives the name at which Docker looks for the driver to one of two sockets, which may come and go in any order. */
import { linkSync, renameSync, rmSync, statSync } from 'node:fs';
import { type Rounds, Workers } from '@holdfast/runtime';
import { claimSocket, isServed } from '@holdfast/runtime/claim-socket';

/** Milliseconds between two looks who has the name. An engine that finds nobody there tries again after 1 s. */
const LOOK_MS = 1_000;

/** The paths of {@link SocketName}, all on one file system. */
export interface SocketPaths {
  /** Docker's: a hard link to one of the other two. */
  readonly name: string;
  /** It has the name whenever it is served. */
  readonly lasting: string;
  readonly front: string;
}

/** The claim of one of the two sockets, which listens by now. */
export class SocketName {
  readonly #paths: SocketPaths;
  readonly #own: string;
  #looks: Rounds | undefined;

  constructor(paths: SocketPaths, own: 'lasting' | 'front') {
    this.#paths = paths;
    this.#own = paths[own];
  }

  /** Takes the name if it is due. PORT_IN_USE when a third one serves it, BAD_CONFIG. */
  async take(): Promise<void> {
    const { name, lasting, front } = this.#paths;
    if (isSame(name, this.#own)) return;
    if (isSame(name, lasting) && (await isServed(lasting))) return;
    if (!isSame(name, front)) await claimSocket(name);
    const next = `${this.#own}.next`;
    rmSync(next, { force: true });
    linkSync(this.#own, next);
    renameSync(next, name);
  }

  /** Takes it from now on whenever it is due, and `isWanted`. */
  keep(isWanted: () => boolean = () => true): void {
    // No backoff: an engine may be waiting.
    this.#looks = new Workers().add('socket-name', LOOK_MS, async (_, failed) => {
      if (isWanted()) await this.take().catch(failed);
      return LOOK_MS;
    });
    this.#looks.start();
  }

  /** To be called before the socket is closed: a name that nobody serves holds the engine up. */
  giveUp(): void {
    void this.#looks?.stop();
    if (isSame(this.#paths.name, this.#own)) rmSync(this.#paths.name, { force: true });
  }
}

function isSame(one: string, other: string): boolean {
  const [first, second] = [one, other].map((path) => statSync(path, { throwIfNoEntry: false }));
  return first !== undefined && first.ino === second?.ino;
}
