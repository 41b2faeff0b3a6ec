/** Answers the calls about snapshots. */

import { shownSnapshot } from '@holdfast/api/shapes/snapshot';
import { refuseOwnSnapshotName, type Snapshot, type VolumeNumber } from '@holdfast/protocol';
import { safetyTermsOf } from '@holdfast/schedule';
import type { Registry } from '@holdfast/shard/system/registry';
import type { SnapshotExpiry } from '../jobs/snapshot-expiry.ts';
import { refuseNeededRound } from '../mirrors/rounds.ts';
import type { VolumeGroups } from '../volumes/groups.ts';
import { clearMark } from '../volumes/incomplete.ts';
import type { VolumeSnapshots } from '../volumes/snapshots.ts';
import { type HandlersOf, present } from './handlers.ts';

/** See SNAPSHOT_CALLS. */
export function snapshotHandlers(
  snapshots: VolumeSnapshots,
  groups: VolumeGroups,
  registry: Pick<Registry, 'view' | 'execute'>,
  expiry: Pick<SnapshotExpiry, 'thin'>,
): HandlersOf<'snapshots'> {
  const thinAfter = async (
    taken: Snapshot | undefined,
    members: readonly { readonly volume: string; readonly number?: VolumeNumber | undefined }[],
  ): Promise<void> => {
    if (taken === undefined || safetyTermsOf(taken) === undefined) return;
    await expiry.thin(members.map(({ volume, number }) => ({ name: volume, number })));
  };
  return {
    since: ({ volume, number }) => snapshots.since({ name: volume, number }),
    list: async ({ volume, number }) => ({
      snapshots: await snapshots.list({ name: volume, number }),
    }),
    measure: async ({ volume, number, name }) => ({
      snapshot: await snapshots.measure({ name: volume, number }, name),
    }),
    measurePage: async ({ volume, after }) => {
      const page = await snapshots.measureAfter(volume, after);
      return { ...page, snapshots: page.snapshots.map(shownSnapshot) };
    },
    // Over the framed protocol come Holdfast's own jobs, which never pass on a name that a user has chosen.
    create: async ({ volume, number, name, ...how }, { isWire }) => {
      if (!isWire) refuseOwnSnapshotName(name);
      const snapshot = await snapshots.create({ name: volume, number }, name, present(how));
      await thinAfter(snapshot, [{ volume, number }]);
      return { snapshot };
    },
    rollBack: async ({ volume, number, name, ...how }) => {
      const snapshot = await snapshots.rollBack({ name: volume, number }, name, present(how));
      if (how.byFiller !== true) await clearMark(registry, volume);
      await thinAfter(snapshot, [{ volume, number }]);
      return { snapshot };
    },
    createGroup: async ({ volumes, name }, { signal, isWire }) => {
      if (!isWire) refuseOwnSnapshotName(name);
      const taken = await groups.create(volumes, name, signal);
      await thinAfter(taken[0], volumes);
      return { snapshots: taken };
    },
    rollBackGroup: async ({ volumes, name, force }) => {
      const kept = await groups.rollBack(volumes, name, force);
      for (const { volume } of volumes) await clearMark(registry, volume);
      await thinAfter(kept[0], volumes);
      return { snapshots: kept };
    },
    keep: async ({ volume, number, name }) => {
      await refuseNeededRound(registry, volume, name);
      return { snapshot: shownSnapshot(await snapshots.keep({ name: volume, number }, name)) };
    },
    remove: async ({ volume, number, name, generation, since }) => {
      const meant = { name: volume, number };
      await refuseNeededRound(registry, volume, name);
      if (generation === undefined) return { snapshot: await snapshots.remove(meant, name, since) };
      await snapshots.removeListed(meant, { name, generation });
      return {};
    },
  };
}
