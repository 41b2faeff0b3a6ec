/** Tells whether a volume is still as it was at one of its snapshots. */
import type { Snapshot, View, ViewAnswers } from '@holdfast/protocol';

/** Answers a query about one volume. */
export type AskVolume = <V extends View>(view: V) => Promise<ViewAnswers[V['view']]>;

/** Pages of a difference that are read before it counts as a change. Packing leaves many records that show none. */
const PAGES_MAX = 8;
const SNAPSHOTS_PAGE = 1_024;

/** Whether nothing was changed since the snapshot of a moment, in milliseconds since the epoch. False if there is none. Throws as `ask`. */
export async function isUnchangedSince(ask: AskVolume, atMs: number): Promise<boolean> {
  const from = (await snapshotAt(ask, atMs))?.generation;
  if (from === undefined) return false;
  for (let [after, pages] = ['', 0]; pages < PAGES_MAX; pages++) {
    const { changes, next } = await ask({ view: 'difference', from, after, count: 1 });
    if (changes.length > 0) return false;
    if (next === undefined) return true;
    after = next;
  }
  return false;
}

async function snapshotAt(ask: AskVolume, atMs: number): Promise<Snapshot | undefined> {
  for (let after = 0; ;) {
    const { snapshots, end } = await ask({ view: 'snapshots', after, count: SNAPSHOTS_PAGE });
    const found = snapshots.find(({ timeNs }) => Number(timeNs / 1_000_000n) === atMs);
    const last = snapshots.at(-1);
    if (found !== undefined || end || last === undefined) return found;
    after = last.generation;
  }
}
