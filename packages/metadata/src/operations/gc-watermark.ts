import type { Operation, OperationAnswer } from '@holdfast/protocol';
import type { Context } from '../context.ts';
import { changeCounters, countersOf } from '../sessions/counters.ts';

type Of<Name extends Operation['op']> = Extract<Operation, { op: Name }>;

/**
 * Raises the GC watermark: chunks made before this second that the shard does not know yet will be
 * refused.
 */
export function raiseGcWatermark(
  { transaction }: Context,
  { before }: Of<'raise-gc-watermark'>,
): OperationAnswer {
  const { gcWatermark } = countersOf(transaction);
  if (before > gcWatermark) changeCounters(transaction, { gcWatermark: before });
  return {};
}
