/** Parts: the records of chunks that are erasure-coded. Each counts as a copy in listings and digests, and is to be on as many peers as its code is wide. */
import { blockChecksums, matches } from '@holdfast/durable/checksummed-blocks';
import {
  type ChunkId,
  type ChunkPart,
  codeForLength,
  DATA_PARTS_MAX,
  HoldfastError,
  LIMITS,
  PARITY_PARTS_MAX,
  type PartLabel,
  partLength,
  strideOf,
  stripeOf,
  widthOf,
} from '@holdfast/protocol';
import { z } from 'zod';
import type { RecordForm } from '../record.ts';
import type { NewRecord } from '../segment-writer.ts';

/** A {@link ChunkPart} that comes from another peer. */
export const CHUNK_PART = z
  .strictObject({
    index: z.int().min(0),
    data: z.int().min(2).max(DATA_PARTS_MAX),
    parity: z.int().min(1).max(PARITY_PARTS_MAX),
    replicas: z.int().min(1).max(255),
    length: z.int().min(1).max(LIMITS.chunkBytesMax),
    blocks: z.array(z.int().min(0).max(0xffff_ffff)),
  })
  .refine(
    (part) =>
      part.index < widthOf(part) &&
      codeForLength(part, part.length)?.data === part.data &&
      part.blocks.length === Math.ceil(part.length / LIMITS.checksumBlockBytes),
  );

interface Span {
  readonly offset: number;
  readonly length: number;
}

/** The record of a part. Throws CORRUPT for bytes that cannot be that part. */
export function partRecord(chunk: ChunkId, told: ChunkPart, bytes: Uint8Array): NewRecord {
  const { length, blocks, ...label } = told;
  const firstBlock = (told.index * strideOf(told)) / LIMITS.checksumBlockBytes;
  const isRight = told.index >= told.data || matches(bytes, blocks, firstBlock);
  if (bytes.length !== partLength(told, told.index) || !isRight)
    throw new HoldfastError('CORRUPT', `these bytes are not part ${told.index} of chunk ${chunk}`);
  const part = { ...label, blocks: blockChecksums(bytes) };
  return { head: { kind: 'chunk', chunk, length, copies: widthOf(told), blocks, part }, bytes };
}

/** What a record says of its part. Undefined for a copy or a stub. */
export function partOf({ part, length, blocks }: RecordForm): ChunkPart | undefined {
  return part && { ...part, length, blocks };
}

/** Without the checksums, which most askers do not need. */
export function labelOf({ index, data, parity }: PartLabel): PartLabel {
  return { index, data, parity };
}

/** Where a range of the chunk lies in a part. Undefined unless that has all of it, and it is not empty. */
export function rangeInPart(part: ChunkPart, { offset, length }: Span): Span | undefined {
  const from = offset - part.index * strideOf(part);
  const isWithin = from >= 0 && length > 0 && from + length <= partLength(part, part.index);
  return isWithin && part.index < part.data ? { offset: from, length } : undefined;
}

/** The bytes of a part that help to rebuild a range of the chunk. They may be none. */
export function stripeInPart(part: ChunkPart, range: Span): Span {
  const [{ offset, length }, end] = [stripeOf(part, range), partLength(part, part.index)];
  return offset < end
    ? { offset, length: Math.min(length, end - offset) }
    : { offset: 0, length: 0 };
}

/** What the read of a part throws for bytes that it does not have. */
export function codedError(chunk: ChunkId, part: ChunkPart): HoldfastError {
  return new HoldfastError('ERASURE_CODED', `only a part of chunk ${chunk} is here`, {
    detail: { ...part },
  });
}

/** The part that a {@link codedError} carries, also one from another peer. Undefined for any other error. */
export function partIn(error: unknown): ChunkPart | undefined {
  const isCoded = error instanceof HoldfastError && error.code === 'ERASURE_CODED';
  return isCoded ? CHUNK_PART.safeParse(error.detail).data : undefined;
}
