/** Tells from the changes that the shard had to do itself what would be worth holding. */
import {
  type InodeNumber,
  type Operation,
  type OperationAnswer,
  placeOf,
} from '@holdfast/protocol';
import { OF_LOCKS } from './steps.ts';

/** After so many changes of one file in a row, more are expected. Making a small file takes fewer. */
const IN_A_ROW_MIN = 8;

/** What to ask for: see 'acquire-delegation'. */
export interface Wish {
  readonly around: InodeNumber;
  readonly orFile?: boolean;
}

/** Asks for a file only while it keeps being written, because making another file beside it ends the hold. */
export class LastChanges {
  #place: InodeNumber | undefined;
  #inARow = 0;
  #isNew = false;

  /** The shard has done it. */
  add(operation: Operation, { attributes }: OperationAnswer = {}): void {
    // A program that makes a directory mostly works in it next.
    const isMkdir = operation.op === 'create' && operation.kind === 'directory';
    const place = isMkdir ? attributes?.ino : placeOf(operation);
    // Who only reads takes locks too: a hold for that would cost all other readers their caches.
    if (place === undefined || OF_LOCKS.has(operation.op)) return;
    this.#inARow = place === this.#place ? this.#inARow + 1 : 1;
    this.#place = place;
    this.#isNew = true;
  }

  /** Undefined: nothing was changed since the last time. */
  takeWish(): Wish | undefined {
    if (!this.#isNew || this.#place === undefined) return undefined;
    this.#isNew = false;
    return { around: this.#place, ...(this.#inARow >= IN_A_ROW_MIN && { orFile: true }) };
  }
}
