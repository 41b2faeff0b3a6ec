/** Merges changes that are not written yet into a scan of the database. */
import type { CheckedScan } from '@holdfast/durable';
import { keyFromText, keyText } from '@holdfast/metadata';
import type { Pair } from './state-stream.ts';

/** Merges two ordered sources. For equal keys, the staged change wins. */
export async function* merge(
  staged: readonly (readonly [string, Uint8Array | undefined])[],
  scan: CheckedScan<Uint8Array>,
  limit: number,
): AsyncGenerator<Pair> {
  let left = limit;
  let at = 0;
  try {
    let page = await scan.nextPage();
    let inPage = 0;
    while (left > 0) {
      if (inPage === page.length && page.length > 0) {
        page = await scan.nextPage();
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
    await scan.close();
  }
}
