/** What to do about a store's answers, for backups and the cluster's bucket alike. */
import type { HoldfastError } from '@holdfast/protocol';

/** For a store that keeps versions, as Backblaze B2 and all buckets with Object Lock do. */
export const VERSIONS_ADVICE =
  'the bucket keeps versions, so what is deleted takes space until a lifecycle rule expires noncurrent versions';

/** How S3 refuses a request for another region. */
const OTHER_REGION = /^(301 .*|400 (AuthorizationHeaderMalformed)?)$/;
/** How S3 and Azure refuse to read an object that is offline. */
const OFFLINE: readonly unknown[] = ['InvalidObjectState', 'BlobArchived'];

/** The way out of a refusal by the store at a place, if one is known. */
export function refusalAdvice(
  { detail, message }: HoldfastError,
  place: string,
): string | undefined {
  const { status, reason } = detail;
  if (OFFLINE.includes(reason))
    return 'the object is in Glacier or another offline tier: restore it with the tools of the store, and remove the rule that moves objects there';
  if (reason === 'InvalidRequest' && /missing Object ?Lock/i.test(message))
    return "this is a copy of a locked repository, in a bucket without Object Lock: end its lock with 'holdfast backup repo add NAME --replace --lock-days 0'";
  if (status === 401 || status === 403)
    return 'check the credentials, and that they may list, read, write and delete there';
  if (place.startsWith('s3:') && OTHER_REGION.test(`${String(status)} ${String(reason)}`))
    return "check the bucket's region: in its address at AWS, else --s3-region or AWS_REGION";
  return undefined;
}
