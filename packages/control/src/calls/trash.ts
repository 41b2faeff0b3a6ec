/** Answers the calls about removed volumes. */
import { HoldfastError, levelOf, type VolumeNumber, type VolumeRecord } from '@holdfast/protocol';
import type { MapCache } from '@holdfast/shard/system/map-cache';
import type { Registry } from '@holdfast/shard/system/registry';
import { volumePage } from '../volumes/volume-pages.ts';
import type { VolumeLifecycle } from '../volumes/volumes.ts';
import type { HandlersOf } from './handlers.ts';

/** What {@link trashHandlers} works with. */
export interface TrashCallParts {
  readonly map: Pick<MapCache, 'current'>;
  readonly registry: Pick<Registry, 'view' | 'viewHere'>;
  readonly volumes: Pick<VolumeLifecycle, 'restore' | 'deleteTrashed'>;
}

/** See TRASH_CALLS. */
export function trashHandlers({ map, registry, volumes }: TrashCallParts): HandlersOf<'trash'> {
  const all = async () => (await registry.view({ view: 'trash' })).volumes;
  const nameOf = async (volume: VolumeNumber): Promise<string | undefined> =>
    (await all()).find(({ number }) => number === volume)?.name;
  return {
    records: async ({ after }) =>
      volumePage((await registry.viewHere({ view: 'trash' })).volumes, after),
    list: async () => {
      const [trashed, { volumes: present }] = await Promise.all([
        all(),
        registry.view({ view: 'volumes' }),
      ]);
      const keeping = levelOf(map.current) < 4 ? [...present, ...trashed] : [];
      const clones = Map.groupBy(keeping, ({ from }) => from?.volume);
      return { volumes: trashed.map((one) => shown(one, clones.get(one.number))) };
    },
    restore: async ({ number, name, since }) => ({
      volume: await volumes.restore(number, name ?? (await nameOf(number)) ?? '', { since }),
    }),
    delete: async ({ number, since }) => {
      const name = (await nameOf(number)) ?? String(number);
      await volumes.deleteTrashed(number, { since });
      return { name };
    },
  };
}

function shown(
  { number, name, createdAt, trash, from }: VolumeRecord,
  clones?: readonly VolumeRecord[],
) {
  if (trash === undefined) throw new HoldfastError('INTERNAL', 'a volume that was never removed');
  const { revision: _, ...times } = trash;
  return {
    number,
    name,
    createdAt,
    ...times,
    ...(from && { cloneOf: from.volume }),
    ...(clones && { clones: clones.length }),
  };
}
