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

/** Changes in uncached parts that are remembered. A place there is asked for when IN_A_ROW_MIN of them were in it. */
const UNCACHED_KEPT = 32;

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
  readonly #uncached: InodeNumber[] = [];

  /** The shard has done it. */
  add(operation: Operation, { attributes, directories }: OperationAnswer = {}): void {
    // A program that makes a directory mostly works in it next.
    const isMkdir = operation.op === 'create' && operation.kind === 'directory';
    const place = isMkdir ? attributes?.ino : placeOf(operation);
    // Who only reads takes locks too: a hold for that would cost all other readers their caches.
    if (place === undefined || OF_LOCKS.has(operation.op)) return;
    this.#inARow = place === this.#place ? this.#inARow + 1 : 1;
    this.#place = place;
    this.#isNew = (directories?.[0] ?? attributes)?.isUncached !== true || this.#staysIn(place);
  }

  /** Others keep changing an uncached part too, so most holds there would be recalled unused. */
  #staysIn(place: InodeNumber): boolean {
    if (this.#uncached.push(place) > UNCACHED_KEPT) this.#uncached.shift();
    return this.#uncached.filter((other) => other === place).length >= IN_A_ROW_MIN;
  }

  /** Undefined: nothing was changed since the last time. */
  takeWish(): Wish | undefined {
    if (!this.#isNew || this.#place === undefined) return undefined;
    this.#isNew = false;
    return { around: this.#place, ...(this.#inARow >= IN_A_ROW_MIN && { orFile: true }) };
  }
}
