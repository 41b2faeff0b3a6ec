/** What a daemon leaves to the next one of its inotify watches. The watches themselves are found again in /proc. */
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import type { VolumeNumber } from '@holdfast/protocol';
import type { WatchProgress } from './watched-volume.ts';

interface Saved {
  /** The pids of replayers that may still have a request in the kernel. */
  replayers: readonly number[];
  volumes: Record<number, WatchProgress>;
  /** After an orderly end: see `stopped`. */
  stoppedAtMs?: number;
}

/** A small file, which is replaced as a whole. Without a path it keeps nothing. Its methods throw the errors of a full disk. */
export class WatchJournal {
  /** As the earlier daemon has left it. */
  readonly earlier: Readonly<Saved>;
  readonly #path: string | undefined;
  readonly #saved: Saved;

  constructor(path: string | undefined) {
    this.#path = path;
    this.earlier = load(path);
    this.#saved = { replayers: this.earlier.replayers, volumes: { ...this.earlier.volumes } };
  }

  /** See ReplayerProcessOptions.keep. */
  keepReplayers(replayers: readonly number[]): void {
    this.#saved.replayers = replayers;
    this.#write();
  }

  /** What was last kept for a volume, by this daemon or an earlier one. */
  progressOf(volume: VolumeNumber): WatchProgress | undefined {
    return this.#saved.volumes[volume];
  }

  /** Keeps where the next daemon is to go on. */
  keepProgress(volume: VolumeNumber, progress: WatchProgress): void {
    this.#saved.volumes[volume] = progress;
    this.#write();
  }

  /** Forgets the volumes that are no longer watched. */
  keepOnly(watched: ReadonlyMap<number, unknown>): void {
    const kept = Object.entries(this.#saved.volumes).filter(([volume]) =>
      watched.has(Number(volume)),
    );
    this.#saved.volumes = Object.fromEntries(kept);
    this.#write();
  }

  /** Notes the end of this daemon. It has found all watches that were added before `atMs`. */
  stopped(atMs: number): void {
    this.#saved.stoppedAtMs = atMs;
    this.#write();
  }

  #write(): void {
    if (this.#path === undefined) return;
    writeFileSync(`${this.#path}.new`, JSON.stringify(this.#saved), { mode: 0o600 });
    renameSync(`${this.#path}.new`, this.#path);
  }
}

function load(path: string | undefined): Saved {
  try {
    if (path !== undefined) return JSON.parse(readFileSync(path, 'utf8')) as Saved;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
  }
  return { replayers: [], volumes: {} };
}
