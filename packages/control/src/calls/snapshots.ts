/** Answers the calls about snapshots. */

import { shownSnapshot } from '@holdfast/api/shapes/snapshot';
import { refuseOwnSnapshotName } from '@holdfast/protocol';
import type { Registry } from '@holdfast/shard/system/registry';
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
): HandlersOf<'snapshots'> {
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
      return { snapshot: await snapshots.create({ name: volume, number }, name, present(how)) };
    },
    rollBack: async ({ volume, number, name, ...how }) => {
      const snapshot = await snapshots.rollBack({ name: volume, number }, name, present(how));
      if (how.byFiller !== true) await clearMark(registry, volume);
      return { snapshot };
    },
    createGroup: async ({ volumes, name }, { signal, isWire }) => {
      if (!isWire) refuseOwnSnapshotName(name);
      return { snapshots: await groups.create(volumes, name, signal) };
    },
    rollBackGroup: async ({ volumes, name, force }) => {
      const kept = await groups.rollBack(volumes, name, force);
      for (const { volume } of volumes) await clearMark(registry, volume);
      return { snapshots: kept };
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
