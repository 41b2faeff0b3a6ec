/** What the leader of a volume shard does without being asked: it frees space, moves small writes, and flattens clones. */
import type { FreedPlace, QueryBase, StateSource } from '@holdfast/metadata';
import {
  type ChunkId,
  type Command,
  type CommandResult,
  HoldfastError,
  type Operation,
  type OperationAnswer,
  ROOT_VOLUME,
  type ShardId,
  type VolumeNumber,
} from '@holdfast/protocol';
import { Workers } from '@holdfast/runtime';
import type { RunInShard } from './calls/shard-calls.ts';
import { BaseCopier } from './clones/base-copier.ts';
import { Flattener } from './clones/flattener.ts';
import { Housekeeping } from './gc/housekeeping.ts';
import { InlineMover } from './inline/inline-mover.ts';
import type { InlineDestination } from './inline/options.ts';

/** What the peer gives to the background work of each shard. */
export interface BackgroundOptions {
  /** Default: their failures are told to nobody. */
  readonly workers?: Workers;
  readonly deleteChunks: (chunks: readonly ChunkId[]) => Promise<readonly ChunkId[]>;
  /** See Housekeeping; when absent, this replica is asked alone. */
  readonly confirmFreed?: (
    shard: ShardId,
    freed: readonly FreedPlace[],
  ) => Promise<ReadonlySet<number>>;
  /** See HousekeepingOptions.onRefusal. */
  readonly onReclaimRefused?: (shard: ShardId, error: HoldfastError) => void;
  /** Borrows and returns the chunks of other shards. If absent: NO_QUORUM. */
  readonly runInShard?: RunInShard;
  /** Where inline writes are eventually moved. If absent, they stay in the metadata. */
  readonly inline?: InlineDestination;
  readonly collectGraceMs?: number;
}

/** The shard that the work is done in. */
interface LedShard {
  readonly shard: ShardId;
  readonly state: StateSource;
  readonly look: QueryBase;
  /** Proposes an internal operation. With `takesSpace`, a nearly full disk refuses it. */
  readonly propose: (
    operation: Operation,
    volume?: VolumeNumber,
    how?: { readonly takesSpace: boolean },
  ) => Promise<CommandResult>;
  readonly now: () => number;
  readonly nowNs: () => bigint;
}

const nowhere: RunInShard = async () => {
  throw new HoldfastError('NO_QUORUM', 'this peer reaches no other shards');
};

/** Runs while this peer leads the shard. */
export class BackgroundWork {
  readonly #housekeeping: Housekeeping;
  readonly #inlineMover: InlineMover | undefined;
  readonly #copier: BaseCopier;
  readonly #flattener: Flattener;

  constructor({ shard, state, look, propose, now, nowNs }: LedShard, options: BackgroundOptions) {
    const { workers = new Workers(), runInShard = nowhere, deleteChunks, inline } = options;
    const { collectGraceMs } = options;
    this.#housekeeping = new Housekeeping({
      state,
      workers,
      propose,
      confirm: async (freed) =>
        options.confirmFreed?.(shard, freed) ?? new Set(freed.map(({ place }) => place)),
      deleteChunks,
      returnChunks: (loan, chunks) =>
        runInShard(loan.shard, ROOT_VOLUME, { op: 'return-chunks', by: loan.by, chunks }),
      onRefusal: (error) => options.onReclaimRefused?.(shard, error),
      nowNs,
      ...(collectGraceMs !== undefined && { graceMs: collectGraceMs }),
    });
    this.#inlineMover =
      inline &&
      new InlineMover({ ...inline, workers, shard, state, propose, deleteChunks, now, nowNs });
    this.#copier = new BaseCopier({ state, look, runInShard, workers, propose });
    this.#flattener = new Flattener({
      state,
      workers,
      propose: (operation) => propose(operation, ROOT_VOLUME, { takesSpace: true }),
    });
  }

  get #parts() {
    return [this.#housekeeping, this.#inlineMover, this.#copier, this.#flattener];
  }

  start(): void {
    for (const part of this.#parts) part?.start();
  }

  /** Resolves when what is under way has ended. */
  async stop(): Promise<void> {
    await Promise.all(this.#parts.map(async (part) => part?.stop()));
  }

  /** Called for each applied command. */
  applied(command: Command, answer: OperationAnswer): void {
    this.#inlineMover?.applied(command, answer);
    this.#copier.applied(command);
    this.#flattener.applied(command);
  }

  /** Called for each refused command of a client, which may succeed once some of this work is done. */
  refused(command: Command, { code, detail }: Extract<CommandResult, { ok: false }>): void {
    this.#inlineMover?.refused(command, detail);
    if (code === 'EDQUOT') this.#housekeeping.wake();
  }
}
