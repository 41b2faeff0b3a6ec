/** Asks the peer once for all browsers, and only while somebody looks. */
import { describeFailure } from '@holdfast/protocol';
import type { Rounds, Workers } from '@holdfast/runtime';
import { changedRows, type DocumentRows, type RowChanges, rowsOf } from './changed-rows.ts';

/** What the stream carries: paths of the admin API, with the milliseconds between two calls. None recalls a delegation. */
const SOURCES = [
  ['/v1/status', 2_000],
  ['/v1/volumes', 5_000],
  ['/v1/load', 5_000],
] as const;

type LivePath = (typeof SOURCES)[number][0];

/** One message of the stream: what has changed in the answer of a path, or why there is no answer. */
export type LiveMessage = { readonly path: string } & (RowChanges | { readonly error: string });

type Watcher = (message: LiveMessage) => void;
type Read = (path: LivePath, signal: AbortSignal) => Promise<object>;

/** The latest answers, and who watches them. Each path is asked by itself, so one that hangs holds up no other. */
export class LiveState {
  readonly #read: Read;
  readonly #watchers = new Set<Watcher>();
  readonly #rows = new Map<string, DocumentRows>();
  readonly #errors = new Map<string, string>();
  readonly #rounds: readonly Rounds[];

  constructor(read: Read, workers: Workers) {
    this.#read = read;
    this.#rounds = SOURCES.map(([path, everyMs]) =>
      workers.add('live-state', everyMs, (signal) => this.#ask(path, signal).then(() => everyMs)),
    );
  }

  /** Tells all that is known at once, and then of each answer, also when nothing has changed. The result ends that. */
  watch(watcher: Watcher): () => void {
    for (const [path, rows] of this.#rows) watcher({ path, ...changedRows(new Map(), rows) });
    for (const [path, error] of this.#errors) watcher({ path, error });
    this.#watchers.add(watcher);
    if (this.#watchers.size === 1) for (const rounds of this.#rounds) rounds.start();
    return () => {
      if (!this.#watchers.delete(watcher) || this.#watchers.size > 0) return;
      // The signals abort at once, and an aborted round changes nothing.
      for (const rounds of this.#rounds) void rounds.stop();
      this.#rows.clear();
      this.#errors.clear();
    };
  }

  /** Asks again now, after a user has changed something. */
  refresh(): void {
    for (const rounds of this.#rounds) rounds.wake();
  }

  async #ask(path: LivePath, signal: AbortSignal): Promise<void> {
    const answer = await this.#read(path, signal).then(rowsOf, describeFailure);
    if (signal.aborted) return;
    if (typeof answer === 'string') {
      this.#errors.set(path, answer);
      this.#tell({ path, error: answer });
      return;
    }
    const changes = changedRows(this.#rows.get(path) ?? new Map(), answer);
    this.#rows.set(path, answer);
    this.#errors.delete(path);
    this.#tell({ path, ...changes });
  }

  #tell(message: LiveMessage): void {
    for (const watcher of this.#watchers) watcher(message);
  }
}
