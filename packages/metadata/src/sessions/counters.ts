/** Counters of a whole shard, such as how many sessions have ended. */
import { countersKey } from '../format/keys.ts';
import { COUNTERS, type CountersRecord, FIRST_TREE } from '../format/shard-records.ts';
import type { Transaction } from '../state/transaction.ts';

/** The counters of the shard. */
export function countersOf(transaction: Transaction): CountersRecord {
  const first = {
    nextOrdinal: 1,
    endedSessions: 0,
    nextFreed: 1,
    nextTree: FIRST_TREE,
    gcWatermark: 0,
    incarnation: 0,
    level: 1,
    nextLevel: 1,
  };
  return transaction.read(COUNTERS, countersKey()) ?? first;
}

/** Changes counters of the shard. */
export function changeCounters(transaction: Transaction, change: Partial<CountersRecord>): void {
  transaction.write(COUNTERS, countersKey(), { ...countersOf(transaction), ...change });
}
