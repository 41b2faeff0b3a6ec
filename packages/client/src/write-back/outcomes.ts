/** Turns the answer to a change into a result, a refusal or an outage. */
import {
  type CommandResult,
  ERROR_TABLE,
  type ErrorCode,
  fromWireError,
  HoldfastError,
  type OperationAnswer,
} from '@holdfast/protocol';

/**
 * The reply to a change under a write delegation. Throws its refusal with `isKept: false`, since
 * the request's id is still unused.
 */
export function answerOf(result: CommandResult): OperationAnswer {
  if (result.ok) return result.answer;
  const { code, message = code, detail } = result;
  throw fromWireError({ code, message, detail: { ...detail, isKept: false } });
}

/** Whether a later retry may succeed: space may be freed, and peers may come back. */
export function isOutage(error: unknown): boolean {
  if (!(error instanceof HoldfastError)) return false;
  return error.code === 'ENOSPC' || ERROR_TABLE[error.code as ErrorCode].kind === 'outage';
}

/**
 * Whether an error leaves a command's outcome open. Outages do, and so do a garbled message and a
 * failing disk on the leader.
 */
export function hasNoVerdict(error: unknown): boolean {
  if (isOutage(error)) return true;
  if (!(error instanceof HoldfastError) || error.kind === 'refusal') return false;
  return error.code !== 'UNKNOWN_OUTCOME' && error.detail['isVerdict'] !== true;
}

/** Whether the shard refused because its state differs from what this host assumed. */
export function isConflict(error: unknown): boolean {
  return error instanceof HoldfastError && error.code === 'CONFLICT';
}

/** For background work: ignores refusals and outages, and rethrows any other error. */
export function leaveRefusal(error: unknown): void {
  if (!(error instanceof HoldfastError)) throw error;
}
