/** What would happen if some hosts died now. */
import { z } from 'zod';
import { COUNT, NAMES } from './fields.ts';
import type { Received } from './received.ts';

/** From the best to the worst. A volume gets the worst that is true of it. */
export const FATES = [
  'safe',
  'fewer-copies',
  'stops-writing',
  'unreadable-data',
  'stands-still',
] as const;

const FATE = z
  .object({
    name: z.string(),
    fate: z.enum(FATES).describe('the worst that is true of it'),
    why: z.string(),
    copies: COUNT.describe('that its data has while all hosts run'),
    copiesLeft: COUNT.describe('the fewest that some of its data is sure to have'),
    unreadableShare: z.number().describe('of its data that may have no copy left, 0 to 1'),
    canWrite: z.boolean(),
    heals: z.boolean().describe('whether it has all its copies in the end, without those hosts'),
    attachedTo: NAMES.describe('hosts whose engine has it mounted'),
    containers: z
      .array(z.object({ name: z.string(), host: z.string(), service: z.string().optional() }))
      .readonly()
      .describe('that use it now, on hosts that report'),
    services: NAMES.describe('of Swarm, whose tasks those containers are'),
  })
  .meta({ id: 'VolumeFate' });

/** The fate of each volume, and whether the cluster would heal. */
export const FORECAST = z
  .object({
    without: NAMES.describe('the hosts that were asked about'),
    alreadyAway: NAMES.describe('other hosts that do not answer now, and count as gone too'),
    keepsWorking: z.boolean().describe('whether every volume can still be read and written'),
    stoppedShards: z.array(COUNT).readonly(),
    volumes: z.array(FATE).readonly().describe('the worst first'),
    healing: z.object({
      heals: z.boolean().describe('whether all copies are made again without those hosts'),
      message: z.string(),
      bytes: COUNT.optional().describe('to be copied, roughly'),
      startsInMs: COUNT.optional().describe('from the loss of the hosts'),
      endsInMs: COUNT.optional().describe('likewise, at the earliest'),
    }),
  })
  .meta({ id: 'Forecast' });

/** See {@link FORECAST}. */
export type ShownForecast = Received<z.output<typeof FORECAST>>;

const RECOVERY_POINT = z
  .object({
    at: z.string().describe('the moment whose content it has, in ISO 8601'),
    kind: z
      .enum(['backup', 'standby', 'primary'])
      .describe('primary: this cluster is its standby, so nothing is lost'),
    where: z.string().describe('the name of the mirror or the repository, or else its place'),
    doubt: z.string().optional().describe('why it may not help'),
  })
  .describe(
    'the newest copy outside the cluster, or an older one that is in less doubt. Absent: the whole volume would be lost',
  );

const FIRE_LEVEL = z
  .enum(['error', 'warning', 'ok', 'none'])
  .describe('error: lost permanently; warning: its recovery is at risk; none: it needs no backup');

const FIRE_LOSS = z
  .object({
    name: z.string(),
    usedBytes: COUNT.optional(),
    isOptedOut: z.boolean().describe('somebody has said that it needs no backup'),
    level: FIRE_LEVEL,
    loses: z.string().describe("'nothing', 'everything', or a time span that is rounded up"),
    lostMs: COUNT.optional().describe(
      "of changes at most, by the cluster's clock; 0 if it is unchanged, absent without a copy",
    ),
    recoveryPoint: RECOVERY_POINT.optional(),
    missing: z.array(z.string()).readonly().optional().describe('why newer backups do not count'),
  })
  .meta({ id: 'FireLoss' });

/** What each volume would lose with all hosts of the cluster. */
export const FIRE = z
  .object({
    level: FIRE_LEVEL,
    summary: z.string(),
    notes: z.array(z.string()).readonly().describe('the doubts and missing backups of all volumes'),
    volumes: z.array(FIRE_LOSS).readonly().describe('the worst first'),
  })
  .meta({ id: 'Fire' });

/** See {@link FIRE}. */
export type ShownFire = Received<z.output<typeof FIRE>>;
