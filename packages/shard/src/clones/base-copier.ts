/** Copies the records of a snapshot in another shard to the clone that is based on it, and then borrows its chunks. */
import {
  nextCopy,
  nextLoanRequest,
  type PartialClonesParts,
  partialRemoteBases,
} from '@holdfast/metadata';
import { type ChunkId, type Command, codeOf, type Operation, type VolumeNumber } from '@holdfast/protocol';
import type { OnFailure, Rounds, Workers } from '@holdfast/runtime';
import type { RunInShard } from '../calls/shard-calls.ts';

/** What {@link BaseCopier} works with. */
export interface BaseCopierOptions extends Pick<PartialClonesParts, 'state' | 'look'> {
  /** Proposes an internal operation. Rejects if this peer is no longer the leader. */
  readonly propose: (operation: Operation) => Promise<unknown>;
  readonly runInShard: RunInShard;
  readonly workers: Workers;
}

/** Records or chunks in one page. Pages are small, so that they do not delay clients. */
const PAGE_RECORDS = 512;
/** Milliseconds between pages. About 10,000 records a second leave both shards time for clients. */
const BUSY_MS = 50;
/** Milliseconds until the next check when there is nothing to copy, or every base has failed. */
const IDLE_MS = 5_000;
/**
 * Backoff for a remote base that failed, in pages of the others. An attempt can take many seconds.
 */
const BACKOFF_PAGES = 500;

/**
 * While this peer leads, copies the remote snapshots that this shard's clones are based on. It
 * works in key order, and resumes where the previous leader stopped. Records that clients need
 * sooner are fetched on demand.
 */
export class BaseCopier {
  readonly #options: BaseCopierOptions;
  readonly #rounds: Rounds;
  /** Counts rounds, to serve the remote bases round-robin. */
  #turn = 0;
  /** The bases that have failed, each with the round from which it is tried again. */
  readonly #failed = new Map<VolumeNumber, number>();
  /** The last chunk that was lent for each base. Another leader begins again, which does no harm. */
  readonly #lentUpTo = new Map<VolumeNumber, ChunkId | undefined>();

  constructor(options: BaseCopierOptions) {
    this.#options = options;
    this.#rounds = options.workers.add(
      'clone-copy',
      IDLE_MS,
      (_, failed) => this.#round(failed),
      'local-shards',
    );
  }

  /** Starts or resumes copying. Called when this peer becomes the leader. */
  start(): void {
    this.#rounds.start();
  }

  /** Stops after the current page. */
  async stop(): Promise<void> {
    await this.#rounds.stop();
  }

  /** Called for each applied command. */
  applied({ operation }: Command): void {
    if (operation.op === 'clone-remote' || operation.op === 'raise-level') this.#rounds.wake();
  }

  async #round(failed: OnFailure): Promise<number> {
    const { state, look, propose } = this.#options;
    const turn = this.#turn++;
    const all = await partialRemoteBases(state);
    const due = all.filter((one) => (this.#failed.get(one) ?? 0) <= turn);
    const remoteBase = due[turn % Math.max(1, due.length)];
    if (remoteBase === undefined) {
      this.#failed.clear();
      if (all.length === 0) this.#lentUpTo.clear();
      return IDLE_MS;
    }
    try {
      const page = await nextCopy({ state, look }, remoteBase, PAGE_RECORDS);
      await (page === undefined ? this.#borrow(remoteBase) : propose(page));
    } catch (error) {
      // EBUSY: the other shard has yet to borrow those chunks itself.
      if (codeOf(error) !== 'EBUSY') failed(error);
      // The other shard is unreachable, or the clone is being removed. A later round retries.
      this.#failed.set(remoteBase, turn + BACKOFF_PAGES);
    }
    return BUSY_MS;
  }

  async #borrow(remoteBase: VolumeNumber): Promise<void> {
    const { state, runInShard, propose } = this.#options;
    const request = await nextLoanRequest(
      state,
      remoteBase,
      this.#lentUpTo.get(remoteBase),
      PAGE_RECORDS,
    );
    if (request === undefined) return;
    const { origin, operation } = request;
    await runInShard(origin.shard, origin.volume, operation);
    if (operation.isLast) await propose({ op: 'note-loan', remoteBase });
    else this.#lentUpTo.set(remoteBase, operation.chunks.at(-1));
  }
}
