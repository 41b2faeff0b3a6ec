/** Answers the calls about the cluster's bucket. */
import type { BucketSettings } from '@holdfast/cold-tier/bucket-settings';
import type { HandlersOf } from './handlers.ts';

/** See BUCKET_CALLS. */
export function bucketHandlers(bucket: BucketSettings): HandlersOf<'bucket'> {
  return {
    get: async () => ({ bucket: await bucket.show() }),
    set: ({ force, ...access }) => bucket.set(access, { force }),
    claim: async () => {
      await bucket.claim();
      return {};
    },
    remove: async () => {
      await bucket.remove();
      return {};
    },
  };
}
