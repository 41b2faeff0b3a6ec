/**
 * The feature level of a shard. The holder of a write delegation applies operations with the level that it has cached, and the
 * shard must reach the same results later. So no write delegation may last from one level to the next.
 */
import { HoldfastError, type Operation, type OperationAnswer } from '@holdfast/protocol';
import type { Context } from '../context.ts';
import { checkNothingDelegated } from '../delegation/delegated-directories.ts';
import { changeCounters, countersOf } from '../sessions/counters.ts';
import type { StateReader } from '../state/state.ts';
import { Transaction } from '../state/transaction.ts';
import { isSealed } from './seal.ts';
import { acquireDelegation, checkDelegation } from './volumes.ts';

type Of<Name extends Operation['op']> = Extract<Operation, { op: Name }>;

/** The feature level in force in a shard. An operation reads it as `countersOf(transaction).level`. */
export function shardLevel(state: StateReader): number {
  return countersOf(new Transaction(state)).level;
}

/** See 'prepare-level'. */
export function prepareLevel(
  { transaction }: Context,
  { level }: Of<'prepare-level'>,
): OperationAnswer {
  if (level > countersOf(transaction).nextLevel) changeCounters(transaction, { nextLevel: level });
  return {};
}

/** 'acquire-delegation', which grants no write delegation while a level is prepared, or the volume is sealed. */
export function acquireUnlessRaising(
  context: Context,
  operation: Of<'acquire-delegation'>,
): OperationAnswer {
  const { level, nextLevel } = countersOf(context.transaction);
  if (operation.mode === 'write' && (nextLevel > level || isSealed(context)))
    return { delegation: { granted: false } };
  return acquireDelegation(context, operation);
}

/** See 'recall-delegations'. */
export function recallDelegations(context: Context): OperationAnswer {
  checkDelegation(context);
  checkNothingDelegated(context);
  return {};
}

/** See 'raise-level'. */
export function raiseLevel(
  { transaction }: Context,
  { level }: Of<'raise-level'>,
): OperationAnswer {
  const counters = countersOf(transaction);
  if (level > counters.nextLevel)
    throw new HoldfastError('CONFLICT', `feature level ${level} was not prepared`);
  if (level > counters.level) changeCounters(transaction, { level });
  return {};
}
