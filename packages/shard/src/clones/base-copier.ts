/** Copies the records of a snapshot in another shard to the clone that is based on it. */
import { nextCopy, type PartialClonesParts, partialRemoteBases } from '@holdfast/metadata';
import type { Command, Operation, VolumeNumber } from '@holdfast/protocol';
import type { OnFailure, Rounds, Workers } from '@holdfast/runtime';

/** What {@link BaseCopier} works with. */
export interface BaseCopierOptions extends Pick<PartialClonesParts, 'state' | 'look'> {
  /** Proposes an internal operation. Rejects if this peer is no longer the leader. */
  readonly propose: (operation: Operation) => Promise<unknown>;
  readonly workers: Workers;
}

/** Records in one page. Pages are small, so that they do not delay clients. */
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
    if (operation.op === 'clone-remote') this.#rounds.wake();
  }

  async #round(failed: OnFailure): Promise<number> {
    const { state, look, propose } = this.#options;
    const turn = this.#turn++;
    const all = await partialRemoteBases(state);
    const due = all.filter((one) => (this.#failed.get(one) ?? 0) <= turn);
    const remoteBase = due[turn % Math.max(1, due.length)];
    if (remoteBase === undefined) {
      this.#failed.clear();
      return IDLE_MS;
    }
    try {
      const page = await nextCopy({ state, look }, remoteBase, PAGE_RECORDS);
      if (page !== undefined) await propose(page);
    } catch (error) {
      failed(error);
      // The other shard is unreachable, or the clone is being removed. A later round retries.
      this.#failed.set(remoteBase, turn + BACKOFF_PAGES);
    }
    return BUSY_MS;
  }
}
