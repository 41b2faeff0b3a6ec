import type { Operation, OperationAnswer } from '@holdfast/protocol';
import type { Context } from '../context.ts';
import { changeCounters, countersOf } from '../sessions/counters.ts';

type Of<Name extends Operation['op']> = Extract<Operation, { op: Name }>;

/**
 * Raises the GC watermark: chunks made before this second that the shard does not know yet will be
 * refused.
 */
export function fenceChunks(
  { transaction }: Context,
  { before }: Of<'fence-chunks'>,
): OperationAnswer {
  const { fencedBefore } = countersOf(transaction);
  if (before > fencedBefore) changeCounters(transaction, { fencedBefore: before });
  return {};
}
