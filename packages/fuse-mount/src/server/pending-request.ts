/** A request that was read and is not answered yet. */
import {
  HoldfastError,
  type NodeReference,
  type RequestContext,
  type StallCause,
} from '@holdfast/protocol';
import type { RequestHeader, RequestName } from '../kernel/requests.ts';

/**
 * A request that has been read and must be answered exactly once. It is also the context that the
 * file system sees.
 */
export class PendingRequest implements RequestContext {
  readonly op: RequestName;
  readonly node: NodeReference;
  readonly uid: number;
  readonly gid: number;
  readonly pid: number;
  readonly requestId: number;
  /** Becomes true when the kernel sends the request again while it is being worked on: replies carry the newer id. */
  isResent: boolean;
  /** performance.now() when it was read. */
  readonly readAtMs: number;
  doneReading: Promise<void> | undefined;
  asOwner: number | undefined;
  leavesDelegations: boolean | undefined;
  /** Of I/O on an image that has failed, and is being repeated. */
  waitsFor: StallCause | undefined;
  #abort: AbortController | undefined;
  #second: SecondStep | undefined;
  #isInterrupted = false;
  #isAnswered = false;
  #answered: PromiseWithResolvers<void> | undefined;

  constructor(header: RequestHeader, op: RequestName, readAtMs: number) {
    this.op = op;
    this.node = header.node;
    this.uid = header.uid;
    this.gid = header.gid;
    this.pid = header.pid;
    this.requestId = header.requestId;
    this.isResent = header.isResent;
    this.readAtMs = readAtMs;
  }

  /** Allocated on first use: most requests never need a signal, and it costs as much as a small request. */
  get signal(): AbortSignal {
    this.#abort ??= new AbortController();
    if (this.#isInterrupted) this.#abort.abort();
    return this.#abort.signal;
  }

  /** The ids under which the request may have changed something. */
  get steps(): readonly number[] {
    // An earlier daemon may have taken a second step that this one had no need of.
    const hasSecond = this.#second !== undefined || this.isResent;
    return hasSecond ? [this.requestId, this.requestId + 1] : [this.requestId];
  }

  get isAnswered(): boolean {
    return this.#isAnswered;
  }

  /** Resolves when it is answered. */
  async answered(): Promise<void> {
    if (this.#isAnswered) return;
    this.#answered ??= Promise.withResolvers();
    await this.#answered.promise;
  }

  /** Records that the caller has given up, so that the file system may fail with EINTR. */
  interrupt(): void {
    this.#isInterrupted = true;
    this.#abort?.abort();
  }

  /** Must be called before the reply is written. Throws INTERNAL when it is called twice. */
  markAnswered(): void {
    if (this.#isAnswered) {
      throw new HoldfastError('INTERNAL', `${this.op} ${this.requestId} was to be answered twice`);
    }
    this.#isAnswered = true;
    this.#answered?.resolve();
  }

  /** The request whose step has this id. */
  static requestOf(step: number): number {
    return step - (step % 2);
  }

  /** The context for a second change within this request. Exactly-once execution goes by id, and the kernel uses only even ids. */
  secondStep(): RequestContext {
    this.#second ??= new SecondStep(this);
    return this.#second;
  }
}

class SecondStep implements RequestContext {
  readonly uid: number;
  readonly gid: number;
  readonly pid: number;
  readonly requestId: number;
  readonly #request: PendingRequest;

  constructor(request: PendingRequest) {
    this.uid = request.uid;
    this.gid = request.gid;
    this.pid = request.pid;
    this.requestId = request.requestId + 1;
    this.#request = request;
  }

  get asOwner(): number | undefined {
    return this.#request.asOwner;
  }

  get signal(): AbortSignal {
    return this.#request.signal;
  }
}
