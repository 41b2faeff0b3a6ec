/** Validates the bytes of log entries, for the state machines of both kinds of shard. */
import { decodeRequest, HoldfastError } from '@holdfast/protocol';

/** The result for the proposer of an entry that must not be appended. */
export interface InvalidEntry {
  readonly ok: false;
  readonly code: 'BAD_REQUEST';
  readonly message: string;
}

/** Decodes an entry and runs `check`, which throws BAD_REQUEST. Returns undefined if the entry is valid. */
export function whyInvalid(
  data: Uint8Array,
  check: (command: never) => void,
): InvalidEntry | undefined {
  try {
    check(decodeRequest<never>(data, 'the command'));
    return undefined;
  } catch (error) {
    if (!(error instanceof HoldfastError) || error.code !== 'BAD_REQUEST') throw error;
    return { ok: false, code: error.code, message: error.message };
  }
}
