/** Recalls the delegations of a volume before another session reads or changes it. */
import type { SubtreeDelegation } from '@holdfast/metadata';
import type { Command, InodeNumber, SessionId, VolumeNumber } from '@holdfast/protocol';

/** Milliseconds between repeats of an unanswered recall, which can be lost with its connection. */
const RECALL_AGAIN_MS = 1000;
/**
 * Milliseconds that holders of subtree delegations get to drop their caches first. A slower holder
 * may be waiting for the requester.
 */
const CACHES_FIRST_MS = 1000;

interface Patience {
  readonly waitMs: number;
  readonly signal: AbortSignal | undefined;
}

/** What is recalled: the delegation of a whole volume, or one subtree delegation in it. */
export interface Recallable {
  readonly volume: VolumeNumber;
  readonly directory?: InodeNumber | undefined;
}

interface Waiter {
  /** The sessions that still block this waiter. */
  readonly holders: Set<SessionId>;
  readonly wake: () => void;
}

interface Recall {
  readonly what: Recallable;
  /** The sessions that have not yet returned their delegation. */
  readonly holders: Set<SessionId>;
  readonly waiters: Set<Waiter>;
  timer: NodeJS.Timeout | undefined;
}

/**
 * Recalls delegations on behalf of waiting requests. Requests for the same delegation share one
 * recall. Each proceeds once the holders that block it have returned theirs, or a session has
 * ended. It must not wait for all holders: its own session may be one, and that kernel cannot drop
 * its cache until the change is over.
 */
export class DelegationRecalls {
  readonly #recall: (session: SessionId, what: Recallable) => void;
  readonly #recalls = new Map<string, Recall>();
  #releases = 0;

  /** `recall` sends a recall to a session. It is repeated until the delegation is returned. */
  constructor(recall: (session: SessionId, what: Recallable) => void) {
    this.#recall = recall;
  }

  /** How often {@link release} has woken all waiters. */
  get releases(): number {
    return this.#releases;
  }

  /** Resolves when the holders may have returned it, after `waitMs`, or when the signal aborts. */
  async wait(what: Recallable, holders: readonly SessionId[], o: Patience): Promise<void> {
    const recall = this.#recalls.get(keyOf(what)) ?? this.#begin(what);
    for (const holder of holders) this.#ask(recall, holder);
    const woken = Promise.withResolvers<void>();
    const wake = (): void => woken.resolve();
    const waiter = { holders: new Set(holders), wake };
    recall.waiters.add(waiter);
    const timer = setTimeout(wake, Math.max(0, o.waitMs));
    o.signal?.addEventListener('abort', wake, { once: true });
    await woken.promise;
    clearTimeout(timer);
    o.signal?.removeEventListener('abort', wake);
    recall.waiters.delete(waiter);
    if (recall.waiters.size === 0) this.#end(recall);
  }

  /**
   * Like {@link wait}, for subtree delegations. If several hosts lose theirs at once, they first
   * drop their caches while their programs can still run. Afterwards each host's next change would
   * wait for the other's cache, which a kernel cannot drop during a change.
   */
  async waitForDirectories(
    volume: VolumeNumber,
    subtrees: readonly SubtreeDelegation[],
    o: Patience,
  ): Promise<void> {
    const holders = [...new Set(subtrees.map(({ session }) => session))];
    const releases = this.#releases;
    if (holders.length > 1)
      await this.wait({ volume }, holders, { ...o, waitMs: Math.min(o.waitMs, CACHES_FIRST_MS) });
    // A session that has ended meanwhile would never answer.
    if (releases !== this.#releases) return;
    await Promise.all(
      subtrees.map(({ session, directory }) => this.wait({ volume, directory }, [session], o)),
    );
  }

  /** Whether a recall is in progress in the volume. Nothing new should be granted until it ends. */
  isWanted(volume: VolumeNumber): boolean {
    return this.#recalls.values().some(({ what }) => what.volume === volume);
  }

  /** Resends a session's pending recalls now. A crash-looping mount daemon may not see the next. */
  askAgain(session: SessionId): void {
    for (const { holders, what } of this.#recalls.values())
      if (holders.has(session)) this.#recall(session, what);
  }

  #begin(what: Recallable): Recall {
    const holders = new Set<SessionId>();
    const recall: Recall = { what, holders, waiters: new Set(), timer: undefined };
    this.#recalls.set(keyOf(what), recall);
    recall.timer = setInterval(() => {
      for (const holder of holders) this.#recall(holder, what);
    }, RECALL_AGAIN_MS);
    recall.timer.unref();
    return recall;
  }

  #ask(recall: Recall, holder: SessionId): void {
    if (recall.holders.has(holder)) return;
    recall.holders.add(holder);
    this.#recall(holder, recall.what);
  }

  #end(recall: Recall): void {
    clearInterval(recall.timer);
    for (const { wake } of recall.waiters) wake();
    const key = keyOf(recall.what);
    if (this.#recalls.get(key) === recall) this.#recalls.delete(key);
  }

  /** Called for each applied command. */
  applied({ operation, volume, session }: Command): void {
    const { op } = operation;
    // Do this even if nobody waits yet: a refusal that names this session may be in flight.
    if (op === 'close-session' || op === 'expire-session' || op === 'replay-intents')
      this.release();
    if (this.#recalls.size === 0) return;
    if (op === 'return-delegation') {
      const { of = session, directories = [undefined] } = operation;
      for (const one of directories)
        this.#returned(this.#recalls.get(keyOf({ volume, directory: one })), of);
    }
    // After a downgrade, readers can proceed. Writers will recall the delegation again.
    if (op === 'leave-volume' || op === 'downgrade-delegation')
      this.#returned(this.#recalls.get(keyOf({ volume })), session);
    const isGone = op === 'destroy-volume' || op === 'trash-volume';
    for (const recall of this.#recalls.values())
      if (isGone && recall.what.volume === volume) this.#end(recall);
  }

  #returned(recall: Recall | undefined, holder: SessionId): void {
    if (recall === undefined) return;
    recall.holders.delete(holder);
    for (const { holders, wake } of recall.waiters)
      if (holders.delete(holder) && holders.size === 0) wake();
    if (recall.holders.size === 0) this.#end(recall);
  }

  /** Wakes all waiters so that they retry. Called when a session or this peer's leadership ends. */
  release(): void {
    this.#releases += 1;
    for (const recall of this.#recalls.values()) this.#end(recall);
  }
}

function keyOf({ volume, directory = 0 as InodeNumber }: Recallable): string {
  return `${volume}/${directory}`;
}
