/** Raises inotify events for the changes of other hosts: docs/internals/inotify.md. */
import {
  type NodeAnswer,
  type NodeReference,
  ROOT_VOLUME,
  SNAPSHOT_NUMBERS_FROM,
  SNAPSHOTS_INODE,
  type VolumeNumber,
} from '@holdfast/protocol';
import type { Workers } from '@holdfast/runtime';
import type { RequestBody } from '../kernel/requests.ts';
import type { KernelName } from '../quirks/moved-directories.ts';
import type { PendingRequest } from '../server/pending-request.ts';
import { hostMs } from './change-reader.ts';
import type { ChangeSource } from './change-source.ts';
import type { KernelState } from './kernel-state.ts';
import type { NamedInode } from './name-events.ts';
import {
  KEEPS_NAME,
  ReplayerAnswers,
  type ReplayerReply,
  type Script,
} from './replayer/replayer-answers.ts';
import { ReplayerProcess } from './replayer/replayer-process.ts';
import { WatchFinder } from './watch-finder.ts';
import { WatchJournal } from './watch-journal.ts';
import type { WatchedFiles } from './watched-files.ts';
import { WatchedVolume } from './watched-volume.ts';
import { isAddingWatch, mayHoldName } from './watching-calls.ts';

/** Milliseconds from the death of a daemon to the start of the next, at most, besides the keeper's backoff. */
const RESTART_MS = 1_000;

/** What {@link Watches} works with. */
export interface WatchesOptions {
  readonly source: ChangeSource;
  readonly workers: Workers;
  readonly mountpoint: string;
  /** major:minor */
  readonly device: string;
  readonly state: KernelState;
  /** A file for the next daemon. */
  readonly journal: string | undefined;
  /** If an earlier daemon has served this mount: see MountServerOptions. */
  readonly backoffMs: number | undefined;
  readonly onProblem: (event: string, fields: Readonly<Record<string, unknown>>) => void;
}

/** The inotify watches on one mount. The handlers tell it what programs find and change. */
export class Watches {
  readonly #options: WatchesOptions;
  readonly #journal: WatchJournal;
  readonly #replayer: ReplayerProcess<Script>;
  readonly #answers: ReplayerAnswers;
  readonly #finder: WatchFinder;
  readonly #volumes = new Map<VolumeNumber, WatchedVolume>();

  constructor(options: WatchesOptions) {
    const { workers, state, backoffMs } = options;
    this.#options = options;
    this.#journal = new WatchJournal(options.journal);
    const { earlier } = this.#journal;
    const keep = (pids: readonly number[]): void => this.#journal.keepReplayers(pids);
    this.#replayer = new ReplayerProcess({ ...options, earlier: earlier.replayers, keep });
    this.#answers = new ReplayerAnswers(options.state);
    this.#finder = new WatchFinder({
      replayer: this.#replayer,
      workers,
      isCached: (node) => state.fileSystem.isCached(node),
      onAdded: (node, sinceMs) => this.#add(node, sinceMs),
      onEnded: (node) => this.#end(node),
    });
    if (backoffMs === undefined) return;
    const endedMs = earlier.stoppedAtMs ?? hostMs() - performance.now() - backoffMs - RESTART_MS;
    void this.#finder
      .inherit((volume) => earlier.volumes[volume]?.sinceMs ?? endedMs)
      .then(() => this.#keep(() => this.#journal.keepOnly(this.#volumes)));
  }

  /** The reply to a request of the replayer. Undefined for all that the handlers are to answer. */
  answerReplayer(
    body: RequestBody,
    request: PendingRequest,
  ): ReplayerReply | Promise<ReplayerReply> | undefined {
    const role = this.#replayer.roleOf(request.pid);
    if (role === undefined || isOfKernel(body)) return undefined;
    if (role === 'former') return KEEPS_NAME;
    try {
      return this.#answers.answer(body, request, this.#replayer.context);
    } catch (error) {
      this.#options.onProblem('request.failed', { op: body.op, error });
      return KEEPS_NAME;
    }
  }

  /** Call when a program asks for attributes, and call the result before it gets them. */
  askedForAttributes({ node, pid }: PendingRequest): (() => void) | undefined {
    const { fileSystem } = this.#options.state;
    if (!canChange(node) || fileSystem.isCached(node)) return undefined;
    if (fileSystem.delegationEpochOf(node) !== undefined) return undefined;
    let isAdding: boolean | undefined;
    // While the shard is being asked, this costs the program no time.
    const meanwhile = setImmediate(() => {
      isAdding = isAddingWatch(pid);
    });
    return () => {
      clearImmediate(meanwhile);
      if ((isAdding ?? isAddingWatch(pid)) !== false) this.#finder.adding(node, pid);
    };
  }

  /** Called with all attributes that programs get. */
  answered({ node, attributes }: NodeAnswer): void {
    this.#finder.used(node.volume);
    this.#volumes.get(node.volume)?.answered(attributes);
  }

  /** See WatchFinder.exposed. */
  exposed(volume: VolumeNumber, sinceMs?: number): void {
    this.#finder.exposed(volume, sinceMs);
  }

  /**
   * Called with the outcome of a lookup. Returns a promise if watchers are yet to hear of it. The reply must then wait for that,
   * and not be cached, so that each program that goes this way is seen.
   */
  lookedUp(request: PendingRequest, name: string, answer?: NodeAnswer): Promise<void> | undefined {
    const files = this.#filesAt(request.node);
    if (files === undefined) return undefined;
    const [at, inode] = [{ parent: request.node.ino, name }, answer?.attributes];
    if (!isInVolume(request.node, answer) || !files.isEarly(at, inode)) return undefined;
    const mayHold = inode !== undefined && this.#replayer.roleOf(request.pid) === undefined;
    return Promise.resolve(mayHold && mayHoldName(request.pid)).then((isHeld) =>
      files.foundEarly(at, inode, isHeld),
    );
  }

  /** Called for each entry of a listing. Returns true if watchers are yet to hear of it: the kernel must get only its name. */
  listed(directory: NodeReference, entry: NodeAnswer & { readonly name: string }): boolean {
    const files = this.#filesAt(directory);
    if (files === undefined || !isInVolume(directory, entry)) return false;
    const at = { parent: directory.ino, name: entry.name };
    const isEarly = files.isEarly(at, entry.attributes);
    if (isEarly) files.foundEarly(at, entry.attributes, false);
    return isEarly;
  }

  /** Called when a program on this host has made a name, or without `inode` has removed it. */
  changedHere({ parent, name }: KernelName, inode?: NamedInode): void {
    this.#filesAt(parent)?.changedHere({ parent: parent.ino, name }, inode);
  }

  /** Ends the replayer and all work. */
  stop(): void {
    this.#finder.stop();
    for (const volume of this.#volumes.values()) volume.stop();
    this.#replayer.close();
    this.#keep(() => this.#journal.stopped(this.#finder.unsearchedSinceMs));
  }

  #filesAt({ volume, ino }: NodeReference): WatchedFiles | undefined {
    const files = this.#volumes.get(volume)?.files;
    return files?.watches.has(ino) ? files : undefined;
  }

  #add(node: NodeReference, sinceMs: number): void {
    if (!canChange(node)) return;
    const { volume } = node;
    const start = (): WatchedVolume =>
      new WatchedVolume({
        ...this.#options,
        volume,
        replayer: this.#replayer,
        writers: this.#journal.progressOf(volume)?.writers,
        onProgress: (progress) => this.#keep(() => this.#journal.keepProgress(volume, progress)),
      });
    this.#volumes.getOrInsertComputed(volume, start).watch(node.ino, sinceMs);
  }

  #end({ volume, ino }: NodeReference): void {
    const files = this.#volumes.get(volume)?.files;
    files?.unwatch(ino);
    if (files?.watches.size !== 0) return;
    this.#volumes.get(volume)?.stop();
    this.#volumes.delete(volume);
    this.#keep(() => this.#journal.keepOnly(this.#volumes));
  }

  /** Without this, the next daemon repeats some events. */
  #keep(write: () => void): void {
    try {
      write();
    } catch (error) {
      this.#options.onProblem('watches.not-noted', { error });
    }
  }
}

/** Whether the kernel sends a request on its own account, in whichever thread: it must be carried out. */
function isOfKernel({ op }: RequestBody): boolean {
  return op === 'write' || op === 'release' || op === 'releasedir';
}

/** Whether other hosts change an inode by the commands of a volume. */
function canChange({ volume, ino }: NodeReference): boolean {
  return volume !== ROOT_VOLUME && volume < SNAPSHOT_NUMBERS_FROM && ino !== SNAPSHOTS_INODE;
}

/** `.snapshots` is in no listing. */
function isInVolume(directory: NodeReference, answer: NodeAnswer | undefined): boolean {
  return (
    answer === undefined || (answer.node.volume === directory.volume && canChange(answer.node))
  );
}
