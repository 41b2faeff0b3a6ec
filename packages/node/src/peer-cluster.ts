/** The cluster, as a peer needs it to write chunks by itself. */
import type { ChunkCluster, ChunkConnection } from '@holdfast/chunks';
import { type ClusterMap, HoldfastError, type PeerNumber } from '@holdfast/protocol';
import { ChunkPeers, type ChunkPeersOptions } from '@holdfast/repair';
import type { MapCache } from '@holdfast/shard/system/map-cache';

/** Milliseconds that a write tries: it is background work, and a later round tries again. */
const WRITE_MS_MAX = 5_000;

/** Options of {@link PeerCluster}. */
export interface PeerClusterOptions extends ChunkPeersOptions {
  readonly self: PeerNumber;
  readonly map: Pick<MapCache, 'current'>;
}

/** The cluster as a peer sees it that writes chunks itself: newer maps come without being asked for. */
export class PeerCluster implements ChunkCluster {
  readonly operationWaitMs = WRITE_MS_MAX;
  readonly identity: { readonly number: PeerNumber };
  readonly #map: Pick<MapCache, 'current'>;
  readonly #peers: ChunkPeers;

  constructor(options: PeerClusterOptions) {
    this.identity = { number: options.self };
    this.#map = options.map;
    this.#peers = new ChunkPeers(options);
  }

  get map(): ClusterMap {
    const map = this.#map.current;
    if (map === undefined) throw new HoldfastError('UNREACHABLE', 'there is no map yet');
    return map;
  }

  ready(): Promise<void> {
    return Promise.resolve();
  }

  refresh(): Promise<void> {
    return Promise.resolve();
  }

  readonly connections = {
    to: (peer: PeerNumber): ChunkConnection => ({
      call: (method, header, o) => this.#peers.call(peer, method, header, o),
    }),
  };

  /** Ends every connection. */
  async close(): Promise<void> {
    await this.#peers.close();
  }
}
