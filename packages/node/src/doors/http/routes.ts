/** Makes the routes of the admin API from the table of calls. */

import { withoutCauses } from '@holdfast/api/rights/viewer-answers';
import { placeOf, type Route, splitRoute } from '@holdfast/api/routes';
import { ALL_CALLS, type NamedCall } from '@holdfast/api/table';
import type { CallDispatcher, DoorCall } from '@holdfast/control/calls/dispatcher';
import type { FastifyReply, FastifyRequest } from 'fastify';
import { z } from 'zod';
import { type Api, answers } from './api.ts';
import { authorOf } from './callers.ts';
import { callInLines, longCall, whenGone } from './long-call.ts';

/** What the routes call. */
export interface RouteParts {
  readonly dispatcher: Pick<CallDispatcher, 'answer'>;
  /** The name of this host. */
  readonly hostName: string;
}

type HttpCall = NamedCall & { readonly http: NonNullable<NamedCall['http']> };

/** Adds one for each call that has a route. */
export function addRoutes(api: Api, parts: RouteParts): void {
  for (const { http, ...row } of ALL_CALLS) if (http) addRoute(api, { ...row, http }, parts);
}

function addRoute(api: Api, row: HttpCall, parts: RouteParts): void {
  const { route, without = [], shown } = row.http;
  const { method, path } = splitRoute(route);
  const fields = Object.entries(row.request).filter(([field]) => !without.includes(field));
  const { path: inPath, query = [], body } = groupByPlace(route, fields);
  api.route({
    method,
    url: path.replaceAll(/\{(\w+)\}/g, ':$1'),
    config: { roles: row.roles, hasRight: row.right !== undefined },
    schema: {
      summary: row.summary,
      tags: [row.family],
      ...(inPath && { params: z.object(Object.fromEntries(inPath)) }),
      querystring: z.strictObject(Object.fromEntries(query)),
      ...(body && { body: z.strictObject(Object.fromEntries(body)) }),
      response: answers(shown?.answer ?? row.answer),
    },
    preValidation: async (request) => {
      readTexts(request.params, inPath ?? []);
      readTexts(request.query, query);
    },
    handler: (request, reply) => {
      // What the route does not take has its default.
      const defaults = without.map((field) => [
        field,
        z.parse(row.request[field] ?? z.any(), undefined),
      ]);
      const given = [request.params, request.query, body && request.body] as object[];
      const fromCaller: DoorCall['request'] = Object.assign(Object.fromEntries(defaults), ...given);
      return answer(row, parts, fromCaller, reply);
    },
  });
}

type Field = readonly [name: string, z.core.$ZodType];

function groupByPlace(route: Route, fields: readonly Field[]) {
  return Object.groupBy(fields, ([field]) => placeOf(route, field));
}

/** A path and a query have only text. What cannot be read as its field's type stays text, for the schema to refuse. */
function readTexts(given: unknown, fields: readonly Field[]): void {
  const values = given as Record<string, unknown>;
  for (const [field, schema] of fields) {
    const text = values[field];
    if (typeof text !== 'string') continue;
    const type = baseType(schema);
    if (type === 'number' && /^-?\d+$/.test(text)) values[field] = Number(text);
    if (type === 'boolean') values[field] = z.stringbool().safeParse(text).data ?? text;
  }
}

function baseType(schema: z.core.$ZodType): string {
  if (schema instanceof z.ZodOptional || schema instanceof z.ZodDefault)
    return baseType(schema.unwrap());
  return schema instanceof z.ZodType ? schema.type : 'unknown';
}

async function answer(
  row: HttpCall,
  { dispatcher, hostName }: RouteParts,
  request: DoorCall['request'],
  reply: FastifyReply,
): Promise<unknown> {
  const asked: FastifyRequest = reply.request;
  const { caller } = asked;
  const { pace, shown } = row.http;
  const author = () => ({ by: authorOf(asked, hostName) });
  const call = { request, caller, author, isWire: false };
  const work = (signal: AbortSignal) => dispatcher.answer(row, { ...call, signal });
  if (pace === 'lines') {
    const { raw } = reply.hijack();
    return callInLines(raw, (signal, send) => dispatcher.answer(row, { ...call, signal, send }));
  }
  const answered = await (pace === 'long' ? longCall(reply.raw, work) : work(whenGone(reply.raw)));
  const body = shown === undefined ? answered : shown.of(answered);
  return caller.role === 'viewer' ? withoutCauses(body) : body;
}
