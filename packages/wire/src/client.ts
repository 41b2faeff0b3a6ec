/** The calling side of a connection, which reconnects by itself. */

import type { X509Certificate } from 'node:crypto';
import { createConnection, type Socket } from 'node:net';
import { networkInterfaces } from 'node:os';
import { connect, type TLSSocket } from 'node:tls';
import {
  describeFailure,
  FEATURE_LEVEL,
  HoldfastError,
  type PartBuild,
  type PeerNumber,
} from '@holdfast/protocol';
import { WireConnection } from './connection.ts';
import { GREETING } from './greeting.ts';
import { hostAndPortOf, lookUpPeer } from './host-names.ts';
import { peerIdentity, type TlsMaterial } from './identity.ts';
import { WIRE_LIMITS } from './limits.ts';
import { connectLocally, type LocalSocket } from './local-socket.ts';
import { enterSideSocket, type Invitation } from './side-socket.ts';
import { issuerOf, isTrusted } from './trust.ts';

/** Options of {@link WireClient}. */
export interface WireClientOptions {
  /** Read at every connect, so it may be a getter. */
  readonly tls: TlsMaterial;
  readonly clusterId: string;
  /** host:port, an IPv6 host in brackets. */
  readonly address: string;
  /** Tried before the address. */
  readonly local?: LocalSocket | undefined;
  /** The peer runs on this host, so the loopback is tried before an address that is on no interface. Needs `expectPeer`. */
  readonly isOnThisHost?: boolean;
  /** Only this peer's certificate is accepted. */
  readonly expectPeer?: PeerNumber;
  /**
   * Milliseconds for the other host to answer at all. Its process then has WIRE_LIMITS.handshakeMsMax: a busy
   * one takes seconds for what it must do for a connection, and would have to start over each time.
   */
  readonly connectTimeoutMs: number;
  readonly onNotice?: (method: string, header: unknown) => void;
  /** Sent first on each connection: see WireServer.callers. Default: only the feature level of this build. */
  readonly greeting?: PartBuild | undefined;
}

/** Options of one call. */
export interface CallOptions {
  readonly body?: Uint8Array | readonly Uint8Array[];
  /** CRC-32 of each WIRE_LIMITS.segmentBytes of a body in one piece, when they are known. */
  readonly checksums?: readonly number[];
  readonly signal?: AbortSignal;
  /** Milliseconds for connecting and answering together; default 30,000. */
  readonly deadlineMs?: number;
  /** Milliseconds of it for connecting: DEADLINE after them, while the connection goes on being made. */
  readonly connectMs?: number;
  /** For {@link WireClient.giveUp}. It is cheaper than a signal for each call. */
  readonly tag?: number;
}

const CALL_MS_DEFAULT = 30_000;
/** Milliseconds after a failed attempt during which calls fail at once instead of trying again. */
const RETRY_AFTER_MS = 200;
const LOOPBACK = '127.0.0.1';

/** The calling side: connects when first used, and again after the connection broke. */
export class WireClient {
  readonly #options: WireClientOptions;
  #connection: Promise<WireConnection> | undefined;
  /** The same connection, for use without waiting while the state is 'open'. */
  #open: WireConnection | undefined;
  /** Of a connection by TLS: what it was last checked with, and the certificate of the other side. */
  #checked: { readonly tls: TlsMaterial; readonly shown: X509Certificate } | undefined;
  #state: 'idle' | 'connecting' | 'open' | 'closed' = 'idle';
  #failedAt = Number.NEGATIVE_INFINITY;
  #lastFailure: HoldfastError | undefined;
  #stopConnecting: () => void = () => {};
  readonly #sideSockets = new Set<Socket>();

  constructor(options: WireClientOptions) {
    this.#options = options;
  }

  get state(): 'idle' | 'connecting' | 'open' | 'closed' {
    return this.#state;
  }

  /** Calls a method. Throws the peer's error, UNREACHABLE, DEADLINE, EINTR. */
  call<T>(
    method: string,
    header: unknown,
    options: CallOptions = {},
  ): Promise<{ header: T; body: Uint8Array }> {
    const deadlineMs = options.deadlineMs ?? CALL_MS_DEFAULT;
    this.review();
    const connection = this.#state === 'open' ? this.#open : undefined;
    const answer =
      connection?.call(method, header, { ...options, deadlineMs: Math.max(1, deadlineMs) }) ??
      this.#connectAndCall(method, header, { ...options, deadlineMs });
    return answer as Promise<{ header: T; body: Uint8Array }>;
  }

  async #connectAndCall(
    method: string,
    header: unknown,
    options: CallOptions & { readonly deadlineMs: number },
  ): ReturnType<WireConnection['call']> {
    const { deadlineMs } = options;
    const start = performance.now();
    const connectMs = Math.min(deadlineMs, options.connectMs ?? deadlineMs);
    const connection = await within(this.#connected(), connectMs, method, options.signal);
    const left = Math.max(1, deadlineMs - (performance.now() - start));
    return connection.call(method, header, { ...options, deadlineMs: left });
  }

  /** Opens the side socket to which the peer has just invited. It ends with the connection. Throws UNREACHABLE. */
  async openSideSocket({ ticket, key }: Invitation, withinMs: number): Promise<Socket> {
    const { local, address } = this.#options;
    const connection = this.#open;
    const remote = connection?.remote;
    const end = remote ?? (local && { path: local.path });
    if (connection?.isOpen !== true || end === undefined)
      throw new HoldfastError('UNREACHABLE', `${address}: the connection ended`);
    const socket = createConnection(end);
    const timer = setTimeout(() => socket.destroy(), withinMs);
    this.#sideSockets.add(socket);
    socket
      .on('error', () => socket.destroy())
      .once('close', () => this.#sideSockets.delete(socket));
    try {
      return await enterSideSocket(socket, { ticket, key: remote && key });
    } catch (cause) {
      socket.destroy();
      throw new HoldfastError('UNREACHABLE', `${address}: ${describeFailure(cause)}`, { cause });
    } finally {
      clearTimeout(timer);
    }
  }

  /** Ends the connection if either side has made it with the certificate of a replaced authority. The next call connects again. */
  review(): void {
    if (this.#state !== 'open' || this.#checked === undefined) return;
    const { tls } = this.#options;
    const { tls: before, shown } = this.#checked;
    if (tls === before) return;
    this.#checked = { tls, shown };
    if (isTrusted(tls, shown) && issuerOf(tls.ca, tls.cert) === issuerOf(tls.ca, before.cert))
      return;
    void this.#open?.close();
    this.#forget();
  }

  #forget(): void {
    for (const socket of this.#sideSockets) socket.destroy();
    this.#connection = undefined;
    this.#open = undefined;
    this.#checked = undefined;
    if (this.#state === 'open') this.#state = 'idle';
  }

  /** See WireConnection.giveUp. Calls that still wait for the connection go on. */
  giveUp(tag: number, error: HoldfastError): void {
    this.#open?.giveUp(tag, error);
  }

  /** Ends the connection; calls under way fail with UNREACHABLE, later ones with SHUTTING_DOWN. */
  async close(): Promise<void> {
    this.#state = 'closed';
    this.#stopConnecting();
    const connection = await this.#connection?.catch(() => undefined);
    await connection?.close();
  }

  #connected(): Promise<WireConnection> {
    if (this.#state === 'closed')
      return Promise.reject(new HoldfastError('SHUTTING_DOWN', 'the connection was closed'));
    if (this.#connection === undefined) {
      if (this.#lastFailure !== undefined && performance.now() - this.#failedAt < RETRY_AFTER_MS) {
        return Promise.reject(this.#lastFailure);
      }
      this.#state = 'connecting';
      this.#connection = this.#connect().then(
        (connection) => this.#established(connection),
        (error: unknown) => this.#failed(error as HoldfastError),
      );
    }
    return this.#connection;
  }

  async #established(connection: WireConnection): Promise<WireConnection> {
    if (this.#state === 'closed') {
      await connection.close();
      throw new HoldfastError('SHUTTING_DOWN', 'the connection was closed');
    }
    connection.notify(GREETING, this.#options.greeting ?? { level: FEATURE_LEVEL });
    this.#state = 'open';
    this.#open = connection;
    this.#lastFailure = undefined;
    connection.onClose(() => {
      if (this.#open === connection) this.#forget();
    });
    return connection;
  }

  #failed(error: HoldfastError): never {
    this.#connection = undefined;
    if (this.#state === 'connecting') this.#state = 'idle';
    this.#failedAt = performance.now();
    this.#lastFailure = error;
    throw error;
  }

  async #connect(): Promise<WireConnection> {
    const { address, local, isOnThisHost, onNotice } = this.#options;
    if (local !== undefined) {
      const socket = await connectLocally(local);
      if (socket !== undefined)
        return new WireConnection({ socket, peer: local.peer, ...(onNotice && { onNotice }) });
    }
    const { host, port } = hostAndPortOf(address);
    // Not the loopback without need: with --bind, any user may listen there and hold up each connection.
    if (isOnThisHost !== true || host === LOOPBACK || isOnInterface(host))
      return this.#connectByTls(host, port);
    // The address is for other hosts: a NAT may not lead back here. But with --bind, the peer listens only there.
    return this.#connectByTls(LOOPBACK, port).catch(() => this.#connectByTls(host, port));
  }

  #connectByTls(host: string, port: number): Promise<WireConnection> {
    const { address, tls, connectTimeoutMs } = this.#options;
    if (this.#state === 'closed')
      return Promise.reject(new HoldfastError('UNREACHABLE', 'the connection was closed'));
    return new Promise((resolve, reject) => {
      const fail = (why: string, cause?: unknown): void => {
        clearTimeout(timer);
        socket.on('error', () => {}); // what comes behind the first failure says nothing new
        socket.destroy();
        const options = cause === undefined ? {} : { cause };
        reject(
          cause instanceof HoldfastError
            ? cause
            : new HoldfastError('UNREACHABLE', `${address}: ${why}`, options),
        );
      };
      const { ca, cert, key } = tls;
      // Certificates name cluster, role and number by URI, not hosts: checked below.
      const socket = connect({
        host,
        port,
        lookup: lookUpPeer,
        ca,
        cert,
        key,
        minVersion: 'TLSv1.3',
        checkServerIdentity: () => undefined,
      });
      let timer = setTimeout(() => fail('no connection in time'), connectTimeoutMs);
      socket.once('connect', () => {
        clearTimeout(timer);
        timer = setTimeout(() => fail('no handshake in time'), WIRE_LIMITS.handshakeMsMax);
      });
      const onError = (error: Error): void => fail(error.message, error);
      this.#stopConnecting = () => fail('the connection was closed');
      socket.once('error', onError);
      socket.once('secureConnect', () => {
        clearTimeout(timer);
        this.#stopConnecting = () => {};
        try {
          const connection = this.#verified(socket, tls);
          socket.off('error', onError);
          resolve(connection);
        } catch (error) {
          fail('refused', error);
        }
      });
    });
  }

  #verified(socket: TLSSocket, tls: TlsMaterial): WireConnection {
    const { clusterId, expectPeer, address, onNotice } = this.#options;
    const peer = peerIdentity(socket, clusterId);
    if (peer.role !== 'node' || (expectPeer !== undefined && peer.number !== expectPeer)) {
      const found = `${peer.role} ${peer.name}`;
      throw new HoldfastError(
        'UNREACHABLE',
        `${address} is ${found}, not peer ${expectPeer ?? ''}`,
      );
    }
    const shown = socket.getPeerX509Certificate();
    if (shown === undefined || !isTrusted(tls, shown))
      throw new HoldfastError(
        'UNREACHABLE',
        `${address} has a certificate of a replaced authority`,
      );
    this.#checked = { tls, shown };
    return new WireConnection({ socket, peer, ...(onNotice === undefined ? {} : { onNotice }) });
  }
}

/** False for a name. Unlike `isOwnAddress` of rpc, it waits for no DNS: this is asked before each connection. */
function isOnInterface(host: string): boolean {
  try {
    return Object.values(networkInterfaces()).some((all) => all?.some((it) => it.address === host));
  } catch {
    return false; // a sandbox may forbid the question
  }
}

/** Waits for a connection, but not for longer than the call can. The connection goes on being made without it. */
function within<T>(
  connected: Promise<T>,
  limitMs: number,
  method: string,
  signal: AbortSignal | undefined,
): Promise<T> {
  return new Promise((resolve, reject) => {
    const onAbort = (): void => finish(() => reject(new HoldfastError('EINTR')));
    const timer = setTimeout(() => {
      const message = `${method}: no connection within ${Math.round(limitMs)} ms`;
      finish(() => reject(new HoldfastError('DEADLINE', message)));
    }, limitMs);
    const finish = (settle: () => void): void => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', onAbort);
      settle();
    };
    signal?.addEventListener('abort', onAbort, { once: true });
    if (signal?.aborted === true) onAbort();
    connected.then(
      (value) => finish(() => resolve(value)),
      (error: unknown) => finish(() => reject(error as Error)),
    );
  });
}
