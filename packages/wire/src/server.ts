/** The serving side: accepts connections and hands calls to their handlers. */
import type { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { createServer as createPlainServer, type Socket } from 'node:net';
import { createServer, type Server, type TLSSocket } from 'node:tls';
import {
  checkCallerLevel,
  HoldfastError,
  type PartBuild,
  type PeerNumber,
  type VolumeRights,
} from '@holdfast/protocol';
import { type WireAnswer, WireConnection, type WireRequest } from './connection.ts';
import { GREETING, type Greeting, parseGreeting } from './greeting.ts';
import { type PeerIdentity, type PeerRole, peerIdentity, type TlsMaterial } from './identity.ts';
import { Invitations, type SideSocketTaker } from './invitations.ts';
import { WIRE_LIMITS } from './limits.ts';
import type { LocalSocket } from './local-socket.ts';
import { withHeader } from './served-request.ts';
import { type Invitation, SIDE_SOCKET } from './side-socket.ts';
import { isTrusted } from './trust.ts';
import { UnauthenticatedConnections } from './unauthenticated.ts';

/**
 * Checks the whole shape of a foreign value and answers it as what it then is: every field, its type and
 * its range, and that there are no others. Throws BAD_REQUEST, naming what is wrong.
 */
export type ShapeOf<T> = (value: unknown) => T;
export type WireHandler<Header> = (request: WireRequest<Header>) => Promise<WireAnswer>;

/** Decides the call of a restricted client, whose header has been checked. `answer` is the method's handler. */
export type WireGate = (
  request: WireRequest,
  rights: VolumeRights,
  answer: WireHandler<unknown>,
) => Promise<WireAnswer>;

const REFUSE_ALL: WireGate = ({ method }) =>
  Promise.reject(new HoldfastError('FORBIDDEN', `a restricted client may not call ${method}`));

interface Method {
  readonly roles: readonly PeerRole[];
  readonly answer: (request: WireRequest) => Promise<WireAnswer>;
}

/** Options of {@link WireServer}. */
export interface WireServerOptions {
  readonly tls: TlsMaterial;
  readonly host: string;
  /** 0 takes a free one. */
  readonly port: number;
  readonly clusterId: string;
  /** `peer` is the number in a peer's certificate. */
  readonly isRevoked: (serial: string, peer?: PeerNumber) => boolean;
  /** The cluster's feature level. Each call of a build that does not support it is refused. Default: 1. */
  readonly level?: () => number;
  /** Told of peers that were turned away and of connections that broke the protocol. */
  readonly onProblem?: (event: string, fields: Readonly<Record<string, unknown>>) => void;
}

/** Serves methods to peers of the same cluster over mutual TLS 1.3. */
export class WireServer {
  readonly #options: WireServerOptions;
  readonly #methods = new Map<string, Method>();
  readonly #connections = new Set<WireConnection>();
  readonly #greetings = new Map<WireConnection, Greeting>();
  readonly #certificates = new Map<WireConnection, X509Certificate>();
  /** All that was accepted, also while it shakes hands. */
  readonly #sockets = new Set<Socket>();
  readonly #unauthenticated = new UnauthenticatedConnections({
    connectionsMax: WIRE_LIMITS.unauthenticatedMax,
    lifeMsMax: WIRE_LIMITS.handshakeMsMax,
  });
  readonly #invitations = new Invitations();
  readonly #server = createPlainServer();
  /** It does not listen, but gets the sockets that begin with a handshake. */
  readonly #tls: Server;
  readonly #local = createPlainServer();
  #material: TlsMaterial;
  #gate = REFUSE_ALL;
  #isClosing = false;

  constructor(options: WireServerOptions) {
    this.#options = options;
    this.#material = options.tls;
    const { ca, cert, key } = options.tls;
    this.#tls = createServer(
      {
        ca,
        cert,
        key,
        requestCert: true,
        rejectUnauthorized: true,
        minVersion: 'TLSv1.3',
        handshakeTimeout: WIRE_LIMITS.handshakeMsMax,
      },
      (socket) => this.#accept(socket),
    );
    this.#server.maxConnections = WIRE_LIMITS.connectionsMax;
    this.#server.on('connection', (socket: Socket) => {
      this.#unauthenticated.add(socket);
      this.#sort(socket, { isLocal: false }, (first) => {
        socket.pause().unshift(first);
        this.#tls.emit('connection', socket);
      });
    });
    this.#tls.on('tlsClientError', (error: NodeJS.ErrnoException, socket) => {
      // The caller has left by itself, as a health check does.
      if (error.code === 'ECONNRESET') return;
      options.onProblem?.('wire.refused', { from: socket.remoteAddress, why: error.message });
    });
  }

  /** Hands a new socket over if it is a side socket. Otherwise `serve` gets its first bytes. */
  #sort(socket: Socket, how: { readonly isLocal: boolean }, serve: (first: Buffer) => void): void {
    this.#sockets.add(socket);
    socket.once('close', () => this.#sockets.delete(socket));
    socket.on('error', () => socket.destroy());
    socket.once('data', (first: Buffer) => {
      if (first[0] === SIDE_SOCKET) this.#invitations.redeem(socket, first.subarray(1), how);
      else serve(first);
    });
  }

  /** Lets the caller on a connection open a side socket, which `take` gets. See side-socket.ts. */
  invite(connection: WireConnection, take: SideSocketTaker): Invitation {
    return this.#invitations.add(connection, take);
  }

  /**
   * Registers a method for callers of some roles; its handler sees no header but of the shape given.
   * Throws INTERNAL when it exists already.
   */
  handle<Header>(
    method: string,
    roles: readonly PeerRole[],
    shape: ShapeOf<Header>,
    handler: WireHandler<Header>,
  ): void {
    if (this.#methods.has(method))
      throw new HoldfastError('INTERNAL', `method ${method} is registered twice`);
    const answer = (request: WireRequest): Promise<WireAnswer> => {
      const checked = withHeader(request, shape(request.header));
      const { rights } = request.peer;
      if (rights === undefined) return handler(checked);
      return this.#gate(checked, rights, handler as WireHandler<unknown>);
    };
    this.#methods.set(method, { roles, answer });
  }

  /** Sends all calls of restricted clients through a gate. Without one they are refused. */
  restrict(gate: WireGate): void {
    this.#gate = gate;
  }

  /** The roles that may call a method; none if there is no such method. */
  rolesOf(method: string): readonly PeerRole[] {
    return this.#methods.get(method)?.roles ?? [];
  }

  /** Starts listening; answers the port. Throws PORT_IN_USE naming it. */
  listen(): Promise<{ port: number }> {
    const { host, port } = this.#options;
    return new Promise((resolve, reject) => {
      const onError = (cause: NodeJS.ErrnoException): void => {
        const taken = cause.code === 'EADDRINUSE';
        const message = taken
          ? `port ${port} of ${host} is taken; choose others with --port`
          : `cannot listen on ${host}:${port}: ${cause.message}`;
        reject(new HoldfastError(taken ? 'PORT_IN_USE' : 'BAD_CONFIG', message, { cause }));
      };
      this.#server.once('error', onError);
      this.#server.listen(port, host, () => {
        this.#server.off('error', onError);
        this.#server.on('error', (error) =>
          this.#options.onProblem?.('wire.error', { why: error.message }),
        );
        const address = this.#server.address();
        resolve({ port: typeof address === 'object' && address !== null ? address.port : port });
      });
    });
  }

  /** Listens at a unix socket too, which only this user may open. When that fails, mounts come by TLS; `onProblem` is told. */
  async listenLocally({ path, peer }: LocalSocket): Promise<void> {
    const failed = (error: unknown): void =>
      this.#options.onProblem?.('wire.error', { why: String(error) });
    this.#local.maxConnections = WIRE_LIMITS.connectionsMax;
    this.#local.on('connection', (socket) =>
      this.#sort(socket, { isLocal: true }, (first) => this.#add(socket, peer).received(first)),
    );
    try {
      rmSync(path, { force: true }); // of a peer that was killed
      // Not chmod afterwards: somebody could connect in between.
      const umask = process.umask(0o077);
      try {
        this.#local.listen(path);
      } finally {
        process.umask(umask);
      }
      await once(this.#local, 'listening');
      this.#local.on('error', failed);
    } catch (error) {
      failed(error);
    }
  }

  /** Names of the methods that are registered. */
  get methods(): Iterable<string> {
    return this.#methods.keys();
  }

  /** Connections at present, for notices to all. */
  get connections(): Iterable<WireConnection> {
    return this.#connections;
  }

  /** Who is connected now and has told its build, once for each connection. */
  get callers(): readonly { readonly peer: PeerIdentity; readonly build: PartBuild }[] {
    return [...this.#greetings].flatMap(([{ peer }, build]) =>
      'part' in build ? [{ peer, build }] : [],
    );
  }

  /** Which part of a host a connection's greeting has named, such as 'mount'. */
  partOf(connection: WireConnection): string | undefined {
    const greeting = this.#greetings.get(connection);
    return greeting !== undefined && 'part' in greeting ? greeting.part : undefined;
  }

  /** The certificate that was shown on each connection, other than the local ones. */
  get certificates(): ReadonlyMap<WireConnection, X509Certificate> {
    return this.#certificates;
  }

  /** Connections made from now on see this certificate. Those whose own is no longer trusted are ended. */
  renew(tls: TlsMaterial): void {
    const { ca, cert, key } = tls;
    this.#material = tls;
    this.#tls.setSecureContext({ ca, cert, key, minVersion: 'TLSv1.3' });
    for (const [connection, certificate] of this.#certificates)
      if (!isTrusted(tls, certificate)) void connection.close();
  }

  /** Ends connections whose certificate has been revoked meanwhile. */
  dropRevoked(): void {
    for (const connection of this.#connections) {
      const { serial, number } = connection.peer;
      if (this.#options.isRevoked(serial, number)) void connection.close();
    }
  }

  /** Stops listening, lets requests under way end, ends all connections. */
  async close(): Promise<void> {
    this.#isClosing = true;
    this.#local.close();
    const closed = new Promise<void>((resolve) => this.#server.close(() => resolve()));
    await Promise.all([...this.#connections].map((connection) => connection.close()));
    // Whoever shook hands meanwhile would otherwise keep the server open for as long as he likes.
    for (const socket of this.#sockets) socket.destroy();
    await closed;
  }

  #accept(socket: TLSSocket): void {
    this.#unauthenticated.met(socket);
    if (this.#isClosing) {
      socket.destroy();
      return;
    }
    try {
      const peer = peerIdentity(socket, this.#options.clusterId);
      if (this.#options.isRevoked(peer.serial, peer.number))
        throw new HoldfastError('FORBIDDEN', 'the certificate was revoked');
      const certificate = socket.getPeerX509Certificate();
      if (certificate === undefined || !isTrusted(this.#material, certificate))
        throw new HoldfastError('FORBIDDEN', 'the certificate is of a replaced authority');
      this.#certificates.set(this.#add(socket, peer), certificate);
    } catch (error) {
      const why = error instanceof Error ? error.message : String(error);
      this.#options.onProblem?.('wire.refused', { from: socket.remoteAddress, why });
      socket.destroy();
    }
  }

  #add(socket: Socket, peer: PeerIdentity): WireConnection {
    const connection: WireConnection = new WireConnection({
      socket,
      peer,
      serve: (request) => this.#serve(request),
      onNotice: (method, header) => {
        if (method === GREETING && connection.isOpen)
          this.#greetings.set(connection, parseGreeting(header));
      },
    });
    this.#connections.add(connection);
    connection.onClose(() => this.#closed(connection));
    return connection;
  }

  #closed(connection: WireConnection): void {
    this.#connections.delete(connection);
    this.#greetings.delete(connection);
    this.#certificates.delete(connection);
    const { failure, peer } = connection;
    if (failure?.code !== 'CORRUPT' && failure?.code !== 'OTHER_VERSION') return;
    const event = failure.code === 'CORRUPT' ? 'wire.broken' : 'wire.refused';
    this.#options.onProblem?.(event, {
      role: peer.role,
      name: peer.name,
      why: failure.message,
    });
  }

  /** May throw, too. */
  #serve(request: WireRequest): Promise<WireAnswer> {
    const supported = this.#greetings.get(request.connection)?.level ?? 1;
    checkCallerLevel(supported, this.#options.level?.() ?? 1);
    const method = this.#methods.get(request.method);
    if (method === undefined)
      throw new HoldfastError('ENOSYS', `no method '${String(request.method).slice(0, 64)}' here`);
    if (!method.roles.includes(request.peer.role)) {
      throw new HoldfastError('FORBIDDEN', `a ${request.peer.role} may not call ${request.method}`);
    }
    return method.answer(request);
  }
}
