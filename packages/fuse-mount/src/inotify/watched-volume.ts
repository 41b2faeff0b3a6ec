/** Follows one volume for as long as programs on this host watch something in it. */
import { type Attributes, codeOf, type InodeNumber, type VolumeNumber } from '@holdfast/protocol';
import type { Rounds, Workers } from '@holdfast/runtime';
import { announceInode } from './announce-inodes.ts';
import { NameAnnouncer } from './announce-names.ts';
import { ChangeReader, hostMs } from './change-reader.ts';
import { OpenWriters, type SavedWriters } from './open-writers.ts';
import { type ReplayParts, ReplayRound } from './replay.ts';
import { keyOf, type Watch, WatchedFiles } from './watched-files.ts';

/** Milliseconds from a change to the round that announces it. What follows at once, such as a rename, is seen together with it. */
const GATHER_MS = 60;
/** Milliseconds between questions whether written files are closed: as long as it has been quiet, within these bounds. */
const CLOSE_CHECK_MS = { min: 200, max: 1_000 };
const RETRY_MS = 500;
/** Milliseconds between looks at a volume that was removed. It may come back from the trash. */
const GONE_MS = 2_000;
const IDLE_MS = 3_600_000;
/** Names, and inodes, in one round. With the other ends of renames and the directories, a round stays within WATCH_ITEMS_MAX. */
const ROUND_ITEMS = 100;
/** No more changes are read while so many are pending. If the shard forgets them meanwhile, listings are compared. */
const PENDING_MAX = 65_536;

/** Where the next daemon goes on. */
export interface WatchProgress {
  /** All changes before this `hostMs` are announced. */
  readonly sinceMs: number;
  readonly writers: SavedWriters;
}

/** What {@link WatchedVolume} works with. */
export interface WatchedVolumeOptions extends ReplayParts {
  readonly volume: VolumeNumber;
  readonly workers: Workers;
  /** Of an earlier daemon. */
  readonly writers: SavedWriters | undefined;
  readonly onProgress: (progress: WatchProgress) => void;
}

/** Each round reads the changes, and announces the oldest that are pending. */
export class WatchedVolume {
  readonly files = new WatchedFiles();
  readonly #options: WatchedVolumeOptions;
  readonly #writers: OpenWriters;
  readonly #reader: ChangeReader;
  readonly #rounds: Rounds;
  #added: Watch[] = [];
  #replay: ReplayRound | undefined;
  #isWaiting = false;
  #changedAtMs = 0;
  #isSaved = false;

  constructor(options: WatchedVolumeOptions) {
    this.#options = options;
    this.#writers = new OpenWriters(options.writers);
    this.#reader = new ChangeReader(options.volume, options.source, this.files, this.#writers);
    this.#rounds = options.workers.add('inotify', RETRY_MS, (signal) => this.#round(signal));
    this.#rounds.start(1);
  }

  /** Begins to announce what has been done to an inode since a `hostMs`. */
  watch(ino: InodeNumber, sinceMs: number): void {
    const watch = { ino, sinceMs, isNew: true, pendingNames: 0 };
    this.files.watches.set(ino, watch);
    this.#added.push(watch);
    this.#rounds.wake();
  }

  /** Called with attributes that a program gets. The replayer must not give the kernel older ones. */
  answered(attributes: Attributes): void {
    this.#replay?.learn(attributes);
  }

  /** Ends the rounds. */
  stop(): void {
    void this.#rounds.stop();
  }

  async #round(signal: AbortSignal): Promise<number> {
    try {
      if (this.#pending < PENDING_MAX) await this.#read();
    } catch (error) {
      if (codeOf(error) !== 'ENOENT' && codeOf(error) !== 'ESTALE') throw error;
      return GONE_MS;
    }
    if (signal.aborted) return 0;
    const { volume, source } = this.#options;
    this.#writers.ask(
      (writer, inos) => source.ask(volume, { view: 'open-for-writing', writer, inos }),
      () => this.#rounds.wake(GATHER_MS),
    );
    const beganMs = performance.now();
    if (this.#pending > 0) await this.#announce();
    // A burst leaves half of the time to this host's programs.
    if (this.#pending > 0) return performance.now() - beganMs;
    if (!this.#isSaved && this.#added.length === 0) {
      this.#options.onProgress({ sinceMs: this.#reader.readAtMs, writers: this.#writers.saved });
      this.#isSaved = true;
    }
    if (!this.#isWaiting) void this.#wait(signal);
    if (this.#writers.isEmpty) return IDLE_MS;
    const { min, max } = CLOSE_CHECK_MS;
    return Math.min(max, Math.max(min, hostMs() - this.#changedAtMs));
  }

  get #pending(): number {
    return this.files.pendingNames.size + this.files.pendingInodes.size;
  }

  async #read(): Promise<void> {
    const added = [...this.#added];
    const hasChanged = await this.#reader.read(added);
    this.#added = this.#added.slice(added.length);
    if (hasChanged) this.#changedAtMs = hostMs();
    if (hasChanged || this.#pending > 0) this.#isSaved = false;
  }

  /** Has a round follow the next change. After a failure the round finds out what is wrong. */
  async #wait(signal: AbortSignal): Promise<void> {
    this.#isWaiting = true;
    try {
      while (!signal.aborted && !(await this.#reader.waitForChange()));
      this.#rounds.wakeIn(GATHER_MS);
    } catch {
      this.#rounds.wakeIn(RETRY_MS);
    } finally {
      this.#isWaiting = false;
    }
  }

  async #announce(): Promise<void> {
    const { files } = this;
    const { volume, source } = this.#options;
    const names = files.nextNames(ROUND_ITEMS);
    const inodes = files.pendingInodes.values().take(ROUND_ITEMS).toArray();
    const places = [...names, ...names.flatMap(({ wentTo }) => wentTo ?? [])];
    const entries = inodes.flatMap(({ ino }) => files.entriesOf(ino).slice(0, 2));
    const parents = new Set([...places, ...entries].map(({ parent }) => parent));
    const inos = [...inodes.map(({ ino }) => ino), ...parents];
    const replay = new ReplayRound(this.#options, volume);
    this.#replay = replay;
    try {
      const wanted = places.map(({ parent, name }) => ({ parent, name }));
      const found = await source.ask(volume, { view: 'peek', names: wanted, inos });
      for (const attributes of [...found.names, ...found.inos])
        if (attributes) replay.learn(attributes);
      for (const [index, ino] of inos.entries())
        if (found.inos[index] === null && parents.has(ino))
          replay.learnRemoved({ ino, kind: 'directory' });
      const present = new Map(
        places.map((at, index) => [keyOf(at), found.names[index] ?? undefined]),
      );
      await new NameAnnouncer({ files, replay, writers: this.#writers, present }).announce(names);
      for (const [index, inode] of inodes.entries())
        await announceInode(files, replay, inode, found.inos[index] ?? undefined);
    } finally {
      this.#replay = undefined;
      await replay.end();
    }
  }
}
