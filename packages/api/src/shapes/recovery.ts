/** What a recovery from a lost majority has found. */
import { z } from 'zod';

const PEERS = z.array(z.object({ number: z.int(), name: z.string() })).readonly();

/** The answer of GET /v1/recovery. */
export const RECOVERY_REPORT = z
  .object({
    stage: z
      .enum(['needed', 'begun', 'finished'])
      .describe('begun: an earlier run has stopped halfway'),
    incarnation: z.int().describe('of the cluster after the recovery'),
    survivors: PEERS,
    lost: PEERS.describe('those that are still to be removed'),
    shards: z
      .array(
        z.object({
          shard: z.int(),
          outcome: z
            .enum(['whole', 'latest', 'outdated', 'lost'])
            .describe(
              'whole: it has a majority; latest: its last changes may be missing; outdated: only a former member has it; lost: no survivor has it',
            ),
          from: z.string().optional().describe('the peer whose log goes on'),
          lastIndex: z.int().optional().describe('of that log'),
          volumes: z.array(z.string()).readonly(),
        }),
      )
      .readonly(),
    partitions: z.object({
      all: z.int(),
      withoutCopy: z
        .int()
        .describe(
          'no survivor is among their first three replicas, or too few for erasure-coded data',
        ),
    }),
  })
  .meta({ id: 'RecoveryReport' });

/** See {@link RECOVERY_REPORT}. */
export type RecoveryReport = z.infer<typeof RECOVERY_REPORT>;
