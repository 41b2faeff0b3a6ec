/** What the servers of the admin API and of the dashboard have in common. */

import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import { FAILURE } from '@holdfast/api/shapes/fields';
import type { FastifyBaseLogger, FastifyInstance } from 'fastify';
import type { ZodTypeProvider } from 'fastify-type-provider-zod';
import type { z } from 'zod';

/** A server of the API before it listens. */
export type Api = FastifyInstance<
  Server,
  IncomingMessage,
  ServerResponse,
  FastifyBaseLogger,
  ZodTypeProvider
>;

/** A listening server. */
export interface Listening {
  close(): Promise<void>;
}

/** The responses of a route whose success has this body. */
export function answers<T extends z.ZodType>(
  body: T,
): { readonly 200: T; readonly '4xx': typeof FAILURE; readonly '5xx': typeof FAILURE } {
  return { 200: body, '4xx': FAILURE, '5xx': FAILURE };
}
