/** Where a peer keeps its copy of a chunk: programs of the same host may read it there. */
export interface CopyOnDisk {
  /** Absolute path. The file may be gone at any moment: then the copy is elsewhere. */
  readonly file: string;
  /** Of the chunk's first byte in the file. */
  readonly offset: number;
  /** Bytes of the chunk. */
  readonly length: number;
  /** CRC-32 (IEEE) of each LIMITS.checksumBlockBytes. */
  readonly blocks: readonly number[];
}
