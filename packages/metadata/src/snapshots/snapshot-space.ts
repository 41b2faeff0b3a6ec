/**
 * Computes the space that removing one snapshot would free. Its own versions are those that no
 * other pin sees. They died after it and not after the next pin, which is one range of the table of
 * deaths. A chunk is freed if all its live bytes belong to them, and no other tree shares it. Garbage keeps its live bytes until
 * it is collected, so the response says whether there is any. The cost is a scan of that range, and
 * memory for the ids of its chunks.
 */
import type { ChunkId, ViewAnswers } from '@holdfast/protocol';
import { tallyOf } from '../content/pieces.ts';
import { isShared } from '../content/shared-chunks.ts';
import { type Context, volumeOf } from '../context.ts';
import { headType } from '../format/head-types.ts';
import {
  chunkKey,
  deathsRange,
  headOfDeath,
  headsRange,
  historyKey,
  KIND,
  parseKey,
  shardKindRange,
  snapshotKey,
} from '../format/keys.ts';
import { BLOB, CHUNK, DEATH, HISTORY, REGION, SNAPSHOT } from '../format/records.ts';
import type { StateSource } from '../state/state.ts';
import { wholeRange } from '../state/whole-range.ts';
import { hasPin, pinAfter, pinsOf } from './pins.ts';
import { snapshotRecordOf } from './snapshots.ts';

type Space = ViewAnswers['snapshot-space'];

const NOTHING: Space = { chunkBytes: 0, inlineBytes: 0, isSettled: true };
/** The kinds of marks of uncollected garbage. */
const WAITING = ['unpinned', 'deadContent', 'contentCut', 'closedTree'] as const;

/**
 * The space that removing a snapshot would free at the time of the query: exact if `isSettled`,
 * otherwise a lower bound. Throws ESTALE if the snapshot is gone.
 */
export async function snapshotSpace(
  state: StateSource,
  context: Context,
  generation: number,
): Promise<Space> {
  const record = snapshotRecordOf(context.transaction, context.volume, generation);
  // Its clones, or a tree rolled back to it, keep all of it alive.
  if (record.clones.length > 0) return NOTHING;
  return spaceOf(state, context, generation);
}

/**
 * The space that unpinning a generation frees, including base snapshots that are released with it.
 */
async function spaceOf(state: StateSource, context: Context, generation: number): Promise<Space> {
  const { volume, transaction } = context;
  // What a remote base shows belongs to another shard.
  if (volumeOf(context).isRemoteBase) return NOTHING;
  const own = await ownSpace(state, context, generation);
  const { isClosed, baseVolume, baseGeneration } = volumeOf(context);
  if (!isClosed || baseVolume === 0 || pinsOf(transaction, volume).length > 1) return own;
  const base = transaction.read(SNAPSHOT, snapshotKey(baseVolume, baseGeneration));
  const isLast = base?.removed === true && base.clones.length === 1;
  if (!isLast) return own;
  const below = await spaceOf(state, { ...context, volume: baseVolume }, baseGeneration);
  return {
    chunkBytes: own.chunkBytes + below.chunkBytes,
    inlineBytes: own.inlineBytes + below.inlineBytes,
    isSettled: own.isSettled && below.isSettled,
  };
}

/** Whether nothing of a tree waits to be deleted. */
async function isTreeSettled(state: StateSource, { volume }: Context): Promise<boolean> {
  for (const kind of WAITING) {
    const { from, to } = shardKindRange(kind, volume);
    for await (const _ of state.scan(from, to, 1)) return false;
  }
  return true;
}

/** The space that unpinning a generation frees in its own tree. */
async function ownSpace(state: StateSource, context: Context, generation: number): Promise<Space> {
  const { volume, transaction } = context;
  const pins = pinsOf(transaction, volume);
  const others = pins.filter((pin) => pin !== generation);
  const last = Math.min(pinAfter(pins, generation), volumeOf(context).generation);
  const chunks = new Map<ChunkId, number>();
  let inlineBytes = 0;
  const versions = versionsBetween(state, context, generation, last, others);
  for await (const { kind, record } of concat(versions, headsSeenBy(state, context, generation))) {
    if (kind === KIND.blob) inlineBytes += BLOB.decode(record).bytes.length;
    if (kind !== KIND.region) continue;
    for (const [chunk, bytes] of tallyOf(REGION.decode(record).pieces.all()).chunks) {
      chunks.set(chunk, (chunks.get(chunk) ?? 0) + bytes);
    }
  }
  let chunkBytes = 0;
  for (const [chunk, bytes] of chunks) {
    const known = state.get(chunkKey(volume, chunk));
    if (known === undefined) continue;
    const { liveBytes, length, loan } = CHUNK.decode(known);
    if (liveBytes === bytes && !isShared(transaction.fresh(), { chunk, loan }))
      chunkBytes += length;
  }
  return { chunkBytes, inlineBytes, isSettled: await isTreeSettled(state, context) };
}

interface Found {
  readonly kind: number;
  readonly record: Uint8Array;
}

async function* concat(...parts: readonly AsyncIterable<Found>[]): AsyncGenerator<Found> {
  for (const part of parts) yield* part;
}

/**
 * Yields the heads of a closed tree that only its last snapshot shows. They have not died, so the
 * table of deaths lacks them. This scans the whole tree.
 */
async function* headsSeenBy(
  state: StateSource,
  context: Context,
  generation: number,
): AsyncGenerator<Found> {
  const { isClosed, newestPin } = volumeOf(context);
  if (!isClosed || generation !== newestPin) return;
  const { volume, transaction } = context;
  const before = pinsOf(transaction, volume).at(-2) ?? 0;
  const range = headsRange(volume);
  for await (const [key, record] of wholeRange(state, range)) {
    const { kind } = parseKey(key);
    const { birth } = headType(kind).decode(record);
    if (birth > before && birth <= generation) yield { kind, record };
  }
}

/** Versions that died after a generation, up to another one, and that none of the pins sees. */
async function* versionsBetween(
  state: StateSource,
  { volume }: Context,
  generation: number,
  last: number,
  pins: readonly number[],
): AsyncGenerator<Found> {
  const range = deathsRange(volume, generation + 1, last);
  for await (const [key, bytes] of wholeRange(state, range)) {
    const { head, death } = headOfDeath(key);
    const { birth } = DEATH.decode(bytes);
    if (birth > generation || hasPin(pins, birth, death)) continue;
    const version = state.get(historyKey(head, death));
    if (version === undefined) continue;
    yield { kind: parseKey(head).kind, record: HISTORY.decode(version).record };
  }
}
