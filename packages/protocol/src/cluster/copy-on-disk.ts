/** Where a peer keeps its copy of a chunk: programs of the same host may read it there. */
export interface CopyOnDisk {
  /** An absolute path. The file can vanish at any time, when the copy moves elsewhere. */
  readonly file: string;
  /** The offset of the chunk's first byte in the file. */
  readonly offset: number;
  /** Bytes of the chunk. */
  readonly length: number;
  /** CRC-32 (IEEE) of each LIMITS.checksumBlockBytes. */
  readonly blocks: readonly number[];
}

/** The same for a data part of an erasure-coded chunk. Its length and checksums are those of the part. */
export interface PartOnDisk extends CopyOnDisk {
  /** The offset of the part's first byte in the chunk. */
  readonly start: number;
}
