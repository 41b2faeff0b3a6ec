import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { api, ask } from './client.ts';
import { useLive } from './live.ts';

/** The removed volumes. They are asked for again when their summary in the status changes. */
export function useTrash() {
  const summary = useLive('/v1/status').data?.trash;
  return useQuery({
    queryKey: ['trash', summary],
    queryFn: () => ask(api.GET('/v1/trash')),
    enabled: summary !== undefined,
    placeholderData: keepPreviousData,
  });
}
