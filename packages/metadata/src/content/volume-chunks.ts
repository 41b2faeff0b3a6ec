/** Lists the chunks of a volume: those that it shows, and those that only its snapshots show. */
import {
  type ChunkId,
  HoldfastError,
  INTERNAL_SESSION,
  type View,
  type ViewAnswers,
} from '@holdfast/protocol';
import type { Context } from '../context.ts';
import { chunkIn, chunkKey, keyAfter } from '../format/keys.ts';
import { CHUNK } from '../format/records.ts';
import { abandonedBasesOf } from '../snapshots/bases.ts';
import { allTrees } from '../snapshots/trees.ts';
import type { StateSource } from '../state/state.ts';
import { Transaction } from '../state/transaction.ts';
import { isShared } from './shared-chunks.ts';

type Listed = ViewAnswers['chunks']['chunks'][number];

const FIRST = '0'.repeat(32) as ChunkId;
const LAST = 'f'.repeat(32) as ChunkId;

/** Sorted by id. What a clone inherits is listed for the volume of its base, while there is one. */
export async function volumeChunks(
  state: StateSource,
  { home, session }: Context,
  { after, count }: Extract<View, { view: 'chunks' }>,
): Promise<ViewAnswers['chunks']> {
  if (session !== INTERNAL_SESSION)
    throw new HoldfastError('FORBIDDEN', 'only peers of the cluster may query this');
  const transaction = new Transaction(state);
  const abandoned = abandonedBasesOf(transaction, home);
  const chunks = new Map<ChunkId, Listed>();
  // All trees were read up to this id.
  let reached: ChunkId = LAST;
  for (const tree of [...allTrees(transaction, home), ...abandoned]) {
    const from = after === '' ? chunkKey(tree, FIRST) : keyAfter(chunkKey(tree, after));
    let found = 0;
    let last: ChunkId = LAST;
    for await (const [key, bytes] of state.scan(from, keyAfter(chunkKey(tree, LAST)), count)) {
      found++;
      last = chunkIn(key);
      const { length, freed, loan } = CHUNK.decode(bytes);
      if (freed !== 0 || chunks.has(last)) continue;
      const mayBeShared = abandoned.includes(tree) || isShared(transaction, { chunk: last, loan });
      chunks.set(last, { chunk: last, length, ...(mayBeShared && { isShared: true }) });
    }
    if (found === count && last < reached) reached = last;
  }
  const read = [...chunks.values()].filter(({ chunk }) => chunk <= reached);
  read.sort((a, b) => (a.chunk < b.chunk ? -1 : 1));
  return { chunks: read, ...(reached !== LAST && { next: reached }) };
}
