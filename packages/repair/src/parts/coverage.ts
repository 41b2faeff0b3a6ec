/**
 * Tells whether the replicas of a chunk can do without the hosts that it leaves. For copies a listing shows that. But replicas that all
 * list a chunk may have the same part twice, or be fewer than its parts.
 */
import type { CopyCondition } from '@holdfast/chunk-store';
import {
  type ChunkId,
  type ClusterMap,
  LIMITS,
  lossesTolerated,
  type PeerNumber,
  partitionOf,
  placementOf,
  rulingCode,
} from '@holdfast/protocol';
import type { CheckAnswer } from '../fsck/service.ts';
import { isFor } from '../holdings.ts';
import { REPAIR_LIMITS } from '../limits.ts';
import type { PeerCall } from '../peers.ts';

type Conditions = ReadonlyMap<PeerNumber, CopyCondition | undefined>;

/** Whom {@link surveyChunks} asks, and how. */
export interface ChunkSurvey {
  readonly call: PeerCall;
  readonly signal: AbortSignal;
  readonly peersOf: (chunk: ChunkId) => Iterable<PeerNumber>;
  readonly readData?: boolean;
}

/** What each peer has of each chunk. Undefined stands for a peer that does not answer. */
export async function surveyChunks(
  chunks: readonly ChunkId[],
  { call, signal, peersOf, readData = false }: ChunkSurvey,
): Promise<Map<ChunkId, Conditions>> {
  const found = new Map(
    chunks.map((chunk) => [chunk, new Map<PeerNumber, CopyCondition | undefined>()]),
  );
  const asked = new Map<PeerNumber, ChunkId[]>();
  for (const chunk of chunks)
    for (const peer of new Set(peersOf(chunk))) asked.getOrInsert(peer, []).push(chunk);
  const count = readData ? REPAIR_LIMITS.batchCount : LIMITS.knownChunksMax;
  const ask = async ([peer, all]: [PeerNumber, ChunkId[]]): Promise<void> => {
    for (let at = 0; at < all.length; at += count) {
      const header = { chunks: all.slice(at, at + count), readData };
      const options = { signal, deadlineMs: REPAIR_LIMITS.chunkMsMax };
      const answer = await call<CheckAnswer>(peer, 'chunk.check', header, options).catch(() => {});
      for (const [index, chunk] of header.chunks.entries())
        found.get(chunk)?.set(peer, answer?.header.copies[index]);
    }
  };
  await Promise.all(Array.from(asked, ask));
  return found;
}

/** Whether the replicas that are to keep a chunk are as safe alone as with the others, or as safe as its code asks. Pure. */
export function isCovered(row: readonly PeerNumber[], found: Conditions): boolean {
  if ([...found.values()].includes(undefined)) return false;
  const good = [...found].flatMap(([peer, copy]) =>
    copy?.condition === 'good' ? { ...copy, peer } : [],
  );
  const code = rulingCode(good);
  if (code === undefined) return true;
  const staying = good.filter(
    ({ peer, copies }) => row.includes(peer) && isFor(row.indexOf(peer), copies),
  );
  const wanted = Math.min(code.parity, row.length - 1, lossesTolerated(good));
  return lossesTolerated(staying) >= wanted;
}

/** Those of the chunks for which {@link isCovered} holds. It asks nobody in a cluster that has never had parts. */
export async function coveredChunks(
  chunks: readonly ChunkId[],
  map: ClusterMap,
  survey: Pick<ChunkSurvey, 'call' | 'signal'> & {
    readonly leaving: readonly PeerNumber[];
    /** Parts are read in full before they may stand in for a copy of this peer. */
    readonly verifiesFor?: PeerNumber;
  },
): Promise<readonly ChunkId[]> {
  if (map.parityMin === undefined) return chunks;
  const rowOf = (chunk: ChunkId) => placementOf(map, partitionOf(chunk)).replicas;
  const peersOf = (chunk: ChunkId) => [...rowOf(chunk), ...survey.leaving];
  const found = await surveyChunks(chunks, { ...survey, peersOf });
  const isPart = (copy: CopyCondition | undefined): boolean => copy !== undefined && 'part' in copy;
  const { verifiesFor: self } = survey;
  const replacing = [...found].flatMap(([chunk, all]) =>
    self !== undefined && !isPart(all.get(self)) && all.values().some(isPart) ? chunk : [],
  );
  for (const [chunk, all] of await surveyChunks(replacing, { ...survey, peersOf, readData: true }))
    found.set(chunk, all);
  return chunks.filter((chunk) => isCovered(rowOf(chunk), found.get(chunk) ?? new Map()));
}
