/** Frees the numbers of requests that the shard has executed, and whose answers are slow to leave for the kernel. */
import type { OperationAnswer } from '@holdfast/protocol';
import type { Session } from '../session/session.ts';
import type { ChangeLog } from './journal/change-log.ts';

/** Milliseconds between two looks for such requests. */
const LOOK_MS = 100;

/**
 * A shard takes only LIMITS.sessionRequestsMax commands after the oldest one that still has its number. But a `write` may wait
 * for the write-back of more pages than that. So its answer moves to the change log, where the next daemon finds it just as well.
 */
export class LateAnswers {
  readonly #session: Pick<Session, 'answered'>;
  readonly #log: Pick<ChangeLog, 'keepAnswer'>;
  readonly #answers = new Map<number, OperationAnswer>();
  #isDue = false;

  constructor(session: Pick<Session, 'answered'>, log: Pick<ChangeLog, 'keepAnswer'>) {
    this.#session = session;
    this.#log = log;
  }

  executed(request: number, answer: OperationAnswer): void {
    this.#answers.set(request, answer);
    if (this.#isDue) return;
    this.#isDue = true;
    setTimeout(() => this.#move(), LOOK_MS).unref();
  }

  /** The answer has left. */
  answered(request: number): void {
    this.#answers.delete(request);
  }

  #move(): void {
    this.#isDue = false;
    for (const [request, answer] of this.#answers)
      if (this.#log.keepAnswer(request, answer)) this.#session.answered(request);
    this.#answers.clear();
  }
}
