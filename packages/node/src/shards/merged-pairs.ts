/** Merges changes that are not written yet into a scan of the database. */
import { keyFromText, keyText } from '@holdfast/metadata';
import type { Pair } from './state-stream.ts';

/** Entries that an iterator fetches at first, and then. Each fetch waits for a turn of the event loop, which may be busy. */
const FIRST_ENTRIES = 256;
const FETCH_ENTRIES = 2_048;

interface PairIterator {
  nextv(size: number): Promise<[Uint8Array, Uint8Array][]>;
  close(): Promise<void>;
}

/** Two ordered sources as one; of the same key the staged change counts. */
export async function* merge(
  staged: readonly (readonly [string, Uint8Array | undefined])[],
  iterator: PairIterator,
  limit: number,
): AsyncGenerator<Pair> {
  let left = limit;
  let at = 0;
  try {
    let page = await iterator.nextv(FIRST_ENTRIES);
    let inPage = 0;
    while (left > 0) {
      if (inPage === page.length && page.length > 0) {
        page = await iterator.nextv(FETCH_ENTRIES);
        inPage = 0;
      }
      const written = page[inPage];
      const change = staged[at];
      if (written === undefined && change === undefined) return;
      const writtenKey = written === undefined ? undefined : keyText(written[0]);
      if (change === undefined || (writtenKey !== undefined && writtenKey < change[0])) {
        inPage += 1;
        left -= 1;
        yield written!;
        continue;
      }
      if (writtenKey === change[0]) inPage += 1;
      at += 1;
      if (change[1] === undefined) continue;
      left -= 1;
      yield [keyFromText(change[0]), change[1]];
    }
  } finally {
    await iterator.close();
  }
}
