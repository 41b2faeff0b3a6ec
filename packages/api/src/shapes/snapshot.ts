/** Snapshots as the admin API shows them. */
import {
  BACKUP_SNAPSHOTS,
  MIRROR_SNAPSHOTS,
  OUTAGE_SNAPSHOTS,
  RECEIVE_SNAPSHOTS,
  type Snapshot,
} from '@holdfast/protocol';
import { expiryOf, scheduledTime } from '@holdfast/schedule';
import { z } from 'zod';
import { COUNT } from './fields.ts';

const FIELDS = {
  name: z.string(),
  generation: z.int().describe('its number in the volume, growing, never used again'),
  createdAt: z.string().describe('ISO 8601'),
  madeBy: z
    .enum(['user', 'schedule', 'backup', 'receive', 'mirror', 'outage'])
    .describe(
      "a schedule's go by its rule of what to keep, a backup's with the next good one, one of a receive with its end, a mirror's with its next round, an outage's when all data has two copies again",
    ),
  expiresAt: z
    .string()
    .optional()
    .describe(
      'ISO 8601: when a snapshot from before a rollback or restore is removed, at the latest',
    ),
  isKept: z.literal(true).optional().describe('a user has asked that it stays'),
  clones: COUNT.describe('volumes that read their unchanged files through it'),
  usedBytes: COUNT.describe('what the volume used then'),
  usedInodes: COUNT,
  origin: z
    .string()
    .optional()
    .describe('of one that was received: cluster, volume and generation of where it was taken'),
};

/** One snapshot. */
export const SNAPSHOT = z.object(FIELDS).meta({ id: 'Snapshot' });

/** One snapshot, with what removing it would give back. */
export const MEASURED = z
  .object({
    ...FIELDS,
    chunkBytes: COUNT.describe('of chunks that only it shows: what removing it gives back, a copy'),
    inlineBytes: COUNT.describe('in the metadata, likewise'),
    isSettled: z
      .boolean()
      .describe('false: what came free lately is not gone through yet, and it may be more'),
  })
  .meta({ id: 'MeasuredSnapshot' });

/** Who has taken a snapshot, by its name. */
export function makerOf(name: string): z.infer<typeof SNAPSHOT>['madeBy'] {
  if (name.startsWith(BACKUP_SNAPSHOTS)) return 'backup';
  if (name.startsWith(RECEIVE_SNAPSHOTS)) return 'receive';
  if (name.startsWith(MIRROR_SNAPSHOTS)) return 'mirror';
  if (name.startsWith(OUTAGE_SNAPSHOTS)) return 'outage';
  return scheduledTime(name) === undefined ? 'user' : 'schedule';
}

/** What the API shows of a snapshot. */
export function shownSnapshot<T extends Snapshot>(snapshot: T) {
  const { timeNs, ...facts } = snapshot;
  const expiresAt = expiryOf(snapshot);
  return {
    ...facts,
    ...(expiresAt !== undefined && { expiresAt }),
    createdAt: new Date(Number(timeNs / 1_000_000n)).toISOString(),
    madeBy: makerOf(facts.name),
  };
}
