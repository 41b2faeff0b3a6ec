/** Answers the calls that list, make, change, check and remove volumes. */
import {
  type CheckedVolume,
  type ClusterMap,
  checkVolumeName,
  type FsckProgress,
  type FsckRequest,
  HoldfastError,
  levelOf,
  tokenOfSerial,
} from '@holdfast/protocol';
import type { FsckObserver } from '@holdfast/repair';
import { withDeadline } from '@holdfast/runtime';
import type { QueryShard } from '@holdfast/shard/calls/shard-calls';
import type { MapCache } from '@holdfast/shard/system/map-cache';
import type { Registry } from '@holdfast/shard/system/registry';
import { type PeerDataSpace, withSpaceLow } from '../jobs/trash-space.ts';
import { refuseOptionOfPrimary } from '../mirrors/copy-options.ts';
import type { SpaceSurvey } from '../space/space-survey.ts';
import { updateInForce } from '../volumes/copies-in-force.ts';
import { renameVolume } from '../volumes/renaming.ts';
import type { VolumeSnapshots } from '../volumes/snapshots.ts';
import { volumePage } from '../volumes/volume-pages.ts';
import type { VolumeLifecycle } from '../volumes/volumes.ts';
import {
  type ApiCaller,
  checkActsFor,
  type HandlersOf,
  noSuchVolume,
  present,
} from './handlers.ts';

/** Milliseconds for finding out whether a volume is complete. It would wait for the lease of a silent host that has a delegation. */
const COMPLETENESS_MS = 5_000;
/** Milliseconds between two lines of a check's progress. */
const PROGRESS_MS = 2_000;

/** What {@link volumeHandlers} works with. */
export interface VolumeCallParts {
  readonly registry: Pick<Registry, 'view' | 'viewHere'>;
  readonly map: Pick<MapCache, 'current'>;
  readonly volumes: VolumeLifecycle;
  readonly snapshots: Pick<VolumeSnapshots, 'whyIncompleteByName' | 'refuseIncomplete'>;
  readonly space: Pick<SpaceSurvey, 'list' | 'withUsage' | 'tiers'>;
  /** Of the peers that answer, and are not drained. */
  readonly spaces: () => Promise<readonly PeerDataSpace[]>;
  readonly queryShard: QueryShard;
  /** See `fsck` of packages/repair. */
  readonly fsck: (request: FsckRequest, observer: FsckObserver) => AsyncIterable<CheckedVolume>;
}

type Handlers = HandlersOf<'volumes'>;
type Change = 'create' | 'update' | 'rename' | 'remove';

/** See VOLUME_CALLS. */
export function volumeHandlers(parts: VolumeCallParts): Handlers {
  const { registry, snapshots, space, queryShard } = parts;
  return {
    ...changeHandlers(parts),
    revision: () => registry.view({ view: 'revision' }),
    records: async ({ after }) =>
      volumePage((await registry.viewHere({ view: 'volumes' })).volumes, after),
    record: ({ name }) => registry.viewHere({ view: 'volume', name }),
    list: async () => {
      const listing = await space.list();
      return { ...listing, volumes: await space.withUsage(listing.volumes) };
    },
    get: async ({ name }) => {
      const { volume } = await registry.view({ view: 'volume', name });
      if (volume === undefined) throw noSuchVolume(name, await trashHint(registry, name));
      const [used = volume] = await space.withUsage([volume]);
      return { volume: used };
    },
    tiers: async ({ name }) => {
      const volume = (await space.list()).volumes.find((one) => one.name === name);
      if (volume === undefined) throw noSuchVolume(name);
      return space.tiers.of(volume);
    },
    completeness: async ({ name }) => ({
      incomplete: await withDeadline(`volume '${name}'`, COMPLETENESS_MS, () =>
        snapshots.whyIncompleteByName(name),
      ),
    }),
    sharedMemory: async ({ name }) => {
      const { volume } = await registry.view({ view: 'volume', name });
      if (volume?.state !== 'ready') throw noSuchVolume(name);
      return queryShard(volume.shard, volume.number, { view: 'shared-memory' });
    },
    fsck: fsckHandler(parts),
  };
}

function changeHandlers(parts: VolumeCallParts): Pick<Handlers, Change> {
  const { registry, map, volumes, spaces } = parts;
  return {
    create: async ({ name, policy, ...beginning }, { caller }) => {
      // The host that is named copies its local volume by itself, whoever has asked.
      const importer = beginning.restore?.source.host;
      if (importer !== undefined) checkActsFor(caller, importer, 'import the volume there');
      // Before it costs a log entry.
      const wrong = checkVolumeName(name);
      if (wrong !== undefined)
        throw new HoldfastError(name.length > 255 ? 'ENAMETOOLONG' : 'EINVAL', wrong);
      const token = chargedToken(caller, map.current);
      return { volume: await volumes.create(name, present(policy), { ...beginning, token }) };
    },
    update: async ({ name, policy, since }) => {
      await refuseOptionOfPrimary(registry, name, present(policy));
      return { volume: await updateInForce(volumes, name, present(policy), { since }) };
    },
    rename: async ({ volume: from, name: to, force, since }) => ({
      volume: await renameVolume(parts, { from, to, force, since }),
    }),
    remove: async ({ name, number, force, ...how }, { isWire }) => {
      const removed = await volumes.remove({ name, number }, force, how);
      // Mounts and drivers have nobody to tell. And it is removed, whether or not the peers tell their space.
      return isWire ? removed : withSpaceLow(removed, await spaces().catch(() => []));
    },
  };
}

function fsckHandler({ fsck }: VolumeCallParts): Handlers['fsck'] {
  return async (request, { send, signal }) => {
    let latest: FsckProgress | undefined;
    const onProgress = (progress: FsckProgress): void => {
      if (progress.position !== latest?.position) send?.({ progress });
      latest = progress;
    };
    const timer = setInterval(() => latest && send?.({ progress: latest }), PROGRESS_MS);
    try {
      for await (const checked of fsck(request, { onProgress, signal })) send?.({ checked });
      return { end: true };
    } finally {
      clearInterval(timer);
    }
  };
}

/** The id of the token for which a caller's new volumes count: only a restricted one, and only from feature level 3 on. */
function chargedToken(
  { rights, serial }: ApiCaller,
  map: ClusterMap | undefined,
): string | undefined {
  const isCounted = rights !== undefined && serial !== undefined && levelOf(map) >= 3;
  return isCounted ? tokenOfSerial(serial) : undefined;
}

async function trashHint(registry: VolumeCallParts['registry'], name: string): Promise<string> {
  const { volumes } = await registry.view({ view: 'trash' });
  return volumes.some((removed) => removed.name === name)
    ? `; a removed one is in the trash: 'holdfast trash restore ${name}' brings it back`
    : '';
}
