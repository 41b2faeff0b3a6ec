/** Tells peers which chunks a mount has read. They see only some of its reads, since it caches and reads its host's disk. */
import {
  type ChunkId,
  LIMITS,
  type PeerNumber,
  partitionOf,
  placementOf,
} from '@holdfast/protocol';
import type { ChunkCluster } from './cluster.ts';

/** Milliseconds from a read to its report, and for a peer to take that. */
const REPORT_MS = 10_000;
/** Chunks of one report: tens of gigabytes. What is read beyond them is reported when it is read again. */
const CHUNKS_MAX = 8 * LIMITS.knownChunksMax;

/** Only reads that are reported make data warm. A report that is lost is not sent again. */
export class ReadReports {
  readonly #cluster: ChunkCluster;
  readonly #chunks = new Set<ChunkId>();
  #timer: NodeJS.Timeout | undefined;

  constructor(cluster: ChunkCluster) {
    this.#cluster = cluster;
  }

  /** A program has read from a chunk. */
  note(chunk: ChunkId): void {
    if (this.#chunks.size < CHUNKS_MAX) this.#chunks.add(chunk);
    this.#timer ??= setTimeout(() => void this.#send().catch(() => {}), REPORT_MS).unref();
  }

  /** Drops what is not reported yet. */
  close(): void {
    clearTimeout(this.#timer);
  }

  /** All replicas are told, so that the next one that is asked has the chunk on a fast disk too. Throws while there is no map. */
  async #send(): Promise<void> {
    const chunks = [...this.#chunks];
    this.#chunks.clear();
    this.#timer = undefined;
    const { map } = this.#cluster;
    const running = map.peers.filter(({ state }) => state === 'up');
    const byPeer = new Map(running.map(({ number }) => [number, [] as ChunkId[]]));
    for (const chunk of chunks)
      for (const peer of placementOf(map, partitionOf(chunk)).replicas)
        byPeer.get(peer)?.push(chunk);
    await Promise.allSettled(Array.from(byPeer, ([peer, some]) => this.#tell(peer, some)));
  }

  async #tell(peer: PeerNumber, chunks: readonly ChunkId[]): Promise<void> {
    // In parts, because the peer looks up each chunk on the thread that Raft needs too.
    for (let at = 0; at < chunks.length; at += LIMITS.knownChunksMax) {
      const header = { chunks: chunks.slice(at, at + LIMITS.knownChunksMax) };
      await this.#cluster.connections
        .to(peer, 'bulk')
        ?.call('chunk.used', header, { deadlineMs: REPORT_MS });
    }
  }
}
