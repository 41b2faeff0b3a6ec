/** Says what to do when a volume is too small for the way from one content to another. */
import { HoldfastError } from '@holdfast/protocol';

/** EDQUOT with the way out; other errors as they are. */
export function withQuotaAdvice(error: unknown, volume: string): unknown {
  if (!(error instanceof HoldfastError) || error.code !== 'EDQUOT') return error;
  const advice = `it may need room for the old and the new files at once: raise the limit ('holdfast volume set ${volume} size=…' or 'inodes=…') and try again`;
  return new HoldfastError('EDQUOT', `volume '${volume}' is full; ${advice}`, {
    cause: error,
    detail: error.detail,
  });
}
