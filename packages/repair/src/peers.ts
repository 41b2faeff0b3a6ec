/** Connections to other peers' chunk stores. */
import type { SendChunk } from '@holdfast/chunk-store';
import { HoldfastError, LIMITS, type PeerNumber } from '@holdfast/protocol';
import {
  type CallOptions,
  Connections,
  type LocalSocket,
  localSocketOf,
  type TlsMaterial,
} from '@holdfast/wire';

/** Calls a method of another peer. Throws UNREACHABLE when it has no known address, and as WireClient does. */
export type PeerCall = <T>(
  peer: PeerNumber,
  method: string,
  header: unknown,
  options?: CallOptions,
) => Promise<{ header: T; body: Uint8Array }>;

/** Options of {@link ChunkPeers}. */
export interface ChunkPeersOptions {
  readonly clusterId: string;
  /** Called for each new connection. */
  readonly tls: () => TlsMaterial;
  /** host:port of a peer's framed protocol. */
  readonly addressOf: (peer: PeerNumber) => string | undefined;
  /** The socket through which this peer calls its own store. Its address may not lead back here. */
  readonly local?: LocalSocket | undefined;
}

/** How a peer reaches all chunk stores. */
export function chunkPeersOf({
  config,
  identity,
  book,
}: {
  readonly config: { readonly dataDirectory: string };
  readonly identity: {
    readonly clusterId: string;
    readonly tls: TlsMaterial;
    readonly number: PeerNumber;
  };
  readonly book: { of(peer: PeerNumber, service: 'wireAddress'): string | undefined };
}): ChunkPeersOptions {
  return {
    clusterId: identity.clusterId,
    tls: () => identity.tls,
    addressOf: (peer) => book.of(peer, 'wireAddress'),
    local: localSocketOf(config.dataDirectory, identity),
  };
}

const CONNECT_MS_MAX = 3_000;

/** Calls the other peers for chunks. */
export class ChunkPeers {
  readonly #connections: Connections;

  constructor(options: ChunkPeersOptions) {
    this.#connections = new Connections({ ...options, connectTimeoutMs: CONNECT_MS_MAX });
  }

  /** See {@link PeerCall}; throws SHUTTING_DOWN after {@link close}. */
  readonly call: PeerCall = async (peer, method, header, options = {}) => {
    const client = this.#connections.to(peer, 'bulk');
    if (client === undefined)
      throw new HoldfastError('UNREACHABLE', `the address of peer ${peer} is not known`);
    return client.call(method, header, options);
  };

  /** Passes a writer's chunk on. */
  readonly sendChunk: SendChunk = async (peer, { header, body, checksums }) => {
    const options = { body, ...(checksums && { checksums }), deadlineMs: LIMITS.chunkWriteMs };
    return (await this.call(peer, 'chunk.write', header, options)).header;
  };

  /** Ends every connection; calls under way fail with UNREACHABLE. */
  close(): Promise<void> {
    return this.#connections.close();
  }
}
