import { keyAfter } from '../format/keys.ts';
import type { StateSource } from './state.ts';

/** Records of one scan: the state may be changed between two. */
const PAGE_ENTRIES = 1024;

/** All records of a range of keys, however many there are. */
export async function* wholeRange(
  state: StateSource,
  { from, to }: { readonly from: Uint8Array; readonly to: Uint8Array },
): AsyncGenerator<[key: Uint8Array, record: Uint8Array]> {
  let next = from;
  for (let found = PAGE_ENTRIES; found === PAGE_ENTRIES;) {
    found = 0;
    for await (const [key, record] of state.scan(next, to, PAGE_ENTRIES)) {
      found++;
      next = keyAfter(key);
      yield [key, record];
    }
  }
}
