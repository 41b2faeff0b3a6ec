/** Turns the answer to a change into a result, a refusal or an outage. */
import {
  type CommandResult,
  ERROR_TABLE,
  type ErrorCode,
  fromWireError,
  HoldfastError,
  type OperationAnswer,
} from '@holdfast/protocol';

/** The answer of a change under a hold. Throws its refusal, with `isKept: false`: the request's id is still unused. */
export function answerOf(result: CommandResult): OperationAnswer {
  if (result.ok) return result.answer;
  const { code, message = code, detail } = result;
  throw fromWireError({ code, message, detail: { ...detail, isKept: false } });
}

/** Whether something may be tried again later: a full disk is emptied, and peers come back. */
export function isOutage(error: unknown): boolean {
  if (!(error instanceof HoldfastError)) return false;
  return error.code === 'ENOSPC' || ERROR_TABLE[error.code as ErrorCode].kind === 'outage';
}

/** Whether a command has no verdict yet: besides outages, a garbled message or a leader's failing disk say nothing about it. */
export function hasNoVerdict(error: unknown): boolean {
  if (isOutage(error)) return true;
  if (!(error instanceof HoldfastError) || error.kind === 'refusal') return false;
  return error.code !== 'UNKNOWN_OUTCOME' && error.detail['isVerdict'] !== true;
}

/** Whether the shard refused something because it has another state than we thought. */
export function isConflict(error: unknown): boolean {
  return error instanceof HoldfastError && error.code === 'CONFLICT';
}

/** For what nobody waits for: refusals and outages are left to the next time, other errors are thrown on. */
export function leaveRefusal(error: unknown): void {
  if (!(error instanceof HoldfastError)) throw error;
}
