/** Routes of the admin API for the cluster's bucket. Its credentials are never answered. */
import { z } from 'zod';
import { BUCKET_ACCESS } from '../../bucket/bucket-note.ts';
import type { BucketSettings } from '../../bucket/bucket-settings.ts';
import type { Api } from './api.ts';
import { answers, NO_QUERY, NOTHING } from './schemas.ts';

const BUCKET = z.object({
  place: z.string(),
  credentialNames: z.array(z.string()).readonly().describe('empty: each peer uses its own'),
});

/** Adds the routes under /v1/bucket. */
export function addBucket(api: Api, { bucket }: { readonly bucket: BucketSettings }): void {
  const about = { tags: ['cluster'], querystring: NO_QUERY };
  const config = { roles: ['node', 'admin'] as const };
  const show = {
    ...about,
    summary: 'Where cold data is archived',
    response: answers(z.object({ bucket: BUCKET.optional() }).describe('empty without a bucket')),
  };
  api.get('/v1/bucket', { schema: show, config }, async () => ({ bucket: await bucket.show() }));
  const set = {
    ...about,
    summary: 'Try a bucket, and set it in place of any other',
    body: BUCKET_ACCESS,
    response: answers(z.object({ bucket: BUCKET })),
  };
  api.post('/v1/bucket', { schema: set, config }, async ({ body }) => ({
    bucket: await bucket.set(body),
  }));
  const claim = {
    ...about,
    summary: 'After a recovery, give up the objects that only the lost hosts know',
    response: answers(NOTHING),
  };
  api.post('/v1/bucket/claim', { schema: claim, config }, async () => {
    await bucket.claim();
    return {};
  });
  const remove = {
    ...about,
    summary: 'Remove the bucket, if no data lies only there',
    response: answers(NOTHING),
  };
  api.delete('/v1/bucket', { schema: remove, config }, async () => {
    await bucket.remove();
    return {};
  });
}
