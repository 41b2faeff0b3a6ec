/** Cuts lists into the pages of ListVolumes and ListSnapshots. */
import type { ListRequest } from '../protocol/messages.ts';
import { CsiRefusal } from '../protocol/status-codes.ts';

const TOKEN_PREFIX = 'after ';

/**
 * One page, in the order of the ids. A token names the last id, so it stays valid when entries come and go.
 * Throws ABORTED for a token that is not ours, and INVALID_ARGUMENT.
 */
export function pageOf<T>(
  all: readonly T[],
  idOf: (entry: T) => string,
  { maxEntries, startingToken }: ListRequest,
): { page: T[]; nextToken: string } {
  if (maxEntries < 0) throw new CsiRefusal('INVALID_ARGUMENT', 'max_entries is negative');
  if (startingToken !== '' && !startingToken.startsWith(TOKEN_PREFIX))
    throw new CsiRefusal('ABORTED', 'this driver gave no such token; list again from the start');
  const after = startingToken.slice(TOKEN_PREFIX.length);
  const rest = all
    .filter((entry) => idOf(entry) > after)
    .sort((a, b) => (idOf(a) < idOf(b) ? -1 : 1));
  const page = rest.slice(0, maxEntries || rest.length);
  const last = page.length < rest.length ? page.at(-1) : undefined;
  return { page, nextToken: last === undefined ? '' : `${TOKEN_PREFIX}${idOf(last)}` };
}
