/** The queries of one volume, which are answered as if all its changes had been sent. */
import { isLocalQuery } from '@holdfast/metadata';
import type { AwaitedLock, View, ViewAnswers } from '@holdfast/protocol';
import { interruptible } from '@holdfast/runtime';
import type { Delegation } from '../delegation/delegation.ts';
import type { SendingOptions, VolumeSender } from './batches/volume-sender.ts';
import type { ChangeGate } from './change-gate.ts';
import { isConflict } from './outcomes.ts';

/** What {@link VolumeQueries} works with. */
export interface VolumeQueriesOptions extends Pick<SendingOptions, 'session' | 'address'> {
  readonly delegation: Delegation;
  readonly gate: ChangeGate;
  readonly sender: Pick<VolumeSender, 'sync'>;
  /** See DelegationTransitions.refresh. */
  readonly refresh: () => Promise<void>;
  /** Called before a program waits for a lock in the shard. Never rejects. */
  readonly beforeLockWait?: () => Promise<unknown>;
}

/** Answers from the local records under a write delegation. Otherwise it sends the unsent changes, and asks the shard. */
export class VolumeQueries {
  readonly #options: VolumeQueriesOptions;
  readonly #delegation: Delegation;
  readonly #gate: ChangeGate;
  readonly #lockWaits: AwaitedLock[] = [];

  constructor(options: VolumeQueriesOptions) {
    this.#options = options;
    this.#delegation = options.delegation;
    this.#gate = options.gate;
  }

  /** The locks that programs here wait for. */
  get lockWaits(): readonly AwaitedLock[] {
    return this.#lockWaits;
  }

  /** Waits until the shard reports that a lock is free. */
  async waitForLock(
    view: Extract<View, { view: 'wait-for-lock' }>,
    signal: AbortSignal | undefined,
  ): Promise<ViewAnswers['wait-for-lock']> {
    await interruptible(this.#options.beforeLockWait?.() ?? Promise.resolve(), signal);
    const awaited = { ...view.lock, ino: view.ino };
    // The shard reports when the lock is free, so from now on unlocks must reach it at once.
    this.#lockWaits.push(awaited);
    try {
      return await this.view(view, signal);
    } finally {
      this.#lockWaits.splice(this.#lockWaits.indexOf(awaited), 1);
    }
  }

  /** As Session.view, for all but the wait for a lock. */
  async view<V extends View>(view: V, signal?: AbortSignal): Promise<ViewAnswers[V['view']]> {
    const { session, address } = this.#options;
    if (view.at === undefined) {
      while (this.#gate.isClosed) await interruptible(this.#gate.opened(), signal);
      const local = this.#delegation.local;
      if (local !== undefined && this.#delegation.isWritable && isLocalQuery(view)) {
        const epoch = this.#delegation.writeEpoch;
        try {
          const answer = await local.view(view);
          if (epoch !== this.#delegation.writeEpoch) return await this.view(view, signal);
          if (answer === 'outside') {
            const found = await this.#viewOutside(view, signal);
            return epoch === this.#delegation.writeEpoch ? found : await this.view(view, signal);
          }
          if (answer === undefined) await interruptible(this.#options.refresh(), signal);
          else if (answer !== 'across') return answer;
        } catch (error) {
          // The delegation was returned while more of its records were being fetched.
          if (epoch === this.#delegation.writeEpoch || !isConflict(error)) throw error;
        }
      }
      await interruptible(this.#options.sender.sync(), signal);
    }
    return session.view(address, view, signal);
  }

  /**
   * Sends a query outside the delegated subtrees to the shard. If it finds a delegated directory,
   * the attributes come from the local copy, since the shard's may be older.
   */
  async #viewOutside<V extends View>(
    view: V,
    signal: AbortSignal | undefined,
  ): Promise<ViewAnswers[V['view']]> {
    const { session, address } = this.#options;
    const answer = await session.view(address, view, signal);
    const told = 'attributes' in answer ? answer.attributes : undefined;
    if (told === undefined || !this.#delegation.directories.has(told.ino)) return answer;
    const { attributes } = await this.view({ view: 'attributes', ino: told.ino }, signal);
    const { isNameCached } = told;
    return { ...answer, attributes: { ...attributes, ...(isNameCached && { isNameCached }) } };
  }
}
