// oxlint-disable vitest/no-standalone-expect -- the body of a test lives in this class
/** What the leaders of two shards do to flatten trees and lend chunks: in any order, late, and twice. */
import {
  FlattenPlanner,
  freedChunks,
  nextLoanRequest,
  partialRemoteBases,
  planReclaim,
  treeAfter,
} from '@holdfast/metadata';
import {
  type ChunkId,
  type CommandResult,
  FEATURE_LEVEL,
  INTERNAL_SESSION,
  type Operation,
  ROOT_VOLUME,
  type ShardId,
  type VolumeNumber,
} from '@holdfast/protocol';
import { expect } from 'vitest';
import { Census } from '../../packages/metadata/src/check/census.ts';
import { flattenStep } from '../../packages/metadata/src/flatten/flatten-planner.ts';
import { chunkIn } from '../../packages/metadata/src/format/keys.ts';
import { basesOf } from '../../packages/metadata/src/snapshots/bases.ts';
import { Transaction } from '../../packages/metadata/src/state/transaction.ts';
import type { ShardOfTest, ShardPair } from './shard-pair.ts';

const SHARDS = [1, 2] as ShardId[];

/** The leaders' background work. */
export class Flattening {
  readonly #pair: ShardPair;
  readonly #proposed: (() => void)[] = [];
  /** The last chunk that was asked for, by shard and remote base. */
  readonly #lentUpTo = new Map<string, ChunkId | undefined>();
  /** Chunks that peers were told to delete. */
  readonly deleted = new Set<string>();
  isRaised = false;

  constructor(pair: ShardPair) {
    this.#pair = pair;
  }

  #apply(shard: ShardOfTest, operation: Operation, volume = ROOT_VOLUME): CommandResult {
    const { nowNs: timeNs } = this.#pair;
    const sender = { session: INTERNAL_SESSION, sequence: 1, answeredBelow: 0 };
    return this.#pair.apply(shard, { v: 1, ...sender, timeNs, volume, operation });
  }

  /** Applies an operation that must not be refused, and may be applied again at any time. */
  #do(shard: ShardOfTest, operation: Operation, volume = ROOT_VOLUME): void {
    const once = (): void =>
      expect(this.#apply(shard, operation, volume)).toMatchObject({ ok: true });
    once();
    this.#proposed.push(once);
  }

  get #shards(): ShardOfTest[] {
    return SHARDS.map((shard) => this.#pair.of(shard));
  }

  /** Nobody may hold a write delegation. */
  raiseLevel(): void {
    this.isRaised = true;
    for (const shard of this.#shards)
      for (const op of ['prepare-level', 'raise-level'] as const)
        this.#do(shard, { op, level: FEATURE_LEVEL });
  }

  /** A few keys of any tree, whether or not the planner would choose it. The step may be held back, to come late. */
  async flattenSome(count: number): Promise<void> {
    const pair = this.#pair;
    const shard = this.#shards[pair.roll(2)] as ShardOfTest;
    const trees = await treesOf(shard);
    const transaction = new Transaction(shard.state);
    const tree = trees[pair.roll(Math.max(1, trees.length))];
    if (tree === undefined || !this.isRaised) return;
    const [base] = basesOf(transaction, tree);
    if (base !== undefined) this.#do(shard, { op: 'begin-flatten', tree, base });
    const step = await flattenStep(shard.state, tree, count);
    if (step === undefined) return;
    if (pair.roll(4) > 0) this.#do(shard, step);
    else this.#proposed.push(() => this.#do(shard, step));
  }

  /** One of the last commands arrives, or arrives again. */
  repeatOne(): void {
    this.#proposed.at(-1 - this.#pair.roll(8))?.();
  }

  /** Borrows a few chunks for each remote base that is complete, and now and then begins again, as a new leader does. */
  async borrowSome(count: number): Promise<void> {
    if (this.#pair.roll(8) === 0) this.#lentUpTo.clear();
    for (const [at, shard] of this.#shards.entries())
      for (const remoteBase of await partialRemoteBases(shard.state)) {
        const name = `${at} ${remoteBase}`;
        const next = await nextLoanRequest(
          shard.state,
          remoteBase,
          this.#lentUpTo.get(name),
          count,
        );
        if (next === undefined) continue;
        const { origin, operation } = next;
        const lender = this.#pair.of(origin.shard);
        const lent = this.#apply(lender, operation, origin.volume);
        if (!lent.ok && lent.code === 'EBUSY') continue;
        this.#do(lender, operation, origin.volume);
        this.#lentUpTo.set(name, operation.chunks.at(-1));
        if (operation.isLast) this.#do(shard, { op: 'note-loan', remoteBase });
      }
  }

  /** Deletes the freed chunks, or returns them. Resolves to whether there were any. */
  async collect(): Promise<boolean> {
    let hasFound = false;
    for (const shard of this.#shards)
      for (const { chunk, place, loan } of await freedChunks(shard.state, 0, 100_000)) {
        hasFound = true;
        if (loan === undefined) this.deleted.add(chunk);
        else
          this.#do(this.#pair.of(loan.shard), {
            op: 'return-chunks',
            by: loan.by,
            chunks: [chunk],
          });
        this.#do(shard, { op: 'chunks-collected', places: [place] });
      }
    return hasFound;
  }

  /** Does all that the leaders would do by themselves. The records of remote bases must have been copied. */
  async settle(): Promise<void> {
    for (let isBusy = true; isBusy;) {
      await this.borrowSome(100);
      isBusy = await this.collect();
      for (const shard of this.#shards) {
        const step =
          (await new FlattenPlanner(shard.state).next()) ?? (await planReclaim(shard.state, 100));
        if (step !== undefined) expect(this.#apply(shard, step)).toMatchObject({ ok: true });
        isBusy ||= step !== undefined || (await partialRemoteBases(shard.state)).length > 0;
      }
      isBusy ||= await this.collect();
    }
  }

  /** The chunks that a shard keeps for itself or for the other one. */
  keptChunks(): Set<string> {
    const kept = this.#censuses().flatMap(({ volumes, lentChunks }) => [
      ...volumes.values().flatMap(({ chunks }) => chunks.entries()),
      ...lentChunks.map(({ key, record }) => [chunkIn(key), record] as const),
    ]);
    return new Set(kept.flatMap(([chunk, { loan }]) => (loan === undefined ? chunk : [])));
  }

  /** The most bases that any volume has. */
  depth(): number {
    const depths = this.#censuses().flatMap(({ volumes }, at) => {
      const transaction = new Transaction((this.#shards[at] as ShardOfTest).state);
      const open = volumes.values().filter(({ volume }) => volume?.isClosed === false);
      return open.map(({ number }) => basesOf(transaction, number).length).toArray();
    });
    return Math.max(0, ...depths);
  }

  /** The records that are left of volumes, but for their tombstones. */
  leftovers(): number {
    const counts = this.#censuses().flatMap((census) => {
      const { volumes, trees, remoteBases, sharedChunks, lentChunks, closedTrees } = census;
      return [
        volumes.size,
        trees.size,
        remoteBases.size,
        closedTrees.size,
        sharedChunks.length,
        lentChunks.length,
      ];
    });
    return counts.reduce((sum, count) => sum + count);
  }

  #censuses(): Census[] {
    return this.#shards.map(({ state }) => {
      const census = new Census();
      for (const [key, bytes] of state.entries()) census.add(key, bytes);
      return census;
    });
  }
}

async function treesOf({ state }: ShardOfTest): Promise<VolumeNumber[]> {
  const trees: VolumeNumber[] = [];
  for (
    let tree = await treeAfter(state, ROOT_VOLUME);
    tree !== undefined;
    tree = await treeAfter(state, tree)
  )
    trees.push(tree);
  return trees;
}
