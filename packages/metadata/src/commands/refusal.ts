/** Separates refusals, which are answers, from errors, which are not. */
import { type CommandResult, ERROR_TABLE, HoldfastError } from '@holdfast/protocol';

/** A refusal that leaves changes behind: those staged before it was thrown are kept. */
export class CommittedRefusal extends HoldfastError {
  constructor(refusal: HoldfastError) {
    super(refusal.code, refusal.message, { detail: refusal.detail });
  }
}

/**
 * Converts a refusal into a result. Inside this package, operations refuse by throwing, so that a
 * deeply nested check needs no help from its callers; `apply` returns refusals as values. Errors
 * that indicate a broken state or a bug are rethrown.
 */
export function refusalOf(error: unknown): Extract<CommandResult, { ok: false }> {
  if (!(error instanceof HoldfastError)) throw error;
  const { kind, meaning } = ERROR_TABLE[error.code];
  if (kind === 'bug' || kind === 'damage') throw error;
  // Replicas with a later build can read that record, and refuse nothing.
  if (error.code === 'NEWER_FORMAT') throw error;
  return {
    ok: false,
    code: error.code,
    ...(error.message === meaning ? {} : { message: error.message }),
    ...(Object.keys(error.detail).length === 0 ? {} : { detail: error.detail }),
  };
}

/**
 * Whether a result is a success or a refusal, rather than an outage. Only final results are stored
 * for retries.
 */
export function isFinal(result: CommandResult): boolean {
  if (result.ok) return true;
  const row = ERROR_TABLE[result.code as keyof typeof ERROR_TABLE];
  return row.kind === 'refusal';
}
