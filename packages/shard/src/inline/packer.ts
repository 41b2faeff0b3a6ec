/** Writes bytes of files into chunks, and has the files refer to them. */
import type { CopyPolicy } from '@holdfast/chunks';
import { homeOf, inlineFile, pinnedUpTo, type StateReader, shardLevel } from '@holdfast/metadata';
import {
  type ChunkId,
  type CommandResult,
  gcWatermarkOf,
  HoldfastError,
  type InodeNumber,
  type VolumeNumber,
} from '@holdfast/protocol';
import { interruptible, pause, type RateLimiter } from '@holdfast/runtime';
import type { InlineLimits } from './limits.ts';
import type { InlineMetrics } from './metrics.ts';
import type { InlineMoverOptions } from './options.ts';
import { type HeldBytes, type MoveInline, Pack, type Repack, type SeenBytes } from './pack.ts';

/** Refusals of a proposal that say that it was not and never will be applied. */
const NEVER_APPLIED: ReadonlySet<string> = new Set(['NOT_LEADER', 'OVERLOADED', 'ENOSPC']);

/** How one round of work writes. */
interface PackWriting {
  readonly limits: InlineLimits;
  readonly pace: RateLimiter;
  readonly movedBytes: InlineMetrics['movedBytes'];
  /** No snapshot up to this generation shows the bytes that are added. Default: 0. */
  readonly unpinnedAfter?: number;
  /** Ends the round: calls then reject with EINTR. */
  readonly signal: AbortSignal;
}

/** Fills one {@link Pack} after the other. One chunk is under way at a time. */
export class Packer {
  readonly #options: InlineMoverOptions;
  readonly #how: PackWriting;
  #pack: Pack | undefined;

  constructor(options: InlineMoverOptions, how: PackWriting) {
    this.#options = options;
    this.#how = how;
  }

  /** As InlineDestination.policyOf, for a tree. */
  policyOf(tree: VolumeNumber): Promise<CopyPolicy | undefined> {
    const { policyOf, state } = this.#options;
    return interruptible(policyOf(homeOf(state, tree)), this.#how.signal);
  }

  /** Adds bytes of a tree's file, after a {@link flush} if they do not fit. */
  add(tree: VolumeNumber, seen: SeenBytes): Promise<void> {
    return this.#add(tree, (pack) => pack.add(seen));
  }

  /** The same for bytes that snapshots show. Only if {@link canRepackPinned}. */
  addHeld(tree: VolumeNumber, held: HeldBytes): Promise<void> {
    return this.#add(tree, (pack) => pack.addHeld(held));
  }

  async #add(tree: VolumeNumber, addTo: (pack: Pack) => boolean): Promise<void> {
    if (this.#pack?.volume === tree && addTo(this.#pack)) return;
    await this.flush();
    this.#pack = new Pack(tree, this.#how.limits);
    addTo(this.#pack);
  }

  /** Writes the pack as a chunk, then refers to it. Throws in an outage. */
  async flush(): Promise<void> {
    const pack = this.#pack;
    this.#pack = undefined;
    if (pack === undefined || pack.length === 0) return;
    const { chunks, now, metrics, shard } = this.#options;
    const { limits, pace, signal } = this.#how;
    const cost = pack.length + pack.partCount * limits.commandBytes;
    await pause(pace.reserve(cost, now()), signal);
    const policy = await this.policyOf(pack.volume);
    if (policy === undefined || signal.aborted) return;
    const writing = chunks.write(pack.body(), policy, signal);
    const { chunk } = await interruptible(writing, signal).catch((error: unknown) => {
      // A chunk that comes too late is named by nothing.
      writing.then((late) => this.#giveUp(late.chunk)).catch(() => {});
      throw error;
    });
    metrics.chunks.inc({ shard });
    await this.#refer(pack, chunk);
  }

  #giveUp(chunk: ChunkId): void {
    this.#options.deleteChunks([chunk]).catch(() => {});
  }

  /** All commands are proposed in one turn: the chunk is not collected before the last of them. */
  async #refer(pack: Pack, chunk: ChunkId): Promise<void> {
    const { propose, metrics, shard, chunks, state } = this.#options;
    const { volume } = pack;
    const operations = [...pack.operations(chunk), ...pack.repacks(chunk)];
    const { unpinnedAfter = 0 } = this.#how;
    const isPinned = canRepackPinned(state, volume) && pinnedUpTo(state, volume) > unpinnedAfter;
    const contentOf = (ino: InodeNumber) => inlineFile(state, { volume, ino })?.content;
    const followers = isPinned ? pack.followers(chunk, unpinnedAfter + 1, contentOf) : [];
    const outcomes = await Promise.allSettled(
      [...operations, ...followers].map((operation) => propose(operation, volume)),
    );
    for (const [index, outcome] of outcomes.slice(0, operations.length).entries()) {
      if (outcome.status === 'rejected') continue;
      const result = outcome.value.ok ? 'moved' : 'refused';
      metrics.commands.inc({ shard, result });
      if (outcome.value.ok) this.#how.movedBytes.inc({ shard }, bytesOf(operations[index]));
      else chunks.fenced(gcWatermarkOf(outcome.value.detail));
    }
    // Nothing names it and nothing ever will. Of a chunk whose fate is unknown nothing is concluded.
    if (outcomes.every(isWithoutEffect)) this.#giveUp(chunk);
    const failure = outcomes.find(({ status }) => status === 'rejected');
    if (failure?.status === 'rejected') throw failure.reason;
  }
}

/** Whether a tree has snapshots, and its shard knows 'repack'. */
export function canRepackPinned(state: StateReader, tree: VolumeNumber): boolean {
  return pinnedUpTo(state, tree) > 0 && shardLevel(state) >= 4;
}

function bytesOf(operation: MoveInline | Repack | undefined): number {
  const ranges = operation?.op === 'repack' ? operation.copies : (operation?.extents ?? []);
  return ranges.reduce((sum, { length }) => sum + length, 0);
}

function isWithoutEffect(outcome: PromiseSettledResult<CommandResult>): boolean {
  if (outcome.status === 'fulfilled') return !outcome.value.ok;
  const error: unknown = outcome.reason;
  return error instanceof HoldfastError && NEVER_APPLIED.has(error.code);
}
