/** Makes the replayer's system calls on the mount. The daemon answers them without changing anything. */
import { closeSync, constants, mkdirSync, openSync, rmdirSync, unlinkSync } from 'node:fs';
import { constants as os } from 'node:os';
import { join } from 'node:path';
import { orThrow } from '@holdfast/linux/libc';
import { O_PATH, openByHandle, openInMount, touch } from '@holdfast/linux/open-at';
import { makeNode, renameWith } from '@holdfast/linux/paths';
import { type MountCall, type ReplayerAnswer, type ReplayerPlace, STAGE_NAME } from './calls.ts';

/** FILEID_INO64_GEN of linux/exportfs.h. */
const FUSE_HANDLE_TYPE = 0x81;

/** Ends a call before it is made. */
class Unprepared extends Error {
  readonly answer: ReplayerAnswer;

  constructor(answer: ReplayerAnswer) {
    super();
    this.answer = answer;
  }
}

/**
 * Every call begins at the stage. Only a daemon that knows this process shows it, so no call can reach another file system, or a
 * daemon that would carry it out.
 */
export class MountCalls {
  readonly #mountpoint: string;
  #stage: number | undefined;
  readonly #walked = new Map<string, number>();
  /** The descriptors of the call under way. */
  readonly #opened: number[] = [];

  constructor(mountpoint: string) {
    this.#mountpoint = mountpoint;
  }

  /** Makes one call. */
  make(call: MountCall): ReplayerAnswer {
    try {
      this.#make(call);
      return {};
    } catch (error) {
      if (error instanceof Unprepared) return error.answer;
      return { code: (error as NodeJS.ErrnoException).code ?? 'EIO' };
    } finally {
      for (const descriptor of this.#opened.splice(0)) closeQuietly(descriptor);
    }
  }

  /** Closes all that would keep the file system from being unmounted. */
  release(): void {
    if (this.#stage !== undefined) closeQuietly(this.#stage);
    this.#stage = undefined;
    for (const descriptor of this.#walked.values()) closeQuietly(descriptor);
    this.#walked.clear();
  }

  #make(call: MountCall): unknown {
    switch (call.call) {
      case 'make':
        if (call.isDirectory) return mkdirSync(Buffer.from(this.#pathOf(call.at), 'latin1'));
        return orThrow(makeNode(this.#pathOf(call.at), constants.S_IFREG, 0n));
      case 'remove':
        return (call.isDirectory ? rmdirSync : unlinkSync)(
          Buffer.from(this.#pathOf(call.at), 'latin1'),
        );
      case 'move':
        return orThrow(renameWith(this.#pathOf(call.at), this.#pathOf(call.to), 'noreplace'));
      case 'modify':
        return orThrow(touch(this.#open(call.at, O_PATH), 'modified'));
      case 'attributes':
        return orThrow(touch(this.#open(call.at, O_PATH), 'both'));
      case 'close':
        return this.#open(call.at, constants.O_WRONLY | constants.O_NONBLOCK);
      case 'write': {
        const { O_CREAT, O_EXCL, O_WRONLY } = constants;
        return orThrow(touch(this.#open(call.at, O_CREAT | O_EXCL | O_WRONLY), 'modified'));
      }
      case 'find':
        return this.#open(call.at, O_PATH);
      case 'walk': {
        const flags = O_PATH | constants.O_DIRECTORY;
        const walked = orThrow(openInMount(this.#openStage(), call.path, flags));
        const earlier = this.#walked.get(call.directory);
        if (earlier !== undefined) this.#kept(earlier);
        return this.#walked.set(call.directory, walked);
      }
    }
  }

  #open(place: ReplayerPlace, flags: number): number {
    const directory = this.#directoryOf(place);
    return this.#kept(orThrow(openInMount(directory, place.name, flags | constants.O_NOFOLLOW)));
  }

  #pathOf(place: ReplayerPlace): string {
    return `/proc/self/fd/${this.#directoryOf(place)}/${place.name}`;
  }

  #directoryOf({ directory }: ReplayerPlace): number {
    const stage = this.#openStage();
    if (directory === undefined) return stage;
    const opened = openByHandle(stage, FUSE_HANDLE_TYPE, Buffer.from(directory, 'hex'), O_PATH);
    if (opened >= 0) return this.#kept(opened);
    // Only a handle proves that a walk has led to the directory.
    const walked = opened === -os.errno.EPERM ? this.#walked.get(directory) : undefined;
    if (walked === undefined) throw new Unprepared({ unnamed: directory });
    return walked;
  }

  #openStage(): number {
    try {
      this.#stage ??= openSync(join(this.#mountpoint, STAGE_NAME), constants.O_DIRECTORY);
      return this.#stage;
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      const failure = `${this.#mountpoint} is not mounted, or by another pid namespace (${code})`;
      throw new Unprepared({ failure });
    }
  }

  #kept(descriptor: number): number {
    this.#opened.push(descriptor);
    return descriptor;
  }
}

function closeQuietly(descriptor: number): void {
  try {
    closeSync(descriptor);
  } catch {
    // It is closed all the same, and nothing was written.
  }
}
