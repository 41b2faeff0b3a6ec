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
    body: BUCKET_ACCESS.extend({
      force: z.boolean().default(false).describe('also if it lacks archived data'),
    }),
    response: answers(
      z.object({
        bucket: BUCKET,
        keepsVersions: z
          .boolean()
          .describe('deleted objects take space until a rule of the bucket expires them'),
      }),
    ),
  };
  api.post('/v1/bucket', { schema: set, config }, async ({ body: { force, ...access } }) =>
    bucket.set(access, { force }),
  );
  const claim = {
    ...about,
    summary: 'Give up the objects that only a copy of the cluster, or lost hosts, may need',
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
