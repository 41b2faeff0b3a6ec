/**
 * Keeps LevelDB from having a snapshot while it is written. `level` brings LevelDB 1.20, which then keeps several values of a
 * key, may end a table between two of them, and later moves only the newer one down a level. From then on `get` answers with
 * the older one, and deleted keys can come back. Later versions have `AddBoundaryInputs` against that.
 *
 * An iterator needs its snapshot only while it is made: after that it holds on to the tables of that moment.
 * The bug would need a write, the flush of that write into a table, and the start of a compaction, all within that instant.
 * So never call `snapshot()`, and use `getSync`: the asynchronous reads take a snapshot too.
 */
import type { Level } from 'level';

type Snapshot = ReturnType<Level['snapshot']>;
type Database = Pick<Level, 'snapshot'>;

/** With these, an iterator would keep its snapshot open, and refuse to go on without it. */
const UNCOUNTED = { ref: (): void => {}, unref: (): void => {} };

/** Lets `begin` read and make iterators that see the same moment. It must not keep the snapshot, nor use it after an await. */
export function atOneMoment<T>(level: Database, begin: (snapshot: Snapshot) => T): T {
  const snapshot = Object.assign(level.snapshot(), UNCOUNTED);
  try {
    return begin(snapshot);
  } finally {
    void snapshot.close();
  }
}

/**
 * Has all iterators and `clear` of a database do without a lasting snapshot. It wraps the methods that the README of
 * abstract-level has under "Private API For Implementors".
 */
export function avoidSnapshots(level: Database): void {
  type Method = (options: { readonly snapshot?: Snapshot }) => unknown;
  const inner = level as unknown as Record<'_iterator' | '_clear', Method>;
  for (const name of ['_iterator', '_clear'] as const) {
    const method = inner[name].bind(level);
    inner[name] = (options) =>
      atOneMoment(level, (now) => method({ ...options, snapshot: options.snapshot ?? now }));
  }
}
