/** Lists which files refer to which chunks, so that a lost chunk can be traced to its files. */
import { HoldfastError, INTERNAL_SESSION, type View, type ViewAnswers } from '@holdfast/protocol';
import type { Context } from '../context.ts';
import { keyFromText, keyText } from '../format/key-text.ts';
import {
  headOfHistory,
  isHeadKey,
  type KeyRange,
  KIND,
  keyAfter,
  kindRange,
  parseKey,
  rangeOf,
} from '../format/keys.ts';
import { HISTORY, REGION } from '../format/records.ts';
import { abandonedBasesOf } from '../snapshots/bases.ts';
import { allTrees } from '../snapshots/trees.ts';
import { entriesOf } from '../state/range-scans.ts';
import type { StateSource } from '../state/state.ts';
import { Transaction } from '../state/transaction.ts';
import { REGION_BYTES } from './content-editor.ts';
import { tallyOf } from './pieces.ts';

type Answer = ViewAnswers['chunk-users'];

/** A page ends after this many regions, or with the region that reaches this many chunks. */
const PAGE = { regions: 1_024, chunks: 16_384 };

/**
 * Scans the regions of all trees of a volume. Heads come before history, so a region that moves
 * there meanwhile is found twice and never missed.
 */
export async function chunkUsers(
  state: StateSource,
  { home, session }: Context,
  { after }: Extract<View, { view: 'chunk-users' }>,
): Promise<Answer> {
  if (session !== INTERNAL_SESSION)
    throw new HoldfastError('FORBIDDEN', 'only peers of the cluster may query this');
  const resumed = keyAfter(keyFromText(after));
  const transaction = new Transaction(state);
  const ranges = [...allTrees(transaction, home), ...abandonedBasesOf(transaction, home)]
    .toSorted((a, b) => a - b)
    .flatMap((tree): KeyRange[] => [
      kindRange(tree, KIND.region),
      rangeOf(Buffer.concat([kindRange(tree, KIND.history).from, Uint8Array.of(KIND.region)])),
    ]);
  const users: Answer['users'][number][] = [];
  let chunks = 0;
  for (const { from, to } of ranges) {
    if (Buffer.compare(resumed, to) >= 0) continue;
    const rest = { from: Buffer.compare(resumed, from) > 0 ? resumed : from, to };
    for await (const [key, bytes] of entriesOf(state, rest)) {
      const user = userOf(key, bytes);
      chunks += user.chunks.length;
      if (users.push(user) === PAGE.regions || chunks >= PAGE.chunks)
        return { users, next: keyText(key) };
    }
  }
  return { users };
}

function userOf(key: Uint8Array, bytes: Uint8Array): Answer['users'][number] {
  const isHead = isHeadKey(key);
  const { owner, pieces } = REGION.decode(isHead ? bytes : HISTORY.decode(bytes).record);
  const { ino: content, number: region } = parseKey(isHead ? key : headOfHistory(key).head);
  return {
    ino: owner === 0 ? content : owner,
    offset: region * REGION_BYTES,
    length: REGION_BYTES,
    chunks: [...tallyOf(pieces.all()).chunks.keys()],
  };
}
