/** Digests of partitions, by which two peers find out quickly whether they have the same chunks. */
import { type ChunkId, PARTITION_COUNT, type PartitionId, partitionOf } from '@holdfast/protocol';

/** What a partition holds, in few bytes: equal sets of chunks have equal digests. */
export interface Digest {
  readonly count: number;
  /** XOR of the hashes of the ids: 64 bits in two unsigned halves. */
  readonly high: number;
  readonly low: number;
}

/** The digest of those chunks of a partition that are to have so many copies. 0: one on every replica. */
export type CopiesDigest = readonly [copies: number, count: number, high: number, low: number];

/** A digest as it travels. */
export type DigestRow = readonly [
  partition: PartitionId,
  count: number,
  high: number,
  low: number,
  byCopies?: readonly CopiesDigest[],
];

const HALVES = 2;
/** A partition has at most seven replicas, so a higher number than this counts as 0. That bounds the digests, whatever writers ask for. */
const COPIES_MAX = 6;

/** One digest for each partition. */
class DigestTable {
  readonly #counts = new Int32Array(PARTITION_COUNT);
  readonly #hashes = new Uint32Array(PARTITION_COUNT * HALVES);

  of(partition: PartitionId): Digest {
    return {
      count: this.#counts[partition] ?? 0,
      high: this.#hashes[partition * HALVES] ?? 0,
      low: this.#hashes[partition * HALVES + 1] ?? 0,
    };
  }

  /** With a negative count, it takes chunks away. */
  add(partition: PartitionId, { count, high, low }: Digest): void {
    const half = partition * HALVES;
    this.#hashes[half] = (this.#hashes[half] ?? 0) ^ high;
    this.#hashes[half + 1] = (this.#hashes[half + 1] ?? 0) ^ low;
    this.#counts[partition] = (this.#counts[partition] ?? 0) + count;
  }
}

/**
 * The digests of all partitions of a store, kept up to date with every chunk that comes or goes.
 * A version grows with each change, so that those who asked before are told only what changed since.
 */
export class PartitionDigests {
  readonly #all = new DigestTable();
  readonly #byCopies = new Map<number, DigestTable>();
  readonly #changedAt = new Float64Array(PARTITION_COUNT);
  #version = 0;
  #total = 0;
  /** The digests of which these are a part. */
  #sum: PartitionDigests | undefined;

  /** Grows with every change; 0 for a store that never had a chunk since it was opened. */
  get version(): number {
    return this.#version;
  }

  /** Chunks of all partitions. */
  get total(): number {
    return this.#total;
  }

  /** A chunk has come, has gone, or is to have another number of copies. Undefined stands for a chunk that is not here. */
  changed(chunk: ChunkId, copiesBefore: number | undefined, copies: number | undefined): void {
    if (copiesBefore === copies) return;
    if (copiesBefore !== undefined) this.#toggle(chunk, copiesBefore, -1);
    if (copies !== undefined) this.#toggle(chunk, copies, 1);
  }

  /** Adds the digests of one disk, and follows their changes. The answer takes them out again. */
  include(part: PartitionDigests): () => void {
    this.#addAll(part, 1);
    part.#sum = this;
    return () => {
      part.#sum = undefined;
      this.#addAll(part, -1);
    };
  }

  #addAll(part: PartitionDigests, sign: 1 | -1): void {
    for (const partition of part.nonEmpty()) {
      for (const [copies, count, high, low] of part.byCopies(partition))
        this.#add(partition, copies, { count: sign * count, high, low });
    }
  }

  of(partition: PartitionId): Digest {
    return this.#all.of(partition);
  }

  /** The same chunks, told apart by their number of copies. */
  byCopies(partition: PartitionId): CopiesDigest[] {
    const digests: CopiesDigest[] = [];
    for (const [copies, table] of this.#byCopies) {
      const { count, high, low } = table.of(partition);
      if (count !== 0) digests.push([copies, count, high, low]);
    }
    return digests;
  }

  /** Partitions that changed after a version; from 0, all that are or were not empty. */
  changedSince(version: number): DigestRow[] {
    const rows: DigestRow[] = [];
    if (version === this.#version) return rows;
    for (let index = 0 as PartitionId; index < PARTITION_COUNT; index++) {
      if ((this.#changedAt[index] ?? 0) <= version) continue;
      const { count, high, low } = this.of(index);
      rows.push([index, count, high, low, this.byCopies(index)]);
    }
    return rows;
  }

  /** Partitions with at least one chunk, in order. */
  *nonEmpty(): Iterable<PartitionId> {
    for (let index = 0 as PartitionId; index < PARTITION_COUNT; index++) {
      if (this.of(index).count > 0) yield index;
    }
  }

  #toggle(chunk: ChunkId, copies: number, count: 1 | -1): void {
    const partition = partitionOf(chunk);
    let high = 0x9e3779b9;
    let low = 0x85ebca6b;
    for (let at = 0; at < chunk.length; at += 8) {
      const word = Number.parseInt(chunk.slice(at, at + 8), 16);
      high = mixed(high ^ word);
      low = mixed((low + Math.imul(word, 0x2c1b3c6d)) | 0);
    }
    this.#add(partition, copies > COPIES_MAX ? 0 : copies, { count, high, low });
  }

  #add(partition: PartitionId, copies: number, digest: Digest): void {
    const table = this.#byCopies.getOrInsertComputed(copies, () => new DigestTable());
    table.add(partition, digest);
    this.#all.add(partition, digest);
    this.#total += digest.count;
    this.#changedAt[partition] = ++this.#version;
    if (this.#sum !== undefined) this.#sum.#add(partition, copies, digest);
  }
}

/** The finalizer of MurmurHash3: every bit of the input moves about half of the output's. */
export function mixed(value: number): number {
  let hash = value;
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return hash ^ (hash >>> 16);
}
