/** One call as the serving side sees it. */
import type { PeerIdentity } from './identity.ts';

/** What a handler knows of a call. To copy one, use {@link withHeader}: a spread would leave the signal out. */
export interface RequestOn<Connection, Header> {
  readonly method: string;
  readonly header: Header;
  readonly body: Uint8Array;
  /** CRC-32 of each WIRE_LIMITS.segmentBytes of the body, as it left its sender; undefined when it was cut otherwise. */
  readonly checksums: readonly number[] | undefined;
  readonly peer: PeerIdentity;
  readonly connection: Connection;
  /** Aborted when the caller gives up or its connection ends. */
  readonly signal: AbortSignal;
}

/** The same request with another header. */
export function withHeader<Connection, Header>(
  request: RequestOn<Connection, unknown>,
  header: Header,
): RequestOn<Connection, Header> {
  return new ServedRequest(request, header, request);
}

/** A request whose signal is fetched only when a handler wants it. */
export class ServedRequest<Connection, Header> implements RequestOn<Connection, Header> {
  readonly method: string;
  readonly header: Header;
  readonly body: Uint8Array;
  readonly checksums: readonly number[] | undefined;
  readonly peer: PeerIdentity;
  readonly connection: Connection;
  readonly #caller: { readonly signal: AbortSignal };

  constructor(
    call: Omit<RequestOn<Connection, unknown>, 'header' | 'signal'>,
    header: Header,
    caller: { readonly signal: AbortSignal },
  ) {
    this.method = call.method;
    this.header = header;
    this.body = call.body;
    this.checksums = call.checksums;
    this.peer = call.peer;
    this.connection = call.connection;
    this.#caller = caller;
  }

  get signal(): AbortSignal {
    return this.#caller.signal;
  }
}

/** An AbortController that makes its signal on first use. Most calls need none, and it costs as much as a small call. */
export class Cancellation {
  #controller: AbortController | undefined;
  #isAborted = false;

  get isAborted(): boolean {
    return this.#isAborted;
  }

  get signal(): AbortSignal {
    this.#controller ??= new AbortController();
    if (this.#isAborted) this.#controller.abort();
    return this.#controller.signal;
  }

  abort(): void {
    this.#isAborted = true;
    this.#controller?.abort();
  }
}
