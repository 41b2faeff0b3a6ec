/** What takes the disks. */
import { z } from 'zod';
import { COUNT, NAMES } from './fields.ts';
import { CONVERSION } from './peer.ts';
import type { Received } from './received.ts';

const DIVIDED_FIELDS = {
  totalBytes: COUNT.describe('the sum of the parts'),
  parts: z
    .object({
      files: COUNT.describe('one copy of the files as they are now'),
      snapshots: COUNT.describe('one copy of what only snapshots show'),
      trash: COUNT.describe('one copy of removed volumes'),
      copies: COUNT.describe('all further copies, and parity'),
      overwritten: COUNT.describe('one copy of the unused parts of chunks that are in use'),
      freed: COUNT.describe('deleted chunks, kept for a day or until they are compacted'),
      metadata: COUNT.describe(
        'logs, state and indexes, with small writes that are not packed yet',
      ),
      reserve: COUNT.describe('unused, but kept free or beyond --capacity'),
      other: COUNT.describe('other files on the same disk'),
      unexplained: COUNT.describe(
        'chunks that no volume accounts for, such as those written just now',
      ),
      free: COUNT.describe('free for data'),
    })
    .describe('bytes')
    .meta({ id: 'SpaceParts' }),
};

const DIVIDED = z.object(DIVIDED_FIELDS).meta({ id: 'DividedSpace' });

const TIER_FIELDS = {
  ssd: COUNT.describe('bytes that all copies take on SSDs'),
  hdd: COUNT.describe('likewise on HDDs'),
  saved: COUNT.describe('bytes that they would take more without compression'),
  coded: COUNT.describe('likewise without erasure coding'),
  archived: COUNT.describe(
    'bytes that they would take more without the bucket, which keeps one copy',
  ),
};

/** Where a volume's bytes lie. */
export const VOLUME_TIERS = z.object({
  ...TIER_FIELDS,
  uncounted: NAMES.describe('hosts that do not answer, or are still counting'),
});

/** Of the cluster, of each host and of each volume. */
export const SPACE = z
  .object({
    ...DIVIDED_FIELDS,
    tiers: z.object(TIER_FIELDS).meta({ id: 'TierBytes' }),
    conversion: CONVERSION.optional(),
    hosts: z
      .array(
        z.object({
          number: z.int(),
          name: z.string(),
          zone: z.string(),
          space: DIVIDED.optional().describe(
            "its disk, with its chunks divided in the cluster's proportions; absent if it does not answer",
          ),
        }),
      )
      .readonly(),
    volumes: z
      .array(
        z.object({
          number: z.int(),
          name: z.string(),
          state: z.enum(['creating', 'ready', 'trashed', 'removing']),
          copies: COUNT,
          space: DIVIDED.optional().describe(
            'what its chunks take on the hosts that answer, before compression; absent until they are counted',
          ),
        }),
      )
      .readonly(),
    countedAt: z.string().optional().describe('ISO 8601: when the oldest count of chunks began'),
  })
  .describe('the disks of all hosts that answer')
  .meta({ id: 'Space' });

/** See {@link SPACE}. */
export type ShownSpace = Received<z.output<typeof SPACE>>;
