/** Files whose last changes are lost. */
import { HoldfastError, type InodeNumber } from '@holdfast/protocol';
import type { LoggedStep } from './log-records.ts';

/** Remembers them until somebody was told. */
export class LostFiles {
  readonly #inos = new Set<InodeNumber>();

  /** A change is lost. */
  add({ operation, answer }: LoggedStep): void {
    const ino = 'ino' in operation ? operation.ino : answer.attributes?.ino;
    if (ino !== undefined) this.#inos.add(ino);
    if ('parent' in operation) this.#inos.add(operation.parent);
    if ('newParent' in operation) this.#inos.add(operation.newParent);
  }

  /** Throws SESSION_EXPIRED, once, when something that was done to a file is lost. */
  tell(ino: InodeNumber): void {
    if (this.#inos.delete(ino))
      throw new HoldfastError('SESSION_EXPIRED', 'the last changes of the file are lost');
  }
}
