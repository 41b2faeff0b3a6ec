/**
 * Frees chunks that a write named but no file uses. Otherwise they would stay for a day and count
 * against no quota.
 */
import type { ErrorCode, ExtentWrite } from '@holdfast/protocol';
import { refusalOf } from '../commands/refusal.ts';
import type { Context } from '../context.ts';
import { freeUnused, registerChunk } from './chunks.ts';

/**
 * A write that reaches its volume and is refused with one of these has its chunks freed. A retry
 * needs new ones.
 */
export const FREEING_REFUSALS: ReadonlySet<string> = new Set<ErrorCode>([
  'EDQUOT',
  'EFBIG',
  'ESTALE',
]);

/** Frees those chunks of the extents that nothing refers to. Never refuses. */
export function freeUnusedOf(
  { transaction, volume, nowNs }: Context,
  extents: readonly ExtentWrite[],
): void {
  if (transaction.isOfHolder) return;
  for (const { source } of extents) {
    if (source.kind !== 'chunk') continue;
    const chunk = { volume, chunk: source.chunk };
    try {
      registerChunk(transaction, chunk, source.chunkLength);
    } catch (error) {
      refusalOf(error); // already freed, below the GC watermark, or a snapshot's
      continue;
    }
    freeUnused(transaction, chunk, nowNs);
  }
}
