/** The last changes of a shard's volumes, in the memory of each replica. */
import {
  type CommittedChange,
  type InodeChange,
  type SessionId,
  type VolumeNumber,
  WATCH_ITEMS_MAX,
  type WatchAnswers,
  type WatchView,
} from '@holdfast/protocol';

/** Changes that are kept. A mount that has missed more compares listings instead. */
const RECENT_CHANGES_MAX = 16_384;

/** Positions within one entry of the log. */
const POSITIONS_PER_ENTRY = 2 ** 16;

interface Point {
  position: number;
  atMs: number;
  readonly isRollback?: true;
}

interface Kept extends Point {
  readonly volume: VolumeNumber;
  readonly session: SessionId;
  readonly change: InodeChange;
}

/** The last change of a volume that is no longer kept, and the last one of any other session than its own. */
interface Forgotten {
  last: Point & { readonly session?: SessionId };
  ofOthers: Point;
}

/** A ring of changes. Followers keep it too, so that a mount goes on at a new leader where it was. */
export class RecentChanges {
  readonly #now: () => number;
  readonly #capacity: number;
  #ring: Kept[] = [];
  /** How many changes were added since the beginning. */
  #count = 0;
  #position = 0;
  #beginning: Point = { position: 0, atMs: 0 };
  readonly #forgotten = new Map<VolumeNumber, Forgotten>();

  /** `applied`: the index of the log after which changes are added. `now` returns milliseconds of a monotonic clock. */
  constructor(applied: number, now: () => number, capacity = RECENT_CHANGES_MAX) {
    this.#now = now;
    this.#capacity = capacity;
    this.restart(applied);
  }

  /** Of the last change. */
  get position(): number {
    return this.#position;
  }

  /** Forgets all, as after a state transfer. */
  restart(applied: number): void {
    this.#ring = [];
    this.#count = 0;
    this.#forgotten.clear();
    this.#position = (applied + 1) * POSITIONS_PER_ENTRY - 1;
    this.#beginning = { position: this.#position, atMs: this.#now() };
  }

  /** Adds a change of the log's entry `index`. */
  add(index: number, volume: VolumeNumber, session: SessionId, change: InodeChange): void {
    const [position, atMs] = [this.#next(index), this.#now()];
    const last = this.#count === 0 ? undefined : this.#at(this.#count - 1);
    const isAgain =
      change.what === 'write' && last?.change.what === 'write' && last.change.ino === change.ino;
    if (isAgain && last.volume === volume && last.session === session) {
      last.position = position;
      last.atMs = atMs;
      return;
    }
    if (this.#count >= this.#capacity) this.#forget(this.#at(this.#count));
    this.#ring[this.#count++ % this.#capacity] = { position, atMs, volume, session, change };
  }

  /** Records that anything in a volume may have changed, by a rollback. */
  rolledBack(index: number, volume: VolumeNumber): void {
    const point = { position: this.#next(index), atMs: this.#now(), isRollback: true } as const;
    this.#forgotten.set(volume, { last: point, ofOthers: point });
  }

  /** Answers the query 'changes' of a session, without waiting. */
  read(
    volume: VolumeNumber,
    asker: SessionId,
    { after = Infinity, withinMs = -1, waits }: Extract<WatchView, { view: 'changes' }>,
  ): WatchAnswers['changes'] {
    const nowMs = this.#now();
    const oldest = Math.max(0, this.#count - this.#capacity);
    let at = this.#count;
    const isWanted = ({ position, atMs }: Point) => position > after || nowMs - atMs <= withinMs;
    while (at > oldest && isWanted(this.#at(at - 1))) at -= 1;
    const changes: CommittedChange[] = [];
    for (; at < this.#count && changes.length < (waits ? 1 : WATCH_ITEMS_MAX); at++) {
      const { position, atMs, session, change, volume: of } = this.#at(at);
      if (of === volume && session !== asker)
        changes.push({ position, ageMs: nowMs - atMs, session, change });
    }
    const end = at === this.#count;
    const known = this.#forgotten.get(volume);
    const lost = (known?.last.session === asker ? known.ofOthers : known?.last) ?? this.#beginning;
    const forgotten = {
      position: lost.position,
      ageMs: nowMs - lost.atMs,
      ...(lost.isRollback && { isRollback: true as const }),
    };
    return { changes, position: end ? this.#position : this.#at(at - 1).position, end, forgotten };
  }

  #next(index: number): number {
    this.#position = Math.max(this.#position + 1, index * POSITIONS_PER_ENTRY);
    return this.#position;
  }

  #at(count: number): Kept {
    return this.#ring[count % this.#capacity] as Kept;
  }

  #forget(kept: Kept): void {
    const known = this.#forgotten.get(kept.volume);
    if (known === undefined)
      this.#forgotten.set(kept.volume, { last: kept, ofOthers: this.#beginning });
    else if (kept.position > known.last.position) {
      if (known.last.session !== kept.session) known.ofOthers = known.last;
      known.last = kept;
    }
  }
}
