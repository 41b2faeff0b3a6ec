/** Recalls what sessions hold of a volume before another session looks at it or changes it. */
import type { DirectoryHold } from '@holdfast/metadata';
import type { Command, InodeNumber, SessionId, VolumeNumber } from '@holdfast/protocol';

/** Milliseconds between recalls while a holder has not answered; one may get lost with its connection. */
const RECALL_AGAIN_MS = 1000;
/** Milliseconds that holders of directories get to drop their caches first. Who is slower may be waiting for the one who asks. */
const CACHES_FIRST_MS = 1000;

interface Patience {
  readonly waitMs: number;
  readonly signal: AbortSignal | undefined;
}

/** What is recalled: the delegation of a volume, or the right to change one directory of it without telling. */
export interface Recallable {
  readonly volume: VolumeNumber;
  readonly directory?: InodeNumber | undefined;
}

interface Waiter {
  /** The sessions that are still in its way. */
  readonly holders: Set<SessionId>;
  readonly wake: () => void;
}

interface Recall {
  readonly what: Recallable;
  /** Sessions that have not given their delegation back yet. */
  readonly holders: Set<SessionId>;
  readonly waiters: Set<Waiter>;
  timer: NodeJS.Timeout | undefined;
}

/**
 * Gets delegations back for sessions that change the volume. All that change the same one share
 * one recall. Each goes on when the holders in its own way have given theirs back, or one has ended. It must not
 * wait for all: it may be a holder itself, whose kernel cannot drop its cache before the change is over.
 */
export class DelegationRecalls {
  readonly #recall: (session: SessionId, what: Recallable) => void;
  readonly #recalls = new Map<string, Recall>();
  #releases = 0;

  /** `recall` asks a session for something, and is called again while it has not come back. */
  constructor(recall: (session: SessionId, what: Recallable) => void) {
    this.#recall = recall;
  }

  /** How often all were told to look again. */
  get releases(): number {
    return this.#releases;
  }

  /** Resolves when it may be back from its holders, or after `waitMs`, or when the signal says so. */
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
   * As {@link wait}, for directories. Several hosts that lose theirs at once first drop their caches, while their programs
   * still go on. Later each one's next change would wait for the other's cache, which a kernel cannot drop during a change.
   */
  async waitForDirectories(
    volume: VolumeNumber,
    holds: readonly DirectoryHold[],
    o: Patience,
  ): Promise<void> {
    const holders = [...new Set(holds.map(({ session }) => session))];
    const releases = this.#releases;
    if (holders.length > 1)
      await this.wait({ volume }, holders, { ...o, waitMs: Math.min(o.waitMs, CACHES_FIRST_MS) });
    // A session that has ended meanwhile would never answer.
    if (releases !== this.#releases) return;
    await Promise.all(
      holds.map(({ session, directory }) => this.wait({ volume, directory }, [session], o)),
    );
  }

  /** Whether someone waits for anything of the volume: nobody should get more of it before. */
  isWanted(volume: VolumeNumber): boolean {
    return this.#recalls.values().some(({ what }) => what.volume === volume);
  }

  /** Repeats now what a session was asked for. A mount daemon that keeps dying may not live until that is due. */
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

  /** Keeps up with what was applied. */
  applied({ operation, volume, session }: Command): void {
    const { op } = operation;
    // Also when nobody waits yet: a refusal that names this session may be on its way.
    if (op === 'close-session' || op === 'expire-session' || op === 'replay-intents')
      this.release();
    if (this.#recalls.size === 0) return;
    if (op === 'return-delegation') {
      const { of = session, directory, also = [] } = operation;
      for (const one of [directory, ...also])
        this.#returned(this.#recalls.get(keyOf({ volume, directory: one })), of);
    }
    // Who only wants to look may go on when it is shared; others ask for it again.
    if (op === 'leave-volume' || (op === 'acquire-delegation' && operation.exclusive === false))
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

  /** Lets all that wait look again: a session has ended, or leadership has. */
  release(): void {
    this.#releases += 1;
    for (const recall of this.#recalls.values()) this.#end(recall);
  }
}

function keyOf({ volume, directory = 0 as InodeNumber }: Recallable): string {
  return `${volume}/${directory}`;
}
