/** Copies the records of a snapshot in another shard to the clone that shows them. */
import { nextCopy, type PartialClonesParts, partialRemoteBases } from '@holdfast/metadata';
import type { Command, Operation, VolumeNumber } from '@holdfast/protocol';
import { Rounds } from '@holdfast/waiting';

/** What {@link BaseCopier} works with. */
export interface BaseCopierOptions extends Pick<PartialClonesParts, 'state' | 'look'> {
  /** Proposes an operation of the shard's own; rejects when this peer does not lead any more. */
  readonly propose: (operation: Operation) => Promise<unknown>;
}

/** Records of one page: small, so that clients do not wait for it. */
const PAGE_RECORDS = 512;
/** Milliseconds between pages: about 10,000 records a second, so that both shards go on with their clients. */
const BUSY_MS = 50;
/** Milliseconds until the next look when there is nothing to copy, or all has failed. */
const IDLE_MS = 5_000;
/** Pages of the others after which a remote base that has failed is tried again: a try may take many seconds. */
const PASSED_OVER_PAGES = 500;

/**
 * Copies the records of snapshots in other shards that clones of this one rest on, while this peer leads:
 * in the order of their keys, going on where the last leader was. What clients need sooner is fetched
 * beside it.
 */
export class BaseCopier {
  readonly #options: BaseCopierOptions;
  readonly #rounds = new Rounds(() => this.#round());
  /** Remote bases take turns. */
  #turn = 0;
  /** Those that have failed, each with the turn from which it takes part again. */
  readonly #failed = new Map<VolumeNumber, number>();

  constructor(options: BaseCopierOptions) {
    this.#options = options;
  }

  /** Begins, or goes on, with leadership. */
  start(): void {
    this.#rounds.start();
  }

  /** Ends after the page under way. */
  async stop(): Promise<void> {
    await this.#rounds.stop();
  }

  /** Keeps up with what was applied. */
  applied({ operation }: Command): void {
    if (operation.op === 'clone-remote') this.#rounds.wake();
  }

  async #round(): Promise<number> {
    const { state, look, propose } = this.#options;
    const turn = this.#turn++;
    const all = await partialRemoteBases(state).catch(() => []);
    const due = all.filter((one) => (this.#failed.get(one) ?? 0) <= turn);
    const remoteBase = due[turn % Math.max(1, due.length)];
    if (remoteBase === undefined) {
      this.#failed.clear();
      return IDLE_MS;
    }
    try {
      const page = await nextCopy({ state, look }, remoteBase, PAGE_RECORDS);
      if (page !== undefined) await propose(page);
    } catch {
      // The other shard cannot be reached, or the clone is about to go: nothing is lost, a later round goes on.
      this.#failed.set(remoteBase, turn + PASSED_OVER_PAGES);
    }
    return BUSY_MS;
  }
}
