/** The watched files that other hosts have written, and may still have open. A close is not in the log, so the writer is asked. */
import {
  type InodeNumber,
  type SessionId,
  WATCH_ITEMS_MAX,
  type WatchAnswers,
} from '@holdfast/protocol';

type Ask = (writer: SessionId, inos: InodeNumber[]) => Promise<WatchAnswers['open-for-writing']>;

/** For each session, its files. */
export type SavedWriters = Readonly<Record<string, readonly InodeNumber[]>>;

/** Keeps IN_CLOSE_WRITE back until the file is complete: programs take it for that. */
export class OpenWriters {
  /** The position of the last write to each file. */
  readonly #files = new Map<SessionId, Map<InodeNumber, number>>();
  readonly #unconfirmed = new Set<InodeNumber>();
  readonly #asked = new Set<SessionId>();
  #closes: { readonly writer: SessionId; readonly ino: InodeNumber; readonly position: number }[] =
    [];

  constructor(saved: SavedWriters = {}) {
    for (const [writer, inos] of Object.entries(saved))
      for (const ino of inos) this.wrote(writer as SessionId, ino, 0);
  }

  get isEmpty(): boolean {
    return this.#files.size === 0;
  }

  /** For the next daemon. */
  get saved(): SavedWriters {
    return Object.fromEntries(
      this.#files.entries().map(([writer, files]) => [writer, [...files.keys()]]),
    );
  }

  /** Whether a close of the file is still to be reported. */
  has(ino: InodeNumber): boolean {
    return !this.#unconfirmed.has(ino) && this.#files.values().some((files) => files.has(ino));
  }

  /** Records a write at a position of the shard's changes. */
  wrote(writer: SessionId, ino: InodeNumber, position: number): void {
    this.#unconfirmed.delete(ino);
    this.#files.getOrInsertComputed(writer, () => new Map()).set(ino, position);
  }

  /** Records a write from before its watch began. The close is reported only if the writer is then found to have the file open. */
  wroteEarlier(writer: SessionId, ino: InodeNumber, position: number): void {
    if (this.#files.get(writer)?.has(ino)) return;
    this.wrote(writer, ino, position);
    this.#unconfirmed.add(ino);
  }

  /** Asks each writer that is not being asked. One that has died answers when its session ends, and holds up no other. */
  ask(ask: Ask, onClose: () => void): void {
    for (const [writer, files] of this.#files) {
      if (this.#asked.has(writer)) continue;
      this.#asked.add(writer);
      const inos = files.keys().take(WATCH_ITEMS_MAX).toArray();
      ask(writer, inos)
        .then(({ inos: open, position }) => {
          const closed = new Set(inos).difference(new Set(open));
          for (const ino of closed) this.#closes.push({ writer, ino, position });
          // The others get their turn.
          for (const ino of open) {
            this.#unconfirmed.delete(ino);
            const last = files.get(ino);
            if (last !== undefined && files.delete(ino)) files.set(ino, last);
          }
          if (closed.size > 0) onClose();
        })
        // The next round asks again, and reports what fails.
        .catch(() => {})
        .finally(() => this.#asked.delete(writer));
    }
  }

  /** Takes the files that were closed after their last write. `readTo`: the position up to which all writes are recorded. */
  takeClosed(readTo: number): InodeNumber[] {
    const due = this.#closes.filter(({ position }) => position <= readTo);
    this.#closes = this.#closes.filter(({ position }) => position > readTo);
    return due.flatMap(({ writer, ino, position }) => {
      const files = this.#files.get(writer);
      if (files === undefined || (files.get(ino) ?? Infinity) > position) return [];
      files.delete(ino);
      if (files.size === 0) this.#files.delete(writer);
      return this.#unconfirmed.delete(ino) ? [] : [ino];
    });
  }
}
