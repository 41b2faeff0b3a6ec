/** The pool of connections to peers: one for small messages and one for chunks each. */

import type { HoldfastError, PartBuild, PeerNumber } from '@holdfast/protocol';
import { WireClient } from './client.ts';
import type { TlsMaterial } from './identity.ts';
import type { LocalSocket } from './local-socket.ts';

/**
 * A lane is a connection of its own, so that small requests never queue behind bulk. 'intents' is 'meta', except to the peer
 * of this host: there it goes without TLS, as 'bulk' does.
 */
export type Lane = 'meta' | 'bulk' | 'intents';

/** What {@link Connections} needs to know. */
export interface ConnectionsOptions {
  /** Asked at every connect: certificates are renewed while we run. */
  readonly tls: () => TlsMaterial;
  readonly clusterId: string;
  /** Present address (host:port) of a peer; undefined when it is in no map we know. */
  readonly addressOf: (peer: PeerNumber) => string | undefined;
  readonly onNotice?: (method: string, header: unknown) => void;
  readonly connectTimeoutMs: number;
  /** See WireClientOptions.greeting. */
  readonly greeting?: PartBuild;
  /** Of the peer on this host: chunks and intents go there without being encrypted. */
  readonly local?: LocalSocket | undefined;
}

/** One connection per peer and lane, made when first used and again after it broke. */
export class Connections {
  readonly #options: ConnectionsOptions;
  readonly #open = new Map<
    string,
    { client: WireClient; address: string; peer: PeerNumber | undefined }
  >();
  #isClosed = false;

  constructor(options: ConnectionsOptions) {
    this.#options = options;
  }

  /** The connection to a peer of the map; undefined when its address is unknown. */
  to(peer: PeerNumber, lane: Lane): WireClient | undefined {
    const address = this.#options.addressOf(peer);
    return address === undefined || address === '' ? undefined : this.at(address, lane, peer);
  }

  /** The connection to an address; with `peer` given, only that peer's certificate is accepted. */
  at(address: string, lane: Lane, peer?: PeerNumber): WireClient {
    const { tls, onNotice, local } = this.#options;
    const isOnThisHost = peer !== undefined && peer === local?.peer.number;
    const isLocal = isOnThisHost && lane !== 'meta';
    const key = `${peer ?? address}/${lane === 'intents' && !isLocal ? 'meta' : lane}`;
    const known = this.#open.get(key);
    if (known !== undefined && known.address === address && known.client.state !== 'closed') {
      return known.client;
    }
    void known?.client.close();
    const client = new WireClient({
      get tls() {
        return tls();
      },
      clusterId: this.#options.clusterId,
      address,
      local: isLocal ? local : undefined,
      isOnThisHost,
      greeting: this.#options.greeting,
      connectTimeoutMs: this.#options.connectTimeoutMs,
      ...(onNotice !== undefined && { onNotice }),
      ...(peer === undefined ? {} : { expectPeer: peer }),
    });
    // Who asks after the end gets one that refuses: a connection made now would be nobody's to end.
    if (this.#isClosed) void client.close();
    else this.#open.set(key, { client, address, peer });
    return client;
  }

  /** {@link WireClient.giveUp} for all peers but one. */
  giveUp(tag: number, error: HoldfastError, { except }: { readonly except: PeerNumber }): void {
    for (const { client, peer } of this.#open.values())
      if (peer !== except) client.giveUp(tag, error);
  }

  /** {@link WireClient.review} for all, also for those that are not in use. */
  review(): void {
    for (const { client } of this.#open.values()) client.review();
  }

  /** Whether {@link close} was called. */
  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Ends every connection; calls in flight fail with UNREACHABLE, later ones with SHUTTING_DOWN. */
  async close(): Promise<void> {
    this.#isClosed = true;
    const clients = [...this.#open.values()].map((entry) => entry.client);
    this.#open.clear();
    await Promise.all(clients.map((client) => client.close()));
  }
}
