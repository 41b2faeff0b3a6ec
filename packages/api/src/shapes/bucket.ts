/** The cluster's bucket. A peer also checks its stored note of the bucket by this. */
import type { BucketAccess } from '@holdfast/protocol';
import { z } from 'zod';

/** See {@link BucketAccess}. */
export const BUCKET_ACCESS = z.strictObject({
  place: z.string().describe('s3:https://HOST/BUCKET/PREFIX, or azure:CONTAINER:/PREFIX'),
  region: z.string().exactOptional(),
  ca: z.string().exactOptional().describe("PEM of the authority of the store's certificate"),
  pathStyle: z
    .boolean()
    .exactOptional()
    .describe('the bucket stands in the path, not the host name'),
  endpoint: z.string().exactOptional().describe('of the blobs of an account of Azure'),
  credentials: z
    .record(z.string(), z.string())
    .describe('AWS_… or AZURE_…; never answered again; empty: each peer uses its own'),
}) satisfies z.ZodType<BucketAccess>;
