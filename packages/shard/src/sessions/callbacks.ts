/** Asks sessions whether they still need a lock or a volume, or still write files. */
import { randomUUID } from 'node:crypto';
import {
  type Command,
  HoldfastError,
  type InodeNumber,
  type SessionId,
  type SessionNotice,
} from '@holdfast/protocol';

/** Milliseconds between repeats of a question: it gets lost when the holder is not connected. */
const ASK_AGAIN_MS = 1000;

/** What a session still uses of that which it was asked about. */
export interface SessionReply {
  readonly isUsed?: boolean | undefined;
  readonly inos?: readonly InodeNumber[] | undefined;
}

interface Question {
  readonly session: SessionId;
  readonly resolve: (reply: SessionReply) => void;
  readonly reject: (error: HoldfastError) => void;
}

/** A notice without its question id. */
type Unnumbered<Notice> = Notice extends { readonly question: string }
  ? Omit<Notice, 'question'>
  : never;

/**
 * Asks sessions whether they still need the locks on a file, or a volume with access 'single'. The
 * kernel lets close(2) return before it notifies the mount daemon. So the old holder, and anyone it
 * has told, may consider a lock or volume free while the shard still records it as taken.
 */
export class SessionCallbacks {
  readonly #notify: (session: SessionId, notice: SessionNotice) => void;
  readonly #open = new Map<string, Question>();

  constructor(notify: (session: SessionId, notice: SessionNotice) => void) {
    this.#notify = notify;
  }

  /**
   * Resolves when the session has replied, and so has released whatever was closed before this
   * call, or when the session has ended.
   * Throws NOT_LEADER if leadership ends first, and EINTR if the signal aborts.
   */
  async ask(
    session: SessionId,
    about: Unnumbered<SessionNotice>,
    signal: AbortSignal | undefined,
  ): Promise<SessionReply> {
    if (signal?.aborted === true) throw new HoldfastError('EINTR');
    // The id is random because replies to the questions of other leaders may arrive here.
    const question = randomUUID();
    const { promise, resolve, reject } = Promise.withResolvers<SessionReply>();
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

  /** Delivers a session's reply. It is ignored if nobody waits for it any more. */
  answered(session: SessionId, question: string, reply: SessionReply = {}): void {
    const open = this.#open.get(question);
    if (open?.session === session) open.resolve(reply);
  }

  /** Called for each applied command. A session that has ended holds nothing. */
  applied({ operation, session }: Command): void {
    if (operation.op === 'close-session') this.#ended(session);
    if (operation.op === 'expire-session') this.#ended(operation.expired);
  }

  #ended(session: SessionId): void {
    for (const open of this.#open.values()) if (open.session === session) open.resolve({});
  }

  /** Called when leadership ends. Waiting callers must ask the next leader. */
  release(): void {
    for (const open of this.#open.values()) open.reject(new HoldfastError('NOT_LEADER'));
  }
}
