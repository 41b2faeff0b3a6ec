import { queryOptions, useQuery } from '@tanstack/react-query';
import { api, ask, queries } from './client.ts';

/** The repositories that the cluster knows by name. */
export function useRepositories() {
  return useQuery({
    queryKey: ['repositories'],
    queryFn: () => ask(api.GET('/v1/repositories')),
    refetchInterval: 30_000,
  });
}

/** The schedules of backups that hold for all volumes of a pattern. */
export function useDefaultSchedules() {
  return useQuery({
    queryKey: ['default-schedules'],
    queryFn: () => ask(api.GET('/v1/default-schedules')),
    select: ({ defaults }) => defaults.filter(({ kind }) => kind === 'backup'),
    refetchInterval: 30_000,
  });
}

/** The backups in a repository. A listing reads from the store, so it is made again only when `newest` is another. */
export function backupsIn(name: string, newest: string | undefined) {
  const list = () =>
    ask(api.GET('/ui/repositories/{name}/backups', { params: { path: { name } } }));
  return queryOptions({
    queryKey: ['backups', name, newest],
    queryFn: list,
    // The earlier rows stay meanwhile, so that the list does not flash.
    placeholderData: () =>
      queries
        .getQueriesData<Awaited<ReturnType<typeof list>>>({ queryKey: ['backups', name] })
        .findLast(([, listing]) => listing !== undefined)?.[1],
    staleTime: 60_000,
  });
}
