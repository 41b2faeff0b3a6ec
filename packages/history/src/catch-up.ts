/** Fetches from another peer the reports that this one has missed: while it was down, cut off, or no voter yet. */
import { z } from 'zod';
import type { HistoryStore } from './history-store.ts';
import { HISTORY_LIMITS } from './limits.ts';
import { columnsOf, type RingSubject } from './load/ring-file.ts';
import { TIERS } from './load/tiers.ts';
import { type AskHistory, EVENT_PAGE } from './questions.ts';

/** Milliseconds by which a comparison reaches back before the last one: for reports on their way, and for clocks that differ. */
const OVERLAP_MS = 30_000;
/** The same after a start. The peer may have been cut off for a while before it stopped. */
const START_OVERLAP_MS = 3_600_000;

const SUBJECTS = z.array(z.templateLiteral([z.enum(['host/', 'volume/']), z.string().max(255)]));
const AMOUNT = z.number().min(0).max(1e30);

/** How far the comparison with one other peer is. */
export interface CatchUpPoint {
  /** Milliseconds since 1970 from which load is still to be compared. */
  readonly loadMs: number;
  /** The other peer's cursor of events. */
  readonly cursor: number;
}

/** Where a store that was just opened begins with each other peer. */
export function firstCatchUpPoint(store: HistoryStore): CatchUpPoint {
  return {
    loadMs: Math.max(0, store.rings.changedMs - START_OVERLAP_MS),
    cursor: Math.max(0, store.events.cursor - START_OVERLAP_MS),
  };
}

/** Compares once, and resolves to the point for the next time. Throws what `ask`, its answers' schemas or the disk throw. */
export async function catchUp(
  store: HistoryStore,
  ask: AskHistory,
  from: CatchUpPoint,
  nowMs: number,
): Promise<CatchUpPoint> {
  let { cursor } = from;
  for (let hasMore = true; hasMore;) {
    const limit = HISTORY_LIMITS.answeredEventsMax;
    const page = EVENT_PAGE.parse(await ask({ ask: 'events', after: cursor, limit }));
    for (const event of page.events) store.events.add(event);
    hasMore = page.hasMore && page.cursor > cursor;
    cursor = page.cursor;
  }
  // The load of volumes comes in the reports of hosts. With none of those missing, thousands of calls are saved.
  if (await adoptAll(store, ask, 'host', from.loadMs))
    await adoptAll(store, ask, 'volume', from.loadMs);
  return { cursor, loadMs: nowMs - OVERLAP_MS };
}

async function adoptAll(
  { rings }: HistoryStore,
  ask: AskHistory,
  kind: 'host' | 'volume',
  sinceMs: number,
): Promise<boolean> {
  let hasAdopted = false;
  const subjects: RingSubject[] = SUBJECTS.parse(await ask({ ask: 'subjects', kind, sinceMs }));
  for (const subject of subjects) {
    const slot = z.tuple([z.int().min(0), z.array(AMOUNT).length(columnsOf(subject))]);
    const question = {
      ask: 'slots',
      subject,
      sinceMs: rings.isNew(subject) ? 0 : sinceMs,
    } as const;
    const tiers = z.array(z.array(slot).max(TIERS[1].slots)).parse(await ask(question));
    for (const [index, tier] of TIERS.entries()) {
      const slots = new Map(tiers[index]);
      if (slots.size > 0 && (await rings.adopt(subject, tier, slots))) hasAdopted = true;
    }
  }
  return hasAdopted;
}
