/** Mirrors as the admin API shows them, and what their two clusters tell each other. */
import { MIRROR_ROLES, MIRROR_SNAPSHOTS } from '@holdfast/protocol';
import { z } from 'zod';
import { COUNT } from './fields.ts';
import type { Received } from './received.ts';

const ROLE = z
  .enum(MIRROR_ROLES)
  .describe(
    'only a primary can be written; a demoted one hands over, and a promoting one takes over',
  );

/** One mirror, without its secrets. */
export const MIRROR = z
  .object({
    name: z.string(),
    role: ROLE,
    volumes: z
      .array(
        z.object({
          volume: z.string(),
          syncedAt: z
            .string()
            .optional()
            .describe('ISO 8601: the newest state that the standby has whole; absent: it has none'),
          unmetOptions: z
            .array(z.string())
            .readonly()
            .optional()
            .describe(
              "on a standby: the primary's options that a promoted copy would lack, and why",
            ),
        }),
      )
      .readonly(),
    snapshot: z.string().optional().describe('that shows this state in each of those volumes'),
    lagMs: COUNT.optional().describe('the age of that state; absent until all volumes have one'),
    intervalMs: COUNT.describe('from one round to the next'),
    bytesPerSecond: COUNT.describe('that the standby fetches at most; 0: no limit'),
    partner: z
      .object({ clusterId: z.string(), role: ROLE })
      .optional()
      .describe('the other cluster as it was last heard; absent until it has joined'),
    isBehind: z.boolean().describe('the lag is far longer than the interval'),
    isSplitBrain: z.boolean().describe('both clusters have been writable since the last round'),
    isAlone: z
      .boolean()
      .optional()
      .describe('it was promoted by force, and has not heard the other since'),
    problem: z.string().optional().describe('why the work fails, here or on the standby'),
  })
  .meta({ id: 'Mirror' });

/** See {@link MIRROR}. */
export type MirrorStatus = Received<z.output<typeof MIRROR>>;

/** Characters of a problem that are kept. */
export const PROBLEM_MAX = 1_000;

/** The other cluster is not trusted: its words reach terminals, and its names reach commands. */
const LINE = z.string().regex(/^[^\p{Cc}\p{Bidi_Control}]*$/u);
const NAME = z.string().regex(/^[a-zA-Z0-9][\w.-]{0,254}$/);
const VOLUMES = z.array(NAME).max(1_024).readonly();
const ADDRESSES = z.array(LINE.max(300)).max(64).readonly();

/** See MirrorPace. */
export const PACE = {
  intervalMs: z.int().min(1_000).max(86_400_000),
  bytesPerSecond: COUNT,
};

/** See MirrorRound. */
export const ROUND = z.object({
  snapshot: NAME,
  at: z.iso.datetime(),
  volumes: VOLUMES,
  isFinal: z.boolean().exactOptional(),
});

/** See MirrorSide. */
export const SIDE = z.object({
  clusterId: z.string().regex(/^[0-9a-f]{32}$/),
  role: ROLE,
  problem: LINE.max(PROBLEM_MAX),
});

/** See MirrorInvitation. */
export const INVITATION = z.object({ token: LINE.max(1_000), addresses: ADDRESSES });

/** See MirrorAccess. */
export const ACCESS = z.object({ files: z.record(NAME, z.string()), addresses: ADDRESSES });

/** What a cluster answers its partner. */
export const MIRROR_NEWS = z.object({
  side: SIDE,
  synced: ROUND.optional(),
  ...PACE,
  /** For a standby: the round to fetch, unless it has that one. Under another name it could pass for the standby's own snapshot. */
  round: ROUND.extend({ snapshot: NAME.startsWith(MIRROR_SNAPSHOTS) }).optional(),
});

/** What a cluster needs to join a mirror. */
export const MIRROR_TERMS = z.object({
  name: NAME,
  id: z.string().regex(/^[0-9a-f]{8}$/),
  volumes: VOLUMES,
  side: SIDE,
  ...PACE,
});
