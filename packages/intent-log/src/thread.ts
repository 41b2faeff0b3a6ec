/** Starts the thread of the intent logs, and calls it. */
import { Worker } from 'node:worker_threads';
import {
  describeFailure,
  fromWireError,
  HoldfastError,
  type IntentLogId,
  type SessionId,
  type ShardId,
  type WireError,
} from '@holdfast/protocol';
import type { HandedSocket } from './receiver.ts';
import type { IntentStore, TakenIntent } from './store.ts';

const PROGRAM = new URL('./thread.main.ts', import.meta.url);

/** What the thread is started with. */
export interface ThreadOptions {
  readonly directory: string;
  /** Bytes of the disk that a new segment must leave free. */
  readonly reserveBytes: number;
}

/** See IntentStore and IntentReceiver. */
export interface ThreadCalls {
  sessions(): IntentStore['sessions'];
  begin(id: IntentLogId, owner: string): void;
  attach(id: IntentLogId, socket: HandedSocket): void;
  detach(name: number): void;
  take(id: IntentLogId, from: number): readonly TakenIntent[];
  ended(shard: ShardId, session: SessionId): void;
}

/** A message to the thread. */
export interface ThreadCall {
  readonly call: number;
  readonly name: keyof ThreadCalls;
  readonly values: readonly unknown[];
}

/** A message from it. */
export type ThreadMessage =
  | { readonly call: number; readonly result?: unknown; readonly error?: WireError }
  | { readonly failure: WireError }
  | 'slow';

/** What the thread tells unasked. */
export interface ThreadListener {
  /** Logs cannot be written or read. Mounts then commit what they sync. */
  readonly onFailure?: (error: unknown) => void;
  /** A flush has taken much longer than usual. */
  readonly onSlow?: () => void;
}

/** The thread runs from the first call on. If it dies, the next call starts another, which finds the logs on the disk. */
export class IntentThread {
  readonly #options: ThreadOptions;
  readonly #listener: ThreadListener;
  readonly #calls = new Map<number, PromiseWithResolvers<unknown>>();
  #worker: Worker | undefined;
  #nextCall = 0;
  #isClosed = false;

  constructor(options: ThreadOptions, listener: ThreadListener) {
    this.#options = options;
    this.#listener = listener;
  }

  /** Throws the errors of the call, SHUTTING_DOWN, and DISK_FAILED if the thread dies. */
  call<Name extends keyof ThreadCalls>(
    name: Name,
    ...values: Parameters<ThreadCalls[Name]>
  ): Promise<ReturnType<ThreadCalls[Name]>> {
    if (this.#isClosed) return Promise.reject(new HoldfastError('SHUTTING_DOWN'));
    const answer = Promise.withResolvers<unknown>();
    const call = this.#nextCall++;
    this.#worker ??= this.#start();
    this.#calls.set(call, answer);
    this.#worker.postMessage({ call, name, values } satisfies ThreadCall);
    return answer.promise as Promise<ReturnType<ThreadCalls[Name]>>;
  }

  #start(): Worker {
    let reason = new HoldfastError('SHUTTING_DOWN');
    return new Worker(PROGRAM, { workerData: this.#options })
      .on('message', (message: ThreadMessage) => this.#heard(message))
      .on('error', (cause) => {
        const message = `the intent logs have failed: ${describeFailure(cause)}`;
        reason = new HoldfastError('DISK_FAILED', message, { cause });
        this.#listener.onFailure?.(reason);
      })
      .on('exit', () => {
        this.#worker = undefined;
        for (const { reject } of this.#calls.values()) reject(reason);
        this.#calls.clear();
      });
  }

  #heard(message: ThreadMessage): void {
    if (message === 'slow') this.#listener.onSlow?.();
    else if ('failure' in message) this.#listener.onFailure?.(fromWireError(message.failure));
    else {
      const answer = this.#calls.get(message.call);
      this.#calls.delete(message.call);
      if (message.error === undefined) answer?.resolve(message.result);
      else answer?.reject(fromWireError(message.error));
    }
  }

  /** Ends the thread at once. It has nothing to save. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#worker?.terminate();
  }
}
