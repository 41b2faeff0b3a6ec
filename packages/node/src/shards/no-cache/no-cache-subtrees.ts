/** Makes hosts stop caching the subtrees that they contend for, and resume when contention ends. */
import { inodeNamed, noCacheSubtreesOf, positionOf, type StateReader } from '@holdfast/metadata';
import {
  type BatchStep,
  BESIDE_DELEGATION,
  type Command,
  HoldfastError,
  type InodeNumber,
  LIMITS,
  mayBeSentLater,
  type Operation,
  placeOf,
  type SessionId,
  type View,
  type VolumeNumber,
} from '@holdfast/protocol';
import { LRUCache } from 'lru-cache';
import { HotSet } from '../delegations/hot-set.ts';
import { BUSY_STEPS } from '../delegations/recent-writers.ts';
import { Contention, IN_A_ROW_MAX, WINDOW_MS } from './contention.ts';

/** The most volumes that are tracked; the least recently used is evicted. */
const VOLUMES_MAX = 256;

/** What {@link NoCacheSubtrees} works with. */
export interface NoCacheSubtreesOptions {
  readonly state: StateReader;
  /** Applies an internal operation, after the recalls that it needs. */
  readonly run: (volume: VolumeNumber, operation: Operation) => Promise<unknown>;
  /** Milliseconds of a monotonic clock. */
  readonly nowMs: () => number;
}

interface Watched {
  readonly contention: Contention;
  readonly steady: HotSet;
  changedAtMs: number;
  /**
   * An operation is in progress. One at a time is enough: each stop costs all hosts their caches.
   */
  isBusy: boolean;
}

/** Acts only when a session uses the volume. No-cache subtrees in an idle volume cost nothing. */
export class NoCacheSubtrees {
  readonly #options: NoCacheSubtreesOptions;
  readonly #volumes = new LRUCache<VolumeNumber, Watched>({ max: VOLUMES_MAX });

  constructor(options: NoCacheSubtreesOptions) {
    this.#options = options;
  }

  /** Call for each query of a session. */
  looked(volume: VolumeNumber, session: SessionId, view: View): void {
    const ino = placeOf(view);
    if (ino === undefined || view.at !== undefined) return;
    const { state, nowMs } = this.#options;
    const isChanged = nowMs() - (this.#volumes.peek(volume)?.changedAtMs ?? -Infinity) < WINDOW_MS;
    if (!isChanged && noCacheSubtreesOf(state, volume).length === 0) return;
    const position = positionOf(state, volume, ino);
    const watched = this.#reviewed(volume);
    if (position === undefined) return;
    watched.contention.looked(session, position);
    const found = view.view === 'lookup' ? inodeNamed(state, volume, view) : undefined;
    watched.steady.looked(session, [found ?? ino, ino, ...position.above]);
  }

  /** Call when a command arrives. Returns its places in the hot set, which should be delegated. */
  changed(command: Command): readonly InodeNumber[] {
    const { volume, session, operation } = command;
    if (operation.op === 'batch' && operation.steps.length >= BUSY_STEPS)
      this.#held(volume, operation.steps);
    const { state, nowMs } = this.#options;
    // When hosts have delegations for what they use, the leader sees only batches and locks.
    const isUse = operation.op === 'batch' || operation.op === 'set-lock';
    if (isUse && noCacheSubtreesOf(state, volume).length > 0) this.#reviewed(volume);
    if (!mayBeSentLater(operation) || BESIDE_DELEGATION.has(operation.op)) return [];
    const watched = this.#reviewed(volume);
    watched.changedAtMs = nowMs();
    return placesOf(operation).flatMap((ino) => {
      const position = positionOf(state, volume, ino);
      if (position === undefined) return [];
      const steady = watched.steady.changed(session, position, nowMs());
      const isSteady = steady !== undefined;
      const part = watched.contention.changed(session, position, nowMs(), { isSteady });
      if (part !== undefined && noCacheSubtreesOf(state, volume).length < LIMITS.noCacheSubtreesMax)
        this.#run(volume, watched, { op: 'stop-caching', ...part });
      return steady ?? [];
    });
  }

  /** Records many changes that a session made under a write delegation. */
  #held(volume: VolumeNumber, steps: readonly BatchStep[]): void {
    const { state, nowMs } = this.#options;
    const contention = this.#volumes.peek(volume)?.contention;
    if (contention === undefined) return;
    const places = steps.values().flatMap(({ operation }) => placesOf(operation));
    if (steps.length >= IN_A_ROW_MAX / 2) contention.held(places, nowMs());
    // Only operations on names imply path lookups. An open log file gains nothing from a cached
    // directory.
    const named = steps.find(({ operation }) => 'parent' in operation);
    const directory = named && placeOf(named.operation);
    const position = directory && positionOf(state, volume, directory);
    if (position) contention.busyAt(position, nowMs());
  }

  /** Drops all statistics. Called when leadership ends. */
  forget(): void {
    this.#volumes.clear();
  }

  /** Returns a volume's statistics, after resuming caching in a subtree that has calmed down. */
  #reviewed(volume: VolumeNumber): Watched {
    const { state, nowMs } = this.#options;
    let watched = this.#volumes.get(volume);
    if (watched === undefined) {
      watched = {
        contention: new Contention(),
        steady: new HotSet(),
        changedAtMs: -Infinity,
        isBusy: false,
      };
      this.#volumes.set(volume, watched);
    }
    const [calm] = watched.contention.calmAmong(noCacheSubtreesOf(state, volume), nowMs());
    if (calm !== undefined) this.#run(volume, watched, { op: 'resume-caching', ino: calm.ino });
    return watched;
  }

  /** Refusals and outages are ignored: the operation is tried again when it is next due. */
  #run(volume: VolumeNumber, watched: Watched, operation: Operation): void {
    if (watched.isBusy) return;
    watched.isBusy = true;
    void this.#options
      .run(volume, operation)
      .catch((error: unknown) => {
        if (!(error instanceof HoldfastError)) throw error;
      })
      .finally(() => {
        watched.isBusy = false;
      });
  }
}

/** The inode that an operation is about, or the directories of its names. */
function placesOf(operation: Operation): readonly InodeNumber[] {
  const place = placeOf(operation);
  if (place === undefined) return [];
  const isAcross = operation.op === 'rename' && operation.newParent !== place;
  return isAcross ? [place, operation.newParent] : [place];
}
