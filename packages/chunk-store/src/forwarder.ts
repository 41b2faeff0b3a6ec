/** Passes a writer's chunks on to other replicas, and keeps their answers for the writer. */
import { type ChunkId, HoldfastError, LIMITS, type PeerNumber } from '@holdfast/protocol';

/** Bytes of chunks that are being passed on, for all writers together. Beyond that, they send their copies themselves. */
const BYTES_MAX = LIMITS.unfinishedBytesMax;
/** Answers that are kept. A writer that dies never asks for its last ones. */
const ANSWERS_MAX = 4_096;

/** A chunk as it has arrived. */
export interface ArrivedChunk {
  /** Of `chunk.write`, without `forward`. */
  readonly header: { readonly chunk: ChunkId };
  readonly body: Uint8Array;
  readonly checksums: readonly number[] | undefined;
}

/** Calls `chunk.write` on a peer, and resolves with the header of its answer. Throws that peer's errors, and outages. */
export type SendChunk = (to: PeerNumber, chunk: ArrivedChunk) => Promise<unknown>;

/** The chunks that this peer forwards. */
export class Forwarder {
  readonly #send: SendChunk;
  readonly #answers = new Map<string, Promise<unknown>>();
  #bytes = 0;

  constructor(send: SendChunk) {
    this.#send = send;
  }

  /** Resolves when all copies have ended: with true if nothing reads the body any more, which a failed call may still do. */
  async forward(chunk: ArrivedChunk, peers: readonly PeerNumber[]): Promise<boolean> {
    const { length } = chunk.body;
    if (this.#bytes + length > BYTES_MAX) return true;
    this.#bytes += length;
    const copies = peers.map((peer) => {
      const copy = this.#send(peer, chunk);
      this.#answers.set(keyOf(chunk.header.chunk, peer), copy);
      return copy;
    });
    for (const oldest of this.#answers.keys()) {
      if (this.#answers.size <= ANSWERS_MAX) break;
      this.#answers.delete(oldest);
    }
    const outcomes = await Promise.allSettled(copies);
    this.#bytes -= length;
    return outcomes.every(({ status }) => status === 'fulfilled');
  }

  /** Waits for a peer's answer, and forgets it. Throws as {@link SendChunk}, and NOT_FOUND if the chunk was not forwarded. */
  async answerOf(chunk: ChunkId, peer: PeerNumber): Promise<unknown> {
    const answer = this.#answers.get(keyOf(chunk, peer));
    if (answer === undefined)
      throw new HoldfastError('NOT_FOUND', `chunk ${chunk} was not forwarded to peer ${peer}`);
    this.#answers.delete(keyOf(chunk, peer));
    return answer;
  }
}

function keyOf(chunk: ChunkId, peer: PeerNumber): string {
  return `${chunk}/${peer}`;
}
