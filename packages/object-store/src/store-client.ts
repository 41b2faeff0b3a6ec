/** Calls an object store over HTTP: signs requests, repeats them, and names refusals. */
import { createHash } from 'node:crypto';
import { codeOf, describeFailure, HoldfastError } from '@holdfast/protocol';
import { errorOf } from './documents.ts';
import { type HttpAnswer, HttpClient, type HttpOptions, type HttpRequest } from './http.ts';
import { saysFull } from './lack-of-space.ts';
import { proxyFromEnvironment } from './proxy.ts';
import {
  RETRY_POLICY,
  type RetryPolicy,
  type RetrySurroundings,
  TransientError,
  withRetry,
} from './retry.ts';
import type { ObjectRange } from './store.ts';

/** How to connect to a store, and how patiently. */
export interface ConnectionOptions {
  /** PEM of the authority that signed the certificate of the endpoint. */
  readonly ca?: string;
  readonly lookup?: HttpOptions['lookup'];
  /** Its `outageMs` holds only for calls that have a signal, and once the store has worked: a wrong address fails soon. */
  readonly retry?: RetryPolicy;
  readonly surroundings: RetrySurroundings;
  /** Told once of each outage that is waited out. */
  readonly warn?: ((text: string) => void) | undefined;
  /** Milliseconds without a byte in either direction after which a request is given up. */
  readonly idleMs?: number;
}

/** A call, not signed yet. */
export interface StoreCall {
  readonly method: 'GET' | 'HEAD' | 'PUT' | 'DELETE';
  /** Of the object; absent: the bucket or container. */
  readonly key?: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array;
  readonly sha256?: string;
  /** Answers other than 2xx that the caller understands. */
  readonly accept?: readonly number[];
  readonly signal?: AbortSignal;
}

/** What one kind of store has of its own. */
export interface StoreDialect {
  /** The request of a call, signed at this time (milliseconds since the epoch). */
  sign(call: StoreCall, nowMs: number): Promise<Omit<HttpRequest, 'body' | 'signal'>>;
  /** The code by which the store says why it refuses. */
  reasonOf(answer: HttpAnswer): string;
  /** Whether another attempt may succeed where this one was refused. */
  isTransient(status: number, reason: string): boolean;
  /** Code of a refusal that may be for the time of the request. */
  readonly clockReason: string;
  /** Takes from a refusal how to ask better; whether the next request will differ. */
  learn?(answer: HttpAnswer): boolean;
}

const IDLE_MS = 30_000;
const CONNECTIONS_MAX = 16;
/** A clock is learned again when it is off by this much. */
const SKEW_MS_MIN = 60_000;

/** Sends the calls of one store. */
export class StoreClient {
  readonly #options: ConnectionOptions;
  readonly #dialect: StoreDialect;
  readonly #http: HttpClient;
  /** What the store's clock is ahead of ours, once a request was refused for it. */
  #skewMs = 0;
  #state: 'untried' | 'working' | 'away' = 'untried';

  constructor(dialect: StoreDialect, options: ConnectionOptions) {
    this.#dialect = dialect;
    this.#options = options;
    this.#http = new HttpClient({
      idleMs: options.idleMs ?? IDLE_MS,
      connectionsMax: CONNECTIONS_MAX,
      proxy: proxyFromEnvironment(),
      ...(options.ca === undefined ? {} : { ca: options.ca }),
      ...(options.lookup === undefined ? {} : { lookup: options.lookup }),
    });
  }

  /** Answers 2xx and what the call accepts; `onAttempt` is told of each attempt. */
  call(call: StoreCall, onAttempt: () => void = () => {}): Promise<HttpAnswer> {
    const { surroundings, retry = RETRY_POLICY, warn } = this.#options;
    const { outageMs = 0, ...brief } = retry;
    const { signal } = call;
    const policy = signal === undefined || this.#state === 'untried' ? brief : retry;
    const onOutage = (error: unknown): void => {
      if (this.#state === 'away') return;
      this.#state = 'away';
      warn?.(`${describeFailure(error)}; trying again for up to ${outageMs / 60_000} minutes`);
    };
    return withRetry(
      async () => {
        onAttempt();
        return this.#attempt(call);
      },
      { policy, surroundings, onOutage, ...(signal && { signal }) },
    );
  }

  /** An object, or a range of it; `rangeHeader` says which. */
  async get(
    key: string,
    {
      range,
      rangeHeader,
      signal,
      query = {},
    }: {
      readonly range: ObjectRange | undefined;
      readonly rangeHeader: string;
      readonly signal: AbortSignal | undefined;
      readonly query?: StoreCall['query'];
    },
  ): Promise<Uint8Array> {
    if (range?.length === 0) return new Uint8Array(0);
    const last = range === undefined ? 0 : range.offset + range.length - 1;
    const headers = range === undefined ? {} : { [rangeHeader]: `bytes=${range.offset}-${last}` };
    const answer = await this.call({
      method: 'GET',
      key,
      query,
      headers,
      ...(signal && { signal }),
    });
    return range === undefined ? answer.body : bytesOfRange(answer, range, key);
  }

  /** What an answer that is no success means. */
  refusal(answer: HttpAnswer, key: string): HoldfastError {
    const { status } = answer;
    const reason = this.#dialect.reasonOf(answer);
    const options = { detail: { key, status, reason } };
    const why = reason === '' ? status : `${status} ${reason}`;
    const { message } = errorOf(answer.body);
    const said = message === '' || message === reason ? '' : ` ("${message}")`;
    const text = `the object store answers ${why} for ${key || 'its root'}${said}`;
    if (status === 404) return new HoldfastError('NOT_FOUND', text, options);
    if (saysFull(status, reason)) return new HoldfastError('ENOSPC', text, options);
    if (status === 401 || status === 403) return new HoldfastError('FORBIDDEN', text, options);
    if (status === 416) return new HoldfastError('CORRUPT', text, options);
    return new HoldfastError('UNREACHABLE', text, options);
  }

  /** The time for which requests are signed, in milliseconds since the epoch. */
  nowMs(): number {
    return this.#options.surroundings.nowMs() + this.#skewMs;
  }

  /** Closes idle connections; the client may still be used. */
  close(): void {
    this.#http.close();
  }

  async #attempt(call: StoreCall): Promise<HttpAnswer> {
    let answer: HttpAnswer;
    try {
      answer = await this.#send(call);
    } catch (error) {
      // The credentials of a role are renewed over the same network.
      const isOutage =
        codeOf(error) === 'UNREACHABLE' ||
        (codeOf(error) === 'BAD_CONFIG' && this.#state !== 'untried');
      throw isOutage ? new TransientError('no answer', { cause: error }) : error;
    }
    const { status } = answer;
    const isTransient =
      status >= 300 &&
      (this.#dialect.isTransient(status, this.#dialect.reasonOf(answer)) ||
        this.#dialect.learn?.(answer) === true);
    if (status < 300 || (!isTransient && call.accept?.includes(status))) {
      this.#state = 'working';
      return answer;
    }
    const error = this.refusal(answer, call.key ?? '');
    if (!isTransient && !this.#learnClock(answer)) throw error;
    throw new TransientError('refused for now', { cause: error });
  }

  async #send(call: StoreCall): Promise<HttpAnswer> {
    const { body, signal } = call;
    return this.#http.send({
      ...(await this.#dialect.sign(call, this.nowMs())),
      ...(body === undefined ? {} : { body }),
      ...(signal === undefined ? {} : { signal }),
    });
  }

  /**
   * A request refused for its time is signed again by the store's clock, once it is known. The answer to
   * a HEAD says no reason: a clock that differs is taken for one.
   */
  #learnClock(answer: HttpAnswer): boolean {
    const reason = this.#dialect.reasonOf(answer);
    const isOfClock = reason === '' || reason === this.#dialect.clockReason;
    if (answer.status !== 403 || !isOfClock) return false;
    const theirs = Date.parse(String(answer.headers['date']));
    if (Number.isNaN(theirs)) return false;
    const before = this.#skewMs;
    this.#skewMs = theirs - this.#options.surroundings.nowMs();
    return Math.abs(before - this.#skewMs) > SKEW_MS_MIN;
  }
}

/** The SHA-256 of some bytes, in hex. */
export function sha256Of(bytes: Uint8Array): string {
  return createHash('sha256').update(bytes).digest('hex');
}

/** The MD5 of some bytes, as the header `Content-MD5` has it. */
export function md5Of(bytes: Uint8Array): string {
  return createHash('md5').update(bytes).digest('base64');
}

/** The base of a store's addresses: BAD_CONFIG when the endpoint is no URL. */
export function endpointUrl(endpoint: string): URL {
  const url = URL.parse(endpoint);
  if (url !== null && /^https?:$/.test(url.protocol)) return url;
  throw new HoldfastError('BAD_CONFIG', `the endpoint of the store is not a URL: ${endpoint}`);
}

/** What a signature must spell exactly as the store does is kept to what all spell alike. BAD_CONFIG. */
export function checkPrefix(prefix: string): string {
  if (/^[\w.~/-]*$/.test(prefix)) return prefix === '' ? '' : `${prefix}/`;
  throw new HoldfastError('BAD_CONFIG', `${prefix}: a prefix has letters, digits, . _ ~ - and /`);
}

/** The bytes of a range out of an answer. CORRUPT when the object ends before. */
function bytesOfRange({ status, body }: HttpAnswer, range: ObjectRange, key: string): Uint8Array {
  // A store that knows no ranges sends everything.
  const end = range.offset + range.length;
  const part = status === 206 ? body : body.subarray(range.offset, end);
  if (part.length === range.length) return part;
  throw new HoldfastError('CORRUPT', `${key} ends before its range`, { detail: { key } });
}
