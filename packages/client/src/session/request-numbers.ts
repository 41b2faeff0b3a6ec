/**
 * Queues commands for sequence numbers while the session has as many in flight as shards keep
 * replies for.
 */
import {
  HoldfastError,
  type Operation,
  type OperationName,
  type ShardId,
} from '@holdfast/protocol';
import { REQUESTS_MAX, type RequestJournal } from './request-journal.ts';

/** Numbers that only the commands of WAITED_FOR get. */
const SPARE_REQUESTS = 16;

/** Commands for which numbered commands, here or on another host, may be waiting. */
const WAITED_FOR: ReadonlySet<OperationName> = new Set<OperationName>([
  'open-session',
  'close-session',
  'acknowledge-rollback',
  'batch',
  'downgrade-delegation',
  'return-delegation',
  'leave-volume',
]);

interface Waiter {
  readonly request: number;
  readonly mayTakeSpare: boolean;
  /** Ends the wait. Without an error, the request has its numbers. */
  readonly end: (error?: unknown) => void;
}

/** Assigns a journal's numbers in the order in which they are requested. */
export class RequestNumbers {
  readonly #journal: RequestJournal;
  readonly #waitMs: number;
  readonly #waiters = new Set<Waiter>();
  /** Numbered requests that were allowed to take a spare number. */
  readonly #waitedFor = new Set<number>();
  /** The shard of each request. It is unknown for an inherited request until that is repeated. */
  readonly #shards = new Map<number, ShardId>();

  /** `waitMs` limits the wait for a number. 0 means for ever. */
  constructor(journal: RequestJournal, waitMs: number) {
    this.#journal = journal;
    this.#waitMs = waitMs;
  }

  /**
   * Reserves the numbers of a request. Returns undefined if that worked at once, and otherwise a
   * promise. That rejects with OVERLOADED on timeout, EINTR if aborted, or SHUTTING_DOWN.
   */
  take(request: number, operation: Operation, signal?: AbortSignal): Promise<void> | undefined {
    const mayTakeSpare = WAITED_FOR.has(operation.op);
    if (this.#tryFor({ request, mayTakeSpare })) return undefined;
    if (signal?.aborted === true) throw new HoldfastError('EINTR');
    return new Promise((resolve, reject) => {
      const end = (error?: unknown): void => {
        this.#waiters.delete(waiter);
        clearTimeout(timer);
        signal?.removeEventListener('abort', interrupt);
        if (error === undefined) resolve();
        else reject(error);
      };
      const interrupt = (): void => end(new HoldfastError('EINTR'));
      const giveUp = (): void =>
        end(new HoldfastError('OVERLOADED', 'too many changes of this mount stay in flight'));
      const timer = this.#waitMs === 0 ? undefined : setTimeout(giveUp, this.#waitMs);
      const waiter = { request, mayTakeSpare, end };
      signal?.addEventListener('abort', interrupt);
      this.#waiters.add(waiter);
    });
  }

  /**
   * The first number of a request after {@link take}. From now on only `shard` keeps replies for
   * it.
   */
  firstOf(request: number, shard: ShardId): number {
    const sequence = this.#journal.reserve(request);
    this.#shards.set(request, shard);
    return sequence;
  }

  /** See Command.answeredBelow. Requests to other shards do not count: one that is stuck would soon stop this shard too. */
  answeredBelow(shard: ShardId): number {
    return this.#journal.answeredBelow((request) => this.#mayGoTo(shard, request));
  }

  /** See RequestJournal.process. */
  get process(): number {
    return this.#journal.process;
  }

  /** The numbered requests. With `shard`, only those that limit its {@link answeredBelow}. */
  requests(shard?: ShardId): readonly number[] {
    const all = [...this.#journal.outstanding.keys()];
    return shard === undefined ? all : all.filter((request) => this.#mayGoTo(shard, request));
  }

  #mayGoTo(shard: ShardId, request: number): boolean {
    return (this.#shards.get(request) ?? shard) === shard;
  }

  /** The first number of a batch that is sent later. Throws OVERLOADED instead of waiting. */
  takeForBatch(request: number, shard: ShardId): number {
    const sequence = this.firstOf(request, shard);
    this.#waitedFor.add(request);
    return sequence;
  }

  /** As {@link RequestJournal.done}. */
  done(request: number): void {
    this.#journal.done(request);
    this.#waitedFor.delete(request);
    this.#shards.delete(request);
    this.#letIn();
  }

  /** As {@link RequestJournal.resumed}. */
  resumed(isUnderWay: (request: number) => boolean): void {
    this.#journal.resumed(isUnderWay);
    this.#letIn();
  }

  /** Rejects all waiters, and closes the journal. */
  close(): void {
    for (const { end } of this.#waiters) end(new HoldfastError('SHUTTING_DOWN'));
    this.#journal.close();
  }

  #letIn(): void {
    for (const waiter of this.#waiters) {
      if (this.#journal.outstanding.size >= REQUESTS_MAX) return;
      try {
        if (this.#tryFor(waiter)) waiter.end();
      } catch (error) {
        waiter.end(error);
      }
    }
  }

  #tryFor({ request, mayTakeSpare }: Omit<Waiter, 'end'>): boolean {
    const { outstanding } = this.#journal;
    if (outstanding.has(request)) return true;
    const others = outstanding.size - this.#waitedFor.size;
    if (outstanding.size >= REQUESTS_MAX) return false;
    if (!mayTakeSpare && others >= REQUESTS_MAX - SPARE_REQUESTS) return false;
    this.#journal.reserve(request);
    if (mayTakeSpare) this.#waitedFor.add(request);
    return true;
  }
}
