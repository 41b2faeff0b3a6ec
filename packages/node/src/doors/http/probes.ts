/** Answers health checks and Prometheus. */

import type { HostPart } from '@holdfast/api/shapes/peer';
import { PARTS } from '@holdfast/api/shapes/peer';
import { REASON_FIELDS } from '@holdfast/api/shapes/status';
import type { StatusReason } from '@holdfast/api/status/reason';
import { listenFailure } from '@holdfast/rpc';
import fastify, { type FastifyInstance } from 'fastify';
import { serializerCompiler, validatorCompiler } from 'fastify-type-provider-zod';
import type { Registry } from 'prom-client';
import { z } from 'zod';
import type { Api, Listening } from './api.ts';
import { answerErrors, LIMITED } from './failures.ts';

/** What the probes ask the peer. */
export interface ProbeOperations {
  /** Why the peer cannot serve now; empty when it can. */
  readonly notReady: () => readonly StatusReason[];
  /** How the other parts of this host are. Default: it has none. */
  readonly hostParts?: () => readonly HostPart[];
  readonly metrics: Registry;
}

/** Connections at a time: anyone on the host may make them. */
const CONNECTIONS_MAX = 64;

type AnyServer = Pick<FastifyInstance, 'get'>;

const ALIVE = z.object({ alive: z.boolean(), parts: PARTS });
const READY = z.object({
  ready: z.boolean(),
  reasons: z.array(z.object(REASON_FIELDS)).readonly(),
});

const tags = ['probes'];
const ALIVE_ROUTE = {
  summary: 'Does the process run, and how are the other parts of its host',
  tags,
  response: { 200: ALIVE },
};
const READY_ROUTE = {
  summary: 'Can the peer do its work now',
  tags,
  response: { 200: READY, 503: READY },
};
const METRICS_ROUTE = {
  summary: 'Metrics in the text format of Prometheus',
  tags,
  produces: ['text/plain'],
  response: { 200: z.string() },
};

/** Adds /healthz, /readyz and /metrics. */
export function addProbes(server: AnyServer, operations: ProbeOperations): void {
  const { notReady, hostParts, metrics } = operations;
  server.get('/healthz', { schema: ALIVE_ROUTE }, () => {
    // Containers and upgrades are judged by this, and neither has made the mounts that have a path.
    const parts = hostParts?.().filter(({ path }) => path === undefined) ?? [];
    return { alive: true, ...(parts.length > 0 && { parts }) };
  });
  server.get('/readyz', { schema: READY_ROUTE }, (_request, reply) => {
    const reasons = notReady();
    return reply
      .code(reasons.length === 0 ? 200 : 503)
      .send({ ready: reasons.length === 0, reasons });
  });
  server.get('/metrics', { schema: METRICS_ROUTE }, async (_request, reply) =>
    reply.type(metrics.contentType).send(await metrics.metrics()),
  );
}

/** The probes alone, in plain HTTP, for those on the same host that have no certificate. Throws PORT_IN_USE, BAD_CONFIG. */
export async function listenProbes(
  operations: ProbeOperations,
  at: { readonly host: string; readonly port: number },
): Promise<Listening> {
  const server = fastify(LIMITED);
  server.server.maxConnections = CONNECTIONS_MAX;
  server.setValidatorCompiler(validatorCompiler);
  server.setSerializerCompiler(serializerCompiler);
  answerErrors(server as unknown as Api, 'there are /healthz, /readyz and /metrics');
  addProbes(server, operations);
  try {
    await server.listen(at);
  } catch (cause) {
    throw listenFailure(cause, at.host, at.port, '--probe-bind');
  }
  return { close: () => server.close() };
}
