import { queryOptions } from '@tanstack/react-query';
import { api, ask } from './client.ts';

/** The backups in a repository. A listing reads from the store, so it is made again only when `newest` is another. */
export function backupsIn(name: string, newest: string | undefined) {
  return queryOptions({
    queryKey: ['backups', name, newest],
    queryFn: () => ask(api.GET('/ui/repositories/{name}/backups', { params: { path: { name } } })),
    staleTime: 60_000,
  });
}
