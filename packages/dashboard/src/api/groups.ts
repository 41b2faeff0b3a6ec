/** The volumes that are one application, and the snapshots that they have in common. */
import { groupsAmong, straysOf, type VolumeGroup } from '@holdfast/protocol/projects';
import { useQuery } from '@tanstack/react-query';
import type { Shapes } from './client.ts';
import { useLive } from './live.ts';
import { snapshotsNow, volumesNow } from './looks.ts';

/** A group as the page has it. */
export type ShownGroup = VolumeGroup<Shapes['Volume']>;

/** A snapshot that volumes got at one instant. */
export interface GroupSnapshot extends Pick<Shapes['Snapshot'], 'name' | 'createdAt'> {
  readonly volumes: readonly Shapes['Volume'][];
}

/** The groups among the volumes that are ready, each with its volumes by name. */
export function groupsOf(volumes: readonly Shapes['Volume'][] = []): ShownGroup[] {
  const ready = volumes.filter(({ state }) => state === 'ready');
  return groupsAmong(ready.sort((a, b) => (a.name < b.name ? -1 : 1)));
}

/** The group that a volume shares with others, if it does. */
export function groupWith(name: string, volumes?: readonly Shapes['Volume'][]) {
  return groupsOf(volumes).find(
    (group) => group.volumes.length > 1 && group.volumes.some((one) => one.name === name),
  );
}

/** As {@link groupWith}, as it changes. */
export function useGroupWith(name: string): ShownGroup | undefined {
  return groupWith(name, useLive('/v1/volumes').data?.volumes);
}

/** The snapshots of users and schedules that several volumes of a group got at one instant. */
export function useGroupSnapshots({ volumes }: ShownGroup) {
  return useQuery({
    queryKey: ['group-snapshots', volumes.map(({ number }) => number)],
    queryFn: () => Promise.all(volumes.map(({ name }) => snapshotsNow(name))),
    select: (lists): GroupSnapshot[] => {
      const all = volumes.flatMap((volume, index) =>
        (lists[index] ?? [])
          .filter(({ madeBy }) => madeBy === 'user' || madeBy === 'schedule')
          .map(({ name, createdAt }) => ({ name, createdAt, volume })),
      );
      const instants = Map.groupBy(all, ({ name, createdAt }) => `${createdAt} ${name}`);
      return [...instants.values()].flatMap(([first, ...others]) =>
        first !== undefined && (others.length > 0 || volumes.length === 1)
          ? { ...first, volumes: [first, ...others].map(({ volume }) => volume) }
          : [],
      );
    },
    refetchInterval: 10_000,
  });
}

/** The volumes outside a project that may belong to it, by its snapshot. A group that the option `group` has made has none. */
export function useStrays(group: ShownGroup, { name, createdAt }: GroupSnapshot) {
  const members = group.volumes.map(({ number }) => number);
  const timeOf = async (volume: string) =>
    (await snapshotsNow(volume)).find((one) => one.name === name)?.createdAt;
  return useQuery({
    queryKey: ['strays', members, name, createdAt],
    queryFn: async () => {
      if (group.volumes.every(({ policy }) => policy.group !== undefined)) return [];
      const others = (await volumesNow()).filter(
        ({ state, number }) => state === 'ready' && !members.includes(number),
      );
      return (await straysOf(others, createdAt, timeOf)).map(({ number }) => number);
    },
    staleTime: 'static',
    gcTime: 0,
  });
}
