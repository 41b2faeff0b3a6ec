/** Calls the server, with the types that are made from its OpenAPI documents. */
import { QueryClient } from '@tanstack/react-query';
import createClient from 'openapi-fetch';
import type { components, paths } from '../generated/api.ts';
import { dropKey, session } from './session.ts';

/** The named shapes of the API. */
export type Shapes = components['schemas'];

/** What a path answers to GET. */
export type AnswerOf<Path extends keyof paths> = paths[Path] extends {
  get: { responses: { 200: { content: { 'application/json': infer Body } } } };
}
  ? Body
  : never;

/** Sends the session's key with each request, and signs out when that is refused. */
export const api = createClient<paths>({ baseUrl: new URL('.', location.href).href });
api.use({
  onRequest({ request, schemaPath }) {
    const key = session.value.signedIn?.key;
    const isSignIn = schemaPath === '/ui/sessions' && request.method === 'POST';
    if (key !== undefined && !isSignIn) request.headers.set('authorization', `Bearer ${key}`);
  },
  async onResponse({ request, response }) {
    const isCurrent =
      request.headers.get('authorization') === `Bearer ${session.value.signedIn?.key}`;
    if (response.status !== 401 || !isCurrent) return;
    dropKey(((await response.clone().json()) as Shapes['Failure']).message);
  },
});

/** Keeps the answers that the stream does not carry. */
export const queries = new QueryClient({
  defaultOptions: {
    // The browser's idea of being offline says nothing about a cluster on the local network.
    queries: { retry: false, networkMode: 'always' },
    mutations: { networkMode: 'always' },
  },
});

/** The answer of a call. Throws an error whose message is for people. */
export async function ask<T>(
  call: Promise<{ data?: T; error?: unknown; response: Response }>,
): Promise<T> {
  const { data, error, response } = await call.catch((cause: unknown) => {
    throw new Error('this host does not answer', { cause });
  });
  if (response.ok) return data as T;
  const { message } = (error ?? {}) as Partial<Shapes['Failure']>;
  throw new Error(message ?? `the server answered with status ${response.status}`);
}

/** The query that keeps a delayed change of volumes from undoing a later one (docs/decisions/0028-late-changes.md). */
export async function sinceRevision(): Promise<{ since: number }> {
  return { since: (await ask(api.GET('/v1/turn'))).turn };
}

/** The same for a change of the volume that the page shows. Throws if another one has its name by now. */
export async function sinceRevisionOf({
  name,
  number,
}: Shapes['Volume']): Promise<{ since: number }> {
  const query = await sinceRevision();
  const { volume } = await ask(api.GET('/v1/volumes/{name}', { params: { path: { name } } }));
  if (volume.number === number) return query;
  throw new Error(
    `volume '${name}' was removed, and another one has its name now; nothing was changed`,
  );
}

/** The same for a change of its snapshots. By the number, the peer refuses another volume of that name. */
export async function sinceGeneration({
  name,
  number,
}: Shapes['Volume']): Promise<{ number: number; since: number }> {
  const { since } = await ask(
    api.GET('/v1/volumes/{volume}/since', { params: { path: { volume: name } } }),
  );
  return { number, since };
}
