/** Routes of the admin API for the trash: removed volumes, which can be brought back. */
import { HoldfastError, type VolumeNumber, type VolumeRecord } from '@holdfast/protocol';
import { z } from 'zod';
import type { Registry } from '../../membership/registry.ts';
import type { VolumeLifecycle } from '../../volumes/volumes.ts';
import type { Api } from './api.ts';
import { answers, NAME, NO_QUERY, NOTHING, NUMBER, ONE_VOLUME, SINCE_REVISION } from './schemas.ts';

const COUNT = z.int().min(0);
const TRASHED = z
  .object({
    number: z.int().describe('tells volumes of one name apart'),
    name: z.string(),
    createdAt: z.string(),
    removedAt: z.string().describe('ISO 8601'),
    until: z.string().describe('when it is deleted for good; earlier when space is short'),
    snapshots: COUNT.describe('that it has'),
    bytes: COUNT.optional().describe(
      'that deleting it gives back, once for all copies; absent until it is measured',
    ),
  })
  .meta({ id: 'TrashedVolume' });
const RESTORE = z.strictObject({
  name: z.string().optional().describe('its own when absent'),
});

function shown({ number, name, createdAt, trash }: VolumeRecord): z.infer<typeof TRASHED> {
  if (trash === undefined) throw new HoldfastError('INTERNAL', 'a volume that was never removed');
  const { revision: _, ...times } = trash;
  return { number, name, createdAt, ...times };
}

/** Adds the routes under /v1/trash, and the one that renames. */
export function addTrash(
  api: Api,
  { registry, volumes }: { readonly registry: Registry; readonly volumes: VolumeLifecycle },
): void {
  const about = { tags: ['trash'], querystring: NO_QUERY };
  const list = {
    ...about,
    summary: 'Removed volumes that can be brought back, those removed last first',
    response: answers(z.object({ volumes: z.array(TRASHED).readonly() })),
  };
  api.get('/v1/trash', { schema: list }, async () => ({
    volumes: (await registry.view({ view: 'trash' })).volumes.map(shown),
  }));
  const restore = {
    ...about,
    summary: 'Bring a removed volume back, with all that it had',
    params: NUMBER,
    querystring: SINCE_REVISION,
    body: RESTORE,
    response: answers(ONE_VOLUME),
  };
  api.post('/v1/trash/:number/restore', { schema: restore }, async ({ params, query, body }) => {
    const { volumes: removed } = await registry.view({ view: 'trash' });
    const name = body.name ?? removed.find(({ number }) => number === params.number)?.name ?? '';
    return { volume: await volumes.restore(params.number as VolumeNumber, name, query) };
  });
  const remove = {
    ...about,
    summary: 'Delete a removed volume for good; refused while clones show its data',
    params: NUMBER,
    querystring: SINCE_REVISION,
    response: answers(NOTHING),
  };
  const config = { roles: ['node', 'admin'] as const };
  api.delete('/v1/trash/:number', { schema: remove, config }, async ({ params, query }) => {
    await volumes.deleteTrashed(params.number as VolumeNumber, query);
    return {};
  });
  const rename = {
    ...about,
    summary:
      'Give a volume that is not in use another name, as a removal and a restore would, but without a moment in the trash',
    params: NAME,
    querystring: SINCE_REVISION,
    body: z.strictObject({ name: z.string() }),
    response: answers(NOTHING),
  };
  api.post('/v1/volumes/:name/rename', { schema: rename, config }, async (request) => {
    await volumes.rename(request.params.name, request.body.name, request.query);
    return {};
  });
}
