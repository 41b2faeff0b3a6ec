/** Decides when to search /proc for watches. The kernel tells a file system nothing of them. */
import {
  CHANGED_NOTICE_MS,
  type NodeReference,
  nodeKey,
  type VolumeNumber,
} from '@holdfast/protocol';
import type { Rounds, Workers } from '@holdfast/runtime';
import { VALID_MS_MAX } from '../kernel/encode.ts';
import { hostMs } from './change-reader.ts';
import { nodeOfHandle } from './file-handle.ts';
import type { ReplayerAnswer, ReplayerCall } from './replayer/calls.ts';

/** Milliseconds after which a search is repeated, for a program that had its answer and was slow to add the watch. */
const AGAIN_MS = 1_000;
/** Milliseconds before a search, and at least between two. */
const PAUSE_MS = 30;
/** Searches of all processes may take this share of a processor, and save up so many milliseconds of it. */
const BUDGET = { share: 0.01, savedMsMax: 400 };
/** Milliseconds between searches for watches that have ended. After as many without a search or a watch, the replayer ends. */
const REST_MS = 30_000;

/** What {@link WatchFinder} works with. */
export interface WatchFinderOptions {
  readonly replayer: { call(call: ReplayerCall): Promise<ReplayerAnswer>; stop(): void };
  readonly workers: Workers;
  /** FileSystem.isCached. */
  readonly isCached: (node: NodeReference) => boolean;
  /** `sinceMs`: a `hostMs` at or before its beginning, and after the last change that came before it, if that is known. */
  readonly onAdded: (node: NodeReference, sinceMs: number) => void;
  readonly onEnded: (node: NodeReference) => void;
}

/** Another host may have changed a volume since the kernel answered a program by itself. */
interface Doubt {
  readonly sinceMs: number;
  /** When it was last renewed. */
  readonly atMs: number;
}

/**
 * A program that adds a watch either asks the mount for the inode's attributes, or finds them cached under a delegation. In the
 * first case its process is searched. In the second nothing can change unnoticed, and all processes are searched when it does.
 */
export class WatchFinder {
  readonly #options: WatchFinderOptions;
  readonly #rounds: Rounds;
  #handles: ReadonlySet<string> = new Set();
  /** When each volume was last asked for something that the kernel may cache. */
  readonly #usedAtMs = new Map<VolumeNumber, number>();
  /** When threads were seen to add a watch, and for which inodes. */
  readonly #threads = new Map<number, number>();
  readonly #adding = new Map<string, number>();
  readonly #doubts = new Map<VolumeNumber, Doubt>();
  /** For the first search of a daemon that has a predecessor. */
  #inherited: { sinceMs: (volume: VolumeNumber) => number; onFound: () => void } | undefined;
  /** When the last search began, and the last one of all processes. */
  #searchedAtMs = -Infinity;
  #sweptAtMs = -Infinity;
  /** From then on the budget allows another of the latter. */
  #affordedAtMs = -Infinity;

  constructor(options: WatchFinderOptions) {
    this.#options = options;
    this.#rounds = options.workers.add('inotify', AGAIN_MS, () => this.#round());
    this.#rounds.start(PAUSE_MS);
  }

  /** Call at once to find the watches that an earlier daemon has served. `sinceMs` says up to when, as a `hostMs`. */
  inherit(sinceMs: (volume: VolumeNumber) => number): Promise<void> {
    return new Promise((onFound) => {
      this.#inherited = { sinceMs, onFound };
    });
  }

  /** The `hostMs` before which no change concerns a watch that is yet to be found. */
  get unsearchedSinceMs(): number {
    const doubts = this.#doubts.values().filter(({ atMs }) => atMs >= this.#sweptAtMs);
    const adding = this.#adding.values().filter((atMs) => atMs >= this.#searchedAtMs);
    return Math.min(hostMs(), ...doubts.map(({ sinceMs }) => sinceMs), ...adding.take(1));
  }

  /** Called when a program gets a name or attributes. */
  used(volume: VolumeNumber): void {
    this.#usedAtMs.set(volume, performance.now());
  }

  /** Called when a thread that adds a watch gets the inode's attributes. */
  adding(node: NodeReference, thread: number): void {
    const nowMs = hostMs();
    this.#threads.set(thread, nowMs);
    this.#adding.getOrInsert(nodeKey(node), nowMs);
    this.#rounds.wakeIn(PAUSE_MS);
  }

  /** Called when other hosts may have changed a volume since a `hostMs`, or will, although its attributes were cached. */
  exposed(volume: VolumeNumber, sinceMs = hostMs() - CHANGED_NOTICE_MS): void {
    const nowMs = hostMs();
    const unusedMs = performance.now() - (this.#usedAtMs.get(volume) ?? -Infinity);
    const mayBeUnknown = nowMs - unusedMs + VALID_MS_MAX + AGAIN_MS > this.#sweptAtMs;
    if (!mayBeUnknown || unusedMs === Infinity) return;
    const known = this.#doubts.get(volume);
    const isOpen = known !== undefined && known.atMs >= this.#sweptAtMs;
    this.#doubts.set(volume, { sinceMs: isOpen ? known.sinceMs : sinceMs, atMs: nowMs });
    this.#rounds.wakeIn(PAUSE_MS);
  }

  /** Ends the searches. */
  stop(): void {
    void this.#rounds.stop();
  }

  async #round(): Promise<number> {
    const nowMs = hostMs();
    if (nowMs >= this.#sweepDueMs()) await this.#search(undefined, nowMs);
    else if (nowMs >= dueMs(this.#threads.values(), this.#searchedAtMs))
      await this.#search([...this.#threads.keys()], nowMs);
    const nextMs = Math.min(this.#sweepDueMs(), dueMs(this.#threads.values(), this.#searchedAtMs));
    if (nextMs < Infinity) return Math.max(PAUSE_MS, nextMs - hostMs());
    if (nowMs - this.#searchedAtMs < REST_MS) return REST_MS;
    this.#options.replayer.stop();
    return 100 * REST_MS;
  }

  #sweepDueMs(): number {
    if (this.#inherited !== undefined) return -Infinity;
    const doubts = this.#doubts.values().map(({ atMs }) => atMs);
    const routineMs = this.#handles.size > 0 ? Math.max(this.#sweptAtMs, 0) + REST_MS : Infinity;
    return Math.max(this.#affordedAtMs, Math.min(routineMs, dueMs(doubts, this.#sweptAtMs)));
  }

  async #search(threads: number[] | undefined, beganMs: number): Promise<void> {
    const { replayer, onAdded, onEnded } = this.#options;
    const { handles, costMs = 0 } = await replayer.call({
      call: 'watches',
      ...(threads && { threads }),
    });
    const [before, now] = [this.#handles, handles === undefined ? this.#handles : new Set(handles)];
    this.#handles = now;
    if (now !== before) {
      for (const handle of before.difference(now)) onEnded(nodeOfHandle(handle));
      for (const node of now.difference(before).values().map(nodeOfHandle))
        onAdded(node, this.#sinceOf(node));
    }
    this.#searchedAtMs = beganMs;
    const isOver = (atMs: number): boolean => atMs + AGAIN_MS <= beganMs;
    for (const [thread, atMs] of this.#threads) if (isOver(atMs)) this.#threads.delete(thread);
    for (const [key, atMs] of this.#adding) if (isOver(atMs)) this.#adding.delete(key);
    if (threads !== undefined) return;
    this.#inherited?.onFound();
    this.#inherited = undefined;
    this.#sweptAtMs = beganMs;
    const fromMs = Math.max(this.#affordedAtMs, beganMs - BUDGET.savedMsMax / BUDGET.share);
    this.#affordedAtMs = fromMs + costMs / BUDGET.share;
    for (const [volume, { atMs }] of this.#doubts) if (isOver(atMs)) this.#doubts.delete(volume);
  }

  #sinceOf(node: NodeReference): number {
    const doubt = this.#doubts.get(node.volume);
    // After the last search, only a new delegation lets a watch be added unseen, and nothing has changed under that.
    const isRelevant = doubt && (doubt.atMs >= this.#sweptAtMs || !this.#options.isCached(node));
    const unseenMs = isRelevant ? doubt.sinceMs : hostMs();
    return this.#inherited?.sinceMs(node.volume) ?? this.#adding.get(nodeKey(node)) ?? unseenMs;
  }
}

/** When events of these times call for a search: at once after each, and again later. */
function dueMs(times: IteratorObject<number>, lastMs: number): number {
  return times.reduce(
    (due, atMs) => Math.min(due, atMs >= lastMs ? atMs : atMs + AGAIN_MS),
    Infinity,
  );
}
