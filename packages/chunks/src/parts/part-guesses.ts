/** Guesses which peer has which part of a chunk, so that a read need not ask first. A wrong guess costs only time. */
import {
  type ChunkId,
  type ClusterMap,
  codeForLength,
  type ErasureCode,
  madeAtOf,
  type PartitionId,
  type PartLabel,
  type PeerNumber,
  partitionOf,
  placementOf,
} from '@holdfast/protocol';

/** A chunk is expected to be like the last one, and its parts to lie in the order of its row until a peer says otherwise. */
export class PartGuesses {
  /** Undefined if the last chunk had copies. */
  #code: ErasureCode | undefined;
  /** When the newest coded chunk was made, in seconds since the epoch. */
  #newest = 0;
  /** The same of the oldest later one that had copies. Chunks from then on are probably not cold. */
  #warmFrom = Number.POSITIVE_INFINITY;
  /** Peers by the index of their part, where that is not the order of the row. */
  readonly #orders = new Map<PartitionId, { row: string; peers: PeerNumber[] }>();

  /** The code that a chunk of so many bytes probably has. Undefined: copies. */
  codeOf(chunk: ChunkId, length: number): ErasureCode | undefined {
    const code = this.#code;
    return code && madeAtOf(chunk) < this.#warmFrom ? codeForLength(code, length) : undefined;
  }

  /** The replicas of a chunk, by the index of the part that each probably has. */
  holdersOf(map: ClusterMap, chunk: ChunkId): readonly PeerNumber[] {
    const { replicas } = placementOf(map, partitionOf(chunk));
    const known = this.#orders.get(partitionOf(chunk));
    return known !== undefined && known.row === replicas.join() ? known.peers : replicas;
  }

  /** A peer has answered from a copy. */
  sawCopy(chunk: ChunkId): void {
    if (this.#code === undefined) return;
    if (madeAtOf(chunk) <= this.#newest) this.#code = undefined;
    else this.#warmFrom = Math.min(this.#warmFrom, madeAtOf(chunk));
  }

  /** A peer has said which part it has of a chunk of so many bytes. */
  sawPart(
    map: ClusterMap,
    { chunk, peer }: { readonly chunk: ChunkId; readonly peer: PeerNumber },
    { index, data, parity, length }: PartLabel & { readonly length: number },
  ): void {
    this.#newest = Math.max(this.#newest, madeAtOf(chunk));
    if (this.#newest >= this.#warmFrom) this.#warmFrom = Number.POSITIVE_INFINITY;
    // A short chunk has fewer parts than its neighbours.
    if (this.codeOf(chunk, length)?.data !== data) this.#code = { data, parity };
    const holders = this.holdersOf(map, chunk);
    const [place, other] = [holders.indexOf(peer), holders[index]];
    if (place === index || place < 0 || other === undefined) return;
    const row = placementOf(map, partitionOf(chunk)).replicas.join();
    this.#orders.set(partitionOf(chunk), {
      row,
      peers: holders.with(place, other).with(index, peer),
    });
  }
}
