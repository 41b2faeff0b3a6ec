/** Makes changes in a held directory wait a moment while another host peeks into it. */
import type { InodeNumber } from '@holdfast/protocol';

/** Milliseconds after a peek in which the next one is expected. */
const NEXT_PEEK_MS = 25;
/** Milliseconds that a pause lasts at most. */
const PAUSE_MS_MAX = 300;

interface Pause {
  readonly ended: Promise<void>;
  readonly end: () => void;
  underWay: number;
  /** Runs while no peek is under way. */
  timer?: NodeJS.Timeout;
}

/**
 * `cat` needs about eight peeks. With a pause, only the first has to wait for a batch. After each pause the directory's task gets
 * as much time without one. Nothing that is promised rests on it.
 */
export class PeekPauses {
  readonly #pauses = new Map<InodeNumber, Pause>();
  /** Directories that have just had a pause. */
  readonly #spared = new Set<InodeNumber>();

  get isEmpty(): boolean {
    return this.#pauses.size === 0;
  }

  /** Resolves when the directory's pause ends. Undefined: it has none. */
  endOf(directory: InodeNumber): Promise<void> | undefined {
    return this.#pauses.get(directory)?.ended;
  }

  /** Pauses a directory until shortly after `sending`, and waits for that. */
  async during(directory: InodeNumber, sending: Promise<void> | undefined): Promise<void> {
    if (this.#spared.has(directory)) return sending;
    const pause = this.#pauses.get(directory) ?? this.#begin(directory);
    clearTimeout(pause.timer);
    pause.underWay += 1;
    try {
      await sending;
    } finally {
      if (--pause.underWay === 0) pause.timer = setTimeout(pause.end, NEXT_PEEK_MS);
    }
  }

  #begin(directory: InodeNumber): Pause {
    const sinceMs = performance.now();
    const { promise, resolve: end } = Promise.withResolvers<void>();
    const limit = setTimeout(end, PAUSE_MS_MAX);
    const ended = promise.then(() => {
      clearTimeout(limit);
      this.#pauses.delete(directory);
      this.#spared.add(directory);
      setTimeout(() => this.#spared.delete(directory), performance.now() - sinceMs).unref();
    });
    const pause = { ended, end, underWay: 0 };
    this.#pauses.set(directory, pause);
    return pause;
  }
}
