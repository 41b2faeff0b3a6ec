/** The tickets that a server has given out for side sockets. */
import { randomBytes } from 'node:crypto';
import type { Socket } from 'node:net';
import type { WireConnection } from './connection.ts';
import { WIRE_LIMITS } from './limits.ts';
import { type Invitation, type SideSocket, TICKET_BYTES } from './side-socket.ts';

const KEY_BYTES = 32;

/** Takes a side socket over. Returns the function that closes it. */
export type SideSocketTaker = (socket: SideSocket) => () => void;

interface Invited {
  readonly connection: WireConnection;
  readonly key: Uint8Array;
  readonly take: SideSocketTaker;
}

/** A side socket ends with the connection that it was invited on. So a revoked certificate, or a silent host, loses it too. */
export class Invitations {
  readonly #invited = new Map<string, Invited>();

  /** The ticket is good once, and for as long as a handshake may take. */
  add(connection: WireConnection, take: SideSocketTaker): Invitation {
    const [ticket, key] = [randomBytes(TICKET_BYTES), randomBytes(KEY_BYTES)];
    const name = ticket.toString('hex');
    this.#invited.set(name, { connection, key, take });
    setTimeout(() => this.#invited.delete(name), WIRE_LIMITS.handshakeMsMax).unref();
    return { ticket, key };
  }

  /** Hands over a socket that has shown a ticket, or closes it. */
  redeem(socket: Socket, ticket: Buffer, { isLocal }: { readonly isLocal: boolean }): void {
    const name = ticket.toString('hex');
    const invited = this.#invited.get(name);
    this.#invited.delete(name);
    if (invited?.connection.isOpen !== true) socket.destroy();
    else
      invited.connection.onClose(invited.take({ socket, key: isLocal ? undefined : invited.key }));
  }
}
