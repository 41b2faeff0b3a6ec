/**
 * Asks the replicas of a shard for figures about its volumes. A replica answers from its own state, so that needs no
 * quorum and recalls no delegation.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { recordBytes } from '@holdfast/chunk-store';
import type { ShardHost } from '@holdfast/consensus';
import {
  type ChunkContents,
  chunkContents,
  freedChunks,
  type StateSource,
  type VolumeUsage,
  view,
  volumeUsage,
} from '@holdfast/metadata';
import {
  HoldfastError,
  INTERNAL_SESSION,
  isDead,
  LIMITS,
  membersOf,
  type PeerNumber,
  type RepositoryRecord,
  type ShardId,
  SYSTEM_SHARD,
  type VolumeNumber,
  type VolumeRecord,
} from '@holdfast/protocol';
import { type Peers, RPC, type RpcServer } from '@holdfast/rpc';
import type { MapCache } from '@holdfast/shard/system/map-cache';
import type { SystemShard } from '@holdfast/shard/system/system-shard';
import { shapeOf } from '@holdfast/wire/shape';
import { z } from 'zod';
import { CostlyResult } from './costly-result.ts';
import { isUnchangedSince } from './unchanged.ts';

declare module '@holdfast/rpc' {
  interface RpcAnswers {
    figures: Answer<unknown>;
  }
}

const QUESTION = z.strictObject({
  about: z.enum(['records', 'repositories', 'usage', 'chunks', 'unchanged']),
  shard: z.int().min(0).max(65_534) as unknown as z.ZodType<ShardId>,
  volumes: z.array(z.int().min(1).max(LIMITS.volumesMax) as unknown as z.ZodType<VolumeNumber>),
  /** For 'unchanged': for each volume the time of a snapshot, in milliseconds since the epoch. */
  sinceMs: z.array(z.number()).optional(),
});
type Question = z.infer<typeof QUESTION>;

/** What a replica can be asked about. */
interface Figures {
  /** Of the system shard: all volumes, those in the trash included. */
  records: readonly VolumeRecord[];
  /** Likewise. Builds before feature level 4 refuse this question, and the next. */
  repositories: readonly RepositoryRecord[];
  unchanged: readonly (readonly [VolumeNumber, boolean])[];
  usage: readonly (readonly [VolumeNumber, VolumeUsage])[];
  chunks: CountedChunks;
}

interface CountedChunks {
  /** When the count began, ISO 8601. */
  readonly countedAt: string;
  readonly volumes: readonly (readonly [VolumeNumber, ChunkContents])[];
  /** See BreakdownInput. */
  readonly freed: readonly (readonly [VolumeNumber, number])[];
}

interface Answer<T> {
  readonly figures: T;
  /** The last log entry that the replica has applied. */
  readonly applied: number;
  readonly isLeader: boolean;
}

/** What {@link ReplicaFigures} works with. */
export interface ReplicaFiguresParts {
  readonly self: PeerNumber;
  readonly raft: Pick<ShardHost, 'leaderOf' | 'isLeader' | 'status' | 'stateless'>;
  readonly map: Pick<MapCache, 'current'>;
  readonly peers: Peers;
  readonly systemShard: () => SystemShard | undefined;
  /** The state of a volume shard's replica on this peer. */
  readonly replicaState: (shard: ShardId) => StateSource | undefined;
  readonly stopping: AbortSignal;
}

/** Milliseconds for a replica to answer. It waits for a count of chunks for half of that time. */
const ANSWER_MS = {
  records: 2_000,
  repositories: 2_000,
  usage: 2_000,
  unchanged: 4_000,
  chunks: 10_000,
} as const;
/** Volumes that are read in one turn of the event loop, which Raft needs too. */
const VOLUMES_PER_TURN = 256;
/** Freed chunks that are read at a time. */
const FREED_PAGE = 1_024;

/** Answers for the replicas on this peer, and asks those on others. */
export class ReplicaFigures {
  readonly #parts: ReplicaFiguresParts;
  readonly #counts = new Map<ShardId, CostlyResult<CountedChunks>>();

  constructor(parts: ReplicaFiguresParts) {
    this.#parts = parts;
  }

  /** Lets other peers ask. */
  serve(server: RpcServer): void {
    server.handle(RPC.figures, ['node'], shapeOf(QUESTION), ({ request }) => this.#answer(request));
  }

  /** The answer of the shard's leader, or else of the replica that has applied most. Undefined if none answers in time. */
  async ask<About extends keyof Figures>(
    about: About,
    shard: ShardId,
    volumes: readonly VolumeNumber[] = [],
    more: Pick<Question, 'sinceMs'> = {},
  ): Promise<Answer<Figures[About]> | undefined> {
    const { self, raft, map } = this.#parts;
    const ask = (peer: PeerNumber) =>
      this.#askPeer(peer, { about, shard, volumes: [...volumes], ...more }) as Promise<
        Answer<Figures[About]> | undefined
      >;
    const leader = raft.leaderOf(shard);
    const fromLeader = leader === 0 ? undefined : await ask(leader);
    if (fromLeader !== undefined) return fromLeader;
    const others = membersOf(map.current, shard).filter(
      (peer) => peer !== leader && (peer === self || !isDead(map.current, peer)),
    );
    const answers = (await Promise.all(others.map(ask))).flatMap((answer) => answer ?? []);
    return answers.toSorted((a, b) => b.applied - a.applied)[0];
  }

  #askPeer(peer: PeerNumber, question: Question): Promise<Answer<unknown> | undefined> {
    const { self, peers, stopping } = this.#parts;
    const how = { deadlineMs: ANSWER_MS[question.about], signal: stopping };
    const ask = async (): Promise<Answer<unknown>> =>
      peer === self ? this.#answer(question) : peers.to(peer).call(RPC.figures, question, how);
    return ask().catch(() => undefined); // another replica answers, or the figures are shown as unknown
  }

  async #answer({ about, shard, volumes, sinceMs = [] }: Question): Promise<Answer<unknown>> {
    const { raft } = this.#parts;
    const applied = raft.status(shard)?.applied ?? 0;
    if (applied === 0 || raft.stateless().includes(shard)) throw noReplica(shard);
    const figuresOf: { [About in keyof Figures]: () => Figures[About] | Promise<Figures[About]> } =
      {
        records: () => Array.from(this.#registry().volumes, ({ record }) => record),
        repositories: () => this.#registry().repositories,
        unchanged: () => this.#unchanged(shard, volumes, sinceMs),
        usage: () => this.#usage(shard, volumes),
        chunks: () => this.#chunks(shard, volumes),
      };
    return { figures: await figuresOf[about](), applied, isLeader: raft.isLeader(shard) };
  }

  #registry(): SystemShard['state'] {
    const state = this.#parts.systemShard()?.state;
    if (state === undefined) throw noReplica(SYSTEM_SHARD);
    return state;
  }

  #unchanged(
    shard: ShardId,
    volumes: readonly VolumeNumber[],
    sinceMs: readonly number[],
  ): Promise<Figures['unchanged']> {
    const since = new Map(volumes.map((volume, index) => [volume, sinceMs[index] ?? 0]));
    return this.#ofEach(shard, volumes, (state, volume) =>
      isUnchangedSince(
        (wanted) => view(state, { session: INTERNAL_SESSION, volume, view: wanted }),
        since.get(volume) ?? 0,
      ).catch(() => false),
    );
  }

  #usage(shard: ShardId, volumes: readonly VolumeNumber[]): Promise<Figures['usage']> {
    return this.#ofEach(shard, volumes, volumeUsage);
  }

  #chunks(shard: ShardId, volumes: readonly VolumeNumber[]): Promise<CountedChunks> {
    const count = this.#counts.getOrInsertComputed(
      shard,
      () => new CostlyResult(() => performance.now()),
    );
    return count.get(ANSWER_MS.chunks / 2, async () => ({
      countedAt: new Date().toISOString(),
      volumes: await this.#ofEach(shard, volumes, (state, volume) =>
        chunkContents(state, volume, recordBytes),
      ),
      freed: await this.#freed(shard),
    }));
  }

  async #freed(shard: ShardId): Promise<[VolumeNumber, number][]> {
    const { replicaState, stopping } = this.#parts;
    const bytes = new Map<VolumeNumber, number>();
    for (let after: number | undefined = 0; after !== undefined; await nextTurn()) {
      stopping.throwIfAborted();
      const state = replicaState(shard);
      if (state === undefined) throw noReplica(shard);
      const page = await freedChunks(state, after, FREED_PAGE);
      for (const { volume, length } of page)
        bytes.set(volume, (bytes.get(volume) ?? 0) + recordBytes(length));
      after = page.at(-1)?.place;
    }
    return [...bytes];
  }

  /** Leaves out volumes that the shard does not have. */
  async #ofEach<T>(
    shard: ShardId,
    volumes: readonly VolumeNumber[],
    read: (state: StateSource, volume: VolumeNumber) => T | undefined | Promise<T | undefined>,
  ): Promise<[VolumeNumber, T][]> {
    const { replicaState, stopping } = this.#parts;
    const found: [VolumeNumber, T][] = [];
    for (const [index, volume] of volumes.entries()) {
      if ((index + 1) % VOLUMES_PER_TURN === 0) await nextTurn();
      stopping.throwIfAborted();
      const state = replicaState(shard);
      if (state === undefined) throw noReplica(shard);
      const figures = await read(state, volume);
      if (figures !== undefined) found.push([volume, figures]);
    }
    return found;
  }
}

function noReplica(shard: ShardId): HoldfastError {
  return new HoldfastError('NOT_FOUND', `this peer does not have the metadata of shard ${shard}`);
}
