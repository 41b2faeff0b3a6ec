/** Fields and answers that many calls have. */
import type { PeerNumber, ShardId, VolumeNumber } from '@holdfast/protocol';
import { z } from 'zod';

/** A whole number from 0 on. */
export const COUNT = z.int().min(0);
/** The number of a peer. */
export const PEER_NUMBER = branded<PeerNumber>(z.int().min(1));
/** The number of a shard. */
export const SHARD_NUMBER = branded<ShardId>(COUNT);
/** The number of a volume. It is never used again. */
export const VOLUME_NUMBER = branded<VolumeNumber>(z.int());
/** A list of names. */
export const NAMES = z.array(z.string()).readonly();

function branded<Brand extends number>(schema: z.ZodInt): z.ZodType<Brand, number> {
  return schema as unknown as z.ZodType<Brand, number>;
}

/** A flag that is off by default. */
export function flag(meaning: string): z.ZodDefault<z.ZodBoolean> {
  return z.boolean().default(false).describe(meaning);
}

/** The field `since` of what makes, changes, releases, removes or brings back a volume. */
export const SINCE_REVISION = COUNT.optional().describe(
  'the revision from GET /v1/turn: should this call be held up, it undoes nothing that was done since',
);

/** Of a success that has nothing to say. */
export const NOTHING = z.strictObject({}).meta({ id: 'Nothing' });

/** Of every answer that is no success. */
export const FAILURE = z
  .object({
    code: z.string().describe('stable; see docs/reference/errors.md'),
    message: z.string().describe('for people; may change'),
    detail: z.record(z.string(), z.unknown()).describe('facts for programs'),
  })
  .meta({ id: 'Failure' });
