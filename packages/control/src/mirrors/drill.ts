/** Clones a standby's copies, so that an application can be tried on them. */
import { checkVolumeName, HoldfastError } from '@holdfast/protocol';
import type { Registry } from '@holdfast/shard/system/registry';
import type { VolumeLifecycle } from '../volumes/volumes.ts';
import type { MirrorRecords } from './mirror-records.ts';
import { mirrorStatus } from './mirror-status.ts';

/** What {@link drill} works with. */
export interface DrillParts {
  readonly registry: Pick<Registry, 'view'>;
  readonly volumes: Pick<VolumeLifecycle, 'create' | 'remove'>;
  readonly records: Pick<MirrorRecords, 'get'>;
}

interface Clone {
  readonly name: string;
  /** VOLUME@SNAPSHOT */
  readonly from: string;
}

/**
 * Makes a clone of the last whole round for each volume, all or none, also if the caller goes meanwhile. `at`: ISO 8601, the
 * instant that they show. Throws NOT_FOUND, CONFLICT, EEXIST, BAD_REQUEST for a suffix that gives no name, and outages.
 */
export async function drill(
  parts: DrillParts,
  { name, suffix }: { readonly name: string; readonly suffix: string },
  signal: AbortSignal,
): Promise<{ readonly volumes: string[]; readonly at: string }> {
  for (;;) {
    const { snapshot, at, volumes } = await wholeRound(parts, name);
    const clones = volumes.map((one) => ({ name: `${one}${suffix}`, from: `${one}@${snapshot}` }));
    for (const clone of clones) await checkFree(parts, clone.name);
    try {
      await cloneAll(parts, clones);
      return { volumes: clones.map((clone) => clone.name), at };
    } catch (error) {
      // A round that has ended meanwhile has removed the snapshot.
      const isOvertaken = (await parts.records.get(name)).synced?.snapshot !== snapshot;
      if (!isOvertaken || signal.aborted) throw error;
    }
  }
}

async function wholeRound({ records }: DrillParts, name: string) {
  const mirror = await records.get(name);
  if (mirror.role !== 'standby')
    throw new HoldfastError(
      'CONFLICT',
      `this cluster is not the standby of '${name}'; run this on the other one`,
    );
  if (mirror.synced !== undefined && mirrorStatus(mirror).lagMs !== undefined) return mirror.synced;
  throw new HoldfastError('CONFLICT', `'${name}' has no whole copy yet; see 'holdfast mirror ls'`);
}

async function checkFree({ registry }: DrillParts, name: string): Promise<void> {
  const wrong = checkVolumeName(name);
  if (wrong !== undefined)
    throw new HoldfastError('BAD_REQUEST', `choose another suffix: ${wrong}`);
  if ((await registry.view({ view: 'volume', name })).volume === undefined) return;
  throw new HoldfastError(
    'EEXIST',
    `there is a volume '${name}' already; remove it, or choose another suffix`,
  );
}

/** All at once, since the next round may end within a second. */
async function cloneAll({ volumes }: DrillParts, clones: readonly Clone[]): Promise<void> {
  const outcomes = await Promise.allSettled(
    clones.map(({ name, from }) => volumes.create(name, {}, { from })),
  );
  const failed = outcomes.find((one) => one.status === 'rejected');
  if (failed === undefined) return;
  for (const one of outcomes)
    if (one.status === 'fulfilled')
      await volumes.remove({ name: one.value.name, number: one.value.number }, true);
  throw failed.reason;
}
