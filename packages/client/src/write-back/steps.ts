/** Which operations may use write-back, and helpers for their steps. */
import {
  type BatchStep,
  type ChunkId,
  type ExtentWrite,
  type InodeNumber,
  LIMITS,
  mayBeSentLater,
  type Operation,
  type OperationName,
} from '@holdfast/protocol';
import type { AnsweredStep } from './journal/log-records.ts';

/** Limit on the bytes of a step, which must fit into a batch together with its reply. */
const STEP_BYTES_MAX = 260 * 1024;
/** Approximate bytes of an extent without its data. */
export const EXTENT_BYTES = 100;
/**
 * Limit on the bytes of a small file. Emptying a large one uses up an inode number, and the shard
 * must arrive at the same numbers as this host.
 */
export const SMALL_FILE_BYTES_MAX = 1024 * 1024;

/** The operation of `write`. */
export type WriteExtents = Extract<Operation, { op: 'write-extents' }>;

/** Whether an operation may be applied locally and sent later in a batch. */
export function isStep(operation: Operation): boolean {
  if (!mayBeSentLater(operation)) return false;
  if (operation.op === 'release-orphans') return operation.inos.length <= LIMITS.batchStepsMax;
  if (operation.op !== 'write-extents') return true;
  const bytes = operation.extents.reduce((sum, { source }) => {
    return sum + (source.kind === 'inline' ? source.bytes.length : 0) + EXTENT_BYTES;
  }, 0);
  return bytes <= STEP_BYTES_MAX;
}

/**
 * A content change that ends a write delegation must not wait for `beforeOthersRead`, because the
 * write-back of mapped pages may be waiting for that change.
 */
export function endingFor({ op }: Operation): { readonly mayWait: boolean } {
  return { mayWait: op !== 'write-extents' && op !== 'fallocate' && op !== 'set-attributes' };
}

/** The operations that change nothing but locks. */
export const OF_LOCKS: ReadonlySet<OperationName> = new Set<OperationName>([
  'set-lock',
  'release-locks',
]);

/** The inodes that a step changes, not counting parent directories. */
export function filesOfStep({
  operation,
  answer,
}: AnsweredStep): readonly (InodeNumber | undefined)[] {
  if (OF_LOCKS.has(operation.op)) return [];
  if (operation.op === 'release-orphans') return operation.inos;
  if (operation.op === 'note-accesses') return operation.accesses.map(({ ino }) => ino);
  return 'ino' in operation ? [operation.ino] : [answer.attributes?.ino, answer.replaced?.ino];
}

/** Bytes of a file that extents fill. */
export function bytesOf(extents: readonly ExtentWrite[]): number {
  return extents.reduce((sum, { length }) => sum + length, 0);
}

/** The length of each chunk in the steps. If a chunk grew, the last step has its full length. */
export function chunkLengths(steps: readonly BatchStep[]): ReadonlyMap<ChunkId, number> {
  const lengths = new Map<ChunkId, number>();
  for (const { operation } of steps) {
    if (operation.op !== 'write-extents') continue;
    for (const { source } of operation.extents)
      if (source.kind === 'chunk') lengths.set(source.chunk, source.chunkLength);
  }
  return lengths;
}

/** Bytes that an operation allocates. The operation is short, but the shard reads or writes a record for each MiB. */
export function allocatedBy(operation: Operation): number {
  return operation.op === 'fallocate' && operation.mode !== 'punch' ? operation.length : 0;
}
