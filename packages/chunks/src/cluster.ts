/** What reading and writing chunks needs of a cluster: its map and connections to its peers. */
import type { ChunkId, ClusterMap, PeerNumber } from '@holdfast/protocol';

/** A connection on which chunks travel. */
export interface ChunkConnection {
  call<T = unknown>(
    method: string,
    header: unknown,
    o: {
      readonly body?: Uint8Array;
      /** See blockChecksums. */
      readonly checksums?: readonly number[];
      readonly signal?: AbortSignal;
      readonly deadlineMs?: number;
    },
  ): Promise<{ readonly header: T; readonly body: Uint8Array }>;
}

/** What the peers ask of a restricted client. */
export interface ChunkAccess {
  /** The writer that the ids of its chunks must have. */
  readonly writer: string;
  /** What lets it read the chunk of another writer. */
  ticketFor(chunk: ChunkId): string | undefined;
  /** A replica has refused this ticket, as after a replacement of the authority. */
  forget(chunk: ChunkId, ticket: string | undefined): void;
}

/** The cluster as those see it who write and read its chunks. */
export interface ChunkCluster {
  /** The newest map known. Throws UNREACHABLE before {@link ready} has resolved once. */
  readonly map: ClusterMap;
  /** Milliseconds that a write or read tries; 0: for ever. */
  readonly operationWaitMs: number;
  /** `number`: of the peer on this host, if any. */
  readonly identity: { readonly number?: PeerNumber };
  /** Absent for a host that may use all volumes. */
  readonly restriction?: ChunkAccess | undefined;
  /** Resolves when a map is known. */
  ready(signal?: AbortSignal): Promise<void>;
  /** Looks for a newer map; never throws. */
  refresh(): Promise<void>;
  readonly connections: {
    /** Undefined when the peer's address is unknown. */
    to(peer: PeerNumber, lane: 'bulk'): ChunkConnection | undefined;
  };
}
