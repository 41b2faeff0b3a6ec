/** Carries Raft messages and states over gRPC. */
import { X509Certificate } from 'node:crypto';
import {
  type ClientDuplexStream,
  type ClientOptions,
  credentials,
  Metadata,
  type Server,
  type ServerDuplexStream,
  type ServerReadableStream,
  type sendUnaryData,
  type status,
} from '@grpc/grpc-js';
import {
  ERROR_TABLE,
  type ErrorCode,
  HoldfastError,
  LIMITS,
  type PeerNumber,
  toWireError,
} from '@holdfast/protocol';
import { callerVersion, type MemberCall, PeerChannel } from '@holdfast/rpc';
import { describeCertificate } from '@holdfast/rpc/certificates';
import { isTrusted, type PeerIdentity, type TlsMaterial } from '@holdfast/wire';
import { FLOW_WINDOW_BYTES, widenServerWindows } from './flow-window.ts';
import { decodeFrame, decodeStatePart, type GroupMessage } from './raft-codec.ts';
import { type LinkStream, PeerLink } from './raft-link.ts';
import type { RaftTransport, TransportReceiver } from './raft-transport.ts';
import {
  INSTALL,
  receivedParts,
  sendParts,
  stateData,
  stateParts,
} from './state-transfer/stream.ts';

const EXCHANGE = '/holdfast.v1.Raft/Exchange';

const CHANNEL_OPTIONS: ClientOptions = {
  // A connection of its own: chunks, control calls and whole states never delay a heartbeat.
  'grpc.use_local_subchannel_pool': 1,
  'grpc.enable_retries': 0,
  'grpc-node.flow_control_window': FLOW_WINDOW_BYTES,
  // Certificates name roles, not hosts; and an IP address must not be sent as a server's name (RFC 6066).
  'grpc.ssl_target_name_override': 'holdfast',
  'grpc.max_receive_message_length': 4 * LIMITS.frameBytesMax,
  'grpc.max_send_message_length': 4 * LIMITS.frameBytesMax,
  // For a connection that carries nothing. PeerLink watches the others.
  'grpc.keepalive_time_ms': 15_000,
  'grpc.keepalive_timeout_ms': 3000,
  'grpc.initial_reconnect_backoff_ms': 100,
  'grpc.max_reconnect_backoff_ms': 2000,
};

const STATE_CHANNEL_OPTIONS: ClientOptions = { ...CHANNEL_OPTIONS, 'grpc.keepalive_time_ms': 2000 };

/** Metadata key of {@link RaftAdmission.credentials}. */
const CREDENTIALS_KEY = 'holdfast-generations-bin';

/**
 * Decides which peers may exchange messages. The peer that is called decides for both, once for each stream. That is enough
 * for a machine that was put back with its memory, since its connections do not survive.
 */
export interface RaftAdmission {
  /** While true, nothing is sent or received. */
  readonly isBarred: boolean;
  /** What this peer shows when it calls. */
  credentials(): Uint8Array;
  admits(peer: PeerNumber, credentials: Uint8Array | undefined): boolean;
}

/** Options of {@link GrpcRaftTransport}. */
export interface RaftTransportOptions {
  readonly clusterId: string;
  readonly self: PeerNumber;
  /** Our certificate now; asked for with each new connection. */
  readonly tls: () => TlsMaterial;
  /** host:port of a peer's gRPC, as known now. */
  readonly addressOf: (peer: PeerNumber) => string | undefined;
  readonly isRevoked: (serial: string, peer: PeerNumber) => boolean;
  /** The verified caller of a call to our server; throws FORBIDDEN unless it is a peer. */
  readonly peerOf: (call: MemberCall) => PeerIdentity;
  /** Default: all peers are admitted. */
  readonly admission?: RaftAdmission;
}

/** The stream of either side. */
type FrameStream = ServerDuplexStream<Buffer, Buffer> | ClientDuplexStream<Buffer, Buffer>;

/** A connection that this peer has made. */
interface Dialed {
  readonly address: string;
  readonly channel: PeerChannel;
  /** Whether the certificate that the other side showed has been revoked since, or its authority replaced. */
  readonly isRevoked: () => boolean;
}

/** The certificate of a peer that was dialed. Each frame asks whether it counts, so the answer is kept. */
class ShownCertificate {
  readonly identity: PeerIdentity;
  readonly #certificate: X509Certificate;
  #checked: { readonly tls: TlsMaterial; readonly isTrusted: boolean } | undefined;

  constructor(der: Buffer) {
    this.identity = describeCertificate(der).identity;
    this.#certificate = new X509Certificate(der);
  }

  isTrustedBy(tls: TlsMaterial): boolean {
    if (this.#checked?.tls !== tls)
      this.#checked = { tls, isTrusted: isTrusted(tls, this.#certificate) };
    return this.#checked.isTrusted;
  }
}

/** Raft over gRPC as packages/protocol/proto/raft.proto describes it. */
export class GrpcRaftTransport implements RaftTransport {
  readonly #options: RaftTransportOptions;
  readonly #links = new Map<PeerNumber, PeerLink>();
  readonly #channels = new Map<PeerNumber, Dialed>();
  #receiver: TransportReceiver | undefined;
  readonly #stopWidening = widenServerWindows([EXCHANGE, INSTALL]);
  #isClosed = false;

  constructor(options: RaftTransportOptions) {
    this.#options = options;
  }

  start(receiver: TransportReceiver): void {
    this.#receiver = receiver;
  }

  /** Adds the service to the peer's gRPC server, before or after it listens. */
  register(server: Server): void {
    server.register(
      EXCHANGE,
      (call: ServerDuplexStream<Buffer, Buffer>) => this.#serveExchange(call),
      same,
      same,
      'bidi',
    );
    const install = (call: ServerReadableStream<Buffer, Buffer>, done: sendUnaryData<Buffer>) => {
      this.#serveInstall(call).then(
        () => done(null, Buffer.alloc(0)),
        (error: unknown) => done(asStatus(error)),
      );
    };
    server.register(INSTALL, install, same, same, 'clientStream');
  }

  send(message: GroupMessage): void {
    const to = message.message.to as PeerNumber;
    if (!this.#isClosed && !this.#isBarred) this.#linkTo(to).send(message);
  }

  get #isBarred(): boolean {
    return this.#options.admission?.isBarred === true;
  }

  #metadata(): Metadata {
    const metadata = callerVersion();
    const shown = this.#options.admission?.credentials();
    if (shown !== undefined) metadata.set(CREDENTIALS_KEY, Buffer.from(shown));
    return metadata;
  }

  /** The caller of a stream. Throws FORBIDDEN, and CONFLICT if it is not admitted. */
  #admit(call: MemberCall): PeerIdentity {
    const { peerOf, admission } = this.#options;
    const identity = peerOf(call);
    const shown = call.metadata.get(CREDENTIALS_KEY).find((value) => typeof value !== 'string');
    if (admission?.admits(identity.number!, shown) === false)
      throw new HoldfastError('CONFLICT', 'one of the peers went back in time');
    return identity;
  }

  #linkTo(peer: PeerNumber): PeerLink {
    let link = this.#links.get(peer);
    if (link === undefined) {
      link = new PeerLink({
        self: this.#options.self,
        peer,
        dial: () => this.#dial(peer),
        hangUp: () => this.#hangUp(peer),
        onUnreachable: () => this.#receiver?.unreachable(peer),
      });
      this.#links.set(peer, link);
    }
    return link;
  }

  /** A stream to the peer on the connection kept for it; undefined when its address is not known. */
  #dial(peer: PeerNumber): LinkStream | undefined {
    const address = this.#options.addressOf(peer);
    if (address === undefined) return undefined;
    let kept = this.#channels.get(peer);
    if (kept === undefined || kept.address !== address || kept.isRevoked()) {
      kept?.channel.close();
      kept = this.#connect(peer, address);
      this.#channels.set(peer, kept);
    }
    const call = kept.channel.client.makeBidiStreamRequest<Buffer, Buffer>(
      EXCHANGE,
      same,
      same,
      this.#metadata(),
    );
    const stream = linkStream(call, () => call.cancel());
    call.on('metadata', () => this.#linkTo(peer).alive());
    this.#receive(peer, call, stream, () => call.cancel(), kept.isRevoked);
    return stream;
  }

  #hangUp(peer: PeerNumber): void {
    this.#channels.get(peer)?.channel.close();
    this.#channels.delete(peer);
  }

  #connect(peer: PeerNumber, address: string, options = CHANNEL_OPTIONS): Dialed {
    const { ca, key, cert } = this.#options.tls();
    const [caBytes, keyBytes, certBytes] = [ca, key, cert].map((pem) => Buffer.from(pem));
    let shown: ShownCertificate | undefined;
    const tls = credentials.createSsl(caBytes, keyBytes, certBytes, {
      checkServerIdentity: (_host, certificate) => {
        shown = new ShownCertificate(certificate.raw);
        return this.#wrongPeer(peer, address, shown);
      },
    });
    const isRevoked = () => shown !== undefined && this.#isRevoked(peer, shown);
    return { address, channel: new PeerChannel(address, tls, options), isRevoked };
  }

  #wrongPeer(peer: PeerNumber, address: string, shown: ShownCertificate): Error | undefined {
    const { clusterId } = this.#options;
    const { identity } = shown;
    const isPeer =
      identity.role === 'node' && identity.clusterId === clusterId && identity.number === peer;
    if (isPeer && !this.#isRevoked(peer, shown)) return undefined;
    return new HoldfastError('UNREACHABLE', `${address} is not peer ${peer} of this cluster`);
  }

  #isRevoked(peer: PeerNumber, shown: ShownCertificate): boolean {
    const { isRevoked, tls } = this.#options;
    return isRevoked(shown.identity.serial, peer) || !shown.isTrustedBy(tls());
  }

  #serveExchange(call: ServerDuplexStream<Buffer, Buffer>): void {
    let identity: PeerIdentity;
    const cancel = () => call.destroy();
    try {
      identity = this.#admit(call);
    } catch (error) {
      call.on('error', () => {});
      call.emit('error', asStatus(error));
      return;
    }
    const peer = identity.number!;
    const stream = linkStream(call, cancel);
    call.sendMetadata(new Metadata());
    this.#receive(peer, call, stream, cancel, () => this.#options.isRevoked(identity.serial, peer));
    this.#linkTo(peer).accepted(stream);
  }

  #receive(
    peer: PeerNumber,
    call: FrameStream,
    stream: LinkStream,
    cancel: () => void,
    isRevoked: () => boolean,
  ): void {
    const link = this.#linkTo(peer);
    const close = () => link.closed(stream);
    call.on('data', (bytes: Buffer) => {
      link.heard();
      if (isRevoked() || this.#isBarred) cancel();
      else this.#deliver(peer, bytes, cancel);
    });
    call.on('end', () => {
      call.end();
      close();
    });
    // An error is followed by no 'end'; the link decides when to dial again.
    call.on('error', close);
    call.on('cancelled', close);
    call.on('close', close);
  }

  #deliver(peer: PeerNumber, bytes: Buffer, cancel: () => void): void {
    try {
      // What a peer says in another's name is not worth an answer.
      const own = decodeFrame(bytes).filter(
        ({ message: { from, to } }) => from === peer && to === this.#options.self,
      );
      if (own.length > 0) this.#receiver?.messages(peer, own);
    } catch (error) {
      if (!(error instanceof HoldfastError) || error.kind === 'bug') throw error;
      cancel();
    }
  }

  async sendState(
    begin: GroupMessage,
    stream: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
  ): Promise<void> {
    const peer = begin.message.to as PeerNumber;
    const address = this.#options.addressOf(peer);
    if (address === undefined) {
      throw new HoldfastError('UNREACHABLE', `the address of peer ${peer} is not known`);
    }
    const { channel } = this.#connect(peer, address, STATE_CHANNEL_OPTIONS);
    try {
      await sendParts(channel.client, this.#metadata(), stateParts(begin, stream), signal);
    } finally {
      channel.close();
    }
  }

  async #serveInstall(call: ServerReadableStream<Buffer, Buffer>): Promise<void> {
    const { number: peer } = this.#admit(call);
    const parts = receivedParts(call);
    const first = await parts.next();
    const begin = first.done === true ? undefined : decodeStatePart(first.value);
    if (begin?.part !== 'begin' || begin.begin.message.kind !== 'installSnapshot') {
      throw new HoldfastError('BAD_REQUEST', 'a state begins with its message');
    }
    const { from, to } = begin.begin.message;
    if (from !== peer || to !== this.#options.self || this.#receiver === undefined) {
      throw new HoldfastError('FORBIDDEN', 'the state is not from its sender, or not for us');
    }
    await this.#receiver.takeState(begin.begin, stateData(parts));
  }

  /** Connections made from now on show the present certificate; those open are made anew. */
  reconnect(): void {
    for (const { channel } of this.#channels.values()) channel.close();
    this.#channels.clear();
  }

  close(): Promise<void> {
    this.#isClosed = true;
    this.#stopWidening();
    for (const link of this.#links.values()) link.close();
    this.reconnect();
    return Promise.resolve();
  }
}

function same(bytes: Buffer): Buffer {
  return bytes;
}

function linkStream(call: FrameStream, cancel: () => void): LinkStream {
  return {
    write: (frame, done) => {
      call.write(frame, done);
    },
    end: () => {
      call.end();
    },
    cancel,
  };
}

function asStatus(error: unknown): { code: status; details: string } {
  const { code } = toWireError(error);
  return { code: ERROR_TABLE[code as ErrorCode].grpc, details: code };
}
