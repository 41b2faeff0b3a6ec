/** Checks all copies of some chunks, has the bad ones repaired, and finds the bytes that are lost. */
import type { CopyCondition } from '@holdfast/chunk-store';
import {
  type CheckedChunks,
  type ChunkId,
  type ClusterMap,
  type CopyOrPart,
  codeOf,
  describeFailure,
  hasPeerFailed,
  isReadable,
  LIMITS,
  lossesTolerated,
  madeAtOf,
  type PeerNumber,
  type PeerRecord,
  partitionOf,
  placementOf,
  rulingCode,
} from '@holdfast/protocol';
import { mapInParallel, pause } from '@holdfast/runtime';
import { isFor, isNamed } from '../holdings.ts';
import { REPAIR_DEFAULTS, REPAIR_LIMITS } from '../limits.ts';
import type { PeerCall } from '../peers.ts';
import type { CheckAnswer } from './service.ts';

/** Milliseconds for a peer to read or fetch one batch. */
const BATCH_MS_MAX = 120_000;
/** Seconds after a chunk was made in which its last copies may still be on their way. */
const YOUNG_SECONDS = 60;
/** Objects of the bucket that are checked at a time. */
const OBJECTS_IN_FLIGHT = 8;

/** A chunk and its length in bytes. */
export interface SizedChunk {
  readonly chunk: ChunkId;
  readonly length: number;
}

/** The numbers of the checksum blocks of each chunk that no peer can read. */
export type LostBlocks = Map<ChunkId, ReadonlySet<number>>;

/** What the check of a volume's chunks has found so far. */
export interface ChunkFindings {
  readonly counts: CheckedChunks;
  readonly lost: LostBlocks;
  /** Names of peers whose answer is missing, or lacks a disk. */
  readonly silentPeers: Set<string>;
  /** Why archived chunks were not checked. */
  bucketFailure?: string;
}

/** The findings before the first chunk. */
export function noFindings(): ChunkFindings {
  const copies = { goodCopies: 0, repairedCopies: 0, unrepairedCopies: 0, uncheckedCopies: 0 };
  return { counts: { chunks: 0, bytes: 0, ...copies }, lost: new Map(), silentPeers: new Set() };
}

/** Chunks of one volume. */
export interface ChunkBatch {
  /** At most LIMITS.knownChunksMax. */
  readonly chunks: readonly SizedChunk[];
  /** The volume's number of copies, for chunks that no peer knows. */
  readonly replicas: number;
  /** Those of the chunks that the volume's shard has not freed. */
  readonly inUse: (chunks: readonly ChunkId[]) => Promise<readonly ChunkId[]>;
}

/** Whether the object of an archived chunk is missing or, with `readData`, damaged. Throws if that cannot be told. */
export type IsObjectLost = (chunk: ChunkId, readData: boolean) => Promise<boolean>;

/** What {@link ChunkChecker} works with. */
export interface ChunkCheckerParts {
  readonly map: () => ClusterMap;
  readonly call: PeerCall;
  readonly isObjectLost?: IsObjectLost | undefined;
  readonly readData: boolean;
  readonly signal: AbortSignal;
}

/** A chunk with what the peers said of it. */
interface Surveyed extends SizedChunk {
  readonly answers: ReadonlyMap<PeerNumber, CopyCondition>;
  /** The peers with a good copy, those that need one, and those that should have one but are silent. */
  readonly good: readonly PeerNumber[];
  readonly bad: readonly PeerNumber[];
  readonly unchecked: readonly PeerNumber[];
}

/** Checks chunks for one run of fsck. A peer that fails to answer is not asked again in that run. */
export class ChunkChecker {
  readonly #parts: ChunkCheckerParts;
  readonly #silent = new Set<PeerNumber>();
  #bucketFailure: string | undefined;
  /** Peers that have answered while one of their disks was out. */
  readonly #partial = new Set<PeerNumber>();

  constructor(parts: ChunkCheckerParts) {
    this.#parts = parts;
  }

  /** Checks and repairs a batch, and adds to `findings`. Throws the shard's outages, and the signal's reason. */
  async check(batch: ChunkBatch, findings: ChunkFindings): Promise<void> {
    const { counts } = findings;
    const first = await this.#survey(batch, batch.chunks, 'replicas');
    counts.chunks += first.length;
    for (const { length, good, unchecked } of first) {
      counts.bytes += length;
      counts.goodCopies += good.length;
      counts.uncheckedCopies += unchecked.length;
      this.#noteSilent(findings, ({ number }) => unchecked.includes(number));
    }
    await this.#checkObjects(batch, first.filter(isOnlyInBucket), findings);
    const suspects = await stillInUse(batch, await this.#confirmed(batch, first.filter(isSuspect)));
    if (suspects.length === 0) return;
    await this.#repair(suspects);
    // A copy may also wait on another peer to be handed over, or have moved between two answers.
    const last = await this.#survey(batch, suspects, 'all');
    for (const [at, { good }] of last.entries())
      counts.repairedCopies += suspects[at]?.bad.filter((peer) => good.includes(peer)).length ?? 0;
    for (const left of await stillInUse(batch, last.filter(isSuspect))) {
      const blocks = isReadable(soundOf(left)) ? new Set<number>() : await this.#lostBlocks(left);
      if (blocks.size === 0) {
        counts.unrepairedCopies += Math.max(left.bad.length, Number(hasPartTwice(left)));
        continue;
      }
      findings.lost.set(left.chunk, blocks);
      this.#noteSilent(findings, (peer) => !this.#isAsked(peer) && !isEmptied(peer));
      this.#noteSilent(findings, ({ number }) => this.#partial.has(number));
    }
  }

  /** A bucket that has failed is not asked again in this run. */
  async #checkObjects(
    batch: ChunkBatch,
    archived: readonly Surveyed[],
    findings: ChunkFindings,
  ): Promise<void> {
    const { isObjectLost, readData, signal } = this.#parts;
    if (archived.length === 0 || isObjectLost === undefined) return;
    const areLost = await mapInParallel(archived, OBJECTS_IN_FLIGHT, async ({ chunk }) => {
      if (this.#bucketFailure !== undefined || signal.aborted) return false;
      return isObjectLost(chunk, readData).catch((error: unknown) => {
        this.#bucketFailure = describeFailure(error);
        return false;
      });
    });
    signal.throwIfAborted();
    if (this.#bucketFailure !== undefined) findings.bucketFailure = this.#bucketFailure;
    for (const { chunk, length } of await stillInUse(
      batch,
      archived.filter((_, at) => areLost[at]),
    )) {
      const blocks = Array.from({ length: Math.ceil(length / LIMITS.checksumBlockBytes) });
      findings.lost.set(chunk, new Set(blocks.keys()));
    }
  }

  #noteSilent({ silentPeers }: ChunkFindings, isMeant: (peer: PeerRecord) => boolean): void {
    for (const peer of this.#parts.map().peers) if (isMeant(peer)) silentPeers.add(peer.name);
  }

  /** Looks again at new chunks: a write is committed before its slowest copy has arrived. */
  async #confirmed(batch: ChunkBatch, suspects: readonly Surveyed[]): Promise<Surveyed[]> {
    const youngFrom = Date.now() / 1000 - YOUNG_SECONDS;
    const isInFlight = ({ chunk, bad, answers }: Surveyed): boolean =>
      madeAtOf(chunk) > youngFrom &&
      bad.every((peer) => answers.get(peer)?.condition === 'missing');
    const young = suspects.filter(isInFlight);
    if (young.length > 0) await pause(REPAIR_DEFAULTS.confirmMs, this.#parts.signal);
    const again = await this.#survey(batch, young, 'replicas');
    return [...suspects.filter((one) => !isInFlight(one)), ...again.filter(isSuspect)];
  }

  async #survey(
    { replicas }: ChunkBatch,
    chunks: readonly SizedChunk[],
    whom: 'replicas' | 'all',
  ): Promise<Surveyed[]> {
    const map = this.#parts.map();
    const all = chunks.map(({ chunk, length }) => {
      return { chunk, length, answers: new Map<PeerNumber, CopyCondition>() };
    });
    const ask = async ({ number }: PeerRecord): Promise<void> => {
      const asked = all.filter(
        ({ chunk }) => whom === 'all' || isNamed(map, partitionOf(chunk), number),
      );
      const copies = asked.length === 0 ? [] : await this.#conditions(number, asked);
      for (const [at, copy] of copies.entries()) asked[at]?.answers.set(number, copy);
    };
    await Promise.all(map.peers.filter((peer) => this.#isAsked(peer)).map(ask));
    return all.map((one) => ({ ...one, ...judged(map, one, replicas) }));
  }

  /** Empty if the peer does not answer. */
  async #conditions(
    peer: PeerNumber,
    asked: readonly SizedChunk[],
  ): Promise<readonly CopyCondition[]> {
    const { call, readData, signal } = this.#parts;
    const header = { chunks: asked.map(({ chunk }) => chunk), readData };
    const once = () =>
      call<CheckAnswer>(peer, 'chunk.check', header, { signal, deadlineMs: BATCH_MS_MAX });
    try {
      // A connection may have broken while it was idle.
      const answer = (await once().catch(once)).header;
      if (answer.hasDiskOut) this.#partial.add(peer);
      return answer.copies;
    } catch {
      signal.throwIfAborted();
      this.#silent.add(peer);
      return [];
    }
  }

  #isAsked({ number, state }: PeerRecord): boolean {
    return (state === 'up' || state === 'draining') && !this.#silent.has(number);
  }

  /** One peer after the other, so that a chunk which one has pieced together serves the next. */
  async #repair(suspects: readonly Surveyed[]): Promise<void> {
    const { call, map, signal } = this.#parts;
    const running = map()
      .peers.filter((peer) => this.#isAsked(peer))
      .map(({ number }) => number);
    for (const peer of running) {
      const chunks = suspects
        .filter(({ bad }) => bad.includes(peer))
        .map((suspect) => {
          const { chunk, length, good, answers } = suspect;
          // Which part a peer is to get depends on what all others have.
          const hasCopy = soundOf(suspect).some(({ part }) => part === undefined);
          const all = hasCopy ? good : [...new Set([...answers.keys(), ...running])];
          const holders = all.filter((other) => other !== peer).slice(0, REPAIR_LIMITS.holdersMax);
          return { chunk, length, holders };
        });
      if (chunks.length === 0) continue;
      // The next survey shows what has failed.
      await call(peer, 'chunk.repair', { chunks }, { signal, deadlineMs: BATCH_MS_MAX }).catch(() =>
        signal.throwIfAborted(),
      );
    }
  }

  /** Many small files share a chunk, and only those in its lost blocks are damaged. */
  async #lostBlocks({ chunk, length, answers }: Surveyed): Promise<Set<number>> {
    const holders = [...answers].filter(([, { condition }]) => condition !== 'missing');
    const lost = new Set<number>();
    for (let offset = 0; offset < length; offset += LIMITS.checksumBlockBytes) {
      const range = { chunk, offset, length: Math.min(LIMITS.checksumBlockBytes, length - offset) };
      const reads = holders.map(async ([peer, copy]): Promise<CopyOrPart | []> => {
        if (await this.#canRead(peer, 'chunk.read', range)) return {};
        const part = 'part' in copy ? copy.part : undefined;
        return part && (await this.#canRead(peer, 'chunk.part', range)) ? { part } : [];
      });
      if (!isReadable((await Promise.all(reads)).flat()))
        lost.add(offset / LIMITS.checksumBlockBytes);
    }
    return lost;
  }

  async #canRead(peer: PeerNumber, method: string, range: object): Promise<boolean> {
    const { call, signal } = this.#parts;
    if (this.#silent.has(peer)) return false;
    try {
      await call(peer, method, range, { signal, deadlineMs: BATCH_MS_MAX });
      return true;
    } catch (error) {
      signal.throwIfAborted();
      if (codeOf(error) === 'ARCHIVED') return true;
      const isAnswer = ['CORRUPT', 'CHUNK_MISSING', 'ERASURE_CODED'].includes(codeOf(error) ?? '');
      if (!isAnswer) this.#silent.add(peer);
      return false;
    }
  }
}

/** Sorts a chunk's peers by their answers. The chunk itself says how many copies it is to have. */
function judged(
  map: ClusterMap,
  { chunk, answers }: Pick<Surveyed, 'chunk' | 'answers'>,
  replicas: number,
): Pick<Surveyed, 'good' | 'bad' | 'unchecked'> {
  const told = [...answers.values()].flatMap((copy) => ('copies' in copy ? copy.copies : []));
  const placed = placementOf(map, partitionOf(chunk)).replicas;
  // The map leaves out peers that failed long ago, even if no others can take their place.
  const failed = map.peers
    .filter((peer) => hasPeerFailed(peer) && !placed.includes(peer.number))
    .map(({ number }) => number);
  const wanted = [...placed, ...failed].filter((_, place) =>
    told.length === 0 ? place < replicas : told.some((copies) => isFor(place, copies || replicas)),
  );
  const having = (condition: CopyCondition['condition']): PeerNumber[] =>
    [...answers].filter(([, copy]) => copy.condition === condition).map(([peer]) => peer);
  return {
    good: having('good'),
    bad: [...having('damaged'), ...having('missing').filter((peer) => wanted.includes(peer))],
    unchecked: wanted.filter((peer) => !answers.has(peer)),
  };
}

function isOnlyInBucket({ answers }: Surveyed): boolean {
  const copies = [...answers.values()].filter((copy) => copy.condition !== 'missing');
  return (
    copies.some(({ isStub }) => isStub) &&
    copies.every(({ isStub, condition }) => isStub || condition === 'damaged')
  );
}

function soundOf({ answers }: Surveyed): CopyOrPart[] {
  return [...answers.values()].flatMap((copy) => (copy.condition === 'good' ? copy : []));
}

/** Whether all replicas have something, and it is less safe than its code asks: its first replica has yet to put that right. */
function hasPartTwice(surveyed: Surveyed): boolean {
  const sound = soundOf(surveyed);
  return (
    surveyed.unchecked.length === 0 && lossesTolerated(sound) < (rulingCode(sound)?.parity ?? 0)
  );
}

function isSuspect(surveyed: Surveyed): boolean {
  return !isReadable(soundOf(surveyed)) || surveyed.bad.length > 0 || hasPartTwice(surveyed);
}

function isEmptied({ state, isDrained }: PeerRecord): boolean {
  return state === 'out' && isDrained === true;
}

/** The shard is asked after the peers: it frees a chunk before any peer deletes it. */
async function stillInUse(batch: ChunkBatch, suspects: readonly Surveyed[]): Promise<Surveyed[]> {
  if (suspects.length === 0) return [];
  const inUse = new Set(await batch.inUse(suspects.map(({ chunk }) => chunk)));
  return suspects.filter(({ chunk }) => inUse.has(chunk));
}
