/** Refusals of the state machine, as the errors that a leader throws and catches. */
import type { SubtreeDelegation } from '@holdfast/metadata';
import { type CommandResult, type ErrorCode, HoldfastError, type UsedBy } from '@holdfast/protocol';

/** The detail of a DELEGATED refusal: what blocks the request. */
export interface Refusal extends UsedBy {
  readonly subtrees: readonly SubtreeDelegation[];
}

/** Whether something has to be recalled first. */
export function isDelegated(error: unknown): error is HoldfastError {
  return error instanceof HoldfastError && error.code === 'DELEGATED';
}

/** The error of a command that was refused. */
export function refusalOf(result: Extract<CommandResult, { ok: false }>): HoldfastError {
  return new HoldfastError(result.code as ErrorCode, result.message, {
    detail: result.detail ?? {},
  });
}
