/** Converts one chunk between copies and parts, on its first replica. Nothing is recorded: each run looks at what the replicas have. */
import { randomUUID } from 'node:crypto';
import {
  type ChunkPlace,
  type CopyCondition,
  type DiskSet,
  isDueForArchive,
  recordSize,
  warmth,
} from '@holdfast/chunk-store';
import { splitChunk } from '@holdfast/chunks';
import {
  type ChunkId,
  type ClusterMap,
  DEFAULT_POLICY,
  HoldfastError,
  isDead,
  type PeerNumber,
  type PeerRecord,
  partitionOf,
  placementOf,
} from '@holdfast/protocol';
import { type PeerCall, wholeChunk } from '@holdfast/repair';
import { REPAIR_LIMITS } from '@holdfast/repair/limits';
import {
  type ChunkGoal,
  type ChunkWish,
  type ConversionPhase,
  fitsRow,
  goalOf,
  type HeldRow,
  nextPhase,
} from './plan.ts';

/** From parts through copies to other parts takes four. More mean that something undoes the work. */
const PHASES_MAX = 6;

/** What {@link Converter} works with. */
export interface ConverterParts {
  readonly self: PeerNumber;
  readonly store: Pick<DiskSet, 'conversions' | 'read'>;
  readonly call: PeerCall;
  readonly config: { readonly compressAfterMs: number };
}

/** One run for one chunk. */
interface Run {
  readonly chunk: ChunkId;
  readonly own: ChunkPlace;
  readonly wish: ChunkWish;
  readonly row: readonly PeerNumber[];
  readonly token: string;
  bytes?: Uint8Array;
}

/** What is sound of a chunk. Undefined if a replica has not answered, or the chunk is archived, which the archiver sees to. */
export function heldIn(found: readonly (CopyCondition | undefined)[]): HeldRow | undefined {
  if (found.some((copy) => copy === undefined || 'isStub' in copy)) return undefined;
  return found.map((copy) => (copy?.condition === 'good' ? copy : undefined));
}

/** Works under one map. Its calls fail with STALE_MAP where a peer has another. */
export class Converter {
  readonly #parts: ConverterParts;
  readonly #map: ClusterMap;
  readonly #signal: AbortSignal;
  /** Those that take data. */
  readonly #cluster: readonly PeerRecord[];

  constructor(parts: ConverterParts, map: ClusterMap, signal: AbortSignal) {
    this.#parts = parts;
    this.#map = map;
    this.#signal = signal;
    this.#cluster = map.peers.filter(({ weight }) => weight > 0);
  }

  rowOf(chunk: ChunkId): readonly PeerNumber[] {
    return placementOf(this.#map, partitionOf(chunk)).replicas;
  }

  /** Whether this peer is the one that converts the chunk. */
  leads(chunk: ChunkId): boolean {
    return this.rowOf(chunk)[0] === this.#parts.self;
  }

  /** A conversion needs all replicas. */
  canRun(chunk: ChunkId): boolean {
    return !this.rowOf(chunk).some((peer) => isDead(this.#map, peer));
  }

  /** The hosts of the chunk's row, and of the cluster. */
  hostsOf(chunk: ChunkId): Parameters<typeof goalOf>[2] {
    const cluster = this.#cluster;
    const row = this.rowOf(chunk).flatMap(
      (peer) => cluster.find(({ number }) => number === peer) ?? [],
    );
    return { row, cluster };
  }

  /** Whether the chunk has more parts than hosts are left for them. */
  isDegraded(chunk: ChunkId, { part }: ChunkPlace): boolean {
    const { row, cluster } = this.hostsOf(chunk);
    return part !== undefined && !fitsRow(part, row, cluster);
  }

  wishOf(chunk: ChunkId, own: ChunkPlace): ChunkWish {
    const { notes = {}, part, length, copies } = own;
    const now = Date.now() / 1000;
    const isOld = now - warmth(chunk, notes) >= this.#parts.config.compressAfterMs / 1000;
    return {
      length,
      copyBytes: recordSize(part === undefined ? own : { length, blocks: [] }),
      replicas: notes.replicas ?? part?.replicas ?? (copies || DEFAULT_POLICY.replicas),
      erasure: notes.erasure,
      isCold: isOld && !isDueForArchive(chunk, own, now),
    };
  }

  /**
   * Brings a chunk to its goal, or with `isForArchive` to copies. Throws what a replica throws, and CHUNK_MISSING if the chunk cannot
   * be read. However it ends, the chunk is as safe as before, or as its goal.
   */
  async convert(chunk: ChunkId, { isForArchive = false } = {}): Promise<void> {
    const own = await this.#parts.store.conversions.compressed(chunk);
    if (own === undefined) return;
    const wish = { ...this.wishOf(chunk, own), ...(isForArchive && { erasure: 0 }) };
    const run: Run = { chunk, own, wish, row: this.rowOf(chunk), token: randomUUID() };
    for (let phases = 0; phases < PHASES_MAX; phases++) {
      let next = await this.#look(run, false);
      if (next?.phase.isFinal) next = await this.#look(run, true);
      if (next === undefined) return;
      await this.#take(run, next.goal, next.phase);
    }
    throw new HoldfastError('CONFLICT', `the replicas of chunk ${chunk} keep changing`);
  }

  async #look(
    run: Run,
    readData: boolean,
  ): Promise<{ goal: ChunkGoal; phase: ConversionPhase } | undefined> {
    const claims = run.row.map((peer) =>
      this.#call<CopyCondition>(run, peer, 'chunk.claim', { readData }),
    );
    const held = heldIn(await Promise.all(claims));
    // It is being deleted.
    if (held === undefined || held.every((one) => one === undefined)) return undefined;
    const goal = goalOf(run.wish, held, this.hostsOf(run.chunk));
    // Copies that are missing are left to repair.
    if (goal === 'copies' && held.every((one) => one?.part === undefined)) return undefined;
    const phase = nextPhase(goal, held, run.wish.replicas);
    return phase && { goal, phase };
  }

  async #take(run: Run, goal: ChunkGoal, { steps, isFinal }: ConversionPhase): Promise<void> {
    const { length, blocks } = run.own;
    const { replicas } = run.wish;
    run.bytes ??= await this.#bytesOf(run);
    const { bytes } = run;
    const parts = goal === 'copies' ? [] : splitChunk(bytes, goal);
    const urgency = this.isDegraded(run.chunk, run.own) && { isUrgent: true };
    const exchanges = steps.map(({ place, to }) => async (): Promise<unknown> => {
      const peer = run.row[place] as PeerNumber;
      const exchange = (header: unknown, body?: Uint8Array) =>
        this.#call(run, peer, 'chunk.exchange', { to: header, ...urgency }, body);
      if (to === 'nothing') return exchange(to);
      if (to === 'copy' || goal === 'copies') return exchange(replicas, bytes);
      return exchange({ ...goal, index: to, length, blocks, replicas }, parts[to]);
    });
    if (isFinal) for (const exchange of exchanges) await exchange();
    else await Promise.all(exchanges.map((exchange) => exchange()));
  }

  /** A host that the chunk has left may still have what the replicas lack. */
  async #bytesOf({ chunk, own, row }: Run): Promise<Uint8Array> {
    const { store, call } = this.#parts;
    const { length } = own;
    const here = own.part ? undefined : await store.read(chunk, 0, length).catch(() => undefined);
    if (here !== undefined) return here.bytes;
    const running = this.#map.peers.flatMap(({ number }) =>
      isDead(this.#map, number) ? [] : number,
    );
    const hosts = [...new Set([...row, ...running])];
    const coded = { chunk, length, call, signal: this.#signal };
    const bytes = await wholeChunk(coded, hosts, own.part?.data ?? 1);
    if (bytes !== undefined) return bytes;
    throw new HoldfastError('CHUNK_MISSING', `too few parts of chunk ${chunk} can be read`);
  }

  async #call<T>(
    { chunk, token }: Run,
    peer: PeerNumber,
    method: string,
    more: object,
    body?: Uint8Array,
  ): Promise<T> {
    const header = { chunk, token, epoch: this.#map.epoch, ...more };
    const options = { signal: this.#signal, deadlineMs: REPAIR_LIMITS.chunkMsMax };
    return (await this.#parts.call<T>(peer, method, header, { ...options, ...(body && { body }) }))
      .header;
  }
}
