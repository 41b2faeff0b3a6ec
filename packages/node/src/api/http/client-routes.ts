/** Routes of the admin API for hosts that only mount. */
import { z } from 'zod';
import type { Registry } from '../../membership/registry.ts';
import type { Api } from './api.ts';
import { answers, GRANTS, NAME, NO_QUERY, NOTHING } from './schemas.ts';

const CLIENT = z
  .object({
    name: z.string(),
    token: z.string().describe('the id of the token that it joined with'),
    serial: z.string().describe('of its certificate'),
    volumes: GRANTS,
    joinedAt: z.string().describe('ISO 8601'),
  })
  .meta({ id: 'Client' });

/** Adds the routes under /v1/clients. */
export function addClients(api: Api, registry: Registry): void {
  const about = { tags: ['tokens'], querystring: NO_QUERY };
  const config = { roles: ['node', 'admin'] } as const;
  const list = {
    ...about,
    summary: 'The hosts that have joined as clients, by name',
    response: answers(z.object({ clients: z.array(CLIENT).readonly() })),
  };
  api.get('/v1/clients', { schema: list, config }, () => registry.view({ view: 'clients' }));
  const remove = {
    ...about,
    summary: "Revoke a client's certificate, which cuts its connections and frees its name",
    params: NAME,
    response: answers(NOTHING),
  };
  api.delete('/v1/clients/:name', { schema: remove, config }, async ({ params: { name } }) => {
    await registry.changeMap({ op: 'remove-client', name });
    return {};
  });
}
