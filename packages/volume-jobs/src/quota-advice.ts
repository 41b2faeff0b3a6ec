/** Says what to do when a volume is too small for a job. */
import { HoldfastError } from '@holdfast/protocol';

/** For a job that changes a volume's content: EDQUOT with the way out; other errors as they are. */
export function withQuotaAdvice(error: unknown, volume: string): unknown {
  const advice = `it may need space for the old and the new files at once: raise the limit ('holdfast volume set ${volume} size=…' or 'inodes=…') and try again`;
  return advised(error, volume, advice);
}

/** The same for a job that fills a new or empty volume. */
export function withFillAdvice(error: unknown, volume: string): unknown {
  const advice = `it needs space for all the content, and for one inode more: make an empty volume with a larger --size or --inodes ('holdfast volume create'), and fill that one`;
  return advised(error, volume, advice);
}

/** The same for a volume that gets its content as it is created, as by Docker's `-o from-backup` and `-o import`. */
export function withCreateAdvice(error: unknown, volume: string): unknown {
  const advice = `it needs space for all the content, and for one inode more: create it again with a larger 'size' or 'inodes', after removing it if it is still there`;
  return advised(error, volume, advice);
}

function advised(error: unknown, volume: string, advice: string): unknown {
  if (!(error instanceof HoldfastError) || error.code !== 'EDQUOT') return error;
  return new HoldfastError('EDQUOT', `volume '${volume}' is full; ${advice}`, {
    cause: error,
    detail: error.detail,
  });
}
