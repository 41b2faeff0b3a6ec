/** The gRPC server of a peer: control calls, and the streams that others add to it. */
import { createServer, type TLSSocket, type Server as TlsServer } from 'node:tls';
import {
  type ConnectionInjector,
  Metadata,
  Server,
  ServerCredentials,
  type ServerUnaryCall,
  type sendUnaryData,
  type status,
} from '@grpc/grpc-js';
import {
  decode,
  ERROR_TABLE,
  type ErrorCode,
  encode,
  HoldfastError,
  LIMITS,
  type TokenRole,
  toWireError,
} from '@holdfast/protocol';
import {
  isTrusted,
  type PeerIdentity,
  type ShapeOf,
  type TlsMaterial,
  UnauthenticatedConnections,
  WIRE_LIMITS,
} from '@holdfast/wire';
import { listenFailure } from './addresses.ts';
import { checkCallerVersion } from './caller-version.ts';
import { describeCertificate, verifyCertificate } from './certificates.ts';
import { RPC, type RpcAnswer } from './messages.ts';

/** Metadata key under which an error travels whole. */
export const ERROR_KEY = 'holdfast-error-bin';
/** Connections that have shown no certificate: such a host joins, or asks what it needs to, and goes. */
const UNAUTHENTICATED = { connectionsMax: 64, lifeMsMax: 30_000 } as const;
/** Bytes of the one message that a stranger may send, a request to join, and how many at a time. */
const UNAUTHENTICATED_MESSAGE_BYTES_MAX = 16 * 1024;
const UNAUTHENTICATED_CALLS_MAX = 2;
/** What OpenSSL says of a certificate whose dates do not include the present. */
const DATE_FAULTS = new Set(['CERT_NOT_YET_VALID', 'CERT_HAS_EXPIRED']);
/** Milliseconds that calls in flight get when the server stops. */
const STOP_MS_MAX = 2_000;

/** All that a restricted client may call. Neither tells of a volume. */
const OPEN_TO_RESTRICTED: ReadonlySet<string> = new Set([RPC.renew, RPC.map]);

/** Options of {@link RpcServer}. */
export interface RpcServerOptions {
  readonly tls: TlsMaterial;
  readonly clusterId: string;
  readonly isRevoked: (serial: string) => boolean;
  /** Sees each verified caller first, and throws the refusal of one that no longer belongs. */
  readonly admit?: (peer: PeerIdentity) => void;
  /** The cluster's feature level. Callers that do not support it are refused. Default: 1. */
  readonly level?: () => number;
  readonly host: string;
  readonly port: number;
}

/** One call as its handler sees it. `peer` is undefined only where anyone may call. */
export interface RpcCall<Request> {
  readonly request: Request;
  readonly peer: PeerIdentity | undefined;
  /** The caller's, in DER, if it has shown one. */
  readonly certificate: Buffer | undefined;
}

/** Bytes in, bytes out: values are MessagePack inside. */
type Unary = ServerUnaryCall<Buffer, Buffer>;

/** What of a call, unary or stream, tells who calls. */
export type MemberCall = Pick<Unary, 'getAuthContext' | 'getPeer' | 'metadata'>;

/**
 * Speaks TLS with everyone and asks for a certificate. Who has one of the cluster's authority is served
 * by `server`, where each method says which roles it takes. Who has none reaches another one, which has
 * little free space: there he can join, and everything else is refused.
 */
export class RpcServer {
  /** For parts that add services of their own; they must check each call with {@link peerOf}. */
  readonly server: Server;
  readonly #joining: Server;
  readonly #options: RpcServerOptions;
  readonly #tls: TlsServer;
  readonly #sockets = new Set<TLSSocket>();
  readonly #shakingHands = new UnauthenticatedConnections({
    connectionsMax: WIRE_LIMITS.unauthenticatedMax,
    lifeMsMax: WIRE_LIMITS.handshakeMsMax,
  });
  readonly #unauthenticated = new UnauthenticatedConnections(UNAUTHENTICATED);
  /** address:port of the strangers whose certificate TLS has refused for its dates. */
  readonly #refusedByDate = new Set<string>();
  #material: TlsMaterial;
  #dates: { readonly notBefore: Date; readonly notAfter: Date };

  constructor(options: RpcServerOptions) {
    this.#options = options;
    this.server = new Server({
      'grpc.max_receive_message_length': 2 * LIMITS.frameBytesMax,
      'grpc.max_send_message_length': 2 * LIMITS.frameBytesMax,
      // Only to clear up after hosts that are gone: whoever waits for an answer watches its connection itself.
      'grpc.keepalive_time_ms': 15_000,
      'grpc.keepalive_timeout_ms': 3_000,
    });
    this.#joining = new Server({
      'grpc.max_receive_message_length': UNAUTHENTICATED_MESSAGE_BYTES_MAX,
      'grpc.max_send_message_length': 2 * LIMITS.frameBytesMax,
      'grpc.max_concurrent_streams': UNAUTHENTICATED_CALLS_MAX,
      'grpc-node.max_session_memory': 1,
    });
    this.#material = options.tls;
    const { ca, cert, key } = options.tls;
    this.#dates = describeCertificate(cert);
    this.#tls = createServer({
      ca,
      cert,
      key,
      requestCert: true,
      rejectUnauthorized: false,
      ALPNProtocols: ['h2'],
      minVersion: 'TLSv1.3',
      handshakeTimeout: WIRE_LIMITS.handshakeMsMax,
    });
    this.#tls.maxConnections = WIRE_LIMITS.connectionsMax;
    this.#tls.on('connection', (socket) => this.#shakingHands.add(socket));
    // TLS is done with by then: what the library is handed is a connection in the clear.
    const inTheClear = ServerCredentials.createInsecure();
    const members = this.server.createConnectionInjector(inTheClear);
    const joining = this.#joining.createConnectionInjector(inTheClear);
    this.#tls.on('secureConnection', (socket) => this.#accept(socket, { members, joining }));
  }

  #accept(
    socket: TLSSocket,
    to: { readonly members: ConnectionInjector; readonly joining: ConnectionInjector },
  ): void {
    this.#shakingHands.met(socket);
    this.#sockets.add(socket);
    socket.once('close', () => this.#sockets.delete(socket));
    socket.on('error', () => {}); // calls under way learn of it by themselves
    if (this.#isReplaced(socket)) socket.destroy();
    else if (socket.authorized) to.members.injectConnection(socket);
    else {
      this.#unauthenticated.add(socket);
      if (DATE_FAULTS.has(String(socket.authorizationError))) {
        const caller = `${socket.remoteAddress}:${socket.remotePort}`;
        this.#refusedByDate.add(caller);
        socket.once('close', () => this.#refusedByDate.delete(caller));
      }
      to.joining.injectConnection(socket);
    }
  }

  /** Whether TLS has accepted a certificate that does not count any more. */
  #isReplaced(socket: TLSSocket): boolean {
    if (!socket.authorized) return false;
    const certificate = socket.getPeerX509Certificate();
    return certificate === undefined || !isTrusted(this.#material, certificate);
  }

  /**
   * Adds a unary method, whose handler sees no request but of the shape given. `roles` 'anyone' lets
   * callers in without a certificate.
   */
  handle<Path extends string, Request>(
    path: Path,
    roles: readonly TokenRole[] | 'anyone',
    shape: ShapeOf<Request>,
    handler: (call: RpcCall<Request>) => Promise<RpcAnswer<Path>>,
  ): void {
    const answer = async (call: Unary): Promise<Buffer> => {
      if (roles === 'anyone') checkCallerVersion(call, this.#level);
      const peer = roles === 'anyone' ? undefined : this.peerOf(call, roles, path);
      const certificate = call.getAuthContext().sslPeerCertificate?.raw;
      const request = shape(decode(call.request));
      return Buffer.from(encode(await handler({ request, peer, certificate })));
    };
    const unary = (call: Unary, callback: sendUnaryData<Buffer>): void => {
      answer(call).then(
        (bytes) => callback(null, bytes),
        (error: unknown) => callback(asStatus(error)),
      );
    };
    const identity = (bytes: Buffer): Buffer => bytes;
    this.server.register(path, unary, identity, identity, 'unary');
    // Who has no certificate is told so, whatever he calls.
    this.#joining.register(path, unary, identity, identity, 'unary');
  }

  /**
   * Who calls, by the verified certificate. Throws OTHER_VERSION; FORBIDDEN without a certificate, with a revoked
   * one, in another role, and for a restricted client unless `path` is open to those.
   */
  peerOf(call: MemberCall, roles: readonly TokenRole[], path = ''): PeerIdentity {
    checkCallerVersion(call, this.#level);
    const certificate = call.getAuthContext().sslPeerCertificate;
    if (certificate === undefined) {
      if (this.#refusedByDate.has(call.getPeer())) throw refusalByDate();
      throw new HoldfastError(
        'FORBIDDEN',
        "a certificate of this cluster is needed; run 'holdfast join TOKEN'",
      );
    }
    const peer = verifyCertificate(this.#material.ca, certificate.raw, Date.now());
    this.#options.admit?.(peer);
    if (peer.clusterId !== this.#options.clusterId || this.#options.isRevoked(peer.serial)) {
      throw new HoldfastError('FORBIDDEN', `the certificate of '${peer.name}' was revoked`);
    }
    if (!roles.includes(peer.role)) {
      throw new HoldfastError(
        'FORBIDDEN',
        `role ${peer.role} may not do this; it takes ${roles.join(' or ')}`,
      );
    }
    if (peer.rights !== undefined && !OPEN_TO_RESTRICTED.has(path))
      throw new HoldfastError('FORBIDDEN', 'a restricted client may not do this');
    return peer;
  }

  get #level(): number {
    return this.#options.level?.() ?? 1;
  }

  /** Whether this host's clock is outside the dates of its own certificate. It then refuses those of the others too, most likely. */
  get isClockInDoubt(): boolean {
    const now = Date.now();
    return now < this.#dates.notBefore.getTime() || now > this.#dates.notAfter.getTime();
  }

  /** Connections made from now on see this certificate. Those whose own is no longer trusted are cut. */
  renew(tls: TlsMaterial): void {
    const { ca, cert, key } = tls;
    this.#material = tls;
    for (const socket of this.#sockets) if (this.#isReplaced(socket)) socket.destroy();
    this.#dates = describeCertificate(cert);
    this.#tls.setSecureContext({ ca, cert, key, minVersion: 'TLSv1.3' });
  }

  /** Throws PORT_IN_USE or BAD_CONFIG. */
  async listen(): Promise<{ port: number }> {
    const { host, port } = this.#options;
    await new Promise<void>((resolve, reject) => {
      const fail = (error: Error): void => reject(listenFailure(error, host, port));
      this.#tls.once('error', fail);
      this.#tls.listen({ host, port }, () => {
        this.#tls.off('error', fail);
        resolve();
      });
    });
    const address = this.#tls.address();
    return { port: typeof address === 'object' && address !== null ? address.port : port };
  }

  /** Lets calls in flight end for a moment, then cuts them off. */
  async close(): Promise<void> {
    const closed = new Promise<void>((resolve) => this.#tls.close(() => resolve()));
    const ended = [this.server, this.#joining].map(
      (server) => new Promise<void>((resolve) => server.tryShutdown(() => resolve())),
    );
    const timer = setTimeout(() => this.cut(), STOP_MS_MAX);
    await Promise.race([Promise.all(ended), closed]);
    clearTimeout(timer);
    this.cut();
    await closed;
  }

  /** Ends everything at once, as a killed process would. */
  cut(): void {
    this.#tls.close();
    this.server.forceShutdown();
    this.#joining.forceShutdown();
    this.#shakingHands.cut();
    for (const socket of this.#sockets) socket.destroy();
  }
}

function refusalByDate(): HoldfastError {
  const text = `the certificate is not valid at ${new Date().toISOString()}, the time of the host that checks it; check the clocks`;
  return new HoldfastError('FORBIDDEN', text, { detail: { isByDate: true } });
}

function asStatus(error: unknown): { code: status; details: string; metadata: Metadata } {
  const wire = toWireError(error);
  const metadata = new Metadata();
  metadata.set(ERROR_KEY, Buffer.from(encode(wire)));
  return { code: ERROR_TABLE[wire.code as ErrorCode].grpc, details: wire.code, metadata };
}
