/**
 * A peer that joins under the name of another replaces it. These checks ensure that no data is lost
 * with the old one.
 */
import { HoldfastError, type PeerRecord } from '@holdfast/protocol';
import { whyNameIsTaken } from '@holdfast/registry';
import { withDeadline } from '@holdfast/runtime';
import { absentText, type FindAbsentData } from './absent-data.ts';

/** Milliseconds for the search. The host that joins waits 20 s for its answer. */
const SEARCH_MS_MAX = 15_000;

/** Throws CONFLICT unless the other peers confirm that they have all that `old` may have. */
export async function refuseJoiningOver(
  old: Pick<PeerRecord, 'number' | 'name' | 'state'>,
  findAbsent: FindAbsentData,
): Promise<void> {
  const { name, number } = old;
  // Also for a peer that is up: it may count as down by the time the registry decides.
  const why = await withDeadline('looking for all chunks', SEARCH_MS_MAX, (signal) =>
    findAbsent(signal, number),
  ).then(
    (absent) =>
      absent.length === 0
        ? undefined
        : `the old disk of '${name}' may have the only copy of ${absentText(absent)}: mount it and start that peer; if it is lost, run 'holdfast node rm --force ${name}' on another host and join again`,
    (error: Error) =>
      `it is not known whether the old disk of '${name}' has the only copy of some data (${error.message}): run 'holdfast node rm ${name}' on another host and join again`,
  );
  if (why !== undefined) throw new HoldfastError('CONFLICT', whyNameIsTaken(old) ?? why);
}

/** Throws CONFLICT while `old` may have the only intent log of a mount. */
export function refuseLosingLogs(
  old: Pick<PeerRecord, 'number' | 'name' | 'state'>,
  shards: readonly { readonly stillNeeded?: readonly number[] }[],
): void {
  if (!shards.some(({ stillNeeded }) => stillNeeded?.includes(old.number))) return;
  const why = `the old disk of '${old.name}' may have synced writes of a mount that has stopped: try again in a minute; if this stays, mount that disk and start its peer; if it is lost, run 'holdfast node rm --force ${old.name}' on another host and join again`;
  throw new HoldfastError('CONFLICT', whyNameIsTaken(old) ?? why);
}
