/**
 * Keeps a restricted client from the chunks of other volumes, although a chunk store knows no volumes. Such a client
 * writes, and names in its files, only chunks whose ids have its own writer. It reads others only with a ticket, which
 * a shard gives it along with the extents of a file.
 */

import { createHmac, timingSafeEqual } from 'node:crypto';
import { closed } from '@holdfast/api/rights/right';
import {
  type ChunkId,
  type ChunkTickets,
  chunkWriterOf,
  type Extent,
  HoldfastError,
  isWrittenBy,
  type Operation,
} from '@holdfast/protocol';
import type { PeerIdentity } from '@holdfast/wire';
import type { RestrictedCall, WireRule } from './rule.ts';

/** Characters of a ticket in base64: 132 bits. */
const TICKET_LENGTH = 22;

/** Signs and checks tickets. A ticket is good for one chunk and one certificate, until that is revoked or the authority replaced. */
export class TicketSigner {
  readonly #secrets: () => readonly Buffer[];

  /** `secrets` gives what only peers know. The first signs, and each is accepted. */
  constructor(secrets: () => readonly Buffer[]) {
    this.#secrets = secrets;
  }

  /** Tickets for all chunks of the extents that the client has not written itself. */
  ticketsFor(client: PeerIdentity, extents: readonly Extent[]): ChunkTickets {
    const foreign = new Set(chunksOf(extents).filter((chunk) => !isOwn(client, chunk)));
    return Array.from(foreign, (chunk) => [
      chunk,
      sign(this.#secrets()[0] as Buffer, client, chunk),
    ]);
  }

  isValid(client: PeerIdentity, chunk: ChunkId, ticket: string): boolean {
    return this.#secrets().some((secret) => {
      const [given, right] = [Buffer.from(ticket), Buffer.from(sign(secret, client, chunk))];
      return given.length === right.length && timingSafeEqual(given, right);
    });
  }
}

function sign(secret: Buffer, { serial }: PeerIdentity, chunk: ChunkId): string {
  const mac = createHmac('sha256', secret).update(`${serial}/${chunk}`);
  return mac.digest('base64url').slice(0, TICKET_LENGTH);
}

function chunksOf(extents: readonly Extent[]): ChunkId[] {
  return extents.flatMap(({ source }) => (source.kind === 'chunk' ? source.chunk : []));
}

function isOwn({ serial }: PeerIdentity, chunk: ChunkId): boolean {
  return isWrittenBy(chunk, chunkWriterOf(serial));
}

function checkOwn(client: PeerIdentity, chunk: ChunkId): void {
  if (!isOwn(client, chunk))
    throw new HoldfastError('FORBIDDEN', `chunk ${chunk} is not one that this host has made`);
}

/** Throws FORBIDDEN if an operation refers to the chunk of another writer. The client could then read it, and have it freed. */
export function checkNamedChunks(client: PeerIdentity, operation: Operation): void {
  if ('extents' in operation)
    for (const chunk of chunksOf(operation.extents)) checkOwn(client, chunk);
}

interface Write {
  readonly chunk: ChunkId;
  readonly claim?: { readonly holder: string };
  readonly forward?: unknown;
}

/** The rules of the methods `chunk.*`. */
export function chunkRules(signer: TicketSigner): Record<string, WireRule> {
  const read: WireRule = ({
    header,
    peer,
    pass,
  }: RestrictedCall<{ chunk: ChunkId; ticket?: string }>) => {
    const { chunk, ticket = '' } = header;
    if (isOwn(peer, chunk) || signer.isValid(peer, chunk, ticket)) return pass();
    throw new HoldfastError('FORBIDDEN', `this host has no ticket for chunk ${chunk}`);
  };
  return {
    'chunk.read': read,
    'chunk.part': read,
    'chunk.fetch': read,
    'chunk.write': ({ header, peer, rights, pass }: RestrictedCall<Write>) => {
      if (!rights.allowsAny('write')) throw closed('writing');
      checkOwn(peer, header.chunk);
      if (header.forward !== undefined) throw closed('forwarding a chunk');
      if (header.claim === undefined) return pass();
      // The name of another mount would give it the space that is set aside for that one.
      const holder = `${chunkWriterOf(peer.serial)}${header.claim.holder}`.slice(0, 32);
      return pass({ ...header, claim: { ...header.claim, holder } });
    },
    'chunk.forwarded': () => Promise.reject(closed('forwarding a chunk')),
    'chunk.space': ({ pass }) => pass(),
    'chunk.place': () => Promise.reject(closed("reading a peer's disk")),
  };
}
