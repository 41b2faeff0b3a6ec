/** The route of the admin API that tells which hosts use the shared memory files of a volume. */
import { HoldfastError } from '@holdfast/protocol';
import { z } from 'zod';
import type { QueryShard } from '../../leaders/shard-calls.ts';
import type { Registry } from '../../membership/registry.ts';
import type { Api } from './api.ts';
import { answers, NAME, NO_QUERY } from './schemas.ts';

/** Adds the route. */
export function addSharedMemory(
  api: Api,
  { registry, look }: { readonly registry: Registry; readonly look: QueryShard },
): void {
  const file = z.object({ path: z.string(), host: z.string() });
  const schema = {
    tags: ['volumes'],
    summary: 'The files of SQLite in WAL mode and of LMDB that belong to one host now, at most 32',
    params: NAME,
    querystring: NO_QUERY,
    response: answers(z.object({ files: z.array(file) })),
  };
  api.get('/v1/volumes/:name/shared-memory', { schema }, async ({ params: { name } }) => {
    const { volume } = await registry.view({ view: 'volume', name });
    if (volume?.state !== 'ready')
      throw new HoldfastError('NOT_FOUND', `there is no volume '${name}'`);
    const { files } = await look(volume.shard, volume.number, { view: 'shared-memory' });
    return { files: [...files] };
  });
}
