/** The status codes of the specification's "Error Scheme", and of its tables for each call. */
import { status } from '@grpc/grpc-js';
import { ERROR_TABLE, HoldfastError } from '@holdfast/protocol';

/** A refusal for which the specification prescribes the code. It leaves the package only as a gRPC status. */
export class CsiRefusal extends Error {
  readonly code: status;

  constructor(code: keyof typeof status, message: string) {
    super(message);
    this.code = status[code];
  }
}

/** Throws INVALID_ARGUMENT unless each of these fields was sent. The keys are their names in the specification. */
export function requireFields(fields: Readonly<Record<string, unknown>>): void {
  for (const [name, value] of Object.entries(fields)) {
    const isMissing =
      value === '' || value === null || (Array.isArray(value) && value.length === 0);
    if (isMissing) throw new CsiRefusal('INVALID_ARGUMENT', `the request has no ${name}`);
  }
}

/** What the caller is told of an error. */
export function statusOf(error: unknown): { code: status; details: string } {
  if (error instanceof CsiRefusal) return { code: error.code, details: error.message };
  if (!(error instanceof HoldfastError)) return { code: status.INTERNAL, details: String(error) };
  // After most other codes, the provisioner takes it that nothing was made, and would leave a volume behind.
  const isUndecided = error.kind === 'outage' || ['UNKNOWN_OUTCOME', 'EINTR'].includes(error.code);
  const code = isUndecided ? status.UNAVAILABLE : ERROR_TABLE[error.code].grpc;
  return { code, details: error.message };
}
