/** Recognizes the answers of an S3 store that has no space for a put. Few of them say so. */
import { HoldfastError } from '@holdfast/protocol';

/** What MinIO answers, by its version and disk, when that fills up in the middle of a put. Both have other causes, too. */
const MAYBE_FULL: ReadonlySet<unknown> = new Set(['IncompleteBody', 'InternalError']);

/** What Ceph (with 403) and MinIO (with 400) answer when a quota is used up. */
const QUOTA_FULL: ReadonlySet<string> = new Set([
  'QuotaExceeded',
  'XMinioAdminBucketQuotaExceeded',
]);

/** Whether an answer says for certain that there is no space. */
export function saysFull(status: number, reason: string): boolean {
  return status === 507 || QUOTA_FULL.has(reason);
}

/** The failure of a put, with what to do if it may be for lack of space. Its code and detail stay. */
export function withSpaceAdvice(error: unknown): unknown {
  if (!(error instanceof HoldfastError)) return error;
  const { code, message, detail } = error;
  const said = (advice: string): HoldfastError =>
    new HoldfastError(code, `${message}; ${advice}`, { cause: error, detail });
  if (code === 'ENOSPC') return said("its disk or the bucket's quota is full: give it more space");
  if (MAYBE_FULL.has(detail['reason']))
    return said("its disk may be full: see that it has space, and if it has, read the store's log");
  return error;
}
