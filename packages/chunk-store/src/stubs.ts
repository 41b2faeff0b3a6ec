/** Stubs: the records of chunks whose bytes lie in the cluster's bucket. They count as copies in listings, digests and repair. */
import { type ChunkId, type ChunkStub, HoldfastError, LIMITS } from '@holdfast/protocol';
import { z } from 'zod';
import type { NewRecord } from './segment-writer.ts';

/** A {@link ChunkStub} that comes from another peer. */
export const CHUNK_STUB = z
  .strictObject({
    length: z.int().min(1).max(LIMITS.chunkBytesMax),
    copies: z.int().min(0).max(255),
    blocks: z.array(z.int().min(0).max(0xffff_ffff)),
  })
  .refine(({ length, blocks }) => blocks.length === Math.ceil(length / LIMITS.checksumBlockBytes));

/** The record of a stub. */
export function stubRecord(chunk: ChunkId, { length, copies, blocks }: ChunkStub): NewRecord {
  return {
    head: { kind: 'chunk', chunk, length, copies, blocks, isStub: true },
    bytes: new Uint8Array(),
  };
}

/** What the read of a stub throws. */
export function archivedError(
  chunk: ChunkId,
  { length, copies, blocks }: ChunkStub,
): HoldfastError {
  return new HoldfastError('ARCHIVED', `chunk ${chunk} is archived`, {
    detail: { length, copies, blocks },
  });
}

/** The stub that an {@link archivedError} carries, also one from another peer. Undefined for any other error. */
export function stubIn(error: unknown): ChunkStub | undefined {
  const isArchived = error instanceof HoldfastError && error.code === 'ARCHIVED';
  return isArchived ? CHUNK_STUB.safeParse(error.detail).data : undefined;
}
