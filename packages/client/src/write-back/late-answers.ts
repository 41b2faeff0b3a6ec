/** Frees the numbers of executed requests whose replies are slow to reach the kernel. */
import type { OperationAnswer } from '@holdfast/protocol';
import type { Session } from '../session/session.ts';
import type { ChangeLog } from './journal/change-log.ts';

/** Milliseconds between two checks for such requests. */
const LOOK_MS = 100;

/**
 * A shard accepts only LIMITS.sessionRequestsMax commands after the oldest one that still has its
 * number, but a `write` may wait for the write-back of more pages than that. So its reply moves to
 * the change log, where the next daemon finds it just as well.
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

  /** The reply has gone to the kernel. */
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
