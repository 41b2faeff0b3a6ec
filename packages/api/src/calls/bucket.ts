/** Calls about the cluster's bucket. */
import { z } from 'zod';
import { ADMINS, call } from '../call.ts';
import { BUCKET_ACCESS } from '../shapes/bucket.ts';
import { flag, NAMES, NOTHING } from '../shapes/fields.ts';

const BUCKET = z.object({
  place: z.string(),
  credentialNames: NAMES.describe('empty: each peer uses its own'),
});

/** Its credentials are never answered. */
export const BUCKET_CALLS = {
  get: call({
    summary: 'Where cold data is archived',
    request: {},
    answer: z.object({ bucket: BUCKET.optional() }).describe('empty without a bucket'),
    roles: ADMINS,
    http: { route: 'GET /v1/bucket' },
  }),
  set: call({
    summary: 'Try a bucket, and set it in place of any other',
    request: { ...BUCKET_ACCESS.shape, force: flag('also if it lacks archived data') },
    answer: z.object({
      bucket: BUCKET,
      keepsVersions: z
        .boolean()
        .describe('deleted objects take space until a rule of the bucket expires them'),
    }),
    roles: ADMINS,
    event: ({ answer }) => ({
      kind: 'bucket.set',
      did: `set the bucket to ${answer.bucket.place}`,
    }),
    http: { route: 'POST /v1/bucket' },
  }),
  claim: call({
    summary: 'Give up the objects that only a copy of the cluster, or lost hosts, may need',
    request: {},
    answer: NOTHING,
    roles: ADMINS,
    event: () => ({ kind: 'bucket.claimed', did: 'claimed the bucket' }),
    http: { route: 'POST /v1/bucket/claim' },
  }),
  remove: call({
    summary: 'Remove the bucket, if no data lies only there',
    request: {},
    answer: NOTHING,
    roles: ADMINS,
    event: () => ({ kind: 'bucket.removed', did: 'removed the bucket' }),
    http: { route: 'DELETE /v1/bucket' },
  }),
};
