/** Limits connections that have not shown a certificate yet. */
import type { Socket } from 'node:net';

/** Bounds of {@link UnauthenticatedConnections}. */
export interface UnauthenticatedLimits {
  /** Connections at a time. */
  readonly connectionsMax: number;
  /** Milliseconds that one may last. */
  readonly lifeMsMax: number;
}

interface Connection {
  readonly socket: Socket;
  readonly address: string;
  readonly timer: NodeJS.Timeout;
}

/**
 * Connections of a port that have not shown a certificate of the cluster: there are only so many, and
 * none lasts. Above the bound the oldest is cut off, of the address that has the most: whoever floods a
 * port crowds out himself before he crowds out others.
 */
export class UnauthenticatedConnections {
  readonly #limits: UnauthenticatedLimits;
  readonly #known = new Map<string, Connection>();

  constructor(limits: UnauthenticatedLimits) {
    this.#limits = limits;
  }

  get count(): number {
    return this.#known.size;
  }

  /** Counts a connection, by either of its sockets (the one of TCP or of TLS), until it closes or is {@link met}. */
  add(socket: Socket): void {
    if (this.#known.size >= this.#limits.connectionsMax) this.#crowdOut();
    const timer = setTimeout(() => socket.destroy(), this.#limits.lifeMsMax);
    timer.unref();
    const address = socket.remoteAddress ?? '';
    const connection = { socket, address, timer };
    const name = nameOf(socket);
    this.#known.set(name, connection);
    socket.once('close', () => {
      clearTimeout(timer);
      if (this.#known.get(name) === connection) this.#known.delete(name);
    });
  }

  /** The other side has shown who it is: the connection may last. */
  met(socket: Socket): void {
    const name = nameOf(socket);
    clearTimeout(this.#known.get(name)?.timer);
    this.#known.delete(name);
  }

  /** Ends all of them. */
  cut(): void {
    for (const { socket } of this.#known.values()) socket.destroy();
  }

  #crowdOut(): void {
    const byAddress = Map.groupBy(this.#known.values(), ({ address }) => address);
    let most: readonly Connection[] = [];
    for (const some of byAddress.values()) if (some.length > most.length) most = some;
    const oldest = most[0];
    if (oldest === undefined) return;
    this.met(oldest.socket);
    oldest.socket.destroy();
  }
}

/** The same of a TCP socket and of the TLS socket over it. */
function nameOf({ remoteAddress, remotePort }: Socket): string {
  return `${remoteAddress} ${remotePort}`;
}
