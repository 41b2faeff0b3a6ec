/** Asks sessions whether they still need a lock or a volume. */
import { randomUUID } from 'node:crypto';
import {
  type Command,
  HoldfastError,
  type SessionId,
  type SessionNotice,
} from '@holdfast/protocol';

/** Milliseconds between repeats of a question: it gets lost when the holder is not connected. */
const ASK_AGAIN_MS = 1000;

interface Question {
  readonly session: SessionId;
  readonly resolve: (isUsed: boolean) => void;
  readonly reject: (error: HoldfastError) => void;
}

/** What a session is told, but for the question's number. */
type Unnumbered<Notice> = Notice extends { readonly question: string }
  ? Omit<Notice, 'question'>
  : never;

/**
 * Asks sessions whether they still need what they have: the locks on a file, or a volume that one host at a time
 * may use. The kernel lets close(2) return before a mount daemon hears of it, so something may be free to its old
 * holder, and to everybody who was told so, while the shard still has it.
 */
export class SessionCallbacks {
  readonly #notify: (session: SessionId, notice: SessionNotice) => void;
  readonly #open = new Map<string, Question>();

  constructor(notify: (session: SessionId, notice: SessionNotice) => void) {
    this.#notify = notify;
  }

  /**
   * Resolves when the session has answered, and so has given up what ended before this call, or when it has itself
   * ended: with whether it goes on using what was asked for. Throws NOT_LEADER when leadership ends first, EINTR by
   * the signal.
   */
  async ask(
    session: SessionId,
    about: Unnumbered<SessionNotice>,
    signal: AbortSignal | undefined,
  ): Promise<boolean> {
    if (signal?.aborted === true) throw new HoldfastError('EINTR');
    // Other leaders may have asked as well, and an answer to them may come here.
    const question = randomUUID();
    const { promise, resolve, reject } = Promise.withResolvers<boolean>();
    this.#open.set(question, { session, resolve, reject });
    const ask = (): void => this.#notify(session, { ...about, question });
    const timer = setInterval(ask, ASK_AGAIN_MS);
    const giveUp = (): void => reject(new HoldfastError('EINTR'));
    signal?.addEventListener('abort', giveUp, { once: true });
    ask();
    try {
      return await promise;
    } finally {
      clearInterval(timer);
      signal?.removeEventListener('abort', giveUp);
      this.#open.delete(question);
    }
  }

  /** A session's answer; one that nobody waits for any more is passed over. */
  answered(session: SessionId, question: string, isUsed = false): void {
    const open = this.#open.get(question);
    if (open?.session === session) open.resolve(isUsed);
  }

  /** Keeps up with what was applied: a session that has ended holds nothing. */
  applied({ operation, session }: Command): void {
    if (operation.op === 'close-session') this.#ended(session);
    if (operation.op === 'expire-session') this.#ended(operation.expired);
  }

  #ended(session: SessionId): void {
    for (const open of this.#open.values()) if (open.session === session) open.resolve(false);
  }

  /** Leadership is over: the next leader is to be asked. */
  release(): void {
    for (const open of this.#open.values()) open.reject(new HoldfastError('NOT_LEADER'));
  }
}
