/** The cluster's bucket, where cold chunks are archived. */
import type { RepositoryRecord } from '../backups/repositories.ts';

/** Where the bucket is, and what opens it. Only peers see it whole. */
export interface BucketAccess
  extends Pick<RepositoryRecord, 'region' | 'ca' | 'pathStyle' | 'endpoint'> {
  /** `s3:https://HOST/BUCKET/PREFIX` or `azure:CONTAINER:/PREFIX`. */
  readonly place: string;
  /** Secrets, by the variables that the store's own tools read. Empty: each peer uses its own. */
  readonly credentials: Readonly<Record<string, string>>;
}

/** What a peer has of an archived chunk in place of its bytes. The error ARCHIVED carries it as its `detail`. */
export interface ChunkStub {
  /** Bytes of the chunk. */
  readonly length: number;
  /** Stubs that the chunk is to have; 0: one on every replica. */
  readonly copies: number;
  /** CRC-32 of each 64 KiB block of the chunk. */
  readonly blocks: readonly number[];
}
