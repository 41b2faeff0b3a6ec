/** Deletes freed chunks on the peers that may hold them, or undeletes them. */
import {
  type ChunkId,
  type ClusterMap,
  type PeerNumber,
  partitionOf,
  placementOf,
} from '@holdfast/protocol';
import { Connections, type LocalSocket, type TlsMaterial } from '@holdfast/wire';
import { CircuitBreaker } from '../calls/circuit-breaker.ts';

/** Options of {@link ChunkCollector}. */
export interface ChunkCollectorOptions {
  readonly clusterId: string;
  /** Returns this peer's current certificate. */
  readonly tls: () => TlsMaterial;
  readonly map: () => ClusterMap | undefined;
  /** host:port of a peer's framed protocol, as known now. */
  readonly addressOf: (peer: PeerNumber) => string | undefined;
  /** The local socket of this peer, which holds chunks too. */
  readonly local?: LocalSocket | undefined;
}

/** Milliseconds to connect, and for one call. A call only deletes files, and transfers no data. */
const CONNECT_MS = 2000;
const CALL_MS = 10_000;

/** Sends deletions and undeletions to the peers that hold chunks. */
export class ChunkCollector {
  readonly #map: ChunkCollectorOptions['map'];
  readonly #connections: Connections;
  readonly #breaker = new CircuitBreaker();

  constructor({ map, ...options }: ChunkCollectorOptions) {
    this.#map = map;
    this.#connections = new Connections({ ...options, connectTimeoutMs: CONNECT_MS });
  }

  /**
   * Returns the chunks that are gone from every peer of their partition. Retry the others later.
   */
  delete(chunks: readonly ChunkId[]): Promise<readonly ChunkId[]> {
    return this.#notifyHolders('chunk.delete', chunks);
  }

  /** Undeletes chunks. Returns those for which every peer of their partition acknowledged it. */
  undelete(chunks: readonly ChunkId[]): Promise<readonly ChunkId[]> {
    return this.#notifyHolders('chunk.undelete', chunks);
  }

  async #notifyHolders(method: string, chunks: readonly ChunkId[]): Promise<readonly ChunkId[]> {
    const map = this.#map();
    if (map === undefined) return [];
    const byPeer = new Map<PeerNumber, ChunkId[]>();
    for (const chunk of chunks) {
      const { replicas, previous = [] } = placementOf(map, partitionOf(chunk));
      for (const peer of new Set([...replicas, ...previous])) {
        const list = byPeer.getOrInsert(peer, []);
        list.push(chunk);
      }
    }
    const left = new Set<ChunkId>();
    const calls = Array.from(byPeer, async ([peer, list]) => {
      if (!(await this.#notify(peer, method, list))) for (const chunk of list) left.add(chunk);
    });
    await Promise.all(calls);
    return chunks.filter((chunk) => !left.has(chunk));
  }

  async #notify(peer: PeerNumber, method: string, chunks: readonly ChunkId[]): Promise<boolean> {
    const client = this.#connections.to(peer, 'bulk');
    if (client === undefined) return false;
    const send = (): Promise<unknown> => client.call(method, { chunks }, { deadlineMs: CALL_MS });
    // Only deletions use the circuit breaker: they are retried later, but undeletions cannot wait.
    return (method === 'chunk.delete' ? this.#breaker.call(peer, send) : send()).then(
      () => true,
      () => false,
    );
  }

  close(): Promise<void> {
    return this.#connections.close();
  }
}
