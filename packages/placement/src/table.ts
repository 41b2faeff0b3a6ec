/** A partition table that is being changed. */
import { PARTITION_COUNT } from '@holdfast/protocol';
import type { Share } from './targets.ts';

/** A partition table under construction: who holds what, and what each peer still lacks. */
export class Table {
  readonly rows: number[][];
  readonly #load = new Map<number, number>();
  readonly #zones = new Map<number, string>();
  readonly #perZoneMax: number;
  readonly #fixed: number;

  /** Takes over what is left of a present table: peers that may still hold replicas, within the rules. */
  constructor(
    shares: readonly Share[],
    present: readonly (readonly number[])[],
    limits: { readonly width: number; readonly perZoneMax: number; readonly fixed: number },
  ) {
    this.#perZoneMax = limits.perZoneMax;
    this.#fixed = limits.fixed;
    for (const share of shares) {
      this.#load.set(share.number, 0);
      this.#zones.set(share.number, share.zone);
    }
    this.rows = Array.from({ length: PARTITION_COUNT }, () => []);
    for (let index = 0; index < PARTITION_COUNT; index++) {
      for (const peer of present[index] ?? []) {
        if (
          this.#load.has(peer) &&
          this.#row(index).length < limits.width &&
          this.fits(index, peer)
        )
          this.add(index, peer);
      }
    }
  }

  get load(): ReadonlyMap<number, number> {
    return this.#load;
  }

  /** The peers of a row that may be replaced. */
  movable(index: number): number[] {
    return this.#row(index).slice(this.#fixed);
  }

  isMovable(index: number, peer: number): boolean {
    return this.#row(index).includes(peer, this.#fixed);
  }

  /** Whether a peer may join a partition, perhaps in place of another. */
  fits(index: number, peer: number, instead?: number): boolean {
    const row = this.#row(index);
    if (row.includes(peer)) return false;
    const zone = this.#zones.get(peer);
    let same = 0;
    for (const other of row) if (other !== instead && this.#zones.get(other) === zone) same++;
    return same < this.#perZoneMax;
  }

  add(index: number, peer: number): void {
    this.#row(index).push(peer);
    this.#count(peer, 1);
  }

  replace(index: number, old: number, peer: number): void {
    const row = this.#row(index);
    row[row.indexOf(old)] = peer;
    this.#count(old, -1);
    this.#count(peer, 1);
  }

  #row(index: number): number[] {
    const row = this.rows[index];
    if (row === undefined) throw new RangeError(`no partition ${index}`);
    return row;
  }

  #count(peer: number, by: number): void {
    this.#load.set(peer, (this.#load.get(peer) ?? 0) + by);
  }
}
