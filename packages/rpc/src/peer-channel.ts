/** A gRPC channel that gives up a connection which does not come about. */
import type { Socket } from 'node:net';
import {
  ChannelCredentials,
  Client,
  type ClientOptions,
  connectivityState,
  type experimental,
} from '@grpc/grpc-js';
import { WIRE_LIMITS } from '@holdfast/wire';
import { grpcTarget } from './name-resolver.ts';

/** Milliseconds for the other host's kernel to answer. Its process, which may be busy, then has WIRE_LIMITS.handshakeMsMax. */
const CONNECT_MS_MAX = 5_000;

type Connector = experimental.SecureConnector;

/**
 * grpc-js puts no limit on connecting, and its pings begin only after the handshake. So it waits for ever for a host that
 * was reset during one, and after a partition for the kernel's next try, up to a minute. Here the calls that wait fail
 * with UNAVAILABLE instead, and the next one connects anew.
 */
export class PeerChannel {
  readonly #make: () => WatchedClient;
  #current: WatchedClient;
  #isClosed = false;

  /** `address`: host:port */
  constructor(address: string, tls: ChannelCredentials, options: ClientOptions) {
    this.#make = () => new WatchedClient(address, tls, options);
    this.#current = this.#make();
  }

  /** For one call: the next may get another. */
  get client(): Client {
    if (this.#current.isClosed && !this.#isClosed) this.#current = this.#make();
    return this.#current.client;
  }

  /** Calls that wait for a connection fail. */
  close(): void {
    this.#isClosed = true;
    this.#current.close();
  }
}

/** A client that closes itself when a step of connecting takes too long. */
class WatchedClient {
  readonly client: Client;
  isClosed = false;
  readonly #sockets = new Set<Socket>();

  constructor(address: string, tls: ChannelCredentials, options: ClientOptions) {
    const watched = new WatchedCredentials(tls, (connector) => this.#watch(connector));
    // Docker gives its `https_proxy` to every container. That is for the Internet, and seldom reaches the other hosts.
    this.client = new Client(grpcTarget(address), watched, {
      ...options,
      'grpc.enable_http_proxy': 0,
    });
  }

  /** At each try grpc-js calls `waitForReady` first, and `connect` when TCP is through. */
  #watch(connector: Connector): Connector {
    let timer: NodeJS.Timeout | undefined;
    const allow = (ms: number): void => {
      clearTimeout(timer);
      timer = setTimeout(() => {
        if (this.#isConnecting()) this.close();
      }, ms).unref();
    };
    return {
      waitForReady: () => {
        allow(CONNECT_MS_MAX);
        return connector.waitForReady();
      },
      connect: (socket) => {
        // The kernel went on trying after we gave up. grpc-js destroys the socket.
        if (this.isClosed) return Promise.reject(new Error('the channel is closed'));
        allow(WIRE_LIMITS.handshakeMsMax);
        this.#sockets.add(socket);
        socket.once('close', () => this.#sockets.delete(socket));
        return connector.connect(socket);
      },
      getCallCredentials: () => connector.getCallCredentials(),
      destroy: () => {
        clearTimeout(timer);
        connector.destroy();
      },
    };
  }

  #isConnecting(): boolean {
    const state = this.client.getChannel().getConnectivityState(false);
    // After one failure the state stays that, through all further tries.
    return state === connectivityState.CONNECTING || state === connectivityState.TRANSIENT_FAILURE;
  }

  close(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    // grpc-js closes only connections that are complete.
    if (this.#isConnecting()) for (const socket of this.#sockets) socket.destroy();
    this.client.close();
  }
}

/** Credentials are the only place where grpc-js shows its sockets. */
class WatchedCredentials extends ChannelCredentials {
  readonly #tls: ChannelCredentials;
  readonly #watch: (connector: Connector) => Connector;

  constructor(tls: ChannelCredentials, watch: (connector: Connector) => Connector) {
    super();
    this.#tls = tls;
    this.#watch = watch;
  }

  _isSecure(): boolean {
    return this.#tls._isSecure();
  }

  /** Channels with equal credentials would share a connection, also one that is stuck. */
  _equals(other: ChannelCredentials): boolean {
    return other === this;
  }

  _createSecureConnector(
    ...given: Parameters<ChannelCredentials['_createSecureConnector']>
  ): Connector {
    return this.#watch(this.#tls._createSecureConnector(...given));
  }
}
