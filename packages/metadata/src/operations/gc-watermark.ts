import type { Operation, OperationAnswer } from '@holdfast/protocol';
import type { Context } from '../context.ts';
import { changeCounters, countersOf } from '../sessions/counters.ts';

type Of<Name extends Operation['op']> = Extract<Operation, { op: Name }>;

/** Chunks made before a second that are not known here never will be. */
export function fenceChunks(
  { transaction }: Context,
  { before }: Of<'fence-chunks'>,
): OperationAnswer {
  const { fencedBefore } = countersOf(transaction);
  if (before > fencedBefore) changeCounters(transaction, { fencedBefore: before });
  return {};
}
