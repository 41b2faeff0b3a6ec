/** What a client with a restricted token has to keep to, or the peers refuse it. */
import type { ChunkAccess } from '@holdfast/chunks';
import {
  type ChunkId,
  type ChunkTickets,
  chunkWriterOf,
  type Extent,
  HoldfastError,
  isWrittenBy,
  type VolumeRights,
} from '@holdfast/protocol';
import { identityIn } from '@holdfast/wire';
import { LRUCache } from 'lru-cache';
import type { ClientIdentity } from './identity.ts';

/** Tickets that are kept, at about 200 bytes each. A read whose ticket was dropped asks the shard again. */
const TICKETS_MAX = 65_536;

/** The rights of a restricted client, the writer of its chunks, and its tickets for those of others. */
export class Restriction implements ChunkAccess {
  readonly writer: string;
  readonly #rights: VolumeRights;
  readonly #tickets = new LRUCache<ChunkId, string>({ max: TICKETS_MAX });

  private constructor(rights: VolumeRights, serial: string) {
    this.#rights = rights;
    this.writer = chunkWriterOf(serial);
  }

  /** Undefined for a host that may use all volumes. */
  static of({ role, tls }: ClientIdentity): Restriction | undefined {
    if (role !== 'client') return undefined;
    const { rights, serial } = identityIn(tls.cert);
    return rights && new Restriction(rights, serial);
  }

  /** Throws EROFS unless this host may change the volume. */
  checkWritable(volume: string): void {
    if (!this.#rights.allows('write', volume))
      throw new HoldfastError('EROFS', `the token of this host may only read volume '${volume}'`);
  }

  /** Keeps the tickets that came with extents. */
  take(tickets: ChunkTickets): void {
    for (const [chunk, ticket] of tickets) this.#tickets.set(chunk, ticket);
  }

  ticketFor(chunk: ChunkId): string | undefined {
    return this.#tickets.get(chunk);
  }

  /** A newer ticket stays: another read may be about to use it. */
  forget(chunk: ChunkId, ticket: string | undefined): void {
    if (this.#tickets.peek(chunk) === ticket) this.#tickets.delete(chunk);
  }

  /** Whether this host can read all chunks of the extents. */
  covers(extents: readonly Extent[]): boolean {
    return extents.every(
      ({ source }) =>
        source.kind !== 'chunk' ||
        isWrittenBy(source.chunk, this.writer) ||
        this.ticketFor(source.chunk) !== undefined,
    );
  }
}
