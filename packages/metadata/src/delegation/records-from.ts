/** Serves a volume's records to the holder of a write or subtree delegation. */

import { HoldfastError, type KnownRecords, type View } from '@holdfast/protocol';
import { type Context, volumeOf } from '../context.ts';
import { isHeadKey, keyAfter, neighboursOf, volumeIn, volumeKey } from '../format/keys.ts';
import { VOLUME } from '../format/records.ts';
import { exclusiveHolder } from '../operations/volumes.ts';
import { basesOf } from '../snapshots/bases.ts';
import type { StateSource } from '../state/state.ts';
import { Transaction } from '../state/transaction.ts';
import { ownDelegation } from './own-delegation.ts';
import { flatPage, storedPage } from './record-pages.ts';

/** The most records in one response. */
const COUNT_MAX = 1024;

/** Answers the view 'records'. */
export async function recordsFrom(
  state: StateSource,
  context: Context,
  { from, count }: Extract<View, { view: 'records' }>,
): Promise<KnownRecords> {
  const isHolder =
    exclusiveHolder(context) === context.session || ownDelegation(context) !== undefined;
  if (!isHolder || (isHeadKey(from) && volumeIn(from) !== context.volume))
    throw new HoldfastError('CONFLICT', 'this session has no write delegation of the volume');
  // It may have been a base until a moment ago. The holder learns that from `finishedCuts`.
  if (!mayBeTold(context, from))
    return { records: [], to: keyAfter(from), finishedCuts: finishedCutsIn(state, context) };
  // Read a single record directly, because a scan costs several times as much.
  const one = count === 1 ? state.get(from) : undefined;
  if (one !== undefined)
    return {
      records: [[from, one]],
      to: keyAfter(from),
      finishedCuts: finishedCutsIn(state, context),
    };
  const pageOf = isHeadKey(from) && volumeOf(context).baseVolume !== 0 ? flatPage : storedPage;
  for (;;) {
    const finishedCuts = finishedCutsIn(state, context);
    const page = await pageOf(state, neighboursOf(from), Math.min(count, COUNT_MAX));
    if (finishedCuts === finishedCutsIn(state, context)) return { ...page, finishedCuts };
  }
}

/** Reads the current count, bypassing what the query's transaction has cached. */
function finishedCutsIn(state: StateSource, { volume }: Context): number {
  return volumeOf({ transaction: new Transaction(state), volume }).finishedCuts;
}

/**
 * A holder may read shard-wide records and those of the delegated tree. Of its bases and former
 * trees it may read all but head records.
 */
function mayBeTold({ transaction, volume, home }: Context, key: Uint8Array): boolean {
  const tree = volumeIn(key);
  if (tree === 0 || tree === volume) return true;
  // A tree from before a rollback is deleted with its last snapshot, and the session may not know
  // yet.
  const record = transaction.read(VOLUME, volumeKey(tree));
  if (record === undefined || record.home === home || tree === home) return true;
  return basesOf(transaction, volume).includes(tree);
}
