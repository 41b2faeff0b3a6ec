/** Says which chunks a shard still needs. */
import {
  type ChunkId,
  HoldfastError,
  INTERNAL_SESSION,
  type View,
  type ViewAnswers,
  type VolumeNumber,
} from '@holdfast/protocol';
import { wasShared } from '../content/shared-chunks.ts';
import { afterVolume, chunkIn, chunkKey, keyAfter, volumeIn, volumeRange } from '../format/keys.ts';
import { CHUNK, type ChunkRecord } from '../format/records.ts';
import { countersOf } from '../sessions/counters.ts';
import type { StateSource } from '../state/state.ts';
import { Transaction } from '../state/transaction.ts';
import type { ViewRequest } from '../view-request.ts';

/** The query 'known-chunks'. */
export type KnownChunksView = Extract<View, { view: 'known-chunks' }>;

/** Records that one scan takes from the state. */
const SCAN_ENTRIES = 128;
/** Chunks that are looked up one by one between two scans. Nothing else runs meanwhile. */
const LOOKUPS_MAX = 64;

/** Above all keys. */
const END = Uint8Array.of(0xff, 0xff, 0xff, 0xff);

/**
 * Reports which of the given chunks any tree of the shard has a record of, and which of those are
 * not freed. No record appears below the GC watermark however long the scans take, so the watermark
 * is read first. It is read again at the end, because a state that is discarded meanwhile has
 * neither records nor a watermark.
 */
export async function knownChunks(
  state: StateSource,
  { session, view: { chunks } }: ViewRequest<KnownChunksView>,
): Promise<ViewAnswers['known-chunks']> {
  if (session !== INTERNAL_SESSION)
    throw new HoldfastError('FORBIDDEN', 'only peers of the cluster may query this');
  const before = gcWatermarkIn(state);
  const known = new Set<ChunkId>();
  const inUse = new Set<ChunkId>();
  const wanted = [...new Set(chunks)].sort();
  for await (const tree of wanted.length === 0 ? [] : treesOf(state)) {
    for await (const [chunk, { freed }] of knownIn(state, tree, wanted)) {
      known.add(chunk);
      if (freed === 0) inUse.add(chunk);
    }
  }
  // Last, because a chunk may have passed from a tree that was not searched yet to one that was. It may also be only lent.
  const transaction = new Transaction(state);
  for (const chunk of wanted) {
    if (inUse.has(chunk) || !wasShared(transaction, chunk)) continue;
    known.add(chunk);
    inUse.add(chunk);
  }
  const gcWatermark = Math.min(before, gcWatermarkIn(state));
  return { known: [...known], inUse: [...inUse], gcWatermark };
}

function gcWatermarkIn(state: StateSource): number {
  return countersOf(new Transaction(state)).gcWatermark;
}

/** Yields every number that has records: volumes, their trees and remote bases, even dead ones. */
async function* treesOf(state: StateSource): AsyncGenerator<VolumeNumber> {
  let from = volumeRange(1 as VolumeNumber).from;
  for (;;) {
    let tree: VolumeNumber | undefined;
    for await (const [key] of state.scan(from, END, 1)) tree = volumeIn(key);
    if (tree === undefined) return;
    yield tree;
    from = afterVolume(tree);
  }
}

/**
 * Yields the wanted chunks (ascending) that a tree has. Scans are cheaper if the chunks are
 * neighbours or the tree is small, and lookups if they lie far apart, like the chunks of a segment.
 * So the two alternate.
 */
async function* knownIn(
  state: StateSource,
  tree: VolumeNumber,
  wanted: readonly ChunkId[],
): AsyncGenerator<[ChunkId, ChunkRecord]> {
  const end = wanted.at(-1);
  if (end === undefined) return;
  const to = keyAfter(chunkKey(tree, end));
  const asked = new Set(wanted);
  let last: ChunkId | undefined;
  let lookupsLeft = 0;
  for (const next of wanted) {
    if (last !== undefined && next <= last) continue;
    if (lookupsLeft-- > 0) {
      const bytes = state.get(chunkKey(tree, next));
      if (bytes !== undefined) yield [next, CHUNK.decode(bytes)];
      continue;
    }
    lookupsLeft = LOOKUPS_MAX;
    let found = 0;
    for await (const [key, bytes] of state.scan(chunkKey(tree, next), to, SCAN_ENTRIES)) {
      found++;
      last = chunkIn(key);
      if (asked.has(last)) yield [last, CHUNK.decode(bytes)];
    }
    if (found < SCAN_ENTRIES) return;
  }
}
