/** What a shard does for mounts whose programs watch files: docs/internals/inotify.md. */
import {
  cachingSessions,
  exclusiveHolderOf,
  ownerOfSession,
  type StateReader,
  subtreesBelow,
  type ViewRequest,
} from '@holdfast/metadata';
import {
  CHANGED_NOTICE_MS,
  type Command,
  HoldfastError,
  LIMITS,
  type OperationAnswer,
  ROOT_INODE,
  type SessionId,
  type SessionNotice,
  type VolumeNumber,
  WATCHED_MS,
  type WatchAnswers,
  type WatchView,
} from '@holdfast/protocol';
import type { SessionCallbacks } from '../sessions/callbacks.ts';
import { inodeChangesOf } from './inode-changes.ts';
import { RecentChanges } from './recent-changes.ts';

type ChangesQuery = ViewRequest<Extract<WatchView, { view: 'changes' }>>;

/** What {@link Watchers} works with. */
export interface WatchersOptions {
  readonly state: StateReader;
  /** The index of the log up to which the state has applied. */
  readonly applied: number;
  readonly isLeader: () => boolean;
  readonly notify: (session: SessionId, notice: SessionNotice) => void;
  readonly askWriter: SessionCallbacks['ask'];
  /** Milliseconds of a monotonic clock. */
  readonly now: () => number;
}

/** A query that waits for another session's change. */
interface Wait extends Pick<PromiseWithResolvers<void>, 'resolve' | 'reject'> {
  readonly session: SessionId;
}

/** Keeps the recent changes. On the leader it also wakes those who wait for one, and sends the notices 'changed' and 'watched'. */
export class Watchers {
  readonly #options: WatchersOptions;
  readonly #recent: RecentChanges;
  readonly #waits = new Map<VolumeNumber, Set<Wait>>();
  /** For each volume, the sessions that watch it, and when its writers were last told of each. */
  readonly #watchers = new Map<VolumeNumber, Map<SessionId, number>>();
  /** For each volume whose last notice 'changed' is recent, the sessions that have changed it since. */
  readonly #changers = new Map<VolumeNumber, Set<SessionId>>();

  constructor(options: WatchersOptions) {
    this.#options = options;
    this.#recent = new RecentChanges(options.applied, options.now);
  }

  /** Called for each applied command, on every replica. */
  applied({ volume, session, operation }: Command, answer: OperationAnswer, index: number): void {
    if (operation.op === 'acquire-delegation' && this.#isWatched(volume, session))
      this.#options.notify(session, { notice: 'watched', volume });
    const changes = inodeChangesOf(operation, answer);
    for (const change of changes) this.#recent.add(index, volume, session, change);
    if (operation.op === 'rollback-volume') this.#recent.rolledBack(index, volume);
    else if (changes.length === 0) return;
    for (const wait of this.#waits.get(volume) ?? []) if (wait.session !== session) wait.resolve();
    const changers = this.#changers.get(volume);
    if (changers !== undefined) changers.add(session);
    else if (this.#options.isLeader()) this.#tellCaches(volume, new Set([session]));
  }

  /** Called when the replica has got a whole new state. */
  installed(applied: number): void {
    this.#recent.restart(applied);
  }

  /** Answers the query 'changes'. Throws NOT_LEADER if leadership ends while it waits. */
  async changes({ volume, session, view }: ChangesQuery): Promise<WatchAnswers['changes']> {
    this.#tellWriters(volume, session);
    const answer = this.#recent.read(volume, session, view);
    const isNews = answer.changes.length > 0 || answer.forgotten.position > (view.after ?? 0);
    if (view.waits !== true || isNews) return answer;
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const wait = { session, resolve, reject };
    const waits = this.#waits.getOrInsertComputed(volume, () => new Set()).add(wait);
    const timer = setTimeout(resolve, LIMITS.lockWaitMs);
    try {
      await promise;
    } finally {
      clearTimeout(timer);
      if (waits.delete(wait) && waits.size === 0) this.#waits.delete(volume);
    }
    return this.#recent.read(volume, session, view);
  }

  /** Answers the query of that name. A session that has ended has nothing open. Throws NOT_LEADER, EINTR. */
  async openForWriting(
    volume: VolumeNumber,
    { writer, inos }: Extract<WatchView, { view: 'open-for-writing' }>,
    signal: AbortSignal | undefined,
  ): Promise<WatchAnswers['open-for-writing']> {
    const { state, askWriter } = this.#options;
    const question = { notice: 'open-for-writing', volume, inos } as const;
    const hasEnded = ownerOfSession(state, writer) === undefined;
    const reply = hasEnded ? {} : await askWriter(writer, question, signal);
    return { inos: reply.inos ?? [], position: this.#recent.position };
  }

  /** Called when leadership ends. Waiting callers must ask the next leader. */
  release(): void {
    this.#watchers.clear();
    for (const waits of this.#waits.values())
      for (const { reject } of waits) reject(new HoldfastError('NOT_LEADER'));
  }

  /** Whether another session than `writer` watches a volume. */
  #isWatched(volume: VolumeNumber, writer: SessionId): boolean {
    const watchers = this.#watchers.get(volume);
    if (watchers === undefined) return false;
    for (const [session, atMs] of watchers)
      if (this.#options.now() - atMs > WATCHED_MS) watchers.delete(session);
    return watchers.keys().some((session) => session !== writer);
  }

  #tellWriters(volume: VolumeNumber, watcher: SessionId): void {
    const { state, notify, now } = this.#options;
    const watchers = this.#watchers.getOrInsertComputed(volume, () => new Map());
    if (now() - (watchers.get(watcher) ?? -Infinity) < WATCHED_MS / 3) return;
    watchers.set(watcher, now());
    const ofSubtrees = subtreesBelow(state, volume, ROOT_INODE).map(({ session }) => session);
    for (const writer of new Set([exclusiveHolderOf(state, volume), ...ofSubtrees]))
      if (writer !== undefined && this.#isWatched(volume, writer))
        notify(writer, { notice: 'watched', volume });
  }

  /** Tells the sessions that cache a volume, unless they made all the changes, and again later if more follow. */
  #tellCaches(volume: VolumeNumber, changers: ReadonlySet<SessionId>): void {
    const { state, notify, isLeader } = this.#options;
    try {
      for (const session of cachingSessions(state, volume))
        if (changers.size > 1 || !changers.has(session))
          notify(session, { notice: 'changed', volume });
    } catch (error) {
      // A damaged state is reported and replaced by its guard.
      if (!(error instanceof HoldfastError)) throw error;
    }
    const next = new Set<SessionId>();
    this.#changers.set(volume, next);
    setTimeout(() => {
      this.#changers.delete(volume);
      if (next.size > 0 && isLeader()) this.#tellCaches(volume, next);
    }, CHANGED_NOTICE_MS).unref();
  }
}
