/** Calls the server, with the types that are made from its OpenAPI documents. */
import { describeFailure, fromWireError, isRefusal } from '@holdfast/protocol/errors';
import { QueryClient } from '@tanstack/react-query';
import createClient from 'openapi-fetch';
import type { components, paths } from '../generated/api.ts';
import { setClockBy } from './clock.ts';
import { dropKey, session } from './session.ts';

/** The named shapes of the API. */
export type Shapes = components['schemas'];

/** What a path answers to GET. */
export type AnswerOf<Path extends keyof paths> = paths[Path] extends {
  get: { responses: { 200: { content: { 'application/json': infer Body } } } };
}
  ? Body
  : never;

/** A change was sent, and no answer says whether it has taken effect. */
export class UnknownOutcome extends Error {}

const SILENT = 'this host does not answer';

/** As fetch, but a change that is neither confirmed nor refused throws {@link UnknownOutcome}. */
async function send(request: Request): Promise<Response> {
  if (request.method === 'GET') return fetch(request);
  const lost = (cause: unknown): never => {
    throw new UnknownOutcome(SILENT, { cause });
  };
  const response = await fetch(request).catch(lost);
  await response.clone().arrayBuffer().catch(lost);
  if (response.ok) return response;
  const body: unknown = await response
    .clone()
    .json()
    .catch(() => undefined);
  // What has no code is a proxy's answer.
  if (isFailure(body) ? isFinal(body, request) : response.status < 500) return response;
  throw new UnknownOutcome(failureText(body, response));
}

function isFailure(body: unknown): body is Shapes['Failure'] {
  return typeof body === 'object' && body !== null && 'code' in body && 'message' in body;
}

/** Under /ui the server does the work itself, so a store that it cannot reach or read is a plain failure. */
function isFinal(failure: Shapes['Failure'], { url }: Request): boolean {
  if (isRefusal(fromWireError(failure))) return true;
  const isOwnWork = url.startsWith(new URL('ui/', location.href).href);
  return isOwnWork && !['NO_QUORUM', 'UNKNOWN_OUTCOME'].includes(failure.code);
}

function failureText(body: unknown, { status }: Response): string {
  if (!isFailure(body)) return `the server answered with status ${status}`;
  return describeFailure(fromWireError(body)).replace(` (${body.code})`, '');
}

/** Sends the session's key with each request, and signs out when that is refused. */
export const api = createClient<paths>({ baseUrl: new URL('.', location.href).href, fetch: send });
api.use({
  onRequest({ request, schemaPath }) {
    const key = session.value.signedIn?.key;
    const isSignIn = schemaPath === '/ui/sessions' && request.method === 'POST';
    if (key !== undefined && !isSignIn) request.headers.set('authorization', `Bearer ${key}`);
  },
  async onResponse({ request, response }) {
    setClockBy(response);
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
    throw cause instanceof UnknownOutcome ? cause : new Error(SILENT, { cause });
  });
  if (response.ok) return data as T;
  throw new Error(failureText(error, response));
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
