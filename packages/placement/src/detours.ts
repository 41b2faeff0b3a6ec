/** Moves replicas by way of a third peer, where none can move straight: because of zones, or as the taker is in all those rows. */
import { PARTITION_COUNT } from '@holdfast/protocol';
import type { Table } from './table.ts';

/** A search for rows in which one peer can take the place of another. There is none before `next`. */
interface Search {
  readonly giver: number;
  readonly taker: number;
  next: number;
}

/**
 * Thousands of moves may be needed, so each search goes on where it stopped. It always finds the first row that will do, so
 * all peers come to the same table. Nobody else may change the table meanwhile.
 */
export class Detours {
  readonly #table: Table;
  readonly #searches = new Map<string, Search>();

  constructor(table: Table) {
    this.#table = table;
  }

  /** Takes a replica from one peer and gives one to another. False when that is impossible. */
  move(giver: number, taker: number): boolean {
    const ways = [...this.#table.load.keys()].flatMap((middle) => {
      const from = middle === giver ? PARTITION_COUNT : this.#firstRow(middle, taker);
      const to = from === PARTITION_COUNT ? from : this.#firstRow(giver, middle, from);
      const place = this.#table.rows[from]?.indexOf(middle) ?? 0;
      return to === PARTITION_COUNT ? [] : [{ middle, from, to, place }];
    });
    const [way] = ways.sort((a, b) => a.to - b.to || a.from - b.from || a.place - b.place);
    if (way === undefined) return false;
    this.#replace(way.to, giver, way.middle);
    this.#replace(way.from, way.middle, taker);
    return true;
  }

  /** PARTITION_COUNT when there is none but `except`. */
  #firstRow(giver: number, taker: number, except?: number): number {
    const search = this.#searches.getOrInsertComputed(`${giver} ${taker}`, () => ({
      giver,
      taker,
      next: 0,
    }));
    search.next = this.#rowFrom(search.next, search);
    return search.next === except ? this.#rowFrom(except + 1, search) : search.next;
  }

  #rowFrom(first: number, search: Search): number {
    let index = first;
    while (index < PARTITION_COUNT && !this.#suits(index, search)) index++;
    return index;
  }

  #suits(index: number, { giver, taker }: Search): boolean {
    return this.#table.isMovable(index, giver) && this.#table.fits(index, taker, giver);
  }

  #replace(index: number, old: number, peer: number): void {
    this.#table.replace(index, old, peer);
    for (const search of this.#searches.values())
      if (index < search.next && this.#suits(index, search)) search.next = index;
  }
}
