/** Which records a restricted client may fetch under its write delegation: none that tell of the files of another volume. */
import { HoldfastError, type KnownRecords, type VolumeNumber } from '@holdfast/protocol';
import { WIDTH } from '../format/key-parts.ts';
import {
  isHeadKey,
  KIND,
  keyAfter,
  neighboursOf,
  parseKey,
  SHARD_KIND,
  volumeKey,
} from '../format/keys.ts';
import { VOLUME } from '../format/records.ts';
import { allTrees } from '../snapshots/trees.ts';
import type { StateReader } from '../state/state.ts';
import { Transaction } from '../state/transaction.ts';
import { PAGE_RECORDS } from './page-choice.ts';

/** What a holder needs of the volume that it was cloned from. That volume's versions include all that it has got since. */
const OF_BASES: ReadonlySet<number> = new Set([KIND.volume, KIND.chunk, KIND.borrowed]);

/** What a holder needs of the shard as a whole. */
const OF_SHARD: ReadonlySet<number> = new Set([
  SHARD_KIND.counters,
  SHARD_KIND.liveSessions,
  SHARD_KIND.session,
  SHARD_KIND.ordinal,
  SHARD_KIND.trees,
  SHARD_KIND.remoteBase,
]);

/** Answers the view 'records'. */
type AskPage = (from: Uint8Array, count: number) => Promise<KnownRecords>;

/**
 * Answers the view 'records' of the volume `home` with as much as is for its restricted holder. Throws FORBIDDEN if that is
 * nothing, and what `ask` throws.
 */
export async function ownRecords(
  state: StateReader,
  home: VolumeNumber,
  { from, count }: { readonly from: Uint8Array; readonly count: number },
  ask: AskPage,
): Promise<KnownRecords> {
  const transaction = new Transaction(state);
  const own = allTrees(transaction, home);
  const { volume, kind, subject } = parseKey(from);
  // The page of a key that was cut short would span several volumes.
  if (from.length > WIDTH.volume && own.includes(volume)) {
    const isClone = (transaction.read(VOLUME, volumeKey(volume))?.baseVolume ?? 0) !== 0;
    return isClone && isHeadKey(from) ? pageOfClone(from, count, ask) : ask(from, count);
  }
  if (from.length > 2 * WIDTH.volume && own.includes(subject)) return ask(from, count);
  if (!(volume === 0 ? OF_SHARD : OF_BASES).has(kind))
    throw new HoldfastError('FORBIDDEN', 'these records are not of the volume');
  const page = await ask(from, 1);
  const records = page.records.filter(([key]) => Buffer.compare(key, from) === 0);
  return { ...page, records, to: keyAfter(from) };
}

/** A clone's page may end at any key of its base, such as the name of a newer file. This one ends after a record of its own. */
async function pageOfClone(from: Uint8Array, count: number, ask: AskPage): Promise<KnownRecords> {
  const { to: end } = neighboursOf(from);
  for (let page = await ask(from, count); ; page = await ask(page.to, PAGE_RECORDS)) {
    if (Buffer.compare(page.to, end) >= 0) return page;
    const [last] = page.records.at(-1) ?? [];
    if (last !== undefined) return { ...page, to: keyAfter(last) };
  }
}
